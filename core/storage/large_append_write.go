package storage

import (
	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage/journal"
	"barnabas/core/task"
)

// largeAppendWriter schedules the large appends of all logs of a directory.
//
// Invariant: every log with pending groups is in queue, pendingBytes is the size of all those
// groups, and the journal has reserved space for them.
type largeAppendWriter struct {
	queue        []*Log
	pendingBytes int
	writers      []*worker
	busyUntil    task.Instant // the disk counts as busy until then, see isDiskBusy

	syncQueue  []*Log // logs with large appends that are only in the page cache
	wakeSyncer *task.Signal

	bytesSinceCheckpoint int
	formatRequested      bool   // the next checkpoint allows the journal entries for large appends
	entryBody            []byte // reused for each entry
}

// maxLargeAppendWriters is how many logs' files are written first at once.
const maxLargeAppendWriters = 8

// largeAppendCheckpointDivisor is how many bytes that went to files first have a checkpoint come as early as one that was journalled: each has what is pending
// written twice, but closes segments, and forgets what is known of their batches.
const largeAppendCheckpointDivisor = 8

// maxUnsealedSegments is how many segments large appends may fill until a checkpoint closes them.
const maxUnsealedSegments = 16

// runLargeAppendWriter writes one group after the other to its file, until the directory fails or closes.
func (d *Directory) runLargeAppendWriter(t *task.Task, f *worker) {
	for !d.stopping && d.journal.Failure() == nil {
		l := d.large.nextLog()
		if l == nil {
			f.idle = true
			f.wake.Wait(t, task.Never)
			f.idle = false
			continue
		}
		l.large.writing = true
		err := l.writePending(t)
		l.large.writing = false
		switch {
		case err == nil:
		case d.handleShortage(err):
			l.journalPending()
		default:
			d.journal.Fail(err)
		}
		d.updateLag()
	}
	d.tasks.done()
}

// nextLog returns the log whose turn it is, or nil.
func (w *largeAppendWriter) nextLog() (next *Log) {
	left := w.queue[:0]
	for _, l := range w.queue {
		switch {
		case len(l.large.pending) == 0:
			l.large.queued = false
			continue
		case next == nil && l.canWritePending():
			next = l
			continue
		}
		left = append(left, l)
	}
	if next != nil { // it comes after all others then
		left = append(left, next)
	}
	clear(w.queue[len(left):])
	w.queue = left
	return next
}

// canWritePending says whether what is pending can go on its way: what the journal has of the log is stable, so that it may be filled.
func (l *Log) canWritePending() bool {
	return len(l.large.pending) > 0 && !l.large.writing && l.durableEnd >= l.journaledEnd()
}

// wakeLargeAppendWriters wakes as many tasks as there are logs for, or all of them when they are to end.
func (d *Directory) wakeLargeAppendWriters() {
	n := 0
	for _, l := range d.large.queue {
		if l.canWritePending() {
			n++
		}
	}
	if d.stopping {
		n = len(d.large.writers)
	}
	for _, f := range d.large.writers {
		if n > 0 && f.idle || d.stopping {
			f.wake.Raise()
			n--
		}
	}
	for ; n > 0 && len(d.large.writers) < maxLargeAppendWriters && !d.stopping; n-- {
		f := &worker{wake: task.NewSignal(d.env.Loop)}
		d.large.writers = append(d.large.writers, f)
		d.startTask("write large appends to partition logs", func(t *task.Task) { d.runLargeAppendWriter(t, f) })
	}
}

// writePending writes the first group that is pending, or has everything enter the journal where that can't be. Errors: the disk's.
func (l *Log) writePending(t *task.Task) error {
	bytes := 0
	for _, g := range l.large.pending {
		bytes += g.bytes
	}
	if bytes < l.directory.options.LargeAppendBytes { // only small ones follow: the journal is faster
		l.journalPending()
		return nil
	}
	if l.preparedEnd() < l.journaledEnd() {
		if err := l.prepareForLargeAppend(t); err != nil {
			return err
		}
	}
	if !l.directory.acksFromPageCache() {
		l.locks.sync.lock(t)
		defer l.locks.sync.unlock()
	}
	l.lockFiles(t)
	defer l.unlockAndRequeue()
	if len(l.large.pending) == 0 {
		return nil
	}
	prepared := l.preparedEnd() >= l.journaledEnd()
	if mutant.On(mutant.OlderNotSynced) {
		prepared = true
	}
	if !prepared || l.writeback.fileEnd < l.journaledEnd() || !l.canBypassJournal() {
		l.journalPending()
		return nil
	}
	_, err := l.handleMissingFiles(t, l.writeFirstGroup(t))
	return err
}

// preparedEnd returns the end of what the log's files have in the way that an entry of large appends promises.
func (l *Log) preparedEnd() record.Offset {
	if l.directory.acksFromPageCache() {
		return l.writeback.fileEnd
	}
	return l.writeback.syncedEnd
}

// prepareForLargeAppend has the log's files hold what the journal has, and durably where the entry promises that: it speaks of everything before the
// appends, too.
func (l *Log) prepareForLargeAppend(t *task.Task) error {
	if err := l.writeBackAll(t); err != nil || l.directory.acksFromPageCache() {
		return err
	}
	if mutant.On(mutant.OlderNotSynced) {
		return nil
	}
	return l.syncOrRecreate(t)
}

// writeFirstGroup writes the first group to its file, and has the journal say so. Requires: the caller has claimed the log, and nobody else syncs
// it. Errors: the disk's.
func (l *Log) writeFirstGroup(t *task.Task) error {
	d, g, version := l.directory, l.large.pending[0], l.version
	d.trash.pinDir(l.Name)
	defer d.trash.unpinDir(l.Name)
	s := l.segments.containing(g.base)
	if err := l.loadLastBlock(t, s, l.tail[l.tail.search(g.base)].position); err != nil {
		return ignoreStale(err)
	}
	if len(l.large.pending) == 0 || l.large.pending[0] != g {
		return nil
	}
	g.writing = true
	defer g.memory.Release()
	blocks, position, partialBlock := g.memory.Blocks(l.lastBlock.written)
	err := l.writeBlocks(t, s, blocks, position)
	if err != nil || l.version != version || d.logs.At(l.Number) != l {
		l.journalPending() // if it has not: what was written, or was not, is beyond what counts now
		return err
	}
	l.writeback.fileEnd, l.lastBlock.maybeTorn = g.end, false
	l.lastBlock.setWritten(partialBlock)
	if len(l.large.pending) == 0 || l.large.pending[0] != g { // it has entered the journal meanwhile
		l.writeback.setBacklog(l.writeback.backlogBytes - g.bytes)
		return nil
	}
	l.journalGroup(s, g)
	return nil
}

// writeBlocks writes whole blocks to the segment's file, which is made if need be, with its folder. It makes everything durable, or only the
// names where bytes may stay in the system's memory.
func (l *Log) writeBlocks(t *task.Task, s *logSegment, blocks []byte, position int64) error {
	d := l.directory
	if err := l.createDir(t); err != nil {
		return err
	}
	file, err := l.openOrCreate(t, s)
	if err != nil {
		return err
	}
	defer d.files.release(file)
	writeSync := file.WriteSync
	if mutant.On(mutant.FiledBeforeSync) {
		writeSync = file.WriteAt
	}
	if d.acksFromPageCache() {
		_, err = file.WriteCached(blocks, position).Take(t)
		s.unsynced, s.dirtyInPageCache, file.unsynced = true, true, true
	} else {
		_, err = writeSync(blocks, position).Take(t)
	}
	if err != nil {
		return err
	}
	l.dir.hasNewFiles = l.dir.hasNewFiles || !s.fileExists
	s.fileExists = true
	return l.syncNewFileNames(t)
}

// journalGroup has the journal say that the file has the first group.
func (l *Log) journalGroup(s *logSegment, g *appendGroup) {
	d := l.directory
	if l.large.pending = l.large.pending[1:]; len(l.large.pending) == 0 {
		l.large.pending = nil
	}
	l.releaseGroup(g)
	l.writeback.needsSeal = l.writeback.needsSeal || g.startsSegment
	var partialBlock []byte
	if d.acksFromPageCache() {
		d.large.scheduleSync(l)
	} else {
		l.advanceSyncedEnd(g.end, l.lastBlock.written)
		partialBlock = l.lastBlock.written
		if mutant.On(mutant.BlockNotCarried) {
			partialBlock = nil
		}
	}
	e := encodeLargeAppendEntry(d.large.entryBody[:0], s, g.startsSegment,
		l.tail[l.tail.search(g.base):l.tail.search(g.end)], partialBlock)
	d.large.entryBody = e.Body
	e.Kind, e.Log, e.Flags = d.largeAppendKind(), uint64(l.Number), e.Flags|journal.FlagRequired
	d.journal.Append(e, partialBlock, false)
	d.trackAdvance(l)
	d.large.bytesSinceCheckpoint += g.bytes
	if g.startsSegment {
		d.large.bytesSinceCheckpoint += largeAppendCheckpointDivisor * d.options.CheckpointBytes / maxUnsealedSegments
	}
	d.env.Probe.Sometimes(env.ProbeLargeAppendsWritten)
}
