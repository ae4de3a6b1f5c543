package metadata

import "slices"

// IsMoving reports whether the partition is being reassigned.
func (p *Partition) IsMoving() bool { return len(p.Adding)+len(p.Removing) > 0 }

// Before returns the replicas before the ongoing reassignment, or the current replicas if there is
// none.
func (p *Partition) Before() []int32 { return Except(p.Replicas, p.Adding) }

// Target returns the replicas after the ongoing reassignment, or the current replicas if there is
// none.
func (p *Partition) Target() []int32 { return Except(p.Replicas, p.Removing) }

// Except returns the brokers that are not in leaving, in their original order.
func Except(brokers, leaving []int32) []int32 {
	if len(leaving) == 0 {
		return brokers
	}
	return slices.DeleteFunc(slices.Clone(brokers), func(id int32) bool { return slices.Contains(leaving, id) })
}
