package storage

import (
	"time"

	"barnabas/core/task"
)

// Readers can request far more than the read cache holds: one fetch may name thousands of
// partitions. A range that is evicted before it is sent must be read again, so a load starts only
// if the cache has room for it beside the unread ranges and the loads in progress.
//
// A running load also needs a slot, because even a small one holds a file open. Prefetches queue
// for a slot. If they were refused, a consumer of many small partitions would get only a few of
// them per fetch, although each fetch visits them all.

// LoadPriority determines how much of the read cache a load may fill with unread data. Apart from
// LoadRequired, its value is that share in eighths.
type LoadPriority int

// The load priorities, lowest first.
const (
	loadReadAhead LoadPriority = 3 // no reader has requested the range yet
	LoadPrefetch  LoadPriority = 5 // a reader's next request will need the range
	LoadAwaited   LoadPriority = 7 // a reader is waiting for this range, among others
	LoadRequired  LoadPriority = 8 // a reader cannot advance without the range, so it is always loaded
)

// abandonedRangeAge is how long an unread range keeps its room after its reader's last read.
const abandonedRangeAge = 5 * time.Second

// isAwaited reports whether a reader is expected to come back for the range.
func (c *readCache) isAwaited(r *cachedRange) bool {
	return !r.consumed && c.loop.Now().Sub(r.usedAt) < abandonedRangeAge
}

// hasRoom reports whether a load of the given size fits into the share of its priority.
func (c *readCache) hasRoom(bytes int, priority LoadPriority) bool {
	room := c.hardLimit/int(LoadRequired)*int(priority) - c.reservedBytes - bytes
	if c.unreadBytes <= room {
		return true
	}
	for _, r := range c.ranges {
		if c.isAwaited(r) {
			room -= len(r.memory)
		}
	}
	return room >= 0
}

// hasSlot reports whether the running loads are below the share of the priority.
func (c *readCache) hasSlot(priority LoadPriority) bool {
	return priority == LoadRequired || c.running*int(LoadRequired) < c.slots*int(priority)
}

// startQueued starts queued prefetches, oldest first, while they have a slot.
func (c *readCache) startQueued() {
	for c.queued.Len() > 0 && c.hasSlot(LoadPrefetch) {
		switch u := c.queued.Pop(); {
		case !u.isQueued: // started early for a waiting reader
		case u.isObsolete():
			u.unregister()
			u.done.Complete(task.Done{}, nil)
		default:
			u.start()
		}
	}
}

// readGate limits the memory of the running loads, which are admitted in arrival order.
type readGate struct {
	limit, bytes int
	waiters      []gateWaiter
}

type gateWaiter struct {
	bytes    int
	admitted *task.Pending[task.Done]
}

// enter waits until the reads in progress are below the limit. The caller must call leave.
func (g *readGate) enter(t *task.Task, bytes int) {
	if g.bytes < g.limit { // then there are no waiters
		g.bytes += bytes
		return
	}
	admitted := task.NewPending[task.Done](t.Loop())
	g.waiters = append(g.waiters, gateWaiter{bytes, admitted})
	_, _ = admitted.Wait(t)
}

func (g *readGate) leave(bytes int) {
	for g.bytes -= bytes; len(g.waiters) > 0 && g.bytes < g.limit; g.waiters = g.waiters[1:] {
		g.bytes += g.waiters[0].bytes
		g.waiters[0].admitted.Complete(task.Done{}, nil)
	}
}
