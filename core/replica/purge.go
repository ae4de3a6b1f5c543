package replica

import (
	"math"

	"barnabas/core/event"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// Compaction purges old tombstones and transaction markers. A follower that has missed one would keep
// a deleted key, or take the producer's next marker for the outcome of a transaction. So it copies the
// whole log again (rule S33):
//
//  1. Each fetch response says below which offset the leader's log is purged.
//  2. A follower that ends below that offset appends nothing, and sets NeedsCompleteLog in its fetches.
//  3. The leader reads its log from the device, and responds with IsComplete if it is intact.
//  4. The follower empties its log. It then appends for as long as this leader purges nothing more.
//     After that, purge_resume.go decides whether the copy continues.

// stalledAfterLagTimes is how many times replica.lag.time.max.ms a live follower may hold back purging
// without making progress.
const stalledAfterLagTimes = 100

// logCopy is a follower's state for rule S33, in one leader epoch.
type logCopy struct {
	needsCompleteLog bool
	hasBegun         bool  // the log was empty in this epoch, or its copy has resumed
	purges           int64 // the leader's count of purges at that time
}

// logCheck is a leader's verification of its log for one follower.
type logCheck struct {
	hasPassed bool
	retryAt   task.Instant // Never, unless the verification has failed
}

// purgeLimit returns the offset from which compaction keeps tombstones and markers. Safety does not
// depend on it: it spares live followers a new copy, and lets a copy finish.
func (p *Partition) purgeLimit() record.Offset {
	m, limit := p.manager, record.Offset(math.MaxInt64)
	if p.role != roleLeader {
		return limit
	}
	for id, f := range p.followers.All {
		isStalled := m.env.Loop.Now().Sub(f.movedAt)/stalledAfterLagTimes > m.options.LagMax
		if !p.IsInSync(id) && (isStalled || !m.options.IsAlive(id)) {
			continue
		}
		if f.durableEnd < p.purgedEndFor(id) {
			return 0
		}
		limit = min(limit, f.durableEnd)
	}
	return limit
}

// purgedEndFor returns the purged end that applies to a follower. The stored one can be too high, for
// example after a repair. Only committed offsets are purged, so the result is capped such that no
// replica with all committed records empties its log while it is electable, or may join the ISR.
func (p *Partition) purgedEndFor(id int32) record.Offset {
	end, _ := storage.MatcherOf(p.Log).Purged()
	if end <= p.Log.Start() {
		return 0
	}
	if p.isElectable(id) {
		return min(end, p.Log.KnownHighWatermark())
	}
	return min(end, max(p.Log.KnownHighWatermark(), p.epochStart))
}

// DescribePurges returns what a follower must know of this leader's purges, and whether the follower
// is waiting to copy the log again, and so needs no records. Requires: CheckFollower has accepted the
// fetch.
func (p *Partition) DescribePurges(id int32, fetch *protocol.FetchPartition) (_ protocol.FetchPurges, isWaiting bool) {
	f, purges := p.followers.At(id), protocol.FetchPurges{EndOffset: int64(p.purgedEndFor(id))}
	_, purges.Count = storage.MatcherOf(p.Log).Purged()
	if !fetch.NeedsCompleteLog || fetch.FetchOffset >= purges.EndOffset {
		f.logCheck = nil
		return purges, false
	}
	if f.logCheck == nil || f.logCheck.retryAt <= p.manager.env.Loop.Now() {
		f.logCheck = p.startLogCheck()
	}
	purges.IsComplete = f.logCheck.hasPassed && p.corruptEnd() == 0
	return purges, true
}

func (p *Partition) startLogCheck() *logCheck {
	check := &logCheck{retryAt: task.Never}
	storage.MatcherOf(p.Log).Verify().Then(func(_ task.Done, err error) {
		if err != nil {
			check.retryAt = p.manager.after(p.manager.options.FetchBackoff)
			return
		}
		check.hasPassed = true
		p.markAppended() // wakes the follower's fetch
	})
	return check
}

// followPurges reports whether a follower may append the records of a response. If not, it takes the
// next step toward a new copy.
func (p *Partition) followPurges(row *protocol.FetchPartitionData) (mayAppend bool) {
	purges := row.Purges
	c, end := &p.fetchState.copy, record.Offset(purges.EndOffset)
	current := logCopy{hasBegun: true, purges: purges.Count}
	if p.isBlank() {
		*c = current
	}
	if p.Log.End() < end && *c != current {
		mayResume, isSearching := p.mayResumeCopy(row)
		if isSearching {
			return false
		}
		if mayResume {
			*c = current
		}
	}
	switch {
	case p.Log.End() >= end:
		c.needsCompleteLog = false
		return true
	case *c == current:
		if mutant.On(mutant.PurgeNotInherited) {
			return true
		}
		storage.MatcherOf(p.Log).InheritPurged(end)
		return true
	case purges.IsComplete:
		storage.MatcherOf(p.Log).ClearForCopy()
		p.highWatermark, p.fetchState.leaderHighWatermark, *c = p.Log.Start(), 0, current
		p.manager.env.Probe.Hit(simhook.ProbeLogCopiedAgain)
	case !c.needsCompleteLog:
		c.needsCompleteLog = true
		event.ReplicaMissedPurge.Logf(p.manager.env.Log,
			"%s ends at offset %d, and broker %d has removed tombstones or transaction markers below offset %d; "+
				"the replica will be copied again once that broker has verified its log", p.Log.Name, p.Log.End(), p.leader, end)
	}
	return false
}

// isBlank reports whether the log has nothing that a later tombstone or marker could apply to.
func (p *Partition) isBlank() bool {
	if p.Log.Start() < p.Log.End() {
		return false
	}
	for range p.Log.OpenTransactions {
		return false
	}
	return true
}
