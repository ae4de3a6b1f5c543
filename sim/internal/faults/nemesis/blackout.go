package nemesis

import (
	"slices"
	"time"

	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
)

// Blackout cuts the power of all machines at once. They restart within Down.
//
// Under durability=replicated it may lose acknowledged records, as does a power loss of the only
// broker. The guarantee is lowered by exactly what docs/CLAIMS.md allows (rule O3). Each partition
// must keep the records that every replica that may be elected has synced, according to the ledger's
// own parser. The checkers treat later records as if their outcome were unknown, and no broker is
// exempt from any check.
type Blackout struct {
	Header
	Down time.Duration
}

// Effect implements Fault.
func (f *Blackout) Effect() Effect {
	return Effect{Harm: budget.DropsAllUnsynced, Disrupts: excuse.OtherFault}
}

func (f *Blackout) inject(n *Nemesis, _ *machine.Broker) {
	n.whenAllowed(f, func() budget.Reason { return n.ask(budget.DropsAllUnsynced, nil) }, func() {
		for _, b := range n.Brokers {
			if b.Alive() { // the others have a restart scheduled
				n.CountFault("P2")
				n.restartAfter(b, n.randomDelay(f.Down, f, uint64(b.ID)))
			}
		}
		n.blackOut()
	})
}

func (n *Nemesis) blackOut() {
	n.Tracef("all machines lose power")
	if n.IsReplicated() {
		n.UnsyncedLost()
	}
	for _, b := range slices.Concat(n.Brokers, n.Zombies) {
		if b.Alive() {
			n.Kill(b, true)
			n.obligations.SharePowerLoss(b.Broker)
		} else {
			b.Disk.PowerLost()
		}
	}
}
