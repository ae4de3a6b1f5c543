package doctor

import (
	"fmt"
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/quorum"
	"barnabas/core/record"
)

type partitionID struct {
	topic     protocol.UUID
	partition int32
}

// affectedPartitions returns the partitions whose replicas may hold different committed records,
// because a survivor and the source disagree on their leaders or ISRs.
func affectedPartitions(source *quorum.Survivor, survivors []*quorum.Survivor) (names []string) {
	changed := make(map[partitionID]bool)
	for _, s := range survivors {
		// Either history may have committed records that the other lacks.
		if fork := s.FirstMissingFrom(source); fork < s.End {
			addChangedPartitions(changed, slices.Concat(s.Batches, source.Batches), fork)
		}
	}
	for _, topic := range source.Image.Topics.All {
		for id, kept := range topic.Partitions.All {
			// Snapshots hide the changes, but not a result that cannot have led to the source's.
			isContradicted := slices.ContainsFunc(survivors, func(s *quorum.Survivor) bool {
				return !mayPrecede(s.Image.Partition(topic.ID, id), kept)
			})
			if isContradicted || changed[partitionID{topic.ID, id}] {
				names = append(names, fmt.Sprintf("%s-%d", topic.Name, id))
			}
		}
	}
	return names
}

// addChangedPartitions adds the partitions that the metadata batches change from the offset on.
func addChangedPartitions(changed map[partitionID]bool, batches [][]byte, from record.Offset) {
	for _, batch := range batches {
		h, err := record.ParseHeader(batch)
		if err != nil || h.Attributes.IsControl() || h.EndOffset() <= from {
			continue
		}
		// The plan already warns of metadata that is unreadable.
		_ = record.Walk(batch[record.HeaderBytes:h.Length], h.Count, func(encoded *record.Record) error {
			decoded, err := protocol.DecodeRecord(encoded.Value)
			switch m := decoded.Message.(type) {
			case *protocol.PartitionRecord:
				changed[partitionID{m.TopicId, m.PartitionId}] = true
			case *protocol.PartitionChangeRecord:
				changed[partitionID{m.TopicId, m.PartitionId}] = true
			}
			return err
		})
	}
}

// mayPrecede reports whether one history can lead from the earlier state of a partition, which may be
// nil, to the later one.
func mayPrecede(earlier, later *metadata.Partition) bool {
	if earlier == nil {
		return true
	}
	hasSameLeader := earlier.LeaderEpoch == later.LeaderEpoch && earlier.Leader == later.Leader
	if earlier.PartitionEpoch == later.PartitionEpoch {
		return hasSameLeader && slices.Equal(earlier.ISR, later.ISR)
	}
	return earlier.PartitionEpoch < later.PartitionEpoch && (hasSameLeader || earlier.LeaderEpoch < later.LeaderEpoch)
}
