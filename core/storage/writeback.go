package storage

import (
	"errors"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage/journal"
	"barnabas/core/task"
)

// fill writes one piece of what the log's files lack, and says whether there may be more. Pieces
// are whole blocks: the last one is padded (see padPiece) and written again by the next piece. Only
// what is stable is written. Errors: the disk's.
func (l *Log) fill(t *task.Task) (more bool, err error) {
	d := l.directory
	if !l.fillable() {
		return false, nil
	}
	d.trash.use(l.Name)
	defer d.trash.leave(l.Name)
	w := d.takePiece()
	defer d.keepPiece(w)
	w.rows = l.piece(w.rows)
	if len(w.rows) == 0 {
		return false, nil
	}
	first, last := &w.rows[0], &w.rows[len(w.rows)-1]
	s := l.segmentOf(first.base)
	assert.That(s != nil, "a row belongs to a segment")
	cuts := l.cuts
	if err := l.ensureBlock(t, s, first.position); err != nil {
		return errors.Is(err, errChanged), ignoreChanged(err)
	}
	if l.risky {
		return false, nil
	}
	bytes := int(last.position + last.bytes - first.position)
	w.begin(d.env.Disk.Buffer(env.BlockBytes+bytes), l.block)
	err = l.gather(t, w, cuts)
	if err == nil {
		err = l.padPiece(t, w, s, cuts)
	}
	if err == nil {
		err = l.quarantineGaps(t, cuts)
	}
	if err != nil {
		return errors.Is(err, errChanged), ignoreChanged(err)
	}
	err = l.writePiece(t, s, w.parts, int64(first.position)-int64(len(l.block)))
	if l.cuts != cuts || d.logs.At(l.Number) != l {
		return true, nil // what was written, or was not, is beyond what counts now
	}
	if err != nil {
		return false, err
	}
	l.fresh, l.torn = l.fresh || !s.made, false
	s.made, s.unsynced = true, true
	l.filled = last.end
	l.lack(l.unfilled - bytes)
	l.keepBlock(w.lastBlock())
	d.env.Probe.Sometimes(env.MarkLogFilled)
	return true, nil
}

// ignoreChanged returns nil for errChanged: what was begun does not count, and that is all.
func ignoreChanged(err error) error {
	if errors.Is(err, errChanged) || errors.Is(err, journal.ErrRecycled) {
		return nil
	}
	return err
}

// fillable says whether the log's files may be written now.
func (l *Log) fillable() bool {
	d := l.directory
	return d.logs.At(l.Number) == l && (l.barrier <= d.journal.Marks().Durable || l.judges) && !l.isBlocked()
}

// isBlocked says whether files of the log's name wait for another one. A start that looks at what the log's own files have knows that none does.
func (l *Log) isBlocked() bool { return l.directory.trash.blocks(l.Name) && !l.judges }

// ensureBlock has l.block hold what the file has of the block that the position falls into, before it.
func (l *Log) ensureBlock(t *task.Task, s *logSegment, position uint32) error {
	need := int(position % env.BlockBytes)
	if need == 0 {
		if err := l.mend(t); err != nil {
			return err
		}
		l.block, l.risky = nil, false // nothing that is saved is written again
	}
	if len(l.block) == need {
		return nil
	}
	d, cuts := l.directory, l.cuts
	p := d.env.Disk.Buffer(env.BlockBytes)
	defer d.env.Disk.FreeBuffer(p)
	clear(p) // what is not there or can't be read stays zero: a reader finds the damage
	file, err := d.files.take(t, l.path(s), env.OpenExisting)
	switch {
	case err == nil:
		_, err = d.readPatiently(t, file, p, int64(position)-int64(need))
		d.files.release(file)
		if err != nil && !errors.Is(err, env.ErrIO) {
			return err
		}
	case !errors.Is(err, env.ErrNotExist):
		return err // which says nothing of the block: it is not to be written over with zeros
	}
	if l.cuts != cuts {
		return errChanged
	}
	l.keepBlock(p[:need])
	if l.saved == l.filled {
		l.safe = l.block
	}
	return nil
}

// readTries is how often a read that fails is tried again before its bytes count as damaged, each time after twice as long: three
// seconds in all.
const readTries = 5

// readPatiently is ReadAt, and tries again: an error may pass, and what is put in doubt stays so.
func (d *Directory) readPatiently(t *task.Task, file env.File, p []byte, at int64) (int, error) {
	for try := 0; ; try++ {
		n, err := file.ReadAt(p, at).Wait(t)
		if !errors.Is(err, env.ErrIO) || try == readTries {
			return n, err
		}
		t.Sleep(d.env.Loop.Now().Add(retryDelay << try))
	}
}

// asideBytes is how large a batch is that is read back from the journal for itself; smaller ones come with their neighbours.
const asideBytes = 64 << 10

// gather adds the rows' bytes from the journal to the piece. Errors: the disk's; errChanged, also when a batch turned out to be
// damaged.
func (l *Log) gather(t *task.Task, w *piece, cuts uint64) error {
	for i := range w.rows {
		b := &w.rows[i]
		if b.gap {
			w.addZeros(int(b.bytes))
			continue
		}
		p, held, err := l.bytesOf(t, b, cuts)
		if err != nil {
			return err
		}
		if b.bytes >= placeableBytes && b.at.Position%env.BlockBytes == b.position%env.BlockBytes {
			w.addInPlace(p, held)
			l.directory.env.Probe.Sometimes(env.MarkFilledInPlace)
			continue
		}
		w.add(p)
		held.Release()
	}
	return nil
}

// padPiece completes the last block of the piece. The block may hold the beginning of later batches
// of which the file has the only copy: those are read and verified, and keep their bytes (rule
// J10). The rest is zeros. Errors: as of gather.
func (l *Log) padPiece(t *task.Task, w *piece, s *logSegment, cuts uint64) error {
	last, padding := w.rows[len(w.rows)-1], w.pad()
	if mutant.On(mutant.PaddingOverwritesBatch) {
		return nil
	}
	for next := last.end; len(padding) > 0 && next < min(s.end, l.entered()); {
		b := l.tail[l.row(next)]
		if b.isOnlyInFile() {
			p, held, err := l.bytesOf(t, &b, cuts)
			if err != nil {
				return err
			}
			copy(padding, p)
			held.Release()
		}
		next, padding = b.end, padding[min(len(padding), int(b.bytes)):]
	}
	return nil
}

// bytesOf returns a row's bytes and what holds them in memory, and reads them back if need be.
// Errors: the disk's; errChanged, also when the batch turned out to be damaged.
func (l *Log) bytesOf(t *task.Task, b *batch, cuts uint64) ([]byte, pin, error) {
	for {
		p, _, held, err := l.directory.journal.Bytes(b.at, b.bytes)
		if held == nil && err == nil && b.isFiled() {
			return l.readFiled(t, b, cuts)
		}
		if held == nil && err == nil {
			if held, err = l.readBack(t, b, cuts); err != nil {
				return nil, nil, err
			}
			if held == nil {
				continue // it is in the arena
			}
			p, err = held.Batch(b.at, b.bytes)
		}
		if err == nil && !l.fits(p, b) {
			err = b.misfit()
		}
		if err == nil {
			return p, held, nil
		}
		if held != nil {
			held.Release()
		}
		l.lose(b, err)
		return nil, nil, errChanged
	}
}

// readBack reads a row from the journal: a large one for itself, a small one, with its neighbours, into the arena, and then there
// is no pin. Errors: as of bytesOf.
func (l *Log) readBack(t *task.Task, b *batch, cuts uint64) (held journal.Pin, err error) {
	d := l.directory
	for try := 0; ; try++ {
		if b.bytes >= asideBytes {
			held, err = d.journal.LoadAside(b.at, b.bytes).Wait(t)
		} else {
			_, err = d.journal.Load(b.at, b.bytes).Wait(t)
		}
		if l.cuts != cuts || d.logs.At(l.Number) != l {
			if held != nil {
				held.Release()
			}
			return nil, errChanged
		}
		if !errors.Is(err, env.ErrIO) {
			return held, err
		}
		if try == readTries {
			l.lose(b, err)
			return nil, errChanged
		}
		t.Sleep(d.env.Loop.Now().Add(retryDelay << try)) // see readPatiently
	}
}

// lose makes a gap of a row whose bytes were damaged before they reached its file.
func (l *Log) lose(b *batch, why error) {
	if i := l.row(b.base); i < len(l.tail) && l.tail[i].base == b.base {
		l.tail[i].gap = true
		l.doubted(b.base, b.end, why.Error())
	}
}

// writePiece writes whole blocks to the segment's file, which is made if need be, with its folder.
func (l *Log) writePiece(t *task.Task, s *logSegment, parts [][]byte, position int64) error {
	d := l.directory
	if err := l.makeFolder(t); err != nil {
		return err
	}
	file, err := l.takeOrMake(t, s)
	if err != nil {
		return err
	}
	defer d.files.release(file)
	defer func() { file.unsynced = true }() // a direct write may fall back to the page cache
	if !s.cached && !d.isCached() {
		_, err = file.WriteParts(parts, position).Take(t)
		return err
	}
	for _, p := range parts { // a write past the system's memory has to wait until that is synced, and others behind it
		if _, err := file.WriteCached(p, position).Take(t); err != nil {
			return err
		}
		position += int64(len(p))
	}
	return nil
}

// takeOrMake opens the segment's file, or makes it. A file that an earlier life left, and that the state says nothing of, is
// made anew: a sync of the folder may have failed after it was made, and then its name is lost with the power whatever is
// synced later.
func (l *Log) takeOrMake(t *task.Task, s *logSegment) (*openFile, error) {
	d := l.directory
	if s.made { // and if it is gone all the same, survive has to know: the name of another one is to be made durable, too
		return d.files.take(t, l.path(s), env.OpenExisting)
	}
	file, err := d.files.take(t, l.path(s), env.OpenNew)
	if !errors.Is(err, env.ErrExist) {
		return file, err
	}
	if err := d.removeFile(t, l.path(s), patient); err != nil {
		return nil, err
	}
	return d.files.take(t, l.path(s), env.OpenNew)
}

// raiseAnchor moves the anchor as far as nobody may want to cut, over so many rows at most, and says whether it is there.
func (l *Log) raiseAnchor(to record.Offset, most int) (done bool) {
	for i := l.row(l.anchor); i < len(l.tail) && l.tail[i].end <= to; i++ {
		if most--; most < 0 {
			return false
		}
		if b := &l.tail[i]; b.base >= l.anchor {
			l.base.Apply(b.producerBatch())
		}
		l.anchor = l.tail[i].end
	}
	l.anchor = max(l.anchor, min(to, l.tailStart()))
	return true
}
