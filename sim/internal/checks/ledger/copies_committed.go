package ledger

import (
	"encoding/binary"
	"hash/fnv"
	"slices"

	"barnabas/sim/internal/checks/diskformat"
	"barnabas/sim/internal/checks/violation"
)

// The records of coordinators, transactions and the compacted topic are not Values, and clients do
// not learn the offsets of all of them. So the ledger of copies takes them from the leaders' appends,
// and requires them once they are committed, which precedes any acknowledgement.

// ReleasePolicy says when a committed record no longer needs a copy.
type ReleasePolicy uint8

// The release policies. Those by key also release tombstones, aborted records, and markers whose
// transaction has no required record.
const (
	ReleaseNever ReleasePolicy = iota
	// ReleaseByKey releases a record once a later one with its key is committed, outside a
	// transaction or with it.
	ReleaseByKey
	// ReleaseBySnapshot is for __share_group_state, where only a snapshot replaces the earlier
	// records of its share partition.
	ReleaseBySnapshot
)

// CommittedLog is the committed history of one partition.
type CommittedLog struct {
	ledger   *Ledger
	name     string
	policy   ReleasePolicy
	appended map[appendID][]loggedRecord // whether committed or not
	records  []loggedRecord              // committed
	end      int64
}

// appendID identifies a batch among all histories of its partition.
type appendID struct {
	base  int64
	epoch int32
}

// loggedRecord is a record as its leader appended it.
type loggedRecord struct {
	run                   Run
	key                   string
	transaction           int64 // the producer ID, or noTransaction
	isMarker, isTombstone bool
}

const noTransaction = -1

// The first two bytes of a key in __share_group_state, and the key of a commit marker.
const (
	shareSnapshotType = "\x00\x00"
	commitMarkerKey   = "\x00\x00\x00\x01"
)

// Track returns a new log whose committed records need a copy.
func (c *Copies) Track(name string, policy ReleasePolicy) *CommittedLog {
	l := &CommittedLog{ledger: c.ledger, name: name, policy: policy, appended: make(map[appendID][]loggedRecord)}
	c.logs = append(c.logs, l)
	return l
}

// Append records a valid batch that a leader has appended at the base offset.
func (l *CommittedLog) Append(base int64, epoch int32, batch []byte) {
	const transactional, control = 1 << 4, 1 << 5
	r := loggedRecord{transaction: noTransaction, isMarker: batch[22]&control != 0}
	if batch[22]&transactional != 0 {
		r.transaction = int64(binary.BigEndian.Uint64(producerIDOf(batch)))
	}
	var records []loggedRecord
	_ = diskformat.ReadRecords(batch, func(_ int64, key, value []byte) { // the leader has validated it
		r.run = Run{base + int64(len(records)), fingerprint(batch, key, value), 1}
		r.key, r.isTombstone = string(key), value == nil
		records = append(records, r)
	})
	l.appended[appendID{base, epoch}] = records
}

// Commit records that a leader has committed its log up to end. epochAt returns its leader epoch at
// an offset. Commit checks that all those batches were passed to Append, and reports the result.
func (l *CommittedLog) Commit(end int64, epochAt func(offset int64) int32) bool {
	for l.end < end {
		records := l.appended[appendID{l.end, epochAt(l.end)}]
		if len(records) == 0 {
			l.ledger.reportf("LastCopyRemoved", "%s offset %d was committed in an epoch in which no leader appended it",
				violation.Partition(l.name), violation.Offset(l.end))
			return false
		}
		l.records, l.end = append(l.records, records...), l.end+int64(len(records))
	}
	return true
}

// ForgetFrom is like Ledger.ForgetFrom. The offset must not be inside a batch.
func (l *CommittedLog) ForgetFrom(offset int64) {
	l.end = min(l.end, offset)
	l.records = l.records[:l.end]
}

// has reports whether the run is one of the committed records.
func (l *CommittedLog) has(run Run) bool {
	return 0 <= run.Base && run.Base < l.end && l.records[run.Base].run == run
}

// required yields the committed records that need a copy, from the last to the first.
func (l *CommittedLog) required(yield func(Run) bool) {
	isReplaced := make(map[string]bool)
	markers := make(map[int64]*loggedRecord) // each producer's next marker
	for i := range slices.Backward(l.records) {
		r := &l.records[i]
		key, replaces, marker := r.key, true, markers[r.transaction]
		if l.policy == ReleaseBySnapshot && len(key) >= len(shareSnapshotType) {
			key, replaces = key[len(shareSnapshotType):], key[:len(shareSnapshotType)] == shareSnapshotType
		}
		switch {
		case l.policy == ReleaseNever:
		case r.isMarker:
			markers[r.transaction] = r
			continue
		case isReplaced[key], marker != nil && marker.key != commitMarkerKey:
			continue
		default:
			isReplaced[key] = replaces && (r.transaction == noTransaction || marker != nil)
			if r.isTombstone {
				continue
			}
		}
		if marker != nil && !yield(marker.run) || !yield(r.run) {
			return
		}
	}
}

func producerIDOf(batch []byte) []byte { return batch[43:51] }

// fingerprint stands in for the Value of a record that has none. It survives compaction, and is not
// the Value of any producer.
func fingerprint(batch, key, value []byte) Value {
	h := fnv.New64a()
	h.Write(producerIDOf(batch))
	h.Write(key)
	h.Write(value)
	sum := h.Sum64()
	return Value{1<<31 | uint32(sum>>32), uint32(sum)}
}
