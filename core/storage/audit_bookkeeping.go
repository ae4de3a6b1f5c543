package storage

import (
	"slices"

	"barnabas/core/assert"
	"barnabas/core/storage/internal/journal"
)

// auditBookkeeping checks the queues, locks and caches. An error in them loses no record, but stalls
// background work or leaks resources, which a short run would not show.
func (d *Directory) auditBookkeeping(a *assert.Audit) {
	d.files.audit(a)
	d.auditReadCacheIndex(a)
	aged := 0
	for _, l := range d.logs.All {
		auditTail(a, l)
		l.writeback.audit(a)
		if l.writeback.inAgeQueue {
			aged++
		}
		if a.Quiet {
			auditIdle(a, l)
		}
	}
	if aged > d.writeback.ageQueue.Len() { // it may also have dropped logs
		a.Failf("%d logs are marked as queued by age, but the queue has %d", aged, d.writeback.ageQueue.Len())
	}
}

func (f *fileCache) audit(a *assert.Audit) {
	listed := 0
	for o := f.lru.next; o != nil && o != &f.lru && listed <= len(f.open); o = o.next {
		listed++
		if f.open[o.path] != o || o.stale || o.refs < 0 {
			a.Failf("%s is in the LRU list, but is not an open file (stale: %t, references: %d)", o.path, o.stale, o.refs)
		}
	}
	if listed != len(f.open) {
		a.Failf("%d files are open, but the LRU list has %d", len(f.open), listed)
	}
	if a.Quiet && (len(f.opening) > 0 || f.evicting) {
		a.Failf("%d files are still being opened (evicting: %t)", len(f.opening), f.evicting)
	}
}

func (d *Directory) auditReadCacheIndex(a *assert.Audit) {
	c, ranges, logs, runs := &d.readCache, 0, 0, 0
	for number, l := range d.logs.All {
		own := c.byLog[number]
		ranges, logs, runs = ranges+len(own), logs+min(len(own), 1), runs+len(c.coalesced.byLog[number])
		for i := 1; i < len(own); i++ {
			if own[i].base() <= own[i-1].base() || own[i].end() <= own[i-1].end() {
				a.Failf("%s: the cached ranges at offsets %d and %d are nested or unsorted", l.Name, own[i-1].base(), own[i].base())
			}
		}
	}
	if ranges != len(c.ranges) || logs != len(c.byLog) || runs != len(c.coalesced.runs) {
		a.Failf("cached ranges, their logs and coalesced runs: got %d, %d and %d, but the logs have %d, %d and %d",
			len(c.ranges), len(c.byLog), len(c.coalesced.runs), ranges, logs, runs)
	}
	if c.bytes > c.hardLimit && len(c.ranges) > 1 {
		a.Failf("the read cache has %d bytes, and its limit is %d", c.bytes, c.hardLimit)
	}
	if loads := c.running + c.queued.Len() + len(c.journalLoads); a.Quiet && (loads != 0 || c.buffers.bytes != 0) {
		a.Failf("%d loads with %d bytes are still counted", loads, c.buffers.bytes)
	}
}

// auditTail checks that the batches of the tail are contiguous.
func auditTail(a *assert.Audit, l *Log) {
	for i := 1; i < len(l.tail); i++ {
		last, b := &l.tail[i-1], &l.tail[i]
		if b.base != last.end || b.position != 0 && b.position != last.position+last.bytes {
			a.Failf("%s: the batch at offset %d, position %d follows one that ends at offset %d, position %d",
				l.Name, b.base, b.position, last.end, last.position+last.bytes)
		}
	}
	if len(l.tail) > 0 && (len(l.segments) == 0 || l.tail[0].end <= l.segments[0].base) {
		a.Failf("%s: the tail has offset %d of a deleted segment", l.Name, l.tail[0].base)
	}
	if int(l.countedProducers) != l.producers.Len() {
		a.Failf("%s: producers: actual %d, counter %d", l.Name, l.producers.Len(), l.countedProducers)
	}
}

func (wb *logWriteback) audit(a *assert.Audit) {
	l, s := wb.log, &wb.log.directory.writeback
	if wb.inFullQueue != slices.Contains(s.fullQueue, l) {
		a.Failf("%s disagrees with the queue of full writes (marked: %t)", l.Name, wb.inFullQueue)
	}
	if l.locks.files.locked != slices.Contains(s.locked, l) {
		a.Failf("%s disagrees with the list of locked logs (locked: %t)", l.Name, l.locks.files.locked)
	}
	recounted := logWriteback{log: l}
	recounted.recountBacklog()
	// The counter omits the batches that recovery took from a checkpoint.
	isExact := l.checkpointedAt == journal.Moment{}
	if wb.backlogBytes > recounted.backlogBytes || isExact && wb.backlogBytes < recounted.backlogBytes {
		a.Failf("%s: backlog bytes: actual %d, counter %d", l.Name, recounted.backlogBytes, wb.backlogBytes)
	}
}

// auditIdle checks that every task has released what it held.
func auditIdle(a *assert.Audit, l *Log) {
	if l.locks.files.locked || l.locks.sync.locked || l.dir.syncsInFlight != 0 {
		a.Failf("%s is still locked (files: %t, sync: %t), or has %d directory syncs in flight",
			l.Name, l.locks.files.locked, l.locks.sync.locked, l.dir.syncsInFlight)
	}
	for _, s := range l.segments {
		if s.viewsInFlight != 0 || s.loadingIndex || len(s.indexWaiters) > 0 {
			a.Failf("%s: segment %d still has %d views in flight, or its index is being loaded", l.Name, s.base, s.viewsInFlight)
		}
	}
}
