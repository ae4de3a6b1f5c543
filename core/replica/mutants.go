package replica

import "slices"

// fetchingISRCount serves the mutant UnheardNotCounted. It returns the number of ISR members that
// have fetched in this leader epoch, including the leader.
func (p *Partition) fetchingISRCount() int {
	n := 1
	for _, id := range p.isr {
		if f := p.followers.At(id); f != nil && f.durableEnd >= 0 {
			n++
		}
	}
	return n
}

// hasLaggingFollower serves the mutant JoinTogether.
func (p *Partition) hasLaggingFollower() bool {
	return slices.ContainsFunc(p.replicas, func(id int32) bool {
		f := p.followers.At(id)
		return f != nil && p.isLagging(f)
	})
}
