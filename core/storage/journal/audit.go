package journal

import "barnabas/core/assert"

// Audit recounts the journal's memory and checks that every write will be synced.
func (j *Journal) Audit(a *assert.Audit) {
	bytes, cold, pins := 0, 0, 0
	for _, c := range j.arena.chunks {
		bytes += len(c.memory)
		if c.cold {
			cold += len(c.memory)
		}
		if pins += c.pins; c.pins < 0 {
			a.Failf("memory of the journal is used by %d", c.pins)
		}
	}
	if bytes != j.arena.bytes || cold != j.arena.coldBytes {
		a.Failf("the journal has %d bytes of memory, %d of them read back, and counts %d and %d", bytes, cold,
			j.arena.bytes, j.arena.coldBytes)
	}
	commits := j.commits.queue.Len() + j.commits.inFlight.Len()
	if j.commits.open != nil {
		commits++
	}
	if a.Quiet && pins > commits {
		a.Failf("memory of the journal is lent %d times, and %d commits are on their way", pins, commits)
	}
	if len(j.syncer.dirty) > 0 && !j.syncer.running && j.syncer.timer == nil {
		a.Failf("%d segments have bytes that nobody syncs", len(j.syncer.dirty))
	}
	for _, w := range j.syncer.waiters {
		if w.sequence <= j.marks.Durable {
			a.Failf("somebody waits until commit %d is durable, and %d is", w.sequence, j.marks.Durable)
		}
	}
}
