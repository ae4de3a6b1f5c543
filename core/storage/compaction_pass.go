package storage

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// compactionPass is one round of compaction of a log.
type compactionPass struct {
	guard                  // renewed after the pass's own changes
	end      record.Offset // end offset of the cleanable range
	offsets  *offsetMap
	txns     *txnOutcomes
	cleanEnd record.Offset // no segment below it was skipped
	replaced int           // the number of swaps so far
	started  task.Instant
	bytes    int64 // read and written since started
	rate     int64 // the rate limit that applied to those bytes
	isRepair bool  // it only writes the segments of a repair, and is neither paused nor throttled
}

// run executes the pass. Errors: errStale if the log was changed or compaction was paused
// meanwhile; I/O errors.
func (p *compactionPass) run(t *task.Task) error {
	l := p.log
	if err := p.checkStale(); err != nil {
		return err
	}
	l.compaction.storePurgedEnd(0) // from now on, offsetMapEnd no longer stands in for it
	l.compaction.inPass = true
	defer func() { l.compaction.inPass = false }()
	if err := l.compaction.ensureNoOrphans(t); err != nil {
		return err
	}
	if err := p.buildOffsetMap(t); err != nil {
		return err
	}
	p.cleanEnd = p.offsets.end
	var noSpace error
	for _, group := range p.groupSegments() {
		if mutant.On(mutant.MarkerRemovedAcrossSegments) {
			clear(p.txns.ongoing)
		}
		err := p.rewrite(t, group)
		if lacksSpace(err) && l.directory.compactor.reserve.isInUse {
			// Less may remain of a later group. This one is skipped like a corrupt one.
			p.cleanEnd, noSpace, err = min(p.cleanEnd, group[0].base), err, p.checkStale()
		}
		if err != nil {
			return err
		}
	}
	if err := cmp.Or(p.checkStale(), noSpace); err != nil {
		return err
	}
	l.compaction.lastPassEnd = max(l.compaction.lastPassEnd, p.offsets.end)
	if p.cleanEnd > l.compaction.cleanEnd {
		r := &replacement{cleanEnd: p.cleanEnd, offsetMapEnd: p.offsets.end}
		l.appendEntry(r.entry())
		return l.compaction.replace(r)
	}
	return nil
}

// checkStale returns errStale if the pass must stop.
func (p *compactionPass) checkStale() error {
	if p.log.directory.isDone() || p.log.compaction.pauses > 0 && !p.isRepair {
		return errStale
	}
	return p.guard.checkStale()
}

// buildOffsetMap fills the offset map from the records that were written since the last pass.
func (p *compactionPass) buildOffsetMap(t *task.Task) error {
	l, o := p.log, &p.log.directory.options.Compaction
	from := max(l.compaction.cleanEnd, l.LocalStart())
	id := l.directory.env.Random.UUID(env.StreamKeySecret, uint64(l.Number), uint64(p.started))
	keys := int64(p.end - from)
	if keys >= minOffsetGap { // the offsets of a recovery's gap have no keys
		keys = min(keys, l.bytes)
	}
	p.offsets = newOffsetMap(sipKeyOf(id), int(min(keys, math.MaxInt32)),
		min(o.KeyBytes, l.directory.env.Knobs.Of(simhook.KnobKeyTable)))
	p.offsets.end, p.txns = from, l.compaction.txnOutcomesBelow(p.end)
	for _, s := range l.segments {
		if s.end <= from || s.end > p.end || l.corrupt.Overlaps(s.base, s.end) {
			continue
		}
		room, err := true, error(nil)
		errRead := p.readSegment(t, s, nil, func(w *filterScratch, batch []byte, h *record.Header) bool {
			room, err = p.offsets.addBatch(w, batch, h, from, p.txns)
			return room && err == nil
		})
		switch {
		case errors.Is(errRead, errCorruptSegment) || errors.Is(err, errUnreadable):
			continue // the rewrite skips this segment too
		case errRead != nil || err != nil:
			return errors.Join(errRead, err)
		case !room:
			l.directory.env.Probe.Hit(simhook.ProbeOffsetMapFull)
			if mutant.On(mutant.FullTableIsClean) {
				p.offsets.end = max(p.offsets.end, p.end)
			}
			return nil
		}
	}
	p.offsets.end = max(p.offsets.end, p.end)
	return nil
}

// errCorruptSegment means that a segment was found to be corrupt. The range has been marked, and
// the segment stays as it is.
var errCorruptSegment = errors.New("corrupt batch")

// scannedBatches holds consecutive verified batches of a segment.
type scannedBatches struct {
	memory    []byte
	headers   []record.Header
	positions []uint32
}

// readSegment calls take for each batch of the segment, off the event loop, until it returns false.
// In between it writes the pending output of out, which may be nil. Errors: errCorruptSegment,
// errStale, and those of writeOutput.
func (p *compactionPass) readSegment(
	t *task.Task, s *logSegment, out *segmentOutput, take func(w *filterScratch, batch []byte, h *record.Header) bool,
) error {
	l, d := p.log, p.log.directory
	at, next := uint32(0), s.base
	for more := true; more && at < s.size; {
		sc := &scanner{guard: p.guard, segment: s, readSize: l.scanBytes(), position: at, nextOffset: next}
		var x scannedBatches
		err := sc.scan(t, func(h *record.Header, _ []byte) bool {
			x.headers, x.positions = append(x.headers, *h), append(x.positions, sc.position-sc.memoryStart)
			x.memory = sc.detach()
			return true
		}, func() bool { return x.memory != nil })
		if err == nil {
			err = p.checkStale()
		}
		if err == nil && (l.corrupt.Overlaps(s.base, s.end) || sc.gaveUp) {
			err = errCorruptSegment
		}
		for i := 0; err == nil && more && i < len(x.headers); {
			d.env.Work.Do(func(int) {
				for ; more && i < len(x.headers) && !out.isFull(); i++ {
					more = take(&d.compactor.scratch, x.memory[x.positions[i]:], &x.headers[i])
				}
			}).Wait(t)
			err = p.checkStale()
			if err == nil && out.isFull() {
				err = out.writer.writeOutput(t, out.file)
			}
		}
		if x.memory != nil {
			d.env.Disk.FreeBuffer(x.memory)
		}
		if err != nil {
			return err
		}
		p.throttle(t, int64(sc.position-at))
		at, next = sc.position, sc.nextOffset
	}
	return p.checkStale()
}

// throttle accounts for bytes of I/O and waits as long as the rate limit requires.
func (p *compactionPass) throttle(t *task.Task, bytes int64) {
	d := p.log.directory
	p.bytes += bytes
	for !d.stopping && !p.isRepair {
		rate := d.options.Compaction.BytesPerSecond
		if rate != p.rate { // restart the accounting when the limit changes
			p.rate, p.started, p.bytes = rate, d.env.Loop.Now(), bytes
		}
		if rate == 0 {
			return
		}
		due := time.Duration(p.bytes/rate)*time.Second +
			time.Duration(p.bytes%rate*int64(time.Second/time.Microsecond)/rate)*time.Microsecond
		at := p.started.Add(due)
		if at <= d.env.Loop.Now() {
			return
		}
		d.compactor.wake.Wait(t, at)
	}
}

// groupSegments divides the segments that the offset map covers into groups that each fit into one
// segment. Requires: the task has not waited since checkStale.
func (p *compactionPass) groupSegments() (groups [][]*logSegment) {
	l := p.log
	var group []*logSegment
	bytes, entries := 0, uint32(0)
	segmentsMax := l.directory.env.Knobs.Of(simhook.KnobReplacedSegments)
	for _, s := range l.segments {
		if s.end > p.end || s.base >= p.offsets.end {
			break
		}
		if l.corrupt.Overlaps(s.base, s.end) { // skip it, but compact its neighbors
			p.cleanEnd = min(p.cleanEnd, s.base)
			if len(group) > 0 {
				groups, group = append(groups, group), nil
			}
			bytes, entries = 0, 0
			continue
		}
		bytes, entries = bytes+int(s.size), entries+max(s.indexSums.offsetEntries, s.indexSums.timeEntries)
		fits := len(group) > 0 && len(group) < segmentsMax && bytes <= min(l.config.SegmentBytes, math.MaxInt32) &&
			int64(s.end-group[0].base) <= math.MaxInt32 && int(entries)*12 <= l.config.IndexBytesMax
		if !fits && len(group) > 0 {
			groups, group = append(groups, group), nil
			bytes, entries = int(s.size), max(s.indexSums.offsetEntries, s.indexSums.timeEntries)
		}
		group = append(group, s)
	}
	if len(group) > 0 {
		groups = append(groups, group)
	}
	if mutant.On(mutant.ReplacedOutOfOrder) {
		slices.Reverse(groups)
	}
	return groups
}

// rewrite replaces a group of segments with one compacted segment, if that changes anything. A
// group that is corrupt or unreadable is skipped. All later tombstones are then kept, because the
// group may hold older values of their keys. Errors: as for run.
func (p *compactionPass) rewrite(t *task.Task, group []*logSegment) error {
	l, d := p.log, p.log.directory
	w, err := p.newSegmentWriter(group)
	if err == nil {
		err = w.write(t)
	}
	if err == nil && w.hasChanges() {
		if err = w.finish(t); err == nil {
			err = p.replace(w)
		}
		if err == nil {
			return nil
		}
	}
	w.removeFiles(t)
	if errors.Is(err, errCorruptSegment) || errors.Is(err, errUnreadable) {
		p.cleanEnd = min(p.cleanEnd, group[0].base)
		d.env.Probe.Hit(simhook.ProbeCompactionSkipped)
		return p.checkStale()
	}
	if err != nil && !errors.Is(err, errStale) {
		err = fmt.Errorf("%s: %w", l.Name, err)
	}
	return err
}

// replace swaps the new segment into the log.
func (p *compactionPass) replace(w *segmentWriter) error {
	l := p.log
	if err := p.checkStale(); err != nil {
		return err
	}
	r := &replacement{
		segment: w.segment, cleanEnd: l.compaction.cleanEnd, offsetMapEnd: p.offsets.end,
		removedAborts: w.removedAborts,
	}
	for _, s := range w.group {
		if l.corrupt.Overlaps(s.base, s.end) {
			return errCorruptSegment
		}
		r.replaced = append(r.replaced, segmentKey{s.base, s.generation})
	}
	if _, ok := l.segments.find(r.replaced); !ok {
		return errStale
	}
	assert.AtMost(r.segment.end, min(l.offsets.SyncedEnd(), l.DurableEnd()), l.Name, "compaction replaces synced segments")
	if w.purgedEnd > 0 {
		l.compaction.recordPurge(w.purgedEnd)
	}
	l.appendEntry(r.entry())
	err := l.compaction.replace(r)
	l.directory.assignTrashSequence(l)
	p.guard = l.guard()
	p.replaced++
	return err
}
