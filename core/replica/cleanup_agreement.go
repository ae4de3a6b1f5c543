package replica

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// Retention and compaction remove only what the config and the clock of other replicas allow too
// (rule S28). Fetch requests and responses carry the sender's cleanup limits and wall clock.
// Limits cover remote records and coordinator state too, and do not change while a partition is
// idle. cleanup_retention.go covers the sizes of the logs, and cleanup_clocks.go the clocks.

const (
	disagreementLogDelay    = time.Minute
	disagreementLogInterval = 30 * time.Minute
)

// cleanupReport holds the limits that another replica has sent in the current leader epoch.
type cleanupReport struct {
	isKnown bool
	limits  storage.CleanupLimits
}

// cleanupAgreement is the manager's state for rule S28.
type cleanupAgreement struct {
	clocks    peerClocks
	disagrees bool // the last retention check found a disagreement
	logAt     task.Instant
	startedAt task.Instant // when the background tasks started
}

// ExchangeCleanup records a follower's limits and its start offset by size, and returns the leader's
// limits. Requires: CheckFollower has accepted the fetch.
func (p *Partition) ExchangeCleanup(id int32, fetch *protocol.FetchPartition) protocol.FetchLeaderCleanup {
	f, limits := p.followers.At(id), p.Log.Config().CleanupLimits()
	f.cleanup, f.startBySize = cleanupReport{true, storage.CleanupLimits(fetch.Cleanup)}, record.Offset(fetch.StartBySize)
	p.lastReport = peerReport{f.cleanup, id}
	return protocol.FetchLeaderCleanup(limits)
}

// recordLeaderCleanup records the leader's limits and arrival times, also from a response that is
// otherwise obsolete, because a fetch session does not repeat them.
func (f *fetcher) recordLeaderCleanup(p *Partition, row *protocol.FetchPartitionData) {
	if p != nil && p.fetchState.fetcher == f && row.ErrorCode == protocol.ErrNone {
		p.fetchState.leaderCleanup = cleanupReport{true, storage.CleanupLimits(row.Cleanup)}
		p.lastReport = peerReport{p.fetchState.leaderCleanup, f.leader}
		storage.RetentionOf(p.Log).AddArrivals(row.Arrivals...)
	}
}

// configure sets the log's config, and lets follower fetches see changed limits.
func (p *Partition) configure(config storage.LogConfig) {
	if config.CleanupLimits() != p.Log.Config().CleanupLimits() {
		if p.lastReport.limits != config.CleanupLimits() { // the change may apply to that replica too
			p.lastReport = peerReport{}
		}
		if p.role == roleLeader {
			p.markAppended()
		}
	}
	isDisabling := enablesTiering(p.Log.Config()) && !enablesTiering(&config) && config.DeleteOnDisable
	if p.Log.Configure(config); isDisabling {
		// Only the current leader gives up its remote records, and only now (rule R4).
		p.AdvanceLogStart(p.Log.LocalStart())
	}
}

// visitCleanupPeers visits the reports of the replicas that must agree, and returns whether none
// is missing. A follower needs its leader. A leader needs its ISR or, if it is alone there, the
// live followers that have reported, and at least one.
func (p *Partition) visitCleanupPeers(visit func(id int32, limits storage.CleanupLimits)) (isComplete bool) {
	if p.role != roleLeader {
		report := p.fetchState.leaderCleanup
		if report.isKnown {
			visit(p.leader, report.limits)
		}
		return report.isKnown || len(p.replicas) == 1
	}
	isr, hasReport, lacksMember := p.maximalISR(), false, false
	for id, f := range p.followers.All {
		isMember := slices.Contains(isr, id)
		switch {
		case !f.cleanup.isKnown:
			lacksMember = lacksMember || isMember
		case isMember || len(isr) == 1 && p.manager.options.IsAlive(id):
			hasReport = true
			visit(id, f.cleanup.limits)
		}
	}
	return !lacksMember && (hasReport || p.replicationFactor == 1)
}

// peerCleanup returns the largest limits and the earliest clock of the replicas that must agree. A
// missing report suspends cleanup, unless a leader is alone. On a full disk, a replica that has no
// leader to follow and no report at all applies its own. Nothing overrides the hold of a recovery.
func (p *Partition) peerCleanup() (limits storage.CleanupLimits, wall env.Timestamp) {
	wall = storage.NoPeerClock
	if isHeld := p.manager.options.IsCleanupHeld; isHeld != nil && isHeld() {
		return storage.NoCleanup(), wall
	}
	isComplete := p.visitCleanupPeers(func(id int32, peer storage.CleanupLimits) {
		limits, wall = limits.Max(peer), min(wall, p.manager.peerClock(id))
	})
	isFull := p.manager.directory.IsFull()
	switch {
	case isComplete:
	case p.isAlone() && (p.lastReport.isKnown || !isFull):
		return p.absentCleanup()
	case p.role == roleFollower || !isFull:
		limits = storage.NoCleanup()
	}
	return limits, wall
}

// expiryTime returns this broker's clock, or that of a replica that must agree and is far behind it.
// It also returns whether no report is missing.
func (p *Partition) expiryTime() (wall env.Timestamp, isComplete bool) {
	wall = p.manager.env.Clock.Wall()
	isComplete = p.visitCleanupPeers(func(id int32, _ storage.CleanupLimits) {
		if peer := p.manager.peerClock(id); int64(wall-peer) > clockSkewMax.Milliseconds() {
			wall = peer
		}
	})
	return wall, isComplete
}

// CleanupDisagreement describes how a leader's followers differ from it, or returns "".
func (p *Partition) CleanupDisagreement() (reason string) {
	if p.role != roleLeader {
		return ""
	}
	m, own := p.manager, p.Log.Config().CleanupLimits()
	isComplete := p.visitCleanupPeers(func(id int32, peer storage.CleanupLimits) {
		skewMs := m.peerClockSkew(id)
		switch {
		case peer != own && peer != storage.CleanupLimits{}:
			reason = fmt.Sprintf("broker %d has %s, but this broker has %s", id, formatLimits(peer), formatLimits(own))
		case max(skewMs, -skewMs) > clockSkewMax.Milliseconds():
			reason = fmt.Sprintf("the clock of broker %d differs from this broker's by %+d s", id, skewMs/1000)
		}
	})
	if !isComplete && p.isAlone() && p.absentFollowersKeepMore() {
		return "its followers are offline, and their configs or clocks are unknown or keep more"
	}
	if reason == "" && p.awaitsCompactionWhenFull() {
		return "the disk is full, but segments that await compaction do not count toward retention.bytes"
	}
	return reason
}

func formatLimits(c storage.CleanupLimits) string {
	format := func(limit int64) string {
		if limit == storage.KeepForever {
			return "unlimited"
		}
		return strconv.FormatInt(limit, 10)
	}
	text := "retention.ms=" + format(c.RetentionMs) + " retention.bytes=" + format(c.RetentionBytes)
	if c.CompactionLagMs != storage.KeepForever {
		text += " cleanup.policy=compact min.compaction.lag.ms=" + format(c.CompactionLagMs) +
			" delete.retention.ms=" + format(c.DeleteRetentionMs)
	}
	if c.StateRetentionMs != storage.KeepForever {
		text += " and expires coordinator state after " + format(c.StateRetentionMs) + " ms"
	}
	return text
}

// checkRetention enforces retention on all partitions, and logs a lasting disagreement.
func (m *Manager) checkRetention(t *task.Task) {
	m.advanceSilentClocks()
	count, example := 0, ""
	m.forEachPartition(t, func(p *Partition) {
		p.enforceRetention()
		if reason := p.CleanupDisagreement(); reason != "" {
			count, example = count+1, p.Log.Name+": "+reason
		}
	})
	c := &m.cleanup
	if !c.disagrees {
		c.logAt = m.after(disagreementLogDelay)
	}
	if c.disagrees = count > 0; c.disagrees && m.env.Loop.Now() >= c.logAt {
		c.logAt = m.after(disagreementLogInterval)
		event.ReplicaCleanupDisagreement.Logf(m.env.Log,
			"warning: replicas do not agree on retention or compaction, and keep what any "+
				"of them would keep (partitions: %d); %s", count, example)
	}
}
