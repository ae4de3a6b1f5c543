package storage

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"barnabas/core/internal/ioclass"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage/internal/corrupt"
	"barnabas/core/task"
)

// Repair replaces the corrupt ranges of a log with batches from other replicas, the donors (rule
// S12). An offset and its leader epoch identify a record, so any replica can be a donor, whatever
// its role.
//
//	reread    try the journal again (corruption_unreadable.go)
//	locate    find the holes, which are the bytes of the corrupt ranges (repair_holes.go)
//	fetch     ask the donors for the batches (repair_fetch.go, repair_serve.go)
//	patch     write them into the holes, if they fit (repair_patch.go, repair_confirm.go, repair_write.go)
//	merge     otherwise combine the replicas' logs (repair_merge.go, repair_sources.go, repair_markers.go)
//	consent   wait for an operator if no replica has some offsets (repair_loss.go)
//	rewrite   swap in the merged segments (repair_rewrite.go)

// Donor sends a request to another node's Directory.ServeRepair, and returns the response.
type Donor func(t *task.Task, request []byte) (response []byte, err error)

// ErrNoCopy is returned by Repair if every donor lacks every batch that is still corrupt.
var ErrNoCopy = errors.New("no replica has an intact copy")

// logRepairer locates a log's holes, serves other replicas, and keeps state between repairs.
type logRepairer struct {
	log *Log

	located  []locatedHoles
	rewrites int
	blocked  []blockedMerge

	withoutCopy corrupt.Ranges // what the last attempt found no usable copy of, although all donors responded
	foundWith   corrupt.Ranges // the log's corrupt ranges at that time
	accepted    corrupt.Ranges // what an operator has given up
}

func (l *Log) repairer() *logRepairer {
	if l.repair == nil {
		l.repair = &logRepairer{log: l}
	}
	return l.repair
}

// Rewrites returns how often a repair has replaced whole segments in this process. State that was
// built from the log's earlier batches may not match the later ones.
func (l *Log) Rewrites() int {
	if l.repair == nil {
		return 0
	}
	return l.repair.rewrites
}

// repair is one attempt to repair a log.
type repair struct {
	guard  // renewed after the attempt's own changes
	donors []*donor
	store  *donor // may be nil

	patched []hole // the patches of the current segment, which are durable but still offline

	hasUnconfirmed bool // a patch has fit, but was left to a merge
	trustsSizes    bool // a patch needs no matching checksums
}

// StoreReader returns batches of a log from the object store, from the one that contains the offset.
type StoreReader func(t *task.Task, from record.Offset) (batches []byte, err error)

// Repair makes one attempt to repair the log's corrupt ranges, and returns nil if none is left.
// Any other result, even ErrNoCopy, may change when the attempt is repeated. The batches that a
// donor has evicted come from read, unless that is nil. Requires: no other attempt for this log is in
// progress.
func (l *Log) Repair(t *task.Task, donors []Donor, read StoreReader) error {
	defer ioclass.Enter(l.directory.env.Loop, ioclass.Repair).Leave()
	d, r := l.directory, &repair{guard: l.guard(), store: storeDonor(read)}
	if err := r.checkStale(); err != nil {
		return err
	}
	d.tasks.running++
	defer d.tasks.done()
	for _, send := range donors {
		r.donors = append(r.donors, &donor{send: send})
	}
	before := slices.Clone(l.corrupt)
	err := r.run(t)
	isChanged := !slices.Equal(before, l.corrupt)
	if isChanged && !l.isDropped() {
		l.syncer.needsSeal = true
		l.markChanged()
		d.requestCheckpointForLogs()
	}
	switch {
	case errors.Is(err, errSync):
		d.journal.Fail(err)
		return err
	case len(l.corrupt) == 0:
		lr := l.repairer()
		lr.withoutCopy, lr.accepted, lr.blocked = nil, nil, nil
		return nil
	case err != nil:
		return err
	case isChanged:
		return errors.New("some ranges are still corrupt")
	}
	return ErrNoCopy
}

// run repairs each corrupt segment, and discards what has no copy if that is accepted. A batch that
// no donor has is not an error.
func (r *repair) run(t *task.Task) error {
	l, lr := r.log, r.log.repairer()
	// The journal comes first. It may serve an offline batch again, and otherwise writeback must zero
	// that batch before a patch can fill its place.
	awaited, failed := r.rereadJournal(t)
	if errors.Is(failed, errStale) {
		return failed
	}
	var withoutCopy corrupt.Ranges
	var unpatched []*logSegment
	// Each step waits, so retention, compaction or an earlier step may have replaced a segment, or
	// repaired it. Both loops therefore look it up again.
	for _, s := range slices.Clone(l.segments) {
		if !l.corrupt.Overlaps(s.base, s.end) || l.segments.withBase(s.base) != s {
			continue
		}
		if _, end := l.corrupt.Within(s.base, s.end); end > awaited {
			if failed == nil {
				withoutCopy = withoutCopy.Union(r.corruptIn(s))
			}
			continue
		}
		switch err := r.patchSegment(t, s); {
		case errors.Is(err, errStale) || errors.Is(err, errSync):
			return err
		case err != nil && !errors.Is(err, errOtherLayout) && !errors.Is(err, errPartialCopy):
			failed = err
		case err != nil || len(r.corruptIn(s)) > 0 && lr.isAccepted(r.corruptIn(s)):
			unpatched = append(unpatched, s)
		default: // every donor lacks all that is left
			withoutCopy = withoutCopy.Union(r.corruptIn(s))
		}
	}
	// The merges follow all patches, because one merge may cover the whole log. An earlier merge would
	// count the offsets as lost that a patch can still take from the object store.
	for _, s := range unpatched {
		if !l.corrupt.Overlaps(s.base, s.end) || l.segments.withBase(s.base) != s {
			continue
		}
		lost, err := r.mergeSegment(t, s)
		if errors.Is(err, errStale) || errors.Is(err, errSync) {
			return err
		}
		withoutCopy, failed = withoutCopy.Union(lost), cmp.Or(err, failed)
	}
	// A patch that only its size supports is the last resort, because it could bring back a removed key.
	if failed != nil && r.hasUnconfirmed && !r.trustsSizes {
		r.trustsSizes = true
		return r.run(t)
	}
	// The offer of a loss is published last, together with the ranges that it was computed from, so an
	// operator never consents to the result of half an attempt.
	lr.withoutCopy, lr.foundWith = withoutCopy, slices.Clone(l.corrupt)
	if mutant.On(mutant.LossWithoutConsent) && !isMetadataTopic(l.TopicID) {
		lr.accepted, lr.withoutCopy, lr.located = lr.accepted.Union(withoutCopy), nil, nil
	}
	return failed
}

// patchSegment fills the holes of a segment as far as possible. Errors: as for patchHole.
func (r *repair) patchSegment(t *task.Task, s *logSegment) (failed error) {
	if err := r.prepare(t, s); err != nil {
		return err
	}
	holes, err := r.log.repairer().locateHoles(t, s)
	if err != nil {
		return err
	}
	if mutant.On(mutant.RepairUnwritten) {
		return r.bringOnline(t, s, holes...)
	}
	needsRewrite := false
	r.patched = nil
	for _, h := range holes {
		switch err := r.patchHole(t, s, h); {
		case errors.Is(err, errStale) || errors.Is(err, errSync):
			return err
		case errors.Is(err, errOtherLayout):
			needsRewrite = true
		case err != nil && (failed == nil || !errors.Is(err, errPartialCopy)):
			failed = err
		}
	}
	if err := r.bringOnline(t, s, r.patched...); err != nil {
		return err
	}
	if needsRewrite {
		return errOtherLayout
	}
	return failed
}

// prepare makes sure that a checkpoint relies on the segment's file for the corrupt ranges.
// Otherwise recovery would recreate the file, or write zeros over the repaired batches.
func (r *repair) prepare(t *task.Task, s *logSegment) error {
	l := r.log
	isCreated, err := r.ensureFile(t, s)
	if err != nil {
		return err
	}
	_, end := l.corrupt.Within(s.base, s.end)
	hasLost := slices.ContainsFunc(l.tail, func(b batchInfo) bool { return b.lost && b.base >= s.base && b.base < s.end })
	if _, isLocated := l.repairer().cachedHoles(s); isCreated || end > l.offsets.SyncedEnd() || hasLost && !isLocated {
		if err := r.checkpoint(t); err != nil {
			return err
		}
	}
	if _, end := l.corrupt.Within(s.base, s.end); end > l.offsets.SyncedEnd() {
		return errors.New("the corrupt range is not written back yet")
	}
	return nil
}

// checkpoint writes back all logs, and waits for the checkpoint that records it.
func (r *repair) checkpoint(t *task.Task) error {
	c := &r.log.directory.checkpointer
	begun := c.begun
	c.forced = true
	c.wake.Raise()
	return r.await(t, "a checkpoint", func() bool { return c.completed > begun })
}

// repairWaitMax bounds each wait of an attempt for local work, unless the disk is slow (rule T12).
const repairWaitMax = 5 * time.Second

// await polls a condition. Repairs are too rare to justify a signal for each.
func (r *repair) await(t *task.Task, what string, condition func() bool) error {
	loop, timeout := t.Loop(), &r.log.directory.repairTimeout
	began, deadline := loop.Now(), loop.Now().Add(timeout.Duration())
	defer func() { timeout.Observe(loop.Now(), loop.Now().Sub(began)) }()
	for r.checkStale() == nil && !condition() {
		if loop.Now() >= deadline {
			return fmt.Errorf("timed out waiting for %s", what)
		}
		t.Sleep(t.Loop().Now().Add(busyDirDelay))
	}
	return r.checkStale()
}

// checkStale returns errStale if the attempt must stop.
func (r *repair) checkStale() error {
	if r.log.directory.isDone() {
		return errStale
	}
	return r.guard.checkStale()
}

// mayBeCompacted reports whether replicas may differ in which records of the segment they have.
func (r *repair) mayBeCompacted(s *logSegment) bool {
	l := r.log
	return l.config.Compact || l.compaction.offsetMapEnd > max(s.base, l.LocalStart())
}
