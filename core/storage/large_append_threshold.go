package storage

import (
	"time"

	"barnabas/core/simhook"
)

// A write to a segment file has a fixed cost, and the journal costs a second copy of the bytes. The
// threshold is the size at which the two are equal, so it falls with the device's bandwidth. It
// applies to single appends and to the groups of a hot log (rule J13).

const (
	// syncedWriteCost is the least device time that a synced write needs besides its data: for the file
	// system's metadata, and for the partial block that is written again. A device with a long
	// latency, such as a hard disk, needs more.
	syncedWriteCost = 250 * time.Microsecond
	// cachedWriteCost is the same for a write to the page cache, which is a system call.
	cachedWriteCost = 40 * time.Microsecond
	// defaultLargeAppendBytes is the value of Options.LargeAppendBytes for which these costs were
	// measured. Another value scales the threshold.
	defaultLargeAppendBytes = 64 << 10
)

// bypassThreshold returns the size from which a write to a segment file is cheaper than the journal.
// It is at most Options.LargeAppendBytes. The lower bounds protect against an estimate that a stall
// or a limit on IOPS has lowered: by default, they are half of that size and one block.
func (d *Directory) bypassThreshold() int {
	large := int64(d.options.LargeAppendBytes)
	cost, lowest := max(syncedWriteCost, d.scheduler.LowestSyncLatency()/4), large/2
	if d.acksFromPageCache() {
		cost, lowest = cachedWriteCost, large/16
		if d.env.Probe.Chance(simhook.BuggifyDirectWrite) {
			cost = 0
		}
	}
	bytes := min(d.scheduler.BytesIn(cost), defaultLargeAppendBytes)
	return int(max(large*bytes/defaultLargeAppendBytes, lowest, 1))
}

// threshold returns the bypassThreshold that applies to the log. Writes to the page cache also need
// periodic syncs, which only a steady log or large writes amortize.
func (la *largeAppender) threshold() int {
	d := la.log.directory
	if d.acksFromPageCache() && !la.isSteady() {
		return d.options.LargeAppendBytes
	}
	return d.bypassThreshold()
}
