package excuse

import (
	"cmp"
	"slices"

	"barnabas/core/task"
)

// Node is the role of a node in the metadata quorum.
type Node struct {
	IsVoter      bool
	IsController bool // it is the active controller
	HasContact   bool // it follows the active controller, and its metadata is not overdue
	CannotVote   bool // a fault has left it without metadata (rule S22), or with some that no running node can repair
}

// node is the history of a node.
type node struct {
	voter, controller, outOfContact, fenced, unfenced state
	lostContactAt                                     task.Instant // when it last lost contact
	session                                           session
	withoutController                                 streak // in which its requests to the controller were blocked
	cannotVote                                        bool
}

func (m *Availability) node(id int32) *node {
	for int(id) >= len(m.nodes) {
		m.nodes = append(m.nodes, node{})
	}
	return &m.nodes[id]
}

// SetNode records the current role of a node.
func (m *Availability) SetNode(id int32, is Node) {
	n, now := m.node(id), m.now()
	n.voter.set(is.IsVoter, now)
	n.controller.set(is.IsController, now)
	if !is.HasContact && !n.outOfContact.holds() {
		n.lostContactAt = now
	}
	n.outOfContact.set(!is.HasContact, now)
	n.cannotVote = is.CannotVote
}

// SetFenced records whether a node is fenced or unregistered in the committed metadata.
func (m *Availability) SetFenced(id int32, isFenced bool) {
	m.node(id).fenced.set(isFenced, m.now())
	m.node(id).unfenced.set(!isFenced, m.now())
}

// WasFenced reports whether a broker of a cluster was fenced at any time since the given one.
func (m *Availability) WasFenced(id int32, since task.Instant) bool {
	return task.Instant(m.node(id).fenced) >= since
}

// Controller says whether the controller had to serve the broker's own requests since sentAt.
func (m *Availability) Controller(broker int32, sentAt task.Instant) Blocker {
	return cmp.Or(m.pathToController(machine|messagesOrDial, sentAt, broker), m.lostContact(sentAt, broker))
}

// Forwarding says whether the controller had to serve a client's request that the broker received at
// sentAt. A node is Down until it is ready, but it forwards and decides requests as soon as it has
// joined the quorum. Before that, there is no contact with the controller.
func (m *Availability) Forwarding(broker int32, sentAt task.Instant) Blocker {
	return cmp.Or(m.pathToController((machine|messagesOrDial)&^Down, sentAt, broker), m.lostContact(sentAt, broker))
}

// pathToController returns a fault of the broker, the active controller or the link between them.
func (m *Availability) pathToController(causes Cause, since task.Instant, broker int32) Blocker {
	return m.faultAmong(causes, since, func(id int32) bool { return id == broker || m.node(id).controller.heldSince(since) })
}

// lostContact returns the fault that explains why one of the brokers was without a controller or
// current metadata. Decisions about them may then commit long after the fault that prompted them.
// A loss of contact that no fault explains blocks nothing.
func (m *Availability) lostContact(since task.Instant, brokers ...int32) Blocker {
	if !slices.ContainsFunc(brokers, func(id int32) bool { return m.node(id).outOfContact.heldSince(since) }) {
		return Blocker{}
	}
	since = since.Add(-m.RecoveryTime())
	return m.faultAmong(anyFault|VoterChange, since, func(id int32) bool {
		return slices.Contains(brokers, id) || m.node(id).voter.heldSince(since)
	})
}

// CanElectWithout reports whether a majority of the voters can vote while a node is unreachable.
func (m *Availability) CanElectWithout(absent int32) bool {
	voters, voting := 0, 0
	for id, n := range m.nodes {
		if !n.voter.holds() {
			continue
		}
		voters++
		if int32(id) != absent && !n.cannotVote {
			voting++
		}
	}
	return voting > voters/2
}
