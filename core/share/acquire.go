package share

import (
	"barnabas/core/assert"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/task"
)

// LogBatch describes a record batch that was read from the log.
type LogBatch struct {
	First, Last record.Offset
	Skip        bool // the batch has no records for consumers
}

// AcquiredRange is a range of records that a member has acquired.
type AcquiredRange struct {
	First, Last   record.Offset
	DeliveryCount int16 // including this delivery
}

// NextFetchOffset returns the offset to read from: the first record that is available for
// redelivery, or else the first that was never delivered. It returns false while the record lock
// limit is reached, or while the outcome of the last state write is unknown, because another leader
// might redeliver the records.
func (p *Partition) NextFetchOffset(now task.Instant, o *Config) (at record.Offset, has bool) {
	if p.persistedVersion < p.startVersion || p.pendingWrite != nil && now.Sub(p.pendingWrite.Since) > writeOverdueAfter {
		return 0, false
	}
	p.archiveExhausted(o)
	waiting := -1 // the span with the shortest remaining backoff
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
	p.spans[waiting].deadline = 0 // the limit allows no other records, so skip the backoff
	return p.spans[waiting].First, true
}

// archiveExhausted archives available records that have reached the delivery limit, either because
// the previous leader had given up on them or because the limit was lowered.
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

// Acquire locks available records of the batches for a member. The batches must start at an offset
// that NextFetchOffset returned in the same event loop step. The member gets at most maxRecords,
// and leaves a fair share for the other waiting members. Offsets that are missing from the log are
// archived.
func (p *Partition) Acquire(h *Holder, now task.Instant, o *Config, from record.Offset, batches []LogBatch, maxRecords, waiting int) []AcquiredRange {
	t := acquisition{Partition: p, holder: h, now: now, config: o, maxRecords: maxRecords}
	if waiting > 0 {
		t.maxRecords = p.Acquirable(now, o, from, batches, maxRecords, waiting)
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

// Acquirable returns the most records that Acquire would lock, given the same arguments.
func (p *Partition) Acquirable(now task.Instant, o *Config, from record.Offset, batches []LogBatch, maxRecords, waiting int) int {
	return min(maxRecords, (p.countAvailable(now, o, from, batches)+waiting)/(waiting+1))
}

// countAvailable counts the records of the batches that could be acquired.
func (p *Partition) countAvailable(now task.Instant, o *Config, from record.Offset, batches []LogBatch) (n int) {
	fresh := record.Offset(0)
	for _, r := range batches {
		if r.Skip {
			continue
		}
		first := max(r.First, from)
		for i := p.findSpan(first); i < len(p.spans) && p.spans[i].First <= r.Last; i++ {
			if s := &p.spans[i]; s.State == Available && s.deadline <= now {
				n += int(max(0, min(s.Last, r.Last)-max(s.First, first)+1))
			}
		}
		fresh += max(0, r.Last-max(first, p.end)+1)
	}
	return n + int(min(int64(fresh), int64(o.MaxRecordLocks)-p.inFlight))
}

// archiveGap archives offsets that are missing from the log or have no records for consumers.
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

// acquisition is the state of one call to Acquire.
type acquisition struct {
	*Partition
	holder     *Holder
	now        task.Instant
	config     *Config
	maxRecords int
	limit      int // the current record limit, which shrinks when redelivered records are included
	count      int
	acquired   []AcquiredRange
}

// acquireRange locks the available records in a range, and reports whether the member may acquire
// more.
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
	assert.Equal(s.State, Available, "share partition", "only available records are acquired")
	s.State, s.DeliveryCount, s.holder = Acquired, s.DeliveryCount+1, t.holder
	if mutant.On(mutant.RedeliveryCountJumps) && s.DeliveryCount > 1 {
		s.DeliveryCount += t.config.DeliveryLimit
	}
	s.acquiredAt, s.deadline, s.renewals = t.now, t.now.Add(t.config.LockDuration), 0
	t.count += int(s.Last-s.First) + 1
	if n := len(t.acquired); n > 0 && t.acquired[n-1].Last+1 == s.First && t.acquired[n-1].DeliveryCount == s.DeliveryCount {
		t.acquired[n-1].Last = s.Last
		return
	}
	t.acquired = append(t.acquired, AcquiredRange{s.First, s.Last, s.DeliveryCount})
}
