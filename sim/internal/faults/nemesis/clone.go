package nemesis

import (
	"time"

	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
)

// Clone starts a copy of a running broker's directory on another machine. The controller must reject
// it while the original is alive (rule S18), so it disrupts nothing. A copy may replace an original
// whose session has expired, so the copy is killed before any other fault.
type Clone struct {
	Header
	For time.Duration
}

// Effect implements Fault.
func (f *Clone) Effect() Effect { return Effect{Harm: budget.DuplicatesNode, Needs: SeveralBrokers} }

func (f *Clone) describe() (lane, text string) {
	return f.ofDisk("will be cloned, and the clone started next to the broker")
}

func (f *Clone) inject(n *Nemesis, _ *machine.Broker) {
	n.whenAllowed(f, func() budget.Reason {
		if n.ActiveController() == nil {
			return noTarget
		}
		return n.ask(budget.DuplicatesNode, n.Broker(f.Broker))
	}, func() { n.Broker(f.Broker).StartClone(f.For) })
}
