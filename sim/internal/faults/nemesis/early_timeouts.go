package nemesis

import (
	"time"

	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
)

// EarlyTimeouts speeds up the monotonic clock of a process. To that process, its disk and all other nodes
// seem Factor times slower, so a timeout of seconds can expire within a procedure that takes a millisecond.
//
// It covers every timer and every comparison with a deadline, and the broker needs no annotations. Unlike
// after a pause, no timer is late, so the broker cannot tell. Its wall clock is unaffected.
type EarlyTimeouts struct {
	Header
	For    time.Duration
	Factor int64 `plan:"Number"`
}

// earlyTimeoutCauses has what the process may take the fault for, and what its clients may.
const earlyTimeoutCauses = excuse.EarlyTimeout | excuse.Paused | excuse.SlowDisk | excuse.HungWrite |
	excuse.InjectedError

// Effect implements Fault.
func (f *EarlyTimeouts) Effect() Effect { return Effect{Harm: budget.MayFence} }

func (f *EarlyTimeouts) describe() (lane, text string) {
	return f.ofBroker("has timeouts that expire %d times as fast for %v", f.Factor, f.For)
}

func (f *EarlyTimeouts) inject(n *Nemesis, b *machine.Broker) {
	if !b.Alive() {
		return
	}
	n.CountFault("EarlyTimeouts")
	for cause := excuse.Cause(1); cause <= earlyTimeoutCauses; cause <<= 1 {
		if cause&earlyTimeoutCauses != 0 {
			b.RecordCause(cause, n.Now().Add(f.For+excuse.MaxJitter)) // until the other nodes have learned of it
		}
	}
	n.Disrupted(b, machine.Paused, n.Now().Add(f.For))
	b.Node.SpeedUpClock(f.Factor, f.For)
	b.Speedups = append(b.Speedups, view.Speedup{Until: n.Now().Add(f.For), Gain: time.Duration(f.Factor-1) * f.For})
	// The two ends of an idle connection now disagree on its age, so its next request would count as
	// expired (rule T11), however much later it is sent.
	b.IfStillRunning(f.For, func() {
		for _, peer := range n.Brokers {
			n.Network.Reset(b.Node, peer.Node)
		}
	})
}
