package api

import (
	"fmt"

	"barnabas/core/group"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// errNoShareGroups refuses requests about share groups in a cluster that does without them.
var errNoShareGroups = fmt.Errorf("%w: the cluster has share.version=0; raise it: barnabas cluster feature upgrade share.version=1", protocol.ErrUnsupportedVersion)

// shareGroupHeartbeat has a client join a share group (KIP-932), go on in it, or leave it.
//
// Key 76, version 1 (flexible).
//
//   - Heartbeats that change nothing never wait for room in the journal.
//   - A member of a group that is gone is UNKNOWN_MEMBER_ID, and joins again. With Kafka it gives up.
func (h *Handlers) shareGroupHeartbeat(r *wire.Request, m *protocol.ShareGroupHeartbeatRequest) {
	fail := func(err error) { h.refuse(r, err) }

	if !h.image().HasShareGroups() {
		fail(errNoShareGroups)
		return
	}
	reply := replied[protocol.ShareGroupHeartbeatResponse](r, fail)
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
	answered := false
	shard.Look(func() { answered = groups.KeepShareAlive(m, reply) })
	if answered {
		return
	}
	from := clientOf(r)
	h.groups.decide(r, OperationRead, m.GroupId, groups.ShareHeartbeatBytes(from, m), func(g *group.Groups) {
		g.ShareHeartbeat(from, m, reply)
	}, fail)
}

// shareGroupDescribe shows share groups and their members.
//
// Key 77, version 1 (flexible).
func (h *Handlers) shareGroupDescribe(r *wire.Request, m *protocol.ShareGroupDescribeRequest) {
	d := describing[protocol.ShareGroupDescribeDescribedGroup]{
		groups: m.GroupIds, describe: (*group.Groups).DescribeShare, refused: refusedShareGroup,
		check: func(row *protocol.ShareGroupDescribeDescribedGroup) error {
			for i := range row.Members {
				for _, topic := range row.Members[i].Assignment.TopicPartitions {
					if err := h.check(r, OperationDescribe, ResourceTopic, topic.TopicName); err != nil {
						return err
					}
				}
			}
			return nil
		},
	}
	if !h.image().HasShareGroups() {
		d.lacks = errNoShareGroups
	}
	if m.IncludeAuthorizedOperations {
		d.allow = func(row *protocol.ShareGroupDescribeDescribedGroup, operations int32) {
			row.AuthorizedOperations = operations
		}
	}
	describe(h, r, &d, func(rows []protocol.ShareGroupDescribeDescribedGroup) {
		r.Answer(&protocol.ShareGroupDescribeResponse{Groups: rows}, nil)
	})
}

func refusedShareGroup(id string, err error) protocol.ShareGroupDescribeDescribedGroup {
	row := protocol.NewShareGroupDescribeDescribedGroup()
	row.GroupId = id
	row.ErrorCode, row.ErrorMessage = codeOf(err)
	return row
}

func refuseShareGroupDescribe(m *protocol.ShareGroupDescribeRequest, err error) *protocol.ShareGroupDescribeResponse {
	return &protocol.ShareGroupDescribeResponse{Groups: refusedGroups(m.GroupIds, err, refusedShareGroup)}
}

func namesInShareGroupHeartbeat(m *protocol.ShareGroupHeartbeatRequest, name naming) {
	name.group(m.GroupId)
	for _, topic := range m.SubscribedTopicNames {
		name.topic(topic, protocol.UUID{})
	}
}
