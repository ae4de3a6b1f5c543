package share

import (
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/task"
)

// LogBatch is a batch of the log.
type LogBatch struct {
	First, Last record.Offset
	Skip        bool // there is nothing in it for consumers
}

// AcquiredRange is records that a member has got.
type AcquiredRange struct {
	First, Last   record.Offset
	DeliveryCount int16 // how often they were given out, with this time
}

// NextFetchOffset returns the offset from which on records should be read: of the first that came back, or else of the first that was never given out.
// There is none while members have as many records as the group allows, or while nobody knows whether the last write counts: the work would
// be done again by others.
func (p *Partition) NextFetchOffset(now task.Instant, o *Config) (at record.Offset, has bool) {
	if p.persistedVersion < p.startVersion || p.pendingWrite != nil && now.Sub(p.pendingWrite.Since) > writeOverdueAfter {
		return 0, false
	}
	p.archiveExhausted(o)
	waiting := -1 // the one that has to wait the least
	for i := range p.spans {
		s := &p.spans[i]
		if s.State != Available {
			continue
		}
		if s.deadline <= now {
			return s.First, true
		}
		if waiting < 0 || s.deadline < p.spans[waiting].deadline {
			waiting = i
		}
	}
	if p.inFlight < int64(o.MaxRecordLocks) {
		return p.end, true
	}
	if waiting < 0 {
		return 0, false
	}
	p.spans[waiting].deadline = 0 // there is no room for anything else
	return p.spans[waiting].First, true
}

// archiveExhausted gives up the available records that have no try left: the last leader had given them up, or the group has allowed more tries.
func (p *Partition) archiveExhausted(o *Config) {
	before := p.Exhausted
	for i := range p.spans {
		if s := &p.spans[i]; s.State == Available && s.DeliveryCount >= o.DeliveryLimit {
			p.Exhausted += int64(s.Last-s.First) + 1
			p.archive(s, o)
		}
	}
	if p.Exhausted > before {
		p.compact()
	}
}

// Acquire locks records for a member that are available and were read, which begin at an offset that Next returned in this step. The member gets
// most of them at most, and leaves their part to others that wait. Offsets that the log does not have any more are done.
func (p *Partition) Acquire(h *Holder, now task.Instant, o *Config, from record.Offset, batches []LogBatch, maxRecords, waiting int) []AcquiredRange {
	t := acquisition{Partition: p, holder: h, now: now, config: o, maxRecords: maxRecords}
	if waiting > 0 {
		n := p.countAvailable(now, o, from, batches)
		t.maxRecords = min(maxRecords, (n+waiting)/(waiting+1))
	}
	t.limit = t.maxRecords
	at := from
	for _, r := range batches {
		if r.First > at {
			p.archiveGap(at, r.First-1)
		}
		first := max(r.First, at)
		if at = r.Last + 1; r.Skip {
			p.archiveGap(first, r.Last)
		} else if !t.acquireRange(first, r.Last) {
			break
		}
	}
	p.compact()
	return t.acquired
}

// countAvailable counts what could be acquired of the batches.
func (p *Partition) countAvailable(now task.Instant, o *Config, from record.Offset, batches []LogBatch) (n int) {
	fresh := record.Offset(0)
	for _, r := range batches {
		if r.Skip {
			continue
		}
		first := max(r.First, from)
		for i := range p.spans {
			if s := &p.spans[i]; s.State == Available && s.deadline <= now {
				n += int(max(0, min(s.Last, r.Last)-max(s.First, first)+1))
			}
		}
		fresh += max(0, r.Last-max(first, p.end)+1)
	}
	return n + int(min(int64(fresh), int64(o.MaxRecordLocks)-p.inFlight))
}

// archiveGap has offsets be done that the log does not have, or that hold nothing for consumers.
func (p *Partition) archiveGap(first, last record.Offset) {
	for i := p.splitAt(first); i < len(p.spans) && p.spans[i].First <= last; i++ {
		if p.spans[i].State == Available {
			p.splitAt(min(p.spans[i].Last, last) + 1)
			p.setState(&p.spans[i], Archived)
		}
	}
	if last >= p.end {
		p.appendSpan(StateBatch{First: p.end, Last: last, State: Archived}).isDirty = true
		p.version++
	}
}

// acquisition is one member's part of what was read.
type acquisition struct {
	*Partition
	holder     *Holder
	now        task.Instant
	config     *Config
	maxRecords int
	limit      int // as of the records so far: with one that has failed fewer go together
	count      int
	acquired   []AcquiredRange
}

// acquireRange locks what is available of a batch, and says whether there may be more.
func (t *acquisition) acquireRange(first, last record.Offset) bool {
	for i := t.splitAt(first); i < len(t.spans) && t.spans[i].First <= last; i++ {
		s := &t.spans[i]
		isFree := s.State == Available && s.deadline <= t.now
		if mutant.On(mutant.QueueTakenTwice) && s.State == Acquired {
			isFree = true
		}
		if !isFree || s.DeliveryCount >= t.config.DeliveryLimit {
			continue
		}
		t.limit = min(t.limit, t.config.batchLimit(s.DeliveryCount, t.maxRecords))
		if t.count >= t.limit {
			return false
		}
		t.splitAt(min(s.Last, last, s.First+record.Offset(t.limit-t.count)-1) + 1)
		t.lock(&t.spans[i])
	}
	if last < t.end {
		return true
	}
	room := min(int64(t.limit-t.count), int64(t.config.MaxRecordLocks)-t.inFlight, int64(last-t.end)+1)
	if room > 0 {
		t.lock(t.appendSpan(StateBatch{First: t.end, Last: t.end + record.Offset(room) - 1}))
	}
	return last < t.end
}

func (t *acquisition) lock(s *span) {
	s.State, s.DeliveryCount, s.holder = Acquired, s.DeliveryCount+1, t.holder
	s.acquiredAt, s.deadline, s.renewals = t.now, t.now.Add(t.config.LockDuration), 0
	t.count += int(s.Last-s.First) + 1
	if n := len(t.acquired); n > 0 && t.acquired[n-1].Last+1 == s.First && t.acquired[n-1].DeliveryCount == s.DeliveryCount {
		t.acquired[n-1].Last = s.Last
		return
	}
	t.acquired = append(t.acquired, AcquiredRange{s.First, s.Last, s.DeliveryCount})
}
