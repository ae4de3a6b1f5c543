package sim

import (
	"fmt"
	"slices"

	"barnabas/sim/internal/excuse"
	"barnabas/sim/kernel"
	"barnabas/sim/plan"
)

// During a network partition, connections stay open but deliver nothing, and dials hang.

// networkPartition is one network partition. undo is nil once it is healed.
type networkPartition struct {
	undo  []func()
	links []excuse.Place // the links that it cuts, in either direction
}

// heal unblocks the partition's links. Links that another partition also blocks stay blocked.
func (s *networkPartition) heal() {
	undo := s.undo
	s.undo = nil
	for _, u := range undo {
		u()
	}
}

// partition separates the broker from the nodes that the fault specifies, for f.For.
func (s *simulation) partition(b *broker, f *plan.Fault) { s.partitionFrom(b, nil, f) }

// partitionFrom separates broker b from the nodes that the fault specifies, for f.For. For
// plan.FromOne the peer is one, or a random broker if one is nil.
func (s *simulation) partitionFrom(b, one *broker, f *plan.Fault) {
	partition := &networkPartition{}
	out, in := f.Number != plan.OnlyIn, f.Number != plan.OnlyOut
	from := func(other *kernel.Node) {
		partition.links = append(partition.links, s.linkBetween(b.node, other))
		if out {
			s.network.Block(b.node, other)
			partition.undo = append(partition.undo, func() { s.network.Unblock(b.node, other) })
		}
		if in {
			s.network.Block(other, b.node)
			partition.undo = append(partition.undo, func() { s.network.Unblock(other, b.node) })
		}
	}
	var others []*kernel.Node
	for _, other := range s.brokers {
		if other != b {
			others = append(others, other.node)
		}
	}
	switch {
	case f.How == plan.FromOne && one != nil:
		others = []*kernel.Node{one.node}
	case f.How == plan.FromOne && len(others) > 0:
		others = others[s.faultRandom(uint64(len(others)), f, 0):][:1]
	case f.How != plan.FromBrokers && f.How != plan.FromAll:
		others = nil
	}
	if f.How == plan.FromClients || f.How == plan.FromAll {
		others = append(others, s.clientNodes...)
	}
	for _, other := range others {
		from(other)
	}
	if c := s.activeController(); f.How == plan.FromController && c != nil && c != b {
		from(c.node)
	}
	if len(partition.undo) == 0 {
		return
	}
	b.probeLastIntactMember()
	s.countFault("N5")
	b.markFaultActive(pairPartition, s.kernel.Now().Add(f.For))
	if f.Number != plan.BothWays {
		s.countFault("N6")
	}
	s.trace(func() string { return fmt.Sprintf("broker %d is partitioned (peers: %s) for %v", b.ID, f.How, f.For) })
	partition.links = slices.Compact(partition.links) // all clients share one
	s.partitions = append(s.partitions, partition)
	s.recordPartitions()
	s.kernel.At(s.kernel.Now().Add(f.For), partition.heal)
}

// hasPartition reports whether a network partition is in effect.
func (s *simulation) hasPartition() bool {
	return slices.ContainsFunc(s.partitions, func(p *networkPartition) bool { return p.undo != nil })
}
