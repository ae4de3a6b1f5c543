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
			a.Failf("a journal chunk still has %d pins", c.pins)
		}
	}
	if bytes != j.arena.bytes || cold != j.arena.coldBytes {
		a.Failf("the journal arena holds %d bytes (%d cold), but its counters are %d and %d", bytes, cold,
			j.arena.bytes, j.arena.coldBytes)
	}
	commits := j.commits.queue.Len() + j.commits.inFlight.Len()
	if j.commits.open != nil {
		commits++
	}
	if a.Quiet && pins > commits {
		a.Failf("the journal arena has %d pins, but %d commits are in progress", pins, commits)
	}
	if len(j.syncer.dirty) > 0 && !j.syncer.running && j.syncer.timer == nil {
		a.Failf("%d journal segments have unsynced writes, but no sync is scheduled", len(j.syncer.dirty))
	}
	for _, w := range j.syncer.waiters {
		if w.sequence <= j.marks.Durable {
			a.Failf("a waiter is blocked until commit %d is durable, and the durable mark is %d", w.sequence, j.marks.Durable)
		}
	}
}
