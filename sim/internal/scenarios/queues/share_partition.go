package queues

// The model of a share partition tracks each offset's delivery state, delivery count, holder, and
// lock or backoff deadline. Some offsets are undeliverable, and the leader skips them whenever it
// reaches them.

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/task"
)

// group is a share group with its effective configs.
type group struct {
	name                          string
	lockDuration                  time.Duration
	deliveryLimit                 int16
	maxRecordLocks                int
	renewEnabled                  bool
	readsCommitted                bool
	autoOffsetReset               string
	retryBackoff, maxRetryBackoff time.Duration
	hasDeadLetterTopic            bool
}

type sharePartition struct {
	*partition
	group       *group
	startState  startState
	records     []recordState // by offset; later offsets were never delivered
	deadLetters []deadLetter  // the expected contents of the dead-letter topic
	isDirty     bool          // has changes that no response has confirmed
}

// startState is the initialization state of a share partition.
type startState int8

const (
	uninitialized   startState = iota // there is no share state
	startUnresolved                   // the leader has yet to choose the start offset
	startResolved
)

type recordState struct {
	deliveryCount int16
	isDone        bool
	holder        *session
	deadline      window // when its lock or backoff expires
}

// window bounds the time of an event, as a client sees it. The zero value means never.
type window struct{ from, to task.Instant }

func (w window) after(d time.Duration) window { return window{w.from.Add(d), w.to.Add(d)} }

// The release reasons, as dead-letter headers spell them.
const (
	released    = "released"
	rejected    = "rejected"
	lockExpired = "lock ended"
	memberGone  = "member gone"
)

func (q *sharePartition) String() string {
	return fmt.Sprintf("%v of group %s", q.partition, q.group.name)
}

func (q *sharePartition) at(offset int64) *recordState {
	for int64(len(q.records)) < max(q.end(), offset+1) {
		q.records = append(q.records, recordState{})
	}
	return &q.records[offset]
}

// resetTo discards all state and sets the start offset. -1 leaves the choice to the leader.
func (q *sharePartition) resetTo(start int64) {
	if q.records, q.startState = nil, startResolved; start < 0 {
		q.startState = startUnresolved
	}
	for offset := range start {
		q.at(offset).isDone = true
	}
}

// isFiltered reports whether the log has no record for the group at an offset.
func (q *sharePartition) isFiltered(offset int64) bool {
	kind := q.entries[offset].kind
	return offset < q.start || kind == markerEntry || kind == abortedEntry && q.group.readsCommitted
}

// isUndeliverable reports whether an offset is filtered, or has exceeded the current delivery
// limit.
func (q *sharePartition) isUndeliverable(offset int64) bool {
	r := q.at(offset)
	return q.isFiltered(offset) || r.holder == nil && r.deliveryCount >= q.group.deliveryLimit
}

// unfinished returns the offsets that members have yet to complete.
func (q *sharePartition) unfinished() (offsets []int64) {
	for offset := range q.end() {
		if !q.at(offset).isDone && !q.isUndeliverable(offset) {
			offsets = append(offsets, offset)
		}
	}
	return offsets
}

// acquirable returns the offsets that the next fetch may acquire, in order.
func (q *sharePartition) acquirable() []int64 {
	open, end := q.unfinished(), q.end()
	if q.group.readsCommitted {
		end = q.lastStableOffset()
	}
	return slices.DeleteFunc(open[:min(len(open), q.group.maxRecordLocks)], func(offset int64) bool {
		return offset >= end || q.at(offset).deadline != window{}
	})
}

// acquiredBy returns the offsets that a session holds.
func (q *sharePartition) acquiredBy(s *session) (offsets []int64) {
	for offset, r := range q.records {
		if r.holder == s {
			offsets = append(offsets, int64(offset))
		}
	}
	return offsets
}

// anyHolder returns a session that holds a record that is still in the log, and that record's
// offset.
func (q *sharePartition) anyHolder() (*session, int64) {
	for offset, r := range q.records {
		if r.holder != nil && int64(offset) >= q.start {
			return r.holder, int64(offset)
		}
	}
	return nil, 0
}

// batchLimit returns how many of these records one response may contain, given maxRecords. From
// half the delivery limit on, each failure of a record halves the number. On its last attempt a
// record is delivered alone.
func (q *sharePartition) batchLimit(offsets []int64, maxRecords int) int {
	limit, half := maxRecords, (q.group.deliveryLimit+1)/2
	for i, offset := range offsets {
		if count := q.at(offset).deliveryCount; count > 0 && count == q.group.deliveryLimit-1 {
			limit = 1
		} else if count >= half {
			limit = min(limit, max(1, maxRecords>>(count-half+1)))
		}
		if i >= limit {
			return i
		}
	}
	return len(offsets)
}

// acquire locks a record for a session. The leader has skipped all filtered offsets before it.
func (q *sharePartition) acquire(offset int64, s *session, when window) {
	r := q.at(offset)
	r.deliveryCount, r.holder, r.deadline = r.deliveryCount+1, s, when.after(q.group.lockDuration)
	for before := range offset {
		if !q.at(before).isDone && q.isFiltered(before) {
			*q.at(before), q.isDirty = recordState{isDone: true}, true
		}
	}
}

// release makes a record available after its backoff, or archives it after its last attempt.
func (q *sharePartition) release(offset int64, reason string, when window) {
	r, g := q.at(offset), q.group
	if r.deliveryCount >= g.deliveryLimit {
		q.archive(offset, reason)
		return
	}
	if r.holder, r.deadline = nil, (window{}); g.retryBackoff > 0 {
		r.deadline = when.after(min(g.retryBackoff<<(r.deliveryCount-1), max(g.retryBackoff, g.maxRetryBackoff)))
	}
}

func (q *sharePartition) archive(offset int64, reason string) {
	if r := q.at(offset); q.group.hasDeadLetterTopic && offset >= q.start {
		q.deadLetters = append(q.deadLetters, deadLetter{offset: offset, count: r.deliveryCount, why: reason, member: r.holder.member})
	}
	*q.at(offset) = recordState{isDone: true}
	q.isDirty = q.isDirty || q.group.hasDeadLetterTopic
}

// releaseAll releases a session's records. A leader drops the backoffs of a share partition without
// consumers, so they may end early.
func (q *sharePartition) releaseAll(s *session, when window) {
	for _, offset := range q.acquiredBy(s) {
		q.release(offset, memberGone, when)
		q.isDirty = true
	}
	q.onPartitionDropped(when)
}

// onPartitionDropped notes that a session may have dropped the share partition, which ends its
// retry delays unless a member holds locks.
func (q *sharePartition) onPartitionDropped(when window) {
	if other, _ := q.anyHolder(); other == nil {
		q.relaxBackoffs(when.from)
	}
}

// relaxBackoffs records that the backoffs may end at any time from now on.
func (q *sharePartition) relaxBackoffs(now task.Instant) {
	for i := range q.records {
		if r := &q.records[i]; r.holder == nil && r.deadline != (window{}) {
			r.deadline.from = min(r.deadline.from, now)
		}
	}
}

// expire ends the locks and backoffs that have certainly expired.
func (q *sharePartition) expire(now task.Instant) {
	for offset := range q.end() {
		for r := q.at(offset); r.deadline != (window{}) && r.deadline.to < now; {
			if r.holder == nil {
				r.deadline = window{}
			} else {
				q.release(offset, lockExpired, r.deadline)
				q.isDirty = true
			}
		}
	}
}

// nextDeadline returns when the first lock or backoff of the share partitions may expire.
func nextDeadline(sharePartitions []*sharePartition) window {
	next := window{task.Never, task.Never}
	for _, q := range sharePartitions {
		for _, r := range q.records {
			if r.deadline != (window{}) && r.deadline.from < next.from {
				next = r.deadline
			}
		}
	}
	return next
}
