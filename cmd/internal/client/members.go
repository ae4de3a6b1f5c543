package client

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Member is a member of a group of any protocol.
type Member struct {
	ID, Client, Host string
	Assignment       map[string][]int32 // partitions by topic
}

func newMember(id, client, host string) Member {
	return Member{id, client, strings.TrimPrefix(host, "/"), make(map[string][]int32)}
}

func (m Member) assign(topic string, partitions []int32) {
	if len(partitions) > 0 {
		m.Assignment[topic] = append(m.Assignment[topic], partitions...)
	}
}

// ClassicMembers returns the members of a classic group. Protocol types other than consumer, such
// as Kafka Connect's, assign no partitions.
func ClassicMembers(g *kmsg.DescribeGroupsResponseGroup) (all []Member) {
	for _, d := range g.Members {
		m := newMember(d.MemberID, d.ClientID, d.ClientHost)
		var assignment kmsg.ConsumerMemberAssignment
		if g.ProtocolType == "consumer" {
			_ = assignment.ReadFrom(d.MemberAssignment) // empty during a rebalance
		}
		for _, t := range assignment.Topics {
			m.assign(t.Topic, t.Partitions)
		}
		all = append(all, m)
	}
	return all
}

// ConsumerMembers returns the members of a consumer group.
func ConsumerMembers(g *kmsg.ConsumerGroupDescribeResponseGroup) (all []Member) {
	for _, d := range g.Members {
		m := newMember(d.MemberID, d.ClientID, d.ClientHost)
		for _, t := range d.Assignment.TopicPartitions {
			m.assign(t.Topic, t.Partitions)
		}
		all = append(all, m)
	}
	return all
}

// ShareMembers returns the members of a share group.
func ShareMembers(g *kmsg.ShareGroupDescribeResponseGroup) (all []Member) {
	for _, d := range g.Members {
		m := newMember(d.MemberID, d.ClientID, d.ClientHost)
		for _, t := range d.Assignment.TopicPartitions {
			m.assign(t.Topic, t.Partitions)
		}
		all = append(all, m)
	}
	return all
}

// StreamsMembers returns the members of a streams group. The assignment follows from the active
// tasks: task n reads partition n of every source topic of its subtopology.
func StreamsMembers(g *kmsg.StreamsGroupDescribeResponseGroup) (all []Member) {
	topics := make(map[string][]string)
	if g.Topology != nil {
		for _, subtopology := range g.Topology.Subtopologies {
			id := subtopology.SubtopologyID
			topics[id] = append(topics[id], subtopology.SourceTopics...)
			for _, t := range subtopology.RepartitionSourceTopics {
				topics[id] = append(topics[id], t.Topic)
			}
		}
	}
	for _, d := range g.Members {
		m := newMember(d.MemberID, d.ClientID, d.ClientHost)
		for _, task := range d.Assignment.ActiveTasks {
			for _, topic := range topics[task.SubtopologyID] {
				m.assign(topic, task.Partitions)
			}
		}
		all = append(all, m)
	}
	return all
}
