package queues

// The model of a queue knows what one group has done with each offset of one partition: its state, its delivery count, who has it, and when its
// lock or its wait for the next try ends. Some offsets are void: nobody may get them, and the leader passes them over whenever it comes to them.

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/task"
)

// group is a share group with the settings that are in force.
type group struct {
	name            string
	lock            time.Duration
	triesMax        int16
	locksMax        int
	renews          bool
	readsCommitted  bool
	reset           string
	retry, retryMax time.Duration
	copies          bool // there is a topic for its dead letters
}

type queue struct {
	*partition
	group       *group
	standing    standing
	records     []record // by offset; the ones behind were never touched
	letters     []letter // that the dead-letter topic must have
	isUnwritten bool     // something has changed that no answer has confirmed
}

// standing says how far a group is with beginning to read a partition.
type standing int8

const (
	absent   standing = iota // there is no share state
	unplaced                 // the leader has yet to decide where the group begins
	placed
)

type record struct {
	count  int16
	isDone bool
	holder *session
	due    window // when its lock ends, or its wait
}

// window is when something happens, as far as a client can know. The zero value stands for never.
type window struct{ from, to task.Instant }

func (w window) after(d time.Duration) window { return window{w.from.Add(d), w.to.Add(d)} }

// Why a record came back, in the words of dead letters.
const (
	released   = "released"
	rejected   = "rejected"
	lockEnded  = "lock ended"
	memberGone = "member gone"
)

func (q *queue) String() string { return fmt.Sprintf("%v of group %s", q.partition, q.group.name) }

func (q *queue) at(offset int64) *record {
	for int64(len(q.records)) < max(q.end(), offset+1) {
		q.records = append(q.records, record{})
	}
	return &q.records[offset]
}

// begin forgets everything, and has the group begin at an offset. At -1 the leader has yet to decide.
func (q *queue) begin(start int64) {
	if q.records, q.standing = nil, placed; start < 0 {
		q.standing = unplaced
	}
	for offset := range start {
		q.at(offset).isDone = true
	}
}

// isHidden says whether the log has nothing for the group at an offset.
func (q *queue) isHidden(offset int64) bool {
	kind := q.entries[offset].kind
	return offset < q.start || kind == marker || kind == aborted && q.group.readsCommitted
}

// isVoid says whether an offset is hidden, or was tried more often than the group allows by now.
func (q *queue) isVoid(offset int64) bool {
	r := q.at(offset)
	return q.isHidden(offset) || r.holder == nil && r.count >= q.group.triesMax
}

// open returns the offsets that members have yet to finish.
func (q *queue) open() (offsets []int64) {
	for offset := range q.end() {
		if !q.at(offset).isDone && !q.isVoid(offset) {
			offsets = append(offsets, offset)
		}
	}
	return offsets
}

// free returns the offsets that the next fetch may get, in their order.
func (q *queue) free() []int64 {
	open, end := q.open(), q.end()
	if q.group.readsCommitted {
		end = q.stableEnd()
	}
	return slices.DeleteFunc(open[:min(len(open), q.group.locksMax)], func(offset int64) bool {
		return offset >= end || q.at(offset).due != window{}
	})
}

// held returns the offsets that are locked for a session.
func (q *queue) held(s *session) (offsets []int64) {
	for offset, r := range q.records {
		if r.holder == s {
			offsets = append(offsets, int64(offset))
		}
	}
	return offsets
}

// holder returns a session that has a record which the log has too, and that record's offset.
func (q *queue) holder() (*session, int64) {
	for offset, r := range q.records {
		if r.holder != nil && int64(offset) >= q.start {
			return r.holder, int64(offset)
		}
	}
	return nil, 0
}

// together returns how many of these records one answer may have, if the member asks for most. From half of its tries on, each failure of a
// record halves the number. Its last try is for the record alone.
func (q *queue) together(offsets []int64, most int) int {
	limit, half := most, (q.group.triesMax+1)/2
	for i, offset := range offsets {
		if count := q.at(offset).count; count > 0 && count == q.group.triesMax-1 {
			limit = 1
		} else if count >= half {
			limit = min(limit, max(1, most>>(count-half+1)))
		}
		if i >= limit {
			return i
		}
	}
	return len(offsets)
}

// give locks a record for a session. The leader has passed over all that is hidden before it.
func (q *queue) give(offset int64, s *session, when window) {
	r := q.at(offset)
	r.count, r.holder, r.due = r.count+1, s, when.after(q.group.lock)
	for before := range offset {
		if !q.at(before).isDone && q.isHidden(before) {
			*q.at(before), q.isUnwritten = record{isDone: true}, true
		}
	}
}

// giveBack makes a record available after its wait, or gives it up after its last try.
func (q *queue) giveBack(offset int64, why string, when window) {
	r, g := q.at(offset), q.group
	if r.count >= g.triesMax {
		q.giveUp(offset, why)
		return
	}
	if r.holder, r.due = nil, (window{}); g.retry > 0 {
		r.due = when.after(min(g.retry<<(r.count-1), max(g.retry, g.retryMax)))
	}
}

func (q *queue) giveUp(offset int64, why string) {
	if r := q.at(offset); q.group.copies && offset >= q.start {
		q.letters = append(q.letters, letter{offset: offset, count: r.count, why: why, member: r.holder.member})
	}
	*q.at(offset) = record{isDone: true}
	q.isUnwritten = q.isUnwritten || q.group.copies
}

// leave gives back what a session has. A leader forgets the waits of a queue that nobody reads, so they may end sooner then.
func (q *queue) leave(s *session, when window) {
	for _, offset := range q.held(s) {
		q.giveBack(offset, memberGone, when)
		q.isUnwritten = true
	}
	q.unwatch(when)
}

// unwatch notes that a session may have dropped the share partition, which ends its retry delays
// unless a member holds locks.
func (q *queue) unwatch(when window) {
	if other, _ := q.holder(); other == nil {
		q.doubtWaits(when.from)
	}
}

// doubtWaits notes that the waits of records may end at any time from now on.
func (q *queue) doubtWaits(now task.Instant) {
	for i := range q.records {
		if r := &q.records[i]; r.holder == nil && r.due != (window{}) {
			r.due.from = min(r.due.from, now)
		}
	}
}

// expire ends the locks and waits that are surely over.
func (q *queue) expire(now task.Instant) {
	for offset := range q.end() {
		for r := q.at(offset); r.due != (window{}) && r.due.to < now; {
			if r.holder == nil {
				r.due = window{}
			} else {
				q.giveBack(offset, lockEnded, r.due)
				q.isUnwritten = true
			}
		}
	}
}

// nextDue returns when the first lock or wait of the queues may end.
func nextDue(queues []*queue) window {
	next := window{task.Never, task.Never}
	for _, q := range queues {
		for _, r := range q.records {
			if r.due != (window{}) && r.due.from < next.from {
				next = r.due
			}
		}
	}
	return next
}
