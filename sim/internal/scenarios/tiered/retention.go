package tiered

import (
	"time"

	"barnabas/core/simhook"
	"barnabas/sim/scenario"
)

const (
	// retentionObjectBytes is the size limit of objects, which expire as a whole.
	retentionObjectBytes = 2 * segmentBytes
	// clockStep is the step by which the clocks advance. retention.ms lies between two steps, so
	// the time that a run takes decides nothing.
	clockStep = 20 * time.Minute
)

func retentionSetup(d *scenario.Draws) scenario.Setup {
	return withStore(d, withLimit(usuallyOneBroker(d), simhook.KnobObjectBytes, retentionObjectBytes)).
		With("log.retention.check.interval.ms", itoa(taskInterval.Milliseconds()), "log.initial.task.delay.ms", "0")
}

// playRetention limits a topic by size, age or both. Much of it is in both tiers, and must count
// only once toward retention.bytes, also for a new leader.
func playRetention(r *scenario.Run) {
	h := newHarness(r)
	size, age := h.Between(4, 8)*segmentBytes, (clockStep * 3 / 2).Milliseconds()
	localBytes := h.Below(size)
	h.runOneOf(func() { size = -1 }, func() { age = -1 }, func() { age = -1 }, func() {})
	p := h.createTopic("expiring",
		"retention.bytes", itoa(size), "retention.ms", itoa(age), localBytesConfig, itoa(localBytes))
	for range 6 {
		h.writeSegments(p, h.Between(1, 4))
		h.runOneOf(
			func() { h.changeLeader(p) },
			func() { h.deleteRecords(p, h.randomOffset(p.start, (p.start+p.end)/2)) },
			func() { h.advanceClocks() },
			func() { h.advanceClocks() },
		)
		h.checkRetention(p, size, age)
	}
	h.awaitDeleted(p, h.logStart(p))
}

func (h *harness) advanceClocks() {
	h.Step("advance the clocks by %v", clockStep)
	h.SetClocksAhead(clockStep)
}

// expiredEnd returns how far retention may advance the log start offset. A negative limit is none.
func (p *partition) expiredEnd(size int, age, now int64) int64 {
	end := p.start
	for _, b := range p.batchesFrom(p.start) {
		isOld, isSpare := age >= 0 && now-b.MaxTime > age, size >= 0 && p.bytesIn(b.Last+1, p.end) >= size
		if !isOld && !isSpare {
			break
		}
		end = b.Last + 1
	}
	return end
}

// checkRetention checks that the log start offset approaches the expired end, and never passes it.
// It may stay behind by the oldest object, and by one that is partly local and so has no known
// size.
func (h *harness) checkRetention(p *partition, size int, age int64) {
	expired := p.expiredEnd(size, age, h.Wall())
	h.Sleep(3 * taskInterval)
	h.Within(scenario.RecoveryTimeout, func() string {
		start := h.logStart(p)
		if start > expired || start < p.start {
			h.Wrong("log start offset of %v: got %d, want %d to %d", p, start, p.start, expired)
		}
		kept := p.bytesIn(start, expired)
		return unless(kept <= 2*retentionObjectBytes, "%v keeps %d expired bytes from offset %d", p, kept, start)
	})
	h.readToEnd(h.newConsumer(p, expired))
}
