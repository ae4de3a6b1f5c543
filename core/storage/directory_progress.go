package storage

import (
	"barnabas/core/internal/health"
	"barnabas/core/storage/internal/journal"
)

// Progress samples the writes that acknowledgements wait for. Background syncs do not count, because
// they can take long on a healthy disk. Neither does a wait for free space. isReading reports whether
// records are being loaded from the disk.
func (d *Directory) Progress() (writes health.Progress, isReading bool) {
	switch {
	case d.journal.Starved() || d.backpressure.shortage != nil:
	case len(d.commits.inFlight) > 0:
		// An earlier commit that nothing waits for may hang too, so a new commit alone is no progress.
		writes = health.Progress{Position: min(d.commits.inFlight[0].sequence, d.journal.Marks().Written+1), IsWaiting: true}
	case d.large.pendingBytes > 0 || len(d.backpressure.waiters) > 0:
		// The position is that of the next commit, so that the stall continues if that commit hangs too.
		writes = health.Progress{Position: d.journal.Marks().Written + 1, IsWaiting: true}
	}
	writes.Position += d.journal.Marks().Durable // the commit may wait behind one that nothing else waits for
	return writes, d.readCache.running > 0
}

// ProbeDisk syncs a journal entry that changes nothing, so that Progress tests a disk without other
// writes. It does nothing while a commit is in flight, or the journal is short of space.
func (d *Directory) ProbeDisk() {
	if len(d.commits.inFlight) == 0 && !d.stopping && !d.IsFull() && d.journal.CheckCapacity(0) == nil {
		d.appendControl(journal.Entry{Kind: journal.DurabilityMode, Base: int64(d.options.Durability)}, func() {})
	}
}
