package topicrestore

import (
	"errors"
	"maps"
	"slices"

	"barnabas/core/protocol"
)

// position is where a group continues in a partition: a consumer group's committed offset, or a share
// group's start offset.
type position struct {
	source     int64
	translated int64 // the new offset of the first restored record at or after source
	metadata   string
}

// groupKey identifies a group in the restore point.
type groupKey struct {
	name    string
	isShare bool
}

// groupPositions are the positions in one topic, by group and partition.
type groupPositions map[groupKey]map[int32]*position

// set removes the position if p is nil or negative.
func (g groupPositions) set(group groupKey, partition int32, p *position) {
	switch {
	case p == nil || p.source < 0:
		if delete(g[group], partition); len(g[group]) == 0 {
			delete(g, group)
		}
	case g[group] == nil:
		g[group] = map[int32]*position{partition: p}
	default:
		g[group][partition] = p
	}
}

func (g groupPositions) inPartition(partition int32) (all []*position) {
	for _, positions := range g {
		if p := positions[partition]; p != nil {
			all = append(all, p)
		}
	}
	return all
}

func (g groupPositions) names() (names []string) {
	for group := range maps.Keys(g) {
		names = append(names, group.name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// replay applies a committed record of an internal topic, if it has a position in the source. As in
// the coordinator, the later of two records wins, whichever was committed first.
func (g groupPositions) replay(s *source, topic protocol.InternalTopic, r sourceRecord) error {
	key, err := topic.DecodeKey(r.Key)
	if err != nil {
		if errors.As(err, new(*protocol.UnknownTypeError)) {
			return nil
		}
		return err
	}
	var group groupKey
	var partition int32
	var isOfSource bool
	switch k := key.(type) {
	case *protocol.OffsetCommitKey:
		group, partition, isOfSource = groupKey{k.Group, false}, k.Partition, k.Topic == s.topic
	case *protocol.LegacyOffsetCommitKey:
		group, partition, isOfSource = groupKey{k.Group, false}, k.Partition, k.Topic == s.topic
	case *protocol.ShareSnapshotKey:
		group, partition, isOfSource = groupKey{k.GroupId, true}, k.Partition, k.TopicId == s.topicID
	case *protocol.ShareUpdateKey:
		group, partition, isOfSource = groupKey{k.GroupId, true}, k.Partition, k.TopicId == s.topicID
	}
	if !isOfSource || partition < 0 || int(partition) >= len(s.logs) {
		return nil
	}
	var value protocol.Message
	if r.Value != nil {
		value, _, err = topic.DecodeValue(key.APIKey(), r.Value)
		if err != nil {
			return err
		}
	}
	var p *position
	switch v := value.(type) {
	case *protocol.OffsetCommitValue:
		if v.TopicId.IsZero() || v.TopicId == s.topicID { // not an earlier topic with the same name
			p = &position{source: v.Offset, metadata: v.Metadata}
		}
	case *protocol.LegacyOffsetCommitValue:
		p = &position{source: v.Offset, metadata: v.Metadata}
	case *protocol.ShareSnapshotValue:
		p = &position{source: v.StartOffset}
	case *protocol.ShareUpdateValue:
		if v.StartOffset < 0 { // unchanged
			return nil
		}
		p = &position{source: v.StartOffset}
	}
	g.set(group, partition, p)
	return nil
}
