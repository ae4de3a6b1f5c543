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
	share.Settings
	Committed bool          // share.isolation.level: the group gets no records of open or aborted transactions
	Earliest  bool          // share.auto.offset.reset: it begins with the first record that a partition has
	Back      time.Duration // … or, above 0, with those that are not older
}

// queues are what share groups know of the partitions that this broker leads.
type queues struct {
	handlers *Handlers
	byLog    ordered.Map[storage.LogNumber, *ordered.Map[string, *queue]] // by group
}

// queue is what one share group knows of one partition, while members read it here. It ends with the leader epoch.
type queue struct {
	handlers    *Handlers
	key         share.Key
	partition   *replica.Partition
	epoch       int32            // of this leader
	state       *share.Partition // nil: the state is being read
	stateOf     int32            // the state's epoch
	members     int              // sessions that have the partition
	isStale     bool             // the state is read again when everything is written
	isOver      bool             // another leader epoch began, or the state did, or the broker stops
	isFenced    bool             // … and another broker leads, of which this one has not heard yet
	lock        task.Timer       // when the next lock ends
	waiting     []*shareFetch    // for records, in the order they came
	unwritten   []unwritten
	gaveUp      int64        // records, as it was last told
	quiet       task.Instant // until when nothing more is told of that
	burying     bool         // copies of records that were given up are on their way
	lettersSaid string       // why that failed last
	letterBytes int          // if positive, a batch size below one that the dead-letter topic rejected
}

// unwritten is what members have said and what is not confirmed yet.
type unwritten struct {
	changes uint64
	done    func(error)
}

// join returns what the group knows of the partition, and has it read if nobody was here before. Who joins calls leave later.
func (q *queues) join(group string, topic protocol.UUID, p *replica.Partition) *queue {
	all := q.byLog.At(p.Log.Number)
	if all == nil {
		all = &ordered.Map[string, *queue]{}
		q.byLog.Set(p.Log.Number, all)
	}
	one := all.At(group)
	if one == nil {
		_, epoch := p.Leader()
		one = &queue{
			handlers: q.handlers, key: share.Key{Group: group, Topic: topic, Partition: p.ID}, partition: p, epoch: int32(epoch),
		}
		all.Set(group, one)
		one.read()
	}
	one.members++
	if mutant.On(mutant.QueueResetForgotten) {
		return one
	}
	if one.members == 1 && one.state != nil {
		one.isStale = true // the group had no members here: somebody may have reset its offsets
		one.next()
	}
	return one
}

// loaded returns the group's share partition if its state is in memory, or nil.
func (q *queues) loaded(group string, p *replica.Partition) *queue {
	if all := q.byLog.At(p.Log.Number); all != nil {
		if one := all.At(group); one != nil && one.state != nil && !one.isOver {
			return one
		}
	}
	return nil
}

// LeaderChanged is told that a replica on this broker has another leader or another leader epoch, or was dropped.
func (q *queues) LeaderChanged(p *replica.Partition) {
	if all := q.byLog.At(p.Log.Number); all != nil {
		q.byLog.Delete(p.Log.Number)
		for _, one := range all.All {
			one.end()
			one.isFenced = false
		}
	}
}

// Stop ends all queues.
func (q *queues) Stop() {
	for _, all := range q.byLog.All {
		for _, one := range all.All {
			one.end()
		}
	}
	q.byLog = ordered.Map[storage.LogNumber, *ordered.Map[string, *queue]]{}
}

// drop forgets a queue, which is read anew when a member asks for it.
func (q *queues) drop(one *queue) {
	if all := q.byLog.At(one.partition.Log.Number); all != nil && all.At(one.key.Group) == one {
		if all.Delete(one.key.Group); all.Len() == 0 {
			q.byLog.Delete(one.partition.Log.Number)
		}
	}
	one.end()
}

// end has members look for another leader. What they said is not known to count.
func (q *queue) end() {
	if q.isOver {
		return
	}
	q.isOver = true
	q.lock.Stop()
	unwritten := q.unwritten
	q.unwritten = nil
	for _, u := range unwritten {
		u.done(protocol.ErrNotLeaderOrFollower)
	}
	q.wake()
}

// settings returns those of the group that are in force.
func (q *queue) settings() ShareSettings { return q.handlers.options.Shares.SettingsOf(q.key.Group) }

func (q *queue) now() task.Instant { return q.handlers.env.Loop.Now() }

// isReady says whether records can be given out.
func (q *queue) isReady() bool { return q.state != nil && !q.isStale && !q.isOver }

// statePause is how long to wait until a state's keeper is asked again.
const statePause = 100 * time.Millisecond

// read has the state read. From then on no leader before this one can write it.
func (q *queue) read() {
	q.state, q.isStale, q.gaveUp = nil, false, 0
	q.lock.Stop()
	q.truncateState(q.load)
}

// load reads the state as the partition's leader.
func (q *queue) load() {
	q.call(&protocol.ReadShareGroupStateRequest{GroupId: q.key.Group, Topics: []protocol.ReadStateData{{
		TopicId: q.key.Topic, Partitions: []protocol.ReadShareGroupStatePartitionData{{Partition: q.key.Partition, LeaderEpoch: q.epoch}},
	}}}, func(read stateReply) {
		if read.Start >= 0 {
			q.begin(&read.State, read.Start)
			return
		}
		q.findStart(func(start record.Offset) { q.begin(&read.State, start) })
	})
}

// call asks the state's keeper, again and again until there is an answer: what was decided can't be taken back, since the state may have it.
func (q *queue) call(m protocol.Message, done func(stateReply)) {
	q.handlers.states.Ask(m, func(answer protocol.Message) {
		if q.isOver {
			return
		}
		reply := stateFormOf(m).reply(answer)
		if mutant.On(mutant.QueueWriteAssumed) && q.state != nil {
			done(reply)
			return
		}
		switch {
		case reply.err == nil:
			done(reply)
		case errors.Is(reply.err, protocol.ErrFencedLeaderEpoch):
			q.isFenced = true
			q.end()
		case errors.Is(reply.err, protocol.ErrFencedStateEpoch), errors.Is(reply.err, protocol.ErrInvalidRequest) && q.state != nil:
			q.handlers.queues.drop(q) // the group has begun anew, or was deleted
		default:
			// Nobody may have begun the state yet: members that the group's coordinator does not know can ask for records, too.
			q.handlers.env.Loop.At(q.now().Add(statePause), func() {
				switch {
				case q.isOver:
				case q.members == 0 && q.state == nil:
					q.handlers.queues.drop(q)
				default:
					q.call(m, done)
				}
			})
		}
	})
}

// findStart finds where a group begins that has never read the partition.
func (q *queue) findStart(found func(record.Offset)) {
	log, settings := q.partition.Log, q.settings()
	switch {
	case settings.Earliest:
		found(log.Start())
	case settings.Back > 0:
		since := int64(q.handlers.env.Clock.Wall()) - settings.Back.Milliseconds()
		log.FindTimestamp(since, log.Start(), q.partition.VisibleEnd()).Then(func(at storage.Located, err error) {
			switch {
			case q.isOver:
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

func (q *queue) begin(s *share.State, start record.Offset) {
	q.state, q.stateOf = share.NewPartition(s, start, q.partition.Log.End()), s.Epoch
	q.changed()
	q.next()
	q.wake()
}

// changed has what was decided be written, and the next lock be watched.
func (q *queue) changed() {
	if q.isOver || q.state == nil {
		return
	}
	if w := q.state.Write(q.now()); w != nil {
		q.write(w)
	}
	q.watch()
	q.tell()
	q.bury()
}

// givenUpPause is how long the operator hears no more of records that were given up after he was told of some.
const givenUpPause = time.Minute

// tell says that records were given up: somebody's work is not done, and none of the members may know.
func (q *queue) tell() {
	if q.state.GaveUp == q.gaveUp || q.now() < q.quiet {
		return
	}
	q.handlers.env.Talk.Say(fmt.Sprintf("share group %.100q gave up %d records of %s, since each was tried %d times (share.delivery.count.limit)",
		q.key.Group, q.state.GaveUp-q.gaveUp, q.partition.Log.Name, q.settings().TriesMax))
	q.gaveUp, q.quiet = q.state.GaveUp, q.now().Add(givenUpPause)
}

// write sends what was decided. Only one write is on its way at a time, so none overtakes another.
func (q *queue) write(w *share.Write) {
	call := stateCall{key: q.key, State: w.State}
	call.Epoch, call.LeaderEpoch = q.stateOf, q.epoch
	m, _ := writesState{}.request(&call)
	q.handlers.env.Probe.Sometimes(env.MarkQueueWriting)
	q.call(m, func(stateReply) {
		q.state.Written()
		n := 0
		for n < len(q.unwritten) && q.state.IsWritten(q.unwritten[n].changes) {
			n++
		}
		done := q.unwritten[:n]
		q.unwritten = q.unwritten[n:]
		for _, u := range done {
			u.done(nil)
		}
		if !q.isOver {
			q.changed()
			q.next()
			q.wake()
		}
	})
}

// next forgets the queue when nobody reads it any more, or reads its state again when that may be another one.
func (q *queue) next() {
	isUnused := q.members == 0
	if mutant.On(mutant.QueueResetForgotten) {
		isUnused = false
	}
	switch {
	case q.isOver || q.state == nil || !q.state.IsQuiet():
	case isUnused:
		q.handlers.queues.drop(q)
	case q.isStale:
		q.read()
	}
}

// confirm calls done when so many changes are written, or with why that is not known.
func (q *queue) confirm(changes uint64, done func(error)) {
	if q.state.IsWritten(changes) {
		done(nil)
		return
	}
	q.unwritten = append(q.unwritten, unwritten{changes, done})
}

// The locks of a loop that stood still are prolonged: what members have said meanwhile waits to be read.
const (
	lockLate     = time.Second
	lockLateMost = 30 * time.Second
)

// watch wakes the queue when the next lock ends, or a record has waited long enough for its next try.
func (q *queue) watch() {
	q.lock.Stop()
	due := q.state.Due(q.now())
	if due == task.Never {
		return
	}
	q.handlers.env.Loop.Arm(&q.lock, due, func() {
		if late := q.now().Sub(due); late > lockLate {
			q.state.Forgive(min(late, lockLateMost))
			q.watch()
			return
		}
		settings := q.settings()
		q.state.Expire(q.now(), &settings.Settings)
		q.changed()
		q.wake()
	})
}

// leave gives back what a member's session has here. The session is over, or cannot use the partition any more.
func (q *queue) leave(h *share.Holder) {
	q.members--
	if q.isOver || q.state == nil {
		return
	}
	settings := q.settings()
	some := q.state.Leave(h, q.now(), &settings.Settings)
	q.changed()
	q.next()
	if some {
		q.wake()
	}
}

// wake has fetches look again that wait for records of the queue.
func (q *queue) wake() {
	if mutant.On(mutant.QueueNotWoken) && !q.isOver {
		return
	}
	for _, f := range slices.Clone(q.waiting) {
		if slices.Contains(q.waiting, f) { // else it has looked meanwhile
			f.again()
		}
	}
}
