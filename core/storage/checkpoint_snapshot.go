package storage

import (
	"encoding/binary"
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/storage/journal"
	"barnabas/core/task"
)

// A directory may have a hundred thousand logs, and a step must not handle all of them (rule T2). So whoever has something to do
// with each goes through them in shares, and everything else goes on between two shares: logs are appended to, cut, made and
// dropped.
//
// A checkpoint is taken that way too. It is not of one moment: each log is as of the moment at which it was written down, and
// says which that was. Redo begins at the moment the walk began at, and passes over what a log has already.
//
// That is right because no entry of the journal concerns two logs. Take the entries of one log in their order: those up to its moment
// are in its state and are passed over, and each one behind it is redone once. The vote, the broker epoch and the durability setting are
// whole in each entry, so the last one counts. What is done with files that are on their way out may be done twice.
//
// To write a log down whenever it is first changed would give one moment for all. But each place that changes a log would have to
// remember that, and only a crash would show one that forgets.

// stateSnapshot is the taking of a checkpoint's state.
type stateSnapshot struct {
	*logIterator
	now              func() journal.Moment
	chunks           [][]byte
	logCount         uint32       // of logs
	logCountPosition int          // of the count in the first piece
	oldestSegment    uint32       // journal segment that holds a batch which is in no file
	savedBlocks      []logVersion // logs whose unfinished block is in this checkpoint
	metadataLog      *Log         // the metadata log, if this checkpoint says that its folder is there
	droppedLogs      []LogNumber  // dropped before they were written down
}

// logVersion is a log as it was when it was written down.
type logVersion struct {
	log     *Log
	version uint64
}

// beginSnapshot begins a state at the place where redo will.
func (d *Directory) beginSnapshot(now func() journal.Moment, place journal.Location) *stateSnapshot {
	head := d.encodeHeader(d.checkpointer.buffer[:0])
	d.checkpointer.buffer = nil // until nobody reads it any more
	return &stateSnapshot{
		logIterator: d.iterateLogs(nil), now: now, chunks: [][]byte{head},
		logCountPosition: len(head) - 4, oldestSegment: place.Segment,
	}
}

// logDropped is told of a log that is no more.
func (s *stateSnapshot) logDropped(l *Log) {
	if s != nil && l.Number > s.current && l.Number <= s.last {
		s.droppedLogs = append(s.droppedLogs, l.Number)
	}
}

// snapshotChunkBytes is about the size of a piece of a state.
const snapshotChunkBytes = 64 << 10

// currentChunk returns the piece to go on with.
func (s *stateSnapshot) currentChunk() *[]byte {
	if len(s.chunks[len(s.chunks)-1]) >= snapshotChunkBytes {
		s.chunks = append(s.chunks, make([]byte, 0, snapshotChunkBytes+snapshotChunkBytes/8))
	}
	return &s.chunks[len(s.chunks)-1]
}

// encodeAll takes the state, in shares if there is a task.
func (s *stateSnapshot) encodeAll(t *task.Task) {
	s.t = t
	for l := s.next(); l != nil; l = s.next() {
		s.addLog(l)
	}
	items := slices.Clone(s.d.trash.items) // one that is through meanwhile may come back: everything it had to do is done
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

// addLog writes a log down as it is now. Its rows may take more than one share: those that are there now never change.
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
