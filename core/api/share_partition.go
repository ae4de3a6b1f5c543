package api

import (
	"errors"
	"slices"
	"time"

	"barnabas/core/event"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/share"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/tier"
	"barnabas/core/wire"
)

// ShareSettings is the part of a share group's config that governs record delivery.
type ShareSettings struct {
	share.Config
	ReadCommitted bool          // share.isolation.level=read_committed
	Earliest      bool          // share.auto.offset.reset=earliest
	ResetDuration time.Duration // if positive, share.auto.offset.reset=by_duration
	// DeadLetterTopic overrides ShareOptions.DeadLetterPrefix if it has a name.
	DeadLetterTopic DeadLetterTopic
}

// sharePartitionManager holds the share partitions of the partitions that this broker leads.
type sharePartitionManager struct {
	handlers *Handlers
	byLog    ordered.Map[storage.LogNumber, *ordered.Map[string, *sharePartition]] // the inner key is the group ID
	stopped  bool
}

// findLeader authorizes the read and returns the partition, if this broker leads it and is not
// stopping. Stop forgets the acquired records, so state loaded after it would deliver them again.
func (q *sharePartitionManager) findLeader(r *wire.Request, id sharePartitionID) (*replica.Partition, error) {
	p, err := q.handlers.findReplica(r, OperationRead, "", id.topic, id.partition)
	switch {
	case err != nil:
		return nil, err
	case q.stopped, q.handlers.yieldsWrites(r, q.handlers.image().Partition(id.topic, id.partition)):
		return nil, protocol.ErrNotLeaderOrFollower
	}
	return p, p.CheckLeader(-1)
}

// sharePartition is one share group's delivery state for one partition. It exists on the leader
// while members fetch from the partition, and is closed when the leader epoch changes.
type sharePartition struct {
	handlers             *Handlers
	key                  share.Key
	partition            *replica.Partition
	leaderEpoch          int32
	state                *share.Partition // nil while loading
	stateEpoch           int32
	members              int             // sessions that include the partition
	isStale              bool            // reload the state once all writes have completed
	isClosed             bool            // the leader epoch or the state epoch changed, or the broker is stopping
	isFenced             bool            // closed by a newer leader that this broker's metadata does not show yet
	lockTimer            task.Timer      // fires when the next acquisition lock expires
	waiting              []*shareFetchOp // parked fetches, in arrival order
	pendingAcks          []pendingAck
	loggedGaveUp         int64        // exhausted records as of the last log line
	logQuietUntil        task.Instant // rate limit for that log line
	isSendingDeadLetters bool         // a dead-letter write is in progress
	lastDeadLetterError  string       // suppresses repeated log lines
	deadLetterBytes      int          // if positive, a batch size below one that the dead-letter topic rejected
}

// pendingAck is an acknowledgement that waits for its state change to be persisted.
type pendingAck struct {
	changes uint64
	done    func(error)
}

// join returns the group's share partition, creating and loading it if necessary. The caller must
// call leave later.
func (q *sharePartitionManager) join(group string, topic protocol.UUID, p *replica.Partition) *sharePartition {
	all := q.byLog.At(p.Log.Number)
	if all == nil {
		all = &ordered.Map[string, *sharePartition]{}
		q.byLog.Set(p.Log.Number, all)
	}
	one := all.At(group)
	if one == nil {
		_, epoch := p.Leader()
		one = &sharePartition{
			handlers: q.handlers, key: share.Key{Group: group, Topic: topic, Partition: p.ID}, partition: p, leaderEpoch: int32(epoch),
		}
		all.Set(group, one)
		one.reload()
	}
	one.members++
	if mutant.On(mutant.QueueResetForgotten) {
		return one
	}
	if one.members == 1 && one.state != nil {
		one.isStale = true // the group's offsets may have been reset while it had no members here
		one.dropOrReload()
	}
	return one
}

// loaded returns the group's share partition if its state is in memory, or nil.
func (q *sharePartitionManager) loaded(group string, p *replica.Partition) *sharePartition {
	if all := q.byLog.At(p.Log.Number); all != nil {
		if one := all.At(group); one != nil && one.state != nil && !one.isClosed {
			return one
		}
	}
	return nil
}

// LeaderChanged closes the share partitions of a replica whose leader or leader epoch changed, or
// that was deleted.
func (q *sharePartitionManager) LeaderChanged(p *replica.Partition) {
	if all := q.byLog.At(p.Log.Number); all != nil {
		q.byLog.Delete(p.Log.Number)
		for _, one := range all.All {
			one.close()
			one.isFenced = false
		}
	}
}

// Stop closes all share partitions, and loads no others.
func (q *sharePartitionManager) Stop() {
	q.stopped = true
	for _, all := range q.byLog.All {
		for _, one := range all.All {
			one.close()
		}
	}
	q.byLog = ordered.Map[storage.LogNumber, *ordered.Map[string, *sharePartition]]{}
}

// drop closes and removes a share partition. The next fetch loads it again.
func (q *sharePartitionManager) drop(one *sharePartition) {
	if all := q.byLog.At(one.partition.Log.Number); all != nil && all.At(one.key.Group) == one {
		if all.Delete(one.key.Group); all.Len() == 0 {
			q.byLog.Delete(one.partition.Log.Number)
		}
	}
	one.close()
}

// close fails the pending acknowledgements, whose outcome is unknown, with NOT_LEADER_OR_FOLLOWER,
// and wakes the parked fetches.
func (q *sharePartition) close() {
	if q.isClosed {
		return
	}
	q.isClosed = true
	q.lockTimer.Stop()
	unwritten := q.pendingAcks
	q.pendingAcks = nil
	for _, u := range unwritten {
		u.done(protocol.ErrNotLeaderOrFollower)
	}
	q.wakeFetches()
}

// config returns the group's effective config.
func (q *sharePartition) config() ShareSettings {
	return q.handlers.options.Shares.SettingsOf(q.key.Group)
}

func (q *sharePartition) now() task.Instant { return q.handlers.env.Loop.Now() }

// isReady reports whether records can be acquired.
func (q *sharePartition) isReady() bool { return q.state != nil && !q.isStale && !q.isClosed }

// shareStateBackoff is the delay before a share coordinator request is retried.
const shareStateBackoff = 100 * time.Millisecond

// reload loads the state from the share coordinator, which fences the writes of earlier leaders.
func (q *sharePartition) reload() {
	q.state, q.isStale, q.loggedGaveUp = nil, false, 0
	q.lockTimer.Stop()
	q.truncateState(q.readState)
}

// readState reads the state as the partition's leader.
func (q *sharePartition) readState() {
	q.callCoordinator(&protocol.ReadShareGroupStateRequest{GroupId: q.key.Group, Topics: []protocol.ReadStateData{{
		TopicId: q.key.Topic, Partitions: []protocol.ReadShareGroupStatePartitionData{{Partition: q.key.Partition, LeaderEpoch: q.leaderEpoch}},
	}}}, func(read stateReply) {
		if read.Start >= 0 {
			q.initState(&read.State, read.Start)
			return
		}
		q.findStartOffset(func(start record.Offset) { q.initState(&read.State, start) })
	})
}

// callCoordinator sends m to the share coordinator, and retries until it succeeds or the share
// partition is closed. A change cannot be rolled back, because a failed write may still have been
// persisted.
func (q *sharePartition) callCoordinator(m protocol.Message, done func(stateReply)) {
	q.handlers.shareCoordinator.Send(m, func(response protocol.Message) {
		if q.isClosed {
			return
		}
		reply := stateAPIOf(m).parseResponse(response, 0)
		if mutant.On(mutant.QueueWriteAssumed) && q.state != nil {
			done(reply)
			return
		}
		switch {
		case reply.err == nil:
			done(reply)
		case errors.Is(reply.err, protocol.ErrFencedLeaderEpoch):
			q.isFenced = true
			q.close()
		case errors.Is(reply.err, protocol.ErrFencedStateEpoch), errors.Is(reply.err, protocol.ErrInvalidRequest) && q.state != nil:
			q.handlers.sharePartitions.drop(q) // the group was reset or deleted
		default:
			// The state may not be initialized yet, because clients unknown to the group
			// coordinator can fetch too.
			q.handlers.env.Loop.At(q.now().Add(shareStateBackoff), func() {
				switch {
				case q.isClosed:
				case q.members == 0 && q.state == nil:
					q.handlers.sharePartitions.drop(q)
				default:
					q.callCoordinator(m, done)
				}
			})
		}
	})
}

// findStartOffset applies share.auto.offset.reset for a group that has never read the partition.
func (q *sharePartition) findStartOffset(found func(record.Offset)) {
	log, settings := q.partition.Log, q.config()
	switch {
	case settings.Earliest:
		found(log.Start())
	case settings.ResetDuration > 0:
		since := int64(q.handlers.env.Clock.Wall()) - settings.ResetDuration.Milliseconds()
		wait := tier.WaitLimit{Deadline: task.Never, IsCanceled: func() bool { return q.isClosed || q.members == 0 }}
		searcher := logSearcher{logReader{q.handlers, q.partition}, wait, new(gateLine)}
		searcher.findTimestamp(since, log.Start(), q.partition.VisibleEnd(), func(at storage.TimestampMatch, err error) {
			switch {
			case q.isClosed:
			case errors.Is(err, protocol.ErrRequestTimedOut), errors.Is(err, protocol.ErrNotLeaderOrFollower):
				q.handlers.sharePartitions.drop(q) // the next fetch searches again
			case err != nil:
				event.ShareStartOffsetUnresolved.Logf(q.handlers.env.Log,
					"share group %.100q starts at the beginning of %s because its "+
						"configured start offset cannot be resolved: %v",
					q.key.Group, log.Name, err)
				found(log.Start())
			case at.Found:
				found(max(at.Base, log.Start()))
			default:
				found(q.partition.VisibleEnd())
			}
		})
	default:
		found(q.partition.VisibleEnd())
	}
}

func (q *sharePartition) initState(s *share.State, start record.Offset) {
	q.state, q.stateEpoch = share.NewPartition(s, start, q.partition.Log.End()), s.Epoch
	q.onStateChanged()
	q.dropOrReload()
	q.wakeFetches()
}

// onStateChanged persists pending changes, rearms the lock timer, and handles exhausted records.
func (q *sharePartition) onStateChanged() {
	if q.isClosed || q.state == nil {
		return
	}
	if w := q.state.NextWrite(q.now()); w != nil {
		q.writeState(w)
	}
	q.armLockTimer()
	q.logGaveUp()
	q.sendDeadLetters()
}

// gaveUpLogInterval is the minimum time between log lines about exhausted records.
const gaveUpLogInterval = time.Minute

// logGaveUp logs records that reached the delivery limit. They were never processed, and no member
// may be aware of that.
func (q *sharePartition) logGaveUp() {
	if q.state.Exhausted == q.loggedGaveUp || q.now() < q.logQuietUntil {
		return
	}
	event.ShareRecordsArchived.Logf(q.handlers.env.Log,
		"share group %.100q archived %d records of %s after %d delivery attempts "+
			"each (share.delivery.count.limit)",
		q.key.Group, q.state.Exhausted-q.loggedGaveUp, q.partition.Log.Name, q.config().DeliveryLimit)
	q.loggedGaveUp, q.logQuietUntil = q.state.Exhausted, q.now().Add(gaveUpLogInterval)
}

// writeState persists state changes. Only one write is in flight at a time, so writes cannot be
// reordered.
func (q *sharePartition) writeState(w *share.Write) {
	call := stateCall{key: q.key, State: w.State}
	call.Epoch, call.LeaderEpoch = q.stateEpoch, q.leaderEpoch
	m, _ := writeStateAPI{}.newRequest(&call)
	q.handlers.env.Probe.Hit(simhook.ProbeShareStateWriting)
	q.callCoordinator(m, func(stateReply) {
		q.state.WriteDone()
		n := 0
		for n < len(q.pendingAcks) && q.state.IsPersisted(q.pendingAcks[n].changes) {
			n++
		}
		done := q.pendingAcks[:n]
		q.pendingAcks = q.pendingAcks[n:]
		for _, u := range done {
			u.done(nil)
		}
		if !q.isClosed {
			q.onStateChanged()
			q.dropOrReload()
			q.wakeFetches()
		}
	})
}

// dropOrReload acts once the state is idle: it drops a share partition without members, and reloads
// a stale one.
func (q *sharePartition) dropOrReload() {
	isUnused := q.members == 0
	if mutant.On(mutant.QueueResetForgotten) {
		isUnused = false
	}
	switch {
	case q.isClosed || q.state == nil || !q.state.IsIdle():
	case isUnused:
		q.handlers.sharePartitions.drop(q)
	case q.isStale:
		q.reload()
	}
}

// awaitWritten calls done when the state is persisted up to the given change count, or with an
// error if the outcome is unknown.
func (q *sharePartition) awaitWritten(changes uint64, done func(error)) {
	if q.state.IsPersisted(changes) {
		done(nil)
		return
	}
	if mutant.On(mutant.ShareAckUnwritten) {
		changes = 0
	}
	q.pendingAcks = append(q.pendingAcks, pendingAck{changes, done})
}

// If the lock timer fires late because the event loop stalled, locks are extended by the stall.
// Acknowledgements sent during the stall have not been read yet.
const (
	lockStallThreshold = time.Second
	maxLockExtension   = 30 * time.Second
)

// armLockTimer schedules the next lock expiry or the end of the next redelivery backoff.
func (q *sharePartition) armLockTimer() {
	q.lockTimer.Stop()
	due := q.state.NextDeadline(q.now())
	if due == task.Never {
		return
	}
	q.handlers.env.Loop.Arm(&q.lockTimer, due, func() {
		if late := q.now().Sub(due); late > lockStallThreshold {
			q.state.ExtendLocks(min(late, maxLockExtension))
			q.armLockTimer()
			return
		}
		settings := q.config()
		q.state.ExpireLocks(q.now(), &settings.Config)
		q.onStateChanged()
		q.wakeFetches()
	})
}

// leave releases the records of a session that has ended or can no longer use the partition.
func (q *sharePartition) leave(h *share.Holder) {
	q.members--
	if q.isClosed || q.state == nil {
		return
	}
	settings := q.config()
	some := q.state.ReleaseAll(h, q.now(), &settings.Config)
	q.onStateChanged()
	q.dropOrReload()
	if some {
		q.wakeFetches()
	}
}

// wakeFetches retries the fetches that are parked on this share partition.
func (q *sharePartition) wakeFetches() {
	if mutant.On(mutant.QueueNotWoken) && !q.isClosed {
		return
	}
	for _, f := range slices.Clone(q.waiting) {
		if !f.staysParked(q) && slices.Contains(q.waiting, f) { // an earlier retry may have woken it
			f.retry()
		}
	}
}
