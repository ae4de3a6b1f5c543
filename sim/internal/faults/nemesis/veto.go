package nemesis

import (
	"time"

	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
)

const (
	// preconditionTimeout is how long a fault waits for its state, or until the budget allows it.
	preconditionTimeout = 10 * time.Second
	pollInterval        = 50 * time.Millisecond
)

// noTarget is the reason for a fault that has waited in vain for something to hit.
const noTarget budget.Reason = "the fault has no suitable target"

// vetoes reports whether there is a reason against the named fault, and records that the fault is
// withheld or weakened. A fault whose broker is down, or whose window never comes, is not vetoed.
func (n *Nemesis) vetoes(name string, reason budget.Reason) bool {
	if reason != "" {
		n.CountVeto(name)
		n.Tracef("the fault budget vetoes a fault: %s, because %s", name, reason)
	}
	return reason != ""
}

// ask asks the budget about a harm to the broker, which may be nil.
func (n *Nemesis) ask(harm budget.Harm, b *machine.Broker) budget.Reason {
	e := budget.Effect{Harm: harm}
	if b != nil {
		e.Broker = b.Broker
	}
	return n.budget.Check(e)
}

// whenAllowed calls inject as soon as ask returns no reason, unless preconditionTimeout passes first.
func (n *Nemesis) whenAllowed(f Fault, ask func() budget.Reason, inject func()) {
	if n.Healed {
		return
	}
	switch reason := ask(); {
	case reason == "":
		inject()
	case time.Duration(n.Now()) < f.header().At+preconditionTimeout:
		n.After(pollInterval, func() { n.whenAllowed(f, ask, inject) })
	default:
		n.vetoes(nameOf(f), reason)
	}
}

// VetoesReassignment implements client.Hooks.VetoesReassignment.
func (n *Nemesis) VetoesReassignment(p ledger.Partition, replicas []int32) bool {
	e := budget.Effect{Harm: budget.MovesReplicas, Partition: p, Replicas: replicas}
	if n.vetoes("reassign", n.budget.Check(e)) {
		return true
	}
	n.budget.RecordReassignment(e)
	n.growth.noteReassignment(p.Topic, replicas)
	return false
}
