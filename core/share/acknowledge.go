package share

import (
	"fmt"
	"math"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
)

// AckType is the type of an acknowledgement. The values are Kafka's.
type AckType int8

// The acknowledgement types.
const (
	Gap     AckType = iota // there is no record at this offset
	Accept                 // the record was processed
	Release                // the record should be redelivered
	Reject                 // the record must not be redelivered
	Renew                  // the acquisition lock should be extended
)

// AckBatch acknowledges a range of offsets, with one type for all of them or one type per offset.
type AckBatch struct {
	First, Last record.Offset
	Types       []int8
}

// ackRange is a range of offsets with the same acknowledgement type.
type ackRange struct {
	first, last record.Offset
	ack         AckType
}

// Acknowledge applies a member's acknowledgements atomically. They are durable once IsPersisted
// reports true for the returned count. Offsets below the start offset are already complete and may
// be acknowledged again. Errors: INVALID_REQUEST; INVALID_RECORD_STATE if the member does not hold
// a record's lock.
func (p *Partition) Acknowledge(h *Holder, now task.Instant, o *Config, all []AckBatch) (changes uint64, err error) {
	runs, err := p.ackRanges(all)
	if err != nil {
		return 0, err
	}
	for _, r := range runs {
		if r.ack == Renew && !o.RenewEnabled {
			return 0, fmt.Errorf("%w: lock renewal is disabled for the group", protocol.ErrInvalidRecordState)
		}
		for i := p.findSpan(r.first); i < len(p.spans) && p.spans[i].First <= r.last; i++ {
			if s := &p.spans[i]; s.State != Acquired || s.holder != h {
				return 0, fmt.Errorf("%w: offset %d is not acquired by this member", protocol.ErrInvalidRecordState, max(s.First, r.first))
			}
		}
	}
	isWritten := len(runs) == 0
	for _, r := range runs {
		spans := p.spansBetween(r.first, r.last)
		for i := range spans {
			p.acknowledge(&spans[i], r.ack, now, o)
		}
		isWritten = isWritten || r.ack != Renew
	}
	p.compact()
	if !isWritten {
		return 0, nil
	}
	return p.version, nil
}

func (p *Partition) acknowledge(s *span, a AckType, now task.Instant, o *Config) {
	switch a {
	case Accept:
		p.setState(s, Acknowledged)
	case Gap:
		p.setState(s, Archived)
	case Reject:
		p.Rejected += int64(s.Last-s.First) + 1
		s.releaseReason, s.lastHolder = Rejected, s.holder
		p.archive(s, o)
	case Release:
		p.release(s, Released, now, o)
	case Renew:
		s.deadline, s.renewals = now.Add(o.LockDuration), s.renewals+1
	}
}

// CheckAcks validates acknowledgement batches without regard to any state. Errors: INVALID_REQUEST.
func CheckAcks(all []AckBatch) error {
	before := record.Offset(-1)
	for _, a := range all {
		switch {
		case a.First <= before || a.Last < a.First || a.Last == math.MaxInt64:
			return fmt.Errorf("%w: offset range %d to %d is invalid or out of order", protocol.ErrInvalidRequest, a.First, a.Last)
		case len(a.Types) != 1 && int64(len(a.Types)) != int64(a.Last-a.First)+1:
			return fmt.Errorf("%w: %d acknowledgement types for offsets %d to %d", protocol.ErrInvalidRequest, len(a.Types), a.First, a.Last)
		}
		before = a.Last
		for _, t := range a.Types {
			if t < int8(Gap) || t > int8(Renew) {
				return fmt.Errorf("%w: unknown acknowledgement type %d", protocol.ErrInvalidRequest, t)
			}
		}
	}
	return nil
}

// ackRanges validates acknowledgements and splits them into ranges, omitting offsets below the
// start offset.
func (p *Partition) ackRanges(all []AckBatch) (runs []ackRange, err error) {
	if err := CheckAcks(all); err != nil {
		return nil, err
	}
	for _, a := range all {
		switch {
		case a.Last >= p.end && len(p.spans) == 0: // for example after a leader change
			return nil, fmt.Errorf("%w: no records are in flight", protocol.ErrInvalidRecordState)
		case a.Last >= p.end:
			return nil, fmt.Errorf("%w: offset %d has not been delivered", protocol.ErrInvalidRequest, a.Last)
		}
		for i, t := range a.Types {
			r := ackRange{a.First + record.Offset(i), a.First + record.Offset(i), AckType(t)}
			if len(a.Types) == 1 {
				r.last = a.Last
			}
			if r.first = max(r.first, p.start); r.first > r.last {
				continue
			}
			if n := len(runs); n > 0 && runs[n-1].ack == r.ack && runs[n-1].last+1 == r.first {
				runs[n-1].last = r.last
			} else {
				runs = append(runs, r)
			}
		}
	}
	return runs, nil
}
