package group

import (
	"slices"
	"time"

	"barnabas/core/ordered"
	"barnabas/core/protocol"
)

// classicState is the rebalance state of a classic group.
//
//	Empty ──join──▶ PreparingRebalance ──all joined──▶ CompletingRebalance ──leader syncs──▶ Stable
//	                      ▲                                    │                               │
//	                      └───────────── a member joins, leaves or changes ────────────────────┘
type classicState uint8

const (
	stateEmpty classicState = iota
	statePreparingRebalance
	stateCompletingRebalance
	stateStable
)

// String returns Kafka's name for the state.
func (s classicState) String() string {
	return [...]string{"Empty", "PreparingRebalance", "CompletingRebalance", "Stable"}[s]
}

// classicGroup is a group that uses the classic rebalance protocol.
type classicGroup struct {
	groups             *Groups
	group              *group
	state              classicState
	isInitialRebalance bool                // the group was empty, so the rebalance is delayed for more members
	stateTimestamp     int64               // wall-clock time of the last state change
	protocolType       protocol.NullString // for example "consumer" or "connect"
	protocol           protocol.NullString // the protocol selected for this generation
	leader             string
	generation         int32
	members            ordered.Map[string, *classicMember]
	staticMembers      ordered.Map[string, string] // group.instance.id → member ID
	pendingMembers     ordered.Map[string, *timer] // member IDs that were issued but have not joined yet
	pendingSync        ordered.Map[string, bool]   // members that have not sent SyncGroup in this generation
	joinTimer          timer                       // completes the join phase without the missing members
	syncTimer          timer                       // removes the members that have not synced
	hasNewMember       bool                        // a member joined during the initial rebalance delay
	subscribedTopics   map[string]bool             // for protocol type "consumer"; nil if unknown
	cachedTotals       *memberTotals               // nil if unknown
}

// classicMember is a member of a classic group.
type classicMember struct {
	id               string
	instanceID       protocol.NullString
	client           Client
	rebalanceTimeout time.Duration
	sessionTimeout   time.Duration
	protocols        []protocol.JoinGroupRequestProtocol
	assignment       []byte
	isNew            bool // does not know its member ID yet, so it cannot send heartbeats
	awaitingJoin     func(*protocol.JoinGroupResponse, error)
	awaitingSync     func(*protocol.SyncGroupResponse, error)
	sessionTimer     timer
	held             heldResponses
	heartbeats       heartbeatTracker
}

func newClassicGroup(s *Groups, g *group) *classicGroup {
	s.markResized(g)
	return &classicGroup{groups: s, group: g}
}

// isUnused reports whether the group has no state other than its offsets.
func (c *classicGroup) isUnused() bool {
	return c.members.Len() == 0 && c.pendingMembers.Len() == 0 && !c.protocolType.Valid
}

func (c *classicGroup) transitionTo(to classicState) {
	c.cachedTotals = nil
	c.groups.markResized(c.group)
	c.isInitialRebalance = to == statePreparingRebalance && c.state == stateEmpty
	c.state, c.stateTimestamp = to, int64(c.groups.host.Wall())
}

// protocolMetadata returns the member's metadata for a protocol, and whether it supports that
// protocol.
func (m *classicMember) protocolMetadata(name string) ([]byte, bool) {
	for i := range m.protocols {
		if m.protocols[i].Name == name {
			return m.protocols[i].Metadata, true
		}
	}
	return nil, false
}

// estimateBytes returns an upper bound on the member's size in the group's record.
func (m *classicMember) estimateBytes() int {
	n := 0
	for i := range m.protocols {
		n = max(n, len(m.protocols[i].Metadata))
	}
	return n + len(m.assignment) + len(m.id) + len(m.instanceID.Value) + len(m.client.ID) + len(m.client.Host) + memberOverheadBytes
}

// estimateBytes returns an upper bound on the size of the group's record, and includes it in
// Groups.MaxDecisionBytes.
func (c *classicGroup) estimateBytes() int {
	n := len(c.group.id) + len(c.protocolType.Value) + len(c.protocol.Value) + len(c.leader)
	n += c.totals().recordBytes
	c.groups.reserveBytes(n)
	return n
}

// supportsProtocols reports whether a member with these protocols may join: every other member must
// support one of them.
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
	return c.totals().supporters[name] == c.members.Len()
}

// selectProtocol returns the protocol with the most votes among those that all members support.
// Ties are broken by name.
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

func (c *classicGroup) addMember(m *classicMember) {
	if c.members.Len() == 0 {
		c.leader = m.id
	}
	c.members.Set(m.id, m)
	c.cachedTotals.add(m, 1)
	m.heartbeats.startGeneration(c.groups.host.Now())
	if m.instanceID.Valid {
		c.staticMembers.Set(m.instanceID.Value, m.id)
	}
	c.removePendingMember(m.id)
}

// removePendingMember stops waiting for a member that was issued an ID.
func (c *classicGroup) removePendingMember(id string) {
	c.groups.markResized(c.group)
	if a := c.pendingMembers.At(id); a != nil {
		a.stop()
		c.pendingMembers.Delete(id)
	}
}

// removeMember removes a member. The caller must respond to the member's pending requests.
func (c *classicGroup) removeMember(m *classicMember) {
	c.groups.observeRemoval(c.group, m.id)
	c.cachedTotals = nil
	c.groups.markResized(c.group)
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

// validateMember returns the member that a request identifies. Errors: UNKNOWN_MEMBER_ID;
// FENCED_INSTANCE_ID if another member now owns the group.instance.id.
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

// rebalanceTimeout returns the largest rebalance timeout of any member.
func (c *classicGroup) rebalanceTimeout() (highest time.Duration) {
	for _, m := range c.members.All {
		highest = max(highest, m.rebalanceTimeout)
	}
	return highest
}

// haveAllJoined reports whether every member has rejoined and no member is pending.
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

// stopTimers stops all timers of the group and its members.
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
