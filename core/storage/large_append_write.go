package storage

import (
	"slices"

	"barnabas/core/internal/ioclass"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/task"
)

// largeAppendWriter schedules the large appends of all logs of a directory.
//
// Invariant: every log with pending groups is in queue, pendingBytes is the size of all those
// groups, and the journal has reserved space for them.
type largeAppendWriter struct {
	queue          []*Log
	pendingBytes   int
	catchUpBytes   int // the part of pendingBytes that is background work
	writers        []*worker
	catchUpWriters int          // the writers that are busy with background work
	busyUntil      task.Instant // the disk counts as busy until then, see isDiskBusy

	syncQueue  []*Log // logs with large appends that are only in the page cache
	syncDue    task.Instant
	wakeSyncer *task.Signal

	bytesSinceCheckpoint int
	formatRequested      bool   // the next checkpoint allows the journal entries for large appends
	entryBody            []byte // reused for each entry
}

// addPending accounts for bytes that join or leave a pending group.
func (w *largeAppendWriter) addPending(g *appendGroup, bytes int) {
	w.pendingBytes += bytes
	if g.isCatchUp {
		w.catchUpBytes += bytes
	}
}

// awaitedBytes returns the pending bytes that acknowledgements may be waiting for.
func (w *largeAppendWriter) awaitedBytes() int { return w.pendingBytes - w.catchUpBytes }

// largeAppendCheckpointDivisor scales large appends when a checkpoint is scheduled: this many bytes
// of them count as one journaled byte. A checkpoint writes the pending batches twice, but it also
// closes segments and frees their tail batches.
const largeAppendCheckpointDivisor = 8

// maxUnsealedSegments is the number of segments that large appends may fill before a checkpoint
// must seal them.
const maxUnsealedSegments = 16

// runLargeAppendWriter writes pending groups to their segment files until the directory fails or
// closes.
func (d *Directory) runLargeAppendWriter(t *task.Task, f *worker) {
	for !d.stopping && d.journal.Failure() == nil {
		l := d.large.nextLog()
		if l == nil {
			f.idle = true
			f.wake.Wait(t, task.Never)
			f.idle = false
			continue
		}
		err := l.large.writeInClass(t)
		switch {
		case err == nil:
		case d.handleShortage(err):
			l.large.journalPending()
		default:
			d.journal.Fail(err)
		}
		d.updateLag()
	}
	d.tasks.done()
}

// writeInClass is writePending in the I/O class of the pending groups.
func (la *largeAppender) writeInClass(t *task.Task) error {
	d := la.log.directory
	la.writing = true
	defer func() { la.writing = false }()
	if la.hasOnlyCatchUp() {
		d.env.Probe.Hit(simhook.ProbeCatchUpWrite)
		d.large.catchUpWriters++
		defer func() { d.large.catchUpWriters-- }()
		defer ioclass.Enter(d.env.Loop, ioclass.CatchUp).Leave()
	}
	return la.writePending(t)
}

// hasOnlyCatchUp reports whether no acknowledgement waits for any of the pending groups.
func (la *largeAppender) hasOnlyCatchUp() bool {
	return !slices.ContainsFunc(la.pending, func(g *appendGroup) bool { return !g.isCatchUp })
}

// nextLog returns the next log to write, in round-robin order, or nil.
func (w *largeAppendWriter) nextLog() (next *Log) {
	left := w.queue[:0]
	for _, l := range w.queue {
		switch {
		case len(l.large.pending) == 0:
			l.large.queued = false
			continue
		case next == nil && l.large.canWritePending():
			next = l
			continue
		}
		left = append(left, l)
	}
	if next != nil { // move it to the back of the queue
		left = append(left, next)
	}
	clear(w.queue[len(left):])
	w.queue = left
	return next
}

// canWritePending reports whether the pending batches can be written. The log's journaled batches
// must be durable first, because they are written back before the group. Background work may
// occupy only half of the writers.
func (la *largeAppender) canWritePending() bool {
	d := la.log.directory
	if len(la.pending) == 0 || la.writing || la.log.DurableEnd() < la.journaledEnd() {
		return false
	}
	return 2*d.large.catchUpWriters < d.env.Knobs.Of(simhook.KnobLargeAppendWriters) || !la.hasOnlyCatchUp()
}

// wakeLargeAppendWriters wakes one writer per log that has work, or all writers on shutdown.
func (d *Directory) wakeLargeAppendWriters() {
	n := 0
	for _, l := range d.large.queue {
		if l.large.canWritePending() {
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
	for ; n > 0 && len(d.large.writers) < d.env.Knobs.Of(simhook.KnobLargeAppendWriters) && !d.stopping; n-- {
		f := &worker{wake: task.NewSignal(d.env.Loop)}
		d.large.writers = append(d.large.writers, f)
		d.startTask(ioclass.Commit, "write large appends to partition logs", func(t *task.Task) { d.runLargeAppendWriter(t, f) })
	}
}

// writePending writes the first pending group to its segment file. If that is not possible, it
// journals the pending batches instead.
func (la *largeAppender) writePending(t *task.Task) error {
	l, bytes := la.log, 0
	if la.heat.isHot() {
		l.directory.env.Probe.Hit(simhook.ProbeHotGroup)
		if mutant.On(mutant.HotGroupAcknowledged) {
			l.offsets.MarkDurable(0, l.End())
			l.onDurable()
		}
		la.linger(t)
		if len(la.pending) == 0 || l.DurableEnd() < la.journaledEnd() { // the group was journaled meanwhile
			return nil
		}
	}
	for _, g := range la.pending {
		bytes += g.bytes
	}
	la.recordGroup(bytes)
	if bytes < la.threshold() && !la.heat.isHot() { // only small batches remain: the journal is faster
		la.journalPending()
		return nil
	}
	if la.isSteady() {
		l.directory.env.Probe.Hit(simhook.ProbeSteadyAppend)
	}
	if la.preparedEnd() < la.journaledEnd() {
		if err := la.prepare(t); err != nil {
			return err
		}
	}
	if !l.directory.acksFromPageCache() {
		l.locks.sync.lock(t)
		defer l.locks.sync.unlock()
	}
	l.writeback.lockFiles(t)
	defer l.writeback.unlockAndRequeue()
	if len(la.pending) == 0 {
		return nil
	}
	prepared := la.preparedEnd() >= la.journaledEnd()
	if mutant.On(mutant.OlderNotSynced) {
		prepared = true
	}
	if !prepared || l.offsets.FileEnd() < la.journaledEnd() || !la.canBypassJournal() {
		la.journalPending()
		return nil
	}
	_, err := l.dir.handleMissingFiles(t, la.writeFirstGroup(t))
	return err
}

// preparedEnd returns the offset up to which the log's files meet the guarantee that a large
// append's journal entry makes.
func (la *largeAppender) preparedEnd() record.Offset {
	l := la.log
	if l.directory.acksFromPageCache() {
		return l.offsets.FileEnd()
	}
	return l.offsets.SyncedEnd()
}

// prepare writes back the log's backlog, and syncs it if the large append's journal
// entry will declare the file durable. That entry also covers everything before the append.
func (la *largeAppender) prepare(t *task.Task) error {
	l := la.log
	if err := l.writeback.writeAll(t, l.DurableEnd); err != nil || l.directory.acksFromPageCache() {
		return err
	}
	if mutant.On(mutant.OlderNotSynced) {
		return nil
	}
	return l.syncer.syncOrRecreate(t)
}

// writeFirstGroup writes the first pending group to its segment file and records that in the
// journal. The caller must hold the log's files lock, and no other task may be syncing the log.
func (la *largeAppender) writeFirstGroup(t *task.Task) error {
	l := la.log
	d, g, guard := l.directory, la.pending[0], l.guard()
	d.trash.pinDir(l.Name)
	defer d.trash.unpinDir(l.Name)
	s := l.segments.containing(g.base)
	if err := l.writeback.loadLastBlock(t, s, l.tail[l.tail.search(g.base)].position); err != nil {
		return ignoreStale(err)
	}
	if len(la.pending) == 0 || la.pending[0] != g {
		return nil
	}
	g.writing = true
	defer g.memory.Release()
	blocks, position, partialBlock := g.memory.Blocks(l.lastBlock.Written())
	err := la.writeBlocks(t, s, blocks, position)
	if err != nil || guard.isStale() {
		la.journalPending() // unless it was journaled already; whatever the write left in the file is past the file end
		return err
	}
	l.offsets.MarkWritten(g.end)
	l.lastBlock.MarkWritten(partialBlock, d.checkpointer.pinsLastBlocks())
	if len(la.pending) == 0 || la.pending[0] != g { // the group was journaled during the write
		l.writeback.setBacklog(l.writeback.backlogBytes - g.bytes)
		return nil
	}
	la.journalGroup(s, g)
	return nil
}

// writeBlocks writes whole blocks to the segment file, creating the file and its directory if
// needed. It syncs the data and the names, or only the names if the data may stay in the page
// cache.
func (la *largeAppender) writeBlocks(t *task.Task, s *logSegment, blocks []byte, position int64) error {
	l, d := la.log, la.log.directory
	if err := l.dir.create(t); err != nil {
		return err
	}
	file, err := l.dir.openOrCreate(t, s)
	if err != nil {
		return err
	}
	defer d.files.release(file)
	writeSync := file.WriteSync
	if mutant.On(mutant.FiledBeforeSync) {
		writeSync = file.WriteAt
	}
	if d.acksFromPageCache() {
		err = l.writeback.writeUnsynced(t, s, file, [][]byte{blocks}, position)
		s.unsynced, file.unsynced = true, true
	} else {
		_, err = writeSync(blocks, position).Take(t)
	}
	if err != nil {
		return err
	}
	l.dir.hasNewFiles = l.dir.hasNewFiles || !s.fileExists
	s.fileExists = true
	return l.dir.syncNewFileNames(t)
}

// journalGroup appends the journal entry that records that the first group is in the segment file.
func (la *largeAppender) journalGroup(s *logSegment, g *appendGroup) {
	l, d := la.log, la.log.directory
	if la.pending = la.pending[1:]; len(la.pending) == 0 {
		la.pending = nil
	}
	la.releaseGroup(g)
	l.syncer.needsSeal = l.syncer.needsSeal || g.startsSegment
	var partialBlock []byte
	if d.acksFromPageCache() {
		d.large.scheduleSync(l)
	} else {
		l.syncer.advanceSyncedEnd(g.end, l.lastBlock.Written())
		partialBlock = l.lastBlock.Written()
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
	d.env.Probe.Hit(simhook.ProbeLargeAppendsWritten)
}
