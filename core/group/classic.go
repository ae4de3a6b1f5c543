package group

import (
	"slices"
	"time"

	"barnabas/core/ordered"
	"barnabas/core/protocol"
)

// classicState is where a classic group stands between two generations.
//
//	Empty ──join──▶ PreparingRebalance ──all have joined──▶ CompletingRebalance ──the leader assigns──▶ Stable
//	                      ▲                                        │                                      │
//	                      └──────────── a member joins, leaves or changes ───────────────────────────────┘
type classicState uint8

const (
	stateEmpty classicState = iota
	statePreparingRebalance
	stateCompletingRebalance
	stateStable
)

// String returns Kafka's name of the state.
func (s classicState) String() string {
	return [...]string{"Empty", "PreparingRebalance", "CompletingRebalance", "Stable"}[s]
}

// classicGroup is a group of the classic protocol.
type classicGroup struct {
	groups             *Groups
	group              *group
	state              classicState
	isInitialRebalance bool                // the rebalance began with an empty group, which waits for more members
	stateTimestamp     int64               // when it came to that state, in time of day
	protocolType       protocol.NullString // of its members: "consumer", "connect"
	protocol           protocol.NullString // what they chose for this generation
	leader             string
	generation         int32
	members            ordered.Map[string, *classicMember]
	staticMembers      ordered.Map[string, string] // group.instance.id → member id
	pendingMembers     ordered.Map[string, *timer] // ids that were given out, and whose members did not join with them yet
	pendingSync        ordered.Map[string, bool]   // members that have not asked for their part of this generation
	joinTimer          timer                       // when the next generation begins without those that did not join
	syncTimer          timer                       // when members that did not sync are removed
	hasNewMember       bool                        // a member came while the first rebalance waits for members
	subscribedTopics   map[string]bool             // topics that members of protocol type "consumer" subscribe to; nil: not known
}

// classicMember is one member of a classic group.
type classicMember struct {
	id               string
	instanceID       protocol.NullString
	client           Client
	rebalanceTimeout time.Duration
	sessionTimeout   time.Duration
	protocols        []protocol.JoinGroupRequestProtocol
	assignment       []byte
	isNew            bool // it does not know its id yet, so it can't send heartbeats
	awaitingJoin     func(*protocol.JoinGroupResponse, error)
	awaitingSync     func(*protocol.SyncGroupResponse, error)
	sessionTimer     timer
	heartbeats       heartbeatTracker
}

func newClassicGroup(s *Groups, g *group) *classicGroup { return &classicGroup{groups: s, group: g} }

// isUnused says whether there is nothing to remember of the group but its offsets.
func (c *classicGroup) isUnused() bool {
	return c.members.Len() == 0 && c.pendingMembers.Len() == 0 && !c.protocolType.Valid
}

// transitionTo brings the group to a state.
func (c *classicGroup) transitionTo(to classicState) {
	c.isInitialRebalance = to == statePreparingRebalance && c.state == stateEmpty
	c.state, c.stateTimestamp = to, int64(c.groups.host.Wall())
}

// protocolMetadata says whether the member lists the protocol, and with which metadata.
func (m *classicMember) protocolMetadata(name string) ([]byte, bool) {
	for i := range m.protocols {
		if m.protocols[i].Name == name {
			return m.protocols[i].Metadata, true
		}
	}
	return nil, false
}

// estimateBytes is what the member adds to its group's record.
func (m *classicMember) estimateBytes() int {
	n := 0
	for i := range m.protocols {
		n = max(n, len(m.protocols[i].Metadata))
	}
	return n + len(m.assignment) + len(m.id) + len(m.instanceID.Value) + len(m.client.ID) + len(m.client.Host) + memberOverheadBytes
}

// estimateBytes returns what the group's record may take, and notes it for Groups.BytesMax.
func (c *classicGroup) estimateBytes() int {
	n := len(c.group.id) + len(c.protocolType.Value) + len(c.protocol.Value) + len(c.leader)
	for _, m := range c.members.All {
		n += m.estimateBytes()
	}
	c.groups.reserveBytes(n)
	return n
}

// supportsProtocols says whether a member with these protocols fits in: one of them must suit every other member.
func (c *classicGroup) supportsProtocols(protocolType string, protocols []protocol.JoinGroupRequestProtocol) bool {
	if protocolType == "" || len(protocols) == 0 {
		return false
	}
	if c.members.Len() == 0 {
		return true
	}
	return c.protocolType.Value == protocolType && slices.ContainsFunc(protocols, func(p protocol.JoinGroupRequestProtocol) bool {
		return c.isSupportedByAll(p.Name)
	})
}

func (c *classicGroup) isSupportedByAll(name string) bool {
	for _, m := range c.members.All {
		if _, ok := m.protocolMetadata(name); !ok {
			return false
		}
	}
	return true
}

// selectProtocol returns the protocol that most members prefer among those that suit all. Of several it is the first by name.
func (c *classicGroup) selectProtocol() string {
	var votes ordered.Map[string, int]
	for _, m := range c.members.All {
		for i := range m.protocols {
			if name := m.protocols[i].Name; c.isSupportedByAll(name) {
				votes.Set(name, votes.At(name)+1)
				break
			}
		}
	}
	chosen, highest := "", 0
	for name, n := range votes.All {
		if n > highest {
			chosen, highest = name, n
		}
	}
	return chosen
}

// addMember makes a member part of the group.
func (c *classicGroup) addMember(m *classicMember) {
	if c.members.Len() == 0 {
		c.leader = m.id
	}
	c.members.Set(m.id, m)
	m.heartbeats.startGeneration(c.groups.host.Now())
	if m.instanceID.Valid {
		c.staticMembers.Set(m.instanceID.Value, m.id)
	}
	c.removePendingMember(m.id)
}

// removePendingMember ends the wait for a member that was given an id.
func (c *classicGroup) removePendingMember(id string) {
	if a := c.pendingMembers.At(id); a != nil {
		a.stop()
		c.pendingMembers.Delete(id)
	}
}

// removeMember takes a member out. What it waits for is answered by the caller.
func (c *classicGroup) removeMember(m *classicMember) {
	m.sessionTimer.stop()
	c.members.Delete(m.id)
	c.pendingSync.Delete(m.id)
	if m.instanceID.Valid && c.staticMembers.At(m.instanceID.Value) == m.id {
		c.staticMembers.Delete(m.instanceID.Value)
	}
	if c.leader == m.id {
		c.leader = ""
		if keys := c.members.Keys(); len(keys) > 0 {
			c.leader = keys[0]
		}
	}
}

// validateMember says whether a request may speak for the member. Errors: UNKNOWN_MEMBER_ID; FENCED_INSTANCE_ID when the member's
// group.instance.id belongs to another process by now.
func (c *classicGroup) validateMember(id string, instanceID protocol.NullString) (*classicMember, error) {
	if instanceID.Valid {
		switch at, known := c.staticMembers.Get(instanceID.Value); {
		case !known:
			return nil, protocol.ErrUnknownMemberId
		case at != id:
			return nil, protocol.ErrFencedInstanceId
		}
	}
	m := c.members.At(id)
	if m == nil {
		return nil, protocol.ErrUnknownMemberId
	}
	return m, nil
}

// rebalanceTimeout is that of the most patient member.
func (c *classicGroup) rebalanceTimeout() (highest time.Duration) {
	for _, m := range c.members.All {
		highest = max(highest, m.rebalanceTimeout)
	}
	return highest
}

// haveAllJoined says whether every member has joined again, and every id that was given out has come back.
func (c *classicGroup) haveAllJoined() bool {
	if c.pendingMembers.Len() > 0 {
		return false
	}
	for _, m := range c.members.All {
		if m.awaitingJoin == nil {
			return false
		}
	}
	return true
}

// stopTimers ends everything that a classic group waits for.
func (c *classicGroup) stopTimers() {
	c.joinTimer.stop()
	c.syncTimer.stop()
	for _, a := range c.pendingMembers.All {
		a.stop()
	}
	for _, m := range c.members.All {
		m.sessionTimer.stop()
	}
}
