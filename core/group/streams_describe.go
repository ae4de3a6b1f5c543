package group

import (
	"cmp"
	"fmt"
	"slices"

	"barnabas/core/protocol"
)

// DescribeStreams handles StreamsGroupDescribe for one group.
func (s *Groups) DescribeStreams(id string, reply func(*protocol.StreamsGroupDescribeDescribedGroup, error)) {
	row := &protocol.StreamsGroupDescribeDescribedGroup{}
	row.Default()
	row.GroupId = id
	defer respondOnCommit(s, reply, row)
	c, is := groupAs[*streamsGroup](s.groups.At(id))
	if !is {
		row.ErrorCode, row.ErrorMessage = errorCodeAndMessage(fmt.Errorf("%w: streams group %s does not exist", protocol.ErrGroupIdNotFound, id))
		return
	}
	row.GroupState, row.GroupEpoch, row.AssignmentEpoch = c.state(), c.epoch, c.assignmentEpoch
	row.AssignorName = protocol.String("sticky")
	if c.topology != nil {
		var counts map[string]int32
		if l := c.configureTopology(); l.isReady() && c.isValidated() {
			counts = l.internalTopics
		}
		row.Topology = describedTopology(c.topology, counts)
	}
	for _, m := range c.members.All {
		member := protocol.StreamsGroupDescribeMember{
			MemberId: m.id, MemberEpoch: m.epoch, Assignment: describedTasks(m.assigned), TargetAssignment: describedTasks(m.target),
			TaskOffsets: m.taskOffsets, TaskEndOffsets: m.taskEndOffsets,
		}
		if v := m.metadata; v != nil {
			member.InstanceId, member.RackId, member.ClientId, member.ClientHost = v.InstanceId, v.RackId, v.ClientId, v.ClientHost
			member.TopologyEpoch, member.ProcessId = v.TopologyEpoch, v.ProcessId
			if v.UserEndpoint != nil {
				member.UserEndpoint = &protocol.StreamsGroupDescribeEndpoint{Host: v.UserEndpoint.Host, Port: v.UserEndpoint.Port}
			}
			for _, t := range v.ClientTags {
				member.ClientTags = append(member.ClientTags, protocol.StreamsGroupDescribeKeyValue(t))
			}
		}
		row.Members = append(row.Members, member)
	}
}

func describedTasks(all taskSet) protocol.StreamsGroupDescribeAssignment {
	rows := func(r taskRole) (rows []protocol.StreamsGroupDescribeTaskIds) {
		forEachSubtopology(all, r, func(subtopology string, partitions, _ []int32) {
			rows = append(rows, protocol.StreamsGroupDescribeTaskIds{SubtopologyId: subtopology, Partitions: partitions})
		})
		return rows
	}
	return protocol.StreamsGroupDescribeAssignment{ActiveTasks: rows(roleActive), StandbyTasks: rows(roleStandby), WarmupTasks: rows(roleWarmup)}
}

// describedTopology lists topics by name. The counts, if any, replace the partition counts that the
// application has given for its internal topics.
func describedTopology(v *protocol.StreamsGroupTopologyValue, counts map[string]int32) *protocol.StreamsGroupDescribeTopology {
	infos := func(rows []protocol.StreamsGroupTopologyTopicInfo) (all []protocol.StreamsGroupDescribeTopicInfo) {
		for i := range rows {
			row := protocol.StreamsGroupDescribeTopicInfo{Name: rows[i].Name, Partitions: rows[i].Partitions, ReplicationFactor: rows[i].ReplicationFactor}
			row.Partitions = cmp.Or(counts[row.Name], row.Partitions)
			for _, c := range rows[i].TopicConfigs {
				row.TopicConfigs = append(row.TopicConfigs, protocol.StreamsGroupDescribeKeyValue(c))
			}
			all = append(all, row)
		}
		slices.SortStableFunc(all, func(a, b protocol.StreamsGroupDescribeTopicInfo) int { return cmp.Compare(a.Name, b.Name) })
		return all
	}
	t := &protocol.StreamsGroupDescribeTopology{Epoch: v.Epoch, Subtopologies: []protocol.StreamsGroupDescribeSubtopology{}}
	for i := range v.Subtopologies {
		s := &v.Subtopologies[i]
		t.Subtopologies = append(t.Subtopologies, protocol.StreamsGroupDescribeSubtopology{
			SubtopologyId: s.SubtopologyId, SourceTopics: sortedUnique(s.SourceTopics), RepartitionSinkTopics: sortedUnique(s.RepartitionSinkTopics),
			StateChangelogTopics: infos(s.StateChangelogTopics), RepartitionSourceTopics: infos(s.RepartitionSourceTopics),
		})
	}
	return t
}
