package storage

import (
	"errors"
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/task"
)

// ErrBusy is returned by appends while the journal waits for writeback to free space. Use
// AwaitCapacity to learn when to retry.
var ErrBusy = journal.ErrBusy

// ErrFull is returned by appends when the disk is full and space must be freed.
var ErrFull = journal.ErrFull

// ErrStopping is returned by appends once the directory is being closed.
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

// checkCapacity returns an error unless a batch of this size may be appended. The metadata log may
// use the journal's reserve, and coordinator logs and control batches half of it (rule J14).
func (l *Log) checkCapacity(size int, isControl bool) error {
	d := l.directory
	if limit := d.BatchBytesMax(); size > limit && !l.alwaysSync {
		return fmt.Errorf("%w: the batch has %d bytes and the journal accepts at most %d: raise journal.max.bytes to slightly more than eight times the batch size",
			protocol.ErrMessageTooLarge, size, limit)
	}
	if d.stopping {
		return ErrStopping
	}
	enter := d.journal.CheckCapacity
	switch {
	case l.alwaysSync:
		enter = d.journal.CheckMetadataCapacity
	case isControl || l.isCoordinator:
		enter = d.journal.CheckOffsetsCapacity
	}
	err := enter(size)
	if err == nil {
		return nil
	}
	d.checkpointer.wake.Raise()
	if errors.Is(err, ErrBusy) && d.backpressure.shortage != nil {
		// Writeback cannot catch up until the operator ends the shortage.
		return fmt.Errorf("%w: %s", journal.ErrFull, journal.Advice(d.backpressure.shortage))
	}
	return err
}

// CheckCapacity returns the error with which AppendAsLeader would now reject a batch of this size.
// If it returns nil, there is capacity for the rest of this step.
func (l *Log) CheckCapacity(size int) error { return l.checkLeaderCapacity(size, false) }

// BatchBytesMax returns the size of the largest batch that can be appended.
func (d *Directory) BatchBytesMax() int {
	return max(d.options.Journal.SegmentBytes/2, d.options.Journal.BatchBytesMax)
}

// checkLeaderCapacity is checkCapacity for a leader. It also applies backpressure to producers when
// writeback lags so far that its backlog is about to leave the journal's arena. The backlog would
// then have to be read back from disk, which is so much slower that writeback would never catch up.
// Transaction markers are exempt: producers could starve them, and with them read_committed consumers.
func (l *Log) checkLeaderCapacity(size int, isControl bool) error {
	if err := l.checkCapacity(size, isControl); err != nil || isControl || l.alwaysSync || l.isCoordinator {
		return err
	}
	if d := l.directory; d.isLagging() {
		d.env.Probe.Hit(simhook.ProbeLogsLag)
		d.backpressure.lagError = lagError{
			bytes: d.writeback.lagBytes + d.large.pendingBytes,
			logs:  d.writeback.ageQueue.Len(),
		}
		return &d.backpressure.lagError
	}
	return nil
}

// lagError is the ErrBusy that is caused by writeback lag. Thousands of requests per second may be
// rejected and retried, so one value is reused, with the figures of the last rejection, and the
// message is formatted only on demand.
type lagError struct{ bytes, logs int }

func (e *lagError) Unwrap() error { return ErrBusy }

func (e *lagError) Error() string {
	if e.bytes == 0 {
		return fmt.Sprintf("%v: %d logs have small but old backlogs", ErrBusy, e.logs)
	}
	return fmt.Sprintf("%v: %d bytes await writeback", ErrBusy, e.bytes)
}

// AwaitCapacity calls f once, in a later step, when an append that failed with ErrBusy should be
// retried. The retry may succeed or fail.
func (d *Directory) AwaitCapacity(f func()) {
	d.backpressure.waiters = append(d.backpressure.waiters, f)
}

// wakeCapacityWaiters schedules the callbacks of AwaitCapacity.
func (d *Directory) wakeCapacityWaiters() {
	for _, f := range d.backpressure.waiters {
		d.env.Loop.Later(f)
	}
	clear(d.backpressure.waiters)
	d.backpressure.waiters = d.backpressure.waiters[:0]
}

// BytesUsed returns how much of journal.max.bytes is in use.
func (d *Directory) BytesUsed() int { return d.journal.BytesUsed() }

// BytesMax returns the size limit of the journal.
func (d *Directory) BytesMax() int { return d.journal.BytesMax() }

// JournalCounts holds the statistics of a journal's commits.
type JournalCounts = journal.Counts

// JournalCounts returns the statistics of the journal's commits.
func (d *Directory) JournalCounts() JournalCounts { return d.journal.Counts() }
