package precondition

import (
	"bytes"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/sim/internal/checks/diskformat"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
)

// This file checks that a broker with a damaged disk serves each batch under the offset and the leader
// epoch at which a leader has appended it (rule J43). The batch's CRC covers neither.

// batchIdentity tells the batches of a partition apart by fields that their CRC covers. A batch that
// compaction has rewritten has another identity, and is not checked.
type batchIdentity struct {
	log        view.LogKey
	crc        uint32
	size       int64
	producerID int64
}

// placement is where a batch was appended.
type placement struct {
	base       int64
	epoch      int32
	isRepeated bool // the same bytes were appended again
}

func identityOf(r *replica.Partition, h *diskformat.BatchHeader) batchIdentity {
	return batchIdentity{view.KeyOfLog(r.Log), h.CRC, h.Size, h.ProducerID}
}

// recordPlacement records a leader's append. A repair may write a marker again at another offset.
func (p *Process) recordPlacement(r *replica.Partition, base record.Offset, batch []byte) {
	h := diskformat.ParseBatchHeader(batch)
	if h.Attributes.IsControl() {
		return
	}
	identity := identityOf(r, &h)
	_, isRepeated := p.run.placements[identity]
	p.run.placements[identity] = placement{int64(base), int32(epochOf(r)), isRepeated}
}

// checkPlacements checks the batches of a response to a consumer or a follower.
func (p *Process) checkPlacements(m *protocol.FetchResponse) {
	if !p.broker.MayHaveLostBytes() {
		return
	}
	for i := range m.Responses {
		topic := &m.Responses[i]
		for k := range topic.Partitions {
			row := &topic.Partitions[k]
			if row.Records.Len() == 0 {
				continue
			}
			if r := p.replicaOf(topic.Topic, topic.TopicId, row.PartitionIndex); r != nil {
				p.checkBatchPlacements(r, append(bytes.Join(row.Records.Parts, nil), row.Records.Bytes...))
			}
		}
	}
}

func (p *Process) checkBatchPlacements(r *replica.Partition, batches []byte) {
	for len(batches) >= diskformat.BatchHeaderBytes {
		h := diskformat.ParseBatchHeader(batches)
		want, isKnown := p.run.placements[identityOf(r, &h)]
		if isKnown && !want.isRepeated && !p.require(unjustifiedResponse, h.Base == want.base && h.Epoch == want.epoch) {
			p.reportf(unjustifiedResponse,
				"serves a batch of %s as offset %d in leader epoch %d, but it was appended at offset %d in epoch %d (rule J43)",
				violation.Partition(r.Log.Name), h.Base, h.Epoch, violation.Offset(want.base), want.epoch)
			return
		}
		batches = batches[min(h.Size, int64(len(batches))):]
	}
}
