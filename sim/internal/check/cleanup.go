package check

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/sim/internal/view"
)

// cleanupProgress is how far retention and compaction have come in a leader's log.
type cleanupProgress struct {
	isLeader        bool
	start, cleanEnd record.Offset
}

// checkCleanup checks, in the step in which a leader deletes or compacts records, that it relied only
// on committed ones. Later the high watermark has usually caught up, which hides the mistake.
func (c *Replicas) checkCleanup(b *view.Broker, p *replica.Partition, was *Replica) {
	log, before := p.Log, was.cleanup
	was.cleanup = cleanupProgress{p.IsLeader(), log.Start(), log.CleanEnd()}
	if !before.isLeader || !p.IsLeader() || was.cleanup == before {
		return
	}
	switch committed := max(p.HighWatermark(), c.Obligations.Committed(view.KeyOfLog(log))); {
	case log.Start() > max(before.start, committed):
		c.reportInternalf("EndsInOrder", "broker %d deleted uncommitted records of %s: log start offset %d, high watermark %d",
			b.ID, log.Name, log.Start(), committed)
	// A repair that rewrites a segment also marks it as compacted.
	case log.CleanEnd() > max(before.cleanEnd, committed, log.KnownHighWatermark()) && !b.MayHaveLostBytes():
		c.reportInternalf("EndsInOrder", "broker %d compacted uncommitted records of %s: clean up to offset %d, high watermark %d",
			b.ID, log.Name, log.CleanEnd(), committed)
	}
}

// checkTruncation checks that a replica has not set aside records below its high watermark as an
// uncommitted tail (rule S13). It would delete a tail a day later, which is after the end of any run.
func (c *Replicas) checkTruncation(b *view.Broker, log *storage.Log, was *Replica) {
	if log.End() >= was.committed {
		return
	}
	files := b.PeekDisk().Files()
	isSetAsideAs := func(kind string) bool {
		prefix := fmt.Sprintf("quarantine-%s-%x-%d-%d-%d-", kind, log.TopicID[:], log.Partition, log.End(), was.End)
		return slices.ContainsFunc(files, func(name string) bool { return strings.HasPrefix(name, prefix) })
	}
	if isSetAsideAs("tail") && !isSetAsideAs("committed") {
		c.reportInternalf("LastCopyRemoved", "broker %d set committed records of %s aside as a tail, which expires: offsets %d to %d",
			b.ID, log.Name, log.End(), was.committed-1)
	}
}
