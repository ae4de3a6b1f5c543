package share

import (
	"barnabas/core/record"
)

// pendingDeadLetter is the state of a record that will not be redelivered and has not been copied
// to the dead-letter topic yet. It is persisted as available with the maximum delivery count, so
// that a new leader copies it instead of delivering it.
const pendingDeadLetter DeliveryState = 3

// DeadLetter is a range of records to copy to the dead-letter topic.
type DeadLetter struct {
	First, Last   record.Offset
	DeliveryCount int16
	Reason        ReleaseReason
	Member        string // the last member that acquired them
}

// archive stops delivery of the span's records, and queues them for the dead-letter topic if there
// is one.
func (p *Partition) archive(s *span, o *Config) {
	if !o.DeadLetters {
		p.setState(s, Archived)
		return
	}
	s.finalDeliveryCount, s.DeliveryCount = s.DeliveryCount, max(s.DeliveryCount, o.DeliveryLimit)
	p.setState(s, pendingDeadLetter)
}

// NextDeadLetter returns the first range that is waiting to be copied.
func (p *Partition) NextDeadLetter() (d DeadLetter, has bool) {
	for i := range p.spans {
		if s := &p.spans[i]; s.State == pendingDeadLetter {
			d = DeadLetter{First: s.First, Last: s.Last, DeliveryCount: s.finalDeliveryCount, Reason: s.releaseReason}
			if s.lastHolder != nil {
				d.Member = s.lastHolder.Member
			}
			return d, true
		}
	}
	return d, false
}

// DeadLettersWritten archives records that have been copied or are no longer in the log.
func (p *Partition) DeadLettersWritten(first, last record.Offset) {
	spans := p.spansBetween(max(first, p.start), min(last, p.end-1))
	for i := range spans {
		if spans[i].State == pendingDeadLetter {
			p.setState(&spans[i], Archived)
		}
	}
	p.compact()
}
