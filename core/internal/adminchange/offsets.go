package adminchange

import (
	"cmp"
	"fmt"

	"barnabas/core/metadata"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
)

// offsetList joins the partitions of a group's request that have the same result into one change.
type offsetList struct {
	byResult ordered.Map[protocol.Error, []byte]
}

func (l *offsetList) add(result protocol.Error, format string, args ...any) {
	l.byResult.Set(result, fmt.Appendf(append(l.byResult.At(result), ' '), format, args...))
}

func (c *changes) addOffsets(group string, l *offsetList) {
	for result, text := range l.byResult.All {
		c.add("group", group, result, "%s", text[1:])
	}
}

// IsOffsetReset reports whether a commit comes from outside the group. The protocol does not
// distinguish an administrator from a consumer that assigns its own partitions.
func IsOffsetReset(m *protocol.OffsetCommitRequest) bool { return m.GenerationIdOrMemberEpoch < 0 }

func (c *changes) setOffsets(
	m *protocol.OffsetCommitRequest, response *protocol.OffsetCommitResponse, image *metadata.Image,
) {
	if !IsOffsetReset(m) {
		return
	}
	nameOf := func(name string, id protocol.UUID) string {
		if id.IsZero() {
			return name
		}
		if t := image.Topic(id); t != nil {
			return t.Name
		}
		return id.String()
	}
	results := make(results[partitionKey])
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			results.add(partitionKey{nameOf(t.Name, t.TopicId), p.PartitionIndex}, p.ErrorCode)
		}
	}
	var list offsetList
	for _, t := range m.Topics {
		name := nameOf(t.Name, t.TopicId)
		for _, p := range t.Partitions {
			list.add(results.take(partitionKey{name, p.PartitionIndex}), "%.256s:%d=%d", name, p.PartitionIndex, p.CommittedOffset)
		}
	}
	c.addOffsets(m.GroupId, &list)
}

func (c *changes) deleteOffsets(m *protocol.OffsetDeleteRequest, response *protocol.OffsetDeleteResponse) {
	if response.ErrorCode != protocol.ErrNone {
		c.add("group", m.GroupId, response.ErrorCode, "")
		return
	}
	var list offsetList
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			list.add(p.ErrorCode, "%.256s:%d", t.Name, p.PartitionIndex)
		}
	}
	c.addOffsets(m.GroupId, &list)
}

func (c *changes) setShareOffsets(
	m *protocol.AlterShareGroupOffsetsRequest, response *protocol.AlterShareGroupOffsetsResponse,
) {
	results := make(results[partitionKey])
	for _, t := range response.Responses {
		for _, p := range t.Partitions {
			results.add(partitionKey{t.TopicName, p.PartitionIndex}, p.ErrorCode)
		}
	}
	var list offsetList
	for _, t := range m.Topics {
		for _, p := range t.Partitions {
			result := cmp.Or(response.ErrorCode, results.take(partitionKey{t.TopicName, p.PartitionIndex}))
			list.add(result, "%.256s:%d=%d", t.TopicName, p.PartitionIndex, p.StartOffset)
		}
	}
	c.addOffsets(m.GroupId, &list)
}

func (c *changes) deleteShareOffsets(
	m *protocol.DeleteShareGroupOffsetsRequest, response *protocol.DeleteShareGroupOffsetsResponse,
) {
	if response.ErrorCode != protocol.ErrNone {
		c.add("group", m.GroupId, response.ErrorCode, "")
		return
	}
	var list offsetList
	for _, t := range response.Responses {
		list.add(t.ErrorCode, "%.256s", t.TopicName)
	}
	c.addOffsets(m.GroupId, &list)
}
