package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core"
	"barnabas/core/task"
	"barnabas/sim/internal/workload/admin"
	"barnabas/sim/kernel"
)

// What is right in the end may be slow, or cost many times as much, and nobody notices while others wait for faults anyway. So when all faults
// and all clients are gone, one client tries each kind of operation. Each has its time then, and all together their cost.

// healthCheckTimeout is how long all of it may take at most.
const healthCheckTimeout = 3 * time.Minute

// checkIdleLatency has a client try everything, and judges how long that takes, and what it costs.
func (s *simulation) checkIdleLatency() {
	if s.shouldStop() || s.hasCorruption() || s.options.Costs { // whose figures are of the plan alone
		return
	}
	s.runUntil(s.progress.partitionedUntil) // a follower may still wait for a dial that it began during a split
	began := s.kernel.Now()
	c := s.startClient(s.clientOptions(healthCheckID, 18))
	configs := s.brokers[0].config
	retention := time.Duration(configs.Int("offsets.retention.minutes")) * time.Minute
	if retention > time.Minute {
		retention = 0
	}
	u := admin.StartHealthCheck(c, admin.HealthCheckPlan{
		OffsetRetention: retention, OffsetRetentionCheck: configs.Duration("offsets.retention.check.interval.ms"),
		Groups: s.plan.Value("offsets.topic.num.partitions") != "", Transactions: usesTransactions(s.plan), ReadMetrics: s.sumTopicMetrics,
		RecordLatency: func(round int, what string, span time.Duration) {
			s.trace(func() string { return fmt.Sprintf("a client that is alone could %s in %v", what, span) })
			if limit := s.maxLatency(what); span > limit {
				s.reportInternalViolation("TookTooLong", fmt.Sprintf("a client that is alone, in a calm cluster, wanted to %s for the time %d: that took %v, and may take %v%s",
					what, round+1, span, limit, s.describeReplicas()))
			}
		},
	})
	for !s.shouldStop() && !u.Done() {
		s.runUntil(s.kernel.Now().Add(20 * time.Millisecond))
		if s.cluster != nil && s.cluster.lastLeaderChange >= began { // as first replicas get the leadership back: whom the client asks leads no more
			break
		}
		if s.kernel.Now().Sub(began) >= healthCheckTimeout {
			s.reportInternalViolation("Liveness", fmt.Sprintf("%v after the last client was gone, %s%s", healthCheckTimeout, u.Pending(), s.describeReplicas()))
			return
		}
	}
	s.clientHosts[len(s.clientHosts)-1].Crash(false)
}

// How long an operation may take: so long, as long as so many syncs of the slowest disk, and as long as some of those that take longer there than
// others.
const (
	baseLatencyAllowance  = 150 * time.Millisecond
	syncsPerOperation     = 25
	slowSyncsPerOperation = 5
)

// maxLatency returns how long an operation may take in a calm cluster. What is written may wait for a follower that has paused: because its journal was
// full, or because the partition is new to it.
func (s *simulation) maxLatency(what string) time.Duration {
	limit := baseLatencyAllowance + s.diskLatencyAllowance()
	isOfController := slices.Contains([]string{"make a topic", "find its leaders", "find the ends", "alter a setting", "delete the topic"}, what)
	if config := s.brokers[0].config; len(s.brokers) > 1 && !isOfController {
		limit += config.Duration("replica.fetch.wait.max.ms") + config.Duration("replica.fetch.backoff.ms")
	}
	return limit
}

// diskLatencyAllowance returns how much of that is the disks'.
func (s *simulation) diskLatencyAllowance() (allowance time.Duration) {
	for _, d := range s.plan.Disks {
		allowance = max(allowance, d.Sync*time.Duration(syncsPerOperation+slowSyncsPerOperation*d.SlowFactor))
	}
	return allowance
}

// sumTopicMetrics sums up what the metrics of all brokers say of a topic.
func (s *simulation) sumTopicMetrics(name string, done func(admin.TopicMetrics)) {
	var sum admin.TopicMetrics
	left := 0
	for _, b := range s.brokers {
		if b.process == nil {
			continue
		}
		left++
		s.readMetrics(b, func(m core.Metrics) {
			for _, topic := range m.ByTopic {
				if topic.Topic == name {
					sum.Records += topic.ProducedRecords
					sum.Batches += topic.ProducedBatches
					sum.Bytes += topic.ProducedBytes
					sum.Fetched += topic.FetchedBytes
				}
			}
			if left--; left == 0 {
				done(sum)
			}
		})
	}
}

// readMetrics has a broker's process count its metrics, in a task on its own loop.
func (s *simulation) readMetrics(b *broker, done func(core.Metrics)) {
	process := b.process
	b.node.Deliver(s.kernel.Now(), kernel.KindControl, false, 0, kernel.Call(func() {
		b.node.Loop().Go("count", func(t *task.Task) { done(process.Metrics(t)) })
	}))
}
