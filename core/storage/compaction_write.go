package storage

import (
	"errors"
	"fmt"
	"math"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/segment"
	"barnabas/core/task"
)

// rewriting is the writing of one segment that will take the place of a group. Its files stand beside theirs, and are nothing to the log
// until an entry says so.
type rewriting struct {
	*sieve
	pass    *pass
	group   []*logSegment
	segment *logSegment
	made    bool // its file may be there
}

// begin begins to write beside a group of segments.
func (p *pass) begin(group []*logSegment) (*rewriting, error) {
	l, d := p.log, p.log.directory
	l.generation++ // also of what is given up: its name must not be met again
	first, last := group[0], group[len(group)-1]
	s := &logSegment{
		base: first.base, end: last.end, generation: l.generation, own: true, firstTimestamp: first.firstTimestamp, maxTimestamp: -1, savedMax: -1,
	}
	s.index = newIndex(s.base, &l.config)
	now := int64(d.env.Clock.Wall())
	for _, x := range group {
		s.aged = max(s.aged, x.newest(now))
	}
	stay := min(p.through, p.keys.end)
	if l.keepsOf != nil {
		stay = min(stay, l.keepsOf())
	}
	w := &rewriting{pass: p, group: group, segment: s, sieve: &sieve{
		keys: p.keys, epochs: l.epochs.Clone(), lasts: l.producers.LastOffsets(last.end),
		now: now, retention: l.config.DeleteRetention.Milliseconds(), deletesStay: stay, endings: p.endings,
		next: first.base, changed: len(group) > 1, forgottenMax: l.directory.env.Limits.Of(env.LimitForgottenAborts),
	}}
	return w, nil
}

// write writes the segment's batches. Errors: as of run; errDoubt, errUnreadable.
func (w *rewriting) write(t *task.Task) error {
	l, d := w.pass.log, w.pass.log.directory
	path := l.path(w.segment)
	for _, s := range w.group {
		if l.doubtsIn(s) {
			return errDoubt
		}
	}
	w.made = true
	file, err := d.files.take(t, path, env.OpenNew)
	if err != nil {
		return err
	}
	defer d.files.release(file)
	for _, s := range w.group {
		var failed error
		err := w.pass.read(t, s, func(x *sieving, batch []byte, h *record.Header) bool {
			failed = w.take(x, batch, h)
			return failed == nil
		})
		if err = errors.Join(err, failed); err != nil {
			return err
		}
		if w.next < s.end {
			w.missing(s.end, l.epochs.Latest())
		}
		if err := w.drain(t, file); err != nil {
			return err
		}
	}
	w.sieve.finish(w.segment.end)
	if err := w.drain(t, file); err != nil {
		return err
	}
	w.segment.size = w.at
	if !w.worth() {
		return nil
	}
	_, err = file.Sync().Take(t)
	return err
}

// drain writes what has come together.
func (w *rewriting) drain(t *task.Task, file env.File) error {
	if len(w.out) == 0 {
		return nil
	}
	if int64(w.at)+int64(len(w.out)) > math.MaxInt32 {
		return fmt.Errorf("%w: compressed anew, the segment from offset %d on would be too large", errUnreadable, w.segment.base)
	}
	for i := range w.written {
		b, s := &w.written[i], w.segment
		s.index.Append(b.end-1, b.position, b.maxTimestamp)
		if b.maxTimestamp > s.maxTimestamp && !b.gap {
			s.maxTimestamp, s.maxOffset = b.maxTimestamp, b.end-1
		}
	}
	_, err := file.WriteAt(w.out, int64(w.at)).Wait(t)
	w.at += uint32(len(w.out))
	w.pass.pace(t, int64(len(w.out)))
	w.out, w.written = w.out[:0], w.written[:0]
	if err == nil {
		err = w.pass.check()
	}
	return err
}

// worth says whether the log gains anything.
func (w *rewriting) worth() bool { return w.changed }

// finish writes the indexes and makes all names durable. Errors: the disk's; errSync, when names of others are concerned.
func (w *rewriting) finish(t *task.Task) error {
	l, d, s := w.pass.log, w.pass.log.directory, w.segment
	s.index.Seal()
	s.indexes = sumsOf(s.index)
	for _, kind := range indexKinds {
		p := s.index.OffsetBytes(0)
		if kind == segment.TimeIndex {
			p = s.index.TimeBytes(0)
		}
		if err := d.writeSmall(t, l.fileOf(s, kind), p); err != nil {
			return err
		}
	}
	s.index = nil
	s.settle()
	return w.name(t)
}

// name makes the names durable. Nobody else makes or renames files in the folder meanwhile: a sync that fails leaves open what it should
// have covered, and must not concern them.
func (w *rewriting) name(t *task.Task) error {
	l, d := w.pass.log, w.pass.log.directory
	l.syncing.take(t) // a sync that closes a segment writes its index files, and must not do so meanwhile
	defer l.syncing.leave()
	l.claim(t)
	defer l.release()
	if d.trash.blocks(l.Name) || l.naming > 0 {
		return errChanged
	}
	d.trash.use(l.Name)
	defer d.trash.leave(l.Name)
	alone := !l.fresh
	_, err := d.env.Disk.SyncDir(l.folderPath()).Take(t)
	if err == nil || errors.Is(err, env.ErrTooManyFiles) || errors.Is(err, env.ErrNotExist) || alone && !l.fresh && l.naming == 0 {
		return err
	}
	return fmt.Errorf("%w: %w", errSync, err)
}

// remove removes what was written, after a pass that was given up. What can't be removed now goes before the first pass of the next
// life.
func (w *rewriting) remove(t *task.Task) {
	l, d := w.pass.log, w.pass.log.directory
	if !w.made || d.logs.At(l.Number) != l {
		return
	}
	for _, kind := range segmentKinds {
		path := l.fileOf(w.segment, kind)
		d.files.forget(path)
		if err := d.removeFile(t, path, d.hurried); err != nil {
			l.tidied = false
		}
	}
}
