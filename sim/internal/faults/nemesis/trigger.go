package nemesis

import (
	"slices"
	"strings"
	"time"

	"barnabas/core/replica"
	"barnabas/core/simhook"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/plan"
)

// Many states of the replication protocols last for only a round trip, so faults at random times
// rarely hit them. Any fault of a plan can therefore wait for a state, a coverage probe or a log
// event (plan.Fault.When).

// awaitState makes the fault wait for its state, for at most preconditionTimeout.
func (n *Nemesis) awaitState(f Fault) {
	if f, ok := f.(*HeldRequests); ok {
		f.hold(n)
	}
	n.waiting = append(n.waiting, f)
	n.After(preconditionTimeout, func() {
		n.waiting = slices.DeleteFunc(n.waiting, func(other Fault) bool { return other == f })
	})
}

// fireWaitingFault injects the oldest fault that waits for a state that the broker is in. It runs
// at the end of a step, before the step's messages are transmitted, so a network partition holds
// them back. Other faults follow at the same instant, because a process cannot die within its step.
func (n *Nemesis) fireWaitingFault(b *machine.Broker) {
	if len(n.waiting) == 0 || n.Healed || b.IsZombie {
		return
	}
	at := slices.IndexFunc(n.waiting, func(f Fault) bool {
		h := f.header()
		switch {
		case h.Broker != 0 && h.Broker != b.ID:
			return false
		case h.When == RareProbe: // startup has procedures too
			return n.rareProbeFor(h, b) != ""
		}
		return b.Up && n.isInState(b, h.When)
	})
	if at < 0 {
		return
	}
	f, h := n.waiting[at], n.waiting[at].header()
	h.Broker, n.waiting = b.ID, slices.Delete(n.waiting, at, at+1)
	switch {
	case h.When == RareProbe:
		n.Probe("when-rare-probe")
		n.Tracef("broker %d hits the rare probe %s", b.ID, n.rareProbeFor(h, b))
	case slices.Contains(plan.States(), h.When):
		n.Probe("when-" + h.When)
	case strings.Contains(h.When, "."):
		n.Probe("when-event")
	default:
		n.Probe("when-probe")
	}
	n.Tracef("broker %d is in state %s, which fault %d waits for", b.ID, h.When, h.ID)
	if _, isPartition := f.(*Partition); isPartition {
		n.Inject(f)
		return
	}
	n.After(0, func() {
		if !n.Healed {
			n.Inject(f)
		}
	})
}

// isInState reports whether a broker that is up is in the state, or has reached it in this step.
func (n *Nemesis) isInState(b *machine.Broker, state string) bool {
	switch state {
	case plan.ISRChangePending:
		return b.Process.Replicas().HasPendingISRChanges()
	case plan.HighWatermarkBehind:
		return b.LeadsAny(func(p *replica.Partition) bool { return p.HighWatermark() < p.EpochStart() })
	case plan.Reassigning:
		return b.LeadsAny(func(p *replica.Partition) bool {
			known := b.Process.Image().Partition(p.Log.TopicID, p.Log.Partition)
			return known != nil && known.IsMoving()
		})
	case plan.TransactionDecided:
		state = simhook.ProbeTransactionEnding.String()
	case plan.VoterChangeUncommitted:
		return b.Process.Quorum().IsLeader() && b.Process.Quorum().HasUncommittedVoters()
	}
	return slices.Contains(n.states[b].reached, state)
}

// OnEvent must be called with the name of each event that a broker logs.
func (n *Nemesis) OnEvent(b *machine.Broker, name string) {
	n.states[b].reached = append(n.states[b].reached, name)
}

func (n *Nemesis) watchesProbes() bool { return len(n.waiting) > 0 || n.probeSteps != nil && !n.Healed }

// OnProbe must be called for each coverage probe that a broker hits. It fires the faults that wait
// for one.
func (n *Nemesis) OnProbe(b *machine.Broker, probe simhook.Probe) {
	state := n.states[b]
	if n.watchesProbes() {
		n.OnEvent(b, probe.String())
	}
	if f := n.crashAtProbe; f != nil && probe.String() == f.Probe && !n.Healed {
		n.crashAtProbe = nil
		n.crashLater(b, f.Delay, f.Restart, f.coverageProbe())
	}
	if f := state.failGroupLoad; f != nil && probe == simhook.ProbeGroupsLoaded {
		state.failGroupLoad = nil
		f.failReads(n, b, "")
	}
	if f := state.crashAfterTruncation; f != nil && probe == simhook.ProbeTruncatedBelowFileEnd {
		state.crashAfterTruncation = nil
		n.crashLater(b, f.crashDelay(), f.Restart, "crashed-after-cut")
	}
}

// crashLater crashes the broker's current process after the delay, and hits the probe if it does.
func (n *Nemesis) crashLater(b *machine.Broker, delay time.Duration, r Restart, probe string) {
	b.IfStillRunning(delay, func() {
		if !n.Healed {
			n.Probe(probe)
			n.Crash(b, r)
		}
	})
}
