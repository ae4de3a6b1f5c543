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
	Batch
	changed bool         // since it was written last
	holder  *Holder      // of acquired records
	since   task.Instant // when they were acquired
	until   task.Instant // when their lock ends; of available records, when they may be given out
	renewed int          // how often the lock was
	why     Why          // they came back last
	from    *Holder      // … and who had them
	tried   int16        // of records that are given up: how often they were given out
}

// Why is a reason for which a record came back.
type Why uint8

// The reasons.
const (
	NeverGiven Why = iota
	Released       // the member did not want it now
	Rejected       // … nor ever
	LockEnded      // the member took too long
	MemberGone     // the member's session ended
)

func (w Why) String() string {
	return [...]string{"never given out", "released", "rejected", "lock ended", "member gone"}[w]
}

// Partition is what a group knows of one partition that is led here.
type Partition struct {
	spans      []span // from start to end, without gaps
	start, end record.Offset
	open       int64 // how many offsets between them are not done

	changes uint64 // so far
	written uint64 // so many of them are confirmed
	first   uint64 // nothing is given out before so many are
	writing *Write

	// GaveUp counts the records that were tried as often as the group allows, and Refused those that a member rejected.
	GaveUp, Refused int64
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
		return &Partition{start: start, end: start, changes: 1, first: 1}
	}
	p := &Partition{start: s.Start, end: s.Start}
	for _, b := range s.Batches {
		if b.First, b.Last = max(b.First, p.end), min(b.Last, logEnd-1); b.First > b.Last {
			continue
		}
		if b.First > p.end { // a member had these when the last leader wrote
			p.add(Batch{First: p.end, Last: b.First - 1})
		}
		p.add(b)
	}
	p.settle()
	return p
}

// add extends the range at its end.
func (p *Partition) add(b Batch) *span {
	assert.That(b.First == p.end, "there are no gaps")
	p.spans = append(p.spans, span{Batch: b})
	s := &p.spans[len(p.spans)-1]
	p.count(s, 1)
	p.end = b.Last + 1
	return s
}

// Start returns the first offset that is not done.
func (p *Partition) Start() record.Offset { return p.start }

// End returns the first offset that was never given out.
func (p *Partition) End() record.Offset { return p.end }

// Open returns how many offsets between them are not done.
func (p *Partition) Open() int64 { return p.open }

// count adds the offsets of a span to what is open, or takes them off.
func (p *Partition) count(s *span, sign int64) {
	if !s.State.isDone() {
		p.open += sign * int64(s.Last-s.First+1)
	}
}

// find returns the place of the span that holds the offset, or of the next one.
func (p *Partition) find(at record.Offset) int {
	return sort.Search(len(p.spans), func(i int) bool { return p.spans[i].Last >= at })
}

// cut is find, and has a span begin at the offset.
func (p *Partition) cut(at record.Offset) int {
	i := p.find(at)
	if i < len(p.spans) && p.spans[i].First < at {
		p.spans = slices.Insert(p.spans, i+1, p.spans[i])
		p.spans[i].Last, p.spans[i+1].First = at-1, at
		i++
	}
	return i
}

// between returns the spans of these offsets.
func (p *Partition) between(first, last record.Offset) []span {
	from := p.cut(first)
	to := p.cut(last + 1)
	return p.spans[from:to]
}

// become changes what is known of a span, and notes that it has to be written.
func (p *Partition) become(s *span, state Delivery) {
	p.count(s, -1)
	s.State, s.changed = state, true
	s.holder, s.since, s.until, s.renewed = nil, 0, 0, 0
	p.count(s, 1)
	p.changes++
}

// settle moves the start over what is done, and makes one span of neighbours of which the same is known.
func (p *Partition) settle() {
	done := 0
	for done < len(p.spans) && p.spans[done].State.isDone() {
		done++
	}
	if done > 0 {
		p.start = p.spans[done-1].Last + 1
		p.changes++
	}
	kept := p.spans[:0]
	for i := done; i < len(p.spans); i++ {
		if n := len(kept); n == 0 || !kept[n-1].join(&p.spans[i]) {
			kept = append(kept, p.spans[i])
		}
	}
	clear(p.spans[len(kept):])
	p.spans = kept
}

// join takes in the next span if the same is known of it. How a record was done matters to nobody.
func (s *span) join(next *span) bool {
	if s.State.isDone() && next.State.isDone() {
		s.State, s.Count = max(s.State, next.State), max(s.Count, next.Count)
		s.changed = s.changed || next.changed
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

// Lost is told where the log starts. The records below are gone, whoever has them.
func (p *Partition) Lost(before record.Offset) {
	if before <= p.start {
		return
	}
	n := p.cut(before)
	for i := range p.spans[:n] {
		p.count(&p.spans[i], -1)
	}
	p.spans = slices.Delete(p.spans, 0, n)
	p.start, p.end = before, max(p.end, before)
	p.changes++
	p.settle()
}
