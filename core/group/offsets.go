package group

import (
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// offsetAndMetadata is the offset that a group committed for a partition.
type offsetAndMetadata struct {
	recordOffset    record.Offset // of the record that says so
	offset          int64
	leaderEpoch     int32 // leader epoch of the last record that was read; -1: not told
	metadata        string
	commitTimestamp int64         // when, in time of day
	expireTimestamp int64         // when it goes, in time of day; -1: the broker's settings say
	topicID         protocol.UUID // of the topic that had the name then; zero: it is unknown
}

// topicOffsets is what a group committed for the partitions of a topic.
type topicOffsets struct {
	partitions ordered.Map[int32, offsetAndMetadata]
}

// offsetValueVersion is the version of an offset's record; those with a retention of their own have an older one.
const (
	offsetValueVersion         = 4
	expiringOffsetValueVersion = 1
)

// setOffset notes a committed offset. Of two records the later one counts, also when the earlier one was part of a transaction that
// ended after it.
func (s *Groups) setOffset(id, topic string, partition int32, c offsetAndMetadata) {
	// Old record versions, and those with their own retention, have no topic id. Binding them to the
	// present topic lets its deletion remove them even if the name is reused at once.
	if c.topicID.IsZero() {
		c.topicID = s.options.Topics.ID(topic)
	}
	g := s.getOrCreate(id)
	t := g.offsets.At(topic)
	if t == nil {
		t = &topicOffsets{}
		g.offsets.Set(topic, t)
	}
	if before, known := t.partitions.Get(partition); !known || before.recordOffset <= c.recordOffset {
		t.partitions.Set(partition, c)
	}
}

// removeOffset forgets a committed offset, unless a later record gave another one.
func (s *Groups) removeOffset(id, topic string, partition int32, at record.Offset) {
	s.removePendingOffset(id, topic, partition, at)
	g := s.groups.At(id)
	if g == nil {
		return
	}
	t := g.offsets.At(topic)
	if t == nil {
		return
	}
	if c, known := t.partitions.Get(partition); known && c.recordOffset <= at {
		t.partitions.Delete(partition)
		if t.partitions.Len() == 0 {
			g.offsets.Delete(topic)
		}
		s.removeIfUnused(g)
	}
}

// committedOffset returns what the group committed for the partition of the topic that has the name now. An offset of a topic that was deleted
// says nothing about its successor.
func (g *group) committedOffset(topics Topics, topic string, partition int32) (offsetAndMetadata, bool) {
	t := g.offsets.At(topic)
	if t == nil {
		return offsetAndMetadata{}, false
	}
	c, known := t.partitions.Get(partition)
	return c, known && isSameTopic(topics, topic, c.topicID)
}

// isSameTopic says whether the name still means the topic with the id. Where one of the two is not known, it does.
func isSameTopic(topics Topics, name string, id protocol.UUID) bool {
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
	g, member, err := s.validateOffsetCommit(version, m)
	for _, topic := range m.Topics {
		for _, p := range topic.Partitions {
			if err == nil && topic.TopicId == s.options.Topics.ID(topic.Name) && !s.isMetadataTooLarge(p.CommittedMetadata) {
				err = validatePartitionCommit(member, m.GenerationIdOrMemberEpoch, topic.TopicId, p.PartitionIndex)
			}
		}
	}
	now := int64(s.host.Wall())
	response := &protocol.OffsetCommitResponse{Topics: make([]protocol.OffsetCommitResponseTopic, len(m.Topics))}
	for i := range m.Topics {
		topic := &m.Topics[i]
		row := &response.Topics[i]
		row.Name, row.TopicId = topic.Name, topic.TopicId
		id := s.options.Topics.ID(topic.Name)
		for _, p := range topic.Partitions {
			code, _ := err.(protocol.Error)
			if err == nil && topic.TopicId != id {
				code = unknownTopicError(version)
			}
			if err == nil && s.isMetadataTooLarge(p.CommittedMetadata) {
				code = protocol.ErrOffsetMetadataTooLarge
			}
			row.Partitions = append(row.Partitions, protocol.OffsetCommitResponsePartition{PartitionIndex: p.PartitionIndex, ErrorCode: code})
			if code != protocol.ErrNone {
				continue
			}
			c := offsetAndMetadata{
				offset: p.CommittedOffset, leaderEpoch: p.CommittedLeaderEpoch, metadata: p.CommittedMetadata.Value,
				commitTimestamp: now, expireTimestamp: -1, topicID: id,
			}
			if m.RetentionTimeMs >= 0 {
				c.expireTimestamp = now + m.RetentionTimeMs
			}
			s.commitOffset(g, topic.Name, p.PartitionIndex, c)
		}
	}
	respondOnCommit(s, reply, response)
}

// validatePartitionCommit returns an error if the member, which may be nil, may not commit the partition in the epoch.
func validatePartitionCommit(member commitValidator, epoch int32, topic protocol.UUID, partition int32) error {
	if member != nil {
		if code := member.validateCommit(epoch, topic, partition); code != protocol.ErrNone {
			return code
		}
	}
	return nil
}

// isMetadataTooLarge reports whether an offset's metadata exceeds offset.metadata.max.bytes.
func (s *Groups) isMetadataTooLarge(metadata protocol.NullString) bool {
	return utf16Length(metadata.Value) > s.options.Config.MaxMetadataBytes
}

// utf16Length returns how long a text is to Kafka, which counts as Java does: what takes more than 16 bits counts twice.
func utf16Length(text string) (n int) {
	for _, r := range text {
		if n++; r >= 0x10000 {
			n++
		}
	}
	return n
}

// unknownTopicError returns what a version of OffsetCommit is told of a topic that is not there any more.
func unknownTopicError(version int16) protocol.Error {
	if version >= offsetCommitTopicIDVersion {
		return protocol.ErrUnknownTopicId
	}
	return protocol.ErrUnknownTopicOrPartition
}

// offsetCommitTopicIDVersion is the version of OffsetCommit from which on clients name topics by their ids.
const offsetCommitTopicIDVersion = 10

func (s *Groups) commitOffset(g *group, topic string, partition int32, c offsetAndMetadata) {
	c.recordOffset = s.host.NextOffset()
	s.appendOffset(g.id, topic, partition, &c)
	s.setOffset(g.id, topic, partition, c)
}

// appendOffset appends the record of a committed offset, and returns it.
func (s *Groups) appendOffset(id, topic string, partition int32, c *offsetAndMetadata) (key, value []byte) {
	version := int16(offsetValueVersion)
	if c.expireTimestamp >= 0 {
		version = expiringOffsetValueVersion
	}
	return s.appendRecord(&protocol.OffsetCommitKey{Group: id, Topic: topic, Partition: partition}, &protocol.OffsetCommitValue{
		Offset: c.offset, LeaderEpoch: c.leaderEpoch, Metadata: c.metadata, CommitTimestamp: c.commitTimestamp, ExpireTimestamp: c.expireTimestamp, TopicId: c.topicID,
	}, version)
}

// offsetCommitGroupNotFoundVersion is the version of OffsetCommit from which on a member of a group that is gone is told so.
const offsetCommitGroupNotFoundVersion = 9

// validateOffsetCommit says whether the request may speak for the group. A group without members takes offsets from anybody who claims none: an
// operator's tool, or a consumer that was assigned its partitions. If a member is returned, each of its partitions has to be looked at.
func (s *Groups) validateOffsetCommit(version int16, m *protocol.OffsetCommitRequest) (*group, commitValidator, error) {
	g := s.groups.At(m.GroupId)
	if g == nil {
		switch {
		case m.GenerationIdOrMemberEpoch < 0:
			return s.getOrCreate(m.GroupId), nil, nil
		case version >= offsetCommitGroupNotFoundVersion:
			return nil, nil, protocol.ErrGroupIdNotFound
		default:
			return nil, nil, protocol.ErrIllegalGeneration
		}
	}
	member, err := g.typed().validateOffsetCommit(version, m)
	return g, member, err
}

// FetchOffsets returns how far a group has read: of the partitions asked for, or of all. stable refuses partitions for which a transaction
// is open: its offsets may be about to count.
func (s *Groups) FetchOffsets(m *protocol.OffsetFetchRequestGroup, stable bool, reply func(*protocol.OffsetFetchResponseGroup, error)) {
	response := &protocol.OffsetFetchResponseGroup{GroupId: m.GroupId}
	g := s.groups.At(m.GroupId)
	if g != nil {
		if response.ErrorCode = g.typed().validateOffsetFetch(m); response.ErrorCode != protocol.ErrNone {
			respondOnCommit(s, reply, response)
			return
		}
	}
	if m.Topics == nil && g != nil {
		for name, t := range g.offsets.All {
			row := protocol.OffsetFetchResponseTopics{Name: name, TopicId: s.options.Topics.ID(name)}
			for partition := range t.partitions.All {
				if p := s.fetchOffset(m.GroupId, name, partition, stable); p.CommittedOffset >= 0 || p.ErrorCode != protocol.ErrNone {
					row.Partitions = append(row.Partitions, p)
				}
			}
			if len(row.Partitions) > 0 {
				response.Topics = append(response.Topics, row)
			}
		}
	}
	for i := range m.Topics {
		topic := &m.Topics[i]
		row := protocol.OffsetFetchResponseTopics{Name: topic.Name, TopicId: topic.TopicId}
		for _, partition := range topic.PartitionIndexes {
			row.Partitions = append(row.Partitions, s.fetchOffset(m.GroupId, topic.Name, partition, stable))
		}
		response.Topics = append(response.Topics, row)
	}
	respondOnCommit(s, reply, response)
}

// fetchOffset returns the row of one partition. A transaction may hold the first offsets of a group, which does not exist until then.
func (s *Groups) fetchOffset(id, topic string, partition int32, stable bool) protocol.OffsetFetchResponsePartitions {
	row := protocol.OffsetFetchResponsePartitions{
		PartitionIndex: partition, CommittedOffset: -1, CommittedLeaderEpoch: -1, Metadata: protocol.String(""),
	}
	if stable && s.hasPendingOffset(id, topic, partition) {
		row.ErrorCode = protocol.ErrUnstableOffsetCommit
		return row
	}
	g := s.groups.At(id)
	if g == nil {
		return row
	}
	if c, known := g.committedOffset(s.options.Topics, topic, partition); known {
		row.CommittedOffset, row.CommittedLeaderEpoch, row.Metadata = c.offset, c.leaderEpoch, protocol.String(c.metadata)
	}
	return row
}

// DeleteOffsets forgets how far a group has read. A topic that members subscribe to is refused.
func (s *Groups) DeleteOffsets(m *protocol.OffsetDeleteRequest, reply func(*protocol.OffsetDeleteResponse, error)) {
	response := &protocol.OffsetDeleteResponse{}
	defer respondOnCommit(s, reply, response)
	g := s.groups.At(m.GroupId)
	if g == nil {
		response.ErrorCode = protocol.ErrGroupIdNotFound
		return
	}
	if response.ErrorCode = g.typed().validateOffsetDelete(); response.ErrorCode != protocol.ErrNone {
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
			case g.typed().isSubscribedTo(topic.Name):
				result.ErrorCode = protocol.ErrGroupSubscribedToTopic
			default:
				s.deleteOffset(g, topic.Name, p.PartitionIndex)
			}
			row.Partitions = append(row.Partitions, result)
		}
		response.Topics = append(response.Topics, row)
	}
	s.removeIfUnused(g)
}

// deleteOffset writes down that an offset is gone, if one is committed or an open transaction holds one.
func (s *Groups) deleteOffset(g *group, topic string, partition int32) {
	t, known := g.offsets.At(topic), false
	if t != nil {
		_, known = t.partitions.Get(partition)
	}
	if known || s.hasPendingOffset(g.id, topic, partition) {
		s.removePendingOffset(g.id, topic, partition, s.host.NextOffset())
		s.appendRecord(&protocol.OffsetCommitKey{Group: g.id, Topic: topic, Partition: partition}, nil, 0)
	}
	if !known {
		return
	}
	t.partitions.Delete(partition)
	if t.partitions.Len() == 0 {
		g.offsets.Delete(topic)
	}
}
