package share

import (
	"slices"
	"sort"

	"barnabas/core/assert"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/task"
)

// Holder identifies the member that records are locked for. A session that replaces another keeps it.
type Holder struct{ Member, Host string }

// span is a range of offsets of which the same is known.
type span struct {
	StateBatch
	isDirty            bool          // since it was written last
	holder             *Holder       // of acquired records
	acquiredAt         task.Instant  // when they were acquired
	deadline           task.Instant  // when their lock ends; of available records, when they may be given out
	renewals           int           // how often the lock was
	releaseReason      ReleaseReason // they came back last
	lastHolder         *Holder       // … and who had them
	finalDeliveryCount int16         // of records that are given up: how often they were given out
}

// ReleaseReason is a reason for which a record came back.
type ReleaseReason uint8

// The reasons.
const (
	NeverDelivered ReleaseReason = iota
	Released                     // the member did not want it now
	Rejected                     // … nor ever
	LockExpired                  // the member took too long
	MemberGone                   // the member's session ended
)

func (w ReleaseReason) String() string {
	return [...]string{"never given out", "released", "rejected", "lock ended", "member gone"}[w]
}

// Partition is what a group knows of one partition that is led here.
type Partition struct {
	spans      []span // from start to end, without gaps
	start, end record.Offset
	inFlight   int64 // how many offsets between them are not done

	version          uint64 // so far
	persistedVersion uint64 // so many of them are confirmed
	startVersion     uint64 // nothing is given out before so many are
	pendingWrite     *Write

	// Exhausted counts the records that were tried as often as the group allows, and Refused those that a member rejected.
	Exhausted, Rejected int64
}

// NewPartition returns the partition as the state has it. The log ends at logEnd: what a state says of offsets beyond is about records that
// were lost.
//
// start is where the group begins if the state does not say so. Then nothing is given out before that is written: another leader would choose
// another start, and pass records over.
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
		if b.First > p.end { // a member had these when the last leader wrote
			p.appendSpan(StateBatch{First: p.end, Last: b.First - 1})
		}
		p.appendSpan(b)
	}
	p.compact()
	return p
}

// appendSpan extends the range at its end.
func (p *Partition) appendSpan(b StateBatch) *span {
	assert.That(b.First == p.end, "there are no gaps")
	p.spans = append(p.spans, span{StateBatch: b})
	s := &p.spans[len(p.spans)-1]
	p.countInFlight(s, 1)
	p.end = b.Last + 1
	return s
}

// Start returns the first offset that is not done.
func (p *Partition) Start() record.Offset { return p.start }

// End returns the first offset that was never given out.
func (p *Partition) End() record.Offset { return p.end }

// InFlight returns how many offsets between them are not done.
func (p *Partition) InFlight() int64 { return p.inFlight }

// countInFlight adds the offsets of a span to what is open, or takes them off.
func (p *Partition) countInFlight(s *span, sign int64) {
	if !s.State.isTerminal() {
		p.inFlight += sign * int64(s.Last-s.First+1)
	}
}

// findSpan returns the place of the span that holds the offset, or of the next one.
func (p *Partition) findSpan(at record.Offset) int {
	return sort.Search(len(p.spans), func(i int) bool { return p.spans[i].Last >= at })
}

// splitAt is find, and has a span begin at the offset.
func (p *Partition) splitAt(at record.Offset) int {
	i := p.findSpan(at)
	if i < len(p.spans) && p.spans[i].First < at {
		p.spans = slices.Insert(p.spans, i+1, p.spans[i])
		p.spans[i].Last, p.spans[i+1].First = at-1, at
		i++
	}
	return i
}

// spansBetween returns the spans of these offsets.
func (p *Partition) spansBetween(first, last record.Offset) []span {
	from := p.splitAt(first)
	to := p.splitAt(last + 1)
	return p.spans[from:to]
}

// setState changes what is known of a span, and notes that it has to be written.
func (p *Partition) setState(s *span, state DeliveryState) {
	p.countInFlight(s, -1)
	s.State, s.isDirty = state, true
	s.holder, s.acquiredAt, s.deadline, s.renewals = nil, 0, 0, 0
	p.countInFlight(s, 1)
	p.version++
}

// compact moves the start over what is done, and makes one span of neighbours of which the same is known.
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
}

// tryMerge takes in the next span if the same is known of it. How a record was done matters to nobody.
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

// AdvanceLogStart is told where the log starts. The records below are gone, whoever has them.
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
