package api

import (
	"barnabas/core/record"
	"barnabas/core/replica"
)

// followerFetchSince is the version of Fetch from which a consumer names its rack, and understands that it should read elsewhere (KIP-392).
const followerFetchSince = 11

// canReadFromFollower says whether the fetch is of a consumer that may read from followers.
func (f *fetchOp) canReadFromFollower() bool {
	return f.handlers.options.FollowerFetching && !f.isFollower() && f.request.Header.RequestApiVersion >= followerFetchSince
}

// checkReplica says whether this broker serves the fetch: the leader does, and a follower if the consumer may read from it.
func (f *fetchOp) checkReplica(p *replica.Partition, epoch int32) error {
	if f.canReadFromFollower() {
		return p.CheckReplica(epoch)
	}
	return p.CheckLeader(epoch)
}

// preferredReadReplica returns the follower that a consumer should read from instead of this leader. It stands in the consumer's rack, while this broker
// does not, is in sync, and has the offset. The one that has most is taken, and of equal ones the first.
func (f *fetchOp) preferredReadReplica(p *replica.Partition, offset record.Offset) (id int32, has bool) {
	rack := f.message.RackId
	if !f.canReadFromFollower() || rack == "" || !p.IsLeader() {
		return 0, false
	}
	h := f.handlers
	if own, ok := h.image().Brokers.Get(h.options.Self); ok && own.Rack.Value == rack {
		return 0, false
	}
	highestEnd := record.Offset(-1)
	for _, other := range p.ISR() {
		b, known := h.image().Brokers.Get(other)
		if !known || b.Fenced || b.Stopping || b.Rack.Value != rack {
			continue
		}
		if _, isReached := h.endpoint(f.request, b); !isReached {
			continue
		}
		if start, end := p.FollowerOffsets(other); start <= offset && offset <= end && end > highestEnd {
			id, has, highestEnd = other, true, end
		}
	}
	return id, has
}
