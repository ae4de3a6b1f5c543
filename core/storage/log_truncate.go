package storage

import (
	"sort"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage/journal"
)

// Truncate cuts the log so that it ends at the greatest batch border ≤ end that is known without reading files, and returns the
// new end: the very border above what is settled, the start of a segment below. Epochs that start at the end or beyond go too,
// also when no batch does: a leader that was replaced before it wrote anything has such an epoch, and keeping it would make
// every fetch diverge anew.
//
// A cut that takes what compaction went by empties the log, which is then copied anew: the older records are gone already. So does one
// that opens transactions again whose beginnings are forgotten.
func (l *Log) Truncate(end record.Offset) record.Offset {
	if l.truncatesCompacted(end) {
		l.Reset(l.start)
		return l.end
	}
	cutoff, position := l.truncationPoint(min(end, l.end))
	if cutoff < l.anchor.offset && cutoff < l.anchor.producers.Txns.LastCommitEnd() { // nobody remembers where the transactions began that are open there
		l.Reset(l.start)
		return l.end
	}
	l.truncate(cutoff, position)
	// Redo has fewer rows at hand than there were, so the entry says where in its segment's file the log ends.
	l.appendEntry(journal.Entry{Kind: journal.Truncate, Base: int64(position), End: int64(cutoff)})
	l.directory.commits.capAtEnd(l)
	l.setWriteBarrier()
	return l.end
}

// truncationPoint returns the greatest known batch border ≤ end, and its place in the segment that has it.
func (l *Log) truncationPoint(end record.Offset) (record.Offset, uint32) {
	if end >= l.end {
		if n := len(l.segments); n > 0 {
			return l.end, l.segments[n-1].size
		}
		return l.end, 0
	}
	if i := l.tail.search(end); i < len(l.tail) && l.tail[i].base <= end {
		return max(l.tail[i].base, l.start), l.tail[i].position
	}
	if s := l.segments.containing(end); s != nil {
		return max(s.base, l.start), 0
	}
	return l.start, 0
}

// truncate has the log end at the border, which stands at the position of its segment.
func (l *Log) truncate(cutoff record.Offset, position uint32) {
	if s := l.segments.containing(cutoff); cutoff == l.start && cutoff < l.end && s != nil && s.base < cutoff {
		l.reset(cutoff) // the batch that the start lies in goes, and with it the last one
		return
	}
	block := l.truncatedBlock(l.lastBlock.written, l.writeback.fileEnd, cutoff, position)
	syncedBlock := l.truncatedBlock(l.lastBlock.synced, l.writeback.syncedEnd, cutoff, position)
	n := sort.Search(len(l.tail), func(i int) bool { return l.tail[i].end > cutoff })
	l.truncatePending(cutoff)
	l.tail = l.tail[:n:n] // who writes rows to a checkpoint keeps those that go
	l.truncateSegments(cutoff, position)
	l.end = cutoff
	l.durableEnd, l.highWatermark = min(l.durableEnd, cutoff), min(l.highWatermark, cutoff)
	l.epochs.TruncateEnd(cutoff)
	l.corrupt.truncate(cutoff)
	if cutoff < l.writeback.fileEnd {
		l.directory.env.Probe.Sometimes(env.ProbeTruncatedBelowFileEnd)
		l.writeback.fileEnd, l.lastBlock.written = cutoff, block
	}
	truncatesSynced := cutoff < l.writeback.syncedEnd
	if mutant.On(mutant.TruncateKeepsSynced) {
		truncatesSynced = false
	}
	if truncatesSynced {
		l.writeback.syncedEnd, l.lastBlock.synced = cutoff, syncedBlock
		l.lastBlock.blocksWriteback = int(position%env.BlockBytes) != len(syncedBlock)
		l.lastBlock.blocksLargeAppends = l.lastBlock.blocksLargeAppends || l.lastBlock.blocksWriteback
	}
	if cutoff < l.anchor.offset {
		l.anchor.offset = cutoff
		l.anchor.producers.Truncate(cutoff)
	}
	l.rebuildProducers()
	l.recountBacklog()
	l.invalidate()
}

// rebuildProducers makes the producers what they are at the log's end.
func (l *Log) rebuildProducers() {
	l.producers = l.anchor.producers.Clone()
	for i := l.tail.search(l.anchor.offset); i < len(l.tail); i++ {
		if b := &l.tail[i]; b.base >= l.anchor.offset {
			l.producers.Apply(b.producerBatch())
		}
	}
}

// truncateSegments takes the segments beyond the border away and shortens the one it falls into, which takes appends again.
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
		s.truncate(cutoff, position)
		l.truncateIndex(s)
	}
	for i := range l.tail {
		if b := &l.tail[i]; b.base >= s.base && b.maxTimestamp > s.maxTimestamp && !b.lost {
			s.maxTimestamp, s.maxTimestampOffset = b.maxTimestamp, b.end-1
		}
	}
}

// truncate shortens the segment. What is known of its timestamps is that of its saved part; the log adds the rest.
func (s *logSegment) truncate(cutoff record.Offset, position uint32) {
	s.end, s.size = max(cutoff, s.base), position
	if s.syncedMaxTimestampOffset >= s.end { // what is left has no greater one, and nobody knows which it is
		s.syncedMaxTimestampOffset = s.base - 1
	}
	s.maxTimestamp, s.maxTimestampOffset = s.syncedMaxTimestamp, s.syncedMaxTimestampOffset
	if position == 0 {
		s.end = s.base
		s.firstTimestamp, s.maxTimestamp, s.syncedMaxTimestamp = -1, -1, -1
	}
	s.sealed, s.indexSums = false, indexSums{}
}

// truncateIndex shortens the segment's index, or forgets it when the batches that it must see again are not at hand.
func (l *Log) truncateIndex(s *logSegment) {
	if s.size == 0 {
		s.index = newIndex(s.base, &l.config)
	}
	if s.index == nil || s.size == 0 {
		return
	}
	s.index.Truncate(s.end)
	i := sort.Search(len(l.tail), func(i int) bool { return l.tail[i].base >= s.base })
	if i == len(l.tail) || l.tail[i].position > s.index.Resume() {
		s.index = nil
		return
	}
	for ; i < len(l.tail); i++ {
		if b := &l.tail[i]; !b.lost {
			s.index.Append(b.end-1, b.position, b.maxTimestamp)
		}
	}
}

// setWriteBarrier lets no file of the log be written before the last entry is durable (rule J10).
func (l *Log) setWriteBarrier() {
	l.writeback.barrier = l.directory.journal.LastSequence()
	l.directory.assignTrashSequence(l)
}
