package sim

import (
	"fmt"
	"slices"

	"barnabas/core/env"
	"barnabas/core/replica"
	"barnabas/sim/plan"
)

// Many states of the replication protocols last for only a round trip, so faults at random times
// rarely hit them. Any fault of a plan can therefore wait for a state (plan.Fault.When).

// awaitState makes the fault wait for its state, for at most faultPreconditionTimeout.
func (s *simulation) awaitState(f *plan.Fault) {
	s.waitingFaults = append(s.waitingFaults, f)
	s.kernel.At(s.kernel.Now().Add(faultPreconditionTimeout), func() {
		s.waitingFaults = slices.DeleteFunc(s.waitingFaults, func(other *plan.Fault) bool { return other == f })
	})
}

// fireWaitingFault injects the oldest fault that waits for a state that the broker is in. It runs
// at the end of a step, before the step's messages are transmitted, so a network partition holds
// them back. Other faults follow at the same instant, because a process cannot die within its step.
func (b *broker) fireWaitingFault() {
	s := b.sim
	if len(s.waitingFaults) == 0 || s.Healed || !b.Up || b.IsZombie {
		return
	}
	at := slices.IndexFunc(s.waitingFaults, func(f *plan.Fault) bool {
		return (f.Broker == 0 || f.Broker == b.ID) && b.isInState(f.When)
	})
	if at < 0 {
		return
	}
	f := *s.waitingFaults[at]
	f.At, f.Broker = s.elapsed(), b.ID
	s.waitingFaults = slices.Delete(s.waitingFaults, at, at+1)
	s.probe("when-" + f.When)
	s.trace(func() string {
		return fmt.Sprintf("broker %d is in state %s, which fault %d waits for", b.ID, f.When, f.ID)
	})
	if f.Kind == plan.Split {
		s.injectFault(&f)
		return
	}
	s.kernel.At(s.kernel.Now(), func() {
		if !s.Healed {
			s.injectFault(&f)
		}
	})
}

// isInState reports whether a broker that is up is in one of plan.States.
func (b *broker) isInState(state string) bool {
	switch state {
	case plan.ISRChangePending:
		return b.process.Replicas().HasPendingISRChanges()
	case plan.HighWatermarkBehind:
		return b.LeadsAny(func(p *replica.Partition) bool { return p.HighWatermark() < p.EpochStart() })
	case plan.Reassigning:
		return b.LeadsAny(func(p *replica.Partition) bool {
			known := b.process.Image().Partition(p.Log.TopicID, p.Log.Partition)
			return known != nil && known.IsMoving()
		})
	case plan.FollowerTruncated:
		return b.probeHitAt[env.ProbeFollowerTruncated] == b.sim.kernel.Now()
	case plan.TransactionDecided:
		return b.probeHitAt[env.ProbeTransactionEnding] == b.sim.kernel.Now()
	case plan.VoterChangeUncommitted:
		return b.process.Quorum().IsLeader() && b.process.Quorum().HasUncommittedVoters()
	}
	panic("unknown state " + state) // the plan was parsed or generated
}
