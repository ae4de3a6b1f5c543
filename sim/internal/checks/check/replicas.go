package check

import (
	"fmt"
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/faults/budget"
)

// Replicas checks each replica after every step of its broker: offsets and epochs are monotonic, an
// epoch has one leader, and every replica that may be elected has the committed records durably.
type Replicas struct {
	env     *Env
	copies  *Copies
	leaders map[partitionEpoch]leaderTerm // the leader of each partition in each leader epoch
	brokers perBroker[brokerLogs]

	decidedStarts map[view.LogKey]record.Offset // see recordStart

	HasTransactions bool // the run has a transactional workload, so last stable offsets are checked
}

// processID identifies one process of a broker.
type processID struct {
	broker      int32
	incarnation uint64
}

// leaderTerm is the leader of an epoch, and when it learned of its leadership.
type leaderTerm struct {
	processID
	since task.Instant
}

// partitionEpoch is a partition and one of its leader epochs.
type partitionEpoch struct {
	view.LogKey
	epoch record.LeaderEpoch
}

// hasHistory reports whether the log has the committed history. The log must reach c.End. A disk that
// was rolled back may have a tail that has since been truncated elsewhere. Equal epochs at the same
// offset imply equal history before it.
func hasHistory(log *storage.Log, c budget.CommitPoint) bool {
	return c.WrittenInEpoch < 0 || log.Start() >= c.End || log.Epochs().At(c.End-1) == c.WrittenInEpoch
}

// brokerLogs is what has been observed of a broker, to check that it never regresses.
type brokerLogs struct {
	ledEpochs map[view.LogKey]ledEpoch // the latest epoch in which it led each partition
	replicas  []Replica                // of the broker's current process
}

// ledEpoch is a leader epoch and the broker process that led in it.
type ledEpoch struct {
	epoch       record.LeaderEpoch
	incarnation uint64
}

// Replica is the last observed state of one replica.
type Replica struct {
	log              *storage.Log
	openedAt         task.Instant // when the current process created or recovered the replica
	Epoch            record.LeaderEpoch
	HighWatermark    record.Offset
	End              record.Offset
	durableEnd       record.Offset
	isr              []int32
	resetPending     bool          // the log was reset, and the reset is not durable yet
	lastStableOffset record.Offset // of a leader, or -1
	cleanup          cleanupProgress
	tiering          tieringLookup
	committed        record.Offset // the high watermark, or that of an earlier process
}

func newReplicas(e *Env, copies *Copies) *Replicas {
	return &Replicas{
		env: e, copies: copies, leaders: make(map[partitionEpoch]leaderTerm), decidedStarts: make(map[view.LogKey]record.Offset),
	}
}

func (c *Replicas) of(b *view.Broker) *brokerLogs {
	l := c.brokers.of(b)
	if l.ledEpochs == nil {
		l.ledEpochs = make(map[view.LogKey]ledEpoch)
	}
	return l
}

func (c *Replicas) onStart(b *view.Broker) { c.of(b).replicas = nil }

// forEach calls visit with each replica of the broker and its last observed state.
func (c *Replicas) forEach(b *view.Broker, visit func(*replica.Partition, *Replica)) {
	l, i := c.of(b), 0
	for p := range b.Process.Replicas().All {
		for i < len(l.replicas) && l.replicas[i].log != p.Log && l.replicas[i].log.Number < p.Log.Number {
			i++
		}
		if i == len(l.replicas) || l.replicas[i].log != p.Log {
			l.replicas = slices.Insert(l.replicas, i, Replica{log: p.Log, Epoch: -1, openedAt: c.env.Now()})
			c.env.Obligations.OpenLog(b, view.KeyOfLog(p.Log), uint64(p.Log.Number))
		}
		visit(p, &l.replicas[i])
		i++
	}
}

// isCurrent reports whether the replica has not changed.
func (r *Replica) isCurrent(p *replica.Partition) bool {
	_, epoch := p.Leader()
	return r.HighWatermark == p.HighWatermark() && r.End == p.Log.End() && r.durableEnd == p.Log.DurableEnd() && r.Epoch == epoch &&
		isSameSlice(r.isr, p.ISR()) && r.resetPending == isResetPending(p.Log)
}

// isResetPending reports whether the log was reset to its leader's log start and the reset is not
// durable yet. Until it is, the follower does not report the new offset (rule S2), and its next
// process may recover the old log.
func isResetPending(log *storage.Log) bool {
	return log.DurableStart() < log.Start() && log.DurableEnd() == log.Start()
}

// isSameSlice reports whether two ISRs are the same slice, not merely equal.
func isSameSlice(a, b []int32) bool { return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0]) }

// checkOffsets checks a replica that has changed, and records what its leader has committed.
func (c *Replicas) checkOffsets(b *view.Broker, p *replica.Partition, was *Replica) {
	log, high := p.Log, p.HighWatermark()
	_, epoch := p.Leader()
	switch {
	case epoch < was.Epoch:
		c.env.reportInternalf("EpochMonotone", "broker %d: leader epoch %d of %s went back to %d",
			violation.Node(b.ID), was.Epoch, violation.Partition(log.Name), epoch)
	case log.Start() > log.DurableEnd() || log.DurableEnd() > log.End():
		c.env.reportInternalf("EndsInOrder", "broker %d, %s: offsets out of order: log start %d, durable end %d, log end %d",
			violation.Node(b.ID), violation.Partition(log.Name), log.Start(), log.DurableEnd(), log.End())
	case high > log.DurableEnd():
		c.env.reportInternalf("HighWatermarkStable", "broker %d considers %s committed through offset %d, but offset %d is not durable on its disk",
			violation.Node(b.ID), violation.Partition(log.Name), high-1, violation.Offset(log.DurableEnd()))
	// except when a corrupt replica is re-replicated, or a follower truncates what an unclean election has lost
	case high < was.HighWatermark && epoch == was.Epoch && !(c.env.IsCluster() && !p.IsLeader() && log.End() == log.Start()) &&
		!(high == log.End() && !p.IsLeader() && c.env.Obligations.HasSetAside(b, view.KeyOfLog(log))):
		c.env.reportInternalf("HighWatermarkMonotone", "broker %d considered %s committed through offset %d, but in the same epoch (%d) no longer considers offset %d committed",
			violation.Node(b.ID), violation.Partition(log.Name), was.HighWatermark-1, epoch, violation.Offset(high))
	case log.End() < was.End && p.IsLeader():
		c.env.reportInternalf("LeaderAppendOnly", "broker %d leads %s and had offset %d, but truncated its log at offset %d",
			violation.Node(b.ID), violation.Partition(log.Name), was.End-1, violation.Offset(log.End()))
	}
	switch {
	case !p.IsLeader():
	case c.env.IsCluster():
		c.checkLeader(b, p, epoch != was.Epoch)
		// otherwise the ISR may have been different when it advanced
		if high > was.HighWatermark && isSameSlice(was.isr, p.ISR()) {
			c.checkMinISR(b, p)
		}
	case high > c.env.Obligations.Committed(view.KeyOfLog(log)):
		c.commit(log, high, epoch)
	}
}

// commit records a new commit point in a leader's log. The records before it may already be deleted.
func (c *Replicas) commit(log *storage.Log, end record.Offset, epoch record.LeaderEpoch) {
	written := log.Epochs().Before()
	if log.Start() < end {
		written = log.Epochs().At(end - 1)
	}
	c.env.Obligations.Commit(view.KeyOfLog(log), budget.CommitPoint{End: end, WrittenInEpoch: written, CommittedInEpoch: epoch}, log.Epochs().At)
	c.copies.onCommit(log, end)
}

// advance checks the epoch and the last stable offset of a leader that has changed, and then updates
// the observed state of any replica.
func (c *Replicas) advance(b *view.Broker, p *replica.Partition, was *Replica) {
	l, log, key, high, stable := c.of(b), p.Log, view.KeyOfLog(p.Log), p.HighWatermark(), record.Offset(-1)
	_, epoch := p.Leader()
	if p.IsLeader() {
		// A process leads only in epochs that began after its registration, so never in an epoch in
		// which an earlier process led (rule S6). A disk that lost synced data may have lost the
		// registration.
		if led, ok := l.ledEpochs[key]; ok && led.incarnation != b.Starts && led.epoch >= epoch && b.HasIntactDisk() {
			c.env.reportInternalf("LedInOldEpoch", "broker %d leads %s in epoch %d, in which it already led before its restart",
				violation.Node(b.ID), violation.Partition(log.Name), epoch)
		}
		l.ledEpochs[key] = ledEpoch{epoch, b.Starts}
	}
	if p.IsLeader() && c.HasTransactions {
		if stable = log.LastStableOffset(high); stable < was.lastStableOffset && epoch == was.Epoch {
			c.env.reportInternalf("StableEndMonotone", "broker %d, %s: last stable offset fell to %d from %d in epoch %d",
				violation.Node(b.ID), violation.Partition(log.Name), stable, was.lastStableOffset, epoch)
		}
	}
	if log.End() < was.End {
		if log.End() < was.committed && !c.env.IsBlackBox {
			c.env.Ledger.CheckNoExpiry(b.PeekDisk(), key.Topic, key.Partition, int64(log.End()), int64(was.End))
		}
		c.env.Obligations.Truncate(b, key, log.End())
	}
	if !isResetPending(log) {
		c.env.Obligations.Promise(b, key, max(high, log.DurableEnd()))
	}
	*was = Replica{
		log, was.openedAt, epoch, high, log.End(), log.DurableEnd(), p.ISR(), isResetPending(log), stable, was.cleanup, was.tiering,
		max(high, log.KnownHighWatermark()),
	}
}

// checkLeader checks the leader replica of a partition in a cluster. began is set in the first step
// of a leader epoch.
func (c *Replicas) checkLeader(b *view.Broker, p *replica.Partition, began bool) {
	key := view.KeyOfLog(p.Log)
	_, epoch := p.Leader()
	at, now, committed := partitionEpoch{key, epoch}, processID{b.ID, b.Starts}, c.env.Obligations.CommitPoint(key)
	if before, ok := c.leaders[at]; !ok || before.processID != now {
		if c.leaders[at] = (leaderTerm{now, c.env.Now()}); ok {
			c.env.reportInternalf("OneLeader", "%s: broker %d leads in epoch %d, which another process of broker %d already led",
				violation.Partition(p.Log.Name), violation.Node(b.ID), epoch, before.broker)
		}
	}
	// A broker that learns late of its leadership need not have what later leaders committed.
	if began && c.env.enforces("LeaderHasCommitted", !b.LostAckedData || c.env.IsRewound(b)) && committed.CommittedInEpoch < epoch &&
		(p.Log.End() < committed.End || committed.End > 0 && !hasHistory(p.Log, committed)) {
		c.env.reportInternalf("LeaderHasCommitted", "%s: records through offset %d were committed in epoch %d, but broker %d leads in epoch %d with a log that is divergent or missing at offset %d",
			violation.Partition(p.Log.Name), committed.End-1, committed.CommittedInEpoch, violation.Node(b.ID), epoch,
			violation.Offset(min(p.Log.End(), committed.End-1)))
	}
	if high := p.HighWatermark(); high > committed.End && !c.commitsOnlyRemoved(key, p) {
		c.commit(p.Log, high, epoch)
		if known := c.env.Partition(key); known != nil {
			c.CheckISR(known)
		}
	}
}

// commitsOnlyRemoved reports whether a leader's high watermark is merely its local log start offset,
// while a blackout has left the partition with an unverified member. The leader may have deleted or
// evicted records that the member had not synced. The member need not have those offsets until it is
// verified (guarantee C4).
func (c *Replicas) commitsOnlyRemoved(key view.LogKey, leader *replica.Partition) bool {
	p := c.env.Partition(key)
	return c.env.LastBlackout != 0 && leader.HighWatermark() <= leader.Log.LocalStart() && p != nil && len(p.Unverified()) > 0
}

// CheckISR checks that every ISR and ELR member of the partition has all records that were ever
// committed, because the controller may elect any of them.
func (c *Replicas) CheckISR(p *metadata.Partition) {
	key := view.KeyOf(p)
	committed := c.env.Obligations.CommitPoint(key)
	for _, id := range slices.Concat(p.ISR, p.ELR) {
		b := c.env.Broker(id)
		if !c.env.enforces("InSyncHasCommitted", c.env.Obligations.MustHoldCommitted(b, p)) {
			continue
		}
		missing := ""
		switch end, log := c.env.Obligations.DurableEnd(b, key), b.Log(key); {
		case end < committed.End:
			missing = c.env.Subjects.Sprintf("does not have offset %d on disk", violation.Offset(end))
		case log != nil && committed.End > 0 && !hasHistory(log, committed):
			missing = fmt.Sprintf("has a divergent log before offset %d", committed.End)
		}
		if missing != "" {
			c.env.reportInternalf("InSyncHasCommitted", "%s-%d: records are committed through offset %d, but ISR or ELR member broker %d %s%s",
				violation.Topic(p.Topic), violation.Index(p.ID), committed.End-1, violation.Node(id), missing,
				c.env.DescribeReplicas())
		}
	}
}

// checkMinISR checks that the high watermark does not advance while the ISR is smaller than
// min.insync.replicas. The minimum is capped at the replica count, excluding replicas that a
// reassignment adds (rule S3).
func (c *Replicas) checkMinISR(b *view.Broker, p *replica.Partition) {
	image := b.Process.Image()
	known := image.Partition(p.Log.TopicID, p.Log.Partition)
	if known == nil {
		return
	}
	if n, minISR := len(p.ISR()), view.MinISR(image, b.Config, p.Topic, len(known.Before())); n < minISR {
		c.env.reportInternalf("HighWatermarkBacked", "%s: broker %d advanced the high watermark to %d with %d replicas in sync; the minimum is %d",
			violation.Partition(p.Log.Name), violation.Node(b.ID), p.HighWatermark(), n, minISR)
	}
}
