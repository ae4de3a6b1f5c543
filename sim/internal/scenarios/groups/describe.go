package groups

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/scenario"
)

// checkGroups compares the models with the groups' descriptions, and checks that no request got a
// premature response.
func (s *harness) checkGroups(groups []*group) {
	for _, g := range groups {
		version := g.Version(&protocol.DescribeGroupsRequest{}, 4, scenario.Latest)
		if g.consumer != nil {
			g.discoverTarget()
			g.checkConsumerDescription(g.describeConsumer(g.coordinator(), scenario.Latest, g.id)[0], scenario.Latest)
		} else {
			g.checkClassicDescription(g.describeClassic(g.coordinator(), version, g.id)[0], version)
		}
		for _, c := range g.pendingCalls() {
			if c.Ended != 0 {
				response, err := c.Wait()
				g.Wrong("%s is in state %v, but a request that must wait has completed: %s, %v", g.id, g.state, violation.Outline(response), err)
			}
		}
		if g.expiryInterval() > 0 {
			g.checkOwnOffsets()
		}
	}
}

// pendingCalls returns the requests that wait for other members.
func (g *group) pendingCalls() (calls []*call) {
	for _, m := range g.members {
		for _, c := range []*call{m.awaitingJoin, m.awaitingSync} {
			if c != nil {
				calls = append(calls, c)
			}
		}
	}
	return calls
}

func (s *harness) describeClassic(broker int32, version int16, ids ...string) []protocol.DescribeGroupsDescribedGroup {
	rows := scenario.Call[*protocol.DescribeGroupsResponse](s.To(broker), &protocol.DescribeGroupsRequest{Groups: ids}, version).Groups
	scenario.Same(s.Run, "number of described groups", len(rows), len(ids))
	return rows
}

func (s *harness) describeConsumer(broker int32, version int16, ids ...string) []description {
	rows := scenario.Call[*protocol.ConsumerGroupDescribeResponse](s.To(broker), &protocol.ConsumerGroupDescribeRequest{GroupIds: ids}, version).Groups
	scenario.Same(s.Run, "number of described groups", len(rows), len(ids))
	return rows
}

// groupNotFoundVersion is the first version of DescribeGroups that returns an error for an unknown
// group.
const groupNotFoundVersion = 6

func (g *group) checkClassicDescription(d protocol.DescribeGroupsDescribedGroup, version int16) {
	got := []any{d.GroupId, d.ErrorCode, d.GroupState, d.ProtocolType}
	if g.consumer != nil || !g.exists() {
		scenario.Same(g.Run, "DescribeGroups for a missing or non-classic group", got, []any{g.id, ifVersion(version, groupNotFoundVersion, protocol.ErrGroupIdNotFound), "Dead", ""})
		return
	}
	scenario.Same(g.Run, "classic group description", got, []any{g.id, protocol.ErrNone, g.state.String(), g.protocolType})
	chosen := ""
	if g.state == stable {
		chosen = g.protocolName
	}
	scenario.Same(g.Run, "group protocol", d.ProtocolData, chosen)
	var members, want []string
	for _, row := range d.Members {
		members = append(members, classicRow(row))
	}
	for _, m := range g.members {
		row := protocol.DescribedGroupMember{MemberId: m.id, GroupInstanceId: ifVersion(version, 4, m.instanceID), ClientId: m.client, ClientHost: g.host()}
		row.MemberAssignment = m.assignment
		if g.state == stable {
			row.MemberMetadata = m.metadata(g.protocolName)
		}
		want = append(want, classicRow(row))
	}
	g.expectSameSet("members of "+g.id, members, want)
}

func classicRow(m protocol.DescribedGroupMember) string {
	return fmt.Sprintf("{%s %v %s %s %x %x}", m.MemberId, m.GroupInstanceId, m.ClientId, m.ClientHost, m.MemberMetadata, m.MemberAssignment)
}

func (s *harness) host() string { return "/" + s.ClientHost() }

func (g *group) checkConsumerDescription(d description, version int16) {
	if g.consumer == nil {
		scenario.Same(g.Run, "ConsumerGroupDescribe for a missing or classic group", []any{d.GroupId, d.ErrorCode}, []any{g.id, protocol.ErrGroupIdNotFound})
		return
	}
	scenario.Same(g.Run, "group ID, error, state, epoch and size", []any{d.GroupId, d.ErrorCode, d.GroupState, d.GroupEpoch, len(d.Members)},
		[]any{g.id, protocol.ErrNone, g.consumerState(), g.consumer.epoch, len(g.members)})
	g.checkAssignor(d.AssignorName)
	for _, row := range d.Members {
		m := g.member(row.MemberId)
		if m == nil {
			g.Wrong("%s still has member %s, which was removed", g.id, row.MemberId)
		}
		scenario.Same(g.Run, "assignment epoch", d.AssignmentEpoch, g.consumer.assignmentEpoch)
		scenario.Same(g.Run, "member description", row, g.describedMember(m, version))
	}
}

// describedMember returns a member's expected entry in ConsumerGroupDescribe, which includes
// partitions pending revocation.
func (g *group) describedMember(m *member, version int16) protocol.ConsumerGroupDescribeMember {
	partitions := func(all partitionSet) (a protocol.ConsumerGroupDescribeAssignment) {
		for _, row := range g.byName(all.filter(func(p topicPartition) bool { return g.topicByID(p.topic) != nil })) {
			a.TopicPartitions = append(a.TopicPartitions,
				protocol.ConsumerGroupDescribeTopicPartitions{TopicId: g.topic(row.Topic).id, TopicName: row.Topic, Partitions: row.Partitions})
		}
		return a
	}
	row := protocol.ConsumerGroupDescribeMember{
		MemberId: m.id, InstanceId: m.instanceID, RackId: m.rack, MemberEpoch: m.epoch, ClientId: m.client, ClientHost: g.host(),
		SubscribedTopicNames: m.topicNames, SubscribedTopicRegex: m.regex, MemberType: 1,
		Assignment: partitions(m.assigned.union(m.revoking)), TargetAssignment: partitions(m.target),
	}
	if version == 0 {
		row.MemberType = -1
	} else if m.isClassic() {
		row.MemberType = 0
	}
	return row
}
