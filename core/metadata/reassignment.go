package metadata

import "slices"

// IsMoving says whether the partition is on its way to other replicas.
func (p *Partition) IsMoving() bool { return len(p.Adding)+len(p.Removing) > 0 }

// Before returns the replicas that the partition had before its move: those that it has, if it is not being moved.
func (p *Partition) Before() []int32 { return Except(p.Replicas, p.Adding) }

// Target returns the replicas that the partition has after its move: those that it has, if it is not being moved.
func (p *Partition) Target() []int32 { return Except(p.Replicas, p.Removing) }

// Except returns the brokers without those that leave, in their order.
func Except(brokers, leaving []int32) []int32 {
	if len(leaving) == 0 {
		return brokers
	}
	return slices.DeleteFunc(slices.Clone(brokers), func(id int32) bool { return slices.Contains(leaving, id) })
}
