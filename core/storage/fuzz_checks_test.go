package storage

import (
	"bytes"
	"errors"
	"slices"

	"barnabas/core/compress"
	"barnabas/core/record"
	"barnabas/core/task"
)

// The checks compare a log with its model. They panic at a violation, and return I/O errors.

// checkState checks everything that the log knows without I/O.
func (m *logModel) checkState(l *Log, highWatermark record.Offset) {
	got, want := [...]record.Offset{l.Start(), l.LocalStart(), l.End()}, [...]record.Offset{m.start, m.localStart, m.end}
	mustHold(got == want, "%s: start, local start and end: got %d, want %d", l.Name, got, want)
	mustHold(l.DurableStart() <= l.Start(), "%s: durable start %d, log start %d", l.Name, l.DurableStart(), l.Start())
	mustHold(l.DurableEnd() <= l.End(), "%s: durable end %d, log end %d", l.Name, l.DurableEnd(), l.End())
	mustHold(l.KnownHighWatermark() <= highWatermark, "%s: high watermark: got %d, want at most %d",
		l.Name, l.KnownHighWatermark(), highWatermark)
	stable, wantStable := l.LastStableOffset(highWatermark), m.lastStableOffset(highWatermark)
	mustHold(stable == wantStable, "%s: last stable offset: got %d, want %d", l.Name, stable, wantStable)
	for _, b := range m.batches[m.index(m.start):] {
		mustHold(l.Epochs().At(b.LastOffset()) == b.LeaderEpoch, "log %d: wrong leader epoch for %+v", l.Number, &b.Header)
	}
	for id := range int64(coordinatorProducer) {
		if _, last := m.producer(id); last != nil && !m.hasInexactProducers {
			duplicate, err := l.CheckProducer(&last.Header)
			mustHold(duplicate != nil && duplicate.Base == last.BaseOffset, "%s: retry of offset %d: got %v, %v",
				l.Name, last.BaseOffset, duplicate, err)
		}
	}
}

// checkBatch checks the batch that a read at the offset has returned, and returns it decoded.
func (m *logModel) checkBatch(l *Log, at record.Offset, p []byte) *appendedBatch {
	h, err := record.Check(p)
	mustHold(err == nil && h.BaseOffset <= at && at < h.EndOffset(), "%s: batch at offset %d: got %+v, %v", l.Name, at, &h, err)
	// A batch from which a tombstone may have been purged is reported, but keeps its other records.
	isPartlyPurged := 0 < h.Count && h.Count <= h.LastOffsetDelta && m.purged.Overlaps(at, h.EndOffset())
	if m.lost.Overlaps(at, h.EndOffset()) && !isPartlyPurged {
		return m.checkFiller(l, at, h, p)
	}
	mustHold(h.EndOffset() <= m.end, "%s: the batch at offset %d ends after offset %d", l.Name, at, m.end)
	want := m.batches[m.index(at)]
	if bytes.Equal(p, want.bytes) {
		return want
	}
	keepsProducer := h.ProducerID == want.ProducerID && h.BaseSequence == want.BaseSequence
	mustHold(m.config.Compact && h.LeaderEpoch == want.LeaderEpoch && (keepsProducer || h.Count == 0),
		"%s: batch at offset %d: got %+v, want %+v", l.Name, at, &h, &want.Header)
	got := &appendedBatch{Header: h}
	if h.Attributes.IsControl() && h.Count > 0 {
		marker, err := record.ParseMarker(p, &h)
		got.isAbort = !marker.Committed
		mustHold(err == nil && got.isAbort == want.isAbort, "%s: marker at offset %d: got %+v, %v", l.Name, at, marker, err)
		return got
	}
	records, err := compress.Decompress(h.Attributes.Codec(), p[record.HeaderBytes:])
	previous := record.Offset(-1)
	err = errors.Join(err, record.Walk(records, h.Count, func(r *record.Record) error {
		offset := h.BaseOffset + record.Offset(r.OffsetDelta)
		x := keyedRecord{keyValue{string(r.Key), string(r.Value)}, offset, h.BaseTimestamp + r.TimestampDelta}
		mustHold(offset > previous && slices.Contains(want.records, x), "%s: %.40v was never written there", l.Name, x)
		mustHold(x.time <= h.MaxTimestamp, "%s: offset %d is newer than its batch's max timestamp", l.Name, offset)
		got.records, previous = append(got.records, x), offset
		return nil
	}))
	mustHold(err == nil, "%s: records at offset %d: %v", l.Name, at, err)
	for ; at < h.EndOffset(); at++ {
		isPresent := slices.ContainsFunc(got.records, func(x keyedRecord) bool { return x.offset == at })
		mustHold(isPresent || m.mayBeCompacted(at), "%s: compaction has lost offset %d", l.Name, at)
	}
	return got
}

// readStyle is how a client reads.
type readStyle struct {
	bytesMax int
	toSend   bool
	hold     func(*Slice) // if not nil, called before each response is released
}

// read checks and returns the batches from the offset on, except for corrupt ranges. The log may
// change meanwhile.
func (m *logModel) read(t *task.Task, l *Log, at record.Offset, style readStyle) (all []*appendedBatch, err error) {
	for loads := 0; at >= l.LocalStart() && at < l.End() && !l.isDropped() && !l.directory.IsStopping(); {
		s := &Slice{ToSend: style.toSend}
		switch err = l.Read(s, at, l.End(), style.bytesMax, true); {
		case errors.Is(err, ErrNotInMemory):
			loads++
			mustHold(loads < 100, "%s: offset %d is not in memory after %d loads", l.Name, at, loads)
			loaded := task.NewPending[task.Done](t.Loop()) // other readers may wait for the same load
			if style.toSend {
				l.LoadToSend(at, style.bytesMax, LoadRequired).Then(loaded.Complete)
			} else {
				l.Load(at).Then(loaded.Complete)
			}
			_, err = loaded.Wait(t)
		case err == nil:
			mustHold(s.Bytes > 0, "%s: empty read at offset %d", l.Name, at)
			for p := range s.Batches {
				b := m.checkBatch(l, at, p)
				all, at, loads = append(all, b), b.EndOffset(), 0
			}
			if style.hold != nil {
				style.hold(s)
			}
			s.Release()
		}
		if err != nil && l.corrupt.At(at) == nil {
			return nil, err
		}
		at = l.SkipCorruption(at)
	}
	return all, nil
}

// checkContents reads the whole log. Unless it is corrupt, it also checks what spans batches.
func (m *logModel) checkContents(t *task.Task, l *Log) error {
	defer l.PauseCompaction()()
	l.directory.readCache.invalidate(l.Number)
	all, err := m.read(t, l, m.localStart, readStyle{bytesMax: 1 << 20})
	if err != nil || len(l.corrupt) > 0 {
		return err
	}
	m.checkTransactions(l, all)
	m.checkCleanEnd(l, all)
	if len(m.lost) == 0 && !m.hasAcceptedLoss { // a loss may expose the previous value of a key
		m.checkDeletedKeys(l, all)
	}
	for i := 0; i < len(all) && err == nil; i += 1 + len(all)/16 {
		err = checkTimestampLookup(t, l, all, all[i].MaxTimestamp)
	}
	return err
}

// checkTransactions checks both sources of outcomes. Consumers rely on the list of aborted
// transactions and their markers, and new replicas on the markers alone.
func (m *logModel) checkTransactions(l *Log, all []*appendedBatch) {
	left, aborted := logModel{batches: all}, l.AbortedIn(m.localStart, m.end)
	for _, a := range aborted {
		b := all[left.index(a.Marker)]
		mustHold(b.isAbort && b.ProducerID == a.Producer, "%s: aborted transaction %+v has no marker", l.Name, a)
	}
	for _, b := range all {
		if !b.Attributes.IsTransactional() || b.Attributes.IsControl() {
			continue
		}
		at := b.LastOffset()
		contains := func(a AbortedTransaction) bool { return a.Producer == b.ProducerID && a.First <= at && at < a.Marker }
		got, want := left.outcome(at), m.outcome(at)
		if slices.ContainsFunc(aborted, func(a AbortedTransaction) bool {
			return contains(a) && slices.Contains(m.forcedAborts, a.First)
		}) {
			want = outcomeAborted
		}
		mustHold(got == want, "%s: outcome of offset %d by the markers: got %d, want %d", l.Name, at, got, want)
		isListed := slices.ContainsFunc(l.AbortedIn(at, at+1), contains)
		mustHold(isListed == (want == outcomeAborted), "%s: offset %d is listed as aborted: %t", l.Name, at, isListed)
	}
}

// checkCleanEnd checks that the log has no aborted record below its clean end, and at most one record
// of each key. Compaction does not look for those again, and purges the tombstones and markers there.
func (m *logModel) checkCleanEnd(l *Log, all []*appendedBatch) {
	end, seen := l.compaction.cleanEnd, map[string]bool{}
	mustHold(end <= l.End(), "%s: clean end %d, log end %d", l.Name, end, l.End())
	for _, b := range all {
		for _, x := range b.records {
			if x.offset < m.localStart || x.offset >= end {
				continue
			}
			mustHold(m.batches[m.index(x.offset)].wasCommitted, "%s: offset %d is below the clean end %d, but is not committed",
				l.Name, x.offset, end)
			mustHold(!seen[x.key], "%s: key %s has two records below the clean end %d", l.Name, x.key, end)
			seen[x.key] = true
		}
	}
}

// checkDeletedKeys checks that no record outlives the last one of its key, which may be a tombstone.
func (m *logModel) checkDeletedKeys(l *Log, all []*appendedBatch) {
	lastOffsets := func(batches []*appendedBatch) map[string]record.Offset {
		last := map[string]record.Offset{}
		for _, b := range batches {
			for _, x := range b.records {
				if x.offset >= m.localStart && !m.batches[m.index(x.offset)].wasAborted && m.outcome(x.offset) == outcomeCommitted {
					last[x.key] = x.offset
				}
			}
		}
		return last
	}
	got, want := lastOffsets(all), lastOffsets(m.batches)
	for key := range got {
		mustHold(got[key] == want[key], "%s: last offsets of the keys: got %v, want %v", l.Name, got, want)
	}
}

// checkTimestampLookup searches the given batches, which are the first of the log. The search may
// stop at batches that compaction has emptied.
func checkTimestampLookup(t *task.Task, l *Log, all []*appendedBatch, timestamp int64) error {
	limit, want := all[len(all)-1].EndOffset(), record.Offset(0)
	if i := slices.IndexFunc(all, func(b *appendedBatch) bool { return b.Count > 0 && b.MaxTimestamp >= timestamp }); i >= 0 {
		want = all[i].EndOffset()
	}
	for from := record.Offset(0); ; {
		got, err := l.FindTimestamp(timestamp, from, limit).Wait(t)
		if err != nil || got.End == want && !got.Found {
			return err
		}
		i := slices.IndexFunc(all, func(b *appendedBatch) bool {
			return got == TimestampMatch{b.BaseOffset, b.EndOffset(), b.MaxTimestamp, b.LeaderEpoch, true}
		})
		mustHold(i >= 0 && (got.End == want || all[i].Count == 0), "%s: timestamp %d: got %+v, want end %d",
			l.Name, timestamp, got, want)
		if got.End == want {
			return nil
		}
		from = got.End
	}
}

// checkMaxTimestamp searches the given batches, which are the first of a log without compaction.
func checkMaxTimestamp(t *task.Task, l *Log, all []*appendedBatch) error {
	want := slices.MaxFunc(all, func(a, b *appendedBatch) int { return int(a.MaxTimestamp - b.MaxTimestamp) })
	got, err := l.FindMaxTimestamp(0, all[len(all)-1].EndOffset()).Wait(t)
	mustHold(err != nil || got.End == want.EndOffset() && got.MaxTimestamp == want.MaxTimestamp,
		"%s: max timestamp: got %+v, want %d before offset %d", l.Name, got, want.MaxTimestamp, want.EndOffset())
	return err
}
