package core

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// A node with a new folder has to learn which cluster it belongs to. It asks the nodes that its settings name. The voters of a new cluster
// all have new folders: when they have found each other, the one with the least id makes an id up, and the others learn it from there. A
// node tells an id only when its own folder has it durably, so no crash makes two of one cluster.
//
// controller.quorum.bootstrap.servers names nodes of a cluster that is there already. Only a node that finds nobody but itself behind these
// addresses has a cluster of its own.

const (
	discoveryTimeout     = time.Second // how long a node may take to answer
	discoveryBackoff     = 50 * time.Millisecond
	discoveryLogDelay    = 10 * time.Second // then the operator learns whom this node waits for
	discoveryLogInterval = time.Minute
)

// discoveryPeer is a node that is asked for the cluster's id.
type discoveryPeer struct {
	address string
	peer    *wire.Peer
	lastErr error
	isSelf  bool // the address is this node's own
}

// discoverClusterID returns the id of the cluster that a node with a new folder belongs to, or "" if it is to make one up.
func (b *Broker) discoverClusterID(t *task.Task) (string, error) {
	s := b.options.Settings
	o := b.quorumOptions()
	if err := o.CheckBootstrap(); err != nil {
		return "", err // before the folder belongs to any cluster
	}
	voters := s.Voters()
	isFounder := false // this node makes the id up, if there is none
	var others []*discoveryPeer
	name := "greeting"
	add := func(address string) {
		if !slices.ContainsFunc(others, func(g *discoveryPeer) bool { return g.address == address }) {
			others = append(others, &discoveryPeer{address: address, peer: wire.NewPeer(b.controllerEnv, address, name, s.Int("socket.request.max.bytes"))})
		}
	}
	for i, v := range voters {
		if v.ID == b.self {
			isFounder = i == 0
		} else {
			add(v.Address)
		}
	}
	isNamed := len(others) < len(voters)
	switch {
	case s.IsVoter() && !isNamed && !b.joinsExistingCluster(), len(voters) == 1 && isNamed:
		return "", nil // of its own
	case b.joinsExistingCluster():
		name = b.discoveryClientID()
		for _, address := range s.List("controller.quorum.bootstrap.servers") {
			if !s.IsOwnController(address) {
				add(address)
			} else if b.controllerListenErr != nil {
				return "", b.controllerListenErr // somebody else may be there
			}
		}
	case !s.IsVoter():
		for _, address := range s.List("controller.quorum.bootstrap.servers") {
			add(address)
		}
	}
	switch {
	case len(others) == 0:
		b.isStandalone = true
		return "", nil
	case isNamed && b.controllerListenErr != nil:
		return "", b.controllerListenErr
	case isNamed && len(b.controllerListeners) == 0:
		return "", errNoControllerListener // the others would wait for this node for ever
	}
	defer func() {
		for _, g := range others {
			g.peer.Close()
		}
	}()
	if !b.servesEarly {
		b.servesEarly = true
		b.controllerServer.Serve()
	}
	return b.pollClusterID(t, others, isFounder)
}

// resumeDiscovery decides once more whether this node joins others. A crash came between its first start's answer to that and the first
// record of the metadata, and only that would say it.
func (b *Broker) resumeDiscovery(t *task.Task) error {
	log := b.directory.Find(protocol.MetadataTopicID(), 0)
	hasBegun := log != nil && log.End() > 0
	if b.isStandalone || hasBegun || len(b.bootstrapRecords) > 0 || !b.joinsExistingCluster() {
		return nil
	}
	_, err := b.discoverClusterID(t)
	return err
}

// joinsExistingCluster says whether a node that is meant to vote is told of others, and not who votes: it belongs to a cluster that is there.
func (b *Broker) joinsExistingCluster() bool {
	return b.options.Settings.IsVoter() && len(b.options.Settings.Voters()) == 0
}

// discoveryClientID is the name by which this node recognizes a question of its own.
func (b *Broker) discoveryClientID() string { return "greeting-" + b.incarnation.String() }

// pollClusterID asks the nodes until one knows the cluster's id, or until all are there and none does, if this node founds.
func (b *Broker) pollClusterID(t *task.Task, others []*discoveryPeer, isFounder bool) (string, error) {
	b.startupBlocker = func() string { return noClusterMessage + describePeerErrors(others) + b.bootstrapHint(len(others)+1) }
	defer func() { b.startupBlocker = nil }()
	request := protocol.NewDescribeClusterRequest()
	request.EndpointType = endpointTypeControllers
	nextLog := b.env.Loop.Now().Add(discoveryLogDelay)
	if b.joinsExistingCluster() {
		nextLog = b.env.Loop.Now() // the operator may have meant to found a cluster
	}
	for {
		reached := 0
		for _, g := range others {
			if g.isSelf {
				continue
			}
			b.reachedSelf = false
			reply, err := g.peer.Send(request, describeClusterVersion, discoveryTimeout).Wait(t)
			if g.lastErr = err; err != nil {
				continue
			}
			id := reply.Message.(*protocol.DescribeClusterResponse).ClusterId
			reply.Release()
			switch {
			case b.reachedSelf:
				g.isSelf = true
			case id != "":
				return id, nil
			default:
				reached++
			}
		}
		if isFounder && reached == len(others) {
			return "", nil
		}
		if !slices.ContainsFunc(others, func(g *discoveryPeer) bool { return !g.isSelf }) {
			b.isStandalone = true
			return "", nil
		}
		if b.env.Loop.Now() >= nextLog {
			nextLog = b.env.Loop.Now().Add(discoveryLogInterval)
			b.env.Talk.Say(b.startupBlocker())
		}
		if err := b.backOffFor(t, discoveryBackoff); err != nil {
			return "", err
		}
	}
}

const noClusterMessage = "this node's folder is new, and no other node knows which cluster it belongs to: "

func describePeerErrors(others []*discoveryPeer) (text string) {
	for i, g := range others {
		if i > 0 {
			text += "; "
		}
		if text += g.address + ": "; g.lastErr != nil {
			text += g.lastErr.Error()
		} else {
			text += "reached, and new itself"
		}
	}
	return text
}

// bootstrapHint says when a new cluster begins instead.
func (b *Broker) bootstrapHint(voters int) string {
	if b.joinsExistingCluster() {
		return " (to begin a new cluster of several nodes, name those that vote in controller.quorum.voters; " +
			"a broker of its own needs no controller.quorum.bootstrap.servers)"
	}
	return fmt.Sprintf(" (a new cluster begins when all %d voters are there)", voters)
}

const describeClusterVersion = 1
