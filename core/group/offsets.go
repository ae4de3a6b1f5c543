package group

import (
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// offsetAndMetadata is a committed offset.
type offsetAndMetadata struct {
	recordOffset    record.Offset // log offset of the commit record
	offset          int64
	leaderEpoch     int32 // leader epoch of the last consumed record; -1 if unknown
	metadata        string
	commitTimestamp int64         // wall-clock time of the commit
	expireTimestamp int64         // wall-clock expiration time; -1 to use the broker's retention
	topicID         protocol.UUID // the topic's ID at the time of the commit; zero if unknown
}

// offsetValueVersion is the version of offset records. Offsets with their own retention use an
// older version.
const (
	offsetValueVersion         = 4
	expiringOffsetValueVersion = 1
)

// setOffset stores a committed offset. The later of two records wins, even if the earlier one
// belongs to a transaction that committed afterwards.
func (s *Groups) setOffset(id, topic string, partition int32, c offsetAndMetadata) {
	// Old record versions, and those with their own retention, have no topic ID. Binding them to
	// the current topic lets its deletion remove them even if the name is reused at once.
	if c.topicID.IsZero() {
		c.topicID = s.options.Topics.ID(topic)
	}
	g := s.getOrCreate(id)
	t := g.offsets.At(topic)
	if t == nil {
		t = &topicOffsets{}
		g.offsets.Set(topic, t)
	}
	if before, known := t.get(partition); !known || before.recordOffset <= c.recordOffset {
		t.set(partition, c)
	}
}

// removeOffset removes a committed offset, unless a later record has replaced it.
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
	if c, known := t.get(partition); known && c.recordOffset <= at {
		t.remove(partition)
		if len(t.rows) == 0 {
			g.offsets.Delete(topic)
		}
		s.removeIfUnused(g)
	}
}

// committedOffset returns the group's offset for a partition. An offset of a deleted topic does not
// apply to a new topic with the same name.
func (g *group) committedOffset(topics Topics, topic string, partition int32) (offsetAndMetadata, bool) {
	t := g.offsets.At(topic)
	if t == nil {
		return offsetAndMetadata{}, false
	}
	c, known := t.get(partition)
	return c, known && isSameTopic(topics, topic, c.topicID)
}

// isSameTopic reports whether the name still refers to the topic with this ID. It returns true if
// either ID is unknown.
func isSameTopic(topics Topics, name string, id protocol.UUID) bool {
	now := topics.ID(name)
	if mutant.On(mutant.OffsetsOutliveTopic) {
		return true
	}
	return now.IsZero() || id.IsZero() || now == id
}

// CommitOffsets handles OffsetCommit, and responds once the offsets are durable. The request's
// topics have both names and IDs, and its partitions existed when it arrived. The IDs are checked
// again, because the request may have waited for log space, and an offset of a topic deleted
// meanwhile would apply to a new topic with the same name.
func (s *Groups) CommitOffsets(version int16, m *protocol.OffsetCommitRequest, reply func(*protocol.OffsetCommitResponse, error)) {
	member, err := s.validateOffsetCommit(version, m)
	isAdmitted := false
	for _, topic := range m.Topics {
		for _, p := range topic.Partitions {
			if err == nil && topic.TopicId == s.options.Topics.ID(topic.Name) && !s.isMetadataTooLarge(p.CommittedMetadata) {
				err = validatePartitionCommit(member, m.GenerationIdOrMemberEpoch, topic.TopicId, p.PartitionIndex)
			}
			if err == nil && !isAdmitted {
				isAdmitted, err = s.admitOffset(m.GroupId, topic.Name, p.PartitionIndex, p.CommittedMetadata.Value)
			}
		}
	}
	var g *group
	if err == nil {
		g = s.getOrCreate(m.GroupId)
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

// validatePartitionCommit returns an error if the member, which may be nil, may not commit for the
// partition with this member epoch.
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

// utf16Length returns the length of a string in UTF-16 code units, which is how Kafka measures it.
func utf16Length(text string) (n int) {
	for _, r := range text {
		if n++; r >= 0x10000 {
			n++
		}
	}
	return n
}

// unknownTopicError returns the error that this version of OffsetCommit uses for a deleted topic.
func unknownTopicError(version int16) protocol.Error {
	if version >= offsetCommitTopicIDVersion {
		return protocol.ErrUnknownTopicId
	}
	return protocol.ErrUnknownTopicOrPartition
}

// offsetCommitTopicIDVersion is the first version of OffsetCommit that identifies topics by ID.
const offsetCommitTopicIDVersion = 10

func (s *Groups) commitOffset(g *group, topic string, partition int32, c offsetAndMetadata) {
	c.recordOffset = s.host.NextOffset()
	s.appendOffset(g.id, topic, partition, &c)
	s.setOffset(g.id, topic, partition, c)
}

// appendOffset appends an offset record, and returns its encoded key and value.
func (s *Groups) appendOffset(id, topic string, partition int32, c *offsetAndMetadata) (key, value []byte) {
	version := int16(offsetValueVersion)
	if c.expireTimestamp >= 0 {
		version = expiringOffsetValueVersion
	}
	return s.appendRecord(&protocol.OffsetCommitKey{Group: id, Topic: topic, Partition: partition}, &protocol.OffsetCommitValue{
		Offset: c.offset, LeaderEpoch: c.leaderEpoch, Metadata: c.metadata, CommitTimestamp: c.commitTimestamp, ExpireTimestamp: c.expireTimestamp, TopicId: c.topicID,
	}, version)
}

// offsetCommitGroupNotFoundVersion is the first version of OffsetCommit that can return
// GROUP_ID_NOT_FOUND.
const offsetCommitGroupNotFoundVersion = 9

// validateOffsetCommit checks that the request may commit for the group. An empty group accepts
// requests without a member, from admin tools and manually assigned consumers. If a validator is
// returned, the caller must check each partition with it.
func (s *Groups) validateOffsetCommit(version int16, m *protocol.OffsetCommitRequest) (commitValidator, error) {
	g := s.groups.At(m.GroupId)
	if g == nil {
		switch {
		case m.GenerationIdOrMemberEpoch < 0:
			return nil, nil
		case version >= offsetCommitGroupNotFoundVersion:
			return nil, protocol.ErrGroupIdNotFound
		default:
			return nil, protocol.ErrIllegalGeneration
		}
	}
	return g.typed().validateOffsetCommit(version, m)
}

// FetchOffsets returns a group's committed offsets, for the requested partitions or for all. If
// stable is set, partitions with an offset in an open transaction return UNSTABLE_OFFSET_COMMIT.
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
			for partition := range t.all {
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

// fetchOffset returns the response for one partition. The group may not exist yet, if its first
// offsets are in an open transaction.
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

// DeleteOffsets handles OffsetDelete. It rejects topics that members subscribe to.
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

// deleteOffset writes a tombstone if the partition has an offset, committed or in an open
// transaction.
func (s *Groups) deleteOffset(g *group, topic string, partition int32) {
	t, known := g.offsets.At(topic), false
	if t != nil {
		_, known = t.get(partition)
	}
	if known || s.hasPendingOffset(g.id, topic, partition) {
		s.removePendingOffset(g.id, topic, partition, s.host.NextOffset())
		s.appendRecord(&protocol.OffsetCommitKey{Group: g.id, Topic: topic, Partition: partition}, nil, 0)
	}
	if !known {
		return
	}
	s.markResized(g)
	t.remove(partition)
	if len(t.rows) == 0 {
		g.offsets.Delete(topic)
	}
}
