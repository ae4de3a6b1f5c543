package sim

import (
	"time"

	"barnabas/core/task"
)

// settleTimeout is how long the cluster may take to settle after the last fault.
const settleTimeout = 30 * time.Second

// awaitSettled runs the simulation until unsettled returns "". Missing the deadline is a violation,
// unless readers are still making progress. Throttled disks extend the deadline, and a restart by the
// operator postpones it.
func (s *simulation) awaitSettled(deadline task.Instant, unsettled func() string) {
	s.causes.Count("Liveness/settle", !s.shouldStop())
	began, lastFault, allowance := s.Now(), instant(s.Plan.Virtual), s.allowForThrottledDisks()
	for !s.shouldStop() {
		s.runUntil(s.kernel.Now().Add(100 * time.Millisecond))
		reason := unsettled()
		if reason == "" {
			return
		}
		if restart := s.nemesis.LastOperatorRestart(); restart > began {
			lastFault, deadline = restart, max(deadline, restart.Add(settleTimeout))
		}
		isOverdue := s.Now() >= deadline.Add(allowance)
		if isOverdue && !s.isMakingProgress() && !s.checks.Liveness.AwaitsOnlyStore(settleTimeout) {
			invariant := "Liveness"
			if reason == s.checks.Liveness.PendingStreamsTask() {
				invariant = "TaskIdle"
			}
			s.reportViolation(invariant, s.subjects.Sprintf("%v after the last fault: %s%s",
				s.Now().Sub(lastFault), reason, s.DescribeReplicas()))
			return
		}
	}
}

// isMakingProgress reports whether readers have advanced in the last few seconds. A reader with
// small fetches on a slow network may exceed a deadline as long as it does not stall.
func (s *simulation) isMakingProgress() bool {
	return s.checks.Liveness.AreReadersAdvancing() && s.elapsed() < s.Plan.Virtual+2*finalReadTimeout
}

// pendingWork describes the first thing that has not settled yet, or returns "".
func (s *simulation) pendingWork() string {
	l := s.checks.Liveness
	return firstPending(s.nemesis.PendingOperator, l.PendingBrokers, s.pendingReplication, l.PendingProducers, l.PendingConsumers, s.pendingTransactions,
		s.pendingShareGroup, l.PendingGroups, s.pendingAdmins, l.PendingStreamsTask, l.PendingStreamsEndpoint)
}

// pendingReplication describes how a cluster differs from a fully healthy one, or returns "".
func (s *simulation) pendingReplication() string {
	switch {
	case !s.IsCluster():
		return ""
	case s.nemesis.PendingGrowth() != "":
		return "the cluster is still growing: " + s.nemesis.PendingGrowth()
	}
	return s.checks.Liveness.PendingReplication()
}

// firstPending calls the functions until one describes pending work, and returns that or "".
func firstPending(all ...func() string) string {
	for _, pending := range all {
		if reason := pending(); reason != "" {
			return reason
		}
	}
	return ""
}
