package storage

import (
	"math/bits"
	"time"

	"barnabas/core/env"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// Small batches bypass the journal too if so many of one log queue up that their groups reach the
// threshold. Such a log is hot (rule J13). Each change between the two paths costs a writeback and a
// sync, so a log follows the average of its queue, and not a single burst: it becomes hot at the
// threshold, and cools at a quarter of it.

const (
	// queueSmoothing is the inverse of a new sample's weight in logHeat.queueBytes.
	queueSmoothing = 8
	// coolDivisor is the ratio of the threshold to the average queue below which a hot log cools.
	coolDivisor = 4
	// hotLinger is how long a small group waits for more batches.
	hotLinger = time.Millisecond
	// coolTime is how long a log uses the journal after its groups have proved too small.
	coolTime = 200 * time.Millisecond
)

// logHeat tracks whether a log is hot or steady.
type logHeat struct {
	// queueBytes is a moving average. For a hot log it measures the bytes that follow the first batch
	// of a group, and otherwise the unacknowledged bytes that precede an append. Batches that arrive one
	// at a time count as 0 in both cases, whatever their size.
	queueBytes int
	groupBytes int // moving average of the groups, or 0 if the log is not hot
	coolUntil  task.Instant
	rate       appendRate
}

func (h *logHeat) isHot() bool { return h != nil && h.groupBytes > 0 }

func (h *logHeat) isCooling(now task.Instant) bool { return h != nil && now < h.coolUntil }

func (h *logHeat) recordQueue(bytes int) { h.queueBytes += (bytes - h.queueBytes) / queueSmoothing }

// groupCapacity returns the memory for a new group of a hot log, which fills a buffer of the disk.
func (h *logHeat) groupCapacity() int { return 1<<bits.Len(uint(h.groupBytes*3/2)) - env.BlockBytes }

// groupThreshold returns the threshold for a group of small batches.
func (la *largeAppender) groupThreshold() int {
	d := la.log.directory
	if d.acksFromPageCache() { // a lower threshold is for steady logs, and a hot log does not count as one
		return d.options.LargeAppendBytes
	}
	return d.bypassThreshold()
}

// warmUp records the queue that a small append finds, and makes the log hot if that is long on average.
func (la *largeAppender) warmUp() {
	l, d := la.log, la.log.directory
	if la.heat.isHot() || la.heat.isCooling(d.env.Loop.Now()) {
		return
	}
	want, queued := la.hotQueueBytes(), la.queuedBytes()
	isForced := d.env.Probe.Chance(simhook.BuggifyHotLog)
	if la.heat == nil {
		if queued < want && !isForced { // most logs never need the memory
			return
		}
		la.heat = new(logHeat)
	}
	h := la.heat
	h.recordQueue(min(queued, 2*la.groupThreshold())) // a single stall must not dominate the average
	// A slow log may have a queue only because a follower lags.
	isFast := l.writeback.backlogBytes >= want || la.isFastAndSteady()
	if h.queueBytes >= want && isFast || isForced {
		h.queueBytes, h.groupBytes = la.groupThreshold(), 2*la.groupThreshold()
	}
}

// hotQueueBytes returns the average queue from which the log becomes hot. While logs wait for a writer,
// their groups grow to several times the queue that they would have in the journal.
func (la *largeAppender) hotQueueBytes() int {
	d := la.log.directory
	areWritersBusy := len(d.large.queue) > d.env.Knobs.Of(simhook.KnobLargeAppendWriters)
	if areWritersBusy && !d.acksFromPageCache() {
		return la.groupThreshold() / coolDivisor
	}
	return la.groupThreshold()
}

// queuedBytes returns the size of the log's unacknowledged batches, or 0 if the journal would
// acknowledge them sooner than a group. That is so under durability=fsync while the disk is idle, and
// otherwise for a lone producer, which would only wait for the linger.
func (la *largeAppender) queuedBytes() int {
	l, d := la.log, la.log.directory
	fewest := 1
	if d.acksFromPageCache() {
		fewest = d.env.Knobs.Of(simhook.KnobHotBatches) + 1
	} else if !d.isDiskBusy() {
		return 0
	}
	highWatermark := l.offsets.HighWatermark()
	if len(l.tail) < fewest || l.tail[len(l.tail)-fewest].base < highWatermark {
		return 0
	}
	first, last := &l.tail[l.tail.search(highWatermark)], &l.tail[len(l.tail)-1]
	return max(0, int(last.position)+int(last.bytes)-int(first.position)) // negative after a roll
}

// recordGroup cools a hot log if its groups are too small on average. bytes is the size of all
// pending batches.
func (la *largeAppender) recordGroup(bytes int) {
	l, h := la.log, la.heat
	if !h.isHot() {
		return
	}
	first := &l.tail[l.tail.search(la.pending[0].base)]
	h.recordQueue(bytes - int(first.bytes))
	h.groupBytes += (bytes - h.groupBytes) / queueSmoothing
	if h.queueBytes < max(la.groupThreshold()/coolDivisor, queueSmoothing) { // rounding keeps the average above 0
		h.queueBytes, h.groupBytes, h.coolUntil = 0, 0, l.directory.env.Loop.Now().Add(coolTime)
	}
}

// linger lets the only group of a hot log grow, if it is small. A follower does not linger, because
// it fetches again only after the write.
func (la *largeAppender) linger(t *task.Task) {
	l, d, g := la.log, la.log.directory, la.pending[0]
	isSmall := len(la.pending) == 1 && g.bytes < 2*la.groupThreshold()
	until := g.startedAt.Add(hotLinger)
	if isSmall && l.isLeading && d.env.Loop.Now() < until {
		t.Sleep(until)
	}
}
