package nemesis

import (
	"errors"
	"time"

	"barnabas/core/env"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
)

// This file starts and ends processes on behalf of all faults.

// Start starts a process on the machine's current disk.
func (n *Nemesis) Start(b *machine.Broker) {
	if b.IsZombie || n.operator.holdsNodes {
		return
	}
	state := n.states[b]
	n.Causes.Count("BrokerFailed", b.HasIntactDisk() && !b.RecoverablyCorrupted)
	n.applyEnvironment(b)
	n.acceptUndeclaredCorruption(b)
	n.checks.Recovery.CheckDisk(b.Broker, b.SurvivesPowerLoss())
	n.checks.OnStart(b.Broker)
	e, o := b.Start()
	for i := range state.errors {
		state.errors[i].firedAtStart = state.errors[i].Fired
	}
	state.release = state.nextRelease
	if n.stretch != nil {
		n.interceptWaits(b, &e)
	}
	if n.MixesReleases {
		e.Network = mixedNetwork{e.Network, e.Loop, n, b}
	}
	if f := n.callSites; f != nil && f.Variant == SiteAnyError {
		e.Network = busyPortNetwork{e.Network, e.Loop, func() bool { return f.failsListen(n, b) }}
	}
	if n.PeerRequests != nil {
		e.Network = peerErrorNetwork{e.Network, e.Loop, n.PeerRequests, b}
	}
	if n.AllowsRequestFaults || targets[*RequestFault](n.Plan, b.ID) {
		o.Faults = requestFaultInjector{b.RequestFaults.Of(b.ID), n.Cluster, b}
	}
	if state.environment != nil && state.environment.foundsCluster {
		openInOtherCluster(e, o, otherClusterLogger{n.Cluster, b.ID})
	} else {
		b.Open(e, o)
	}
}

// restartAfter starts a new process after down, unless one is running by then.
func (n *Nemesis) restartAfter(b *machine.Broker, down time.Duration) {
	n.After(down, func() {
		if !b.Alive() && !n.isKeptDown(b) {
			n.Start(b)
		}
	})
}

// Kill ends the broker's process without asking the budget, and records what that destroys.
func (n *Nemesis) Kill(b *machine.Broker, cutsPower bool) {
	n.KillClone()
	if !b.HasIntactDisk() && n.IsCluster() && b.IsRepaired() && !n.HasDamagedDirectory(b.Broker) {
		n.obligations.EndCorruption(b.Broker)
	}
	n.accountForFailedSync(b)
	state := n.states[b]
	state.mayHaveLostCache = cutsPower || errors.Is(b.Failure, env.ErrIO) || state.mayHaveLostCache && !b.Up
	b.Kill(cutsPower)
	if cutsPower {
		n.obligations.LosePower(b.Broker)
		for _, i := range b.FalseSyncs {
			i.End()
		}
		b.FalseSyncs = nil
	}
	if n.HasDamagedDirectory(b.Broker) {
		n.obligations.ReleasePromises(b.Broker)
	}
}

// Crash kills the broker's process, if the budget allows it, and restarts it.
func (n *Nemesis) Crash(b *machine.Broker, r Restart) {
	switch {
	case n.CrashesWhenIdle && b.Disk.InFlight() > 0:
		n.After(50*time.Microsecond, func() { n.crashDuringIO(b, r, 0) })
	case n.vetoes("crash", n.ask(budget.EndsProcess, b)):
	case r.CutsPower && n.IsCluster() && b.HasFalseSyncs():
		n.dropFalseSyncs(b, r.Down)
	default:
		r.CutsPower = r.CutsPower && !n.vetoes("power", n.ask(budget.DropsUnsynced, b))
		n.probeDisruption(b)
		n.CountCrash(b, r.CutsPower)
		n.killAndRestart(b, r)
	}
}

// CountCrash counts and traces an imminent crash.
func (n *Nemesis) CountCrash(b *machine.Broker, cutsPower bool) {
	if cutsPower {
		n.CountFault("P2")
	} else {
		n.CountFault("P1")
	}
	n.Tracef("broker %d crashes (power loss: %t)", b.ID, cutsPower)
}

// killAndRestart is Crash without the budget. A power loss of the only broker is a blackout.
func (n *Nemesis) killAndRestart(b *machine.Broker, r Restart) {
	if r.CutsPower && !n.IsCluster() {
		n.blackOut()
	} else {
		n.Kill(b, r.CutsPower)
	}
	n.restartAfter(b, r.Down)
}

// crashDuringIO crashes the broker while disk I/O is in flight, because that finds the most bugs.
// After the given number of polls it crashes the broker anyway.
func (n *Nemesis) crashDuringIO(b *machine.Broker, r Restart, polls int) {
	switch {
	case !b.Alive() || n.Healed:
	case polls > 0 && b.Disk.InFlight() == 0 && !n.CrashesWhenIdle:
		n.After(200*time.Microsecond, func() { n.crashDuringIO(b, r, polls-1) })
	default:
		n.Crash(b, r)
	}
}

// shutdownTimeout is how long a clean shutdown may take before the process is killed, as a service
// manager would do.
const shutdownTimeout = 10 * time.Second

// Stop shuts the broker down cleanly, if the budget allows it, and restarts it. A power loss after the
// exit must lose nothing in any durability mode. id is that of the fault, or 0.
func (n *Nemesis) Stop(b *machine.Broker, id uint64, r Restart) {
	if !b.Up || !b.Alive() || n.vetoes("stop", n.ask(budget.EndsProcess, b)) {
		return
	}
	n.probeDisruption(b)
	n.shutDown(b, id, r)
}

// shutDown is Stop without the budget. The broker must be up.
func (n *Nemesis) shutDown(b *machine.Broker, id uint64, r Restart) {
	n.KillClone()
	incarnation, began := b.Node.Incarnation(), n.Now()
	hasExited := func() bool { return b.Node.Incarnation() != incarnation }
	exit := func(isClean bool) {
		if n.Healed && !isClean {
			return
		}
		n.CountFault("P5")
		if isClean {
			n.Probe("broker-stopped-cleanly")
		} else {
			n.Probe("broker-killed-stopping")
		}
		n.Kill(b, false)
		if isClean && !b.HasFalseSyncs() && r.CutsPower {
			b.Disk.PowerLost()
		}
		n.restartAfter(b, r.Down)
	}
	b.BeginStop(id, func(err error) {
		if !hasExited() {
			n.checks.CheckShutdown(b.Broker, began, err)
			exit(err == nil)
		}
	})
	n.After(shutdownTimeout, func() {
		if !hasExited() {
			n.checks.CheckShutdownTimeout(b.Broker, began)
			exit(false)
		}
	})
}

// probeDisruption must be called before a fault kills, stops, pauses or isolates the broker.
func (n *Nemesis) probeDisruption(b *machine.Broker) {
	if n.IsCluster() && n.Plan.Compound && n.budget.IsLastIntactMember(b.Broker) {
		n.Probe("last-intact-member-disrupted")
	}
	if n.Rewound != nil {
		n.Probe("disrupted-while-unverified")
	}
}
