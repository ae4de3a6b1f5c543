package nemesis

import (
	"cmp"
	"slices"
	"time"

	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
)

// RackPowerLoss cuts the power of several machines at once: the broker's, and those with the next node
// IDs. They restart within Down. No record may be lost even under durability=replicated, because the
// budget leaves each partition an ISR member outside the rack.
type RackPowerLoss struct {
	Header
	Down  time.Duration
	Nodes int `plan:"Number"`
}

// Effect implements Fault.
func (f *RackPowerLoss) Effect() Effect {
	return Effect{Harm: budget.EndsProcess | budget.DropsUnsynced, Needs: SeveralBrokers}
}

func (f *RackPowerLoss) inject(n *Nemesis, _ *machine.Broker) {
	rack := slices.Repeat(n.BrokerIDs(), 2)[f.Broker-1:][:min(f.Nodes, len(n.Brokers))]
	n.whenAllowed(f, func() (reason budget.Reason) {
		for _, id := range rack {
			if !n.Broker(id).Alive() {
				return noTarget
			}
			reason = cmp.Or(reason, n.budget.Check(budget.Effect{Harm: f.Effect().Harm, Broker: n.State.Broker(id), Together: rack}))
		}
		return reason
	}, func() {
		for _, id := range rack {
			n.CountCrash(n.Broker(id), true)
			n.killAndRestart(n.Broker(id), Restart{Down: n.randomDelay(f.Down, f, uint64(id)), CutsPower: true})
		}
	})
}
