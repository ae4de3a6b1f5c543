package api

import (
	"slices"

	"barnabas/core/group"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// streamsGroupDescribe describes streams groups, their topologies and their members.
//
// Key 89, versions 0–1 (flexible). No group has a topology description, as in Kafka without a
// plugin that stores them (KIP-1331).
func (h *Handlers) streamsGroupDescribe(r *wire.Request, m *protocol.StreamsGroupDescribeRequest) {
	d := groupDescriber[protocol.StreamsGroupDescribeDescribedGroup]{
		groups: m.GroupIds, describe: (*group.Groups).DescribeStreams, errorResult: streamsGroupError,
		authorize: func(row *protocol.StreamsGroupDescribeDescribedGroup) error {
			return h.authorizeDescribeTopics(r, topicsOfDescribed(row))
		},
	}
	if !h.image().HasStreamsGroups() {
		d.unsupported = errNoStreamsGroups
	}
	if m.IncludeAuthorizedOperations {
		d.setOperations = func(row *protocol.StreamsGroupDescribeDescribedGroup, operations int32) {
			row.AuthorizedOperations = operations
		}
	}
	describeEachGroup(h, r, &d, func(rows []protocol.StreamsGroupDescribeDescribedGroup) {
		const notStored = 1
		for i := range rows {
			if m.IncludeTopologyDescription && rows[i].ErrorCode == protocol.ErrNone {
				rows[i].TopologyDescriptionStatus = notStored
			}
		}
		r.Respond(&protocol.StreamsGroupDescribeResponse{Groups: rows}, nil)
	})
}

// topicsOfDescribed returns the source, repartition and changelog topics of a described group.
func topicsOfDescribed(row *protocol.StreamsGroupDescribeDescribedGroup) (names []string) {
	for i := 0; row.Topology != nil && i < len(row.Topology.Subtopologies); i++ {
		s := &row.Topology.Subtopologies[i]
		names = append(append(names, s.SourceTopics...), s.RepartitionSinkTopics...)
		for _, topic := range slices.Concat(s.RepartitionSourceTopics, s.StateChangelogTopics) {
			names = append(names, topic.Name)
		}
	}
	return names
}

func streamsGroupError(id string, err error) protocol.StreamsGroupDescribeDescribedGroup {
	row := protocol.NewStreamsGroupDescribeDescribedGroup()
	row.GroupId = id
	row.ErrorCode, row.ErrorMessage = errorCode(err)
	return row
}

func rejectStreamsGroupDescribe(m *protocol.StreamsGroupDescribeRequest, err error) *protocol.StreamsGroupDescribeResponse {
	return &protocol.StreamsGroupDescribeResponse{Groups: groupErrors(m.GroupIds, err, streamsGroupError)}
}
