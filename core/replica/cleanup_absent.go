package replica

import (
	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/storage"
)

// A leader whose followers are all offline applies what it knows that one of them would allow (rule
// S28): the limits and the clock that it last reported, and the topic's own configs, which are the
// same on every broker.

// peerReport is the last report of any other replica, in any leader epoch.
type peerReport struct {
	cleanupReport
	broker int32
}

// isAlone reports whether this is a leader with followers, none of which is in sync or reports.
func (p *Partition) isAlone() bool {
	return p.role == roleLeader && len(p.maximalISR()) == 1 && !p.visitCleanupPeers(func(int32, storage.CleanupLimits) {})
}

// absentCleanup returns the limits and the clock that stand in for those of the offline followers.
// An unknown clock is 0, at which no record is old.
func (p *Partition) absentCleanup() (limits storage.CleanupLimits, wall env.Timestamp) {
	m := p.manager
	limits = storage.NoCleanup()
	if mutant.On(mutant.CleanupAwaitsAbsentFollower) {
		return limits, 0
	}
	if p.lastReport.isKnown {
		limits, wall = p.lastReport.limits, m.peerClock(p.lastReport.broker)
	} else if ids := m.cleanup.clocks.reports.Keys(); len(ids) > 0 {
		wall = m.peerClock(ids[0])
	}
	isOnTopic := func(name string) bool {
		return m.options.HasTopicConfig != nil && m.options.HasTopicConfig(p.Topic, name)
	}
	if !isOnTopic("cleanup.policy") {
		return limits, wall
	}
	if isOnTopic("retention.ms") {
		limits.RetentionMs = 0
	}
	if isOnTopic("retention.bytes") {
		limits.RetentionBytes = 0
	}
	// Compaction removes only superseded records, and nothing from the other replicas.
	if isOnTopic("min.compaction.lag.ms") || !p.lastReport.isKnown {
		limits.CompactionLagMs = 0
	}
	return limits, wall
}

// absentFollowersKeepMore reports whether absentCleanup restricts retention or compaction.
func (p *Partition) absentFollowersKeepMore() bool {
	own := p.Log.Config().CleanupLimits()
	limits, wall := p.absentCleanup()
	limits.DeleteRetentionMs, limits.StateRetentionMs = 0, 0 // tombstones wait for the followers anyway
	hasLag := own.CompactionLagMs > 0 && own.CompactionLagMs != storage.KeepForever
	needsClock := own.RetentionMs != storage.KeepForever || hasLag
	lagMax := clockSkewMax + 2*p.manager.options.RetentionInterval // see peerClock
	isBehind := wall == 0 || int64(p.manager.env.Clock.Wall()-wall) > lagMax.Milliseconds()
	return own.Max(limits) != own || needsClock && isBehind
}
