package nemesis

import (
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
)

// Under durability=replicated, a failed sync may drop acknowledged records from the page cache, and
// ends the process. For a single broker that is a Blackout. In a cluster it is like a Remount, which
// must lose nothing. A disk error fires long after its injection, so the budget decides only then.

// allowsDiskFailure implements simdisk.Machine.AllowsFailure.
func (n *Nemesis) allowsDiskFailure(b *machine.Broker, mayDropWrites bool) bool {
	if b.IsZombie {
		return true
	}
	var harm budget.Harm
	state := n.states[b]
	if !n.IsRewound(b.Broker) {
		harm |= budget.EndsProcess
	}
	isNewLoss := mayDropWrites && !state.hasFailedSync
	if isNewLoss {
		harm |= budget.FailsSync
	}
	if n.vetoes("fail", n.ask(harm, b)) {
		for _, e := range state.errors {
			e.End()
		}
		return false
	}
	if isNewLoss {
		state.hasFailedSync = true
		n.Probe("replicated-sync-failed")
		if n.IsCluster() {
			n.obligations.Rewind(b.Broker)
		}
	}
	return true
}

// accountForFailedSync must be called before a process ends.
func (n *Nemesis) accountForFailedSync(b *machine.Broker) {
	switch {
	case !n.states[b].hasFailedSync:
	case n.IsCluster():
		n.obligations.ReleasePromises(b.Broker, view.MetadataKey) // the metadata log is always synced
	default:
		n.UnsyncedLost()
	}
	n.states[b].hasFailedSync = false
}
