package storage

import (
	"barnabas/core/assert"
	"barnabas/core/record"
	"barnabas/core/storage/internal/lastblock"
)

// Audit recomputes the directory's counters and checks the invariants of every log. It does no I/O.
func (d *Directory) Audit(a *assert.Audit) {
	if d.recovery.active || d.stopping || d.journal.Failure() != nil {
		return
	}
	if len(d.byPartition) != d.logs.Len() {
		a.Failf("directory has %d logs, but its partition index has %d", d.logs.Len(), len(d.byPartition))
	}
	var recounted largeAppendWriter
	producers := 0
	for _, l := range d.logs.All {
		if d.byPartition[partitionKey{l.TopicID, l.Partition}] != l {
			a.Failf("%s is missing from the partition index", l.Name)
		}
		for _, g := range l.large.pending {
			recounted.addPending(g, g.bytes)
		}
		producers += l.producers.Len()
		l.audit(a)
	}
	if producers != d.producerEntries {
		a.Failf("producer entries: actual %d, counter %d", producers, d.producerEntries)
	}
	if recounted.pendingBytes != d.large.pendingBytes {
		a.Failf("pending large append bytes: actual %d, counter %d", recounted.pendingBytes, d.large.pendingBytes)
	}
	if recounted.catchUpBytes != d.large.catchUpBytes {
		a.Failf("pending catch-up bytes: actual %d, counter %d", recounted.catchUpBytes, d.large.catchUpBytes)
	}
	d.trash.audit(a)
	d.readCache.audit(a)
	if a.Quiet {
		for o := d.files.lru.next; o != nil && o != &d.files.lru; o = o.next {
			if o.refs > 0 {
				a.Failf("%s is still open with %d references", o.path, o.refs)
			}
		}
		if len(d.backpressure.waiters) > 0 {
			a.Failf("%d appends are still waiting for journal capacity", len(d.backpressure.waiters))
		}
	}
	d.journal.Audit(a)
	d.auditBookkeeping(a.For("storage bookkeeping"))
	d.scheduler.Audit(a.For("I/O scheduler"))
}

func (l *Log) audit(a *assert.Audit) {
	bytes, at := int64(0), record.Offset(-1)
	for _, s := range l.segments {
		if s.base < at || s.end < s.base {
			a.Failf("%s: segment [%d, %d) follows offset %d", l.Name, s.base, s.end, at)
		}
		bytes, at = bytes+int64(s.size), s.end
	}
	if bytes != l.bytes {
		a.Failf("%s: segment bytes: actual %d, counter %d", l.Name, bytes, l.bytes)
	}
	if len(l.segments) > 0 && at != l.End() {
		a.Failf("%s ends at offset %d, but its last segment ends at %d", l.Name, l.End(), at)
	}
	if n := len(l.tail); n > 0 && len(l.segments) > 0 {
		last, s := &l.tail[n-1], l.segments[len(l.segments)-1]
		if last.end != l.End() || last.base >= s.base && last.position+last.bytes != s.size {
			a.Failf("%s ends at offset %d with %d bytes in its last segment, but its last batch ends at offset %d, position %d", l.Name,
				l.End(), s.size, last.end, last.position+last.bytes)
		}
	}
	if err := l.offsets.Validate(); err != nil {
		a.Failf("%v", err)
	}
	if l.Start() > l.LocalStart() || l.HasRemote() && l.LocalStart() != l.End() && l.segments[0].base != l.LocalStart() {
		a.Failf("%s has log start offset %d, and local start offset %d is below it or inside a segment", l.Name, l.Start(), l.LocalStart())
	}
	if l.compaction.pauses < 0 || a.Quiet && l.compaction.pauses > 0 {
		a.Failf("%s: compaction is still paused by %d readers", l.Name, l.compaction.pauses)
	}
	if a.Quiet && len(l.reads.inflight) > 0 {
		a.Failf("%s still has %d reads in flight", l.Name, len(l.reads.inflight))
	}
	l.writeback.auditLastBlock(a)
	l.epochs.Audit(a, l.Name, l.End())
	l.producers.Audit(a, l.Name)
	l.changes.audit(a)
}

func (wb *logWriteback) auditLastBlock(a *assert.Audit) {
	l := wb.log
	_, written := l.positionOf(l.offsets.FileEnd())
	err := l.lastBlock.Validate(lastblock.Ends{
		Written: written, Synced: l.syncer.syncedPosition(),
		HasUnsynced:    l.offsets.SyncedEnd() < l.offsets.FileEnd(),
		IsSyncedClosed: l.segments.withBase(l.offsets.SyncedEnd()) != nil,
	})
	if err != nil {
		a.Failf("%s: last block: %v", l.Name, err)
	}
	if l.lastBlock.AwaitsCheckpoint() && !l.changes.listed {
		a.Failf("%s: the last block awaits a checkpoint, which would skip the log", l.Name)
	}
}

func (tr *trash) audit(a *assert.Audit) {
	names := make(map[string]int)
	for _, w := range tr.items {
		if !w.renamed && !w.replaced && !w.isStuckFile() {
			names[tr.dirKey(w.partitionDir())]++
		}
	}
	for _, w := range tr.items {
		dir := tr.dirKey(w.partitionDir())
		if n := tr.pendingRenames[dir]; names[dir] != n {
			a.Failf("%d files of %s await a trash rename, but the counter is %d", names[dir], dir, n)
		}
	}
	if len(names) != len(tr.pendingRenames) {
		a.Failf("%d directories have pending trash renames, but %d are tracked", len(names), len(tr.pendingRenames))
	}
}

func (c *readCache) audit(a *assert.Audit) {
	bytes, unread := 0, 0
	for _, r := range c.ranges {
		if !r.consumed {
			unread += len(r.memory)
		}
		if bytes += len(r.memory); r.evicted || r.pins < 0 {
			a.Failf("the read cache holds a range that is freed or pinned (%d pins)", r.pins)
		}
		if a.Quiet && r.pins > 0 {
			a.Failf("%d pins remain on the cached range at offset %d", r.pins, r.base())
		}
	}
	if a.Quiet && (c.reservedBytes != 0 || c.buffers.bytes != 0) {
		a.Failf("no load is in progress, but %d bytes are reserved and %d being read", c.reservedBytes, c.buffers.bytes)
	}
	if bytes != c.bytes || unread != c.unreadBytes {
		a.Failf("read cache bytes: actual %d (%d unread), counter %d (%d unread)", bytes, unread, c.bytes, c.unreadBytes)
	}
	c.coalesced.audit(a)
}

func (c *runCache) audit(a *assert.Audit) {
	bytes := 0
	for _, r := range c.runs {
		if bytes += len(r.memory); r.refs < 1 || a.Quiet && r.refs > 1 {
			a.Failf("the coalesced run at offset %d has %d references", r.base, r.refs)
		}
	}
	if bytes != c.bytes {
		a.Failf("coalesced bytes: actual %d, counter %d", bytes, c.bytes)
	}
}

// HasConfig reports whether c is the log's current config.
func (l *Log) HasConfig(c LogConfig) bool { return l.config == c }
