package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/clients/workload"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/kernel"
)

// An operation can be correct but needlessly slow or expensive, and faults would mask that. So
// after all faults and clients have ended, a single client runs each kind of operation. Each
// operation has a latency bound, and their total cost is checked too.

const (
	healthCheckTimeout = 3 * time.Minute // for one attempt, and for the leaders to stop changing
	leaderSettleTime   = 5 * time.Second // for followers and coordinators to follow a leader change
)

// checkIdleLatency runs each kind of operation on the idle cluster and checks its latency and cost.
func (s *simulation) checkIdleLatency() {
	s.causes.Count("TookTooLong", !s.shouldStop() && !s.HasCorruption() && !s.options.Costs)
	if s.shouldStop() || s.HasCorruption() || s.options.Costs { // measured costs cover only the plan
		return
	}
	s.awaitLastExcuse()
	began := s.kernel.Now()
	for attempt := 0; !s.shouldStop() && !s.runHealthCheck(attempt); attempt++ {
		if s.kernel.Now().Sub(began) >= healthCheckTimeout {
			s.reportInternalViolation("Liveness", fmt.Sprintf("leaders still change after %v without faults%s", healthCheckTimeout, s.DescribeReplicas()))
			return
		}
		s.runUntil(s.kernel.Now().Add(leaderSettleTime))
	}
}

// runHealthCheck makes one attempt. It returns false if a leader changed, as in a preferred leader
// election, because the client looks up each leader only once. The same holds for a controller
// that a slow disk has deposed, and for a targeted crash at the end of a slow disk operation, also
// if that came just before the attempt.
func (s *simulation) runHealthCheck(attempt int) (finished bool) {
	began := s.kernel.Now()
	isDown := func(b *machine.Broker) bool { return !b.Up }
	if s.nemesis.LastTargetedCrash > 0 && began.Sub(s.nemesis.LastTargetedCrash) < leaderSettleTime && slices.ContainsFunc(s.machines.Brokers, isDown) {
		return false
	}
	c := s.machines.StartClient(s.clientOptions(machine.HealthCheckID, 18))
	defer s.machines.LastClientHost().Crash(false)
	configs := s.Config()
	retention := s.offsetRetention()
	if retention > time.Minute {
		retention = 0
	}
	var u *workload.HealthCheck
	u = workload.StartHealthCheck(c, workload.HealthCheckPlan{
		Attempt: attempt, OffsetRetention: retention, OffsetRetentionCheck: configs.Duration("offsets.retention.check.interval.ms"),
		Groups: s.Plan.Value("offsets.topic.num.partitions") != "", Transactions: usesTransactions(s.Plan), ReadMetrics: s.sumTopicMetrics,
		RecordLatency: func(round int, what string, span time.Duration) {
			s.trace(func() string { return fmt.Sprintf("health check: %q took %v", what, span) })
			if limit := s.maxLatency(what); span > limit && !s.awaitedTransactionFormat(u.TransactionPartition(), round, what, span) {
				s.reportInternalViolation("TookTooLong", fmt.Sprintf("idle cluster: %q in round %d took %v, want at most %v%s",
					what, round+1, span, limit, s.DescribeReplicas()))
			}
		},
	})
	for !s.shouldStop() && !u.Done() {
		s.runUntil(s.kernel.Now().Add(20 * time.Millisecond))
		if s.nemesis.LastTargetedCrash >= began || s.IsCluster() && (s.checks.ISRChanges.LastLeaderChange >= began || s.lostControllerToSlowDisk(began)) {
			return false
		}
		if s.kernel.Now().Sub(began) >= healthCheckTimeout {
			s.reportInternalViolation("Liveness", fmt.Sprintf("health check unfinished after %v: %s%s", healthCheckTimeout, u.Pending(), s.DescribeReplicas()))
			break
		}
	}
	return true
}

// lostControllerToSlowDisk reports whether the controller has changed since the given time, and a
// disk's outliers can take longer than the quorum waits for a commit (rule S14).
func (s *simulation) lostControllerToSlowDisk(since task.Instant) bool {
	timeout := s.Config().Duration("controller.quorum.fetch.timeout.ms")
	return s.checks.Quorum.LastControllerChange >= since && s.diskLatencyAllowance() > timeout
}

// awaitedTransactionFormat reports whether an operation that has just ended waited for the
// checkpoint that a directory writes once, before its first transactional batch. That takes as long
// as syncing all files written since the last checkpoint.
func (s *simulation) awaitedTransactionFormat(written ledger.Partition, round int, what string, span time.Duration) bool {
	if round > 0 || !strings.Contains(what, "transaction") {
		return false
	}
	replicas := s.BrokerIDs()
	if s.IsCluster() {
		replicas = s.PartitionByName(written).Replicas
	}
	return s.checks.IsExcused(excuse.SlowTransaction, protocol.ErrNone, s.kernel.Now().Add(-span), replicas...)
}

// The latency bound of an operation is a base allowance, plus a number of syncs of the slowest
// disk, plus a few of that disk's outlier syncs, plus one outlier write that enlarges a small
// journal segment.
const (
	baseLatencyAllowance  = 150 * time.Millisecond
	syncsPerOperation     = 25
	slowSyncsPerOperation = 5
	slowWriteBytes        = 256 << 10
)

// maxLatency returns the latency bound of an operation in a healthy cluster. A write may also wait
// for a follower that is backing off, because its journal was full or the partition is new to it.
func (s *simulation) maxLatency(what string) time.Duration {
	limit := baseLatencyAllowance + s.diskLatencyAllowance()
	isOfController := slices.Contains([]string{
		"create a topic", "find its leaders", "list end offsets", "alter a config",
		"delete the topic",
	}, what)
	if config := s.Config(); len(s.machines.Brokers) > 1 && !isOfController {
		limit += config.Duration("replica.fetch.wait.max.ms") + config.Duration("replica.fetch.backoff.ms")
	}
	return limit
}

// diskLatencyAllowance returns the part of the latency bound that depends on the disks.
func (s *simulation) diskLatencyAllowance() (allowance time.Duration) {
	for _, d := range s.Plan.Disks {
		syncs := d.Sync * time.Duration(syncsPerOperation+slowSyncsPerOperation*d.SlowFactor)
		var slowWrite time.Duration
		if d.BytesPerMicrosecond > 0 {
			slowWrite = time.Microsecond * time.Duration(slowWriteBytes/d.BytesPerMicrosecond*d.SlowFactor*(100+d.Jitter)/100)
		}
		allowance = max(allowance, syncs+slowWrite)
	}
	return allowance
}

// sumTopicMetrics sums a topic's metrics over all brokers.
func (s *simulation) sumTopicMetrics(name string, done func(workload.TopicMetrics)) {
	var sum workload.TopicMetrics
	left := 0
	for _, b := range s.machines.Brokers {
		if b.Process == nil {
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

// readMetrics collects a broker's metrics in a task on the broker's own loop.
func (s *simulation) readMetrics(b *machine.Broker, done func(core.Metrics)) {
	process := b.Process
	b.Node.Deliver(s.kernel.Now(), kernel.KindControl, false, 0, kernel.Call(func() {
		b.Node.Loop().Go("count", func(t *task.Task) { done(process.Metrics(t)) })
	}))
}

// awaitLastExcuse runs the idle cluster until no past fault excuses an ISR change or a controller
// error. Under dense faults, those checks would otherwise never be active.
func (s *simulation) awaitLastExcuse() {
	until := s.checks.Model.LastFault()
	s.trace(func() string { return fmt.Sprintf("health check: the last fault lasts until %v", time.Duration(until)) })
	until = min(until, s.kernel.Now().Add(s.machines.Network.DialTimeout))
	if s.IsCluster() {
		until = until.Add(s.checks.Model.RecoveryTime() + time.Second)
	}
	for _, b := range s.machines.Brokers { // an operation stays slow after the fault that slowed it has ended
		until = max(until, b.Disk.BusyUntil())
	}
	s.runUntil(until)
}
