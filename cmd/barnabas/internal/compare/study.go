// Package compare is the engine of "barnabas sim compare". It turns a load, a cluster and faults into a
// plan for each seed and arm, measures the runs, and reports the paired differences between the arms.
package compare

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/sim"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
	"barnabas/sim/simnet"
)

// Study is everything but the build that determines the results of a seed.
type Study struct {
	Load Load  `json:"load"`
	Arms []Arm `json:"arms"` // the first is the baseline
}

// Load is what all arms share.
type Load struct {
	Rate         int           `json:"rate"` // records per second
	RecordBytes  int           `json:"record_bytes"`
	BatchRecords int           `json:"batch_records"`
	Partitions   int           `json:"partitions"`
	Producers    int           `json:"producers"`
	Groups       int           `json:"groups"`
	BacklogAt    time.Duration `json:"backlog_reader_ns"`
	WarmUp       time.Duration `json:"warm_up_ns"`
	Duration     time.Duration `json:"duration_ns"`
	Deadline     time.Duration `json:"deadline_ns"`
	Faults       []string      `json:"faults"`
}

// Register declares the flags of the load.
func (l *Load) Register(flags *pflag.FlagSet) {
	flags.IntVar(&l.Rate, "rate", 500, "records per second, of all producers together")
	flags.IntVar(&l.RecordBytes, "record-bytes", 100, "size of a record's value")
	flags.IntVar(&l.BatchRecords, "batch-records", 10, "records per batch")
	flags.IntVar(&l.Partitions, "partitions", 3, "partitions of the topic")
	flags.IntVar(&l.Producers, "producers", 3, "producers, each of which writes to all partitions")
	flags.IntVar(&l.Groups, "groups", 1, "consumer groups, each of which reads all partitions")
	cli.DurationVar(flags, &l.BacklogAt, "backlog-reader", 0, "time at which one more consumer begins at the oldest record")
	cli.DurationVar(flags, &l.Duration, "duration", 10*time.Second, "virtual time of the load")
	cli.DurationVar(flags, &l.WarmUp, "warm-up", 5*time.Second, "virtual time for the cluster to start, before the load")
	cli.DurationVar(flags, &l.Deadline, "deadline", 100*time.Millisecond, "longest wait of a batch that counts as available")
	flags.StringArrayVar(&l.Faults, "fault", nil, "inject this `fault`, such as 'broker=2 kill for=3s'; may be repeated")
}

func (l *Load) batches() int {
	return int(math.Round(float64(l.Rate) * l.Duration.Seconds() / float64(l.BatchRecords)))
}

func (l *Load) String() string {
	text := fmt.Sprintf("%d records/s of %d bytes in batches of %d for %v; %s, %s, %s", l.Rate, l.RecordBytes, l.BatchRecords,
		l.Duration, cli.Pluralize(l.Partitions, "partition"), cli.Pluralize(l.Producers, "producer"), cli.Pluralize(l.Groups, "group"))
	if l.BacklogAt > 0 {
		text += fmt.Sprint(", a backlog reader at ", l.BacklogAt)
	}
	return text + "; faults: " + cmp.Or(strings.Join(l.Faults, ", "), "none")
}

func checkRange[T cmp.Ordered](name string, value, low, high T) error {
	if value < low || value > high {
		return fmt.Errorf("%s %v is out of range: must be %v to %v", name, value, low, high)
	}
	return nil
}

func (l *Load) check() error {
	return cmp.Or(
		checkRange("--rate", l.Rate, 1, 100_000_000),
		checkRange("--record-bytes", l.RecordBytes, 16, 1<<24),
		checkRange("--batch-records", l.BatchRecords, 1, min(1<<16, 1<<27/max(l.RecordBytes, 1))),
		checkRange("--partitions", l.Partitions, 1, 1000),
		checkRange("--producers", l.Producers, 1, 1000),
		checkRange("--groups", l.Groups, 0, 1000),
		checkRange("--duration", l.Duration, 100*time.Millisecond, time.Hour),
		checkRange("--warm-up", l.WarmUp, time.Second, time.Hour),
		checkRange("--deadline", l.Deadline, time.Microsecond, time.Hour),
		checkRange("--backlog-reader", l.BacklogAt, 0, l.Duration-time.Millisecond),
		checkRange("the number of batches (--rate × --duration / --batch-records)", l.batches(), 1, 2_000_000),
	)
}

// maxStoredBytes bounds the records on the disks of all concurrent runs, which are in memory.
const maxStoredBytes = 2 << 30

// storedBytes returns the size of the records on all disks of the largest arm.
func (s *Study) storedBytes() (most int64) {
	for _, arm := range s.Arms {
		records := int64(s.Load.batches()) * int64(s.Load.BatchRecords)
		most = max(most, records*int64(s.Load.RecordBytes)*int64(arm.replicationFactor()))
	}
	return most
}

// NewStudy applies the text of each arm to base, and validates the result.
func NewStudy(load Load, base Arm, arms []string, extensions *sim.Extensions) (*Study, error) {
	if len(arms) == 0 {
		arms = []string{""}
	}
	if err := cmp.Or(load.check(), checkRange("the number of arms", len(arms), 1, len(armColors))); err != nil {
		return nil, err
	}
	load.Faults = cli.NonNil(load.Faults)
	s := &Study{Load: load}
	for _, text := range arms {
		err := s.addArm(base, text, extensions)
		if err != nil && text != "" {
			err = fmt.Errorf("arm %q: %w", text, err)
		}
		if err != nil {
			return nil, err
		}
	}
	if stored := s.storedBytes(); stored > maxStoredBytes {
		return nil, fmt.Errorf("the replicas would store %d MiB, but simulated disks are in memory and may hold %d MiB; "+
			"lower --duration or --rate", stored>>20, maxStoredBytes>>20)
	}
	return s, nil
}

func (s *Study) addArm(base Arm, text string, extensions *sim.Extensions) error {
	arm, err := base.with(text)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(s.Arms, func(other Arm) bool { return other.Name == arm.Name }) {
		return errors.New("another arm has the same name; add name=NAME")
	}
	for _, text := range s.Load.Faults {
		if _, err := parseFault(text, &s.Load, &arm); err != nil {
			return fmt.Errorf("--fault %q: %w", text, err)
		}
	}
	s.Arms = append(s.Arms, arm)
	return extensions.Check(s.Plan(len(s.Arms)-1, 1))
}

// Topic is the topic of the load.
const Topic = "load"

// Plan returns the plan of one arm and seed.
func (s *Study) Plan(arm int, seed uint64) *plan.Plan {
	l, a := &s.Load, &s.Arms[arm]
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
			Producers: l.Producers, Groups: l.Groups, Timeout: a.RequestTimeout,
			Zones: a.Zones, LocalRoundTrip: a.LocalRoundTrip, RoundTrips: a.roundTripOfEachPair(),
		},
	}
	if l.BacklogAt > 0 {
		p.Load.BacklogAt = l.WarmUp + l.BacklogAt
	}
	p.Set("num.partitions", strconv.Itoa(l.Partitions))
	p.Set("default.replication.factor", strconv.Itoa(a.replicationFactor()))
	p.Set("min.insync.replicas", strconv.Itoa(min(2, a.replicationFactor())))
	for _, config := range a.Configs {
		name, value, _ := strings.Cut(config, "=")
		p.Set(name, strings.TrimSpace(value))
	}
	for i, text := range l.Faults {
		f, _ := parseFault(text, l, a) // NewStudy has validated it
		f.addTo(p, a, uint64(i))
	}
	return p
}
