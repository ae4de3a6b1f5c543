package share

import (
	"slices"
	"sort"

	"barnabas/core/assert"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/task"
)

// Holder identifies the member that records are locked for. A session that replaces another keeps
// it.
type Holder struct{ Member, Host string }

// span is a range of offsets with the same state.
type span struct {
	StateBatch
	isDirty            bool          // changed since the last write
	holder             *Holder       // the lock holder, if the records are acquired
	acquiredAt         task.Instant  // when they were acquired
	deadline           task.Instant  // when the lock expires or, for available records, when the backoff ends
	renewals           int           // how often the lock was renewed
	releaseReason      ReleaseReason // why they were last released
	lastHolder         *Holder       // the holder that last released them
	finalDeliveryCount int16         // delivery count of records that will not be redelivered
}

// ReleaseReason is why a member's lock on a record ended without an accept.
type ReleaseReason uint8

// The release reasons.
const (
	NeverDelivered ReleaseReason = iota
	Released                     // the member released the record
	Rejected                     // the member rejected the record
	LockExpired                  // the acquisition lock timed out
	MemberGone                   // the member's session ended
)

func (w ReleaseReason) String() string {
	return [...]string{"never given out", "released", "rejected", "lock ended", "member gone"}[w]
}

// Partition is a share partition: one group's delivery state for a partition that this broker
// leads.
type Partition struct {
	spans      []span // from start to end, without gaps
	start, end record.Offset
	inFlight   int64 // the number of incomplete offsets from start to end

	version          uint64 // counts changes that must be persisted
	persistedVersion uint64 // the last version that is persisted
	startVersion     uint64 // nothing is delivered until this version is persisted
	pendingWrite     *Write

	// Exhausted counts the records that reached the delivery limit, and Rejected those that a
	// member rejected.
	Exhausted, Rejected int64
}

// NewPartition returns a share partition restored from its persisted state. State for offsets from
// logEnd on refers to lost records and is ignored.
//
// start is the start offset to use if the state has none. In that case nothing is delivered until
// it is persisted, because another leader could choose a later start and skip records.
func NewPartition(s *State, start, logEnd record.Offset) *Partition {
	if s.Start < 0 {
		if mutant.On(mutant.QueueStartUnwritten) {
			return &Partition{start: start, end: start}
		}
		return &Partition{start: start, end: start, version: 1, startVersion: 1}
	}
	p := &Partition{start: s.Start, end: s.Start}
	for _, b := range s.Batches {
		if b.First, b.Last = max(b.First, p.end), min(b.Last, logEnd-1); b.First > b.Last {
			continue
		}
		if b.First > p.end { // these were acquired at the time of the last write
			p.appendSpan(StateBatch{First: p.end, Last: b.First - 1})
		}
		p.appendSpan(b)
	}
	p.compact()
	return p
}

// appendSpan adds a span at the end.
func (p *Partition) appendSpan(b StateBatch) *span {
	assert.That(b.First == p.end, "spans must be contiguous")
	p.spans = append(p.spans, span{StateBatch: b})
	s := &p.spans[len(p.spans)-1]
	p.countInFlight(s, 1)
	p.end = b.Last + 1
	return s
}

// Start returns the start offset, which is the first incomplete offset.
func (p *Partition) Start() record.Offset { return p.start }

// End returns the first offset that was never delivered.
func (p *Partition) End() record.Offset { return p.end }

// InFlight returns the number of incomplete offsets from Start to End.
func (p *Partition) InFlight() int64 { return p.inFlight }

// countInFlight adds a span's incomplete offsets to the in-flight count (sign 1) or subtracts them
// (sign -1).
func (p *Partition) countInFlight(s *span, sign int64) {
	if !s.State.isTerminal() {
		p.inFlight += sign * int64(s.Last-s.First+1)
	}
}

// findSpan returns the index of the span that contains the offset, or else of the next span.
func (p *Partition) findSpan(at record.Offset) int {
	return sort.Search(len(p.spans), func(i int) bool { return p.spans[i].Last >= at })
}

// splitAt splits the span that contains the offset, so that a span starts there, and returns that
// span's index. If no span contains the offset, it returns the index of the next one.
func (p *Partition) splitAt(at record.Offset) int {
	i := p.findSpan(at)
	if i < len(p.spans) && p.spans[i].First < at {
		p.spans = slices.Insert(p.spans, i+1, p.spans[i])
		p.spans[i].Last, p.spans[i+1].First = at-1, at
		i++
	}
	return i
}

// spansBetween returns the spans that cover exactly the offsets from first to last.
func (p *Partition) spansBetween(first, last record.Offset) []span {
	from := p.splitAt(first)
	to := p.splitAt(last + 1)
	return p.spans[from:to]
}

// setState changes a span's state and marks it dirty.
func (p *Partition) setState(s *span, state DeliveryState) {
	if s.State.isTerminal() {
		assert.Failf("share partition: offsets %d to %d are complete in state %d, and must not get state %d",
			s.First, s.Last, s.State, state)
	}
	p.countInFlight(s, -1)
	s.State, s.isDirty = state, true
	s.holder, s.acquiredAt, s.deadline, s.renewals = nil, 0, 0, 0
	p.countInFlight(s, 1)
	p.version++
}

// compact advances the start offset past complete records, and merges adjacent spans with the same
// state.
func (p *Partition) compact() {
	done := 0
	for done < len(p.spans) && p.spans[done].State.isTerminal() {
		done++
	}
	if done > 0 {
		p.start = p.spans[done-1].Last + 1
		p.version++
	}
	kept := p.spans[:0]
	for i := done; i < len(p.spans); i++ {
		if n := len(kept); n == 0 || !kept[n-1].tryMerge(&p.spans[i]) {
			kept = append(kept, p.spans[i])
		}
	}
	clear(p.spans[len(kept):])
	p.spans = kept
	assert.AtLeast(p.inFlight, 0, "share partition", "the in-flight count must not be negative")
	assert.AtMost(p.inFlight, int64(p.end-p.start), "share partition",
		"in-flight records must lie between the start and end offsets")
}

// tryMerge absorbs the next span if it has the same state. Acknowledged and archived records are
// not distinguished.
func (s *span) tryMerge(next *span) bool {
	if s.State.isTerminal() && next.State.isTerminal() {
		s.State, s.DeliveryCount = max(s.State, next.State), max(s.DeliveryCount, next.DeliveryCount)
		s.isDirty = s.isDirty || next.isDirty
		s.Last = next.Last
		return true
	}
	alike := *next
	alike.First, alike.Last = s.First, s.Last
	if alike != *s {
		return false
	}
	s.Last = next.Last
	return true
}

// AdvanceLogStart drops the records below the log start offset, even if they are acquired.
func (p *Partition) AdvanceLogStart(before record.Offset) {
	if before <= p.start {
		return
	}
	n := p.splitAt(before)
	for i := range p.spans[:n] {
		p.countInFlight(&p.spans[i], -1)
	}
	p.spans = slices.Delete(p.spans, 0, n)
	p.start, p.end = before, max(p.end, before)
	p.version++
	p.compact()
}
