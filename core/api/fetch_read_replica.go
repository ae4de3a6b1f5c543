package api

import (
	"barnabas/core/record"
	"barnabas/core/replica"
)

// followerFetchSince is the first Fetch version with a rack ID and a preferred read replica
// (KIP-392).
const followerFetchSince = 11

// canReadFromFollower reports whether the fetch is from a consumer that may read from followers.
func (f *fetchOp) canReadFromFollower() bool {
	return f.handlers.options.FollowerFetching && !f.isFollower() && f.request.Header.RequestApiVersion >= followerFetchSince
}

// checkReplica returns an error unless this broker may serve the fetch: as the leader, or as a
// follower if canReadFromFollower.
func (f *fetchOp) checkReplica(p *replica.Partition, epoch int32) error {
	if f.canReadFromFollower() {
		return p.CheckReplica(epoch)
	}
	return p.CheckLeader(epoch)
}

// preferredReadReplica returns a follower for the consumer to read from, if this leader is not in
// the consumer's rack. The follower must be in that rack, be in sync, and have the offset. The one
// with the highest end offset wins, with ties broken by ISR order.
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
