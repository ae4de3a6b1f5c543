package core

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// A node with an empty data directory must discover its cluster ID by querying the nodes in its
// config. In a new cluster all voters have empty directories. Once they have reached each other,
// the voter with the lowest node ID generates the cluster ID and the others adopt it. A node
// reveals an ID only after storing it durably, so a crash cannot split the cluster in two.
//
// controller.quorum.bootstrap.servers names nodes of an existing cluster. A node starts its own
// cluster only if all of these addresses lead back to itself.

const (
	discoveryTimeout     = time.Second // for one node's response
	discoveryBackoff     = 50 * time.Millisecond
	discoveryRedial      = 5 * time.Second  // how long connections are reused
	discoveryLogDelay    = 10 * time.Second // before logging which nodes are awaited
	discoveryLogInterval = time.Minute
)

// discoveryPeer is a node that is queried for the cluster ID.
type discoveryPeer struct {
	address string
	peer    *wire.Peer
	lastErr error
	isSelf  bool // the address is this node's own
}

// discoverClusterID returns the cluster ID for a node with an empty data directory, or "" if this
// node should generate one.
func (b *Broker) discoverClusterID(t *task.Task) (string, error) {
	s := b.options.Settings
	o := b.quorumOptions()
	if err := o.CheckBootstrap(); err != nil {
		return "", err // fail before the directory is bound to a cluster
	}
	voters := s.Voters()
	isFounder := false // this node generates the ID if no node has one
	var others []*discoveryPeer
	name := "greeting"
	add := func(address string) {
		if !slices.ContainsFunc(others, func(g *discoveryPeer) bool { return g.address == address }) {
			others = append(others, &discoveryPeer{address: address, peer: wire.NewPeer(b.controllerEnv, address, name, s.Int("socket.request.max.bytes"), b.options.WireObserver)})
		}
	}
	for i, v := range voters {
		if v.ID == b.self {
			isFounder = i == 0
		} else {
			add(v.Address)
			if isFounder { // no other node can say that this voter has no cluster ID
				others[len(others)-1].peer.ExpectNode(v.ID)
			}
		}
	}
	isNamed := len(others) < len(voters)
	switch {
	case s.IsVoter() && !isNamed && !b.joinsExistingCluster(), len(voters) == 1 && isNamed:
		return "", nil // a single-node cluster
	case b.joinsExistingCluster():
		name = b.discoveryClientID()
		for _, address := range s.List("controller.quorum.bootstrap.servers") {
			if !s.IsOwnController(address) {
				add(address)
			} else if b.controllerListenErr != nil {
				return "", b.controllerListenErr // another process may be listening there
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
		return "", errNoControllerListener // the other voters would wait for this node forever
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

// resumeDiscovery repeats the discovery if the node crashed after formatting its directory but
// before writing any metadata. Only the metadata log records whether it joined a cluster or started
// its own.
func (b *Broker) resumeDiscovery(t *task.Task) error {
	log := b.directory.Find(protocol.MetadataTopicID(), 0)
	hasBegun := log != nil && log.End() > 0
	if b.isStandalone || hasBegun || len(b.bootstrapRecords) > 0 || !b.joinsExistingCluster() {
		return nil
	}
	_, err := b.discoverClusterID(t)
	return err
}

// joinsExistingCluster reports whether this node is a controller without a static voter list, and
// so finds its cluster through the bootstrap servers.
func (b *Broker) joinsExistingCluster() bool {
	return b.options.Settings.IsVoter() && len(b.options.Settings.Voters()) == 0
}

// discoveryClientID returns the client ID by which this node recognizes its own discovery requests.
func (b *Broker) discoveryClientID() string { return "greeting-" + b.incarnation.String() }

// pollClusterID queries the other nodes until one knows the cluster ID. It returns "" if this node
// is the founder and all others are reachable without an ID, or if every address is this node's
// own.
func (b *Broker) pollClusterID(t *task.Task, others []*discoveryPeer, isFounder bool) (string, error) {
	b.startupBlocker = func() string { return noClusterMessage + describePeerErrors(others) + b.bootstrapHint(len(others)+1) }
	defer func() { b.startupBlocker = nil }()
	request := protocol.NewDescribeClusterRequest()
	request.EndpointType = endpointTypeControllers
	nextLog := b.env.Loop.Now().Add(discoveryLogDelay)
	if b.joinsExistingCluster() {
		nextLog = b.env.Loop.Now() // log at once, because the operator may have meant to start a new cluster
	}
	nextRedial := b.env.Loop.Now().Add(discoveryRedial)
	for {
		// A stale name may have led to another new node, which could be waiting in the same way.
		if now := b.env.Loop.Now(); now >= nextRedial {
			nextRedial = now.Add(discoveryRedial)
			for _, g := range others {
				g.peer.Close()
			}
		}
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
			event.BrokerDiscovering.Logf(b.env.Log, "%s", b.startupBlocker())
		}
		if err := b.backOffFor(t, discoveryBackoff); err != nil {
			return "", err
		}
	}
}

const noClusterMessage = "this node's data directory is new, and no other node has provided a cluster ID: "

func describePeerErrors(others []*discoveryPeer) (text string) {
	for i, g := range others {
		if i > 0 {
			text += "; "
		}
		if text += g.address + ": "; g.lastErr != nil {
			text += g.lastErr.Error()
		} else {
			text += "reachable, but also new"
		}
	}
	return text
}

// bootstrapHint tells the operator how a new cluster would start instead.
func (b *Broker) bootstrapHint(voters int) string {
	if b.joinsExistingCluster() {
		return " (to bootstrap a new multi-node cluster, list its voters in controller.quorum.voters; a single " +
			"broker does not need controller.quorum.bootstrap.servers)"
	}
	return fmt.Sprintf(" (a new cluster is bootstrapped once all %d voters are up)", voters)
}

const describeClusterVersion = 1
