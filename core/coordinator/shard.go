package coordinator

import (
	"errors"
	"fmt"
	"time"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// Shard is one partition and its machine, in one leader epoch of this broker. The machine uses it as its host: for the time, for
// timers, and for what comes of a decision.
type Shard[M Machine] struct {
	coordinator *Coordinator[M]
	partition   *replica.Partition
	machine     M
	loaded      bool
	resigned    bool // another epoch began, or the broker stops

	blocked     ordered.Queue[*decision] // they wait for room in the journal
	awaitsSpace bool                     // the journal was asked to say when there is some

	batch          *record.Builder // what the present decision appends; nil: nothing yet
	marker         []byte          // or the end of a transaction
	responses      []func(error)   // what it answers
	onCommit       []func()        // what follows from it when it is committed
	pendingCommits ordered.Map[uint64, *pendingCommit]
	lastCommitID   uint64
}

// decision is something to decide that may append records.
type decision struct {
	bytes         int  // that its request may add
	exact         bool // it appends nothing but those bytes
	transactional bool // what it appends is of a transaction
	decide        func()
	reject        func(error)
}

// pendingCommit is what waits until a decision's records are committed.
type pendingCommit struct {
	responses []func(error)
	wait      *replica.Wait
	timer     task.Timer
}

func newShard[M Machine](c *Coordinator[M], p *replica.Partition) *Shard[M] {
	s := &Shard[M]{coordinator: c, partition: p}
	s.machine = c.options.New(s)
	c.env.Loop.Go("load "+c.options.Topic, s.load)
	return s
}

// Machine returns the state machine. Outside of a decision it may only be looked at.
func (s *Shard[M]) Machine() M { return s.machine }

// Partition returns the number of the partition.
func (s *Shard[M]) Partition() int32 { return s.partition.ID }

// Decide has the machine decide: now, or when the journal has room again, in the order of the calls. bytes bounds what the request
// itself may append. refuse is called instead when nothing can be appended, and then nothing was decided.
func (s *Shard[M]) Decide(bytes int, decide func(), reject func(error)) {
	s.submit(&decision{bytes: bytes, decide: decide, reject: reject})
}

// DecideBounded is Decide for a decision that appends at most these bytes, whatever the machine's
// state is. It does not wait for the room that the machine's largest decision needs.
func (s *Shard[M]) DecideBounded(bytes int, decide func(), reject func(error)) {
	s.submit(&decision{bytes: bytes, exact: true, decide: decide, reject: reject})
}

func (s *Shard[M]) submit(d *decision) {
	if s.blocked.Len() > 0 || !s.tryDecide(d) {
		s.blocked.Push(d)
		s.awaitSpace()
	}
}

// Read has the machine answer from its state, or decide something that appends nothing. It never waits for room.
func (s *Shard[M]) Read(decide func()) {
	decide()
	s.flush()
}

// tryDecide makes a decision, or refuses it. False says that the journal has no room for it yet.
func (s *Shard[M]) tryDecide(d *decision) bool {
	bytes := d.bytes + record.HeaderBytes
	if !d.exact {
		// A decision is rejected for its own size only, never for that of the machine's other state.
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
		return fmt.Errorf("%w: a batch of %d bytes, and the limit is %d", protocol.ErrMessageTooLarge, bytes, limit)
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

// Append adds a record to what the present decision appends. A nil value removes the key.
func (s *Shard[M]) Append(key, value []byte) {
	if s.batch == nil {
		s.batch = record.NewBuilder(nil, 0, 0)
	}
	s.batch.Append(int64(s.coordinator.env.Clock.Wall()), key, value)
}

// Respond has f called when everything that the log holds after this decision is committed. Its error says that this is not known:
// the partition is led elsewhere now, or it took too long.
func (s *Shard[M]) Respond(f func(error)) { s.responses = append(s.responses, f) }

// flush appends the decision's records and lets its answers wait for them. An answer may begin the next decision at once.
func (s *Shard[M]) flush() {
	responses, onCommit, batch := s.responses, s.onCommit, s.marker
	if s.batch != nil {
		batch = s.batch.Finish(0)
	}
	s.batch, s.marker, s.responses, s.onCommit = nil, nil, nil, nil
	if batch != nil {
		if err := s.append(batch); err != nil {
			// The machine has decided what the log does not hold, so it is built anew.
			s.coordinator.options.Log(s.partition.ID, fmt.Sprintf("its state is read again, since a record could not be appended: %v", err))
			for _, f := range responses {
				f(err)
			}
			s.coordinator.LeaderChanged(s.partition)
			return
		}
	}
	end := s.partition.Log.End()
	if mutant.On(mutant.OffsetsAnsweredEarly) {
		end = 0
	}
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
	_, err = s.partition.Append(batch, h, replica.AcksAll)
	return err
}

// respondWhenCommitted sends the answers when the high watermark has reached that end of the log.
func (s *Shard[M]) respondWhenCommitted(logEnd record.Offset, responses []func(error)) {
	s.lastCommitID++
	number, c := s.lastCommitID, &pendingCommit{responses: responses}
	s.pendingCommits.Set(number, c)
	complete := func(err error) {
		if _, waits := s.pendingCommits.Get(number); !waits {
			return
		}
		s.pendingCommits.Delete(number)
		c.wait.Cancel()
		c.timer.Stop()
		for _, f := range c.responses {
			f(err)
		}
	}
	c.wait = replica.NewWait(func(err error) {
		if err != nil {
			err = protocol.ErrNotCoordinator
		}
		complete(err)
	})
	s.partition.Await(replica.Appended{End: logEnd}, replica.AcksAll, c.wait)
	if _, waits := s.pendingCommits.Get(number); waits {
		loop := s.coordinator.env.Loop
		loop.Arm(&c.timer, loop.Now().Add(s.coordinator.options.CommitTimeout), func() { complete(protocol.ErrRequestTimedOut) })
	}
}

// resign ends the machine: it decides nothing more, and what waits gets the error.
func (s *Shard[M]) resign(err error) {
	if s.resigned {
		return
	}
	s.resigned = true
	for _, d := range s.blocked.Drain() {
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

// Now returns the instant of the present step.
func (s *Shard[M]) Now() task.Instant { return s.coordinator.env.Loop.Now() }

// Wall returns the time of day.
func (s *Shard[M]) Wall() env.Timestamp { return s.coordinator.env.Clock.Wall() }

// stallThreshold is how late a timer may be before the loop counts as having stood still, and maxStallExtension how much more time
// a timer gets for it at most.
const (
	stallThreshold       = time.Second
	maxStallExtension    = 30 * time.Second
	rejectedTimerBackoff = time.Second
)

// At has decide called as a decision of its own at the instant, or later if nothing can be appended then. When the loop stood still,
// whatever the timer waits for had no chance to arrive: the timer is set again for as long as it is late.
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
