package group

import (
	"slices"
	"time"

	"barnabas/core/ordered"
	"barnabas/core/protocol"
)

// state is where a classic group stands between two generations.
//
//	Empty ──join──▶ PreparingRebalance ──all have joined──▶ CompletingRebalance ──the leader assigns──▶ Stable
//	                      ▲                                        │                                      │
//	                      └──────────── a member joins, leaves or changes ───────────────────────────────┘
type state uint8

const (
	stateEmpty state = iota
	statePreparing
	stateCompleting
	stateStable
)

// String returns Kafka's name of the state.
func (s state) String() string {
	return [...]string{"Empty", "PreparingRebalance", "CompletingRebalance", "Stable"}[s]
}

// classic is a group of the classic protocol.
type classic struct {
	groups       *Groups
	group        *group
	state        state
	initial      bool                // the rebalance began with an empty group, which waits for more members
	since        int64               // when it came to that state, in time of day
	protocolType protocol.NullString // of its members: "consumer", "connect"
	protocol     protocol.NullString // what they chose for this generation
	leader       string
	generation   int32
	members      ordered.Map[string, *member]
	static       ordered.Map[string, string] // group.instance.id → member id
	expected     ordered.Map[string, *alarm] // ids that were given out, and whose members did not join with them yet
	unsynced     ordered.Map[string, bool]   // members that have not asked for their part of this generation
	joinAlarm    alarm                       // when the next generation begins without those that did not join
	syncAlarm    alarm                       // when members that did not sync are removed
	grown        bool                        // a member came while the first rebalance waits for members
	subscribed   map[string]bool             // topics that members of protocol type "consumer" subscribe to; nil: not known
}

// member is one member of a classic group.
type member struct {
	id               string
	instance         protocol.NullString
	client           Client
	rebalanceTimeout time.Duration
	sessionTimeout   time.Duration
	protocols        []protocol.JoinGroupRequestProtocol
	assignment       []byte
	isNew            bool // it does not know its id yet, so it can't send heartbeats
	join             func(*protocol.JoinGroupResponse, error)
	sync             func(*protocol.SyncGroupResponse, error)
	session          alarm
	pulse            pulse
}

func newClassic(s *Groups, g *group) *classic { return &classic{groups: s, group: g} }

// isUnused says whether there is nothing to remember of the group but its offsets.
func (c *classic) isUnused() bool {
	return c.members.Len() == 0 && c.expected.Len() == 0 && !c.protocolType.Valid
}

// move brings the group to a state.
func (c *classic) move(to state) {
	c.initial = to == statePreparing && c.state == stateEmpty
	c.state, c.since = to, int64(c.groups.host.Wall())
}

// has says whether the member lists the protocol, and with which metadata.
func (m *member) has(name string) ([]byte, bool) {
	for i := range m.protocols {
		if m.protocols[i].Name == name {
			return m.protocols[i].Metadata, true
		}
	}
	return nil, false
}

// bytes is what the member adds to its group's record.
func (m *member) bytes() int {
	n := 0
	for i := range m.protocols {
		n = max(n, len(m.protocols[i].Metadata))
	}
	return n + len(m.assignment) + len(m.id) + len(m.instance.Value) + len(m.client.ID) + len(m.client.Host) + memberOverhead
}

// weigh returns what the group's record may take, and notes it for Groups.BytesMax.
func (c *classic) weigh() int {
	n := len(c.group.id) + len(c.protocolType.Value) + len(c.protocol.Value) + len(c.leader)
	for _, m := range c.members.All {
		n += m.bytes()
	}
	c.groups.reserve(n)
	return n
}

// supports says whether a member with these protocols fits in: one of them must suit every other member.
func (c *classic) supports(protocolType string, protocols []protocol.JoinGroupRequestProtocol) bool {
	if protocolType == "" || len(protocols) == 0 {
		return false
	}
	if c.members.Len() == 0 {
		return true
	}
	return c.protocolType.Value == protocolType && slices.ContainsFunc(protocols, func(p protocol.JoinGroupRequestProtocol) bool {
		return c.suitsAll(p.Name)
	})
}

func (c *classic) suitsAll(name string) bool {
	for _, m := range c.members.All {
		if _, ok := m.has(name); !ok {
			return false
		}
	}
	return true
}

// choose returns the protocol that most members prefer among those that suit all. Of several it is the first by name.
func (c *classic) choose() string {
	var votes ordered.Map[string, int]
	for _, m := range c.members.All {
		for i := range m.protocols {
			if name := m.protocols[i].Name; c.suitsAll(name) {
				votes.Set(name, votes.At(name)+1)
				break
			}
		}
	}
	chosen, most := "", 0
	for name, n := range votes.All {
		if n > most {
			chosen, most = name, n
		}
	}
	return chosen
}

// add makes a member part of the group.
func (c *classic) add(m *member) {
	if c.members.Len() == 0 {
		c.leader = m.id
	}
	c.members.Set(m.id, m)
	m.pulse.begin(c.groups.host.Now())
	if m.instance.Valid {
		c.static.Set(m.instance.Value, m.id)
	}
	c.forget(m.id)
}

// forget ends the wait for a member that was given an id.
func (c *classic) forget(id string) {
	if a := c.expected.At(id); a != nil {
		a.stop()
		c.expected.Delete(id)
	}
}

// remove takes a member out. What it waits for is answered by the caller.
func (c *classic) remove(m *member) {
	m.session.stop()
	c.members.Delete(m.id)
	c.unsynced.Delete(m.id)
	if m.instance.Valid && c.static.At(m.instance.Value) == m.id {
		c.static.Delete(m.instance.Value)
	}
	if c.leader == m.id {
		c.leader = ""
		if keys := c.members.Keys(); len(keys) > 0 {
			c.leader = keys[0]
		}
	}
}

// check says whether a request may speak for the member. Errors: UNKNOWN_MEMBER_ID; FENCED_INSTANCE_ID when the member's
// group.instance.id belongs to another process by now.
func (c *classic) check(id string, instance protocol.NullString) (*member, error) {
	if instance.Valid {
		switch at, known := c.static.Get(instance.Value); {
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
func (c *classic) rebalanceTimeout() (most time.Duration) {
	for _, m := range c.members.All {
		most = max(most, m.rebalanceTimeout)
	}
	return most
}

// isReady says whether every member has joined again, and every id that was given out has come back.
func (c *classic) isReady() bool {
	if c.expected.Len() > 0 {
		return false
	}
	for _, m := range c.members.All {
		if m.join == nil {
			return false
		}
	}
	return true
}

// stop ends everything that a classic group waits for.
func (c *classic) stop() {
	c.joinAlarm.stop()
	c.syncAlarm.stop()
	for _, a := range c.expected.All {
		a.stop()
	}
	for _, m := range c.members.All {
		m.session.stop()
	}
}
