// Package costs has the scenarios about what work costs. A broker may give every right answer, and take many times the time, the writes or the
// memory for it. These scenarios do a known amount of work, and hold each cost against a bound that follows from how the broker is meant to work.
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
		{Name: "costs-writes", Doc: "writes take one trip to the disks, share syncs, and are stored twice at most", Setup: usual, Play: writes},
		{Name: "costs-reads", Doc: "a start, a search by time and a fetch read little of a long log, and its files go when it is deleted", Setup: alone, Play: reads},
		{Name: "costs-idle", Doc: "partitions that nobody uses cost no messages and no writes", Setup: three, Play: idle},
		{Name: "costs-leaks", Doc: "the same work is done again and again, and nothing in a broker grows with it", Setup: forgetful, Play: leaks},
	}
}

// usual draws a cluster whose journal is large enough never to hold a write back.
func usual(d *scenario.Draws) scenario.Setup {
	s := scenario.OneOrThree(d).With("durability", scenario.Pick(d, "fsync", "fsync", "replicated"), "large.append.bytes", scenario.Pick(d, "0", "65536"),
		"journal.max.bytes", "67108864", "journal.segment.bytes", "1048576", "journal.checkpoint.bytes", "4194304", "journal.commit.max.bytes", "1048576",
		"arena.max.bytes", "4194304", "scrub.bytes.per.second", "0", "open.files.max", "1024", "log.index.interval.bytes", "4096")
	s.Usual = true
	return s
}

func alone(d *scenario.Draws) scenario.Setup {
	s := usual(d).With("log.segment.delete.delay.ms", "0", "log.retention.check.interval.ms", "500", "log.initial.task.delay.ms", "0")
	s.Brokers = 1
	return s
}

func three(d *scenario.Draws) scenario.Setup {
	s := usual(d)
	s.Brokers = 3
	return s
}

// spent is what all brokers have taken so far.
type spent struct {
	at                               task.Instant
	took                             time.Duration
	events, sent                     uint64
	operations, syncs, written, read uint64
}

func spentBy(r *scenario.Run) spent {
	s := spent{at: r.Now()}
	s.events, s.sent, _ = r.Traffic(1)
	for _, id := range r.Nodes() {
		d := r.Disk(id)
		s.operations, s.syncs, s.written, s.read = s.operations+d.Operations, s.syncs+d.Syncs, s.written+d.BytesWritten, s.read+d.BytesRead
	}
	return s
}

// measure returns what all brokers take while the work is done.
func measure(r *scenario.Run, work func()) spent {
	a := spentBy(r)
	work()
	b := spentBy(r)
	return spent{
		took: b.at.Sub(a.at), events: b.events - a.events, sent: b.sent - a.sent,
		operations: b.operations - a.operations, syncs: b.syncs - a.syncs, written: b.written - a.written, read: b.read - a.read,
	}
}

// atMost reports a cost that is above its bound.
func atMost[T int | uint64 | time.Duration](r *scenario.Run, what string, cost, bound T) {
	r.Trace(func() string { return fmt.Sprintf("the scenario: %s: %v, of %v at most", what, cost, bound) })
	if cost > bound {
		r.Excessive("%s: %v, and %v would do", what, cost, bound)
	}
}

// filled returns a batch of one record with so many bytes.
func filled(r *scenario.Run, bytes int) *scenario.Batch {
	return &scenario.Batch{Records: []scenario.Record{{Time: r.Wall(), Value: make([]byte, bytes)}}}
}
