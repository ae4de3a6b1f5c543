package storage

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/journal"
)

// Small appends go to the journal, and to their log's file later: every byte is written twice, and nobody waits for the second time. When the
// disk has more to write than it can, that halves what it takes in. So large appends then go to their file first, and are written once:
//
//	append    a batch gets its offset, and is copied into memory that is laid out as its file will be
//	prepare   what the journal has of the log before is filled and synced, as for a checkpoint
//	write     the file gets the batches in one synced write (large_append_write.go)
//	tell      an entry of the journal says that the file has them (large_append_entry_filed.go)
//
// They count when the commit with that entry does. An entry names only what is durable, so a start takes its word and opens no file. Under
// durability=replicated the write goes to the system's memory, and files are synced later (large_append_entry_written.go).
//
// Until then a batch is pending: no entry has it. Whatever else is journalled for its log first has what is pending enter the journal,
// as appends like any others. So the journal knows the order of all that happens to a log (rule S7), and no cut, epoch, checkpoint or full
// disk needs care of its own. Room in the journal is reserved for that.

// Large appends go to their file first when so many times the size that makes them large waits to be written, of everything, and until it has
// been less than the second for a while: 2 MiB and 512 KiB by default. One request has at most 1 MiB, so a producer that sends one at a time
// goes by way of the journal, which answers sooner. Where several wait for the same commits, there is nothing to write at times, though the
// disk is busy.
const (
	busyFactor      = 32
	stillBusyFactor = 8
	busyHoldTime    = 200 * time.Millisecond
)

// busyLagDivisor is the part of the arena that logs lack when the disk is busy although commits wait for nothing: under durability=replicated they
// are written to the system's memory. Up to there, who fills logs leaves the device to others now and then (pace).
const busyLagDivisor = 4

// largeAppendState tracks the appends of a log that bypass the journal.
//
// Invariant: the pending groups are contiguous, end at the log end offset, and are in no journal
// entry yet. They are journaled before any other entry of the log (see journalPending).
type largeAppendState struct {
	pending    []*appendGroup // oldest first
	queued     bool           // the log is in largeAppendWriter.queue
	writing    bool           // a writer task is working on the pending groups
	syncQueued bool           // the log is in largeAppendWriter.syncQueue
	verifying  bool           // recovery is verifying batches that exist only in the segment files
}

// appendGroup is what goes to a file in one write.
type appendGroup struct {
	base, end     record.Offset
	startsSegment bool // a segment
	memory        journal.Pin
	batches       int
	bytes         int
	writing       bool // what comes now is in the next one
}

// appendBatch makes a batch the log's last one, and returns the copy that is kept of it, which may be patched in this step. arriving is how many
// bytes of the log come together, this batch first.
func (l *Log) appendBatch(p []byte, h *record.Header, arrivingBytes int) []byte {
	if l.shouldBypassJournal(h, arrivingBytes) {
		return l.bufferLargeAppend(p, h, arrivingBytes)
	}
	at, memory := l.rollAndJournal(p, h)
	l.addJournaled(newBatchInfo(p, h, at))
	l.directory.trackAdvance(l)
	return memory
}

// shouldBypassJournal says whether a batch goes to the log's file before the journal hears of it.
func (l *Log) shouldBypassJournal(h *record.Header, arrivingBytes int) bool {
	d := l.directory
	switch {
	case d.backpressure.shortage != nil || h.BaseOffset != l.end:
		return false
	case len(l.large.pending) > 0: // it can't come before them
		return true
	case d.options.LargeAppendBytes == 0 || arrivingBytes < d.options.LargeAppendBytes || l.alwaysSync || l.txnSync.bypassesCache ||
		isCoordinatorLog(l.Name):
		return false
	}
	// Where acknowledgements wait for the system's memory alone, that takes the file's part at once.
	return (d.acksFromPageCache() || d.isDiskBusy() || d.env.Probe.Chance(env.BuggifyDirectWrite)) &&
		l.canBypassJournal() && d.enableLargeAppendFormat()
}

// canBypassJournal says whether the log's file may be written before the journal knows what.
func (l *Log) canBypassJournal() bool {
	return l.canWriteBack() && !l.lastBlock.blocksWriteback && !l.lastBlock.blocksLargeAppends &&
		l.directory.backpressure.shortage == nil
}

// isDiskBusy says whether the disk has more to write than it can.
func (d *Directory) isDiskBusy() bool {
	waits := (d.journal.UnwrittenBytes() + d.large.pendingBytes) / d.options.LargeAppendBytes
	now := d.env.Loop.Now()
	if waits >= busyFactor || busyLagDivisor*d.writeback.lagBytes >= d.options.Journal.ArenaBytesMax ||
		now < d.large.busyUntil && waits >= stillBusyFactor {
		d.large.busyUntil = now.Add(busyHoldTime)
	}
	return now < d.large.busyUntil
}

// maxPendingBytes is how much may be pending before producers wait: one spare segment is kept for a full disk, and has to take it.
func (d *Directory) maxPendingBytes() int {
	return min(d.knobs.largePendingBytes, d.options.Journal.SegmentBytes/2)
}

// enableLargeAppendFormat says whether the journal may hold entries of large appends, and has the next checkpoint allow it.
func (d *Directory) enableLargeAppendFormat() bool {
	if d.journal.Allows(d.largeAppendKind()) {
		return true
	}
	if !d.large.formatRequested {
		d.large.formatRequested, d.checkpointer.dueForLargeAppends = true, true
		d.checkpointer.wake.Raise()
	}
	return false
}

// bufferLargeAppend is store of a batch that goes to its file first.
func (l *Log) bufferLargeAppend(p []byte, h *record.Header, arrivingBytes int) []byte {
	d := l.directory
	startsSegment := l.shouldRoll(h)
	if startsSegment {
		l.roll(h.BaseOffset)
	}
	g := l.groupFor(h.BaseOffset, startsSegment, len(p), arrivingBytes)
	at, memory := g.memory.Put(p)
	b := newBatchInfo(p, h, at)
	if d.acksFromPageCache() {
		b.crc = h.CRC
	}
	l.addBatch(b)
	g.end, g.batches, g.bytes = l.end, g.batches+1, g.bytes+len(p)
	d.large.pendingBytes += len(p)
	d.journal.Reserve(len(p))
	if !l.large.queued {
		l.large.queued = true
		d.large.queue = append(d.large.queue, l)
	}
	if l.large.pending[0] == g && g.batches == 1 { // nobody is under way for the log
		d.wakeLargeAppendWriters()
	}
	return memory
}

// groupFor returns the group that a batch of so many bytes joins.
func (l *Log) groupFor(base record.Offset, startsSegment bool, bytes, arrivingBytes int) *appendGroup {
	size := max(bytes, min(arrivingBytes, l.directory.knobs.largeWriteBytes))
	if n := len(l.large.pending); n > 0 {
		last := l.large.pending[n-1]
		if !startsSegment && !last.writing && last.batches < l.directory.knobs.largeWriteBatches &&
			last.memory.Available() >= bytes {
			return last
		}
		size = max(size, min(2*last.bytes, l.directory.knobs.largeWriteBytes)) // there is more than the disk takes one by one
	}
	g := &appendGroup{
		base: base, startsSegment: startsSegment,
		memory: l.directory.journal.AllocateExternal(l.segments[len(l.segments)-1].size, size),
	}
	l.large.pending = append(l.large.pending, g)
	return g
}

// journaledEnd returns the end of what the journal knows of the log.
func (l *Log) journaledEnd() record.Offset {
	if len(l.large.pending) > 0 {
		return l.large.pending[0].base
	}
	return l.end
}

// journalPending has everything that is pending enter the journal. A group that is being written then ends as what was filled.
func (l *Log) journalPending() {
	groups := l.large.pending
	if len(groups) == 0 {
		return
	}
	l.large.pending = nil
	i := l.tail.search(groups[0].base)
	for _, g := range groups {
		for startsSegment := g.startsSegment; i < len(l.tail) && l.tail[i].base < g.end; i++ {
			l.journalPendingBatch(&l.tail[i], g, startsSegment)
			startsSegment = false
		}
		l.releaseGroup(g)
	}
	l.directory.env.Probe.Sometimes(env.ProbeLargeAppendsJournaled)
}

func (l *Log) journalPendingBatch(b *batchInfo, g *appendGroup, startsSegment bool) {
	p, err := g.memory.Batch(b.location, b.bytes)
	if err != nil {
		panic(err) // it never was on a disk
	}
	h, err := record.ParseHeader(p)
	if err != nil {
		panic(err)
	}
	b.location, _ = l.journalBatch(p, &h, startsSegment, b.position)
	l.directory.trackAdvanceTo(l, b.end)
	l.directory.addBacklog(l, int(b.bytes))
}

// releaseGroup ends that a group is pending.
func (l *Log) releaseGroup(g *appendGroup) {
	d := l.directory
	d.large.pendingBytes -= g.bytes
	d.journal.Reserve(-g.bytes)
	if !g.writing { // who writes it releases it
		g.memory.Release()
	}
}

// truncatePending takes back what is pending from the border on.
func (l *Log) truncatePending(cutoff record.Offset) {
	n := len(l.large.pending)
	for ; n > 0 && l.large.pending[n-1].base >= cutoff; n-- {
		l.releaseGroup(l.large.pending[n-1])
	}
	l.large.pending = l.large.pending[:n]
}
