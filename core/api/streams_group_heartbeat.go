package api

import (
	"fmt"
	"slices"

	"barnabas/core/group"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// errNoStreamsGroups is returned while streams groups are disabled.
var errNoStreamsGroups = fmt.Errorf("%w: the cluster has streams.version=0; run: barnabas cluster feature upgrade "+
	"streams.version=1",
	protocol.ErrUnsupportedVersion)

// streamsGroupHeartbeat joins, stays in or leaves a streams group (KIP-1071).
//
// Key 88, versions 0–1 (flexible).
//
//   - Heartbeats that change nothing never wait for journal space.
//   - Missing repartition and changelog topics are created in the background. Tasks are assigned
//     once all of them exist.
//   - A member of a deleted group gets UNKNOWN_MEMBER_ID and rejoins. With Kafka the application
//     shuts down.
func (h *Handlers) streamsGroupHeartbeat(r *wire.Request, m *protocol.StreamsGroupHeartbeatRequest) {
	fail := func(err error) { h.reject(r, err) }
	respond := func(response *protocol.StreamsGroupHeartbeatResponse) {
		if r.Header.RequestApiVersion == 0 {
			response.Status = slices.DeleteFunc(response.Status, func(s protocol.Status) bool { return s.StatusCode == group.StatusMissingClientTags })
		}
		r.Respond(response, nil)
	}

	if !h.image().HasStreamsGroups() {
		fail(errNoStreamsGroups)
		return
	}
	shard, err := h.groups.shardOf(r, OperationRead, m.GroupId)
	if err != nil {
		fail(err)
		return
	}
	if err := h.authorizeTopology(r, m.Topology); err != nil {
		fail(err)
		return
	}
	groups := shard.Machine()
	if err := groups.CheckStreamsHeartbeat(m); err != nil {
		fail(err)
		return
	}
	responded := false
	shard.Read(func() {
		responded = groups.TryFastStreamsHeartbeat(m, func(response *protocol.StreamsGroupHeartbeatResponse, _ error) { respond(response) })
	})
	if responded {
		return
	}
	from := clientOf(r)
	h.groups.decide(r, OperationRead, m.GroupId, groups.StreamsHeartbeatBytes(m), func(g *group.Groups) {
		g.StreamsHeartbeat(from, m, func(response *protocol.StreamsGroupHeartbeatResponse, wanted []protocol.CreatableTopic, err error) {
			if err != nil {
				fail(coordinatorError(err))
				return
			}
			if len(wanted) > 0 {
				h.groups.streamsTopics.create(r, wanted, response)
			}
			respond(response)
		})
	}, fail)
}

// authorizeTopology requires Describe on every topic of a topology.
func (h *Handlers) authorizeTopology(r *wire.Request, topology *protocol.StreamsGroupHeartbeatTopology) error {
	if h.Authorizer == nil {
		return nil
	}
	return h.authorizeDescribeTopics(r, topicsOfTopology(topology))
}

func (h *Handlers) authorizeDescribeTopics(r *wire.Request, topics []string) error {
	for _, name := range topics {
		if err := h.check(r, OperationDescribe, ResourceTopic, name); err != nil {
			return err
		}
	}
	return nil
}

// topicsOfTopology returns the source, repartition and changelog topics of a topology, which may be
// nil.
func topicsOfTopology(topology *protocol.StreamsGroupHeartbeatTopology) (names []string) {
	for i := 0; topology != nil && i < len(topology.Subtopologies); i++ {
		s := &topology.Subtopologies[i]
		names = append(append(names, s.SourceTopics...), s.RepartitionSinkTopics...)
		for _, topic := range slices.Concat(s.RepartitionSourceTopics, s.StateChangelogTopics) {
			names = append(names, topic.Name)
		}
	}
	return names
}

func streamsGroupHeartbeatResources(m *protocol.StreamsGroupHeartbeatRequest, name resourceVisitor) {
	name.group(m.GroupId)
	for _, topic := range topicsOfTopology(m.Topology) {
		name.topic(topic, protocol.UUID{})
	}
}
