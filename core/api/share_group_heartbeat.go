package api

import (
	"fmt"

	"barnabas/core/group"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// errNoShareGroups is returned while share groups are disabled.
var errNoShareGroups = fmt.Errorf("%w: the cluster has share.version=0; run: barnabas cluster feature upgrade "+
	"share.version=1", protocol.ErrUnsupportedVersion)

// shareGroupHeartbeat joins, stays in or leaves a share group (KIP-932).
//
// Key 76, version 1 (flexible).
//
//   - Heartbeats that change nothing never wait for journal space.
//   - A member of a deleted group gets UNKNOWN_MEMBER_ID and rejoins. Kafka returns a fatal error
//     instead.
func (h *Handlers) shareGroupHeartbeat(r *wire.Request, m *protocol.ShareGroupHeartbeatRequest) {
	fail := func(err error) { h.reject(r, err) }

	if !h.image().HasShareGroups() {
		fail(errNoShareGroups)
		return
	}
	reply := responder[protocol.ShareGroupHeartbeatResponse](r, fail)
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
	if err := groups.CheckShareHeartbeat(m); err != nil {
		fail(err)
		return
	}
	responded := false
	shard.Read(func() { responded = groups.TryFastShareHeartbeat(m, reply) })
	if responded {
		return
	}
	from := clientOf(r)
	h.groups.decide(r, OperationRead, m.GroupId, groups.ShareHeartbeatBytes(from, m), func(g *group.Groups) {
		g.ShareHeartbeat(from, m, reply)
	}, fail)
}

func shareGroupHeartbeatResources(m *protocol.ShareGroupHeartbeatRequest, name resourceVisitor) {
	name.group(m.GroupId)
	for _, topic := range m.SubscribedTopicNames {
		name.topic(topic, protocol.UUID{})
	}
}
