package sim

import (
	"fmt"
	"time"

	"barnabas/core/task"
)

// settleTimeout is how long the cluster may take to settle after the last fault.
const settleTimeout = 30 * time.Second

// awaitSettled runs the simulation until unsettled returns "". Missing the deadline is a violation,
// unless readers are still making progress.
func (s *simulation) awaitSettled(deadline task.Instant, unsettled func() string) {
	s.causes.Count("Liveness/settle", !s.shouldStop())
	for !s.shouldStop() {
		s.runUntil(s.kernel.Now().Add(100 * time.Millisecond))
		reason := unsettled()
		if reason == "" {
			return
		}
		if s.kernel.Now() >= deadline && !s.isMakingProgress() && !s.checks.Liveness.AwaitsOnlyStore(settleTimeout) {
			invariant := "Liveness"
			if reason == s.checks.Liveness.PendingStreamsTask() {
				invariant = "TaskIdle"
			}
			s.reportViolation(invariant, fmt.Sprintf("%v after the last fault: %s%s",
				s.elapsed()-s.Plan.Virtual, reason, s.DescribeReplicas()))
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
	return firstPending(s.pendingOperator, l.PendingBrokers, s.cluster.pendingWork, l.PendingProducers, l.PendingConsumers, s.pendingTransactions,
		s.pendingShareGroup, l.PendingGroups, s.pendingAdmins, l.PendingStreamsTask, l.PendingStreamsEndpoint)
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
