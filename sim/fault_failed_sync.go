package sim

import (
	"barnabas/sim/internal/view"
	"barnabas/sim/plan"
)

// Under durability=replicated, a failed sync may drop acknowledged records from the page cache, and
// ends the process. For a single broker that is a blackout (fault_blackout.go). In a cluster it is a
// lost page cache (fault_restore.go), which must lose nothing. A disk error fires long after its
// injection, so the fault budget decides only then.

// allowsDiskFailure implements simdisk.Machine.AllowsFailure.
func (b *broker) allowsDiskFailure(mayDropWrites bool) bool {
	s, c := b.sim, b.sim.cluster
	isAllowed := c == nil || b.IsZombie || c.IsRewound(b.Broker) || !c.mustStayUp(b)
	if isAllowed && mayDropWrites && !b.IsZombie {
		isAllowed = b.recordFailedSync()
	}
	if !isAllowed {
		s.veto(plan.Fail)
		for _, e := range b.diskFaults.errors {
			e.End()
		}
	}
	return isAllowed
}

// recordFailedSync records a failed sync and returns true, if the fault budget allows it.
func (b *broker) recordFailedSync() bool {
	switch s, c := b.sim, b.sim.cluster; {
	case c == nil && !s.mayBlackOut():
		return false
	case c == nil, b.diskFaults.hasFailedSync:
	case b.Up && !b.isKeeper() && c.isUndisturbedExcept(b) && c.hasOtherISRMembers(b) && !c.mayBeLeftAlone(b):
		c.Rewound, b.LostAckedData = &view.Rewound{Broker: b.Broker, Epoch: c.RegisteredEpoch(b.ID)}, true
	default:
		return false
	}
	b.diskFaults.hasFailedSync = true
	b.sim.probeIfReplicated("sync-failed")
	return true
}

// accountForFailedSync must be called before a process ends.
func (b *broker) accountForFailedSync() {
	switch s := b.sim; {
	case !b.diskFaults.hasFailedSync:
	case s.cluster == nil:
		s.forgetUnsynced()
	default:
		s.checks.Replicas.ForgetDurableEnds(b.Broker, view.MetadataKey) // the metadata log is always synced
	}
	b.diskFaults.hasFailedSync = false
}
