package replica

import (
	"barnabas/core/assert"
	"barnabas/core/record"
)

// These assertions check a leader's decision against the state from which it was made, in the same
// step. They hold whatever the followers have reported.

// assertCommittable checks rules S3 and S27 for a new high watermark.
func (p *Partition) assertCommittable(to record.Offset) {
	name := p.Log.Name
	assert.AtLeast(len(p.isr), p.effectiveMinISR(), name, "only an ISR of min.insync.replicas commits")
	for _, ids := range [...][]int32{p.isr, p.isrState.joining} {
		for _, id := range ids {
			if f := p.followers.At(id); f != nil {
				assert.AtLeast(f.durableEnd, to, name, "the maximal ISR must have the records that commit")
				assert.AtLeast(f.leaderEndAtLastFetch, to, name, "a follower acknowledges records only by a fetch")
				assert.Equal(f.needsEpochStart, false, name, "the maximal ISR must have stored the leader epoch")
			}
		}
	}
}

// assertComplete checks a follower that the leader asks the controller to add or to verify.
func (p *Partition) assertComplete(f *follower) {
	assert.AtLeast(f.durableEnd, p.highWatermark, p.Log.Name, "a new ISR member must have reached the high watermark")
	assert.AtLeast(f.durableEnd, p.epochStart, p.Log.Name, "a new ISR member must have reached the leader epoch")
}
