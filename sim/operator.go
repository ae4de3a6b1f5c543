package sim

import (
	"fmt"
	"slices"

	"barnabas/sim/plan"
)

// The operator of a cluster makes mistakes (operator_mistakes.go) and runs procedures
// (operator_procedures.go, operator_recover_quorum.go), one action at a time, while the other faults
// continue. It finishes its action even after the faults have ended, and the cluster must then settle
// as usual. No action excuses a lost record.

// operator is the state of the operator.
type operator struct {
	action  action // nil while the operator is idle
	pending string // describes what the action is waiting for
	// mistakes has the mistake with which each node's next process starts.
	mistakes map[int32]*mistake
	// unregistered has the brokers for which an UnregisterBroker request may still arrive.
	unregistered map[int32]bool
	holdsNodes   bool // no node may start
}

// action is a mistake with its correction, or a procedure.
type action interface {
	// step does what is possible now. It describes what remains to be done, or returns "".
	step() string
	// withholds reports whether the fault budget (rule O3) forbids a kind of fault until the end.
	withholds(plan.Kind) bool
}

// operate injects plan.Mistake or plan.Procedure.
func (c *cluster) operate(f *plan.Fault) {
	var a action
	if o := &c.operator; o.mistakes == nil {
		o.mistakes, o.unregistered = make(map[int32]*mistake), make(map[int32]bool)
	}
	c.sim.whenAllowed(f, func() bool {
		switch {
		case c.operator.action != nil || c.growth.clusterConfig != nil || c.growth.pending != "" || c.Image.End == 0:
		case f.Kind == plan.Mistake:
			a = c.newMistakeAction(f)
		case f.How == plan.RecoverQuorum || f.How == plan.RecoverQuorumEmpty:
			a = c.newQuorumRecovery(f)
		default:
			a = c.newProcedure(f)
		}
		return a != nil
	}, func() {
		c.killClone()
		c.operator.action = a
		c.pollOperator()
	})
}

func (c *cluster) pollOperator() {
	s, o := c.sim, &c.operator
	if o.pending = o.action.step(); o.pending == "" {
		o.action = nil
		return
	}
	s.kernel.At(s.kernel.Now().Add(faultPollInterval), c.pollOperator)
}

// operatorWithholds reports whether the operator's action forbids a kind of fault now. c may be nil.
func (c *cluster) operatorWithholds(kind plan.Kind) bool {
	return c != nil && c.operator.action != nil && c.operator.action.withholds(kind)
}

// pendingOperator describes what the operator is waiting for, or returns "". c may be nil.
func (c *cluster) pendingOperator() string {
	if c == nil || c.operator.action == nil {
		return ""
	}
	return "the operator has not finished: " + c.operator.pending
}

// hasIntactDirectories reports whether no fault that planinfo.MayTakeDirectory names is in progress.
func (c *cluster) hasIntactDirectories() bool {
	return c.Rewound == nil && !c.isVoterChangePending() && c.allVotersCurrent() &&
		!slices.ContainsFunc(c.sim.brokers, func(b *broker) bool {
			return !b.isDependable() || b.hasDamagedReplica() || c.ZombieOf(b.ID) != nil
		})
}

// restoreVoter adds a node to the voters again, and describes what remains to be done for that.
func (c *cluster) restoreVoter(b *broker) string {
	if c.changeVoter(b, true); !c.IsVoter(b.ID) || !c.isCurrentVoter(b.Broker) {
		return fmt.Sprintf("node %d is not a voter again", b.ID)
	}
	return ""
}

// followExitAdvice acts as the operator of a process that exits because of one of its actions, and
// reports whether it has.
func (b *broker) followExitAdvice(reason error) bool {
	c := b.sim.cluster
	if c == nil || !c.followRefusal(b, reason) && !c.followUnregistration(b, reason) {
		return false
	}
	b.sim.traceOperator("restarts node %d, which has exited: %v", b.ID, reason)
	b.restartAfterFailure()
	return true
}

func (s *simulation) traceOperator(format string, arguments ...any) {
	s.trace(func() string { return "the operator " + fmt.Sprintf(format, arguments...) })
}
