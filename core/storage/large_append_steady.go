package storage

import "barnabas/core/task"

// Under durability=replicated, a small batch may go straight to its segment file, where the page cache
// merges it with its neighbors. That saves the device a second write, but costs a system call for each
// batch, and a sync for each log and interval. A log for which that pays is steady (rule J13): its
// appends reach the threshold, and in an interval they add up to twice Options.LargeAppendBytes.

const (
	// A steady log may become hot from this many times Options.LargeAppendBytes in an interval.
	fastSteadyFactor = 64
	// steadyHoldTime is how long a log stays steady after it last qualified.
	steadyHoldTime = 3 * largeAppendSyncInterval
)

// appendRate measures the appends of a log that are worth a write of their own.
type appendRate struct {
	intervalEnd task.Instant
	bytes       int // in this interval
	steadyUntil task.Instant
}

// isSteady is false for a hot log, whose groups are cheaper still.
func (la *largeAppender) isSteady() bool {
	return la.heat != nil && !la.heat.isHot() && la.log.directory.env.Loop.Now() < la.heat.rate.steadyUntil
}

// isFastAndSteady reports whether a steady log gets enough batches to form groups. It has no backlog in
// the journal that would show that.
func (la *largeAppender) isFastAndSteady() bool {
	return la.isSteady() && la.heat.rate.bytes/fastSteadyFactor >= la.log.directory.options.LargeAppendBytes
}

// measureRate counts a small batch, and makes the log steady if it qualifies.
func (la *largeAppender) measureRate(batchBytes, arrivingBytes int) {
	d := la.log.directory
	large, now := d.options.LargeAppendBytes, d.env.Loop.Now()
	if !d.acksFromPageCache() || arrivingBytes < d.bypassThreshold() {
		return
	}
	if la.heat == nil {
		la.heat = new(logHeat)
	}
	r := &la.heat.rate
	if now >= r.intervalEnd {
		r.intervalEnd, r.bytes = now.Add(largeAppendSyncInterval), 0
	}
	r.bytes += batchBytes
	// The files of the steady logs must stay open, because closing one needs a sync.
	hasDescriptor := la.syncQueued || 2*len(d.large.syncQueue) < d.files.maxOpen
	if r.bytes >= 2*large && hasDescriptor {
		r.steadyUntil = now.Add(steadyHoldTime)
	}
}
