package replica

import (
	"math"
	"time"

	"barnabas/core/task"
)

// ThrottledReplicas selects the replicas of a topic whose replication is throttled while they are
// out of the ISR (KIP-73). That leaves most network and disk bandwidth to clients during a
// reassignment.
type ThrottledReplicas struct {
	Leaders   func(partition, broker int32) bool // leader.replication.throttled.replicas; nil: none
	Followers func(partition, broker int32) bool // follower.replication.throttled.replicas; nil: none
}

// replicaThrottle is ThrottledReplicas evaluated for one local replica.
type replicaThrottle struct {
	asLeader, asFollower bool
	followers            func(partition, broker int32) bool // ThrottledReplicas.Followers
}

func (p *Partition) setThrottle(s ThrottledReplicas) {
	self := p.manager.self
	p.throttle = replicaThrottle{s.Leaders != nil && s.Leaders(p.ID, self), s.Followers != nil && s.Followers(p.ID, self), s.Followers}
}

// isThrottled reports whether the leader or the follower throttles the follower while it is out of
// sync.
func (p *Partition) isThrottled(follower int32) bool {
	return p.throttle.asLeader || p.throttle.followers != nil && p.throttle.followers(p.ID, follower)
}

// replicationQuota limits replicated bytes per second. Batches are never split, so any excess
// delays the next fetch.
type replicationQuota struct {
	rate        func() int64 // bytes per second; nil means unlimited
	availableAt task.Instant // when replication may continue
}

// record charges replicated bytes to the quota.
func (q *replicationQuota) record(now task.Instant, bytes int) {
	if q.rate == nil || bytes == 0 {
		return
	}
	rate := max(q.rate(), 1)
	seconds, rest := int64(bytes)/rate, int64(bytes)%rate
	takes := time.Duration(min(seconds, int64(maxThrottleDelay/time.Second))) * time.Second
	if rate <= 1<<33 { // avoids overflow; at higher rates the remainder is negligible
		takes += time.Duration(rest * int64(time.Second) / rate)
	}
	if now.Sub(q.availableAt) > maxThrottleCredit {
		q.availableAt = now
	}
	q.availableAt = q.availableAt.Add(takes)
}

// maxThrottleCredit is how far a copy may fall behind its rate and still make up for it. Without
// credit, the latency of every fetch would add to its delay. A longer pause earns no credit.
const maxThrottleCredit = 500 * time.Millisecond

// maxThrottleDelay caps the delay caused by one response, so that raising a low rate takes effect
// quickly.
const maxThrottleDelay = 10 * time.Second

// isExceeded reports whether replication has to wait.
func (q *replicationQuota) isExceeded(now task.Instant) bool { return q.availableAt > now }

// maxBytes returns the size limit of one fetch: half a second's worth of the quota, so that a fetch
// and maxThrottleCredit together are a burst of at most one second.
func (q *replicationQuota) maxBytes() int {
	if q.rate == nil {
		return math.MaxInt32
	}
	return int(min(max(q.rate()/2, 1), math.MaxInt32))
}

// throttleFetch charges fetched bytes to the follower quota, and returns whether and until when to
// wait.
func (p *Partition) throttleFetch(bytes int) (until task.Instant, waits bool) {
	if !p.throttle.asFollower || p.IsInSync(p.manager.self) {
		return 0, false
	}
	q, now := &p.manager.followerQuota, p.manager.env.Loop.Now()
	q.record(now, bytes)
	return q.availableAt, q.isExceeded(now)
}

// throttledFetchWaitMs shortens the wait of a fetch so that it completes when the first throttled
// partition may be fetched again.
func (f *fetcher) throttledFetchWaitMs(waitMs int32) int32 {
	for _, d := range f.delayed {
		ms := (d.until.Sub(f.manager.env.Loop.Now()) + time.Millisecond - 1).Milliseconds()
		if ms >= int64(waitMs) {
			break
		}
		if d.partition.throttle.asFollower {
			return int32(ms)
		}
	}
	return waitMs
}

// catchUpFactor is how many times replica.fetch.max.bytes a follower outside the ISR fetches at
// once, so that it is faster than the in-sync followers, which set the pace of acks=all producers.
const catchUpFactor = 4

// maxFetchBytes returns the follower's fetch size for this partition.
func (p *Partition) maxFetchBytes() int32 {
	most := p.manager.options.PartitionBytesMax
	if p.IsInSync(p.manager.self) {
		return int32(most)
	}
	if p.needsComparison() { // the records are discarded if batches must be compared first
		return 1
	}
	most = catchUpFactor * min(most, math.MaxInt32/catchUpFactor)
	if p.throttle.asFollower {
		most = min(most, p.manager.followerQuota.maxBytes())
	}
	return int32(most)
}

// ReplicationAllowance returns how many bytes a follower may be sent now. It is 0 while the leader
// quota is exceeded.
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

// ServeRepair is storage.Directory.ServeRepair for another broker. The reads of a follower's comparison
// count against the leader quota, and wait for it, but never until the request times out.
func (m *Manager) ServeRepair(t *task.Task, requester int32, request []byte) []byte {
	var p *Partition
	if log := m.directory.ComparedLog(request); log != nil {
		p = m.byNumber.At(log.Number)
	}
	if p == nil || !p.throttle.asLeader || p.IsInSync(requester) {
		return m.directory.ServeRepair(t, request)
	}
	q := &m.leaderQuota
	if q.isExceeded(m.env.Loop.Now()) {
		t.Sleep(min(q.availableAt, m.after(min(maxThrottleDelay, m.options.RequestTimeout/2))))
	}
	response := m.directory.ServeRepair(t, request)
	q.record(m.env.Loop.Now(), len(response))
	return response
}

// ReplicationResumesAt returns when an exceeded leader quota allows replication again.
func (p *Partition) ReplicationResumesAt() task.Instant { return p.manager.leaderQuota.availableAt }

// CountReplicated records the bytes sent to a follower, for throttling and backpressure.
func (p *Partition) CountReplicated(follower int32, bytes int) {
	if f := p.followers.At(follower); f != nil {
		f.backlog.sent, f.backlog.sentAt = bytes, p.manager.env.Loop.Now()
	}
	if p.throttle.asLeader && !p.IsInSync(follower) {
		p.manager.leaderQuota.record(p.manager.env.Loop.Now(), bytes)
	}
}

// Throttled reports whether the replica applies the replication throttles of leaders and of followers.
func (p *Partition) Throttled() (asLeader, asFollower bool) {
	return p.throttle.asLeader, p.throttle.asFollower
}
