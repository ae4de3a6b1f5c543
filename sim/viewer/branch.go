package viewer

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/internal/report/inspect"
	"barnabas/sim/plan"
)

// addedFault is a fault that the user has added to a run.
type addedFault struct {
	Kind string        `json:"kind"` // "crash", "power", "slow", "cut" or crashClient
	Node int32         `json:"node"`
	Peer int32         `json:"peer"` // of a cut: a node, allNodes or allClients
	At   time.Duration `json:"at"`   // the last instant that the branch shares with its original
	For  time.Duration `json:"for"`
}

const (
	allNodes   = 0
	allClients = -1

	slowDiskFactor = 50
	// maxFaultDelay is how long a crash may wait for a disk operation to interrupt.
	maxFaultDelay = 11 * time.Millisecond
)

// faultOutcome is what became of an addedFault.
type faultOutcome struct {
	At     time.Duration `json:"at"`
	Reason string        `json:"reason"` // why it was not applied, or ""
}

func (v *Viewer) recordBranch(s source) (*run, error) {
	original, err := v.open(source{Lesson: s.Lesson, Plan: s.Plan, IsOwn: s.IsOwn})
	switch {
	case err != nil:
		return nil, err
	case original.timeline.Scenario != "":
		return nil, errors.New("the fault was not applied: a scenario injects its own faults, and its model allows no others")
	case len(s.Faults) > maxAddedFaults:
		return nil, fmt.Errorf("the fault was not applied: a branch may have %d; download its plan to add more", maxAddedFaults)
	}
	p, first := original.plan.Clone(), s.Faults[0].At
	p.Expect, p.Reach, p.Scenarios = "", nil, nil // scenarios have their own clusters, which no added fault affects
	// The faults are added in the order of their times, because an earlier one can make a later one redundant.
	order := make([]int, len(s.Faults))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(s.Faults[a].At, s.Faults[b].At) })
	isRedundant := make([]bool, len(s.Faults))
	for _, i := range order {
		f := &s.Faults[i]
		first, isRedundant[i] = min(first, f.At), f.Kind == crashClient && f.isClientDown(p)
		if isRedundant[i] {
			continue
		}
		if err := f.addTo(p); err != nil {
			return nil, fmt.Errorf("the fault was not applied: %w", err)
		}
	}
	r, err := record(p, original.lesson, v.Options, s.Faults[len(s.Faults)-1].At)
	if err != nil {
		return nil, err
	}
	r.Start.Show = original.Start.Show
	r.Captions = slices.DeleteFunc(r.Captions, func(c caption) bool { return c.At > first })
	for i, f := range s.Faults {
		if isRedundant[i] {
			r.Faults = append(r.Faults, faultOutcome{f.At, fmt.Sprintf("client %d is already down", f.Node)})
		} else {
			r.Faults = append(r.Faults, f.outcome(r.timeline))
		}
	}
	if d := firstDifference(r.timeline, original.timeline); d != nil && d.At <= first && r.From == original.From {
		r.notef("This branch already differs from the original at %v, "+
			"because the faults in a plan also affect its workloads and the order of simultaneous events.", d.At)
	}
	return r, nil
}

func (f *addedFault) addTo(p *plan.Plan) error {
	nodes := int32(p.Brokers())
	switch {
	case f.At < 0 || f.At >= p.Virtual-1:
		return fmt.Errorf("faults end at %v, when the final checks begin", p.Virtual)
	case f.For <= 0 || f.For > maxVirtual:
		return fmt.Errorf("its duration is %v; want a positive one of up to %v", f.For, maxVirtual)
	case f.Kind == crashClient:
		return f.addClientCrash(p)
	case f.Node < 1 || f.Node > nodes:
		return fmt.Errorf("node %d does not exist", f.Node)
	}
	added := plan.Fault{At: f.At + 1, Broker: f.Node}
	isTaken := func() bool {
		return slices.ContainsFunc(p.Faults, func(other plan.Fault) bool { return other.ID == added.ID })
	}
	switch f.Kind {
	case "crash":
		added.Kind, added.Down = plan.Crash, f.For
	case "power":
		added.Kind, added.Down = plan.Power, f.For
	case "slow":
		added.Kind, added.For, added.Number = plan.SlowDisk, f.For, slowDiskFactor
	case "cut":
		added.Kind, added.For = plan.NetworkPartition, f.For
		switch {
		case f.Peer == allClients:
			added.Subkind = plan.FromClients
		case nodes == 1 || f.Peer == f.Node || f.Peer < 0 || f.Peer > nodes:
			return fmt.Errorf("node %d has no such link", f.Node)
		case f.Peer == allNodes:
			added.Subkind = plan.FromBrokers
		default:
			added.Subkind = plan.FromOne
		}
	default:
		return fmt.Errorf("its kind is %.20q; want crash, power, slow, cut or client", f.Kind)
	}
	for isTaken() || added.Subkind == plan.FromOne && randomPeer(p, &added) != f.Peer {
		added.ID++
	}
	p.Faults = append(p.Faults, added)
	return nil
}

// randomPeer returns the node that nemesis.Partition chooses for plan.FromOne. A plan cannot name that
// node, but the fault's ID determines it.
func randomPeer(p *plan.Plan, f *plan.Fault) int32 {
	peer := 1 + int32(rng.ForSeed(p.Seed).Below(uint64(p.Brokers()-1), rng.StreamFaultDetails, f.ID, 0))
	if peer >= f.Broker {
		peer++
	}
	return peer
}

// outcome looks for the fault's effect in the branch, or else for the reason why it has none.
func (f *addedFault) outcome(t *inspect.Timeline) faultOutcome {
	if f.Kind == crashClient {
		return f.clientCrashOutcome(t)
	}
	effect := fmt.Sprintf(map[string]string{
		"crash": "broker %d crashes", "power": "broker %d crashes", "slow": "disk %d ", "cut": "broker %d is partitioned",
	}[f.Kind], f.Node)
	isDown := func(at time.Duration) bool { return t.At(at).Nodes[f.Node-1].Status == "down" }
	alreadyDown := faultOutcome{f.At, fmt.Sprintf("broker %d is already down", f.Node)}
	if (f.Kind == "crash" || f.Kind == "power") && isDown(f.At) {
		return alreadyDown
	}
	for _, e := range t.Events {
		veto, isVeto := strings.CutPrefix(e.Text, "the fault budget vetoes a fault: ")
		name, reason, _ := strings.Cut(veto, ", because ")
		switch {
		case e.At <= f.At || e.At > f.At+maxFaultDelay:
		case isVeto && name == "power" && f.Kind == "power":
			return faultOutcome{e.At, "the process was killed, but the fault budget vetoes the power loss, because " + reason}
		case isVeto && name != "power":
			return faultOutcome{e.At, "the fault budget vetoes it, because " + reason}
		case strings.HasPrefix(e.Text, effect), f.Kind == "power" && e.Text == inspect.NodeName(f.Node)+" loses power":
			return faultOutcome{At: e.At}
		}
	}
	switch {
	case f.At < t.From:
		return faultOutcome{t.From, "it lies before the recorded part of the run, so its effect is unknown"}
	case isDown(f.At + maxFaultDelay):
		return alreadyDown
	}
	return faultOutcome{min(f.At, t.End), "the run or its faults ended first"}
}
