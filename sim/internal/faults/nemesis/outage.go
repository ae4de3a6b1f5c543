package nemesis

import (
	"slices"
	"time"

	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/faults/outage"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

const (
	forever = time.Hour // outlasts any outage
	// slowSync is how long a sync of a permanently slow disk takes. Nothing fails over from such a
	// disk, so the dozen sequential syncs of a request must fit into its timeout.
	slowSync = 30 * time.Millisecond
)

// BeginOutage injects faults that last until EndOutage. The caller keeps their budget.
func (n *Nemesis) BeginOutage(o outage.Outage) {
	n.Outage = o
	n.Tracef("an outage begins: %v", o)
	for _, f := range o {
		n.beginPermanent(f, n.Broker(f.Node))
	}
}

func (n *Nemesis) beginPermanent(f outage.Fault, b *machine.Broker) {
	switch f.Kind {
	case outage.Paused, outage.CrashLoop: // see SustainOutage
		return
	case outage.Down:
		if b.Alive() {
			n.CountFault("P1")
			n.Kill(b, false)
		}
		return
	}
	if !b.Alive() {
		n.Start(b)
	}
	b.Node.Resume()
	h := Header{Broker: b.ID}
	partition := func(peers string, directions machine.Directions) {
		n.Force(&Partition{Header: h, For: forever, Peers: peers, Peer: f.Peer, Directions: directions})
	}
	switch f.Kind {
	case outage.FullDisk:
		b.Disk.Fill(n.Now().Add(forever), 0)
	case outage.HungDisk:
		n.CountFault("HungDisk")
		b.Disk.Hang(n.Now().Add(forever))
	case outage.SlowDisk:
		b.Disk.SlowDown(n.Now().Add(forever), int64(slowSync/max(b.Disk.Profile().Sync, time.Microsecond)))
	case outage.Isolated:
		partition(plan.FromAll, machine.BothWays)
	case outage.OnlyClients:
		partition(plan.FromBrokers, machine.BothWays)
	case outage.CannotSend:
		partition(plan.FromBrokers, machine.OnlyOut)
	case outage.CannotReceive:
		partition(plan.FromBrokers, machine.OnlyIn)
	case outage.LinkDown:
		partition(plan.FromOne, machine.BothWays)
	case outage.OneWayLink:
		partition(plan.FromOne, machine.OnlyOut)
	}
}

// SustainOutage must be called every view.PollInterval during an outage.
func (n *Nemesis) SustainOutage() {
	next := n.Now().Add(view.PollInterval)
	for _, f := range n.Outage {
		switch b := n.Broker(f.Node); {
		case f.Kind == outage.FullDisk:
			b.RecordCause(excuse.DiskFull, next)
		case f.Kind == outage.HungDisk || f.Kind == outage.SlowDisk:
			b.RecordCause(excuse.SlowDisk, next)
		case !b.Alive():
		case f.Kind == outage.Paused:
			b.Node.Pause() // repeated, because the end of an earlier pause resumes the node
			b.RecordCause(excuse.Paused, next)
		case f.Kind == outage.CrashLoop && n.Kernel.Random.OneIn(10, rng.StreamRounds, uint64(b.ID), uint64(next)):
			n.Crash(b, Restart{Down: 3 * view.PollInterval})
		}
	}
}

// EndOutage lets Heal end the permanent faults. It kills a process whose disk hangs, because the
// delayed operations cannot be recalled.
func (n *Nemesis) EndOutage() {
	for _, f := range n.Outage {
		if b := n.Broker(f.Node); f.Kind == outage.HungDisk {
			if b.Alive() {
				n.Kill(b, false)
			}
			n.Causes.End(excuse.DiskBacklog, b.Place())
		}
	}
	n.Outage, n.InOutage = nil, false
}

func (n *Nemesis) isKeptDown(b *machine.Broker) bool {
	return slices.Contains(n.Outage, outage.Fault{Kind: outage.Down, Node: b.ID})
}
