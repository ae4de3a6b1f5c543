package group

import (
	"slices"
	"sort"

	"barnabas/core/protocol"
	"barnabas/core/record"
)

// topicOffsets holds a group's committed offsets for one topic. Offsets are most of a coordinator's
// memory, so what they usually have in common is stored once.
type topicOffsets struct {
	rows       []offsetRow // sorted by partition
	common     offsetDetails
	extraBytes int // memory of the rows' own details
}

type offsetRow struct {
	partition, leaderEpoch  int32
	offset, commitTimestamp int64
	recordOffset            record.Offset
	details                 *offsetDetails // nil for the common ones
}

type offsetDetails struct {
	metadata        string
	expireTimestamp int64
	topicID         protocol.UUID
}

func (d *offsetDetails) memoryBytes() int {
	if d == nil {
		return 0
	}
	return 2*entryMemory + len(d.metadata)
}

func (t *topicOffsets) memoryBytes() int {
	return cap(t.rows)*offsetMemory + t.common.memoryBytes() + t.extraBytes
}

func (t *topicOffsets) search(partition int32) (i int, found bool) {
	i = sort.Search(len(t.rows), func(i int) bool { return t.rows[i].partition >= partition })
	return i, i < len(t.rows) && t.rows[i].partition == partition
}

func (t *topicOffsets) unpack(r *offsetRow) offsetAndMetadata {
	d := r.details
	if d == nil {
		d = &t.common
	}
	return offsetAndMetadata{
		recordOffset: r.recordOffset, offset: r.offset, leaderEpoch: r.leaderEpoch, commitTimestamp: r.commitTimestamp,
		metadata: d.metadata, expireTimestamp: d.expireTimestamp, topicID: d.topicID,
	}
}

func (t *topicOffsets) get(partition int32) (offsetAndMetadata, bool) {
	if i, found := t.search(partition); found {
		return t.unpack(&t.rows[i]), true
	}
	return offsetAndMetadata{}, false
}

func (t *topicOffsets) set(partition int32, c offsetAndMetadata) {
	i, found := t.search(partition)
	if !found {
		if n := len(t.rows); n == cap(t.rows) { // append would leave up to half of the memory unused
			t.rows = append(slices.Grow([]offsetRow(nil), n+n/8+1), t.rows...)
		}
		t.rows = slices.Insert(t.rows, i, offsetRow{})
	}
	row := offsetRow{partition, c.leaderEpoch, c.offset, c.commitTimestamp, c.recordOffset, nil}
	details := offsetDetails{c.metadata, c.expireTimestamp, c.topicID}
	if len(t.rows) == 1 {
		t.common = details
	}
	if details != t.common {
		own := details
		row.details = &own
	}
	t.extraBytes += row.details.memoryBytes() - t.rows[i].details.memoryBytes()
	t.rows[i] = row
}

// remove takes the least time for the first partition, because offsets are deleted in order.
func (t *topicOffsets) remove(partition int32) {
	if i, found := t.search(partition); found {
		t.extraBytes -= t.rows[i].details.memoryBytes()
		copy(t.rows[1:], t.rows[:i])
		t.rows[0] = offsetRow{}
		t.rows = t.rows[1:]
		if n := len(t.rows); n&(n-1) == 0 { // at each power of two, release the removed rows
			t.rows = slices.Clone(t.rows)
		}
	}
}

// all iterates in partition order. The loop body may remove the current partition.
func (t *topicOffsets) all(yield func(int32, offsetAndMetadata) bool) {
	for left := len(t.rows); left > 0; left-- {
		if r := &t.rows[len(t.rows)-left]; !yield(r.partition, t.unpack(r)) {
			return
		}
	}
}
