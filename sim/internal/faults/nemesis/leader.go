package nemesis

import (
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/plan"
)

// LeaderTransfer moves the leadership of a random partition, internal topics included, to another
// replica. Usually no failure calls for it.
type LeaderTransfer struct{ Header }

// maxTransfersAtProbe is how many of its broker's partitions a LeaderTransfer at a rare probe moves.
const maxTransfersAtProbe = 8

// Effect implements Fault.
func (f *LeaderTransfer) Effect() Effect {
	return Effect{Disrupts: excuse.OtherFault, Needs: SeveralBrokers}
}

func (f *LeaderTransfer) describe() (lane, text string) {
	return "", "a partition's leadership is moved without a failure"
}

func (f *LeaderTransfer) inject(n *Nemesis, _ *machine.Broker) {
	all := slices.DeleteFunc(slices.Collect(n.Partitions), func(p *metadata.Partition) bool { return len(p.Replicas) < 2 || p.IsMoving() })
	count := 1
	if f.When == RareProbe { // a probe does not name its partition
		all = slices.DeleteFunc(all, func(p *metadata.Partition) bool { return !slices.Contains(p.Replicas, f.Broker) })
		count = maxTransfersAtProbe
	}
	if len(all) == 0 {
		return
	}
	first := n.random(len(all), f, 0)
	for i := range min(count, len(all)) {
		p := all[(first+i)%len(all)]
		n.transferLeadership(partitionName(p), p.Replicas)
	}
}

// transferLeadership makes the last of the partition's replicas its leader.
func (n *Nemesis) transferLeadership(p ledger.Partition, replicas []int32) {
	n.ReorderedReplicas[p] = append(n.ReorderedReplicas[p], replicas)
	n.Admin().TransferLeadership(p, replicas)
}

func partitionName(p *metadata.Partition) ledger.Partition {
	return ledger.Partition{Topic: p.Topic, Index: p.ID}
}

// DeposedLeader partitions a leader from the other brokers while it keeps appending, so that a new
// leader is elected. Optionally the new leader crashes soon after its election, leaving a divergent
// history. Or the old leader crashes soon after it truncates its divergent tail, which recovery
// must handle (rule J10).
type DeposedLeader struct {
	Header
	Restart
	For time.Duration
	// CrashMicros is the delay of the crash, or 0 for none. If it is even, the new leader crashes.
	CrashMicros uint64 `plan:"Number"`
}

// Effect implements Fault.
func (f *DeposedLeader) Effect() Effect {
	return Effect{Harm: budget.MayFence | f.harm(), Disrupts: excuse.OtherFault, For: f.For, Needs: SeveralBrokers}
}

func (f *DeposedLeader) describe() (lane, text string) {
	return "", "a leader is partitioned from its followers and replaced"
}

func (f *DeposedLeader) inject(n *Nemesis, _ *machine.Broker) {
	p := n.PartitionByName(ledger.Partition{Topic: n.Plan.Topics[0]})
	if p == nil || p.Leader == metadata.NoLeader {
		return
	}
	leader := n.Broker(p.Leader)
	n.Probe("leader-deposed")
	(&Partition{Peers: plan.FromBrokers, For: f.For}).inject(n, leader)
	switch {
	case f.CrashMicros == 0:
	case f.CrashMicros%2 == 0:
		n.crashNextLeader = f
	default:
		n.states[leader].crashAfterTruncation = f
	}
}

func (f *DeposedLeader) crashDelay() time.Duration {
	return time.Duration(f.CrashMicros) * time.Microsecond
}

// OnBecameLeader must be called when a broker begins to lead a partition.
func (n *Nemesis) OnBecameLeader(b *machine.Broker) {
	if f := n.crashNextLeader; f != nil {
		n.crashNextLeader = nil
		n.crashLater(b, f.crashDelay(), f.Restart, "")
	}
}
