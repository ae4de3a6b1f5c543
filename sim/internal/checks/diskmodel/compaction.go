package diskmodel

import (
	"fmt"
	"hash/crc32"
	"slices"

	"barnabas/sim/internal/checks/diskformat"
)

// storedRecord is what the rules of compaction need to know of a record.
type storedRecord struct {
	offset      int64
	key         string
	valueCRC    uint32
	epoch       int32
	producerID  int64
	isKeyless   bool
	isTombstone bool
	attributes  diskformat.Attributes
}

// outcome is how a record's transaction has ended. A record outside a transaction is committed.
type outcome uint8

const (
	unknown outcome = iota // its marker is beyond the records that compaction has read
	committed
	aborted
)

// recordsOf returns the records of a segment's batches that begin below end.
func (m *Monitor) recordsOf(l *Log, s *diskformat.Segment, end int64) []storedRecord {
	f := m.filesOf(l).of(s)
	if f.parsed.offset >= min(end, s.End) {
		return f.records
	}
	for p := m.read(m.openSegment(l, *s, live), f.parsed.position, s.Size); f.parsed.offset < end; {
		size, err := diskformat.CheckBatch(p)
		if err != nil {
			break // verify reports that
		}
		h := diskformat.ParseBatchHeader(p)
		_ = diskformat.ReadRecords(p[:size], func(offset int64, key, value []byte) { // a leader has validated the batch
			f.records = append(f.records, storedRecord{
				offset, string(key), crc32.ChecksumIEEE(value), h.Epoch, h.ProducerID, key == nil, value == nil, h.Attributes,
			})
		})
		p, f.parsed = p[size:], cursor{f.parsed.position + h.Size, h.End}
	}
	return f.records
}

// checkCompaction compares the output of compaction with its input, before the swap. A replica that
// compacts wrongly harms no client until it leads, and other replicas keep the records meanwhile.
func (m *Monitor) checkCompaction(l *Log, r *diskformat.Replacement) {
	from, to, ok := l.replacedBy(r)
	if !ok {
		return // the model rejects the entry
	}
	var records []*storedRecord // of the log before the swap, as far as the pass has read it
	first, last := 0, 0
	for i := range l.segments {
		if i == from {
			first = len(records)
		}
		parsed := m.recordsOf(l, &l.segments[i].Segment, max(r.OffsetMapEnd, r.Segment.End))
		for k := range parsed {
			records = append(records, &parsed[k])
		}
		if i == to-1 {
			last = len(records)
		}
	}
	isRemoved, problem := findRemoved(records, first, last, m.recordsOf(l, &r.Segment, r.Segment.End))
	if problem == "" && slices.Contains(isRemoved, true) {
		problem = findUnjustified(records, isRemoved, l.LocalStart)
	}
	if problem != "" {
		m.reportf(Compacted, "compaction of %s %s", l.Name, problem)
	}
	for _, s := range l.segments[from:to] {
		delete(m.filesOf(l).segments, segmentKey{s.Base, s.Generation})
	}
}

// findRemoved marks those of records[first:last] that the output lacks. It describes a record of the
// output that the input lacks.
func findRemoved(records []*storedRecord, first, last int, output []storedRecord) (isRemoved []bool, problem string) {
	isRemoved = make([]bool, len(records))
	for i := first; i < last; i++ {
		if isRemoved[i] = len(output) == 0 || output[0].offset > records[i].offset; isRemoved[i] {
			continue
		}
		kept := output[0]
		isSameKind := kept.attributes.IsTransactional() == records[i].attributes.IsTransactional()
		if kept.attributes = records[i].attributes; kept != *records[i] || !isSameKind {
			break
		}
		output = output[1:]
	}
	if len(output) > 0 {
		return nil, fmt.Sprintf("changes or adds the record at offset %d", output[0].offset)
	}
	return isRemoved, ""
}

// findUnjustified describes a removal that changes what a consumer makes of the log, or returns "".
func findUnjustified(records []*storedRecord, isRemoved []bool, start int64) string {
	outcomes := outcomesOf(records)
	latest := make(map[string]int64) // by key, the last offset that is not known to be aborted
	for i, r := range records {
		if !r.attributes.IsControl() && !r.isKeyless && outcomes[i] != aborted {
			latest[r.key] = r.offset
		}
	}
	keptValues := make(map[string]int64) // by key, the offset of a committed value that remains
	keptOpen := make(map[int64]int64)    // by producer, the offset of a remaining record that awaits its marker
	for i, r := range records {
		valueAt, hasValue := keptValues[r.key]
		openAt, isOpen := keptOpen[r.producerID]
		switch {
		case r.offset < start:
		case r.attributes.IsControl():
			if isRemoved[i] && isOpen {
				return fmt.Sprintf("removes the marker at offset %d, but keeps offset %d of its transaction", r.offset, openAt)
			}
			delete(keptOpen, r.producerID)
		case !isRemoved[i]:
			if r.attributes.IsTransactional() {
				keptOpen[r.producerID] = r.offset
			}
			if outcomes[i] == committed && !r.isKeyless && !r.isTombstone {
				keptValues[r.key] = r.offset
			}
		case r.isKeyless || outcomes[i] != committed || latest[r.key] > r.offset:
		case !r.isTombstone:
			return fmt.Sprintf("removes the record at offset %d, which is the latest of its key", r.offset)
		case hasValue:
			return fmt.Sprintf("removes the tombstone at offset %d, but keeps the value at offset %d", r.offset, valueAt)
		case !r.attributes.HasDeleteHorizon():
			return fmt.Sprintf("removes the tombstone at offset %d, whose delete.retention.ms has not begun", r.offset)
		}
	}
	return ""
}

// outcomesOf returns the outcome of each record.
func outcomesOf(records []*storedRecord) []outcome {
	const commitKey = "\x00\x00\x00\x01" // the version and the type of a control record
	outcomes, next := make([]outcome, len(records)), make(map[int64]outcome)
	for i, r := range slices.Backward(records) {
		switch {
		case r.attributes.IsControl() && r.key == commitKey:
			next[r.producerID] = committed
		case r.attributes.IsControl():
			next[r.producerID] = aborted
		case r.attributes.IsTransactional():
			outcomes[i] = next[r.producerID]
		default:
			outcomes[i] = committed
		}
	}
	return outcomes
}
