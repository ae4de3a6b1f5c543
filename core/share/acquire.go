package share

import (
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/task"
)

// Piece is a batch of the log.
type Piece struct {
	First, Last record.Offset
	Void        bool // there is nothing in it for consumers
}

// Given is records that a member has got.
type Given struct {
	First, Last record.Offset
	Count       int16 // how often they were given out, with this time
}

// Next returns the offset from which on records should be read: of the first that came back, or else of the first that was never given out.
// There is none while members have as many records as the group allows, or while nobody knows whether the last write counts: the work would
// be done again by others.
func (p *Partition) Next(now task.Instant, o *Settings) (at record.Offset, has bool) {
	if p.written < p.first || p.writing != nil && now.Sub(p.writing.Since) > overdue {
		return 0, false
	}
	p.giveUpSpent(o)
	waiting := -1 // the one that has to wait the least
	for i := range p.spans {
		s := &p.spans[i]
		if s.State != Available {
			continue
		}
		if s.until <= now {
			return s.First, true
		}
		if waiting < 0 || s.until < p.spans[waiting].until {
			waiting = i
		}
	}
	if p.open < int64(o.LocksMax) {
		return p.end, true
	}
	if waiting < 0 {
		return 0, false
	}
	p.spans[waiting].until = 0 // there is no room for anything else
	return p.spans[waiting].First, true
}

// giveUpSpent gives up the available records that have no try left: the last leader had given them up, or the group has allowed more tries.
func (p *Partition) giveUpSpent(o *Settings) {
	before := p.GaveUp
	for i := range p.spans {
		if s := &p.spans[i]; s.State == Available && s.Count >= o.TriesMax {
			p.GaveUp += int64(s.Last-s.First) + 1
			p.giveUp(s, o)
		}
	}
	if p.GaveUp > before {
		p.settle()
	}
}

// Acquire locks records for a member that are available and were read, which begin at an offset that Next returned in this step. The member gets
// most of them at most, and leaves their part to others that wait. Offsets that the log does not have any more are done.
func (p *Partition) Acquire(h *Holder, now task.Instant, o *Settings, from record.Offset, read []Piece, most, waiting int) []Given {
	t := taking{Partition: p, holder: h, now: now, settings: o, most: most}
	if waiting > 0 {
		n := p.available(now, o, from, read)
		t.most = min(most, (n+waiting)/(waiting+1))
	}
	t.limit = t.most
	at := from
	for _, r := range read {
		if r.First > at {
			p.skip(at, r.First-1)
		}
		first := max(r.First, at)
		if at = r.Last + 1; r.Void {
			p.skip(first, r.Last)
		} else if !t.take(first, r.Last) {
			break
		}
	}
	p.settle()
	return t.given
}

// available counts what could be acquired of the batches.
func (p *Partition) available(now task.Instant, o *Settings, from record.Offset, read []Piece) (n int) {
	fresh := record.Offset(0)
	for _, r := range read {
		if r.Void {
			continue
		}
		first := max(r.First, from)
		for i := range p.spans {
			if s := &p.spans[i]; s.State == Available && s.until <= now {
				n += int(max(0, min(s.Last, r.Last)-max(s.First, first)+1))
			}
		}
		fresh += max(0, r.Last-max(first, p.end)+1)
	}
	return n + int(min(int64(fresh), int64(o.LocksMax)-p.open))
}

// skip has offsets be done that the log does not have, or that hold nothing for consumers.
func (p *Partition) skip(first, last record.Offset) {
	for i := p.cut(first); i < len(p.spans) && p.spans[i].First <= last; i++ {
		if p.spans[i].State == Available {
			p.cut(min(p.spans[i].Last, last) + 1)
			p.become(&p.spans[i], Archived)
		}
	}
	if last >= p.end {
		p.add(Batch{First: p.end, Last: last, State: Archived}).changed = true
		p.changes++
	}
}

// taking is one member's part of what was read.
type taking struct {
	*Partition
	holder   *Holder
	now      task.Instant
	settings *Settings
	most     int
	limit    int // as of the records so far: with one that has failed fewer go together
	taken    int
	given    []Given
}

// take locks what is available of a batch, and says whether there may be more.
func (t *taking) take(first, last record.Offset) bool {
	for i := t.cut(first); i < len(t.spans) && t.spans[i].First <= last; i++ {
		s := &t.spans[i]
		isFree := s.State == Available && s.until <= t.now
		if mutant.On(mutant.QueueTakenTwice) && s.State == Acquired {
			isFree = true
		}
		if !isFree || s.Count >= t.settings.TriesMax {
			continue
		}
		t.limit = min(t.limit, t.settings.together(s.Count, t.most))
		if t.taken >= t.limit {
			return false
		}
		t.cut(min(s.Last, last, s.First+record.Offset(t.limit-t.taken)-1) + 1)
		t.lock(&t.spans[i])
	}
	if last < t.end {
		return true
	}
	room := min(int64(t.limit-t.taken), int64(t.settings.LocksMax)-t.open, int64(last-t.end)+1)
	if room > 0 {
		t.lock(t.add(Batch{First: t.end, Last: t.end + record.Offset(room) - 1}))
	}
	return last < t.end
}

func (t *taking) lock(s *span) {
	s.State, s.Count, s.holder = Acquired, s.Count+1, t.holder
	s.since, s.until, s.renewed = t.now, t.now.Add(t.settings.Lock), 0
	t.taken += int(s.Last-s.First) + 1
	if n := len(t.given); n > 0 && t.given[n-1].Last+1 == s.First && t.given[n-1].Count == s.Count {
		t.given[n-1].Last = s.Last
		return
	}
	t.given = append(t.given, Given{s.First, s.Last, s.Count})
}
