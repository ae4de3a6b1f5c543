package storage

import (
	"errors"
	"time"

	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/placement"
	"barnabas/core/task"
)

// scrubInterval is the scrubber's pause between two segments.
const scrubInterval = time.Second

// scrub reads segment files at a limited rate to detect corruption before a client needs the
// records.
func (d *Directory) scrub(t *task.Task) {
	defer d.tasks.done()
	if d.options.ScrubBytes == 0 {
		return
	}
	if mutant.On(mutant.ScrubberIdle) {
		return
	}
	at, base := d.readScrubPosition(t)
	savedAt, checksSizes := d.env.Loop.Now(), true
	for !d.isDone() {
		var err error
		var pause time.Duration
		if checksSizes {
			if checksSizes, err = false, d.checkFileSizes(t); err == nil {
				err = d.scrubUncovered(t)
			}
		} else if l, s := d.nextSegmentToScrub(t, at, base); s == nil {
			at, base, checksSizes, pause = 0, 0, true, 10*scrubInterval
		} else {
			at, base, pause = l.Number, s.end, scrubInterval
			err = d.scrubSegment(t, l, s)
		}
		if err != nil && !errors.Is(err, errStale) && !d.handleShortage(err) {
			d.journal.Fail(err)
		}
		if !d.isDone() && at > 0 && d.env.Loop.Now().Sub(savedAt) >= d.env.Knobs.Duration(simhook.KnobScrubSaveInterval) {
			savedAt = d.env.Loop.Now()
			d.writeScrubPosition(t, at, base)
		}
		if !d.isDone() && pause > 0 {
			d.tasks.wakeScrubber.Wait(t, d.env.Loop.Now().Add(pause))
		}
	}
}

// scrubUncovered scrubs the segments that lack placement checksums, which gives them those (rule J44).
func (d *Directory) scrubUncovered(t *task.Task) error {
	w := d.iterateLogs(t)
	for l := w.next(); l != nil; l = w.next() {
		for _, s := range l.segments {
			if d.isDone() || d.checksums.isSaveFailing {
				return nil
			}
			isCurrent := !l.isDropped() && l.segments.withBase(s.base) == s && s.base < l.offsets.SyncedEnd()
			if !isCurrent || s.checksums.Covered() == s.size || l.corrupt.Overlaps(s.base, s.end) {
				continue
			}
			if err := ignoreStale(d.scrubSegment(t, l, s)); err != nil {
				return err
			}
			if !d.isDone() { // scrubSegment limits the rate only of whole reads
				d.tasks.wakeScrubber.Wait(t, d.env.Loop.Now().Add(d.scrubDuration(int(s.size)%l.scanBytes())))
			}
		}
	}
	return nil
}

// scrubDuration returns how long the scrub should take for that many bytes.
func (d *Directory) scrubDuration(bytes int) time.Duration {
	return time.Duration(bytes) * time.Second / time.Duration(d.options.ScrubBytes)
}

// nextSegmentToScrub returns the first segment with synced data at or after the given log and base
// offset.
func (d *Directory) nextSegmentToScrub(t *task.Task, at LogNumber, base record.Offset) (*Log, *logSegment) {
	w := d.iterateLogs(t)
	w.current = max(at, 1) - 1
	for l := w.next(); l != nil; l = w.next() {
		for _, s := range l.segments {
			if (l.Number > at || s.base >= base) && s.base < l.offsets.SyncedEnd() {
				return l, s
			}
		}
	}
	return nil, nil
}

// scrubSegment verifies the batches in a segment's file.
func (d *Directory) scrubSegment(t *task.Task, l *Log, s *logSegment) error {
	d.env.Probe.Hit(simhook.ProbeScrubbed)
	sc := &scanner{guard: l.guard(), segment: s, readSize: l.scanBytes(), bypassCache: true, nextOffset: s.base}
	read, since := 0, d.env.Loop.Now()
	isConsecutive := true
	var renewed placement.Checksums // replaces checksums that have void blocks
	hasVoid, seed := s.checksums.HasVoid(), l.checksummer().seed(s)
	var err error
	for err == nil && sc.position < sc.limit() && !sc.gaveUp && !d.stopping {
		err = sc.scan(t, func(h *record.Header, p []byte) bool {
			read += len(p)
			if hasVoid {
				renewed.Add(seed, placedAt(sc.position, h), uint32(len(p)))
			}
			isConsecutive = isConsecutive && h.BaseOffset == sc.nextOffset
			return true
		}, func() bool { return read >= l.scanBytes() })
		if read >= l.scanBytes() {
			// Apply the rate limit.
			since = since.Add(d.scrubDuration(read))
			d.tasks.wakeScrubber.Wait(t, since)
			read, since = 0, d.env.Loop.Now()
		}
		if sc.guard.isStale() {
			return errStale
		}
	}
	isIntact := err == nil && renewed.Covered() == sc.limit() && !l.corrupt.Overlaps(s.base, s.end)
	if hasVoid && isIntact && s.checksums.HasVoid() && !d.checksums.isSaveFailing {
		s.checksums.Replace(renewed)
		l.checksummer().addTail(s, sc.nextOffset)
		l.markChanged()
	}
	// An import assumes gaps in the segments that it does not read. Without them, each base offset
	// has only one possible value (rule J43), and reads can be mapped.
	isComplete := err == nil && sc.position == s.size && sc.nextOffset == s.end
	if s.mayHaveGaps && isComplete && isConsecutive && !l.corrupt.Overlaps(s.base, s.end) {
		s.mayHaveGaps = false
		l.markChanged()
	}
	return err
}
