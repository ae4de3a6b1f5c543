package sim

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/check"
	"barnabas/sim/internal/checks/excuse"
)

// Tiering that has stopped loses no record, but fills the disks or the store. So once faults and
// clients have ended, every closed segment must be uploaded, every due one evicted, and every
// object without a purpose deleted.

// relistDelay is how long a leader may wait before it looks for late writes and omitted names.
const relistDelay = 2 * time.Minute

// checkTieringSettles runs the idle cluster until tiering has nothing left to do.
func (s *simulation) checkTieringSettles() {
	c := s.checks.Tiering
	if !c.HasTieredPartitions() {
		return
	}
	isEnforced := !s.shouldStop() && !s.HasCorruption()
	s.causes.Count("TieringStalled", isEnforced)
	if s.causes.Count("OrphanedObject", isEnforced); !isEnforced {
		return
	}
	s.runUntil(s.machines.LastLateWrite())
	configs := s.Config()
	timeout := check.TieringTimeout + 12*configs.Duration("remote.log.manager.task.interval.ms") + 2*configs.Duration("remote.log.delete.delay.ms")
	// The listings of a deleted topic are at most as far apart as its deletion is old.
	orphanTimeout := timeout + max(relistDelay, s.elapsed())
	for since := s.kernel.Now(); !s.shouldStop(); s.runUntil(s.kernel.Now().Add(time.Second)) {
		stalled, orphan := c.PendingReplica(), c.FindOrphan()
		since = max(since, c.ChangedAt)
		switch waited := s.kernel.Now().Sub(since); {
		case stalled == "" && orphan == "":
			return
		case waited < timeout, stalled == "" && waited < orphanTimeout:
		case s.checks.IsExcused(excuse.TieringStall, protocol.ErrNone, s.kernel.Now().Add(-timeout)):
		case stalled != "":
			s.reportInternalViolation("TieringStalled", s.subjects.Sprintf("%s, after %v without faults or uploads",
				stalled, waited))
			return
		default:
			s.reportInternalViolation("OrphanedObject", s.subjects.Sprintf("%s, after %v without faults or deletions",
				orphan, waited))
			return
		}
	}
}
