package storage

import (
	"math/bits"
	"time"

	"barnabas/core/env"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// Small batches bypass the journal too if so many of one log arrive at once that they make large
// groups. Such a log is hot (rule J13). A lone producer never makes a log hot, so it keeps the
// journal's latency.

const (
	// hotGroupFactor times Options.LargeAppendBytes is the group size that a hot log aims at.
	hotGroupFactor = 2
	// hotLinger is how long a smaller group waits for more batches.
	hotLinger = time.Millisecond
	// coolTime is how long a log uses the journal after its groups have proved too small.
	coolTime = 200 * time.Millisecond
)

// logHeat tracks whether a log is hot or steady.
type logHeat struct {
	groupBytes int // moving average of the groups, or 0 if the log is not hot
	coolUntil  task.Instant
	rate       appendRate
}

func (h *logHeat) isHot() bool { return h != nil && h.groupBytes > 0 }

func (h *logHeat) isCooling(now task.Instant) bool { return h != nil && now < h.coolUntil }

// groupCapacity returns the memory for a new group of a hot log, which fills a buffer of the disk.
func (h *logHeat) groupCapacity() int { return 1<<bits.Len(uint(h.groupBytes*3/2)) - env.BlockBytes }

// recordGroup cools the log if its groups are too small on average.
func (h *logHeat) recordGroup(now task.Instant, bytes, largeBytes int) {
	if !h.isHot() {
		return
	}
	h.groupBytes += (bytes - h.groupBytes) / 16
	if h.groupBytes < largeBytes/2 {
		h.groupBytes, h.coolUntil = 0, now.Add(coolTime)
	}
}

// warmUp makes the log hot if a whole group of its batches awaits acknowledgement. Under
// durability=fsync the disk must be busy too, because an idle one commits to the journal faster.
func (la *largeAppender) warmUp() {
	l, want := la.log, hotGroupFactor*la.log.directory.options.LargeAppendBytes
	isBusy := l.writeback.backlogBytes >= want || la.isFastAndSteady()
	if !isBusy || la.heat.isHot() || la.heat.isCooling(l.directory.env.Loop.Now()) {
		return
	}
	if !l.directory.acksFromPageCache() && !l.directory.isDiskBusy() {
		return
	}
	waiting := l.tail[l.tail.search(l.offsets.HighWatermark()):]
	hasManyProducers := len(waiting) > l.directory.env.Knobs.Of(simhook.KnobHotBatches)
	if hasManyProducers && int(waiting[len(waiting)-1].position)-int(waiting[0].position) >= want {
		if la.heat == nil {
			la.heat = new(logHeat)
		}
		la.heat.groupBytes = want
	}
}

// linger lets the only group of a hot log grow, if it is small. A follower does not linger, because
// it fetches again only after the write.
func (la *largeAppender) linger(t *task.Task) {
	l, d, g := la.log, la.log.directory, la.pending[0]
	isSmall := len(la.pending) == 1 && g.bytes < hotGroupFactor*d.options.LargeAppendBytes
	until := g.startedAt.Add(hotLinger)
	if isSmall && l.isLeading && d.env.Loop.Now() < until {
		t.Sleep(until)
	}
}
