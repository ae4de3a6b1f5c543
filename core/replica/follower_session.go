package replica

import (
	"barnabas/core/mutant"
	"barnabas/core/task"
)

// Session is a follower's fetch session (KIP-227), as the leader counts it. Each of its fetches is one of all its partitions, also of
// those that it does not name: they are fetched at the offset at which the follower named them last (rule S2). Partitions are not told of
// such a fetch. They look when it matters.
type Session struct {
	manager       *Manager
	follower      int32
	brokerEpoch   int64
	lastFetchTime task.Instant // when the last fetch came
}

// NewSession returns the session of a broker's process, which fetches now.
func (m *Manager) NewSession(follower int32, brokerEpoch int64) *Session {
	s := &Session{manager: m, follower: follower, brokerEpoch: brokerEpoch}
	s.Fetched()
	return s
}

// Fetched notes a fetch. Those of a former process do not count (rule S18).
func (s *Session) Fetched() {
	if known := s.manager.options.BrokerEpochOf; known == nil || s.brokerEpoch >= known(s.follower) {
		s.lastFetchTime = s.manager.env.Loop.Now()
	}
}

// AddToSession has each fetch of the session count for this partition, until the follower leaves it out. It follows FollowerFetched.
func (p *Partition) AddToSession(s *Session) {
	if f := p.followers.At(s.follower); f != nil {
		f.session = s
	}
}

// RemoveFromSession is told that the session goes on without the partition.
func (p *Partition) RemoveFromSession(s *Session) {
	if f := p.followers.At(s.follower); f != nil && f.session == s {
		f.lastCaughtUpTime, f.session = p.lastCaughtUp(f), nil
	}
}

// lastCaughtUp returns when the follower last had everything that was there.
func (p *Partition) lastCaughtUp(f *follower) task.Instant {
	if mutant.On(mutant.UnnamedIsSilent) {
		return f.lastCaughtUpTime
	}
	if f.session != nil && f.durableEnd >= p.Log.End() {
		return max(f.lastCaughtUpTime, f.session.lastFetchTime)
	}
	return f.lastCaughtUpTime
}

// updateCaughtUpTimes notes, before the log grows, until when the followers had everything.
func (p *Partition) updateCaughtUpTimes() {
	if p.appendedInStep {
		return
	}
	for _, f := range p.followers.All {
		if f.session != nil && f.durableEnd >= p.Log.End() {
			f.lastCaughtUpTime = p.lastCaughtUp(f)
			f.lastFetchTime, f.leaderEndAtLastFetch = max(f.lastFetchTime, f.session.lastFetchTime), f.durableEnd
		}
	}
}
