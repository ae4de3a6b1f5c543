package check

import (
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
)

// cleanupProgress is how far retention and compaction have come in a leader's log.
type cleanupProgress struct {
	isLeader        bool
	isFollower      bool
	start, cleanEnd record.Offset
	isKnown         bool
}

// checkCleanup checks, in the step in which a leader deletes or compacts records, that it relied only
// on committed ones. Later the high watermark has usually caught up, which hides the mistake.
func (c *Replicas) checkCleanup(b *view.Broker, p *replica.Partition, was *Replica) {
	log, before := p.Log, was.cleanup
	leader, _ := p.Leader()
	was.cleanup = cleanupProgress{p.IsLeader(), !p.IsLeader() && leader >= 0, log.Start(), log.CleanEnd(), true}
	c.recordStart(log, before, was.cleanup)
	if !before.isLeader || !p.IsLeader() || was.cleanup == before {
		return
	}
	switch committed := max(p.HighWatermark(), c.env.Obligations.Committed(view.KeyOfLog(log))); {
	case log.Start() > max(before.start, committed):
		c.env.reportInternalf("EndsInOrder", "broker %d deleted uncommitted records of %s: log start offset %d, high watermark %d",
			violation.Node(b.ID), violation.Partition(log.Name), log.Start(), committed)
	// A repair that rewrites a segment also marks it as compacted.
	case log.CleanEnd() > max(before.cleanEnd, committed, log.KnownHighWatermark()) && !b.MayHaveLostBytes():
		c.env.reportInternalf("EndsInOrder", "broker %d compacted uncommitted records of %s: clean up to offset %d, high watermark %d",
			violation.Node(b.ID), violation.Partition(log.Name), violation.Offset(log.CleanEnd()), committed)
	}
}
