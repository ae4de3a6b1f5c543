package nemesis

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/tier"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/plan"
)

// This file has the changes that Stretch aims at a wait.

const (
	// maxChangedPartitions bounds the partitions that are changed for a wait that names none.
	maxChangedPartitions = 8
	// requestHoldTime is how long clients hold back a request while the fault looks for a wait.
	requestHoldTime = time.Second
	// maxStretchDowntime is short, so that a run reaches many sites.
	maxStretchDowntime = 200 * time.Millisecond
)

// The keys of a change's random choices.
const (
	keyFirstPartition = iota
	keyReplica
	keyUndoes
	keyDowntime
)

// prepareChange makes clients hold back their requests until the fault has found a wait, if it needs any.
func (f *Stretch) prepareChange(n *Nemesis) {
	if f.Change != plan.StretchRelease || n.Healed || !slices.Contains(n.stretch.waiting, f) {
		return
	}
	if n.held == nil {
		f.requests = &HeldRequests{Timeout: requestHoldTime}
		f.requests.hold(n)
	}
	n.After(requestHoldTime+1, func() { f.prepareChange(n) })
}

// suitsChange reports whether the change should be aimed at the wait. Held requests are scarce, so any
// wait for a topic that they name will do.
func (f *Stretch) suitsChange(n *Nemesis, w wait, isRare bool) bool {
	switch {
	case w.isYield:
		return isRare && f.Change == plan.StretchStop
	case f.Change != plan.StretchRelease:
		return isRare
	case n.held == nil || n.held != f.requests || len(n.held.conns) == 0:
		return false
	}
	return isRare || n.stretch.holds[w.site] == 0 && f.requestsTopicOf(w)
}

// requestsTopicOf reports whether a held request names the topic that the wait is for.
func (f *Stretch) requestsTopicOf(w wait) bool {
	if len(w.subject) == 0 {
		return false
	}
	for _, t := range w.broker.Process.Image().Topics.All {
		isRequested := bytes.Contains(f.requests.bytes, []byte(t.Name)) || bytes.Contains(f.requests.bytes, t.ID[:])
		if isRequested && (bytes.Contains(w.subject, []byte("/"+t.Name+"-")) || bytes.Contains(w.subject, []byte(tier.TopicPrefix("", t.ID)))) {
			return true
		}
	}
	return false
}

func (f *Stretch) change(n *Nemesis, b *machine.Broker, subject []byte) {
	h := Header{ID: f.ID, Broker: b.ID}
	switch f.Change {
	case plan.StretchStop:
		n.Inject(&Stop{Header: h, Restart: Restart{Down: n.randomDelay(maxStretchDowntime, f, keyDowntime)}})
	case plan.StretchIsolate: // it ends first, so that the broker learns what it has missed
		n.Inject(&Partition{Header: h, Peers: plan.FromBrokers, For: f.For * 2 / 3})
	case plan.StretchDisconnect:
		n.disconnect(b)
	case plan.StretchRelease:
		if n.held == f.requests {
			f.requests.release(n)
		}
	case plan.StretchLead:
		for _, p := range f.partitions(n, b, subject) {
			f.moveLeader(n, p)
		}
	case plan.StretchReassign:
		for _, p := range f.partitions(n, b, subject) {
			f.moveReplica(n, b, p)
		}
	}
}

// partitions returns the broker's partitions that the subject of a wait names, or else any of them.
func (f *Stretch) partitions(n *Nemesis, b *machine.Broker, subject []byte) []*metadata.Partition {
	if !n.IsCluster() {
		return nil
	}
	var all, named []*metadata.Partition
	for p := range n.Partitions {
		if p.IsMoving() || !slices.Contains(p.Replicas, b.ID) && n.Plan.IsBroker(int(b.ID)) {
			continue
		}
		all = append(all, p)
		id := n.Image.Topics.At(p.Topic).ID
		names := [][]byte{fmt.Appendf(nil, "/%s-%d/", p.Topic, p.ID), []byte(tier.PartitionPrefix("", id, p.ID)), id[:]}
		if slices.ContainsFunc(names, func(name []byte) bool { return bytes.Contains(subject, name) }) {
			named = append(named, p)
		}
	}
	if len(named) > 0 {
		all = named
	}
	if len(all) <= maxChangedPartitions {
		return all
	}
	first := n.random(len(all), f, keyFirstPartition)
	return slices.Concat(all[first:], all[:first])[:maxChangedPartitions]
}

// undoesEarly reports whether the change is undone during the hold. The waiting code then finds the
// same role, but in another epoch or with another log.
func (f *Stretch) undoesEarly(n *Nemesis) bool { return n.random(3, f, keyUndoes) == 0 }

// moveLeader elects another ISR member. If the partition belongs to a coordinator, that moves too.
func (f *Stretch) moveLeader(n *Nemesis, p *metadata.Partition) {
	others := without(p.ISR, p.Leader)
	if len(others) == 0 || p.Leader == metadata.NoLeader {
		return
	}
	name, leader := partitionName(p), p.Leader
	elect := func(id int32) {
		if p := n.PartitionByName(name); p != nil && !n.Healed && !p.IsMoving() && slices.Contains(p.Replicas, id) {
			n.transferLeadership(name, append(without(p.Replicas, id), id))
		}
	}
	elect(others[n.random(len(others), f, keyReplica)])
	if f.undoesEarly(n) {
		n.After(f.For/2, func() { elect(leader) })
	}
}

// moveReplica takes the partition away from the broker, which deletes its log, and later gives it back.
func (f *Stretch) moveReplica(n *Nemesis, b *machine.Broker, p *metadata.Partition) {
	name, before, after := partitionName(p), slices.Clone(p.Replicas), without(p.Replicas, b.ID)
	spare := slices.DeleteFunc(n.DataBrokerIDs(), func(id int32) bool { return slices.Contains(before, id) })
	if len(spare) > 0 {
		after = append(after, spare[n.random(len(spare), f, keyReplica)])
	}
	if !isDrainable(p) || len(after) == 0 || !slices.Contains(before, b.ID) {
		return
	}
	n.Admin().Reassign(name, after)
	delay := f.For + time.Second
	if f.undoesEarly(n) {
		delay = f.For / 2
	}
	n.After(delay, func() {
		if !n.Healed {
			n.Admin().Reassign(name, before)
		}
	})
}

func without(ids []int32, id int32) []int32 {
	return slices.DeleteFunc(slices.Clone(ids), func(other int32) bool { return other == id })
}

// disconnect resets all connections of the broker. To the checkers, their messages are lost.
func (n *Nemesis) disconnect(b *machine.Broker) {
	n.CountFault("N2")
	until := n.Now().Add(excuse.MaxJitter) // until both ends have learned of it
	for _, host := range n.ClientHosts {
		n.Network.Reset(b.Node, host.Node)
	}
	n.Causes.Record(excuse.LostMessage, excuse.Place{Broker: b.ID, Peer: excuse.Clients}, until)
	for _, peer := range n.Brokers {
		if peer != b {
			n.Network.Reset(b.Node, peer.Node)
			n.Causes.Record(excuse.LostMessage, excuse.Place{Broker: max(b.ID, peer.ID), Peer: min(b.ID, peer.ID)}, until)
		}
	}
}
