package storage

import (
	"time"

	"barnabas/core/assert"
	"barnabas/core/internal/ioclass"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/task"
)

// A normal append is written twice: to the journal, and later, in the background, to its segment
// file. On a saturated disk that halves throughput. Large appends then bypass the journal and are
// written once:
//
//	append    the batch gets its offset and is copied to memory that mirrors its place in the file
//	prepare   the log's earlier batches are written back and synced, as for a checkpoint
//	write     one synced write puts the batches in the file (large_append_write.go)
//	journal   a Filed entry records that the file has them (large_append_entry_filed.go)
//
// The batches are acknowledged when the commit with that entry is. The entry describes only durable
// data, so recovery trusts it and opens no file. Under durability=replicated the write goes to the
// page cache, and the file is synced later (large_append_entry_written.go).
//
// Until it has an entry, a batch is pending. Before anything else is journaled for the log, its
// pending batches are journaled as normal appends, for which the journal has reserved space. The
// journal therefore has all changes of a log in order (rule S7), and truncations, epoch changes,
// checkpoints and a full disk need no special handling.

// The disk counts as busy once the unwritten bytes of all logs reach busyFactor times
// Options.LargeAppendBytes, and until they have stayed below stillBusyFactor times that size for
// busyHoldTime. By default these thresholds are 2 MiB and 512 KiB. A request has at most 1 MiB, so
// a producer that sends one at a time uses the journal, which has lower latency. The hold time is
// needed because, when several producers wait for the same commits, a busy disk briefly has nothing
// to write.
const (
	busyFactor      = 32
	stillBusyFactor = 8
	busyHoldTime    = 200 * time.Millisecond
)

// busyLagDivisor defines a second sign of a busy disk: a writeback lag of 1/busyLagDivisor of the
// arena. It is needed under durability=replicated, where commits go to the page cache and never
// queue up.
const busyLagDivisor = 4

// largeAppender writes and verifies the appends of a log that bypass the journal.
//
// Invariant: the pending groups are contiguous, end at the log end offset, and are in no journal
// entry yet. They are journaled before any other entry of the log (see journalPending).
type largeAppender struct {
	log *Log

	pending    []*appendGroup // oldest first
	queued     bool           // the log is in largeAppendWriter.queue
	writing    bool           // a writer task is working on the pending groups
	syncQueued bool           // the log is in largeAppendWriter.syncQueue
	verifying  bool           // recovery is verifying batches that exist only in the segment files

	isCatchUp bool // the last append had the class ioclass.CatchUp

	usedPageCache bool // a segment file was written through the page cache since the last direct write

	heat *logHeat // nil until the log has been hot, or may become steady
}

// appendGroup is a sequence of pending batches that go to the segment file in one write.
type appendGroup struct {
	base, end     record.Offset
	startsSegment bool
	memory        journal.Pin
	startedAt     task.Instant
	batches       int
	bytes         int
	isCatchUp     bool // no acknowledgement waits for it, so it is background work
	writing       bool // the write has begun, so new batches join the next group
}

// appendBatch appends a batch and returns the stored copy, which the caller may patch during this
// step. arrivingBytes is the size of this batch plus those that arrive with it.
func (l *Log) appendBatch(p []byte, h *record.Header, arrivingBytes int) []byte {
	if !l.canFollow(h.BaseOffset, h.EndOffset()) {
		assert.Failf("%s: a batch continues the log: got [%d, %d), want base offset %d",
			l.Name, h.BaseOffset, h.EndOffset(), l.End())
	}
	l.large.isCatchUp = ioclass.Of(l.directory.env.Loop) == ioclass.CatchUp
	l.directory.recordLoad(len(p), 0)
	if arrivingBytes < l.directory.options.LargeAppendBytes {
		l.large.measureRate(len(p), arrivingBytes)
	}
	if l.large.shouldBypassJournal(h, arrivingBytes) {
		return l.large.buffer(p, h, arrivingBytes)
	}
	at, memory := l.rollAndJournal(p, h)
	l.addJournaled(newBatchInfo(p, h, at))
	l.directory.trackAdvance(l)
	return memory
}

// shouldBypassJournal reports whether a batch is written to the segment file instead of the
// journal.
func (la *largeAppender) shouldBypassJournal(h *record.Header, arrivingBytes int) bool {
	l, d := la.log, la.log.directory
	switch {
	case d.backpressure.shortage != nil || h.BaseOffset != l.End() || !d.hasRoomForPending(h.Length):
		return false
	case len(la.pending) > 0: // the batch must not overtake the pending batches
		return true
	case d.options.LargeAppendBytes == 0 || l.alwaysSync || l.txnSync.bypassesCache || l.isCoordinator:
		return false
	case arrivingBytes < d.options.LargeAppendBytes:
		la.warmUp()
	}
	if arrivingBytes < la.threshold() && !la.heat.isHot() {
		return false
	}
	// If acknowledgements wait only for the page cache, bypassing always pays, because the write to
	// the file returns immediately. A catch-up would make the commits of all other logs larger.
	pays := d.acksFromPageCache() || la.isCatchUp || la.heat.isHot() || d.isDiskBusy() ||
		d.env.Probe.Chance(simhook.BuggifyDirectWrite)
	return pays && la.canBypassJournal() && d.enableLargeAppendFormat()
}

// canBypassJournal reports whether the segment file may be written before the journal records the
// write.
func (la *largeAppender) canBypassJournal() bool {
	l := la.log
	return l.writeback.canWrite() && l.lastBlock.AllowsLargeAppend() &&
		l.directory.backpressure.shortage == nil && !l.syncer.hasDeferredWrites()
}

// isDiskBusy reports whether writes arrive faster than the disk completes them.
func (d *Directory) isDiskBusy() bool {
	waits := (d.journal.UnwrittenBytes() + d.large.awaitedBytes()) / d.options.LargeAppendBytes
	now := d.env.Loop.Now()
	if waits >= busyFactor || busyLagDivisor*d.writeback.lagBytes >= d.options.Journal.ArenaBytesMax ||
		now < d.large.busyUntil && waits >= stillBusyFactor {
		d.large.busyUntil = now.Add(busyHoldTime)
	}
	return now < d.large.busyUntil
}

// hasRoomForPending reports whether that many more bytes may be pending. On a full disk, all pending
// batches have to fit into the two segments that the journal has in advance, beside control entries.
// Producers wait sooner, but followers never do.
func (d *Directory) hasRoomForPending(bytes int) bool {
	return d.large.pendingBytes == 0 || 2*(d.large.pendingBytes+bytes) <= 3*d.options.Journal.SegmentBytes
}

// maxPendingBytes returns the limit on pending bytes at which producers must wait.
func (d *Directory) maxPendingBytes() int {
	return min(d.knobs.largePendingBytes, d.options.Journal.SegmentBytes/2)
}

// enableLargeAppendFormat reports whether the journal accepts the entries for large appends. If
// not, it requests a checkpoint that allows them.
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

// buffer appends a batch that bypasses the journal, and returns the stored copy. See
// appendBatch for the arguments.
func (la *largeAppender) buffer(p []byte, h *record.Header, arrivingBytes int) []byte {
	l, d := la.log, la.log.directory
	startsSegment := l.shouldRoll(h)
	if startsSegment {
		l.roll(h.BaseOffset)
	}
	g := la.groupFor(h.BaseOffset, startsSegment, len(p), arrivingBytes)
	at, memory := g.memory.Put(p)
	b := newBatchInfo(p, h, at)
	b.crc = h.CRC
	l.addBatch(b)
	g.end, g.batches, g.bytes = l.End(), g.batches+1, g.bytes+len(p)
	d.large.addPending(g, len(p))
	d.journal.Reserve(len(p))
	if !la.queued {
		la.queued = true
		d.large.queue = append(d.large.queue, l)
	}
	if la.pending[0] == g && g.batches == 1 { // no writer is working on this log yet
		d.wakeLargeAppendWriters()
	}
	return memory
}

// groupFor returns the group for a batch of the given size, starting a new one if needed.
func (la *largeAppender) groupFor(base record.Offset, startsSegment bool, bytes, arrivingBytes int) *appendGroup {
	l := la.log
	size := max(bytes, min(arrivingBytes, l.directory.knobs.largeWriteBytes))
	if n := len(la.pending); n > 0 {
		last := la.pending[n-1]
		isCompatible := !startsSegment && last.isCatchUp == la.isCatchUp
		if isCompatible && !last.writing && last.batches < l.directory.knobs.largeWriteBatches &&
			last.memory.Available() >= bytes {
			return last
		}
		// batches arrive faster than single writes complete, so grow the groups
		size = max(size, min(2*last.bytes, l.directory.knobs.largeWriteBytes))
	}
	if la.heat.isHot() {
		size = max(bytes, min(max(arrivingBytes, la.heat.groupCapacity()), l.directory.knobs.largeWriteBytes))
	}
	g := &appendGroup{
		base: base, startsSegment: startsSegment, startedAt: l.directory.env.Loop.Now(), isCatchUp: la.isCatchUp,
		memory: l.directory.journal.AllocateExternal(l.segments[len(l.segments)-1].size, size),
	}
	la.pending = append(la.pending, g)
	return g
}

// journaledEnd returns the end offset of the batches that journal entries cover.
func (la *largeAppender) journaledEnd() record.Offset {
	if len(la.pending) > 0 {
		return la.pending[0].base
	}
	return la.log.End()
}

// journalPending journals all pending batches as normal appends. If a group is being written, that
// write then serves as its writeback.
func (la *largeAppender) journalPending() {
	l, groups := la.log, la.pending
	if len(groups) == 0 {
		return
	}
	la.pending = nil
	i := l.tail.search(groups[0].base)
	for _, g := range groups {
		for startsSegment := g.startsSegment; i < len(l.tail) && l.tail[i].base < g.end; i++ {
			la.journalPendingBatch(&l.tail[i], g, startsSegment)
			startsSegment = false
		}
		la.releaseGroup(g)
	}
	l.directory.env.Probe.Hit(simhook.ProbeLargeAppendsJournaled)
}

func (la *largeAppender) journalPendingBatch(b *batchInfo, g *appendGroup, startsSegment bool) {
	l := la.log
	p, err := g.memory.Batch(b.location, b.bytes)
	if err != nil {
		panic(err) // the memory was never read from disk, so it is not verified
	}
	h, err := record.ParseHeader(p)
	if err != nil {
		panic(err)
	}
	b.location, _ = l.journalBatch(p, &h, startsSegment, b.position)
	l.directory.trackAdvanceTo(l, b.end)
	l.directory.addBacklog(l, int(b.bytes))
}

// releaseGroup releases the accounting and memory of a group that is no longer pending.
func (la *largeAppender) releaseGroup(g *appendGroup) {
	d := la.log.directory
	d.large.addPending(g, -g.bytes)
	d.journal.Reserve(-g.bytes)
	if !g.writing { // otherwise the writer releases it
		g.memory.Release()
	}
}

// prepareTruncation journals the pending batches, even those from the cutoff on: one may start the
// segment to which replay must apply the truncation's file position.
func (la *largeAppender) prepareTruncation(cutoff record.Offset) {
	if mutant.On(mutant.CutWithoutEntering) {
		la.truncatePending(cutoff)
		return
	}
	la.journalPending()
}

// truncatePending discards the pending groups that begin at or after cutoff.
func (la *largeAppender) truncatePending(cutoff record.Offset) {
	n := len(la.pending)
	for ; n > 0 && la.pending[n-1].base >= cutoff; n-- {
		la.releaseGroup(la.pending[n-1])
	}
	la.pending = la.pending[:n]
}
