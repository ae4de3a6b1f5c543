package ledger

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
)

// KeyedRecord is a record of a compacted topic. One without value deletes its key.
type KeyedRecord struct {
	Offset  int64
	Key     string
	Value   string
	Deletes bool
}

// CompactionChecker knows what one writer has written to a compacted partition, and what must be left of it.
type CompactionChecker struct {
	written    map[int64]KeyedRecord
	writtenAt  map[int64]int64 // when, by the wall clock
	lastOffset map[string]int64
}

// NewCompactionChecker returns the memory of an empty partition.
func NewCompactionChecker() *CompactionChecker {
	return &CompactionChecker{written: make(map[int64]KeyedRecord), writtenAt: make(map[int64]int64), lastOffset: make(map[string]int64)}
}

// RecordWrite notes an acknowledged record. Records come in the order of their offsets.
func (k *CompactionChecker) RecordWrite(r KeyedRecord, wall int64) {
	k.written[r.Offset], k.writtenAt[r.Offset], k.lastOffset[r.Key] = r, wall, r.Offset
}

// End returns the offset behind the last acknowledged record.
func (k *CompactionChecker) End() (end int64) {
	for _, at := range k.lastOffset {
		end = max(end, at+1)
	}
	return end
}

// CheckRetry judges where a batch stands that was sent again: where it did before.
func (k *CompactionChecker) CheckRetry(before, again int64, violate func(invariant, detail string)) {
	if again != before {
		violate("Duplicate", fmt.Sprintf("the batch at offset %d was sent again, and stands at offset %d too", before, again))
	}
}

// Check judges all that was read from the partition's start to its end, when nobody was writing, and says whether it is right. Deletions
// that were written after the time must still be there.
func (k *CompactionChecker) Check(read []KeyedRecord, after int64, violate func(invariant, detail string)) bool {
	state, next := make(map[string]int64), int64(0)
	for _, r := range read {
		if r.Offset < next || k.written[r.Offset] != r {
			violate("CompactedRecordChanged", fmt.Sprintf("%+v was read where %+v was written, behind offset %d", r, k.written[r.Offset], next-1))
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
			violate("CompactionLostKey", fmt.Sprintf("the last record of %s is at offset %d; what is read ends with offset %d (%t)", key, last.Offset, at, found))
			return false
		case found:
			violate("DeletedKeyBack", fmt.Sprintf("%s was deleted at offset %d, and stands at %d", key, last.Offset, at))
			return false
		case k.writtenAt[last.Offset] > after:
			violate("DeletionGoneEarly", fmt.Sprintf("%s was deleted at offset %d, and nobody can learn that any more", key, last.Offset))
			return false
		}
	}
	return true
}

// FindUncompacted says what compaction has left in [0, to) that it should have removed by now, or nothing: records of which the same stretch has a newer
// one, and from an offset on those that delete their key.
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
			return fmt.Sprintf("%s still stands at offset %d, and was replaced at %d", r.Key, r.Offset, newest[r.Key])
		case r.Deletes && r.Offset >= deletesFrom:
			return fmt.Sprintf("the deletion of %s still stands at offset %d", r.Key, r.Offset)
		}
	}
	return ""
}

// ReadKeyed hands the records of fetched batches from an offset on to visit, and returns the offset behind the last whole batch.
// Errors: a batch that is damaged, or begins beyond where the one before it ended.
func ReadKeyed(p []byte, from int64, visit func(KeyedRecord)) (int64, error) {
	for len(p) >= batchHeaderBytes {
		if length := int(binary.BigEndian.Uint32(p[8:])) + 12; length > len(p) {
			break
		}
		length, err := checkBatch(p)
		if err != nil {
			return from, err
		}
		base := int64(binary.BigEndian.Uint64(p))
		if base > from {
			return from, fmt.Errorf("a batch begins at offset %d where %d belongs", base, from)
		}
		records, err := decompressBatch(p[:length])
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

// readKeyed reads the records of a checked batch.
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
