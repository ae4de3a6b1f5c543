package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
)

// ExpiryJump is longer than every finite retention time of a generated run.
const ExpiryJump = 365 * 24 * time.Hour

// GarbageTimeout is how long a cleanup may take. It exceeds the transaction timeouts and the
// file.delete.delay.ms of all workloads.
const GarbageTimeout = 90 * time.Second

// Garbage finds what an idle, healthy cluster still stores although it is expired, superseded or
// deleted. It derives that from the metadata and the configs, so it needs no knowledge of the workloads.
type Garbage struct {
	env *Env
	// HasStateExpired means that the coordinators have loaded their state after a clock jump.
	HasStateExpired bool
	// AreTopicsDeleted means that a client is deleting all topics, or has done so.
	AreTopicsDeleted bool

	sparesDelayed bool // what was renamed for deletion may stay

	leaks      *Leaks
	wallAtJump int64                         // no clock was later before the last jump; 0 before the first
	endsAtJump map[view.LogKey]record.Offset // the high watermarks at the last jump
	snapshots  perBroker[snapshotListing]
}

// ReleaseAllRecords tells the checkers that no record is required any more, and returns the checker
// that requires their removal.
func (c *Checkers) ReleaseAllRecords() *Garbage {
	for _, p := range c.Ledger.Partitions() {
		c.Ledger.MarkPartitionDeleted(p)
	}
	c.Copies.isReleased = true
	return &Garbage{env: c.Env, leaks: c.Leaks, endsAtJump: make(map[view.LogKey]record.Offset)}
}

// OnClockJump must be called with the latest time of any wall clock, before all advance by ExpiryJump.
func (g *Garbage) OnClockJump(wall int64) {
	g.wallAtJump = wall
	for _, b := range g.env.Brokers {
		for p := range b.Replicas {
			if p.IsLeader() {
				g.endsAtJump[view.KeyOfLog(p.Log)] = p.HighWatermark()
			}
		}
	}
}

// hasElapsed reports whether the last jump has exceeded a retention time. A negative one is unlimited.
func (g *Garbage) hasElapsed(ms int64) bool {
	return g.wallAtJump > 0 && 0 <= ms && ms < ExpiryJump.Milliseconds()/2
}

// image returns the committed metadata, which is empty while the only broker is down.
func (g *Garbage) image() *metadata.Image {
	if b := g.env.Brokers[0]; !g.env.IsCluster() && b.Process != nil {
		return b.Process.Image()
	}
	return cmp.Or(g.env.Image, new(metadata.Image))
}

func isInternalTopic(name string) bool { return strings.HasPrefix(name, "__") }

// AnyTopic returns a topic that is not internal, or nil.
func (g *Garbage) AnyTopic() *metadata.Topic {
	for _, t := range g.image().Topics.All {
		if !isInternalTopic(t.Name) {
			return t
		}
	}
	return nil
}

// Find describes garbage that shows without reading records, or returns "". All nodes must be up.
func (g *Garbage) Find() string {
	if t := g.AnyTopic(); t != nil && g.AreTopicsDeleted {
		return g.env.Subjects.Sprintf("topic %s still exists", violation.Topic(t.Name))
	}
	for _, b := range g.env.Brokers {
		if b.Stopping {
			return g.env.Subjects.Sprintf("broker %d is still stopping", violation.Node(b.ID))
		}
		for p := range b.Replicas {
			if found := cmp.Or(g.findSegment(b, p), g.findProducer(p)); found != "" {
				return g.env.Subjects.Sprintf("broker %d keeps %s in %s",
					violation.Node(b.ID), found, violation.Partition(p.Log.Name))
			}
		}
		if found := g.findFile(b); found != "" {
			return g.env.Subjects.Sprintf("broker %d keeps %s", violation.Node(b.ID), found)
		}
	}
	return g.leaks.Find()
}

// findSegment describes records of the replica that retention or DeleteRecords covers, or returns "".
func (g *Garbage) findSegment(b *view.Broker, p *replica.Partition) string {
	log, key, configs := p.Log, view.KeyOfLog(p.Log), b.TopicConfig(g.image(), p.Topic)
	if id, _ := p.Leader(); g.env.Broker(id) != nil {
		if leader := g.env.Broker(id).Log(key); leader != nil && log.Start() < leader.Start() {
			return fmt.Sprintf("records below its leader's log start offset %d", leader.Start())
		}
	}
	base, end, bytes, _ := log.FirstSegment()
	hasExpired, maxBytes := g.hasElapsed(configs.Milliseconds("retention.ms")), configs.Long("retention.bytes")
	switch {
	case bytes > 0 && end <= log.Start():
		return fmt.Sprintf("segment %d below the log start offset", base)
	case !slices.Contains(configs.List("cleanup.policy"), "delete"):
	case log.HasRemote():
		if hasExpired && log.LocalStart() <= g.endsAtJump[key] {
			return "remote records past retention.ms"
		}
	case bytes == 0 || end > p.HighWatermark() || !p.IsLeader(): // followers take over its start offset (rule S28)
	case hasExpired && end <= g.endsAtJump[key]:
		return fmt.Sprintf("segment %d past retention.ms", base)
	case maxBytes >= 0 && g.exceedsOnAllReplicas(key, maxBytes):
		return fmt.Sprintf("segment %d beyond retention.bytes", base)
	}
	return ""
}

// exceedsOnAllReplicas reports whether each replica has maxBytes without its first segment. One that has
// evicted records does not know its size, and what awaits compaction does not count (rule S28).
func (g *Garbage) exceedsOnAllReplicas(key view.LogKey, maxBytes int64) bool {
	for _, b := range g.env.Brokers {
		if log := b.Log(key); log != nil && !log.HasRemote() {
			size := log.Bytes()
			if log.Config().Compact && b.RunningConfig.Bool("log.cleaner.enable") {
				size -= log.BytesFrom(log.CleanEnd())
			}
			if _, _, bytes, _ := log.FirstSegment(); bytes == 0 || size-int64(bytes) < maxBytes {
				return false
			}
		}
	}
	return true
}

// findProducer describes the state of a producer that has timed out or expired, or returns "".
func (g *Garbage) findProducer(p *replica.Partition) string {
	for producer := range p.Log.ActiveProducers {
		switch {
		case producer.OpenSince >= 0:
			return g.env.Subjects.Sprintf("an open transaction at offset %d", violation.Offset(producer.OpenSince))
		case 0 <= producer.LastTimestamp && producer.LastTimestamp < g.wallAtJump:
			return fmt.Sprintf("the expired producer %d", producer.ID)
		}
	}
	return ""
}
