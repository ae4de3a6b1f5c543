package sim

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/linearizability"
)

// In a single-broker run, a client may delete and recreate a topic. The register checks of package
// linearizability need the metadata offset of each change and read, which this file supplies.

// hasIntactMetadata reports whether the broker cannot have lost committed metadata, whose offsets
// it would use again.
func (b *broker) hasIntactMetadata() bool {
	return !b.diskFaults.corrupted && !b.diskFaults.lostSyncedData
}

// witnessTopicRecords reports the topic changes in a committed metadata batch to the witness. The
// broker reports an invalid batch itself.
func (b *broker) witnessTopicRecords(batch []byte) {
	h, err := record.ParseHeader(batch)
	if err != nil || h.Attributes.IsControl() || !b.hasIntactMetadata() {
		return
	}
	_ = record.Walk(slices.Clone(batch[record.HeaderBytes:h.Length]), h.Count, func(encoded *record.Record) error {
		decoded, err := protocol.DecodeRecord(encoded.Value)
		offset := int64(h.BaseOffset) + int64(encoded.OffsetDelta)
		switch m := decoded.Message.(type) {
		case *protocol.TopicRecord:
			b.sim.witness.TopicRecordCommitted(linearizability.Create, m.TopicId, offset)
		case *protocol.RemoveTopicRecord:
			b.sim.witness.TopicRecordCommitted(linearizability.Delete, m.TopicId, offset)
		}
		return err
	})
}

// imageEndAt implements client.Hooks.ImageEnd.
func (s *simulation) imageEndAt(address string) int64 {
	if b := s.brokerAt(address); b.up && b.hasIntactMetadata() {
		return int64(b.process.Image().End)
	}
	return -1
}
