package storage

import (
	"encoding/binary"
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/storage/journal"
	"barnabas/core/task"
)

// A directory may have 100,000 logs, and one step of the event loop must not process all of them
// (rule T2). Code that visits every log therefore yields at intervals (see logIterator), and
// meanwhile logs may be appended to, truncated, created and deleted.
//
// Checkpoints are encoded that way too, so they are fuzzy: each log is as of the moment at which it
// was encoded, and records that moment. Replay starts where the encoding began, and skips the
// entries that a log's state already includes.
//
// This is correct because no journal entry affects two logs. For each log, the entries up to its
// moment are skipped, and each later entry is replayed once. Entries for the quorum state, the
// broker epoch and the durability config hold the complete value, so the last one wins. Operations
// on the trash are idempotent.
//
// Encoding each log on its first change would give a consistent snapshot. But every function that
// changes a log would have to remember that, and only a crash would reveal one that does not.

// stateSnapshot encodes the state of one checkpoint.
type stateSnapshot struct {
	*logIterator
	now              func() journal.Moment
	chunks           [][]byte
	logCount         uint32
	logCountPosition int          // in the first chunk
	oldestSegment    uint32       // the oldest journal segment with an unsynced batch
	savedBlocks      []logVersion // logs whose last block this checkpoint stores
	metadataLog      *Log         // set if this checkpoint records that its directory exists
	droppedLogs      []LogNumber  // deleted before they were encoded
}

// logVersion identifies a log and its version at the time it was encoded.
type logVersion struct {
	log     *Log
	version uint64
}

// beginSnapshot starts a snapshot for the journal location at which replay will begin.
func (d *Directory) beginSnapshot(now func() journal.Moment, place journal.Location) *stateSnapshot {
	head := d.encodeHeader(d.checkpointer.buffer[:0])
	d.checkpointer.buffer = nil // in use until the checkpoint has been written
	return &stateSnapshot{
		logIterator: d.iterateLogs(nil), now: now, chunks: [][]byte{head},
		logCountPosition: len(head) - 4, oldestSegment: place.Segment,
	}
}

// logDropped records the deletion of a log, if the snapshot has yet to reach it. s may be nil.
func (s *stateSnapshot) logDropped(l *Log) {
	if s != nil && l.Number > s.current && l.Number <= s.last {
		s.droppedLogs = append(s.droppedLogs, l.Number)
	}
}

// snapshotChunkBytes is the approximate size of a chunk of the encoded state.
const snapshotChunkBytes = 64 << 10

// currentChunk returns the chunk to append to.
func (s *stateSnapshot) currentChunk() *[]byte {
	if len(s.chunks[len(s.chunks)-1]) >= snapshotChunkBytes {
		s.chunks = append(s.chunks, make([]byte, 0, snapshotChunkBytes+snapshotChunkBytes/8))
	}
	return &s.chunks[len(s.chunks)-1]
}

// encodeAll encodes the logs and the trash. It yields at intervals unless t is nil.
func (s *stateSnapshot) encodeAll(t *task.Task) {
	s.t = t
	for l := s.next(); l != nil; l = s.next() {
		s.addLog(l)
	}
	// an item that is deleted meanwhile may reappear after a crash, which is harmless
	items := slices.Clone(s.d.trash.items)
	p := s.currentChunk()
	*p = binary.BigEndian.AppendUint32(*p, uint32(len(items)))
	for _, w := range items {
		if s.batches++; s.batches > s.d.knobs.batchesPerStep {
			s.yield()
		}
		p := s.currentChunk()
		*p = w.encode(*p)
	}
	p = s.currentChunk()
	*p = binary.BigEndian.AppendUint32(*p, uint32(len(s.droppedLogs)))
	for _, number := range s.droppedLogs {
		*p = binary.BigEndian.AppendUint64(*p, uint64(number))
	}
	*p = appendMoment(*p, s.now())
	binary.BigEndian.PutUint32(s.chunks[0][s.logCountPosition:], s.logCount)
}

// addLog encodes the current state of a log. It may yield while it encodes the tail, because
// existing tail entries never change.
func (s *stateSnapshot) addLog(l *Log) {
	for !l.advanceAnchor(min(l.writeback.syncedEnd, l.highWatermark), s.d.knobs.batchesPerStep) {
		s.yield()
		if s.d.logs.At(l.Number) != l {
			s.droppedLogs = append(s.droppedLogs, l.Number)
			return
		}
	}
	if mutant.On(mutant.CheckpointWithoutEntering) {
		s.encodeLog(l)
		return
	}
	l.journalPending()
	s.encodeLog(l)
}

// encodeLog appends the state of a log and its tail to the snapshot. Requires: the log has no
// pending large appends.
func (s *stateSnapshot) encodeLog(l *Log) {
	batches := l.tail[l.tail.search(l.anchor.offset):]
	p := s.currentChunk()
	*p = l.encode(*p, s.now(), len(batches))
	s.logCount++
	s.batches += len(l.segments) + len(l.epochs.All()) + len(l.corrupt) + l.anchor.producers.Len() +
		len(l.anchor.producers.Txns.Aborted())
	s.oldestSegment = l.oldestNeededSegment(s.oldestSegment)
	if l.alwaysSync && l.dir.durable {
		s.metadataLog = l
	}
	if l.lastBlock.blocksWriteback && l.lastBlock.synced != nil || l.lastBlock.blocksLargeAppends && l.hasSyncedBlock() {
		s.savedBlocks = append(s.savedBlocks, logVersion{l, l.version})
	}
	for len(batches) > 0 {
		n := min(len(batches), max(s.d.knobs.batchesPerStep/4, 1))
		p := s.currentChunk()
		*p = encodeBatchInfos(*p, batches[:n])
		batches = batches[n:]
		if s.batches += n; len(batches) > 0 && s.batches > s.d.knobs.batchesPerStep {
			s.yield()
		}
	}
}
