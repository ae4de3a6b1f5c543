package nemesis

import (
	"slices"
	"time"

	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/kernel"
	"barnabas/sim/plan"
)

// Partition separates the broker from other nodes.
type Partition struct {
	Header
	For        time.Duration
	Peers      string             `plan:"Subkind"` // such as plan.FromBrokers
	Directions machine.Directions `plan:"Number"`
	Peer       int32              `plan:"-"` // for plan.FromOne; 0 chooses one at random
}

// Effect implements Fault.
func (f *Partition) Effect() Effect {
	return Effect{Harm: budget.MayFence, Disrupts: excuse.OtherFault, For: f.For}
}

func (f *Partition) describe() (lane, text string) {
	return f.ofBroker("is partitioned (peers: %s) for %v", f.Peers, f.For)
}

func (f *Partition) inject(n *Nemesis, b *machine.Broker) {
	peers := f.choosePeers(n, b)
	if len(peers) == 0 {
		return
	}
	n.probeDisruption(b)
	n.Tracef("broker %d is partitioned (peers: %s) for %v", b.ID, f.Peers, f.For)
	b.Partition(peers, f.Directions, f.For)
}

func (f *Partition) choosePeers(n *Nemesis, b *machine.Broker) (peers []*kernel.Node) {
	for _, other := range n.Brokers {
		switch {
		case other == b, f.Peers == plan.FromClients:
		case f.Peers == plan.FromController && other != n.ActiveController():
		case f.Peer == 0 || f.Peer == other.ID:
			peers = append(peers, other.Node)
		}
	}
	if f.Peers == plan.FromOne && len(peers) > 0 {
		return peers[n.random(len(peers), f, 0):][:1]
	}
	if f.Peers == plan.FromClients || f.Peers == plan.FromAll {
		for _, host := range n.ClientHosts {
			peers = append(peers, host.Node)
		}
	}
	return peers
}

// StaleName kills the broker, and makes its name lead the other nodes to a third one, or to
// themselves. That happens when a container's address is reused before DNS is updated.
type StaleName struct {
	Header
	Down, For time.Duration
}

// Effect implements Fault.
func (f *StaleName) Effect() Effect {
	return Effect{Harm: budget.MayFence | budget.EndsProcess, Disrupts: excuse.OtherFault, For: f.For, Needs: SeveralBrokers}
}

func (f *StaleName) describe() (lane, text string) {
	return f.ofBroker("has a name that leads to another node for %v", f.For)
}

func (f *StaleName) inject(n *Nemesis, b *machine.Broker) {
	others := slices.DeleteFunc(slices.Clone(n.Brokers), func(other *machine.Broker) bool { return other == b })
	instead := others[n.random(len(others), f, 0)]
	n.Tracef("the name of broker %d leads to broker %d for %v", b.ID, instead.ID, f.For)
	b.RedirectName(instead, f.For)
	n.crashDuringIO(b, Restart{Down: f.Down}, 0)
}

// Disconnect is a client that sends fetches, reads no response, and disconnects. The check of leaks
// finds the memory that the broker fails to release.
type Disconnect struct {
	Header
	Requests int           `plan:"Number"`
	Delay    time.Duration `plan:"For"` // between the requests and the disconnect
}

// Effect implements Fault.
func (f *Disconnect) Effect() Effect { return Effect{Disrupts: excuse.OtherFault, For: f.Delay} }

func (f *Disconnect) inject(n *Nemesis, b *machine.Broker) {
	if !b.Up || !n.Plan.IsBroker(int(b.ID)) {
		return
	}
	var partitions []ledger.Partition
	for _, topic := range n.Plan.Topics {
		for index := range planinfo.PartitionsPerTopic(n.Plan) {
			partitions = append(partitions, ledger.Partition{Topic: topic, Index: index})
		}
	}
	n.CountFault("Disconnect")
	n.Helper(machine.StalledClientID, 0).FetchAndDisconnect(b.Address, partitions, f.Requests, f.Delay)
}
