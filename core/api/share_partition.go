package api

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/share"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// ShareSettings are those of a share group that matter to its records.
type ShareSettings struct {
	share.Config
	ReadCommitted bool          // share.isolation.level: the group gets no records of open or aborted transactions
	Earliest      bool          // share.auto.offset.reset: it begins with the first record that a partition has
	ResetDuration time.Duration // … or, above 0, with those that are not older
}

// sharePartitionManager are what share groups know of the partitions that this broker leads.
type sharePartitionManager struct {
	handlers *Handlers
	byLog    ordered.Map[storage.LogNumber, *ordered.Map[string, *sharePartition]] // by group
}

// sharePartition is what one share group knows of one partition, while members read it here. It ends with the leader epoch.
type sharePartition struct {
	handlers             *Handlers
	key                  share.Key
	partition            *replica.Partition
	leaderEpoch          int32            // of this leader
	state                *share.Partition // nil: the state is being read
	stateEpoch           int32            // the state's epoch
	members              int              // sessions that have the partition
	isStale              bool             // the state is read again when everything is written
	isClosed             bool             // another leader epoch began, or the state did, or the broker stops
	isFenced             bool             // … and another broker leads, of which this one has not heard yet
	lockTimer            task.Timer       // when the next lock ends
	waiting              []*shareFetchOp  // for records, in the order they came
	pendingAcks          []pendingAck
	loggedGaveUp         int64        // records, as it was last told
	logQuietUntil        task.Instant // until when nothing more is told of that
	isSendingDeadLetters bool         // copies of records that were given up are on their way
	lastDeadLetterError  string       // why that failed last
	deadLetterBytes      int          // if positive, a batch size below one that the dead-letter topic rejected
}

// pendingAck is what members have said and what is not confirmed yet.
type pendingAck struct {
	changes uint64
	done    func(error)
}

// join returns what the group knows of the partition, and has it read if nobody was here before. Who joins calls leave later.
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
		one.isStale = true // the group had no members here: somebody may have reset its offsets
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

// LeaderChanged is told that a replica on this broker has another leader or another leader epoch, or was dropped.
func (q *sharePartitionManager) LeaderChanged(p *replica.Partition) {
	if all := q.byLog.At(p.Log.Number); all != nil {
		q.byLog.Delete(p.Log.Number)
		for _, one := range all.All {
			one.close()
			one.isFenced = false
		}
	}
}

// Stop ends all queues.
func (q *sharePartitionManager) Stop() {
	for _, all := range q.byLog.All {
		for _, one := range all.All {
			one.close()
		}
	}
	q.byLog = ordered.Map[storage.LogNumber, *ordered.Map[string, *sharePartition]]{}
}

// drop forgets a queue, which is read anew when a member asks for it.
func (q *sharePartitionManager) drop(one *sharePartition) {
	if all := q.byLog.At(one.partition.Log.Number); all != nil && all.At(one.key.Group) == one {
		if all.Delete(one.key.Group); all.Len() == 0 {
			q.byLog.Delete(one.partition.Log.Number)
		}
	}
	one.close()
}

// close has members look for another leader. What they said is not known to count.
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

// config returns those of the group that are in force.
func (q *sharePartition) config() ShareSettings {
	return q.handlers.options.Shares.SettingsOf(q.key.Group)
}

func (q *sharePartition) now() task.Instant { return q.handlers.env.Loop.Now() }

// isReady says whether records can be given out.
func (q *sharePartition) isReady() bool { return q.state != nil && !q.isStale && !q.isClosed }

// shareStateBackoff is how long to wait until a state's keeper is asked again.
const shareStateBackoff = 100 * time.Millisecond

// reload has the state read. From then on no leader before this one can write it.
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

// callCoordinator asks the state's keeper, again and again until there is an answer: what was decided can't be taken back, since the state may have it.
func (q *sharePartition) callCoordinator(m protocol.Message, done func(stateReply)) {
	q.handlers.shareCoordinator.Send(m, func(response protocol.Message) {
		if q.isClosed {
			return
		}
		reply := stateAPIOf(m).parseResponse(response)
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
			q.handlers.sharePartitions.drop(q) // the group has begun anew, or was deleted
		default:
			// Nobody may have begun the state yet: members that the group's coordinator does not know can ask for records, too.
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

// findStartOffset finds where a group begins that has never read the partition.
func (q *sharePartition) findStartOffset(found func(record.Offset)) {
	log, settings := q.partition.Log, q.config()
	switch {
	case settings.Earliest:
		found(log.Start())
	case settings.ResetDuration > 0:
		since := int64(q.handlers.env.Clock.Wall()) - settings.ResetDuration.Milliseconds()
		log.FindTimestamp(since, log.Start(), q.partition.VisibleEnd()).Then(func(at storage.TimestampMatch, err error) {
			switch {
			case q.isClosed:
			case err != nil:
				q.handlers.env.Talk.Say(fmt.Sprintf("share group %.100q begins with all of %s, since its newest records can't be found: %v",
					q.key.Group, log.Name, err))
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

// onStateChanged has what was decided be written, and the next lock be watched.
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

// gaveUpLogInterval is how long the operator hears no more of records that were given up after he was told of some.
const gaveUpLogInterval = time.Minute

// logGaveUp says that records were given up: somebody's work is not done, and none of the members may know.
func (q *sharePartition) logGaveUp() {
	if q.state.Exhausted == q.loggedGaveUp || q.now() < q.logQuietUntil {
		return
	}
	q.handlers.env.Talk.Say(fmt.Sprintf("share group %.100q gave up %d records of %s, since each was tried %d times (share.delivery.count.limit)",
		q.key.Group, q.state.Exhausted-q.loggedGaveUp, q.partition.Log.Name, q.config().DeliveryLimit))
	q.loggedGaveUp, q.logQuietUntil = q.state.Exhausted, q.now().Add(gaveUpLogInterval)
}

// writeState sends what was decided. Only one write is on its way at a time, so none overtakes another.
func (q *sharePartition) writeState(w *share.Write) {
	call := stateCall{key: q.key, State: w.State}
	call.Epoch, call.LeaderEpoch = q.stateEpoch, q.leaderEpoch
	m, _ := writeStateAPI{}.newRequest(&call)
	q.handlers.env.Probe.Sometimes(env.ProbeShareStateWriting)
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

// dropOrReload forgets the queue when nobody reads it any more, or reads its state again when that may be another one.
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

// awaitWritten calls done when so many changes are written, or with why that is not known.
func (q *sharePartition) awaitWritten(changes uint64, done func(error)) {
	if q.state.IsPersisted(changes) {
		done(nil)
		return
	}
	q.pendingAcks = append(q.pendingAcks, pendingAck{changes, done})
}

// The locks of a loop that stood still are prolonged: what members have said meanwhile waits to be read.
const (
	lockStallThreshold = time.Second
	maxLockExtension   = 30 * time.Second
)

// armLockTimer wakes the queue when the next lock ends, or a record has waited long enough for its next try.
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

// leave gives back what a member's session has here. The session is over, or cannot use the partition any more.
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

// wakeFetches has fetches look again that wait for records of the queue.
func (q *sharePartition) wakeFetches() {
	if mutant.On(mutant.QueueNotWoken) && !q.isClosed {
		return
	}
	for _, f := range slices.Clone(q.waiting) {
		if slices.Contains(q.waiting, f) { // else it has looked meanwhile
			f.retry()
		}
	}
}
