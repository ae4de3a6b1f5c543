package storage

import (
	"errors"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/storage/journal"
	"barnabas/core/task"
)

// ErrBusy is returned by appends when the journal has to wait for partition logs: AwaitRoom tells when to try again.
var ErrBusy = journal.ErrBusy

// ErrFull is returned by appends when the disk has no room, which somebody has to make.
var ErrFull = journal.ErrFull

// ErrStopping is returned by appends when the directory is being closed: nothing enters it any more.
var ErrStopping = errors.New("the broker is stopping")

// backpressureState tracks why a directory rejects appends, and the callers that wait to retry.
//
// Invariant: each waiter is called once, in a later step, when the outcome of an append may have
// changed.
type backpressureState struct {
	waiters  []func()
	lagError lagError // reused for each rejection, to avoid an allocation

	shortage error        // why writeback last failed: env.ErrNoSpace, env.ErrTooManyFiles, or nil
	retryAt  task.Instant // when a checkpoint tests whether the shortage is over
	onFull   func()
}

// checkCapacity says whether data may enter. The metadata log goes on in the reserve (rule J14).
func (l *Log) checkCapacity(size int) error {
	d := l.directory
	if limit := d.BatchBytesMax(); size > limit && !l.alwaysSync {
		return fmt.Errorf("%w: a batch of %d bytes, and the journal takes at most %d: raise journal.max.bytes to eight times what is wanted, and a little",
			protocol.ErrMessageTooLarge, size, limit)
	}
	if d.stopping {
		return ErrStopping
	}
	enter := d.journal.CheckCapacity
	switch {
	case l.alwaysSync:
		enter = d.journal.CheckMetadataCapacity
	case isCoordinatorLog(l.Name):
		enter = d.journal.CheckOffsetsCapacity
	}
	err := enter(size)
	if err == nil {
		return nil
	}
	d.checkpointer.wake.Raise()
	if errors.Is(err, ErrBusy) && d.backpressure.shortage != nil {
		// Partition logs can't catch up before somebody ends the want.
		return fmt.Errorf("%w: %s", journal.ErrFull, journal.Advice(d.backpressure.shortage))
	}
	return err
}

// CheckCapacity says whether a leader may append a batch of this size now. In the same step it then can. Errors: as AppendAsLeader.
func (l *Log) CheckCapacity(size int) error { return l.checkLeaderCapacity(size) }

// BatchBytesMax returns the size of the largest batch that can be appended.
func (d *Directory) BatchBytesMax() int {
	return max(d.options.Journal.SegmentBytes/2, d.options.Journal.BatchBytesMax)
}

// checkLeaderCapacity is room for what a leader appends. Producers wait, too, when logs lag so far behind that what they lack would leave
// the arena, and have to be read back: then everything would become slower, and they would never catch up.
func (l *Log) checkLeaderCapacity(size int) error {
	if err := l.checkCapacity(size); err != nil || l.alwaysSync || isCoordinatorLog(l.Name) {
		return err
	}
	if d := l.directory; d.isLagging() {
		d.env.Probe.Sometimes(env.ProbeLogsLag)
		d.backpressure.lagError = lagError{
			bytes: d.writeback.lagBytes + d.large.pendingBytes,
			logs:  d.writeback.ageQueue.Len(),
		}
		return &d.backpressure.lagError
	}
	return nil
}

// lagError is ErrBusy because logs lag. Thousands of requests a second may be told and try again, so there is one of it, as of the last
// refusal, and the words are for who gives up.
type lagError struct{ bytes, logs int }

func (e *lagError) Unwrap() error { return ErrBusy }

func (e *lagError) Error() string {
	if e.bytes == 0 {
		return fmt.Sprintf("%v: %d of them lack a little, and for long", ErrBusy, e.logs)
	}
	return fmt.Sprintf("%v: %d bytes are not in them yet", ErrBusy, e.bytes)
}

// AwaitCapacity has f called once, in a later step, when an append that got ErrBusy should be tried again: there may be room, or
// another answer.
func (d *Directory) AwaitCapacity(f func()) {
	d.backpressure.waiters = append(d.backpressure.waiters, f)
}

// wakeCapacityWaiters wakes who waits for room.
func (d *Directory) wakeCapacityWaiters() {
	for _, f := range d.backpressure.waiters {
		d.env.Loop.Later(f)
	}
	clear(d.backpressure.waiters)
	d.backpressure.waiters = d.backpressure.waiters[:0]
}

// BytesUsed returns how much of journal.max.bytes is taken.
func (d *Directory) BytesUsed() int { return d.journal.BytesUsed() }

// BytesMax returns how much the journal may take.
func (d *Directory) BytesMax() int { return d.journal.BytesMax() }

// JournalCounts are of the commits of a journal.
type JournalCounts = journal.Counts

// JournalCounts returns them.
func (d *Directory) JournalCounts() JournalCounts { return d.journal.Counts() }
