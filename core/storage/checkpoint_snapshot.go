package storage

import (
	"encoding/binary"
	"slices"
	"time"

	"barnabas/core/env"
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

// buggifyYieldDelay is how long the simulator lets other things happen between two logs.
const buggifyYieldDelay = 3 * time.Millisecond

// logIterator is one going through a directory's logs.
type logIterator struct {
	d       *Directory
	t       *task.Task // nil: all at once, nobody waits for anything yet
	last    LogNumber  // the newest log there was at the beginning: later ones are left out
	current LogNumber  // the one that was visited last
	logs    int        // in this share
	batches int

	visits int // in all
}

func (d *Directory) iterateLogs(t *task.Task) *logIterator {
	return &logIterator{d: d, t: t, last: d.lastLogNumber}
}

// next returns the next log, or nil at the end. It may wait before.
func (w *logIterator) next() *Log {
	if w.logs == w.d.knobs.logsPerStep || w.batches > w.d.knobs.batchesPerStep {
		w.yield()
	}
	if w.t != nil && w.d.env.Probe.Chance(env.SiteShareEnd) {
		w.yield()
		w.t.Sleep(w.d.env.Loop.Now().Add(buggifyYieldDelay))
	}
	keys := w.d.logs.Keys()
	i, _ := slices.BinarySearch(keys, w.current+1)
	if i == len(keys) || keys[i] > w.last {
		w.current = w.last
		return nil
	}
	w.current = keys[i]
	w.logs++
	w.visits++
	return w.d.logs.At(w.current)
}

// yield ends the share.
func (w *logIterator) yield() {
	if w.d.onYield != nil {
		w.d.onYield(w)
	}
	w.logs, w.batches = 0, 0
	if w.t != nil {
		w.t.Yield()
	}
}

// forEachLog visits every log.
func (d *Directory) forEachLog(t *task.Task, visit func(l *Log)) {
	w := d.iterateLogs(t)
	for l := w.next(); l != nil; l = w.next() {
		visit(l)
	}
}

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
	head := d.encodeHeader(d.firstPiece[:0])
	d.firstPiece = nil // until nobody reads it any more
	return &stateSnapshot{logIterator: d.iterateLogs(nil), now: now, chunks: [][]byte{head}, logCountPosition: len(head) - 4, oldestSegment: place.Segment}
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
	wastes := slices.Clone(s.d.trash.items) // one that is through meanwhile may come back: everything it had to do is done
	p := s.currentChunk()
	*p = binary.BigEndian.AppendUint32(*p, uint32(len(wastes)))
	for _, w := range wastes {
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
	for !l.advanceAnchor(min(l.saved, l.highWatermark), s.d.knobs.batchesPerStep) {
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
	rows := l.tail[l.row(l.anchor):]
	p := s.currentChunk()
	*p = l.encode(*p, s.now(), len(rows))
	s.logCount++
	s.batches += len(l.segments) + len(l.epochs.All()) + len(l.doubts) + l.base.Len() + len(l.base.Txns.Aborted())
	s.oldestSegment = l.oldestNeededSegment(s.oldestSegment)
	if l.alwaysSync && l.folder {
		s.metadataLog = l
	}
	if l.risky && l.safe != nil || l.exposed && l.hasSyncedBlock() {
		s.savedBlocks = append(s.savedBlocks, logVersion{l, l.version})
	}
	for len(rows) > 0 {
		n := min(len(rows), max(s.d.knobs.batchesPerStep/4, 1))
		p := s.currentChunk()
		*p = encodeBatchInfos(*p, rows[:n])
		rows = rows[n:]
		if s.batches += n; len(rows) > 0 && s.batches > s.d.knobs.batchesPerStep {
			s.yield()
		}
	}
}

// writeCheckpoint writes the state down and recycles what nobody needs.
func (d *Directory) writeCheckpoint(t *task.Task) error {
	if d.toCompact {
		d.compacts = true
		d.journal.Allow(journal.Replaced)
	}
	if d.toFile {
		d.journal.Allow(d.largeAppendKind())
	}
	if d.toTransact {
		d.useTransactionFormat()
	}
	boundary := d.journal.Boundary()
	position := boundary.Next()
	s := d.beginSnapshot(d.journal.Now, position)
	d.picture = s
	s.encodeAll(t)
	d.picture = nil
	if mutant.On(mutant.RedoFromTheEnd) {
		boundary = d.journal.Boundary()
	}
	until := d.journal.LastSequence()
	d.journal.Flush()
	if err := d.journal.Checkpoint(t, boundary, until, s.chunks, s.oldestSegment); err != nil {
		return err
	}
	d.firstPiece = s.chunks[0]
	d.onTransactionFormatDurable()
	for _, r := range s.savedBlocks {
		if r.log.version == r.version {
			r.log.risky, r.log.exposed = false, false
		}
	}
	if s.metadataLog != nil {
		s.metadataLog.vouched = min(s.metadataLog.vouched+1, checkpointFiles)
	}
	d.checked, d.needed = position, s.oldestSegment
	d.releaseReplaced(boundary.Sequence())
	d.env.Probe.Sometimes(env.MarkCheckpointWritten)
	d.forEachLog(t, (*Log).trimTail)
	return nil
}
