package clustertest

import (
	"cmp"
	"time"

	"barnabas/core/protocol"
)

// transaction is a transaction as its producer has seen it.
type transaction struct {
	epoch       int16
	offsets     map[partitionID]int64
	wantsCommit bool // its last EndTxn request was a commit
	hasEnded    bool // that request was acknowledged

	offsetsAt       time.Duration // of its last TxnOffsetCommit request
	lacksGeneration bool          // that request did not name a generation of the group
}

func (t *transaction) isCommitted() bool { return t.wantsCommit && t.hasEnded }

// transaction returns a producer's open transaction, and begins one if necessary.
func (p *processHistory) transaction(producerID int64, epoch int16) *transaction {
	if p.transactions == nil {
		p.transactions = make(map[int64]*transaction)
	}
	if t := p.transactions[producerID]; t == nil || t.hasEnded || t.epoch != epoch {
		p.transactions[producerID] = &transaction{epoch: epoch, offsets: make(map[partitionID]int64)}
	}
	return p.transactions[producerID]
}

func (c *Cluster) recordTxnOffsets(x *exchange, request *protocol.TxnOffsetCommitRequest) {
	x.process.commitsInTransactions = true
	t := x.process.transaction(request.ProducerId, request.ProducerEpoch)
	t.offsetsAt, t.lacksGeneration = x.at, request.GenerationId < 0
	for _, topic := range request.Topics {
		for _, row := range topic.Partitions {
			t.offsets[partitionID{cmp.Or(topic.Name, c.topicName(topic.TopicId)), row.PartitionIndex}] = row.CommittedOffset
		}
	}
}

func (h *history) recordTxnEnd(x *exchange) {
	if x.ends == nil || x.outcome != outcomeAcknowledged {
		return
	}
	x.ends.hasEnded = true
	if x.ends.wantsCommit {
		x.process.commits = append(x.process.commits, x)
		for id, offset := range x.ends.offsets {
			h.txnCommits[id] = append(h.txnCommits[id], offsetStep{exchange: x, end: offset})
		}
	}
}
