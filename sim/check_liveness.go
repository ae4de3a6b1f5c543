package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/task"
	"barnabas/sim/client"
	"barnabas/sim/internal/excuse"
)

// settleTimeout is how long the cluster may take to settle after the last fault.
const settleTimeout = 30 * time.Second

// readStallTimeout is how long readers may make no progress before they count as stuck.
const readStallTimeout = 5 * time.Second

// remoteCacheHold is how long a broker keeps cached remote records for a reader that does not
// return, while the loads of other readers wait for that memory.
const remoteCacheHold = 5 * time.Second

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
		if s.kernel.Now() >= deadline && !s.isMakingProgress() && !s.awaitsOnlyStore() {
			invariant := "Liveness"
			if reason == s.unassignedStreamsTask() {
				invariant = "TaskIdle"
			}
			s.reportViolation(invariant, fmt.Sprintf("%v after the last fault: %s%s",
				s.elapsed()-s.plan.Virtual, reason, s.describeReplicas()))
			return
		}
	}
}

// isMakingProgress reports whether consumers or followers have advanced in the last few seconds. A
// reader with small fetches on a slow network may exceed the deadline as long as it does not stall.
func (s *simulation) isMakingProgress() bool {
	total := int64(0)
	for _, c := range append(slices.Clone(s.clients), s.finalReader) {
		if c != nil {
			for _, consumer := range c.Consumers {
				total += consumer.Position()
			}
			for _, m := range c.Members {
				total += m.RecordsRead()
			}
		}
	}
	if s.cluster != nil {
		total += s.cluster.totalDurableEnd()
	}
	if total != s.readProgress || slices.ContainsFunc(s.brokers, s.isSendingLongResponse) {
		s.readProgress, s.readProgressAt = total, s.kernel.Now()
	}
	timeout := readStallTimeout
	if _, queued := s.causes.ExcusedUntil(excuse.RemoteReadQueued, s.brokerIDs()...); queued > s.readProgressAt {
		timeout += remoteCacheHold
	}
	return s.kernel.Now().Sub(s.readProgressAt) < timeout && s.kernel.Now() < task.Instant(0).Add(s.plan.Virtual+2*finalReadTimeout)
}

// isSendingLongResponse reports whether a slow link was carrying a long response of the broker
// during the last slice of the run.
func (s *simulation) isSendingLongResponse(b *broker) bool {
	_, until := s.causes.ExcusedUntil(excuse.SlowRead, b.id)
	return until > 0 && until.Add(runSlice) >= s.kernel.Now()
}

// pendingWork describes the first thing that has not settled yet, or returns "".
func (s *simulation) pendingWork() string {
	if reason := s.pendingBrokers(); reason != "" {
		return reason
	}
	if s.cluster != nil {
		if reason := s.cluster.pendingWork(); reason != "" {
			return reason
		}
	}
	if reason := s.pendingProducers(); reason != "" {
		return reason
	}
	for _, c := range s.clients {
		for _, consumer := range c.Consumers {
			if consumer.Stopped() {
				continue
			}
			if reason := s.describeLag(consumer, "consumer"); reason != "" && !consumer.MayWait(s.ledger.End(consumer.Partition())) {
				return reason
			}
		}
	}
	if reason := s.pendingTransactions(); reason != "" {
		return reason
	}
	if reason := s.pendingShareGroup(); reason != "" {
		return reason
	}
	if reason := s.pendingGroups(); reason != "" {
		return reason
	}
	if reason := s.pendingAdmins(); reason != "" {
		return reason
	}
	if reason := s.unassignedStreamsTask(); reason != "" {
		return reason
	}
	return s.staleStreamsEndpoint()
}

// pendingBrokers describes a broker that is not running as it should, or returns "".
func (s *simulation) pendingBrokers() string {
	for _, b := range s.brokers {
		if !b.up {
			return fmt.Sprintf("broker %d is not up", b.id)
		}
		// a controller-only zombie may continue with its own directory
		if s.zombieOf(b.id) != nil && s.plan.Keeps(int(b.id)) {
			return fmt.Sprintf("a zombie process of broker %d has not exited", b.id)
		}
	}
	return ""
}

// pendingProducers describes an unfinished producer or topic change, or returns "".
func (s *simulation) pendingProducers() string {
	for _, c := range s.clients {
		for _, p := range c.Producers {
			if !p.Settled() {
				return p.Pending()
			}
		}
		for _, churn := range c.Churns {
			if !churn.Settled() {
				return churn.Pending()
			}
		}
	}
	return ""
}

func (s *simulation) describeLag(c *client.Consumer, who string) string {
	if end := s.ledger.End(c.Partition()); c.Position() < end {
		return fmt.Sprintf("%s of %s is at offset %d of %d", who, c.Partition(), c.Position(), end)
	}
	return ""
}
