package storage

import (
	"errors"
	"slices"

	"barnabas/core/env"
	"barnabas/core/internal/ioclass"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/task"
)

// journalLoad is a read of the journal that is in progress for a reader of a log.
type journalLoad struct {
	at   journal.Location
	done *task.Pending[task.Done]
}

// covers reports whether the load's read-ahead includes the batch.
func (u journalLoad) covers(at journal.Location, bytes uint32) bool {
	return at.Segment == u.at.Segment && at.Position >= u.at.Position &&
		at.Position+bytes <= u.at.Position+journal.ReadAheadBytes
}

// loadJournaled loads a batch that is only in the journal file, or returns nil if the load is not
// admitted. Like a load from a segment file, it reports an I/O error only once the error has lasted
// and the batch is offline. Readers rely on that to tell corruption, which a repair ends, from a
// failure.
func (rd *logReader) loadJournaled(b batchInfo, priority LoadPriority) *task.Pending[task.Done] {
	l, d, g := rd.log, rd.log.directory, rd.log.guard()
	load := d.loadJournalRange(b.location, b.bytes, priority)
	if load == nil {
		return nil
	}
	done := task.NewPending[task.Done](d.env.Loop)
	load.Then(func(_ task.Done, err error) {
		if !errors.Is(err, env.ErrIO) {
			done.Complete(task.Done{}, err)
			return
		}
		rd.recheckJournaled(b, g).Then(func(task.Done, error) {
			// Unless the batch is offline, it is readable, has moved, or has yet to be rechecked.
			if l.corrupt.At(b.base) == nil && !d.isDone() {
				err = nil // the reader retries
			}
			done.Complete(task.Done{}, err)
		})
	})
	return done
}

// recheckJournaled takes the batch offline if reads of it keep failing. Writeback would do that
// too, but an idle log may never be written back. If another batch is being rechecked, it waits
// only for that.
func (rd *logReader) recheckJournaled(b batchInfo, g guard) *task.Pending[task.Done] {
	l, rechecks := rd.log, &rd.log.directory.journalRechecks
	if running := rechecks.At(l.Number); running != nil {
		return running
	}
	done := task.NewPending[task.Done](l.directory.env.Loop)
	rechecks.Set(l.Number, done)
	ioclass.Go(l.directory.env.Loop, ioclass.Repair, "recheck an unreadable batch", func(t *task.Task) {
		l.writeback.lockFiles(t)
		if !g.isChanged() && b.end > l.offsets.FileEnd() && !l.directory.isDone() {
			if pinned, _ := l.writeback.readFromJournal(t, &b, g); pinned != nil {
				pinned.Release()
			}
		}
		l.writeback.unlockAndRequeue()
		rechecks.Delete(l.Number)
		done.Complete(task.Done{}, nil)
	})
	return done
}

// loadJournalRange loads a batch that is only in the journal file. After a crash, one fetch can
// request thousands of those, so neighbors share a read, and each read needs room in the read cache
// while it runs. It returns nil if the load is not admitted.
func (d *Directory) loadJournalRange(at journal.Location, bytes uint32, priority LoadPriority) *task.Pending[task.Done] {
	c, done := &d.readCache, task.NewPending[task.Done](d.env.Loop)
	// The upper bound lets a small cache admit several loads.
	reserved := min(max(int(bytes), journal.ReadAheadBytes), c.hardLimit/int(LoadRequired))
	if priority != LoadRequired {
		if d.journal.IsInMemory(at, bytes) {
			return task.Completed(d.env.Loop, task.Done{}, nil)
		}
		if i := slices.IndexFunc(c.journalLoads, func(u journalLoad) bool { return u.covers(at, bytes) }); i >= 0 {
			// An error may concern another batch, so the reader just retries.
			c.journalLoads[i].done.Then(func(task.Done, error) { done.Complete(task.Done{}, nil) })
			return done
		}
		if !c.hasRoom(reserved, priority) {
			return nil
		}
	}
	c.reservedBytes += reserved
	c.journalLoads = append(c.journalLoads, journalLoad{at, done})
	d.journal.Load(at, bytes).Then(func(_ task.Done, err error) {
		c.reservedBytes -= reserved
		c.journalLoads = slices.DeleteFunc(c.journalLoads, func(u journalLoad) bool { return u.done == done })
		done.Complete(task.Done{}, loadError(err))
	})
	return done
}
