package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"barnabas/core/record"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/task"
)

// The operations of a script. Each changes the directory and the model in one event loop step.

// create creates a log.
func (p *modelHarness) create(id [16]byte, partition int32, name string) *Log {
	l := p.directory.Create(id, partition, name)
	l.Configure(smallSegments())
	p.expected = append(p.expected, &expectedLog{number: l.Number, name: name})
	p.recordState()
	return l
}

func (p *modelHarness) expectedFor(l *Log) *expectedLog {
	for _, s := range p.expected {
		if s.number == l.Number {
			return s
		}
	}
	panic("no such log")
}

// value returns a unique value for the next batch.
func (p *modelHarness) value(size int) []byte {
	p.number++
	v := make([]byte, 4+size)
	binary.BigEndian.PutUint32(v, p.number)
	return v
}

// append appends a batch as the leader, waiting for capacity. It returns the directory's errors.
func (p *modelHarness) append(t *task.Task, l *Log, count, size int, producer int64) error {
	value := p.value(size)
	b := record.NewBuilder(nil, 0, 0)
	if producer >= 0 {
		sequence := int32(0)
		if known, ok := l.producers.Get(producer); ok {
			last, _ := known.LastBatch()
			sequence = record.AddSequence(last.LastSequence, 1)
		}
		b.SetProducer(producer, 1, sequence)
	}
	for range count {
		b.Append(int64(p.number), nil, value)
	}
	batch := b.Finish(0)
	epoch := record.LeaderEpoch(p.number / 5)
	if epoch > l.Epochs().Latest() {
		l.BeginEpoch(epoch) // a separate journal entry, so a separate state
		p.recordState()
	}
	return p.retryAppend(t, l, count, func() error {
		_, err := l.AppendAsLeader(batch, mustParseHeader(batch), max(epoch, l.Epochs().Latest()))
		return err
	})
}

// appendAsFollower appends a batch as a follower, waiting for capacity.
func (p *modelHarness) appendAsFollower(t *task.Task, l *Log, count, size int) error {
	epoch := max(l.Epochs().Latest(), record.LeaderEpoch(p.number/5))
	value := p.value(size)
	b := record.NewBuilder(nil, 0, epoch)
	for range count {
		b.Append(int64(p.number), nil, value)
	}
	batch := b.Finish(l.End())
	return p.retryAppend(t, l, count, func() error {
		_, err := l.AppendAsFollower(batch)
		return err
	})
}

func (p *modelHarness) retryAppend(t *task.Task, l *Log, count int, appended func() error) error {
	for tries := 0; ; tries++ {
		err := appended()
		if err == nil {
			break
		}
		if !errors.Is(err, journal.ErrFull) || tries > 300 {
			return err
		}
		t.Sleep(p.loop.Now().Add(10 * time.Millisecond))
	}
	s := p.expectedFor(l)
	end := s.end + record.Offset(count)
	s.batches = append(s.batches, modelBatch{s.end, end, p.number})
	s.end = end
	p.recordState()
	return nil
}

// truncate truncates a log to the offset or below.
func (p *modelHarness) truncate(l *Log, end record.Offset) {
	l.Truncate(end)
	s := p.expectedFor(l)
	s.start = min(s.start, l.LocalStart())
	s.modelLog.truncate(l.End())
	p.recordState()
}

// expire applies retention to a log.
func (p *modelHarness) expire(l *Log) int {
	n := l.ApplyRetention(0, l.DurableEnd())
	p.updateStart(l)
	return n
}

// updateStart copies the local start offset to the model.
func (p *modelHarness) updateStart(l *Log) {
	s := p.expectedFor(l)
	s.start = l.LocalStart()
	for len(s.batches) > 0 && s.batches[0].end <= s.start {
		s.batches = s.batches[1:]
	}
	p.recordState()
}

// moveStart deletes records below the offset.
func (p *modelHarness) moveStart(l *Log, start record.Offset) {
	l.AdvanceStart(min(start, l.DurableEnd()))
	p.updateStart(l)
}

// reset empties a log and restarts it at another offset.
func (p *modelHarness) reset(l *Log, start record.Offset) {
	l.Reset(start)
	p.expectedFor(l).modelLog = modelLog{start: start, end: start}
	p.recordState()
}

// evict evicts the segments below the offset, once a checkpoint allows that.
func (p *modelHarness) evict(t *task.Task, l *Log, to record.Offset) error {
	for !l.Evict(to) {
		if err := p.sleep(t, time.Millisecond); err != nil {
			return err
		}
	}
	p.updateStart(l)
	return nil
}

// bootstrap restarts a log at end, with a batch of producer 7 before that.
func (p *modelHarness) bootstrap(t *task.Task, l *Log, end record.Offset) error {
	s := NewSnapshot(l.Start())
	applyAt(s, newBatch(0, int(end-l.Start())-1, 0, "v"), 0)
	applyAt(s, newIdempotentBatch(7, 1, 40, 1), 1)
	for err := l.Bootstrap(l.Start(), s); err != nil; err = l.Bootstrap(l.Start(), s) {
		if !errors.Is(err, ErrBusy) {
			return err
		}
		t.Sleep(p.loop.Now().Add(time.Millisecond))
	}
	p.expectedFor(l).modelLog = modelLog{start: end, end: end}
	p.recordState()
	return nil
}

// drop deletes a log.
func (p *modelHarness) drop(l *Log) {
	p.directory.Drop(l)
	for i, s := range p.expected {
		if s.number == l.Number {
			p.expected = append(p.expected[:i:i], p.expected[i+1:]...)
		}
	}
	p.recordState()
}

// vote writes a quorum state and a broker epoch.
func (p *modelHarness) vote(state string, epoch int64) {
	p.directory.Vote([]byte(state), nil)
	p.recordState()
	p.directory.SetBrokerEpoch(epoch)
	p.recordState()
}

// checkpoint requests a full writeback and a checkpoint, and waits briefly.
func (p *modelHarness) checkpoint(t *task.Task) error {
	p.directory.checkpointer.forced = true
	p.directory.checkpointer.wake.Raise()
	return p.sleep(t, 8*time.Millisecond)
}

// sleep waits, and returns the directory's failure if it is offline.
func (p *modelHarness) sleep(t *task.Task, d time.Duration) error {
	t.Sleep(p.loop.Now().Add(d))
	return p.directory.Failure()
}

// awaitDurable waits until everything is durable.
func (p *modelHarness) awaitDurable(t *task.Task) error {
	_, err := p.directory.journal.AwaitDurable(p.directory.journal.LastSequence()).Wait(t)
	return err
}

// verify reads all batches, looks up their timestamps, and compares both with the model.
func (p *modelHarness) verify(t *task.Task) error {
	for number := range p.directory.Logs().All {
		p.directory.readCache.invalidate(number)
	}
	found, err := p.observe(t)
	if err != nil {
		return err
	}
	if err := found.checkAmong(p.history[len(p.history)-1:]); err != nil {
		return fmt.Errorf("%w: %w", errViolation, err)
	}
	return p.verifyTimestamps(t)
}

// errViolation marks an error that no injected fault explains.
var errViolation = errors.New("wrong")

// verifyTimestamps finds each batch by its timestamp, which is its number.
func (p *modelHarness) verifyTimestamps(t *task.Task) error {
	for _, s := range p.expected {
		l := p.directory.Logs().At(s.number)
		for _, b := range s.batches {
			found, err := l.FindTimestamp(int64(b.number), 0, l.End()).Wait(t)
			// the timestamps in a corrupt range are unknown, so the first match may be there
			if l.corrupt.At(b.base) != nil || l.corrupt.At(b.base-1) != nil && b.base > l.LocalStart() {
				if err == nil {
					return fmt.Errorf("%w: %s finds %+v at or after %d, past a corrupt range", errViolation, l.Name, found, b.number)
				}
				continue
			}
			if err != nil {
				return err
			}
			if !found.Found || found.Base != b.base || found.MaxTimestamp != int64(b.number) {
				return fmt.Errorf("%w: %s finds %+v at or after %d, want %v", errViolation, l.Name, found, b.number, b)
			}
		}
	}
	return nil
}

// adopt resets the model to the recovered state.
func (p *modelHarness) adopt(s directoryState) {
	p.expected = nil
	for _, l := range s.logs {
		p.expected = append(p.expected, &expectedLog{modelLog{start: l.start, end: l.end, batches: l.batches}, l.number, l.name})
		for _, b := range l.batches {
			p.number = max(p.number, b.number)
		}
	}
	s.sequence = 0
	p.history, p.floor = []directoryState{s}, 0
}
