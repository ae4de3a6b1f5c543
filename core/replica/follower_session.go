package replica

import (
	"barnabas/core/mutant"
	"barnabas/core/task"
)

// Session is the leader's view of a follower's fetch session (KIP-227). Each incremental fetch
// counts for all partitions of the session, at the offsets that the follower last sent (rule S2).
// Omitted partitions are not notified; they consult the session when needed.
type Session struct {
	manager       *Manager
	follower      int32
	brokerEpoch   int64
	lastFetchTime task.Instant
}

// NewSession returns a session for a broker incarnation, and records its first fetch.
func (m *Manager) NewSession(follower int32, brokerEpoch int64) *Session {
	s := &Session{manager: m, follower: follower, brokerEpoch: brokerEpoch}
	s.Fetched()
	return s
}

// Fetched records a fetch, unless it has a stale broker epoch (rule S18).
func (s *Session) Fetched() {
	if known := s.manager.options.BrokerEpochOf; known == nil || s.brokerEpoch >= known(s.follower) {
		s.lastFetchTime = s.manager.env.Loop.Now()
		s.manager.recordContact(s.follower)
	}
}

// AddToSession makes every fetch of the session count for this partition. Call it after
// FollowerFetched.
func (p *Partition) AddToSession(s *Session) {
	if f := p.followers.At(s.follower); f != nil {
		f.session = s
	}
}

// RemoveFromSession undoes AddToSession.
func (p *Partition) RemoveFromSession(s *Session) {
	if f := p.followers.At(s.follower); f != nil && f.session == s {
		f.lastCaughtUpTime, f.session = p.lastCaughtUp(f), nil
	}
}

// lastCaughtUp returns when the follower last had the leader's whole log.
func (p *Partition) lastCaughtUp(f *follower) task.Instant {
	if mutant.On(mutant.UnnamedIsSilent) {
		return f.lastCaughtUpTime
	}
	if f.session != nil && f.durableEnd >= p.Log.End() {
		return max(f.lastCaughtUpTime, f.session.lastFetchTime)
	}
	return f.lastCaughtUpTime
}

// updateCaughtUpTimes credits caught-up followers with their session's latest fetch. Call it before
// an append.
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
