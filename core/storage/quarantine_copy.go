package storage

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/internal/ioclass"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/task"
)

// Records are set aside while they are still part of the log, and the truncation is journaled only
// once the copy is durable. A crash at any point therefore needs no recovery.

// setAsideCopy makes the copy that precedes a truncation.
type setAsideCopy struct {
	guard   // taken when the last copy began
	running *task.Pending[task.Done]
	retryAt task.Instant // after the disk was too full

	// The last copy was made for a truncation to requested, when the log had this end.
	copied         *truncation
	requested, end record.Offset

	isBlocked bool // there was no room for that copy
	isWaived  bool // an operator allows that truncation without a copy

	otherHistoryEnd record.Offset // the log end offset at the last MarkOtherHistory
}

// After a copy has filled the disk, the next attempt waits this many times as long as that took.
const setAsideBackoffFactor = 20

func (l *Log) hasCurrentCopy() bool {
	s := l.setAside
	if s == nil || s.copied == nil || s.guard.isStale() || s.end != l.End() || s.copied.cutoff < l.LocalStart() {
		return false
	}
	// After a checkpoint or a compaction pass during the copy, the truncation may have to empty the log.
	return s.copied.clears || !l.planner().truncationAt(s.requested, s.copied.cutoff, s.copied.position).clears
}

// SetAside copies the records that a truncation to end would remove to a quarantine file. It returns
// nil if there are none, or if that is done. Otherwise the caller waits for the result and calls it
// again. On a full disk it gives up an uncommitted tail, but fails for committed records, as it
// does at Options.QuarantineBytes, until Directory.AcceptLoss waives the copy.
func (l *Log) SetAside(end record.Offset) *task.Pending[task.Done] {
	d := l.directory
	if max(end, l.LocalStart()) >= l.End() || l.hasCurrentCopy() && l.setAside.requested == end {
		return nil
	}
	if l.setAside == nil {
		l.setAside = &setAsideCopy{}
	}
	s := l.setAside
	switch {
	case s.running != nil:
		return s.running
	case d.isDone():
		return task.Completed(d.env.Loop, task.Done{}, ErrStopping)
	case d.env.Loop.Now() < s.retryAt:
		return task.Completed(d.env.Loop, task.Done{}, ErrFull)
	}
	done := task.NewPending[task.Done](d.env.Loop)
	isRetry := s.isBlocked && s.requested == end && s.end == l.End()
	*s = setAsideCopy{
		running: done, requested: end, end: l.End(), guard: l.guard(), isBlocked: isRetry, isWaived: isRetry && s.isWaived,
		otherHistoryEnd: s.otherHistoryEnd,
	}
	d.startTask(ioclass.Repair, "set records aside", func(t *task.Task) {
		err := s.run(t)
		s.running = nil
		done.Complete(task.Done{}, ignoreStale(err))
		d.tasks.done()
	})
	return done
}

// isObsolete reports whether the copy in progress has become useless.
func (sa *setAsideCopy) isObsolete() bool {
	return sa.guard.isStale() || sa.log.End() != sa.end || sa.log.directory.isDone()
}

// run makes the copy that SetAside has requested.
func (sa *setAsideCopy) run(t *task.Task) error {
	l, d := sa.log, sa.log.directory
	// Committed records may take minutes, so they share one slot, which no failover waits for.
	kind, slot := QuarantineTail, &d.quarantine.slots[1+int(l.Number)%(len(d.quarantine.slots)-1)]
	if max(sa.requested, l.LocalStart()) < l.KnownHighWatermark() || sa.otherHistoryEnd == sa.end {
		kind, slot = QuarantineCommitted, &d.quarantine.slots[0]
	}
	if mutant.On(mutant.CommittedSetAsideAsTail) {
		kind = QuarantineTail
	}
	slot.lock(t)
	defer slot.unlock()
	if err := l.dir.setAsideUnjournaled(t); err != nil {
		return err
	}
	if sa.isObsolete() {
		return errStale
	}
	limit := d.options.QuarantineBytes
	isAtLimit := kind == QuarantineCommitted && limit > 0 && d.committedBytesSetAside() >= limit
	if mutant.On(mutant.QuarantineLimitDiscards) {
		sa.isWaived = true
	}
	if isAtLimit && !sa.isWaived {
		event.StorageQuarantineFull.Logf(d.env.Log,
			"committed records of %s cannot be set aside, so the replica waits: quarantine.max.bytes=%d "+
				"is reached; free space with barnabas quarantine discard", l.Name, limit)
		sa.isBlocked, sa.retryAt = true, d.env.Loop.Now().Add(quarantineCheckInterval)
		return ErrFull
	}
	began := d.env.Loop.Now()
	plan, err := l.planner().planExactTruncation(t, sa.requested)
	if err != nil {
		return err
	}
	item := l.newQuarantineItem(kind, plan.cutoff, sa.end)
	err = env.ErrNoSpace
	if !isAtLimit {
		err = writeQuarantineFile(t, l, &item, sa.copyBatches)
	}
	isFull := lacksSpace(err)
	switch {
	case err == nil && kind == QuarantineTail: // routine, and one failover may leave thousands
	case err == nil:
		event.StorageCommittedSetAside.Logf(d.env.Log,
			"offsets %d to %d of %s differ from the leader's log and were set aside in %s",
			item.Base, item.End-1, l.Name, item.Name)
	case isFull && kind == QuarantineTail:
		event.StorageTailNotSetAside.Logf(d.env.Log, "uncommitted offsets %d to %d of %s are truncated without a copy: %v",
			item.Base, item.End-1, l.Name, err)
	case isFull && sa.isWaived:
		logAcceptedLoss(l, max(sa.requested, l.LocalStart()), item.End)
	case isFull:
		event.StorageSetAsideBlocked.Logf(d.env.Log,
			"committed offsets %d to %d of %s cannot be set aside, so the replica waits for disk space: %v",
			item.Base, item.End-1, l.Name, err)
		d.expireTails()
		sa.isBlocked, sa.retryAt = true, d.env.Loop.Now().Add(time.Second+setAsideBackoffFactor*d.env.Loop.Now().Sub(began))
		return err
	default:
		if !errors.Is(err, errStale) && !errors.Is(err, protocol.ErrKafkaStorageError) && !d.handleShortage(err) {
			d.journal.Fail(err) // rule S5
		}
		return err
	}
	sa.copied, sa.isBlocked = &plan, false
	return nil
}

// writeQuarantineFile creates the item's file durably. fill writes the contents, and sets the item's
// name and size. Errors: those of fill, I/O errors.
func writeQuarantineFile(
	t *task.Task, l *Log, item *QuarantineItem, fill func(*task.Task, env.File, *QuarantineItem) error,
) error {
	d, start := l.directory, uint64(0)
	if d.journal != nil { // an import has no journal yet
		start = d.OpenCount()
	}
	path := fmt.Sprintf("%s/%s%d-%d.tmp", d.options.Dir, QuarantinePartialPrefix, start, l.Number)
	file, err := d.files.acquire(t, path, env.OpenCreate)
	if err != nil {
		return err
	}
	if _, err = d.remover().Truncate(removal.Derived, path, file, 0).Wait(t); err == nil {
		err = fill(t, file, item)
	}
	needsSync := err == nil
	if mutant.On(mutant.SetAsideUnsynced) {
		needsSync = false
	}
	if needsSync {
		err = d.files.sync(t, file)
	}
	d.files.release(file)
	d.files.invalidate(path)
	if err == nil {
		err = l.publishQuarantined(t, path, *item)
	}
	if err != nil {
		_ = d.unlink(t, removal.Derived, path) // otherwise the next copy or start does it
	}
	return err
}

// copyBatches writes the intact batches in the item's range to the file. Errors: errStale,
// KAFKA_STORAGE_ERROR for a failed read, I/O errors.
func (sa *setAsideCopy) copyBatches(t *task.Task, file env.File, item *QuarantineItem) error {
	l, crc := sa.log, uint32(0)
	for at := item.Base; !sa.isObsolete(); {
		if at = l.SkipCorruption(l.reads.gaps.skip(max(at, l.LocalStart()))); at >= item.End {
			item.Name = item.fileName(crc)
			return nil
		}
		var s Slice
		err := l.Read(&s, at, item.End, l.scanBytes(), true)
		p := slices.Concat(s.Parts...)
		s.Release()
		if errors.Is(err, ErrNotInMemory) {
			_, err = l.Load(at).Wait(t)
		}
		if err != nil && l.corrupt.At(at) == nil {
			return fmt.Errorf("%w: %s", protocol.ErrKafkaStorageError, err.Error())
		}
		if len(p) == 0 {
			continue
		}
		if _, err := file.WriteAt(p, item.Bytes).Wait(t); err != nil {
			return err
		}
		at, crc, item.Bytes = s.End, record.UpdateChecksum(crc, p), item.Bytes+int64(len(p))
	}
	return errStale
}
