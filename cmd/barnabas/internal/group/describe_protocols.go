package group

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/barnabas/internal/client"
)

// describeShareGroup returns a share group with the start offset of each share partition. A
// partition can have several members.
func describeShareGroup(s *client.Session, name string) (*groupView, error) {
	described, err := s.Admin.DescribeShareGroups(s.Ctx, name)
	if err != nil {
		return nil, err
	}
	d := described[name]
	if d.Err != nil {
		return nil, d.Err
	}
	all, err := s.Admin.DescribeShareGroupOffsets(s.Ctx, name)
	if err == nil {
		err = all[name].Err
	}
	if err != nil {
		return nil, err
	}
	offsets := all[name].Offsets
	topics := make([]string, 0, len(offsets))
	for topic := range offsets {
		topics = append(topics, topic)
	}
	g := &groupView{Group: name, State: d.GroupState, Protocol: "share", Coordinator: d.Coordinator.NodeID, Members: len(d.Members)}
	if len(topics) == 0 {
		return g, nil
	}
	ends, err := s.Admin.ListEndOffsets(s.Ctx, topics...)
	if err != nil {
		return nil, err
	}
	for _, o := range offsets.Sorted() {
		row := partitionView{Topic: o.Topic, Partition: o.Partition, Committed: o.StartOffset, End: -1, Lag: max(o.Lag, 0)}
		if end, found := ends.Lookup(o.Topic, o.Partition); found && end.Err == nil {
			row.End = end.Offset
		}
		for _, m := range d.Members {
			if m.Assignment.Lookup(o.Topic, o.Partition) {
				row.Member = appendToList(row.Member, m.MemberID)
				row.Client = appendToList(row.Client, m.ClientID)
				row.Host = appendToList(row.Host, strings.TrimPrefix(m.ClientHost, "/"))
			}
		}
		g.Lag += row.Lag
		g.Partitions = append(g.Partitions, row)
	}
	return g, nil
}

// appendToList appends word to a comma-separated list.
func appendToList(list, word string) string {
	if list == "" {
		return word
	}
	return list + "," + word
}

// DescribeStreams returns the description of a streams group and its coordinator's ID.
func DescribeStreams(s *client.Session, name string) (d *kmsg.StreamsGroupDescribeResponseGroup, coordinator int32, err error) {
	found := s.Admin.FindGroupCoordinators(s.Ctx, name)[name]
	if found.Err != nil {
		return nil, -1, found.Err
	}
	request := kmsg.NewPtrStreamsGroupDescribeRequest()
	request.Groups = []string{name}
	response, err := s.Client.Broker(int(found.NodeID)).Request(s.Ctx, request)
	if err != nil {
		return nil, -1, err
	}
	resp, ok := response.(*kmsg.StreamsGroupDescribeResponse)
	if !ok || len(resp.Groups) != 1 {
		return nil, -1, kerr.GroupIDNotFound
	}
	return &resp.Groups[0], found.NodeID, kerr.ErrorForCode(resp.Groups[0].ErrorCode)
}

// describeStreamsGroup returns a streams group and its assignment. Task n reads partition n of
// every source topic of its subtopology.
func describeStreamsGroup(s *client.Session, name string) (*groupView, map[string]map[int32]assignee, error) {
	d, coordinator, err := DescribeStreams(s, name)
	if err != nil {
		return nil, nil, err
	}
	topics := make(map[string][]string)
	if d.Topology != nil {
		for i := range d.Topology.Subtopologies {
			subtopology := &d.Topology.Subtopologies[i]
			topics[subtopology.SubtopologyID] = append(topics[subtopology.SubtopologyID], subtopology.SourceTopics...)
			for k := range subtopology.RepartitionSourceTopics {
				topics[subtopology.SubtopologyID] = append(topics[subtopology.SubtopologyID], subtopology.RepartitionSourceTopics[k].Topic)
			}
		}
	}
	assignees := make(map[string]map[int32]assignee)
	for i := range d.Members {
		m := &d.Members[i]
		for _, task := range m.Assignment.ActiveTasks {
			for _, topic := range topics[task.SubtopologyID] {
				addAssignee(assignees, topic, task.Partitions, assignee{m.MemberID, m.ClientID, strings.TrimPrefix(m.ClientHost, "/")})
			}
		}
	}
	return &groupView{Group: name, State: d.State, Protocol: "streams", Coordinator: coordinator, Members: len(d.Members), subscribes: true}, assignees, nil
}

func describeClassicGroup(s *client.Session, name string) (*groupView, map[string]map[int32]assignee, error) {
	described, err := s.Admin.DescribeGroups(s.Ctx, name)
	if err != nil {
		return nil, nil, err
	}
	d := described[name]
	if d.Err != nil {
		return nil, nil, d.Err
	}
	if d.State == "Dead" { // how older API versions report an unknown group
		return nil, nil, kerr.GroupIDNotFound
	}
	assignees := make(map[string]map[int32]assignee)
	for _, m := range d.Members {
		if assigned, is := m.Assigned.AsConsumer(); is {
			for _, t := range assigned.Topics {
				addAssignee(assignees, t.Topic, t.Partitions, assignee{m.MemberID, m.ClientID, strings.TrimPrefix(m.ClientHost, "/")})
			}
		}
	}
	return &groupView{
		Group: name, State: d.State, Protocol: "classic", Coordinator: d.Coordinator.NodeID, Members: len(d.Members),
		subscribes: d.ProtocolType == "consumer",
	}, assignees, nil
}

func describeConsumerGroup(s *client.Session, name string) (*groupView, map[string]map[int32]assignee, error) {
	described, err := s.Admin.DescribeConsumerGroups(s.Ctx, name)
	if err != nil {
		return nil, nil, err
	}
	d := described[name]
	if d.Err != nil {
		return nil, nil, d.Err
	}
	assignees := make(map[string]map[int32]assignee)
	for _, m := range d.Members {
		for topic, partitions := range m.Assignment {
			for n := range partitions {
				addAssignee(assignees, topic, []int32{n}, assignee{m.MemberID, m.ClientID, strings.TrimPrefix(m.ClientHost, "/")})
			}
		}
	}
	return &groupView{Group: name, State: d.State, Protocol: "consumer", Coordinator: d.Coordinator.NodeID, Members: len(d.Members), subscribes: true}, assignees, nil
}

func addAssignee(all map[string]map[int32]assignee, topic string, partitions []int32, owner assignee) {
	if all[topic] == nil {
		all[topic] = make(map[int32]assignee)
	}
	for _, n := range partitions {
		all[topic][n] = owner
	}
}
