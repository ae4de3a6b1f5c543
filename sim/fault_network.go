package sim

import (
	"fmt"

	"barnabas/sim/kernel"
	"barnabas/sim/plan"
)

// A split keeps a broker and others from reaching each other: connections stay and carry nothing, dials have no answer.

// split is one split, until it ends.
type split struct{ undo []func() }

// end has everybody reach each other again, as far as no other split is in the way.
func (s *split) end() {
	undo := s.undo
	s.undo = nil
	for _, u := range undo {
		u()
	}
}

// split keeps the broker from some others for a while.
func (w *world) split(b *broker, f *plan.Fault) { w.splitFrom(b, nil, f) }

// splitFrom does so with the one broker that a split from one is about; nil: a drawn one.
func (w *world) splitFrom(b, one *broker, f *plan.Fault) {
	s := &split{}
	out, in := f.Number != plan.OnlyIn, f.Number != plan.OnlyOut
	from := func(other *kernel.Node) {
		if out {
			w.network.Block(b.node, other)
			s.undo = append(s.undo, func() { w.network.Unblock(b.node, other) })
		}
		if in {
			w.network.Block(other, b.node)
			s.undo = append(s.undo, func() { w.network.Unblock(other, b.node) })
		}
	}
	var others []*kernel.Node
	for _, other := range w.brokers {
		if other != b {
			others = append(others, other.node)
		}
	}
	switch {
	case f.How == plan.FromOne && one != nil:
		others = []*kernel.Node{one.node}
	case f.How == plan.FromOne && len(others) > 0:
		others = others[w.size(uint64(len(others)), f, 0):][:1]
	case f.How != plan.FromBrokers && f.How != plan.FromAll:
		others = nil
	}
	if f.How == plan.FromClients || f.How == plan.FromAll {
		others = append(others, w.clientNodes...)
	}
	for _, other := range others {
		from(other)
	}
	if c := w.controller(); f.How == plan.FromController && c != nil && c != b {
		from(c.node)
	}
	if len(s.undo) == 0 {
		return
	}
	w.count("N5")
	b.meets(metSplit, w.kernel.Now().Add(f.For))
	if f.Number != plan.BothWays {
		w.count("N6")
	}
	w.trace(func() string { return fmt.Sprintf("broker %d is split from %s for %v", b.id, f.How, f.For) })
	w.splits = append(w.splits, s)
	w.kernel.At(w.kernel.Now().Add(f.For), s.end)
}
