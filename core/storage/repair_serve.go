package storage

import (
	"errors"
	"time"

	"barnabas/core/internal/ioclass"
	"barnabas/core/record"
	"barnabas/core/task"
)

// donorPause is how long a request for a whole log pauses its compaction.
const donorPause = time.Second

// errEvicted is the failure of a donor that has the offset only in the object store. The requester
// recognizes its text.
var errEvicted = errors.New("its copy is in the object store")

// errRepairing is the failure of a donor whose corrupt range has become readable again.
var errRepairing = errors.New("it is repairing its own copy")

// errIncomplete is the failure of a verification whose range ends beyond the log.
var errIncomplete = errors.New("its log is incomplete")

// ServeRepair responds to a request of another node's Log.Repair. It serves all durable batches,
// committed or not, so the caller must have authorized the requester as a node of the cluster.
func (d *Directory) ServeRepair(t *task.Task, request []byte) []byte {
	defer ioclass.Enter(d.env.Loop, ioclass.Repair).Leave()
	var m repairResponse
	q, err := decodeRepairRequest(request)
	if err == nil && q.wantsSpans {
		m.spans, err = d.readSpans(t, q)
	} else if err == nil {
		m, err = d.readForRepair(t, q)
	}
	if err != nil {
		m = repairResponse{failure: err.Error()}
	} else if l := d.byPartition[q.partitionKey]; l != nil {
		// Batches were read in this step, so the state is theirs.
		stamp := [...]int64{int64(d.OpenCount()), int64(l.Number), l.guard().stamp()}
		m.donorState = donorState{
			stamp: stamp, cleanEnd: l.compaction.cleanEnd, isCorrupt: len(l.corrupt) > 0,
			compactedEnd: l.compaction.offsetMapEnd, purgedEnd: l.compaction.purgedEnd(),
		}
		m.stableEnd = l.LastStableOffset(l.End())
	}
	m.hasSpans = q.wantsSpans
	return m.encode()
}

// IsMetadataRepair reports whether the request is a valid one for the metadata log.
func IsMetadataRepair(request []byte) bool {
	q, err := decodeRepairRequest(request)
	return err == nil && isMetadataTopic(q.topic)
}

func (d *Directory) readForRepair(t *task.Task, q repairRequest) (m repairResponse, err error) {
	for range maxReadRetries { // a loaded batch is not pinned, so it can be gone when the task resumes
		l := d.byPartition[q.partitionKey]
		if l != nil && q.isWhole {
			d.env.Loop.At(d.env.Loop.Now().Add(donorPause), l.PauseCompaction())
		}
		if l != nil && q.isWhole && !q.isVerification && !d.isDone() {
			logMatcher{l}.forgetCopiedCleanEnd()
		}
		switch {
		case d.isDone():
			return m, ErrStopping
		case l == nil || q.from >= min(l.End(), q.end):
			return repairResponse{next: q.end}, nil
		case q.isVerification && q.isWhole && l.DurableEnd() < q.end:
			return m, errIncomplete
		case q.from < l.Start():
			return repairResponse{next: l.Start()}, nil
		case q.from < l.LocalStart():
			return m, errEvicted
		case l.corrupt.At(q.from) != nil && q.isComparison:
			return repairResponse{next: l.SkipCorruption(q.from)}, nil
		case l.corrupt.At(q.from) != nil:
			return l.repairer().describeHole(t, q.from)
		}
		if m, err = l.repairer().readDonated(q); !errors.Is(err, ErrNotInMemory) {
			return m, err
		}
		loaded := task.NewPending[task.Done](d.env.Loop) // other readers may wait for the same load
		l.Load(q.from).Then(loaded.Complete)
		if _, err := loaded.Wait(t); err != nil && l.corrupt.At(q.from) == nil {
			return m, err
		}
	}
	return m, err
}

// readDonated returns the requested batches that are in memory, and at least one. Errors: as for
// Read.
func (lr *logRepairer) readDonated(q repairRequest) (m repairResponse, err error) {
	l, s, end := lr.log, &Slice{}, q.from
	defer s.Release()
	if err := l.Read(s, q.from, l.DurableEnd(), l.directory.knobs.sequentialReadBytes, true); err != nil {
		return m, err
	}
	for p := range s.Batches {
		h, err := record.ParseHeader(p)
		if err != nil || end >= q.end {
			break
		}
		logMatcher{l}.noteRead(&h)
		m.batches, end = append(m.batches, p...), h.EndOffset()
	}
	if len(m.batches) == 0 {
		return m, errors.New("its copy is not durable yet")
	}
	if q.isWhole {
		m.aborted = l.AbortedIn(q.from, end)
	}
	return m, nil
}

// describeHole returns the response for an offset that is corrupt here too. With the size of the
// hole, the requester can place the batches that follow it.
func (lr *logRepairer) describeHole(t *task.Task, from record.Offset) (repairResponse, error) {
	l := lr.log
	m, s := repairResponse{next: l.SkipCorruption(from)}, l.segments.containing(from)
	if s == nil {
		return m, nil
	}
	if _, end := l.corrupt.Within(s.base, s.end); end > l.offsets.SyncedEnd() {
		return m, nil
	}
	holes, err := lr.locateHoles(t, s)
	for _, h := range holes {
		switch {
		case h.isIntact:
			return m, errRepairing
		case h.base == from:
			m.next, m.holeBytes = h.end, h.to-h.from
		}
	}
	return m, err
}
