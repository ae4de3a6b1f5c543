package group

import (
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// committed is the offset that a group committed for a partition.
type committed struct {
	at        record.Offset // of the record that says so
	offset    int64
	epoch     int32 // leader epoch of the last record that was read; -1: not told
	metadata  string
	committed int64         // when, in time of day
	expires   int64         // when it goes, in time of day; -1: the broker's settings say
	topic     protocol.UUID // of the topic that had the name then; zero: it is unknown
}

// topicOffsets is what a group committed for the partitions of a topic.
type topicOffsets struct {
	partitions ordered.Map[int32, committed]
}

// offsetValueVersion is the version of an offset's record; those with a retention of their own have an older one.
const (
	offsetValueVersion        = 4
	offsetValueVersionExpires = 1
)

// setOffset notes a committed offset. Of two records the later one counts, also when the earlier one was part of a transaction that
// ended after it.
func (s *Groups) setOffset(id, topic string, partition int32, c committed) {
	// Old record versions, and those with their own retention, have no topic id. Binding them to the
	// present topic lets its deletion remove them even if the name is reused at once.
	if c.topic.IsZero() {
		c.topic = s.options.Topics.ID(topic)
	}
	g := s.obtain(id)
	t := g.offsets.At(topic)
	if t == nil {
		t = &topicOffsets{}
		g.offsets.Set(topic, t)
	}
	if before, known := t.partitions.Get(partition); !known || before.at <= c.at {
		t.partitions.Set(partition, c)
	}
}

// removeOffset forgets a committed offset, unless a later record gave another one.
func (s *Groups) removeOffset(id, topic string, partition int32, at record.Offset) {
	s.unstage(id, topic, partition, at)
	g := s.groups.At(id)
	if g == nil {
		return
	}
	t := g.offsets.At(topic)
	if t == nil {
		return
	}
	if c, known := t.partitions.Get(partition); known && c.at <= at {
		t.partitions.Delete(partition)
		if t.partitions.Len() == 0 {
			g.offsets.Delete(topic)
		}
		s.forgetIfEmpty(g)
	}
}

// find returns what the group committed for the partition of the topic that has the name now. An offset of a topic that was deleted
// says nothing about its successor.
func (g *group) find(topics Topics, topic string, partition int32) (committed, bool) {
	t := g.offsets.At(topic)
	if t == nil {
		return committed{}, false
	}
	c, known := t.partitions.Get(partition)
	return c, known && isOf(topics, topic, c.topic)
}

// isOf says whether the name still means the topic with the id. Where one of the two is not known, it does.
func isOf(topics Topics, name string, id protocol.UUID) bool {
	now := topics.ID(name)
	if mutant.On(mutant.OffsetsOutliveTopic) {
		return true
	}
	return now.IsZero() || id.IsZero() || now == id
}

// CommitOffsets notes how far a group has read. The answer comes when no crash takes that back. Rows of the request have names and ids of
// topics, and all of them are partitions that existed when it arrived. It may have waited for room since: an offset of a topic that was
// deleted meanwhile would pass for one of the next topic of that name.
func (s *Groups) CommitOffsets(version int16, m *protocol.OffsetCommitRequest, reply func(*protocol.OffsetCommitResponse, error)) {
	g, member, err := s.mayCommit(version, m)
	for _, topic := range m.Topics {
		for _, p := range topic.Partitions {
			if err == nil && topic.TopicId == s.options.Topics.ID(topic.Name) && !s.isTooLarge(p.CommittedMetadata) {
				err = checkOwner(member, m.GenerationIdOrMemberEpoch, topic.TopicId, p.PartitionIndex)
			}
		}
	}
	now := int64(s.host.Wall())
	answer := &protocol.OffsetCommitResponse{Topics: make([]protocol.OffsetCommitResponseTopic, len(m.Topics))}
	for i := range m.Topics {
		topic := &m.Topics[i]
		row := &answer.Topics[i]
		row.Name, row.TopicId = topic.Name, topic.TopicId
		id := s.options.Topics.ID(topic.Name)
		for _, p := range topic.Partitions {
			code, _ := err.(protocol.Error)
			if err == nil && topic.TopicId != id {
				code = goneSince(version)
			}
			if err == nil && s.isTooLarge(p.CommittedMetadata) {
				code = protocol.ErrOffsetMetadataTooLarge
			}
			row.Partitions = append(row.Partitions, protocol.OffsetCommitResponsePartition{PartitionIndex: p.PartitionIndex, ErrorCode: code})
			if code != protocol.ErrNone {
				continue
			}
			c := committed{
				offset: p.CommittedOffset, epoch: p.CommittedLeaderEpoch, metadata: p.CommittedMetadata.Value,
				committed: now, expires: -1, topic: id,
			}
			if m.RetentionTimeMs >= 0 {
				c.expires = now + m.RetentionTimeMs
			}
			s.commit(g, topic.Name, p.PartitionIndex, c)
		}
	}
	later(s, reply, answer)
}

// checkOwner returns an error if the member, which may be nil, may not commit the partition in the epoch.
func checkOwner(member committer, epoch int32, topic protocol.UUID, partition int32) error {
	if member != nil {
		if code := member.mayCommit(epoch, topic, partition); code != protocol.ErrNone {
			return code
		}
	}
	return nil
}

// isTooLarge reports whether an offset's metadata exceeds offset.metadata.max.bytes.
func (s *Groups) isTooLarge(metadata protocol.NullString) bool {
	return characters(metadata.Value) > s.options.Settings.MetadataBytesMax
}

// characters returns how long a text is to Kafka, which counts as Java does: what takes more than 16 bits counts twice.
func characters(text string) (n int) {
	for _, r := range text {
		if n++; r >= 0x10000 {
			n++
		}
	}
	return n
}

// goneSince returns what a version of OffsetCommit is told of a topic that is not there any more.
func goneSince(version int16) protocol.Error {
	if version >= commitIDSince {
		return protocol.ErrUnknownTopicId
	}
	return protocol.ErrUnknownTopicOrPartition
}

// commitIDSince is the version of OffsetCommit from which on clients name topics by their ids.
const commitIDSince = 10

func (s *Groups) commit(g *group, topic string, partition int32, c committed) {
	c.at = s.host.Next()
	s.appendOffset(g.id, topic, partition, &c)
	s.setOffset(g.id, topic, partition, c)
}

// appendOffset appends the record of a committed offset, and returns it.
func (s *Groups) appendOffset(id, topic string, partition int32, c *committed) (key, value []byte) {
	version := int16(offsetValueVersion)
	if c.expires >= 0 {
		version = offsetValueVersionExpires
	}
	return s.append(&protocol.OffsetCommitKey{Group: id, Topic: topic, Partition: partition}, &protocol.OffsetCommitValue{
		Offset: c.offset, LeaderEpoch: c.epoch, Metadata: c.metadata, CommitTimestamp: c.committed, ExpireTimestamp: c.expires, TopicId: c.topic,
	}, version)
}

// groupUnknownSince is the version of OffsetCommit from which on a member of a group that is gone is told so.
const groupUnknownSince = 9

// mayCommit says whether the request may speak for the group. A group without members takes offsets from anybody who claims none: an
// operator's tool, or a consumer that was assigned its partitions. If a member is returned, each of its partitions has to be looked at.
func (s *Groups) mayCommit(version int16, m *protocol.OffsetCommitRequest) (*group, committer, error) {
	g := s.groups.At(m.GroupId)
	if g == nil {
		switch {
		case m.GenerationIdOrMemberEpoch < 0:
			return s.obtain(m.GroupId), nil, nil
		case version >= groupUnknownSince:
			return nil, nil, protocol.ErrGroupIdNotFound
		default:
			return nil, nil, protocol.ErrIllegalGeneration
		}
	}
	member, err := g.kind().committer(version, m)
	return g, member, err
}

// FetchOffsets returns how far a group has read: of the partitions asked for, or of all. stable refuses partitions for which a transaction
// is open: its offsets may be about to count.
func (s *Groups) FetchOffsets(m *protocol.OffsetFetchRequestGroup, stable bool, reply func(*protocol.OffsetFetchResponseGroup, error)) {
	answer := &protocol.OffsetFetchResponseGroup{GroupId: m.GroupId}
	g := s.groups.At(m.GroupId)
	if g != nil {
		if answer.ErrorCode = g.kind().mayFetch(m); answer.ErrorCode != protocol.ErrNone {
			later(s, reply, answer)
			return
		}
	}
	if m.Topics == nil && g != nil {
		for name, t := range g.offsets.All {
			row := protocol.OffsetFetchResponseTopics{Name: name, TopicId: s.options.Topics.ID(name)}
			for partition := range t.partitions.All {
				if p := s.fetch(m.GroupId, name, partition, stable); p.CommittedOffset >= 0 || p.ErrorCode != protocol.ErrNone {
					row.Partitions = append(row.Partitions, p)
				}
			}
			if len(row.Partitions) > 0 {
				answer.Topics = append(answer.Topics, row)
			}
		}
	}
	for i := range m.Topics {
		topic := &m.Topics[i]
		row := protocol.OffsetFetchResponseTopics{Name: topic.Name, TopicId: topic.TopicId}
		for _, partition := range topic.PartitionIndexes {
			row.Partitions = append(row.Partitions, s.fetch(m.GroupId, topic.Name, partition, stable))
		}
		answer.Topics = append(answer.Topics, row)
	}
	later(s, reply, answer)
}

// fetch returns the row of one partition. A transaction may hold the first offsets of a group, which does not exist until then.
func (s *Groups) fetch(id, topic string, partition int32, stable bool) protocol.OffsetFetchResponsePartitions {
	row := protocol.OffsetFetchResponsePartitions{
		PartitionIndex: partition, CommittedOffset: -1, CommittedLeaderEpoch: -1, Metadata: protocol.String(""),
	}
	if stable && s.isPending(id, topic, partition) {
		row.ErrorCode = protocol.ErrUnstableOffsetCommit
		return row
	}
	g := s.groups.At(id)
	if g == nil {
		return row
	}
	if c, known := g.find(s.options.Topics, topic, partition); known {
		row.CommittedOffset, row.CommittedLeaderEpoch, row.Metadata = c.offset, c.epoch, protocol.String(c.metadata)
	}
	return row
}

// DeleteOffsets forgets how far a group has read. A topic that members subscribe to is refused.
func (s *Groups) DeleteOffsets(m *protocol.OffsetDeleteRequest, reply func(*protocol.OffsetDeleteResponse, error)) {
	answer := &protocol.OffsetDeleteResponse{}
	defer later(s, reply, answer)
	g := s.groups.At(m.GroupId)
	if g == nil {
		answer.ErrorCode = protocol.ErrGroupIdNotFound
		return
	}
	if answer.ErrorCode = g.kind().mayDeleteOffsets(); answer.ErrorCode != protocol.ErrNone {
		return
	}
	for i := range m.Topics {
		topic := &m.Topics[i]
		row := protocol.OffsetDeleteResponseTopic{Name: topic.Name}
		_, partitions := s.options.Topics.Topic(topic.Name)
		for _, p := range topic.Partitions {
			result := protocol.OffsetDeleteResponsePartition{PartitionIndex: p.PartitionIndex}
			switch {
			case p.PartitionIndex < 0 || p.PartitionIndex >= partitions:
				result.ErrorCode = protocol.ErrUnknownTopicOrPartition
			case g.kind().reads(topic.Name):
				result.ErrorCode = protocol.ErrGroupSubscribedToTopic
			default:
				s.dropOffset(g, topic.Name, p.PartitionIndex)
			}
			row.Partitions = append(row.Partitions, result)
		}
		answer.Topics = append(answer.Topics, row)
	}
	s.forgetIfEmpty(g)
}

// dropOffset writes down that an offset is gone, if one is committed or an open transaction holds one.
func (s *Groups) dropOffset(g *group, topic string, partition int32) {
	t, known := g.offsets.At(topic), false
	if t != nil {
		_, known = t.partitions.Get(partition)
	}
	if known || s.isPending(g.id, topic, partition) {
		s.unstage(g.id, topic, partition, s.host.Next())
		s.append(&protocol.OffsetCommitKey{Group: g.id, Topic: topic, Partition: partition}, nil, 0)
	}
	if !known {
		return
	}
	t.partitions.Delete(partition)
	if t.partitions.Len() == 0 {
		g.offsets.Delete(topic)
	}
}
