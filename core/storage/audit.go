package storage

import (
	"barnabas/core/assert"
	"barnabas/core/record"
)

// Audit recomputes the directory's counters and checks the invariants of every log. It does no I/O.
func (d *Directory) Audit(a *assert.Audit) {
	if d.recovery.active || d.stopping || d.journal.Failure() != nil {
		return
	}
	if len(d.byPartition) != d.logs.Len() {
		a.Failf("there are %d logs, and %d are found", d.logs.Len(), len(d.byPartition))
	}
	pending := 0
	for _, l := range d.logs.All {
		if d.byPartition[partitionKey{l.TopicID, l.Partition}] != l {
			a.Failf("%s is not found", l.Name)
		}
		for _, g := range l.large.pending {
			pending += g.bytes
		}
		l.audit(a)
	}
	if pending != d.large.pendingBytes {
		a.Failf("%d bytes are to go to files first, and %d are counted", pending, d.large.pendingBytes)
	}
	d.trash.audit(a)
	d.readCache.audit(a)
	if a.Quiet {
		for o := d.files.lru.next; o != nil && o != &d.files.lru; o = o.next {
			if o.refs > 0 {
				a.Failf("%s is still in use by %d", o.path, o.refs)
			}
		}
		if len(d.backpressure.waiters) > 0 {
			a.Failf("%d still wait for room in the journal", len(d.backpressure.waiters))
		}
	}
	d.journal.Audit(a)
}

func (l *Log) audit(a *assert.Audit) {
	bytes, at := int64(0), record.Offset(-1)
	for _, s := range l.segments {
		if s.base < at || s.end < s.base {
			a.Failf("%s: a segment from %d to %d follows offset %d", l.Name, s.base, s.end, at)
		}
		bytes, at = bytes+int64(s.size), s.end
	}
	if bytes != l.bytes {
		a.Failf("%s: segments have %d bytes, and %d are counted", l.Name, bytes, l.bytes)
	}
	if len(l.segments) > 0 && at != l.end {
		a.Failf("%s ends at %d, and its last segment at %d", l.Name, l.end, at)
	}
	if n := len(l.tail); n > 0 && len(l.segments) > 0 {
		last, s := &l.tail[n-1], l.segments[len(l.segments)-1]
		if last.end != l.end || last.base >= s.base && last.position+last.bytes != s.size {
			a.Failf("%s ends at %d, with %d bytes in its last segment, and its last batch at %d, position %d", l.Name,
				l.end, s.size, last.end, last.position+last.bytes)
		}
	}
	if l.writeback.syncedEnd > l.writeback.fileEnd || l.writeback.fileEnd > l.end ||
		l.durableEnd > l.end || l.start > l.end {
		a.Failf("%s: from %d to %d, stable up to %d, in files up to %d, durably up to %d", l.Name, l.start, l.end,
			l.durableEnd, l.writeback.fileEnd, l.writeback.syncedEnd)
	}
	if l.compaction.pauses < 0 || a.Quiet && l.compaction.pauses > 0 {
		a.Failf("%s is kept from compaction by %d who read it", l.Name, l.compaction.pauses)
	}
	if a.Quiet && len(l.reads.inflight) > 0 {
		a.Failf("%s is still being read at %d places", l.Name, len(l.reads.inflight))
	}
	l.epochs.Audit(a, l.Name, l.end)
	l.producers.Txns.Audit(a, l.Name)
}

func (tr *trash) audit(a *assert.Audit) {
	names := make(map[string]int)
	for _, w := range tr.items {
		if !w.renamed && !w.replaced {
			names[w.partitionDir()]++
		}
	}
	for dir, n := range tr.pendingRenames.All {
		if names[dir] != n {
			a.Failf("%d files of %s wait for another name, and %d are counted", names[dir], dir, n)
		}
	}
	if len(names) != tr.pendingRenames.Len() {
		a.Failf("files of %d folders wait for another name, and %d folders are known", len(names), tr.pendingRenames.Len())
	}
}

func (c *readCache) audit(a *assert.Audit) {
	bytes := 0
	for _, r := range c.ranges {
		if bytes += len(r.memory); r.evicted || r.pins < 0 {
			a.Failf("a piece of a log is kept in memory that was given back, or that %d use", r.pins)
		}
		if a.Quiet && r.pins > 0 {
			a.Failf("%d still use a piece of a log in memory, from %d on", r.pins, r.base())
		}
	}
	if bytes != c.bytes {
		a.Failf("%d bytes of logs are in memory, and %d are counted", bytes, c.bytes)
	}
}

// HasConfig reports whether c is the log's current config.
func (l *Log) HasConfig(c LogConfig) bool { return l.config == c }
