package nemesis

import (
	"time"

	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
)

// ioPolls returns how often a crash polls for disk I/O in flight. It does not wait if it has waited for
// a state.
func (h *Header) ioPolls() int {
	if h.When != "" {
		return 0
	}
	return 50
}

// Crash kills the process during disk I/O.
type Crash struct {
	Header
	Down time.Duration
}

// Effect implements Fault.
func (f *Crash) Effect() Effect { return Effect{Harm: budget.EndsProcess, Disrupts: excuse.OtherFault} }

func (f *Crash) inject(n *Nemesis, b *machine.Broker) {
	n.crashDuringIO(b, Restart{Down: f.Down}, f.ioPolls())
}

// PowerLoss cuts the power of the machine during disk I/O.
type PowerLoss struct {
	Header
	Down     time.Duration
	IsShared bool `plan:"Flag"` // other machines lose power at the same instant, so it waits for no I/O
}

// Effect implements Fault.
func (f *PowerLoss) Effect() Effect {
	return Effect{Harm: budget.EndsProcess | budget.DropsUnsynced, Disrupts: excuse.OtherFault}
}

func (f *PowerLoss) inject(n *Nemesis, b *machine.Broker) {
	polls := f.ioPolls()
	if f.IsShared {
		polls = 0
	}
	n.crashDuringIO(b, Restart{Down: f.Down, CutsPower: true}, polls)
}

// Stop shuts the process down cleanly.
type Stop struct {
	Header
	Restart
}

// Effect implements Fault.
func (f *Stop) Effect() Effect { return Effect{Harm: budget.EndsProcess, Disrupts: excuse.OtherFault} }

func (f *Stop) inject(n *Nemesis, b *machine.Broker) { n.Stop(b, f.ID, f.Restart) }

// RollingRestart restarts the brokers one at a time, as for an upgrade. Each restart waits until all
// brokers are up.
type RollingRestart struct {
	Header
	Restart
	restarted int
}

// Effect implements Fault.
func (f *RollingRestart) Effect() Effect {
	return Effect{Harm: budget.EndsProcess, Disrupts: excuse.OtherFault}
}

func (f *RollingRestart) inject(n *Nemesis, _ *machine.Broker) {
	switch {
	case n.Healed:
		return
	case n.AnyBroker(func(b *view.Broker) bool { return !b.Up || b.Stopping }):
	case f.restarted == len(n.Brokers):
		n.Probe("brokers-rolled")
		return
	default:
		n.Stop(n.Brokers[f.restarted], f.ID, f.Restart)
		f.restarted++
	}
	n.After(100*time.Millisecond, func() { f.inject(n, nil) })
}

// Pause suspends the process. Its network and disk keep running.
type Pause struct {
	Header
	For time.Duration
}

// Effect implements Fault.
func (f *Pause) Effect() Effect {
	return Effect{Harm: budget.MayFence, Disrupts: excuse.Paused, For: f.For}
}

func (f *Pause) describe() (lane, text string) { return f.ofBroker("is paused for %v", f.For) }

func (f *Pause) inject(n *Nemesis, b *machine.Broker) {
	if !b.Alive() {
		return
	}
	n.probeDisruption(b)
	n.CountFault("P3")
	b.Node.Pause()
	n.Disrupted(b, machine.Paused, n.Now())
	b.PausedUntil = max(b.PausedUntil, n.Now().Add(f.For))
	b.IfStillRunning(f.For, func() {
		// A zombie stays paused until its replacement has registered. Otherwise it would keep the
		// broker ID, and could have the only copy of a partition when it is killed (rule O3).
		if !b.IsZombie {
			b.Node.Resume()
		}
	})
}

// ClockJump sets the error of the wall clock, which must disrupt nothing.
type ClockJump struct {
	Header
	Error time.Duration `plan:"For"`
}

// Effect implements Fault.
func (f *ClockJump) Effect() Effect { return Effect{} }

func (f *ClockJump) describe() (lane, text string) {
	return f.ofBroker("has its wall clock skewed by %v", f.Error)
}

func (f *ClockJump) inject(n *Nemesis, b *machine.Broker) {
	n.CountFault("T1")
	b.ShiftClock(f.Error)
	if l := n.checks.Ledger; l.LogAppendTime {
		l.MaxClockLag = max(l.MaxClockLag, -f.Error.Milliseconds())
	}
}

// AddressChange restarts the broker at another inter-broker address, like a rescheduled container. If
// the budget keeps the broker running, the address changes at its next restart.
type AddressChange struct {
	Header
	Down         time.Duration
	StopsCleanly bool `plan:"Flag"`
}

// Effect implements Fault.
func (f *AddressChange) Effect() Effect {
	return Effect{Harm: budget.EndsProcess, Disrupts: excuse.OtherFault, Needs: SeveralBrokers}
}

func (f *AddressChange) inject(n *Nemesis, b *machine.Broker) {
	b.AddressChanges++
	n.CountFault("Readdress")
	if f.StopsCleanly {
		n.Stop(b, f.ID, Restart{Down: f.Down})
	} else {
		n.crashDuringIO(b, Restart{Down: f.Down}, 0)
	}
}
