package console

import (
	"cmp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// describeGroups fills in the members of the groups that are not described yet. Each protocol has
// its own request.
func (c *console) describeGroups(t *topology, l *groupList) {
	request := func(protocol string, build func(names []string) kmsg.Request) func(*broker) kmsg.Request {
		return func(b *broker) kmsg.Request {
			var names []string
			for _, g := range l.groups {
				if g.coordinator == b.ID && g.protocol == protocol && !g.isDescribed {
					names = append(names, g.name)
				}
			}
			if names == nil {
				return nil
			}
			return build(names)
		}
	}
	gather(c, t, &l.warnings, request("classic", func(names []string) kmsg.Request {
		return &kmsg.DescribeGroupsRequest{Groups: names}
	}), l.mergeClassic)
	gather(c, t, &l.warnings, request("consumer", func(names []string) kmsg.Request {
		return &kmsg.ConsumerGroupDescribeRequest{Groups: names}
	}), l.mergeConsumer)
	gather(c, t, &l.warnings, request("share", func(names []string) kmsg.Request {
		return &kmsg.ShareGroupDescribeRequest{GroupIDs: names}
	}), l.mergeShare)
	gather(c, t, &l.warnings, request("streams", func(names []string) kmsg.Request {
		return &kmsg.StreamsGroupDescribeRequest{Groups: names}
	}), l.mergeStreams)
}

// setDescription records the result of describing a group.
func (l *groupList) setDescription(name string, code int16, state string, epoch int32, members []member) {
	g := l.group(name)
	if g == nil || code == kerr.GroupIDNotFound.Code || !l.warnings.check("members of a group", code) {
		return
	}
	slices.SortFunc(members, func(a, b member) int { return cmp.Compare(a.id, b.id) })
	for i := range members {
		members[i].host = strings.TrimPrefix(members[i].host, "/")
		slices.SortFunc(members[i].partitions, partitionID.compare)
	}
	g.isDescribed, g.state, g.epoch, g.members = true, state, epoch, members
}

func (m *member) assign(topic string, partitions []int32) {
	for _, index := range partitions {
		m.partitions = append(m.partitions, partitionID{topic, index})
	}
}

func (l *groupList) mergeClassic(_ *broker, response *kmsg.DescribeGroupsResponse) {
	for _, g := range response.Groups {
		var members []member
		for _, d := range g.Members {
			m := member{id: d.MemberID, client: d.ClientID, host: d.ClientHost}
			var assignment kmsg.ConsumerMemberAssignment
			if g.ProtocolType == "consumer" && assignment.ReadFrom(d.MemberAssignment) == nil {
				for _, x := range assignment.Topics {
					m.assign(x.Topic, x.Partitions)
				}
			}
			members = append(members, m)
		}
		l.setDescription(g.Group, g.ErrorCode, g.State, 0, members)
	}
}

func (l *groupList) mergeConsumer(_ *broker, response *kmsg.ConsumerGroupDescribeResponse) {
	for _, g := range response.Groups {
		var members []member
		for _, d := range g.Members {
			m := member{id: d.MemberID, client: d.ClientID, host: d.ClientHost}
			for _, x := range d.Assignment.TopicPartitions {
				m.assign(x.Topic, x.Partitions)
			}
			members = append(members, m)
		}
		l.setDescription(g.Group, g.ErrorCode, g.State, g.Epoch, members)
	}
}

func (l *groupList) mergeShare(_ *broker, response *kmsg.ShareGroupDescribeResponse) {
	for _, g := range response.Groups {
		var members []member
		for _, d := range g.Members {
			m := member{id: d.MemberID, client: d.ClientID, host: d.ClientHost}
			for _, x := range d.Assignment.TopicPartitions {
				m.assign(x.Topic, x.Partitions)
			}
			members = append(members, m)
		}
		l.setDescription(g.GroupID, g.ErrorCode, g.GroupState, g.GroupEpoch, members)
	}
}

// mergeStreams maps tasks to partitions: task n reads partition n of each source topic of its
// subtopology.
func (l *groupList) mergeStreams(_ *broker, response *kmsg.StreamsGroupDescribeResponse) {
	for _, g := range response.Groups {
		sources := make(map[string][]string)
		if g.Topology != nil {
			for _, s := range g.Topology.Subtopologies {
				sources[s.SubtopologyID] = s.SourceTopics
				for _, x := range s.RepartitionSourceTopics {
					sources[s.SubtopologyID] = append(sources[s.SubtopologyID], x.Topic)
				}
			}
		}
		var members []member
		for _, d := range g.Members {
			m := member{id: d.MemberID, client: d.ClientID, host: d.ClientHost}
			for _, tasks := range d.Assignment.ActiveTasks {
				for _, topic := range sources[tasks.SubtopologyID] {
					m.assign(topic, tasks.Partitions)
				}
			}
			members = append(members, m)
		}
		l.setDescription(g.Group, g.ErrorCode, g.State, g.Epoch, members)
	}
}
