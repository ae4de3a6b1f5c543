// Package compare is the engine of "barnabas sim compare". It turns a load, a cluster and faults into a
// plan for each seed and arm, measures the runs, and reports the paired differences between the arms.
package compare

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"barnabas/sim"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
	"barnabas/sim/simnet"
)

// Study is everything but the build that determines the results of a seed.
type Study struct {
	Arms  []Arm  `json:"arms"` // the first is the baseline
	Sweep *Sweep `json:"sweep,omitempty"`
}

// maxStoredBytes bounds the records on the disks of all concurrent runs, which are in memory.
const maxStoredBytes = 2 << 30

// storedBytes returns the size of the records on all disks of the largest arm.
func (s *Study) storedBytes() (most int64) {
	for _, arm := range s.Arms {
		records := int64(arm.Load.batches()) * int64(arm.Load.BatchRecords)
		most = max(most, records*int64(arm.Load.RecordBytes)*int64(arm.replicationFactor()))
	}
	return most
}

// NewStudy applies the text of each arm to base, and validates the result. sweep may be "".
func NewStudy(base Arm, arms []string, sweep string, extensions *sim.Extensions) (_ *Study, err error) {
	if len(arms) == 0 {
		arms = []string{""}
	}
	if err := checkRange("the number of arms", len(arms), 1, len(armColors)); err != nil {
		return nil, err
	}
	s := new(Study)
	s.Sweep, err = parseSweep(sweep)
	if err != nil {
		return nil, fmt.Errorf("--sweep %q: %w", sweep, err)
	}
	hasSweptParam := func(text string) bool {
		return s.Sweep != nil && slices.Contains(paramsOf(text, extensions), s.Sweep.Key)
	}
	for _, text := range arms {
		isConstant := slices.ContainsFunc(arms, hasSweptParam) && !hasSweptParam(text)
		if err := s.addPoints(base, text, isConstant, extensions); err != nil {
			return nil, err
		}
	}
	for _, config := range base.Configs {
		if err := checkConfigIsUsed(config, s.Arms...); err != nil {
			return nil, err
		}
	}
	if stored := s.storedBytes(); stored > maxStoredBytes {
		return nil, fmt.Errorf("the replicas would store %d MiB, but simulated disks are in memory and may hold %d MiB; "+
			"lower --duration or --rate", stored>>20, maxStoredBytes>>20)
	}
	return s, nil
}

// addPoints adds an arm, in a sweep once for each value. A constant arm lacks the swept parameter of
// another arm's variant, and is the same baseline for all values.
func (s *Study) addPoints(base Arm, text string, isConstant bool, extensions *sim.Extensions) error {
	points := []string{""}
	if s.Sweep != nil {
		if slices.ContainsFunc(strings.Fields(text), func(word string) bool { return strings.HasPrefix(word, s.Sweep.Key+"=") }) {
			return fmt.Errorf("arm %q sets %s, which --sweep varies", text, s.Sweep.Key)
		}
		points, s.Sweep.Arms = nil, append(s.Sweep.Arms, cmp.Or(nameOf(text), "default"))
		for _, value := range s.Sweep.Values {
			points = append(points, s.Sweep.Key+"="+value)
		}
	}
	for i, point := range points {
		base.Name = cmp.Or(strings.TrimSpace(nameOf(text)+" "+point), "default")
		if isConstant && i > 0 {
			repeated := s.Arms[len(s.Arms)-1]
			repeated.Name = base.Name
			s.Arms = append(s.Arms, repeated)
			continue
		}
		settings := text
		if !isConstant {
			settings = strings.TrimSpace(text + " " + point)
		}
		err := s.addArm(base, settings, extensions)
		if err != nil && settings != "" {
			err = fmt.Errorf("arm %q: %w", settings, err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// nameOf returns the value of an arm's last name=, or else its text.
func nameOf(text string) string {
	words := strings.Fields(text)
	for _, word := range slices.Backward(words) {
		if name, isName := strings.CutPrefix(word, "name="); isName {
			return name
		}
	}
	return strings.Join(words, " ")
}

func (s *Study) addArm(base Arm, text string, extensions *sim.Extensions) error {
	arm, err := base.with(text, extensions)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(s.Arms, func(other Arm) bool { return other.Name == arm.Name }) {
		return errors.New("another arm has the same name; add name=NAME")
	}
	if i := slices.IndexFunc(s.Arms, func(other Arm) bool { return other.Settings() == arm.Settings() }); i >= 0 {
		return fmt.Errorf("it has the same settings as arm %q, so their results would be identical", s.Arms[i].Name)
	}
	for _, text := range arm.Load.Faults {
		if _, err := parseFault(text, &arm); err != nil {
			return fmt.Errorf("--fault %q: %w", text, err)
		}
	}
	s.Arms = append(s.Arms, arm)
	err = extensions.Check(s.Plan(len(s.Arms)-1, 1)) // first, because it knows misspelled configs
	for _, config := range arm.Configs[len(base.Configs):] {
		err = cmp.Or(err, checkConfigIsUsed(config, arm))
	}
	return err
}

// Topic is the topic of the load.
const Topic = "load"

// Plan returns the plan of one arm and seed.
func (s *Study) Plan(arm int, seed uint64) *plan.Plan {
	l, a := &s.Arms[arm].Load, &s.Arms[arm]
	// The profile has the speed of the page cache. The limits of the device are a permanent throttle.
	const systemCall = 5 * time.Microsecond
	pageCache := simdisk.Profile{
		Call: systemCall, Read: systemCall, Sync: systemCall, BytesPerMicrosecond: 10_000, Jitter: 50, SlowOneIn: 1 << 20, SlowFactor: 1,
	}
	p := &plan.Plan{
		Seed: seed, Virtual: l.WarmUp + l.Duration, Variant: a.Variant, Topics: []string{Topic},
		Disks:  slices.Repeat([]simdisk.Profile{pageCache}, a.Controllers+a.Brokers),
		Voters: cmp.Or(a.Controllers, min(3, a.Brokers)), Apart: a.Controllers > 0,
		// These are Linux's largest send buffer, and the time after which Go's keepalive gives up.
		Network: simnet.Faults{WindowBytes: 4 << 20, HalfOpenMax: 150 * time.Second, BytesPerSecond: int64(a.LinkBandwidth)},
		Faults:  []plan.Fault{{Kind: plan.ThrottleDisk, Limits: a.DiskLimits()}},
		Load: &plan.Load{
			From: l.WarmUp, Batches: l.batches(), Records: l.BatchRecords, RecordBytes: l.RecordBytes, Acks: acksByName[a.Acks],
			Producers: l.Producers, Groups: l.Groups, Timeout: a.RequestTimeout, HasNoKeys: l.Keys == "none", HotKeyPercent: l.KeySkew,
			Zones: a.Zones, LocalRoundTrip: a.LocalRoundTrip, RoundTrips: a.roundTripOfEachPair(),
		},
	}
	p.Load.Clients, p.Load.Members, _ = a.clients() // NewStudy has validated the configs and the faults
	if l.BacklogAt > 0 {
		p.Load.BacklogAt = l.WarmUp + l.BacklogAt
	}
	p.Set("num.partitions", strconv.Itoa(l.Partitions))
	p.Set("default.replication.factor", strconv.Itoa(a.replicationFactor()))
	p.Set("min.insync.replicas", strconv.Itoa(min(2, a.replicationFactor())))
	for _, config := range a.Configs {
		name, value, _ := strings.Cut(config, "=")
		if !IsClientConfig(name) {
			p.Set(name, strings.TrimSpace(value))
		}
	}
	for _, o := range a.occurrences(seed) {
		o.addTo(p, a)
	}
	return p
}
