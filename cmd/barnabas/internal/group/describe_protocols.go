package main

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// shareGroup asks for a share group: its members, and the first record of each partition that is not done. Several members read a partition.
func (s *session) shareGroup(name string) (*groupView, error) {
	described, err := s.admin.DescribeShareGroups(s.ctx, name)
	if err != nil {
		return nil, err
	}
	d := described[name]
	if d.Err != nil {
		return nil, d.Err
	}
	all, err := s.admin.DescribeShareGroupOffsets(s.ctx, name)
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
	ends, err := s.admin.ListEndOffsets(s.ctx, topics...)
	if err != nil {
		return nil, err
	}
	for _, o := range offsets.Sorted() {
		row := groupPartitionView{Topic: o.Topic, Partition: o.Partition, Committed: o.StartOffset, End: -1, Lag: max(o.Lag, 0)}
		if end, found := ends.Lookup(o.Topic, o.Partition); found && end.Err == nil {
			row.End = end.Offset
		}
		for _, m := range d.Members {
			if m.Assignment.Lookup(o.Topic, o.Partition) {
				row.Member = joined(row.Member, m.MemberID)
				row.Client = joined(row.Client, m.ClientID)
				row.Host = joined(row.Host, strings.TrimPrefix(m.ClientHost, "/"))
			}
		}
		g.Lag += row.Lag
		g.Partitions = append(g.Partitions, row)
	}
	return g, nil
}

// joined adds a word to a list of them.
func joined(list, word string) string {
	if list == "" {
		return word
	}
	return list + "," + word
}

// describeStreams asks for the group of a Kafka Streams application, and returns who coordinates it, too.
func (s *session) describeStreams(name string) (d *kmsg.StreamsGroupDescribeResponseGroup, coordinator int32, err error) {
	found := s.admin.FindGroupCoordinators(s.ctx, name)[name]
	if found.Err != nil {
		return nil, -1, found.Err
	}
	request := kmsg.NewPtrStreamsGroupDescribeRequest()
	request.Groups = []string{name}
	reply, err := s.Client.Broker(int(found.NodeID)).Request(s.ctx, request)
	if err != nil {
		return nil, -1, err
	}
	answer, ok := reply.(*kmsg.StreamsGroupDescribeResponse)
	if !ok || len(answer.Groups) != 1 {
		return nil, -1, kerr.GroupIDNotFound
	}
	return &answer.Groups[0], found.NodeID, kerr.ErrorForCode(answer.Groups[0].ErrorCode)
}

// streamsGroup returns the group of a Kafka Streams application. A task reads the partition of its number of each topic of its subtopology.
func (s *session) streamsGroup(name string) (*groupView, map[string]map[int32]reader, error) {
	d, coordinator, err := s.describeStreams(name)
	if err != nil {
		return nil, nil, err
	}
	topics := make(map[string][]string)
	if d.Topology != nil {
		for i := range d.Topology.Subtopologies {
			of := &d.Topology.Subtopologies[i]
			topics[of.SubtopologyID] = append(topics[of.SubtopologyID], of.SourceTopics...)
			for k := range of.RepartitionSourceTopics {
				topics[of.SubtopologyID] = append(topics[of.SubtopologyID], of.RepartitionSourceTopics[k].Topic)
			}
		}
	}
	readers := make(map[string]map[int32]reader)
	for i := range d.Members {
		m := &d.Members[i]
		for _, task := range m.Assignment.ActiveTasks {
			for _, topic := range topics[task.SubtopologyID] {
				addReader(readers, topic, task.Partitions, reader{m.MemberID, m.ClientID, strings.TrimPrefix(m.ClientHost, "/")})
			}
		}
	}
	return &groupView{Group: name, State: d.State, Protocol: "streams", Coordinator: coordinator, Members: len(d.Members), subscribes: true}, readers, nil
}

func (s *session) classicGroup(name string) (*groupView, map[string]map[int32]reader, error) {
	described, err := s.admin.DescribeGroups(s.ctx, name)
	if err != nil {
		return nil, nil, err
	}
	d := described[name]
	if d.Err != nil {
		return nil, nil, d.Err
	}
	if d.State == "Dead" { // what older versions say of a group that is not there
		return nil, nil, kerr.GroupIDNotFound
	}
	readers := make(map[string]map[int32]reader)
	for _, m := range d.Members {
		if assigned, is := m.Assigned.AsConsumer(); is {
			for _, t := range assigned.Topics {
				addReader(readers, t.Topic, t.Partitions, reader{m.MemberID, m.ClientID, strings.TrimPrefix(m.ClientHost, "/")})
			}
		}
	}
	return &groupView{
		Group: name, State: d.State, Protocol: "classic", Coordinator: d.Coordinator.NodeID, Members: len(d.Members),
		subscribes: d.ProtocolType == "consumer",
	}, readers, nil
}

func (s *session) newGroup(name string) (*groupView, map[string]map[int32]reader, error) {
	described, err := s.admin.DescribeConsumerGroups(s.ctx, name)
	if err != nil {
		return nil, nil, err
	}
	d := described[name]
	if d.Err != nil {
		return nil, nil, d.Err
	}
	readers := make(map[string]map[int32]reader)
	for _, m := range d.Members {
		for topic, partitions := range m.Assignment {
			for n := range partitions {
				addReader(readers, topic, []int32{n}, reader{m.MemberID, m.ClientID, strings.TrimPrefix(m.ClientHost, "/")})
			}
		}
	}
	return &groupView{Group: name, State: d.State, Protocol: "consumer", Coordinator: d.Coordinator.NodeID, Members: len(d.Members), subscribes: true}, readers, nil
}

func addReader(all map[string]map[int32]reader, topic string, partitions []int32, who reader) {
	if all[topic] == nil {
		all[topic] = make(map[int32]reader)
	}
	for _, n := range partitions {
		all[topic][n] = who
	}
}
