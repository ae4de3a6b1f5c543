package group

import (
	"time"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// groupValueVersion is the version of GroupMetadataValue that Kafka writes.
const groupValueVersion = 3

// writeMetadata writes the group's record: its generation, members and assignments.
func (c *classicGroup) writeMetadata() {
	v := &protocol.GroupMetadataValue{
		ProtocolType: c.protocolType.Value, Generation: c.generation, Protocol: c.protocol, CurrentStateTimestamp: c.stateTimestamp,
	}
	if c.leader != "" {
		v.Leader = protocol.String(c.leader)
	}
	for _, m := range c.members.All {
		subscription, _ := m.protocolMetadata(c.protocol.Value)
		v.Members = append(v.Members, protocol.MemberMetadata{
			MemberId: m.id, GroupInstanceId: m.instanceID, ClientId: m.client.ID, ClientHost: m.client.Host,
			RebalanceTimeout: int32(m.rebalanceTimeout / time.Millisecond), SessionTimeout: int32(m.sessionTimeout / time.Millisecond),
			Subscription: subscription, Assignment: m.assignment,
		})
	}
	c.groups.appendRecord(&protocol.GroupMetadataKey{Group: c.group.id}, v, groupValueVersion)
}

// restore sets the group's state from its record. Session timers start later, in onLoaded.
func (c *classicGroup) restore(v *protocol.GroupMetadataValue) {
	c.generation, c.protocol, c.leader, c.stateTimestamp = v.Generation, v.Protocol, v.Leader.Value, v.CurrentStateTimestamp
	if mutant.On(mutant.GenerationsCountedAnew) {
		c.generation = 0
	}
	if v.ProtocolType != "" {
		c.protocolType = protocol.String(v.ProtocolType)
	}
	for i := range v.Members {
		r := &v.Members[i]
		m := &classicMember{
			id: r.MemberId, instanceID: r.GroupInstanceId, client: Client{ID: r.ClientId, Host: r.ClientHost},
			rebalanceTimeout: time.Duration(r.RebalanceTimeout) * time.Millisecond, sessionTimeout: time.Duration(r.SessionTimeout) * time.Millisecond,
			protocols:  []protocol.JoinGroupRequestProtocol{{Name: v.Protocol.Value, Metadata: cloneBytes(r.Subscription)}},
			assignment: cloneBytes(r.Assignment),
		}
		if r.RebalanceTimeout < 0 {
			m.rebalanceTimeout = m.sessionTimeout
		}
		c.members.Set(m.id, m)
		if m.instanceID.Valid {
			c.staticMembers.Set(m.instanceID.Value, m.id)
		}
	}
	if c.members.Len() > 0 {
		c.state = stateStable
	}
	c.subscribedTopics = c.computeSubscribedTopics()
	c.estimateBytes()
}

// onLoaded starts the session timers. Each member gets a full timeout to find this coordinator.
func (c *classicGroup) onLoaded() {
	for _, m := range c.members.All {
		m.heartbeats.startGeneration(c.groups.host.Now())
		c.resetSessionTimer(m, m.sessionTimeout)
	}
	if c.members.Len() > c.groups.options.Config.MaxSize {
		c.prepareRebalance()
	}
}
