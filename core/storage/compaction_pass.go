package storage

import (
	"errors"
	"fmt"
	"math"
	"time"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/task"
)

// pass is one compaction of a log.
type pass struct {
	log      *Log
	cuts     uint64        // of the log, as long as only the pass itself changes it
	end      record.Offset // of what may be compacted
	keys     *keyTable
	endings  *endings
	through  record.Offset // nothing below had to be left alone
	replaced int           // how many segments were
	began    task.Instant
	bytes    int64 // read and written
	rate     int64 // at which that was
}

// run makes the pass. Errors: errChanged, when the log was changed or is wanted meanwhile; the disk's.
func (p *pass) run(t *task.Task) error {
	l := p.log
	if !l.tidied {
		if err := l.tidy(t); err != nil {
			return err
		}
		l.tidied = true
	}
	if err := p.learn(t); err != nil {
		return err
	}
	p.through = p.keys.end
	for _, group := range p.groups() {
		if err := p.rewrite(t, group); err != nil {
			return err
		}
	}
	if err := p.check(); err != nil {
		return err
	}
	l.reached = max(l.reached, p.keys.end)
	if p.through > l.clean {
		r := &replacement{clean: p.through, basis: p.keys.end}
		l.journal(r.entry())
		return l.replace(r)
	}
	return nil
}

// check says whether the pass may go on.
func (p *pass) check() error {
	l, d := p.log, p.log.directory
	if d.journal.Failure() != nil || d.stopping || d.logs.At(l.Number) != l || l.cuts != p.cuts || l.holds > 0 {
		return errChanged
	}
	return nil
}

// learn fills the table of keys with what is new since the last pass.
func (p *pass) learn(t *task.Task) error {
	l, o := p.log, &p.log.directory.options.Compaction
	from := max(l.clean, l.start)
	id := l.directory.env.Random.UUID(env.StreamKeySecret, uint64(l.Number), uint64(p.began))
	p.keys = newKeyTable(secretOf(id), int(min(p.end-from, math.MaxInt32)), min(o.KeyBytes, l.directory.env.Limits.Of(env.LimitKeyTable)))
	p.keys.end, p.endings = from, l.endingsOf(p.end)
	for _, s := range l.segments {
		if s.end <= from || s.end > p.end || l.doubtsIn(s) {
			continue
		}
		room, err := true, error(nil)
		errRead := p.read(t, s, func(w *sieving, batch []byte, h *record.Header) bool {
			room, err = p.keys.learn(w, batch, h, from, p.endings)
			return room && err == nil
		})
		switch {
		case errors.Is(errRead, errDoubt) || errors.Is(err, errUnreadable):
			continue // it is left alone, too
		case errRead != nil || err != nil:
			return errors.Join(errRead, err)
		case !room:
			l.directory.env.Probe.Sometimes(env.MarkKeysFull)
			if mutant.On(mutant.FullTableIsClean) {
				p.keys.end = max(p.keys.end, p.end)
			}
			return nil
		}
	}
	p.keys.end = max(p.keys.end, p.end)
	return nil
}

// errDoubt says that a segment turned out to be damaged. It is in doubt now, and stays as it is.
var errDoubt = errors.New("a batch is damaged")

// doubtsIn says whether something in the segment is in doubt.
func (l *Log) doubtsIn(s *logSegment) bool {
	for _, d := range l.doubts {
		if d.base < s.end && s.base < d.end {
			return true
		}
	}
	return false
}

// stretch is a run of whole, checked batches of a segment in memory.
type stretch struct {
	memory  []byte
	headers []record.Header
	places  []uint32
}

// read reads a segment's batches and has take called for each, apart from the loop, until it says false. Errors: errDoubt,
// errChanged, the disk's.
func (p *pass) read(t *task.Task, s *logSegment, take func(w *sieving, batch []byte, h *record.Header) bool) error {
	l, d := p.log, p.log.directory
	at, next := uint32(0), s.base
	for more := true; more && at < s.size; {
		sc := &scanner{log: l, segment: s, cuts: p.cuts, want: scanBytes, at: at, next: next}
		var x stretch
		err := sc.walk(t, func(h *record.Header, _ []byte) bool {
			x.headers, x.places = append(x.headers, *h), append(x.places, sc.at-sc.base)
			x.memory = sc.keep()
			return true
		}, func() bool { return x.memory != nil })
		if err == nil {
			err = p.check()
		}
		if err == nil && (l.doubtsIn(s) || sc.given) {
			err = errDoubt
		}
		if err == nil && x.memory != nil {
			d.env.Work.Do(func(place int) {
				for i := range x.headers {
					h := &x.headers[i]
					if more = take(&d.sieving[place], x.memory[x.places[i]:], h); !more {
						return
					}
				}
			}).Wait(t)
			err = p.check()
		}
		if x.memory != nil {
			d.env.Disk.FreeBuffer(x.memory)
		}
		if err != nil {
			return err
		}
		p.pace(t, int64(sc.at-at))
		at, next = sc.at, sc.next
	}
	return p.check()
}

// pace waits until reading and writing so much more is in order.
func (p *pass) pace(t *task.Task, bytes int64) {
	d := p.log.directory
	p.bytes += bytes
	for !d.stopping {
		rate := d.options.Compaction.BytesPerSecond
		if rate != p.rate { // what was done at another rate does not count
			p.rate, p.began, p.bytes = rate, d.env.Loop.Now(), bytes
		}
		if rate == 0 {
			return
		}
		due := time.Duration(p.bytes/rate)*time.Second + time.Duration(p.bytes%rate*int64(time.Second/time.Microsecond)/rate)*time.Microsecond
		at := p.began.Add(due)
		if at <= d.env.Loop.Now() {
			return
		}
		d.compactStop.Wait(t, at)
	}
}

// groups returns the segments below the end of the table, those together that fit into one. Requires: nothing was waited for since the
// log was checked.
func (p *pass) groups() (groups [][]*logSegment) {
	l := p.log
	var group []*logSegment
	bytes, entries := 0, uint32(0)
	segmentsMax := l.directory.env.Limits.Of(env.LimitReplacedSegments)
	for _, s := range l.segments {
		if s.end > p.end || s.base >= p.keys.end {
			break
		}
		if l.doubtsIn(s) { // it is left as it is, and what stands around it need not be
			p.through = min(p.through, s.base)
			if len(group) > 0 {
				groups, group = append(groups, group), nil
			}
			bytes, entries = 0, 0
			continue
		}
		bytes, entries = bytes+int(s.size), entries+max(s.indexes.offsetEntries, s.indexes.timeEntries)
		fits := len(group) > 0 && len(group) < segmentsMax && bytes <= min(l.config.SegmentBytes, math.MaxInt32) &&
			int64(s.end-group[0].base) <= math.MaxInt32 && int(entries)*12 <= l.config.IndexBytesMax
		if !fits && len(group) > 0 {
			groups, group = append(groups, group), nil
			bytes, entries = int(s.size), max(s.indexes.offsetEntries, s.indexes.timeEntries)
		}
		group = append(group, s)
	}
	if len(group) > 0 {
		groups = append(groups, group)
	}
	if mutant.On(mutant.ReplacedOutOfOrder) {
		for i, k := 0, len(groups)-1; i < k; i, k = i+1, k-1 {
			groups[i], groups[k] = groups[k], groups[i]
		}
	}
	return groups
}

// rewrite puts one segment in the place of a group, if that saves anything. What is damaged or can't be opened is left as it is, and
// so are records above it that delete keys: there may be an older value in it. Errors: as of run.
func (p *pass) rewrite(t *task.Task, group []*logSegment) error {
	l, d := p.log, p.log.directory
	w, err := p.begin(group)
	if err == nil {
		err = w.write(t)
	}
	if err == nil && w.worth() {
		if err = w.finish(t); err == nil {
			err = p.replace(w)
		}
		if err == nil {
			return nil
		}
	}
	w.remove(t)
	if errors.Is(err, errDoubt) || errors.Is(err, errUnreadable) {
		p.through = min(p.through, group[0].base)
		d.env.Probe.Sometimes(env.MarkCompactionPassedOver)
		return p.check()
	}
	if err != nil && !errors.Is(err, errChanged) {
		err = fmt.Errorf("%s: %w", l.Name, err)
	}
	return err
}

// replace takes what was written into the log.
func (p *pass) replace(w *rewriting) error {
	l := p.log
	if err := p.check(); err != nil {
		return err
	}
	r := &replacement{segment: w.segment, clean: l.clean, basis: p.keys.end, forgotten: w.forgotten}
	for _, s := range w.group {
		if l.doubtsIn(s) {
			return errDoubt
		}
		r.replaced = append(r.replaced, segmentKey{s.base, s.generation})
	}
	if _, ok := l.standing(r.replaced); !ok {
		return errChanged
	}
	l.journal(r.entry())
	err := l.replace(r)
	l.directory.holdTrash(l)
	p.cuts = l.cuts
	p.replaced++
	return err
}
