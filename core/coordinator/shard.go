package coordinator

import (
	"errors"
	"fmt"
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/internal/adaptive"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// Shard runs the state machine of one partition for one leader epoch. It is the machine's host, and
// provides the clock, timers, appends and responses.
type Shard[M Machine] struct {
	coordinator *Coordinator[M]
	partition   *replica.Partition
	machine     M
	loaded      bool
	resigned    bool // a new leader epoch has started, or the broker is stopping

	blocked      ordered.Queue[*decision] // decisions waiting for journal space
	blockedTimer task.Timer               // expires the first of them
	awaitsSpace  bool                     // a callback for free journal space is registered

	batch          *record.Builder // the records of the current decision; nil if none yet
	marker         []byte          // or else its transaction marker
	responses      []func(error)   // the responses of the current decision
	onCommit       []func()        // the OnCommit callbacks of the current decision
	pendingCommits ordered.Map[uint64, *pendingCommit]
	lastCommitID   uint64
	commitTimeout  adaptive.Timeout
}

// decision is a queued operation that may append records.
type decision struct {
	bytes         int  // upper bound on what its request adds
	exact         bool // the decision appends at most bytes, regardless of the machine's state
	transactional bool // the decision's records belong to a transaction
	decide        func()
	reject        func(error)
	deadline      task.Instant // when it stops waiting for journal space
}

// pendingCommit holds the responses that wait for a decision's records to be committed.
type pendingCommit struct {
	responses []func(error)
	wait      *replica.Wait
	timer     task.Timer
	since     task.Instant
}

func newShard[M Machine](c *Coordinator[M], p *replica.Partition) *Shard[M] {
	s := &Shard[M]{coordinator: c, partition: p, commitTimeout: adaptive.Timeout{Base: c.options.CommitTimeout}}
	s.machine = c.options.New(s)
	c.env.Loop.Go("load "+c.options.Topic, s.load)
	return s
}

// Machine returns the state machine. Outside a decision it is read-only.
func (s *Shard[M]) Machine() M { return s.machine }

// Partition returns the partition number.
func (s *Shard[M]) Partition() int32 { return s.partition.ID }

// Decide runs decide as a decision, immediately or when the journal has space, in call order. bytes
// bounds what the request itself may append. If nothing can be appended, or the journal has no
// space within CommitTimeout, reject is called instead of decide.
func (s *Shard[M]) Decide(bytes int, decide func(), reject func(error)) {
	s.submit(&decision{bytes: bytes, decide: decide, reject: reject})
}

// DecideBounded is like Decide, for a decision that appends at most bytes regardless of the
// machine's state. It does not reserve space for the machine's largest decision.
func (s *Shard[M]) DecideBounded(bytes int, decide func(), reject func(error)) {
	s.submit(&decision{bytes: bytes, exact: true, decide: decide, reject: reject})
}

func (s *Shard[M]) submit(d *decision) {
	if s.blocked.Len() > 0 || !s.tryDecide(d) {
		d.deadline = s.Now().Add(s.coordinator.options.CommitTimeout)
		s.blocked.Push(d)
		s.awaitSpace()
		s.armBlockedTimer()
	}
}

// armBlockedTimer rejects each blocked decision at its deadline.
func (s *Shard[M]) armBlockedTimer() {
	if s.blocked.Len() == 0 || s.blockedTimer.IsSet() {
		return
	}
	s.coordinator.env.Loop.Arm(&s.blockedTimer, s.blocked.First().deadline, func() {
		for s.blocked.Len() > 0 && s.blocked.First().deadline <= s.Now() {
			s.blocked.Pop().reject(fmt.Errorf("%w: the journal is full", protocol.ErrCoordinatorNotAvailable))
		}
		s.armBlockedTimer()
	})
}

// Read runs a decision that appends nothing. It never waits for journal space.
func (s *Shard[M]) Read(decide func()) {
	decide()
	s.flush()
}

// tryDecide runs or rejects a decision. It returns false if the journal has no space for it yet.
func (s *Shard[M]) tryDecide(d *decision) bool {
	bytes := d.bytes + record.HeaderBytes
	if !d.exact {
		// A decision is rejected for its own size only, never for that of the machine's other
		// state.
		bytes = max(bytes, min(bytes+s.machine.MaxDecisionBytes(), s.coordinator.options.MaxBatchBytes))
	}
	err := s.checkAppend(bytes)
	if err == nil && d.transactional {
		err = s.partition.Log.CheckTransactionFormat()
	}
	if errors.Is(err, storage.ErrBusy) {
		return false
	}
	if err != nil {
		d.reject(err)
		return true
	}
	d.decide()
	s.flush()
	return true
}

func (s *Shard[M]) checkAppend(bytes int) error {
	if s.resigned {
		return protocol.ErrNotCoordinator
	}
	if limit := s.coordinator.options.MaxBatchBytes; bytes > limit {
		return fmt.Errorf("%w: the batch has %d bytes, and the limit is %d", protocol.ErrMessageTooLarge, bytes, limit)
	}
	return s.partition.CheckAppend(bytes)
}

func (s *Shard[M]) awaitSpace() {
	if s.awaitsSpace {
		return
	}
	s.awaitsSpace = true
	s.partition.AwaitJournalSpace(func() {
		s.awaitsSpace = false
		for s.blocked.Len() > 0 {
			if !s.tryDecide(s.blocked.First()) {
				s.awaitSpace()
				return
			}
			if s.resigned { // resign has emptied the queue
				return
			}
			s.blocked.Pop()
		}
	})
}

// Append adds a record to the current decision. A nil value is a tombstone.
func (s *Shard[M]) Append(key, value []byte) {
	if s.batch == nil {
		s.batch = record.NewBuilder(nil, 0, 0)
	}
	s.batch.Append(int64(s.coordinator.env.Clock.Wall()), key, value)
}

// Respond calls f when the log is committed up to the end of the current decision. An error means
// that the outcome is unknown, because the leader changed or the commit timed out.
func (s *Shard[M]) Respond(f func(error)) { s.responses = append(s.responses, f) }

// flush appends the decision's records and queues its responses. A response callback may start the
// next decision immediately.
func (s *Shard[M]) flush() {
	responses, onCommit, batch := s.responses, s.onCommit, s.marker
	if s.batch != nil {
		batch = s.batch.Finish(0)
	}
	s.batch, s.marker, s.responses, s.onCommit = nil, nil, nil, nil
	if batch != nil {
		if err := s.append(batch); err != nil {
			// The machine's state is now ahead of the log, so it must be rebuilt.
			event.CoordinatorReloading.With(s.partition.Log.Name).Logf(s.Logger(),
				"reloading the coordinator state, because an append failed: %v", err)
			for _, f := range responses {
				f(err)
			}
			s.coordinator.LeaderChanged(s.partition)
			return
		}
	}
	end := s.partition.Log.End()
	if mutant.On(mutant.UncommittedOffsetsTold) && batch == nil {
		end = 0
	}
	if len(onCommit) > 0 {
		s.runWhenCommitted(s.partition.Log.End(), onCommit)
	}
	if len(responses) == 0 {
		return
	}
	if mutant.On(mutant.AnswersWaitForCompany) {
		s.coordinator.env.Loop.At(s.Now().Add(400*time.Millisecond), func() { s.respondWhenCommitted(end, responses) })
		return
	}
	if mutant.On(mutant.AnswersWaitLonger) {
		s.coordinator.env.Loop.At(s.Now().Add(time.Duration(s.lastCommitID)*2*time.Millisecond), func() { s.respondWhenCommitted(end, responses) })
		return
	}
	s.respondWhenCommitted(end, responses)
}

func (s *Shard[M]) append(batch []byte) error {
	h, err := record.ParseHeader(batch)
	if err == nil && len(batch) > s.coordinator.options.MaxBatchBytes {
		err = s.checkAppend(len(batch))
	}
	if err != nil {
		return err
	}
	log := s.partition.Log
	end := log.End()
	appended, err := s.partition.Append(batch, h, replica.AcksAll)
	if err == nil && !appended.Duplicate {
		assert.Equal(appended.Base, end, log.Name, "a decision's records must get the offsets that NextOffset returned")
	}
	return err
}

// respondWhenCommitted sends the responses when the high watermark reaches logEnd.
func (s *Shard[M]) respondWhenCommitted(logEnd record.Offset, responses []func(error)) {
	s.lastCommitID++
	number, c := s.lastCommitID, &pendingCommit{responses: responses, since: s.Now()}
	s.pendingCommits.Set(number, c)
	complete := func(err error) {
		if _, waits := s.pendingCommits.Get(number); !waits {
			return
		}
		s.pendingCommits.Delete(number)
		if waited := s.Now().Sub(c.since); waited > 0 { // a read of committed state says nothing about the disks
			s.commitTimeout.Observe(s.Now(), waited)
		}
		c.wait.Cancel()
		c.timer.Stop()
		for _, f := range c.responses {
			f(err)
		}
	}
	c.wait = replica.NewWait(func(err error) {
		if err != nil {
			err = protocol.ErrNotCoordinator
		} else {
			s.assertCommitted(logEnd)
		}
		complete(err)
	})
	awaited := replica.Appended{End: logEnd}
	if mutant.On(mutant.OffsetsAnsweredEarly) {
		awaited.End = 0
	}
	s.partition.Await(awaited, replica.AcksAll, c.wait)
	if _, waits := s.pendingCommits.Get(number); waits {
		loop := s.coordinator.env.Loop
		loop.Arm(&c.timer, loop.Now().Add(s.commitTimeout.Duration()), func() { complete(protocol.ErrRequestTimedOut) })
	}
}

// assertCommitted precedes each effect of a decision that ends at the offset.
func (s *Shard[M]) assertCommitted(end record.Offset) {
	assert.AtMost(end, s.partition.HighWatermark(), s.partition.Log.Name, "a decision must commit before it is revealed")
}

// resign stops the state machine, and fails all pending decisions and responses with err.
func (s *Shard[M]) resign(err error) {
	if s.resigned {
		return
	}
	s.resigned = true
	s.blockedTimer.Stop()
	for _, d := range s.blocked.Drain() {
		if mutant.On(mutant.BlockedRequestsForgotten) {
			continue
		}
		d.reject(err)
	}
	s.machine.Resigned(err)
	unsent := s.pendingCommits
	s.pendingCommits = ordered.Map[uint64, *pendingCommit]{}
	for _, c := range unsent.All {
		c.wait.Cancel()
		c.timer.Stop()
		for _, f := range c.responses {
			f(err)
		}
	}
}

// Now returns the monotonic time of the current event loop step.
func (s *Shard[M]) Now() task.Instant { return s.coordinator.env.Loop.Now() }

// Wall returns the wall-clock time, for the timestamps in the state (rule S28).
func (s *Shard[M]) Wall() env.Timestamp { return s.partition.StampTime() }

// LimitExpiry implements env.ExpiryHost. It applies the earliest clock and the longest retention
// of the replicas, because the tombstones would delete the state on all of them (rule S28).
func (s *Shard[M]) LimitExpiry(now env.Timestamp) env.Timestamp {
	log := s.partition.Log
	agreed, earliest := log.AgreedCleanup(min(now, s.coordinator.env.Clock.Wall()))
	if agreed.StateRetentionMs == storage.KeepForever {
		return 0
	}
	return env.Timestamp(earliest - (agreed.StateRetentionMs - log.Config().CleanupLimits().StateRetentionMs))
}

// A timer that is later than stallThreshold indicates a stalled event loop. maxStallExtension
// limits the extra time that the timer then gets.
const (
	stallThreshold       = time.Second
	maxStallExtension    = 30 * time.Second
	rejectedTimerBackoff = time.Second
)

// At runs decide as a separate decision at the given time, or later if nothing can be appended
// then. If the event loop stalled, the event that the timer waits for had no chance to arrive, so
// the timer is extended by its lateness.
func (s *Shard[M]) At(when task.Instant, decide func()) *task.Timer {
	timer := &task.Timer{}
	s.arm(timer, when, decide)
	return timer
}

func (s *Shard[M]) arm(timer *task.Timer, when task.Instant, decide func()) {
	s.coordinator.env.Loop.Arm(timer, when, func() {
		if s.resigned {
			return
		}
		now := s.Now()
		if late := now.Sub(when); late > stallThreshold {
			s.arm(timer, now.Add(min(late, maxStallExtension)), decide)
			return
		}
		s.Decide(0, decide, func(error) {
			if mutant.On(mutant.RefusedExpiryForgotten) {
				return
			}
			if !s.resigned && !timer.IsSet() {
				s.arm(timer, s.Now().Add(rejectedTimerBackoff), decide)
			}
		})
	})
}

// Hit records that the state machine has hit a coverage probe.
func (s *Shard[M]) Hit(probe simhook.Probe) { s.coordinator.env.Probe.Hit(probe) }

// Logger returns a logger whose lines name this shard.
func (s *Shard[M]) Logger() event.Logger {
	c, id := s.coordinator, s.partition.ID
	return event.Handler(func(entry event.Entry) {
		entry.Text = fmt.Sprintf("%s in %s-%d: %s", c.options.Name, c.options.Topic, id, entry.Text)
		entry.Forward(c.env.Log)
	})
}
