package storage

import (
	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage/journal"
	"barnabas/core/task"
)

// filing is what a directory knows of large appends that go to their files first.
type filing struct {
	waiting      []*Log // with something pending
	pendingBytes int
	busyUntil    task.Instant
	filers       []*filler
	filedBytes   int  // since the last checkpoint
	toFile       bool // the next checkpoint allows the entry
	toFileWaits  bool // and is due for that
	filedBody    []byte
	toProve      []*Log       // with large appends that are not durable
	proveDue     *task.Signal // there are some
}

// filersMax is how many logs' files are written first at once.
const filersMax = 8

// filedShare is how many bytes that went to files first have a checkpoint come as early as one that was journalled: each has what is pending
// written twice, but closes segments, and forgets what is known of their batches.
const filedShare = 8

// segmentsOpenMax is how many segments large appends may fill until a checkpoint closes them.
const segmentsOpenMax = 16

// fileAppends writes one group after the other to its file, until the directory fails or closes.
func (d *Directory) fileAppends(t *task.Task, f *filler) {
	for !d.stopping && d.journal.Failure() == nil {
		l := d.nextPending()
		if l == nil {
			f.idle = true
			f.wake.Wait(t, task.Never)
			f.idle = false
			continue
		}
		l.isFiled = true
		err := l.file(t)
		l.isFiled = false
		switch {
		case err == nil:
		case d.retry(err):
			l.enter()
		default:
			d.journal.Fail(err)
		}
		d.noteLag()
	}
	d.stopped()
}

// nextPending returns the log whose turn it is, or nil.
func (d *Directory) nextPending() (next *Log) {
	left := d.waiting[:0]
	for _, l := range d.waiting {
		switch {
		case len(l.pending) == 0:
			l.waits = false
			continue
		case next == nil && l.canFile():
			next = l
			continue
		}
		left = append(left, l)
	}
	if next != nil { // it comes after all others then
		left = append(left, next)
	}
	clear(d.waiting[len(left):])
	d.waiting = left
	return next
}

// canFile says whether what is pending can go on its way: what the journal has of the log is stable, so that it may be filled.
func (l *Log) canFile() bool { return len(l.pending) > 0 && !l.isFiled && l.stable >= l.entered() }

// wakeFilers wakes as many tasks as there are logs for, or all of them when they are to end.
func (d *Directory) wakeFilers() {
	n := 0
	for _, l := range d.waiting {
		if l.canFile() {
			n++
		}
	}
	if d.stopping {
		n = len(d.filers)
	}
	for _, f := range d.filers {
		if n > 0 && f.idle || d.stopping {
			f.wake.Raise()
			n--
		}
	}
	for ; n > 0 && len(d.filers) < filersMax && !d.stopping; n-- {
		f := &filler{wake: task.NewSignal(d.env.Loop)}
		d.filers = append(d.filers, f)
		d.run("write large appends to partition logs", func(t *task.Task) { d.fileAppends(t, f) })
	}
}

// file writes the first group that is pending, or has everything enter the journal where that can't be. Errors: the disk's.
func (l *Log) file(t *task.Task) error {
	bytes := 0
	for _, g := range l.pending {
		bytes += g.bytes
	}
	if bytes < l.directory.options.LargeBytes { // only small ones follow: the journal is faster
		l.enter()
		return nil
	}
	if l.ready() < l.entered() {
		if err := l.prepare(t); err != nil {
			return err
		}
	}
	if !l.directory.isCached() {
		l.syncing.take(t)
		defer l.syncing.leave()
	}
	l.claim(t)
	defer l.release()
	if len(l.pending) == 0 {
		return nil
	}
	prepared := l.ready() >= l.entered()
	if mutant.On(mutant.OlderNotSynced) {
		prepared = true
	}
	if !prepared || l.filled < l.entered() || !l.mayGoFirst() {
		l.enter()
		return nil
	}
	_, err := l.survive(t, l.writeFirst(t))
	return err
}

// ready returns the end of what the log's files have in the way that an entry of large appends promises.
func (l *Log) ready() record.Offset {
	if l.directory.isCached() {
		return l.filled
	}
	return l.saved
}

// prepare has the log's files hold what the journal has, and durably where the entry promises that: it speaks of everything before the
// appends, too.
func (l *Log) prepare(t *task.Task) error {
	if err := l.fillUp(t); err != nil || l.directory.isCached() {
		return err
	}
	if mutant.On(mutant.OlderNotSynced) {
		return nil
	}
	return l.syncOrSurvive(t)
}

// writeFirst writes the first group to its file, and has the journal say so. Requires: the caller has claimed the log, and nobody else syncs
// it. Errors: the disk's.
func (l *Log) writeFirst(t *task.Task) error {
	d, g, cuts := l.directory, l.pending[0], l.cuts
	d.trash.use(l.Name)
	defer d.trash.leave(l.Name)
	s := l.segmentOf(g.base)
	if err := l.ensureBlock(t, s, l.tail[l.row(g.base)].position); err != nil {
		return ignoreChanged(err)
	}
	if len(l.pending) == 0 || l.pending[0] != g {
		return nil
	}
	g.writing = true
	defer g.memory.Release()
	blocks, position, unfinished := g.memory.Blocks(l.block)
	err := l.writeBlocks(t, s, blocks, position)
	if err != nil || l.cuts != cuts || d.logs.At(l.Number) != l {
		l.enter() // if it has not: what was written, or was not, is beyond what counts now
		return err
	}
	l.filled, l.torn = g.end, false
	l.keepBlock(unfinished)
	if len(l.pending) == 0 || l.pending[0] != g { // it has entered the journal meanwhile
		l.lack(l.unfilled - g.bytes)
		return nil
	}
	l.tell(s, g)
	return nil
}

// writeBlocks writes whole blocks to the segment's file, which is made if need be, with its folder. It makes everything durable, or only the
// names where bytes may stay in the system's memory.
func (l *Log) writeBlocks(t *task.Task, s *logSegment, blocks []byte, position int64) error {
	d := l.directory
	if err := l.makeFolder(t); err != nil {
		return err
	}
	file, err := l.takeOrMake(t, s)
	if err != nil {
		return err
	}
	defer d.files.release(file)
	writeSync := file.WriteSync
	if mutant.On(mutant.FiledBeforeSync) {
		writeSync = file.WriteAt
	}
	if d.isCached() {
		_, err = file.WriteCached(blocks, position).Take(t)
		s.unsynced, s.cached, file.unsynced = true, true, true
	} else {
		_, err = writeSync(blocks, position).Take(t)
	}
	if err != nil {
		return err
	}
	l.fresh = l.fresh || !s.made
	s.made = true
	return l.nameFiles(t)
}

// tell has the journal say that the file has the first group.
func (l *Log) tell(s *logSegment, g *group) {
	d := l.directory
	if l.pending = l.pending[1:]; len(l.pending) == 0 {
		l.pending = nil
	}
	l.letGo(g)
	l.toClose = l.toClose || g.begins
	var unfinished []byte
	if d.isCached() {
		d.proveSoon(l)
	} else {
		l.save(g.end, l.block)
		unfinished = l.block
		if mutant.On(mutant.BlockNotCarried) {
			unfinished = nil
		}
	}
	e := entryFiled(d.filedBody[:0], s, g.begins, l.tail[l.row(g.base):l.row(g.end)], unfinished)
	d.filedBody = e.Body
	e.Kind, e.Log, e.Flags = d.entryOfLarge(), uint64(l.Number), e.Flags|journal.FlagRequired
	d.journal.Append(e, unfinished, false)
	d.touch(l)
	d.filedBytes += g.bytes
	if g.begins {
		d.filedBytes += filedShare * d.options.CheckpointBytes / segmentsOpenMax
	}
	d.env.Probe.Sometimes(env.MarkAppendsFiled)
}
