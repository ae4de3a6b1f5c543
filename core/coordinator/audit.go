package coordinator

import "barnabas/core/assert"

// Audit checks that each partition that this broker leads has one shard, and that no pending
// response is stuck. It also applies Options.Audit to the state machines.
func (c *Coordinator[M]) Audit(a *assert.Audit, isLed func(partition int32) bool) {
	for id, s := range c.shards.All {
		name := s.partition.Log.Name
		switch {
		case s.resigned || !s.partition.IsLeader() || !isLed(id):
			a.Failf("%s has a coordinator shard, but this broker is not its leader", name)
		case s.blocked.Len() > 0 && !s.awaitsSpace:
			a.Failf("%d decisions of %s are waiting for journal space, but no callback is registered", s.blocked.Len(), name)
		case a.Quiet && s.blocked.Len()+s.pendingCommits.Len() > 0:
			a.Failf("%d decisions and %d responses of %s are still pending", s.blocked.Len(), s.pendingCommits.Len(), name)
		case !s.loaded && a.Quiet:
			a.Failf("%s is still loading", name)
		}
		for _, waits := range s.pendingCommits.All {
			if !waits.timer.IsSet() {
				a.Failf("a pending response of %s has no commit timer", name)
			}
		}
		// A timer that has fired may be waiting for journal space, in which case the machine's
		// timers are out of date.
		if c.options.Audit != nil && s.loaded && s.blocked.Len() == 0 {
			c.options.Audit(s.machine, a)
		}
	}
}

// Has reports whether this broker has a shard for the partition.
func (c *Coordinator[M]) Has(partition int32) bool { return c.shards.At(partition) != nil }
