package share

import (
	"barnabas/core/record"
)

// pendingDeadLetter is the state of a record that is given up, and whose copy is not made yet. It is written as one that is available and was tried as often
// as it may be: another leader gives that to nobody, and makes the copy.
const pendingDeadLetter Delivery = 3

// Dead is records that are given up, and of which somebody wants a copy.
type Dead struct {
	First, Last record.Offset
	Tries       int16
	Why         Why
	Member      string // who had them last
}

// archive has nobody get the records any more.
func (p *Partition) archive(s *span, o *Settings) {
	if !o.Copies {
		p.setState(s, Archived)
		return
	}
	s.finalDeliveryCount, s.Count = s.Count, max(s.Count, o.TriesMax)
	p.setState(s, pendingDeadLetter)
}

// Dead returns the first records that are to be copied.
func (p *Partition) Dead() (d Dead, has bool) {
	for i := range p.spans {
		if s := &p.spans[i]; s.State == pendingDeadLetter {
			d = Dead{First: s.First, Last: s.Last, Tries: s.finalDeliveryCount, Why: s.releaseReason}
			if s.lastHolder != nil {
				d.Member = s.lastHolder.Member
			}
			return d, true
		}
	}
	return d, false
}

// Copied is told that there is a copy of these records, or that the log does not have them any more.
func (p *Partition) Copied(first, last record.Offset) {
	spans := p.spansBetween(max(first, p.start), min(last, p.end-1))
	for i := range spans {
		if spans[i].State == pendingDeadLetter {
			p.setState(&spans[i], Archived)
		}
	}
	p.compact()
}
