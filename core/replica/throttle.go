package replica

import (
	"math"
	"time"

	"barnabas/core/task"
)

// ThrottledReplicas says which replicas of a topic are copied slowly while they are not in sync (KIP-73): those that are being moved, for instance, so
// that clients keep most of the network and the disks.
type ThrottledReplicas struct {
	Leaders   func(partition, broker int32) bool // leader.replication.throttled.replicas; nil: none
	Followers func(partition, broker int32) bool // follower.replication.throttled.replicas; nil: none
}

// replicaThrottle is the same of one replica.
type replicaThrottle struct {
	asLeader, asFollower bool
	followers            func(partition, broker int32) bool // Slowed.Followers
}

func (p *Partition) setThrottle(s ThrottledReplicas) {
	self := p.manager.self
	p.throttle = replicaThrottle{s.Leaders != nil && s.Leaders(p.ID, self), s.Followers != nil && s.Followers(p.ID, self), s.Followers}
}

// isThrottled reports whether the leader or the follower throttles the follower while it is out of sync.
func (p *Partition) isThrottled(follower int32) bool {
	return p.throttle.asLeader || p.throttle.followers != nil && p.throttle.followers(p.ID, follower)
}

// replicationQuota bounds the bytes that are copied in a second. A batch goes as a whole, and what it took too much is waited for afterwards.
type replicationQuota struct {
	rate        func() int64 // bytes a second; nil: no bound
	availableAt task.Instant // from when on there is room
}

// record notes that so many bytes were copied now.
func (q *replicationQuota) record(now task.Instant, bytes int) {
	if q.rate == nil || bytes == 0 {
		return
	}
	rate := max(q.rate(), 1)
	seconds, rest := int64(bytes)/rate, int64(bytes)%rate
	takes := time.Duration(min(seconds, int64(maxThrottleDelay/time.Second))) * time.Second
	if rate <= 1<<33 { // else the rest takes less than a nanosecond a byte, and might not fit
		takes += time.Duration(rest * int64(time.Second) / rate)
	}
	q.availableAt = max(q.availableAt, now).Add(takes)
}

// maxThrottleDelay is the longest that one answer holds up the next, so that a small rate that is raised soon has its effect.
const maxThrottleDelay = 10 * time.Second

// isExceeded says whether nothing may be copied now.
func (q *replicationQuota) isExceeded(now task.Instant) bool { return q.availableAt > now }

// maxBytes returns how many bytes may be copied at once: those of a second.
func (q *replicationQuota) maxBytes() int {
	if q.rate == nil {
		return math.MaxInt32
	}
	return int(min(max(q.rate(), 1), math.MaxInt32))
}

// throttleFetch notes what this follower has copied, and says until when it has to wait if that was too much.
func (p *Partition) throttleFetch(bytes int) (until task.Instant, waits bool) {
	if !p.throttle.asFollower || p.IsInSync(p.manager.self) {
		return 0, false
	}
	q, now := &p.manager.followerQuota, p.manager.env.Loop.Now()
	q.record(now, bytes)
	return q.availableAt, q.isExceeded(now)
}

// catchUpFactor is how many times replica.fetch.max.bytes a follower outside the ISR fetches at once,
// so that it is faster than the in-sync followers, which set the pace of acks=all producers.
const catchUpFactor = 4

// maxFetchBytes returns how many bytes this follower asks for at once.
func (p *Partition) maxFetchBytes() int32 {
	most := p.manager.options.PartitionBytesMax
	switch {
	case p.IsInSync(p.manager.self):
	case p.throttle.asFollower:
		most = min(most, p.manager.followerQuota.maxBytes())
	default:
		most = catchUpFactor * min(most, math.MaxInt32/catchUpFactor)
	}
	return int32(most)
}

// ReplicationAllowance returns how many bytes a follower may be sent now. It is 0 when too much was copied just before.
func (p *Partition) ReplicationAllowance(follower int32) int {
	q := &p.manager.leaderQuota
	switch {
	case !p.throttle.asLeader || p.IsInSync(follower):
		return math.MaxInt32
	case q.isExceeded(p.manager.env.Loop.Now()):
		return 0
	}
	return q.maxBytes()
}

// CountReplicated notes what a follower is sent.
func (p *Partition) CountReplicated(follower int32, bytes int) {
	if f := p.followers.At(follower); f != nil {
		f.backlog.sent, f.backlog.sentAt = bytes, p.manager.env.Loop.Now()
	}
	if p.throttle.asLeader && !p.IsInSync(follower) {
		p.manager.leaderQuota.record(p.manager.env.Loop.Now(), bytes)
	}
}
