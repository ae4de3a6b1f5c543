package storage

import (
	"errors"
	"math/bits"
	"slices"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/task"
)

// Compaction writes new segments before it frees the old ones. A file of zeros reserves the space
// that it needs for that on a full disk (rule A9). Nothing depends on the file's contents.

const (
	reserveFile = "compaction-reserve"

	// The reserve is a power of two, and at most a quarter of the closed segments of compacted logs.
	reserveDivisor  = 4
	minReserveBytes = 256 << 10
	maxReserveBytes = 64 << 20
)

// compactionReserve is the state of reserveFile. Only the compaction task changes it.
type compactionReserve struct {
	bytes int64 // the file has at least this size
	// isInUse means that compaction has the space. For writeback and the journal the disk stays
	// full, because they would take it at once.
	isInUse bool
}

// reserveBytesFor returns the size of the reserve for closed segments of this total size.
func reserveBytesFor(closedBytes int64) int64 {
	bytes := min(closedBytes/reserveDivisor, maxReserveBytes)
	if bytes < minReserveBytes {
		return 0
	}
	return 1 << (bits.Len64(uint64(bytes)) - 1)
}

// growReserve extends the reserve toward the given size. After an error the next call continues.
func (d *Directory) growReserve(t *task.Task, want int64) {
	r := &d.compactor.reserve
	if r.bytes >= want {
		return
	}
	file, err := d.env.Disk.Open(d.options.Dir+"/"+reserveFile, env.OpenCreate).Wait(t)
	if err != nil {
		return
	}
	defer file.Close()
	zeros := d.env.Disk.Buffer(minReserveBytes)
	defer d.env.Disk.FreeBuffer(zeros)
	clear(zeros)
	size, err := file.Size().Wait(t)
	for size -= size % minReserveBytes; err == nil; size += minReserveBytes {
		r.bytes = size
		if size >= want || d.journal.Failure() != nil {
			return
		}
		_, err = file.WriteAt(zeros[:minReserveBytes], size).Wait(t)
	}
}

// compactWithReserve compacts logs in the space of the reserve until one has freed some, and
// restores the reserve.
func (d *Directory) compactWithReserve(t *task.Task) {
	if mutant.On(mutant.CompactionNeedsSpace) {
		return
	}
	r, path := &d.compactor.reserve, d.options.Dir+"/"+reserveFile
	size, err := fileSize(t, d.env.Disk, path)
	if err != nil || size == 0 {
		return
	}
	*r = compactionReserve{isInUse: true}
	defer func() { r.isInUse = false }()
	defer d.journal.WithholdSpace()()
	if err := d.removeFile(t, removal.Derived, path, neverAbort); err != nil {
		return
	}
	// A checkpoint seals the closed segments. It has ended when the next begins, even if it fails.
	c, begun := &d.checkpointer, d.checkpointer.begun
	c.forced = true
	c.wake.Raise()
	d.awaitBriefly(t, func() bool { return c.completed > begun || c.begun > begun+1 })
	var due []*Log
	d.forEachLog(t, func(l *Log) {
		if _, isDue := l.compaction.dirtyRatio(int64(d.env.Clock.Wall()), true); isDue {
			due = append(due, l)
		}
	})
	for i, hasReplaced := 0, false; i < len(due) && !hasReplaced; i++ {
		hasReplaced = d.compactInRounds(t, due[i])
	}
	d.growReserve(t, size)
}

// compactInRounds repeats a pass for as long as it lacks space and frees some. It reports whether it
// has replaced any segment.
func (d *Directory) compactInRounds(t *task.Task, l *Log) (hasReplaced bool) {
	for isDue := true; isDue && !d.isDone(); {
		swaps := l.compaction.swaps
		err := d.compactLog(t, l)
		if l.compaction.swaps == swaps {
			break
		}
		hasReplaced, isDue = true, errors.Is(err, env.ErrNoSpace)
		d.deleteReplacedNow(t, l)
	}
	return hasReplaced
}

// deleteReplacedNow waits a limited time for the deletion of the log's trash.
func (d *Directory) deleteReplacedNow(t *task.Task, l *Log) {
	d.expediteCompactedTrash()
	isOfLog := func(w *trashItem) bool { return w.log == l.Number }
	d.awaitBriefly(t, func() bool { return !slices.ContainsFunc(d.trash.items, isOfLog) })
}

// expediteCompactedTrash exempts the trash of compacted logs from file.delete.delay.ms.
func (d *Directory) expediteCompactedTrash() {
	for _, w := range d.trash.items {
		if l := d.logs.At(w.log); l != nil && l.config.Compact {
			w.delay, w.due = 0, 0
			d.trash.wake.Raise()
		}
	}
}

// awaitBriefly polls a condition for a limited time, because writeback waits meanwhile.
func (d *Directory) awaitBriefly(t *task.Task, condition func() bool) {
	deadline := t.Loop().Now().Add(repairWaitMax)
	for !condition() && !d.isDone() && t.Loop().Now() < deadline {
		t.Sleep(t.Loop().Now().Add(busyDirDelay))
	}
}
