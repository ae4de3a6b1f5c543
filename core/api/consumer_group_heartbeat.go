package api

import (
	"fmt"

	"barnabas/core/group"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// errNoConsumerProtocol is returned while the consumer protocol (KIP-848) is disabled.
var errNoConsumerProtocol = fmt.Errorf("%w: the cluster has group.version=0", protocol.ErrUnsupportedVersion)

// consumerGroupHeartbeat joins, stays in or leaves a consumer-protocol group (KIP-848).
//
// Key 68, versions 0–1.
//
//   - If group.version is 0, the request fails with UNSUPPORTED_VERSION.
//   - Heartbeats that change nothing never wait for journal space.
//   - Regular expressions are resolved against the topic names before the group's state is
//     accessed. A member is assigned only the matching topics that it may describe.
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
		from.CanDescribe, from.ACLVersion = func(topic string) bool { return h.isAllowed(r, OperationDescribe, ResourceTopic, topic) }, h.image().Auxiliary.RulesVersion
	}
	shard.Read(func() { responded = groups.TryFastConsumerHeartbeat(from, m, reply) })
	if responded {
		return
	}
	groups.ResolveRegexes(m, func() {
		// The coordinator may have changed during regex resolution, so look the group up again.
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
