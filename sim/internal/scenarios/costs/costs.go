// Package costs has the scenarios that check resource usage. A broker can respond correctly and
// still use many times the necessary time, writes or memory. These scenarios do a known amount of
// work, and compare each cost with a bound that follows from the broker's design.
package costs

import (
	"fmt"
	"time"

	"barnabas/core/task"
	"barnabas/sim/scenario"
)

// All returns the scenarios.
func All() []scenario.Scenario {
	return []scenario.Scenario{
		{Name: "costs-writes", Doc: "writes need one disk round trip, share syncs, are written at most twice, and are not read back", Setup: defaultSetup, Play: playWrites},
		{Name: "costs-reads", Doc: "startup, timestamp lookups and fetches read little of a long log, and deletion frees its files", Setup: singleBrokerSetup, Play: playReads},
		{Name: "costs-compaction", Doc: "compaction holds neither a decompressed batch nor a whole segment in memory", Setup: compactionSetup, Play: playCompaction},
		{Name: "costs-idle", Doc: "idle partitions cause no messages and no writes", Setup: threeBrokerSetup, Play: playIdle},
		{Name: "costs-leaks", Doc: "repeating the same work leaks nothing in a broker", Setup: shortExpirationSetup, Play: playLeaks},
	}
}

// defaultSetup chooses a cluster whose journal is large enough never to block a write.
func defaultSetup(d *scenario.Draws) scenario.Setup {
	s := scenario.OneOrThree(d).With("durability", scenario.Pick(d, "fsync", "fsync", "replicated"), "large.append.bytes", scenario.Pick(d, "0", "65536"),
		"journal.max.bytes", "67108864", "journal.segment.bytes", "1048576", "journal.checkpoint.bytes", "4194304", "journal.commit.max.bytes", "1048576",
		"arena.max.bytes", "4194304", "scrub.bytes.per.second", "0", "open.files.max", "1024", "log.index.interval.bytes", "4096")
	s.NoRandomization = true
	return s
}

func singleBrokerSetup(d *scenario.Draws) scenario.Setup {
	s := defaultSetup(d).With("log.segment.delete.delay.ms", "0", "log.retention.check.interval.ms", "500", "log.initial.task.delay.ms", "0")
	s.Brokers = 1
	return s
}

func threeBrokerSetup(d *scenario.Draws) scenario.Setup {
	s := defaultSetup(d)
	s.Brokers = 3
	return s
}

// usage is the resource usage of all brokers.
type usage struct {
	at                                             task.Instant
	elapsed                                        time.Duration
	events, bytesSent                              uint64
	diskOperations, syncs, bytesWritten, bytesRead uint64
}

func currentUsage(r *scenario.Run) usage {
	s := usage{at: r.Now()}
	s.events, s.bytesSent, _ = r.Traffic(1)
	for _, id := range r.Nodes() {
		d := r.Disk(id)
		s.diskOperations, s.syncs, s.bytesWritten, s.bytesRead = s.diskOperations+d.Operations, s.syncs+d.Syncs, s.bytesWritten+d.BytesWritten, s.bytesRead+d.BytesRead
	}
	return s
}

// measure returns the resources that all brokers use while work runs.
func measure(r *scenario.Run, work func()) usage {
	a := currentUsage(r)
	work()
	b := currentUsage(r)
	return usage{
		elapsed: b.at.Sub(a.at), events: b.events - a.events, bytesSent: b.bytesSent - a.bytesSent,
		diskOperations: b.diskOperations - a.diskOperations, syncs: b.syncs - a.syncs, bytesWritten: b.bytesWritten - a.bytesWritten, bytesRead: b.bytesRead - a.bytesRead,
	}
}

// checkAtMost reports a cost that exceeds its bound.
func checkAtMost[T int | uint64 | time.Duration](r *scenario.Run, what string, cost, bound T) {
	r.Trace(func() string { return fmt.Sprintf("scenario: %s: %v (limit %v)", what, cost, bound) })
	if cost > bound {
		r.Excessive("%s: got %v, want at most %v", what, cost, bound)
	}
}

// batchOfSize returns a batch with one record value of the given size.
func batchOfSize(r *scenario.Run, bytes int) *scenario.Batch {
	return &scenario.Batch{Records: []scenario.Record{{Time: r.Wall(), Value: make([]byte, bytes)}}}
}
