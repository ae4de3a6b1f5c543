package storage

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/internal/ioclass"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// Under durability=replicated, segment files are normally written through the page cache. That
// keeps the device out of acknowledgements, absorbs bursts, and serves lagging consumers. But it
// costs a page allocation and a copy per block, which limits throughput long before a fast device
// does. Once those writes take a large share of the time, the directory changes to direct I/O, for
// as long as the device sustains the same rate (rule A7):
//
//	useCache ──► drainCache ──► bypassCache ──► useCache
//
// A file's first direct write waits until its dirty pages are flushed. So while draining, large
// appends are synced without a pause, and direct I/O begins only after a sync that left little
// behind. A device that is slower than the producers never gets there.
//
// Both kinds of write survive a process crash and need a sync to survive a power loss, so the
// journal and recovery do not distinguish them.

// cacheMode is how a directory writes its segment files under durability=replicated.
type cacheMode uint8

const (
	useCache cacheMode = iota
	drainCache
	bypassCache
)

const (
	// cacheWindow is the period over which the load is measured.
	cacheWindow = 500 * time.Millisecond
	// After direct I/O has proved slower, the next attempt waits for a backoff in this range.
	minBypassBackoff = time.Second
	maxBypassBackoff = time.Minute
)

// cachePolicy chooses the cacheMode from the rate of appends and the duration of writes.
type cachePolicy struct {
	mode        cacheMode
	cachedBytes int64 // ever written to segment files through the page cache
	cachedRate  int64 // bytes appended per millisecond in the last window before bypassCache
	backoff     time.Duration
	retryAt     task.Instant

	windowStart   task.Instant
	appendedBytes int64         // in this window
	busy          time.Duration // time in this window during which a write was in progress
	writes        int           // in progress
	accountedTo   task.Instant  // busy is up to date as of then
}

// advance accounts for the time up to now, and reconsiders the mode if the window has ended. It
// reports whether draining has begun.
func (p *cachePolicy) advance(now task.Instant, probe env.Probe) (beganDraining bool) {
	if p.writes > 0 {
		p.busy += now.Sub(p.accountedTo)
	}
	p.accountedTo = now
	elapsed := now.Sub(p.windowStart)
	if elapsed < cacheWindow {
		return false
	}
	rate, busy, before := p.appendedBytes/elapsed.Milliseconds(), p.busy, p.mode
	p.windowStart, p.appendedBytes, p.busy = now, 0, 0
	switch {
	case p.mode == bypassCache && 4*rate >= 3*p.cachedRate:
	case p.mode == bypassCache && 2*busy >= elapsed: // the device is the bottleneck
		p.backoff = min(max(2*p.backoff, minBypassBackoff), maxBypassBackoff)
		p.mode, p.retryAt = useCache, now.Add(p.backoff)
	case p.mode == bypassCache: // the load has dropped
		p.mode, p.backoff = useCache, p.backoff/2
	case 4*busy >= elapsed && rate > 0 && now >= p.retryAt, probe.Chance(simhook.BuggifyDirectWrite):
		p.mode, p.cachedRate = drainCache, rate
	default:
		p.mode = useCache
	}
	return p.mode == drainCache && before != drainCache
}

// recordLoad tells the policy of appended bytes, and of writes that begin (1) or end (-1).
func (d *Directory) recordLoad(appendedBytes, writes int) {
	if !d.acksFromPageCache() {
		return
	}
	p := &d.cachePolicy
	if p.advance(d.env.Loop.Now(), d.env.Probe) {
		d.large.wakeSyncer.Raise()
	}
	p.appendedBytes += int64(appendedBytes)
	p.writes += writes
}

// measureSync runs a sync of the logs with unsynced writes. Draining ends if no more was written
// meanwhile than producers may have pending, because then the device keeps up.
func (d *Directory) measureSync(t *task.Task, sync func(*task.Task) error) error {
	p := &d.cachePolicy
	before := p.cachedBytes
	err := sync(t)
	if err == nil && p.mode == drainCache && p.cachedBytes-before <= int64(d.knobs.largePendingBytes) {
		p.mode = bypassCache
	}
	return err
}

// writeUnsynced writes whole blocks to a segment file, through the page cache or directly. They
// survive a process crash, and are durable after the file's next sync.
func (wb *logWriteback) writeUnsynced(t *task.Task, s *logSegment, file *openFile, parts [][]byte, position int64) error {
	l, d := wb.log, wb.log.directory
	if l.large.isSteady() { // only the page cache can merge its small writes, so the mode does not apply
		l.large.usedPageCache = true
		return writeCached(t, file, parts, position)
	}
	d.recordLoad(0, 1)
	defer d.recordLoad(0, -1)
	usesCache := s.dirtyInPageCache // a direct write would block until the dirty pages are flushed
	if d.acksFromPageCache() {
		// A catch-up would leave more in the page cache than the scheduler can split when it is synced.
		usesCache = d.cachePolicy.mode != bypassCache && ioclass.Of(d.env.Loop) != ioclass.CatchUp
	}
	if usesCache {
		l.large.usedPageCache = true
		for _, p := range parts {
			d.cachePolicy.cachedBytes += int64(len(p))
		}
		return writeCached(t, file, parts, position)
	}
	mayBeDirty := l.large.usedPageCache && (file.unsynced || file.syncMutex.locked)
	if l.large.usedPageCache = false; mayBeDirty && d.acksFromPageCache() {
		// The disk would flush the dirty pages too, but possibly at the same time as another sync,
		// and the kernel reports an error to only one of them.
		if err := d.files.sync(t, file); err != nil {
			return err
		}
	}
	if d.acksFromPageCache() {
		d.env.Probe.Hit(simhook.ProbePageCacheBypassed)
	}
	_, err := file.WriteParts(parts, position).Take(t)
	return err
}
