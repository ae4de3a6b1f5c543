package storage

import (
	"cmp"
	"errors"
	"slices"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/task"
)

// A batch that is only in the journal, and cannot be read from there, is offline but not lost (rule
// S12). The writeback of its log stops before it, which keeps its journal segment from being
// recycled, and each repair attempt reads it again.

// readFromJournal reads a batch back from the journal. A large batch is read on its own and
// returned pinned. A small one is loaded into the arena with its neighbors, and the pin is nil. It
// returns the same errors as batchBytes.
func (wb *logWriteback) readFromJournal(t *task.Task, b *batchInfo, g guard) (pinned journal.Pin, err error) {
	d := wb.log.directory
	for try := 0; ; try++ {
		err = g.wait(t, func(t *task.Task) (err error) {
			if int(b.bytes) >= d.env.Knobs.Of(simhook.KnobUncachedReadBytes) {
				pinned, err = d.journal.LoadDetached(b.location, b.bytes).Wait(t)
			} else {
				_, err = d.journal.Load(b.location, b.bytes).Wait(t)
			}
			return err
		})
		if errors.Is(err, errStale) && pinned != nil {
			pinned.Release()
			return nil, err
		}
		if !errors.Is(err, env.ErrIO) {
			return pinned, err
		}
		if try == maxReadRetries {
			d.failingSegments.Set(b.location.Segment, d.env.Loop.Now().Add(d.env.Knobs.Duration(simhook.KnobHoleRescanInterval)))
			wb.markUnreadable(b, err)
			return nil, errStale
		}
		// The backoff applies once per file, and once per stop, instead of once per batch.
		isFailing := d.env.Loop.Now() < d.failingSegments.At(b.location.Segment) || d.stopping && d.failingSegments.Len() > 0
		if !isFailing {
			t.Sleep(d.env.Loop.Now().Add(retryDelay << try))
		}
	}
}

// markUnreadable takes a tail batch offline, and gives it up only if writeback cannot wait for it.
func (wb *logWriteback) markUnreadable(b *batchInfo, reason error) {
	l := wb.log
	if !wb.canAwait(b) {
		wb.markBatchLost(b, reason)
	} else if current := l.tail.withBase(b.base); current != nil {
		current.unreadable = true
		l.markCorrupt(b.base, b.end, reason.Error())
	}
}

// canAwait reports whether writeback can wait for an unreadable batch. It cannot if that would fill
// the journal, which all logs share.
func (wb *logWriteback) canAwait(b *batchInfo) bool {
	if mutant.On(mutant.UnreadableBatchZeroed) {
		return false
	}
	l, d := wb.log, wb.log.directory
	hasRoom := d.stopping || 2*d.journal.BytesUsed() <= d.options.Journal.BytesMax
	return hasRoom && b.end > max(wb.log.offsets.FileEnd(), l.LocalStart()) && !l.large.verifying && !l.dir.isStray
}

// readablePrefix returns the batches before the first one that writeback waits for.
func (wb *logWriteback) readablePrefix(batches []batchInfo) []batchInfo {
	if len(wb.log.corrupt) == 0 {
		return batches
	}
	i := slices.IndexFunc(batches, func(b batchInfo) bool { return b.unreadable && !b.lost && wb.canAwait(&b) })
	if i < 0 {
		return batches
	}
	return batches[:i]
}

// nextOfflineRun returns the first offline batch from the offset on that only the journal may
// have, and those that directly follow it there.
func (wb *logWriteback) nextOfflineRun(from record.Offset) []batchInfo {
	l := wb.log
	tail := l.tail[l.tail.search(max(from, wb.log.offsets.FileEnd())):]
	isElsewhere := func(b batchInfo) bool { return b.lost || b.bypassesJournal() || b.end > l.DurableEnd() }
	first := slices.IndexFunc(tail, func(b batchInfo) bool { return !isElsewhere(b) && l.corrupt.At(b.base) != nil })
	if first < 0 {
		return nil
	}
	if n := slices.IndexFunc(tail[first:], isElsewhere); n >= 0 {
		return tail[first:][:n]
	}
	return tail[first:]
}

// rereadJournal brings the offline batches online that the journal can serve again. It lets
// writeback zero those that a donor has or whose loss is accepted, so that they become holes. It
// returns the first offset that writeback still waits for, or the log end. Errors: errStale; I/O
// errors; that of a donor that may have such a batch.
func (r *repair) rereadJournal(t *task.Task) (awaited record.Offset, unknown error) {
	l := r.log
	awaited = l.End()
	for from := l.LocalStart(); ; {
		run := slices.Clone(l.writeback.nextOfflineRun(from))
		if len(run) == 0 {
			return awaited, unknown
		}
		unreadable, end, err := r.rereadRun(t, run)
		if err != nil {
			return l.LocalStart(), err
		}
		from = end
		var m donation // the donors' response for the offsets below m.next
		for _, b := range unreadable {
			if b.base >= m.next {
				if m, err = r.fetchWithStore(t, repairRequest{from: max(b.base, l.LocalStart()), end: end}); err != nil {
					return l.LocalStart(), err
				}
				if n := len(m.headers); n > 0 {
					m.next = m.headers[n-1].EndOffset()
				}
			}
			isAccepted := m.unknown == nil && l.repairer().accepted.Covers(max(b.base, l.LocalStart()), b.end)
			if len(m.headers) == 0 && !isAccepted {
				awaited, unknown = min(awaited, b.base), cmp.Or(unknown, m.unknown)
			} else if b.end > l.offsets.FileEnd() {
				l.writeback.markBatchLost(&b, env.ErrIO)
			}
		}
	}
}

// rereadRun reads batches from the journal, up to a readable one that is online or follows an
// unreadable one. It returns the unreadable batches, and the offset at which it has stopped.
func (r *repair) rereadRun(t *task.Task, run []batchInfo) (unreadable []batchInfo, end record.Offset, err error) {
	l := r.log
	var reason error
	for _, b := range run {
		invalid, err := l.directory.verifyJournaled(t, &b)
		if stale := r.checkStale(); stale != nil || b.end <= l.offsets.FileEnd() {
			return nil, 0, errStale
		}
		end = b.end
		if errors.Is(err, env.ErrIO) {
			unreadable, reason = append(unreadable, b), err
			continue
		}
		if err != nil {
			return nil, 0, err
		}
		isLast := len(unreadable) > 0 || l.corrupt.At(b.base) == nil
		if current := l.tail.withBase(b.base); invalid != nil {
			l.writeback.markBatchLost(&b, invalid)
		} else if current != nil && !current.lost {
			l.corrupt, current.unreadable = l.corrupt.Without(b.base, b.end), false
		}
		if isLast {
			break
		}
	}
	if n := len(unreadable); n > 0 {
		l.markCorrupt(unreadable[0].base, unreadable[n-1].end, reason.Error())
	}
	return unreadable, end, nil
}

// verifyJournaled reads a batch from the journal once, and returns why its bytes are invalid.
func (d *Directory) verifyJournaled(t *task.Task, b *batchInfo) (invalid, err error) {
	p, _, pinned, invalid := d.journal.Bytes(b.location, b.bytes)
	if pinned == nil {
		if pinned, err = d.journal.LoadDetached(b.location, b.bytes).Wait(t); err != nil {
			return nil, err
		}
		p, invalid = pinned.Batch(b.location, b.bytes)
	}
	defer pinned.Release()
	if invalid == nil && !b.matchesHeader(p) {
		invalid = b.mismatchError()
	}
	return invalid, nil
}
