package check

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/scenario"
)

// ServedLog is what one in-sync replica would serve in a range of committed offsets.
type ServedLog struct {
	Broker           int32
	Batches          []byte
	Aborted          []AbortedTransaction
	LastStableOffset int64
	MayBeCompacted   bool
}

// NewServedLog describes the range [start, end) of a broker's log, without its batches.
func NewServedLog(id int32, log *storage.Log, start, end record.Offset) *ServedLog {
	served := &ServedLog{
		Broker: id, LastStableOffset: int64(log.LastStableOffset(end)),
		MayBeCompacted: log.Config().Compact || log.CleanEnd() > log.LocalStart(),
	}
	for _, a := range log.AbortedIn(start, end) {
		served.Aborted = append(served.Aborted, AbortedTransaction{Producer: a.Producer, First: int64(a.First), Marker: int64(a.Marker)})
	}
	return served
}

// AbortedTransaction is a producer's transaction, from its first offset to its marker.
type AbortedTransaction struct{ Producer, First, Marker int64 }

// servedRecord is a record as a read_committed consumer sees it.
type servedRecord struct {
	scenario.Record
	isMarker, isAborted bool
}

func (r servedRecord) equals(other servedRecord) bool {
	return r.isMarker == other.isMarker && r.isAborted == other.isAborted && bytes.Equal(r.Key, other.Key) &&
		bytes.Equal(r.Value, other.Value) && (r.Value == nil) == (other.Value == nil)
}

// CheckAgreement checks that the in-sync replicas of a partition serve the same in [start, end), apart
// from the progress of compaction.
func (c *Checkers) CheckAgreement(partition string, start, end int64, logs []*ServedLog) {
	for i, a := range logs {
		for _, b := range logs[:i] {
			if difference := firstDifference(c.Subjects, a, b, start, end); difference != "" {
				c.reportInternalf("ReplicasDisagree", "%s: in-sync brokers %d and %d differ: %s",
					violation.Partition(partition), violation.Node(b.Broker), a.Broker, difference)
				return
			}
		}
	}
}

func firstDifference(subjects *violation.Subjects, a, b *ServedLog, start, end int64) string {
	if bytes.Equal(a.Batches, b.Batches) && slices.Equal(a.Aborted, b.Aborted) && a.LastStableOffset == b.LastStableOffset {
		return ""
	}
	logs := [2]*ServedLog{a, b}
	var records [2]map[int64]servedRecord
	for i, l := range logs {
		var err error
		if records[i], err = l.records(start, end); err != nil {
			return fmt.Sprintf("broker %d: %v", l.Broker, err)
		}
	}
	for _, offset := range slices.Sorted(maps.Keys(records[0])) {
		if other, ok := records[1][offset]; ok && !other.equals(records[0][offset]) {
			return subjects.Sprintf("the record or its transaction's outcome at offset %d", violation.Offset(offset))
		}
	}
	isCompacted := a.MayBeCompacted || b.MayBeCompacted
	tables := [2][]int64{liveOffsets(records[0], isCompacted), liveOffsets(records[1], isCompacted)}
	for i, table := range tables {
		for _, offset := range table {
			if _, ok := slices.BinarySearch(tables[1-i], offset); !ok {
				return subjects.Sprintf("only broker %d has a current record at offset %d", logs[i].Broker, violation.Offset(offset))
			}
		}
	}
	// A replica that has restarted its log does not know the transactions that began below its start.
	low, high := min(a.LastStableOffset, b.LastStableOffset), max(a.LastStableOffset, b.LastStableOffset)
	if low != high && (start == 0 || low > start) && !a.isOpenOnlyByLostRecords(low, high) {
		return subjects.Sprintf("only one has an open transaction at offset %d", violation.Offset(low))
	}
	return ""
}

// isOpenOnlyByLostRecords reports whether the offset from was given up (rule S32), and no batch below
// end lacks its marker. A replica that has copied the gap does not know of a transaction in it, and
// withholds the same undecided records.
func (l *ServedLog) isOpenOnlyByLostRecords(from, end int64) bool {
	batches, _ := scenario.ParseBatches(l.Batches) // records has parsed them
	isLost, open := false, make(map[int64]bool)
	for _, b := range batches {
		switch {
		case !b.Transactional:
			isLost = isLost || len(b.Records) == 0 && b.First <= from && from <= b.Last
		case b.Control && b.First > from: // it may have ended the transaction
			return false
		case b.Control:
			delete(open, b.Producer.ID)
		case b.First < end:
			open[b.Producer.ID] = true
		}
	}
	return isLost && len(open) == 0
}

func (l *ServedLog) records(start, end int64) (map[int64]servedRecord, error) {
	batches, err := scenario.ParseBatches(l.Batches)
	records := make(map[int64]servedRecord)
	for _, b := range batches {
		isAborted := b.Transactional && !b.Control && slices.ContainsFunc(l.Aborted, func(a AbortedTransaction) bool {
			return a.Producer == b.Producer.ID && a.First <= b.Last && b.First < a.Marker && a.Marker < end
		})
		for _, r := range b.Records {
			if start <= r.Offset && r.Offset < end {
				records[r.Offset] = servedRecord{r, b.Control, isAborted}
			}
		}
	}
	return records, err
}

// liveOffsets returns the ascending offsets of the records that compaction can never remove from the
// range: the newest committed value of each key.
func liveOffsets(records map[int64]servedRecord, isCompacted bool) []int64 {
	offsets := slices.Sorted(maps.Keys(records))
	if !isCompacted {
		return offsets
	}
	newest := make(map[string]int64)
	for _, offset := range offsets {
		switch r := records[offset]; {
		case r.isMarker || r.isAborted || r.Key == nil:
		case r.Value == nil:
			delete(newest, string(r.Key))
		default:
			newest[string(r.Key)] = offset
		}
	}
	return slices.Sorted(maps.Values(newest))
}
