package sim

import (
	"fmt"
	"slices"

	"barnabas/sim/plan"
)

// The operator makes mistakes (operator_mistakes.go) and runs procedures
// (operator_procedures.go, operator_recover_quorum.go), one action at a time, while the other faults
// continue. It finishes its action even after the faults have ended, and the cluster must then settle
// as usual. No action excuses a lost record. Procedures need a cluster.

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
func (s *simulation) operate(f *plan.Fault) {
	var a action
	c, o := s.cluster, &s.operator
	if o.mistakes == nil {
		o.mistakes, o.unregistered = make(map[int32]*mistake), make(map[int32]bool)
	}
	s.whenAllowed(f, func() bool {
		switch {
		case o.action != nil || c != nil && (c.growth.clusterConfig != nil || c.growth.pending != "" || c.Image.End == 0):
		case f.Kind == plan.Mistake:
			a = s.newMistakeAction(f)
		case c == nil:
		case f.How == plan.Decommission || f.How == plan.Unregister:
			a = c.newProcedure(f)
		default:
			a = c.newQuorumRecovery(f)
		}
		return a != nil
	}, func() {
		c.killClone()
		o.action = a
		s.pollOperator()
	})
}

func (s *simulation) pollOperator() {
	o := &s.operator
	if o.pending = o.action.step(); o.pending == "" {
		o.action = nil
		return
	}
	s.kernel.At(s.kernel.Now().Add(faultPollInterval), s.pollOperator)
}

// operatorWithholds reports whether the operator's action forbids a kind of fault now.
func (s *simulation) operatorWithholds(kind plan.Kind) bool {
	return s.operator.action != nil && s.operator.action.withholds(kind)
}

// pendingOperator describes what the operator is waiting for, or returns "".
func (s *simulation) pendingOperator() string {
	if s.operator.action == nil {
		return ""
	}
	return "the operator has not finished: " + s.operator.pending
}

// hasIntactDirectories reports whether no fault that planinfo.MayTakeDirectory names is in progress.
func (s *simulation) hasIntactDirectories() bool {
	if c := s.cluster; c != nil && (c.Rewound != nil || c.isVoterChangePending() || !c.allVotersCurrent() ||
		c.Plan.Compound && (c.mayShrinkToDataLoss() || c.isElectingUncleanly())) {
		return false
	}
	return !slices.ContainsFunc(s.brokers, func(b *broker) bool {
		return !b.isDependable() || b.hasDamagedReplica() || s.ZombieOf(b.ID) != nil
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
	if !b.sim.followRefusal(b, reason) && !b.sim.followUnregistration(b, reason) {
		return false
	}
	b.sim.traceOperator("restarts node %d, which has exited: %v", b.ID, reason)
	b.restartAfterFailure()
	return true
}

func (s *simulation) traceOperator(format string, arguments ...any) {
	s.trace(func() string { return "the operator " + fmt.Sprintf(format, arguments...) })
}
