package storage

import (
	"encoding/binary"
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/journal"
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
// Encoding each log just before its first change would give a consistent snapshot. But every change
// would have to be announced in advance, and only a crash would reveal one that is not.

// stateEncoding is the form of one checkpoint's state.
type stateEncoding struct {
	packed    bool // version 5
	increment bool // only the changes; implies packed
}

// stateSnapshot encodes the state of one checkpoint.
type stateSnapshot struct {
	*logIterator
	stateEncoding
	now              func() journal.Moment
	chunks           [][]byte // the last one is being appended to
	scratch          []byte
	logCount         uint32
	logCountPosition int         // in the first chunk
	oldestSegment    uint32      // the oldest journal segment with an unsynced batch
	savedBlocks      []guard     // logs whose last block this checkpoint stores
	metadataLog      *Log        // set if this checkpoint records that its directory exists
	droppedLogs      []LogNumber // deleted before they were encoded, or since the state that is extended
}

// beginSnapshot starts a snapshot for the journal location at which replay will begin.
func (d *Directory) beginSnapshot(now func() journal.Moment, place journal.Location, e stateEncoding) *stateSnapshot {
	head := d.encodeHeader(d.checkpointer.buffer[:0], e)
	d.checkpointer.buffer = nil // in use until the checkpoint has been written
	s := &stateSnapshot{
		logIterator: d.iterateLogs(nil), stateEncoding: e, now: now, chunks: [][]byte{head},
		logCountPosition: len(head) - 4, oldestSegment: place.Segment,
	}
	c := &d.changes
	if e.increment {
		s.logIterator, s.droppedLogs = d.iterateChangedLogs(nil), slices.Concat(c.previousDropped, c.dropped)
	}
	c.previousDropped, c.dropped = c.dropped, nil
	return s
}

// logDropped records the deletion of a log, if the snapshot has yet to reach it. s may be nil.
func (s *stateSnapshot) logDropped(l *Log) {
	if s != nil && l.Number > s.current && l.Number <= s.last {
		s.droppedLogs = append(s.droppedLogs, l.Number)
	}
}

// minSharedBytes is the size from which a packed snapshot refers to bytes instead of copying them.
const minSharedBytes = 256

// currentChunk returns the chunk to append to. The pointer is valid until the next call of
// currentChunk or share.
func (s *stateSnapshot) currentChunk() *[]byte {
	last, size := s.chunks[len(s.chunks)-1], s.d.env.Knobs.Of(simhook.KnobStateChunkBytes)
	if len(last) >= size || len(s.chunks) > 1 && cap(last)-len(last) < size/16 {
		s.chunks = append(s.chunks, make([]byte, 0, size+size/8))
	}
	return &s.chunks[len(s.chunks)-1]
}

// share continues the current chunk p with bytes that stay unchanged until the checkpoint has been
// written, and returns the new current chunk. A large state is thereby not held in memory twice.
func (s *stateSnapshot) share(p, shared []byte) []byte {
	if !s.packed || len(shared) < minSharedBytes {
		return append(p, shared...)
	}
	if s.chunks = s.chunks[:len(s.chunks)-1]; len(p) > 0 {
		s.chunks = append(s.chunks, p)
	}
	p = p[len(p):]
	s.chunks = append(s.chunks, shared, p)
	return p
}

// encodeAll encodes the logs and the trash. It yields at intervals unless t is nil.
func (s *stateSnapshot) encodeAll(t *task.Task) {
	s.t = t
	for l := s.next(); l != nil; l = s.next() {
		if !s.increment || l.changes.staleFiles > 0 {
			s.addLog(l)
		}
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
	for !l.advanceAnchor(min(l.offsets.SyncedEnd(), l.offsets.HighWatermark()), s.d.knobs.batchesPerStep) {
		s.yield()
		if l.isDropped() {
			s.droppedLogs = append(s.droppedLogs, l.Number)
			return
		}
	}
	if mutant.On(mutant.CheckpointWithoutEntering) {
		s.encodeLog(l)
		return
	}
	l.large.journalPending()
	s.encodeLog(l)
}

// encodeLog appends the state of a log and its tail to the snapshot. Requires: the log has no
// pending large appends.
func (s *stateSnapshot) encodeLog(l *Log) {
	batches := l.tailFromAnchor()
	p := s.share(l.encoder().encodeOffsets(*s.currentChunk(), s.now()), l.lastBlock.Synced())
	p = l.encoder().encodeSegments(s.encodeProducers(l.encoder().encodeRanges(p), l), len(batches))
	s.chunks[len(s.chunks)-1] = p
	l.changes.onEncoded(s)
	s.logCount++
	s.batches += len(l.segments) + len(l.epochs.All()) + len(l.corrupt)
	s.oldestSegment = l.syncer.oldestNeededSegment(s.oldestSegment)
	if l.alwaysSync && l.dir.durable {
		s.metadataLog = l
	}
	if l.lastBlock.IsSavedByCheckpoint(l.syncer.syncedPosition()) {
		s.savedBlocks = append(s.savedBlocks, l.guard())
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

// encodeProducers appends the log's producers and transactions as of its anchor.
func (s *stateSnapshot) encodeProducers(p []byte, l *Log) []byte {
	if !s.packed {
		s.batches += l.producers.Len() + len(l.producers.AnchorTxns.Aborted())
		return l.producers.Encode(p, s.d.txnFormat.inUse)
	}
	p, work := l.producers.EncodePacked(p, s.increment, s.d.txnFormat.inUse, s.share)
	s.batches += work
	return p
}
