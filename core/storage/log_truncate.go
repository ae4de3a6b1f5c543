package storage

import (
	"math"
	"sort"

	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/task"
)

// truncation is the extent of a truncation.
type truncation struct {
	cutoff   record.Offset // the first offset that is removed
	position uint32        // of the cutoff in its segment file
	clears   bool          // the log restarts at its log start offset
}

// TryTruncate truncates the log to the greatest batch boundary ≤ end, or restarts it at end if that
// is below its start, and returns nil. But if the records are not set aside yet, it changes nothing
// and returns the result of SetAside (rule S26).
//
// Leader epochs that start at or after the new end are removed even if no batch is. A leader that
// was replaced before it wrote anything has such an epoch, and keeping it would make every fetch
// diverge again.
//
// Truncating records that compaction relied on empties the log, which is then replicated from
// scratch, because the records they superseded are already gone. So does a truncation that would
// reopen transactions whose first offsets are no longer known, or one into the remote records.
func (l *Log) TryTruncate(end record.Offset) *task.Pending[task.Done] {
	if copying := l.SetAside(end); copying != nil {
		return copying
	}
	if end < l.Start() {
		l.restart(bySetAside, end, -1)
		return nil
	}
	plan := l.planner().planTruncation(end) // removes no record, unless there is a copy
	if l.hasCurrentCopy() && l.setAside.requested == end {
		plan = *l.setAside.copied
	}
	if !plan.clears && plan.cutoff == end {
		l.progress.keepCaughtUpEpoch(end)
	}
	l.applyTruncation(bySetAside, plan)
	return nil
}

// Truncate is TryTruncate for records whose loss the caller accepts, and returns the new log end
// offset. It keeps no copy and reads no file, so below the tail it truncates to the start of a segment.
func (l *Log) Truncate(end record.Offset) record.Offset {
	l.applyTruncation(byAcceptedLoss, l.planner().planTruncation(end))
	return l.End()
}

func (l *Log) applyTruncation(a authority, x truncation) {
	if x.clears {
		l.restart(a, l.planner().clearedStart(), -1)
		return
	}
	l.guardRemoval(a, x.cutoff, l.End())
	l.large.prepareTruncation(x.cutoff)
	l.truncate(x.cutoff, x.position)
	// Replay has a shorter tail than the running log, so the entry records the file position of the
	// new end.
	l.appendEntry(journal.Entry{Kind: journal.Truncate, Base: int64(x.position), End: int64(x.cutoff)})
	l.directory.commits.capAtEnd(l)
	l.writeback.setBarrier()
}

// truncationPlanner finds the extent of a truncation, without applying it.
type truncationPlanner struct{ log *Log }

func (l *Log) planner() truncationPlanner { return truncationPlanner{l} }

// clearedStart returns where a log restarts to be replicated again. Restarting at the local start
// offset would give up the remote records, and forget their leader epochs and producers.
func (tp truncationPlanner) clearedStart() record.Offset {
	if mutant.On(mutant.ResetAtLocalStart) {
		return tp.log.LocalStart()
	}
	return tp.log.Start()
}

// planTruncation returns the truncation to end that needs no read.
func (tp truncationPlanner) planTruncation(end record.Offset) truncation {
	cutoff, position := tp.truncationPoint(min(end, tp.log.End()))
	return tp.truncationAt(end, cutoff, position)
}

// truncationAt returns the truncation to end, given the batch boundary at or before it.
func (tp truncationPlanner) truncationAt(end, cutoff record.Offset, position uint32) truncation {
	l := tp.log
	reopensTransactions := cutoff < l.offsets.Anchor() && cutoff < l.producers.AnchorTxns.LastCommitEnd()
	truncatesCompacted := l.compaction.truncatesCompacted(end) || cutoff < l.End() && l.compaction.truncatesCompacted(cutoff)
	if truncatesCompacted || l.HasRemote() && end < l.LocalStart() || reopensTransactions {
		return truncation{cutoff: l.LocalStart(), clears: true}
	}
	return truncation{cutoff: cutoff, position: position}
}

// planExactTruncation is planTruncation, but reads the segment if the tail lacks the boundary. In a
// corrupt range, that is the end of the last intact batch. Errors: errStale, I/O errors.
func (tp truncationPlanner) planExactTruncation(t *task.Task, end record.Offset) (truncation, error) {
	l, s := tp.log, tp.log.segments.containing(end)
	if s == nil || end <= l.LocalStart() || end >= l.tailStart() {
		return tp.planTruncation(end), nil
	}
	cutoff, position := s.base, uint32(0)
	sc := &scanner{guard: l.guard(), segment: s, readSize: l.scanBytes(), nextOffset: s.base, isFinal: true}
	err := sc.scan(t, func(h *record.Header, _ []byte) bool {
		if h.EndOffset() <= end {
			cutoff, position = h.EndOffset(), sc.position+uint32(h.Length)
		} else if h.BaseOffset <= end && l.corrupt.At(cutoff) != nil {
			cutoff, position = h.BaseOffset, sc.position
		}
		return h.EndOffset() < end
	}, nil)
	return tp.truncationAt(end, max(cutoff, l.LocalStart()), position), err
}

// truncationPoint returns the greatest known batch boundary ≤ end and its position in its segment
// file.
func (tp truncationPlanner) truncationPoint(end record.Offset) (record.Offset, uint32) {
	l := tp.log
	if end >= l.End() {
		if n := len(l.segments); n > 0 {
			return l.End(), l.segments[n-1].size
		}
		return l.End(), 0
	}
	if i := l.tail.search(end); i < len(l.tail) && l.tail[i].base <= end {
		return max(l.tail[i].base, l.LocalStart()), l.tail[i].position
	}
	if s := l.segments.containing(end); s != nil {
		return max(s.base, l.LocalStart()), 0
	}
	return l.LocalStart(), 0
}

// truncate ends the log at a batch boundary, given as an offset and a position in its segment file.
// Requires: no large append is pending.
func (l *Log) truncate(cutoff record.Offset, position uint32) {
	if s := l.segments.containing(cutoff); cutoff == l.LocalStart() && cutoff < l.End() && s != nil && s.base < cutoff {
		l.reset(cutoff) // the batch that contains the log start offset is removed, so the log is empty
		return
	}
	// The CRC and the block positions come from the tail and the segments, so they are taken before
	// those shrink.
	l.progress.lastCRC = logMatcher{l}.crcBefore(cutoff)
	writtenBytes := l.writeback.bytesKeptOfBlock(l.lastBlock.Written(), l.offsets.FileEnd(), cutoff, position)
	syncedBytes := l.writeback.bytesKeptOfBlock(l.lastBlock.Synced(), l.offsets.SyncedEnd(), cutoff, position)
	n := sort.Search(len(l.tail), func(i int) bool { return l.tail[i].end > cutoff })
	l.tail = l.tail[:n:n] // force a copy on append: a checkpoint in progress may still use the removed batches
	// The segment's index and max timestamp are rebuilt from the tail, which must already be truncated.
	l.truncateSegments(cutoff, position)
	// No file changes here. Until the truncation's entry is durable, recovery needs the removed batches,
	// so the caller blocks writeback (rule J10).
	before := l.offsets
	l.offsets.Truncate(cutoff)
	if mutant.On(mutant.TruncatedOffsetDurable) {
		l.offsets.MarkDurable(0, cutoff+1)
	}
	l.progress.truncate(cutoff)
	l.epochs.TruncateEnd(cutoff)
	l.corrupt = l.corrupt.Without(cutoff, math.MaxInt64)
	if cutoff < before.FileEnd() {
		l.directory.env.Probe.Hit(simhook.ProbeTruncatedBelowFileEnd)
		l.lastBlock.TruncateWritten(writtenBytes)
	}
	truncatesSynced := cutoff < before.SyncedEnd()
	if mutant.On(mutant.TruncateKeepsSynced) {
		truncatesSynced = false
		l.offsets.MarkSynced(before.SyncedEnd())
	}
	if truncatesSynced { // the journal may no longer have the block in which the log now ends
		l.lastBlock.TruncateSynced(syncedBytes, position)
	}
	// Producer state is rebuilt from the anchor on, so the anchor must forget the removed batches first.
	// Otherwise their retries would be acknowledged without being stored.
	if cutoff < before.Anchor() {
		l.producers.TruncateAnchor(cutoff)
	}
	l.rebuildProducers()
	l.writeback.recountBacklog()
	// A write or sync in progress would otherwise advance an end over batches that no longer exist.
	l.invalidate()
}

// rebuildProducers recomputes the producer state at the log end offset.
func (l *Log) rebuildProducers() {
	l.producers.Rewind()
	// The first batch begins below the anchor if the log was restarted inside it.
	for i := l.tail.search(l.offsets.Anchor()); i < len(l.tail); i++ {
		l.producers.Apply(l.tail[i].producerBatch())
	}
	l.producers.Txns.AdvanceStart(l.LocalStart()) // the tail may have deleted abort markers
	l.countProducers()
}

// truncateSegments discards the segments after the cutoff and shortens the one that contains it,
// which becomes the active segment.
func (l *Log) truncateSegments(cutoff record.Offset, position uint32) {
	n := len(l.segments)
	for n > 1 && l.segments[n-1].base > cutoff || n > 1 && l.segments[n-1].base == cutoff && position > 0 {
		n--
		l.discardSegment(l.segments[n])
	}
	l.segments = l.segments[:n]
	if n == 0 {
		return
	}
	s := l.segments[n-1]
	l.bytes -= int64(s.size - min(s.size, position))
	if position < s.size || cutoff < s.end {
		prefix, keepsPrefix := s.indexSums, !s.sealed && cutoff >= l.KnownHighWatermark() // rule J19
		if mutant.On(mutant.IndexPrefixKept) {
			keepsPrefix = !s.sealed
		}
		if s.truncate(cutoff, position); keepsPrefix {
			s.indexSums = prefix
		}
		l.indexer().truncate(s)
		l.checksummer().truncate(s)
	}
	for i := range l.tail {
		if b := &l.tail[i]; b.base >= s.base && b.maxTimestamp > s.maxTimestamp && !b.lost {
			s.maxTimestamp, s.maxTimestampOffset = b.maxTimestamp, b.end-1
		}
	}
}

// truncate shortens the segment. Its max timestamp reverts to that of the synced part; the log then
// reapplies the remaining batches.
func (s *logSegment) truncate(cutoff record.Offset, position uint32) {
	s.end, s.size = max(cutoff, s.base), position
	if s.syncedMaxTimestampOffset >= s.end { // still an upper bound, but the actual maximum is now unknown
		s.syncedMaxTimestampOffset = s.base - 1
	}
	s.maxTimestamp, s.maxTimestampOffset = s.syncedMaxTimestamp, s.syncedMaxTimestampOffset
	if position == 0 {
		s.end = s.base
		s.firstTimestamp, s.maxTimestamp, s.syncedMaxTimestamp = -1, -1, -1
	}
	s.sealed, s.mustRoll, s.indexSums = false, false, indexSums{}
}

// truncate shortens the segment's index, or drops it if the truncation reaches its sample or the
// batches needed to restore its state are not in the tail.
func (ix logIndexer) truncate(s *logSegment) {
	l := ix.log
	if s.size == 0 {
		s.index = newIndex(s.base, &l.config)
	}
	if s.index == nil || s.size == 0 {
		return
	}
	isUsable := s.index.truncate(s.end)
	i := sort.Search(len(l.tail), func(i int) bool { return l.tail[i].base >= s.base })
	if !isUsable || i == len(l.tail) || l.tail[i].position > s.index.Resume() {
		s.index = nil
		return
	}
	for ; i < len(l.tail); i++ {
		if b := &l.tail[i]; !b.lost {
			ix.addStored(s.index, b.end-1, b.position, b.maxTimestamp)
		}
	}
}

// setBarrier blocks writes to the log's files until the latest journal entry is durable (rule
// J10).
func (wb *logWriteback) setBarrier() {
	l := wb.log
	wb.barrier = l.directory.journal.LastSequence()
	l.directory.assignTrashSequence(l)
}
