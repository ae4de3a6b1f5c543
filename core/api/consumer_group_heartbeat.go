package api

import (
	"fmt"

	"barnabas/core/group"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// errNoConsumerProtocol refuses members of a protocol that the cluster has given up.
var errNoConsumerProtocol = fmt.Errorf("%w: the cluster has group.version=0", protocol.ErrUnsupportedVersion)

// consumerGroupHeartbeat has a client join a group of the new protocol (KIP-848), go on in it, or leave it.
//
// Key 68, versions 0–1.
//
//   - Without the feature group.version the protocol is UNSUPPORTED_VERSION.
//   - Heartbeats that change nothing never wait for room in the journal.
//   - Regular expressions are matched with the topics' names before the group's state is looked at. Each member gets those that it may describe.
func (h *Handlers) consumerGroupHeartbeat(r *wire.Request, m *protocol.ConsumerGroupHeartbeatRequest) {
	fail := func(err error) { h.reject(r, err) }

	if !h.image().HasConsumerProtocol() {
		fail(errNoConsumerProtocol)
		return
	}
	reply := responder[protocol.ConsumerGroupHeartbeatResponse](r, fail)
	shard, err := h.groups.shardOf(r, OperationRead, m.GroupId)
	if err != nil {
		fail(err)
		return
	}
	for _, name := range m.SubscribedTopicNames {
		if err := h.check(r, OperationDescribe, ResourceTopic, name); err != nil {
			fail(err)
			return
		}
	}
	groups := shard.Machine()
	if err := groups.CheckConsumerHeartbeat(r.Header.RequestApiVersion, m); err != nil {
		fail(err)
		return
	}
	from, responded := clientOf(r), false
	if h.Authorizer != nil {
		from.CanDescribe, from.ACLVersion = func(topic string) bool { return h.isAllowed(r, OperationDescribe, ResourceTopic, topic) }, h.image().Kept.RulesVersion
	}
	shard.Read(func() { responded = groups.TryFastConsumerHeartbeat(from, m, reply) })
	if responded {
		return
	}
	groups.ResolveRegexes(m, func() {
		// Another leader epoch may have begun meanwhile, so the group is looked up again.
		shard, err := h.groups.shardOf(r, OperationRead, m.GroupId)
		if err != nil {
			fail(err)
			return
		}
		h.groups.decide(r, OperationRead, m.GroupId, shard.Machine().ConsumerHeartbeatBytes(from, m), func(g *group.Groups) {
			g.ConsumerHeartbeat(from, m, reply)
		}, fail)
	})
}

func consumerGroupHeartbeatResources(m *protocol.ConsumerGroupHeartbeatRequest, name resourceVisitor) {
	name.group(m.GroupId)
	for _, topic := range m.SubscribedTopicNames {
		name.topic(topic, protocol.UUID{})
	}
}
