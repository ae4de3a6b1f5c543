package ledger

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"barnabas/sim/internal/checks/diskformat"
	"barnabas/sim/internal/checks/violation"
)

// KeyedRecord is a record of a compacted topic. Deletes marks a tombstone.
type KeyedRecord struct {
	Offset  int64
	Key     string
	Value   string
	Deletes bool
}

// CompactionChecker tracks what a single producer wrote to a compacted partition, and checks what
// compaction retains.
type CompactionChecker struct {
	Subjects *violation.Subjects // as in Ledger

	written    map[int64]KeyedRecord
	writtenAt  map[int64]int64 // wall clock time, by offset
	lastOffset map[string]int64
}

// NewCompactionChecker returns a checker for an empty partition.
func NewCompactionChecker() *CompactionChecker {
	return &CompactionChecker{written: make(map[int64]KeyedRecord), writtenAt: make(map[int64]int64), lastOffset: make(map[string]int64)}
}

// RecordWrite records an acknowledged record. Records must be passed in offset order.
func (k *CompactionChecker) RecordWrite(r KeyedRecord, wall int64) {
	k.written[r.Offset], k.writtenAt[r.Offset], k.lastOffset[r.Key] = r, wall, r.Offset
}

// End returns the offset after the last acknowledged record.
func (k *CompactionChecker) End() (end int64) {
	for _, at := range k.lastOffset {
		end = max(end, at+1)
	}
	return end
}

// CheckRetry checks that a retried batch was acknowledged at its original offset.
func (k *CompactionChecker) CheckRetry(before, again int64, violate func(invariant, detail string)) {
	if again != before {
		violate("Duplicate", k.Subjects.Sprintf("the batch at offset %d was retried and appended again at offset %d",
			before, violation.Offset(again)))
	}
}

// Check checks a complete read of the partition while no producer was active, and reports whether
// it is correct. Tombstones written after the given time must still be present.
func (k *CompactionChecker) Check(read []KeyedRecord, after int64, violate func(invariant, detail string)) bool {
	state, next := make(map[string]int64), int64(0)
	for _, r := range read {
		if r.Offset < next || k.written[r.Offset] != r {
			violate("CompactedRecordChanged", k.Subjects.Sprintf("record at offset %d, read after offset %d: %s",
				violation.Offset(r.Offset), next-1,
				violation.Mismatches("in order", r.Offset >= next, true, "record", r, k.written[r.Offset])))
			return false
		}
		state[r.Key], next = r.Offset, r.Offset+1
	}
	for _, key := range slices.Sorted(maps.Keys(k.lastOffset)) {
		last := k.written[k.lastOffset[key]]
		at, found := state[key]
		switch {
		case found && at == last.Offset:
		case !last.Deletes:
			violate("CompactionLostKey", k.Subjects.Sprintf("the latest record of key %s is at offset %d, but the last one read is at offset %d (found: %t)",
				key, violation.Offset(last.Offset), at, found))
			return false
		case found:
			violate("DeletedKeyBack", k.Subjects.Sprintf("key %s has a tombstone at offset %d, but an older record is still read at %d",
				key, violation.Offset(last.Offset), at))
			return false
		case k.writtenAt[last.Offset] > after:
			violate("DeletionGoneEarly", k.Subjects.Sprintf("the tombstone of key %s at offset %d was removed before its retention expired",
				key, violation.Offset(last.Offset)))
			return false
		}
	}
	return true
}

// FindUncompacted describes a record in [0, to) that compaction should have removed, or returns "".
// Those are records superseded within that range, and tombstones at or after deletesFrom.
func (k *CompactionChecker) FindUncompacted(read []KeyedRecord, deletesFrom, to int64) string {
	newest := make(map[string]int64)
	for at := range to {
		if r, ok := k.written[at]; ok {
			newest[r.Key] = at
		}
	}
	for _, r := range read {
		switch {
		case r.Offset >= to:
			return ""
		case r.Offset < newest[r.Key]:
			return k.Subjects.Sprintf("key %s is still at offset %d, although superseded at %d", r.Key, r.Offset, newest[r.Key])
		case r.Deletes && r.Offset >= deletesFrom:
			return k.Subjects.Sprintf("the tombstone of key %s is still at offset %d", r.Key, r.Offset)
		}
	}
	return ""
}

// ReadKeyed calls visit for each fetched record at or after from, and returns the offset after the
// last complete batch. It fails if a batch is corrupt or leaves an offset gap.
func ReadKeyed(p []byte, from int64, visit func(KeyedRecord)) (int64, error) {
	for len(p) >= batchHeaderBytes {
		if length := int(binary.BigEndian.Uint32(p[8:])) + 12; length > len(p) {
			break
		}
		length, err := diskformat.CheckBatch(p)
		if err != nil {
			return from, err
		}
		base := int64(binary.BigEndian.Uint64(p))
		if base > from {
			return from, fmt.Errorf("batch begins at offset %d, want %d", base, from)
		}
		records, err := diskformat.DecompressBatch(p[:length])
		if err != nil {
			return from, err
		}
		readKeyed(records, func(delta int64, r KeyedRecord) {
			if r.Offset = base + delta; r.Offset >= from {
				visit(r)
			}
		})
		from = max(from, base+int64(int32(binary.BigEndian.Uint32(p[23:])))+1)
		p = p[length:]
	}
	return from, nil
}

// readKeyed parses the records of a validated batch.
func readKeyed(p []byte, visit func(delta int64, r KeyedRecord)) {
	number := func() int64 {
		v, n := binary.Varint(p)
		p = p[n:]
		return v
	}
	text := func() (string, bool) {
		n := number()
		if n < 0 {
			return "", false
		}
		s := string(p[:n])
		p = p[n:]
		return s, true
	}
	for len(p) > 0 {
		number() // length
		p = p[1:]
		number() // timestamp
		delta := number()
		var r KeyedRecord
		var known bool
		r.Key, _ = text()
		r.Value, known = text()
		r.Deletes = !known
		number() // headers: none are written
		visit(delta, r)
	}
}
