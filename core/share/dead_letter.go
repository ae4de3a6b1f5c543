package share

import (
	"barnabas/core/record"
)

// pendingDeadLetter is the state of a record that is given up, and whose copy is not made yet. It is written as one that is available and was tried as often
// as it may be: another leader gives that to nobody, and makes the copy.
const pendingDeadLetter DeliveryState = 3

// DeadLetter is records that are given up, and of which somebody wants a copy.
type DeadLetter struct {
	First, Last   record.Offset
	DeliveryCount int16
	Reason        ReleaseReason
	Member        string // who had them last
}

// archive has nobody get the records any more.
func (p *Partition) archive(s *span, o *Config) {
	if !o.DeadLetters {
		p.setState(s, Archived)
		return
	}
	s.finalDeliveryCount, s.DeliveryCount = s.DeliveryCount, max(s.DeliveryCount, o.DeliveryLimit)
	p.setState(s, pendingDeadLetter)
}

// NextDeadLetter returns the first records that are to be copied.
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

// DeadLettersWritten is told that there is a copy of these records, or that the log does not have them any more.
func (p *Partition) DeadLettersWritten(first, last record.Offset) {
	spans := p.spansBetween(max(first, p.start), min(last, p.end-1))
	for i := range spans {
		if spans[i].State == pendingDeadLetter {
			p.setState(&spans[i], Archived)
		}
	}
	p.compact()
}
