package queues

import (
	"time"

	"barnabas/sim/scenario"
)

func powerLossSetup(*scenario.Draws) scenario.Setup {
	return withLockBounds(scenario.Setup{Brokers: 1}).WithPageCache()
}

// powerLoss lets the share state survive a power loss that takes acknowledged records from the log.
// The group must receive every record that is written afterward, and no surviving one again.
func powerLoss(r *scenario.Run) {
	l := newFixture(r, "jobs", createTopic(r, "jobs", 1)[0])
	l.group.setLockDuration(r, longLock)
	for range 4 {
		s, first := l.newSession("before"), l.end()
		l.write(r, 2, 0)
		l.fetchRange(s, first, first+1, 1)
		// An unacknowledged record keeps the start offset below the loss, so the state has batches.
		leavesOne := r.OneIn(2)
		if !leavesOne {
			l.acknowledgeRange(s, first, first, accept)
		}
		l.acknowledgeRange(s, first+1, first+1, accept)
		r.Sleep(1500 * time.Millisecond) // these two become durable
		for range r.Between(2, 4) {
			at := l.end()
			l.write(r, r.Between(1, 60), 0)
			l.fetchRange(s, at, l.end()-1, 1)
			l.acknowledgeRange(s, at, l.end()-1, accept)
		}
		r.SyncJournals()
		r.LosePower()

		end := r.Offset(l.topic, 0, scenario.End, false)
		lost := int(l.end() - end)
		l.entries = l.entries[:end]
		r.Step("the log ends at %d and has lost %d records", end, lost)
		l.write(r, scenario.Pick(r, 1, lost+1, lost+5), 0)
		if r.OneIn(3) { // a leader epoch passes in which the share partition is not loaded
			r.Restart(1)
		}
		s = l.newSession("after")
		if leavesOne {
			l.fetchRange(s, first, first, 1)
			l.acknowledgeRange(s, first, first, accept)
		}
		l.fetchRange(s, end, l.end()-1, 1)
		l.acknowledgeRange(s, end, l.end()-1, accept)
		l.awaitStart(l.end())
	}
}
