package tailcache

import (
	"time"

	"barnabas/core/record"
	"barnabas/core/task"
)

// readerTimeout is how long the slowest reader counts after its last read. It covers a restart.
const readerTimeout = 30 * time.Second

// Readers estimates which offsets of a log will still be read. A wrong estimate costs only speed.
type Readers struct {
	// ExpectsConsumers makes records that no consumer has read count as needed, as on a leader.
	ExpectsConsumers bool

	Consumer, Follower Slowest

	start record.Offset
	span  int // the index of the log's span in the Contents of its last batch
}

// SetStart sets the offset below which the log cannot serve batches from memory. r may be nil.
func (r *Readers) SetStart(start record.Offset) {
	if r != nil {
		r.start = start
	}
}

// Slowest is the position of the slowest of some readers, which need no identity.
type Slowest struct {
	next   record.Offset
	expiry task.Instant
}

// Advance records a read of the offsets [from, to).
func (s *Slowest) Advance(now task.Instant, from, to record.Offset) {
	if from <= s.next || now >= s.expiry {
		s.next, s.expiry = to, now.Add(readerTimeout)
	}
}

// Pass records a read up to the offset by a reader that never holds the position back.
func (s *Slowest) Pass(to record.Offset) { s.next = max(s.next, to) }

// needs reports whether a reader has yet to reach the offset.
func (r *Readers) needs(now task.Instant, end record.Offset) bool {
	forConsumer := end > r.Consumer.next && (r.ExpectsConsumers || now < r.Consumer.expiry)
	forFollower := end > r.Follower.next && now < r.Follower.expiry
	return end > r.start && (forConsumer || forFollower)
}

// Contents lists what a chunk holds of each log.
type Contents struct {
	spans   []span
	size    int
	batches int
	bytes   int // in spans
	next    int // the span at which isNeeded continues
}

type span struct {
	readers *Readers
	end     record.Offset
	bytes   int
}

// NewContents returns the contents of an empty chunk of that size.
func NewContents(size int) *Contents { return &Contents{size: size} }

// Add records a batch that ends at the offset.
func (c *Contents) Add(r *Readers, end record.Offset, bytes int) {
	if r.span >= len(c.spans) || c.spans[r.span].readers != r {
		r.span, c.spans = len(c.spans), append(c.spans, span{readers: r})
	}
	s := &c.spans[r.span]
	s.end, s.bytes = end, s.bytes+bytes
	c.batches, c.bytes = c.batches+1, c.bytes+bytes
}

const (
	// neededDivisor gives the part of a chunk that must be needed. Otherwise one small topic without
	// consumers would keep the records of all others in memory.
	neededDivisor = 3
	// maxNeededChecks bounds the work of isNeeded, apart from the spans that it removes (rule T2).
	maxNeededChecks = 32
)

// isNeeded reports whether readers still need enough of the chunk. It removes the spans that they
// have passed, and in a chunk with many logs it takes several calls to find them all.
func (c *Contents) isNeeded(now task.Instant) bool {
	for checks := 0; checks < min(maxNeededChecks, len(c.spans)); {
		c.next %= len(c.spans)
		s, last := &c.spans[c.next], len(c.spans)-1
		if s.readers.needs(now, s.end) {
			c.next, checks = c.next+1, checks+1
			continue
		}
		c.bytes -= s.bytes
		*s, c.spans = c.spans[last], c.spans[:last]
	}
	return c.bytes*neededDivisor >= c.size
}
