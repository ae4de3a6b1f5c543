package nemesis

import (
	"barnabas/core/task"
	"barnabas/sim/internal/faults/budget"
)

// The operator makes mistakes and runs procedures, one action at a time, while the other faults
// continue. It finishes its action even after the faults have ended, and the cluster must then settle
// as usual. No action excuses a lost record.

// operator is the state of the operator.
type operator struct {
	action  action // nil while the operator is idle
	pending string // describes what the action is waiting for
	// environments has the wrong environment in which each node's next process starts.
	environments map[int32]*environment
	holdsNodes   bool         // no node may start
	lastRestart  task.Instant // the last expected restart of a mistake, or 0
}

// action is a mistake with its correction, or a procedure.
type action interface {
	// begin begins the action, or says why it cannot now.
	begin(*Nemesis) budget.Reason
	// step does what is possible now. It describes what remains to be done, or returns "".
	step(*Nemesis) string
}

// operate runs the fault's action once the operator is idle. Until its end, no other fault may do the
// reserved harms.
func (n *Nemesis) operate(f Fault, a action, reserved budget.Harm) {
	n.whenAllowed(f, func() budget.Reason {
		isForming := n.IsCluster() && (n.growth.isUnfinished() || n.Image.End == 0)
		if isForming || n.IsOperating {
			return noTarget
		}
		return a.begin(n)
	}, func() {
		n.KillClone()
		n.operator.action, n.IsOperating, n.budget.Reserved = a, true, reserved
		n.pollOperator()
	})
}

func (n *Nemesis) pollOperator() {
	o := &n.operator
	o.pending = o.action.step(n)
	if o.pending == "" {
		o.action, n.IsOperating, n.budget.Reserved = nil, false, 0
		return
	}
	n.After(pollInterval, n.pollOperator)
}

// PendingOperator describes what the operator is waiting for, or returns "".
func (n *Nemesis) PendingOperator() string {
	if n.operator.action == nil {
		return ""
	}
	return "the operator has not finished: " + n.operator.pending
}

// LastOperatorRestart returns when the operator last ended a process to make or correct a mistake, or 0.
// That is a fault too, and can follow all others.
func (n *Nemesis) LastOperatorRestart() task.Instant { return n.operator.lastRestart }

func (n *Nemesis) traceOperator(format string, arguments ...any) {
	n.Tracef("the operator "+format, arguments...)
}
