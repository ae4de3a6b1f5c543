package storage

import (
	"errors"
	"sort"

	"barnabas/core/internal/ioclass"
	"barnabas/core/internal/logmatch"
	"barnabas/core/record"
	"barnabas/core/task"
)

// MatcherOf returns the operations with which replicas match their logs. It is for package replica
// only, as its internal result type says.
func MatcherOf(l *Log) logmatch.Log { return logMatcher{l} }

// ComparedLog returns the log that a request for ServeRepair reads for a follower's comparison. It
// returns nil for any other request.
func (d *Directory) ComparedLog(request []byte) *Log {
	q, err := decodeRepairRequest(request)
	if err != nil || !q.isComparison || q.wantsSpans {
		return nil
	}
	return d.byPartition[q.partitionKey]
}

// logMatcher implements logmatch.Log.
type logMatcher struct{ log *Log }

func (m logMatcher) Purged() (end record.Offset, count int64) {
	return m.log.compaction.purgedEnd(), int64(m.log.compaction.purges)
}

func (m logMatcher) InheritPurged(end record.Offset) { m.log.compaction.storePurgedEnd(end) }

func (m logMatcher) ClearForCopy() {
	m.log.restart(byLeadersCopy, m.log.Start(), m.log.epochs.Before())
}

func (m logMatcher) Verify() *task.Pending[task.Done] {
	d := m.log.directory
	if d.isDone() {
		return task.Completed(d.env.Loop, task.Done{}, ErrStopping)
	}
	done := task.NewPending[task.Done](d.env.Loop)
	d.startTask(ioclass.Repair, "verify a log", func(t *task.Task) {
		d.verifying.lock(t)
		err := m.verifySegments(t)
		d.verifying.unlock()
		done.Complete(task.Done{}, err)
		d.tasks.done()
	})
	return done
}

func (m logMatcher) verifySegments(t *task.Task) error {
	l, d := m.log, m.log.directory
	defer l.PauseCompaction()() // each swap would restart the scan of a segment
	for at, end := l.LocalStart(), l.offsets.SyncedEnd(); ; {
		if d.isDone() || l.isDropped() {
			return errStale
		}
		i := sort.Search(len(l.segments), func(i int) bool { return l.segments[i].end > at })
		if i == len(l.segments) || max(at, l.segments[i].base) >= end {
			return nil
		}
		s := l.segments[i]
		sc := &scanner{guard: l.guard(), segment: s, readSize: l.scanBytes(), bypassCache: true, nextOffset: s.base}
		err := sc.scan(t, func(h *record.Header, _ []byte) bool { return h.EndOffset() < end && !d.stopping }, nil)
		switch {
		case sc.guard.isStale(): // retention or a repair has changed the segments, so the offset is looked up again
		case err != nil:
			return err
		default:
			at = s.end
		}
	}
}

func (m logMatcher) Checksum(end record.Offset) int64 {
	crc, epoch := m.crcBefore(end), m.log.epochs.At(end-1)
	if crc == 0 || epoch < 0 {
		return logmatch.UnknownChecksum
	}
	return int64(epoch)<<32 | int64(crc)
}

// crcBefore returns the CRC of the batch that ends at the offset, or 0 if it is not in memory.
func (m logMatcher) crcBefore(end record.Offset) uint32 {
	l := m.log
	if end == l.End() {
		return l.progress.lastCRC
	}
	if i := l.tail.search(end - 1); i < len(l.tail) && l.tail[i].end == end {
		return l.tail[i].appendedCRC
	}
	return 0
}

// noteRead takes the CRC of the last batch from a read, if recovery has not provided it. An idle log
// is then read for only one comparison.
func (m logMatcher) noteRead(h *record.Header) {
	if l := m.log; l.progress.lastCRC == 0 && h.EndOffset() == l.End() {
		l.progress.lastCRC = h.CRC
		l.markChanged()
	}
}

func (m logMatcher) MarkOtherHistory() {
	if m.log.setAside == nil {
		m.log.setAside = &setAsideCopy{}
	}
	m.log.setAside.otherHistoryEnd = m.log.End()
}

func (m logMatcher) ReaderOf(t *task.Task, send func(*task.Task, []byte) ([]byte, error)) logmatch.Reader {
	return func(from, end record.Offset) ([]byte, record.Offset, error) {
		key := partitionKey{m.log.TopicID, m.log.Partition}
		q := repairRequest{partitionKey: key, from: from, end: end, isComparison: true}
		//core:task only the task t uses the reader
		encoded, err := send(t, q.encode())
		if err != nil || len(encoded) == 0 { // a release without repair responds with nothing
			return nil, end, err
		}
		response, err := decodeRepairResponse(encoded)
		switch response.failure {
		case "":
			return response.batches, response.next, err
		case errEvicted.Error(), errRepairing.Error(): // neither says where the readable offsets resume
			return nil, from + (end-from)/2, nil
		}
		return nil, end, errors.New(response.failure)
	}
}
