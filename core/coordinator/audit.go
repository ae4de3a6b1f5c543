package coordinator

import "barnabas/core/assert"

// Audit looks whether each partition that is led here has one machine, whose answers will come, and audits those that say how.
func (c *Coordinator[M]) Audit(a *assert.Audit, isLed func(partition int32) bool) {
	for id, s := range c.shards.All {
		name := s.partition.Log.Name
		switch {
		case s.resigned || !s.partition.IsLeader() || !isLed(id):
			a.Failf("%s has a coordinator, and this broker does not lead it", name)
		case s.blocked.Len() > 0 && !s.awaitsSpace:
			a.Failf("%d decisions of %s wait for room, and nobody tells them when there is some", s.blocked.Len(), name)
		case a.Quiet && s.blocked.Len()+s.pendingCommits.Len() > 0:
			a.Failf("%d decisions and %d answers of %s still wait", s.blocked.Len(), s.pendingCommits.Len(), name)
		case !s.loaded && a.Quiet:
			a.Failf("%s is still being read", name)
		}
		for _, waits := range s.pendingCommits.All {
			if !waits.timer.IsSet() {
				a.Failf("an answer of %s waits, and its time does not run", name)
			}
		}
		// A timer that has fired may wait for room like a request: then the machine is ahead of its timers.
		if m, is := any(s.machine).(interface{ Audit(*assert.Audit) }); is && s.loaded && s.blocked.Len() == 0 {
			m.Audit(a)
		}
	}
}

// Has says whether the partition has a machine here.
func (c *Coordinator[M]) Has(partition int32) bool { return c.shards.At(partition) != nil }
