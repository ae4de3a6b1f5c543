package api

import (
	"barnabas/core/coordinator"
	"barnabas/core/group"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/simhook"
	"barnabas/core/wire"
)

// txnCommitTopicIDSince is the first TxnOffsetCommit version that identifies topics by ID.
const txnCommitTopicIDSince = 6

// txnOffsetCommit stores a group's offsets as part of a transaction. They take effect when the
// transaction commits.
//
// Key 28, versions 0–6 (flexible from 3). From version 6, topics are identified by ID (KIP-1319).
//
//   - Before version 5, a request that may belong to an earlier transaction must be retried (rule S35).
func (h *Handlers) txnOffsetCommit(r *wire.Request, m *protocol.TxnOffsetCommitRequest) {
	missing := &protocol.TxnOffsetCommitResponse{} // collects unknown and unauthorized partitions
	fail := func(err error) {
		response := &protocol.TxnOffsetCommitResponse{Topics: missing.Topics}
		code := txnErrorCode(err, r.Header.RequestApiVersion, producerFencedSince)
		for _, topic := range m.Topics {
			row := protocol.TxnOffsetCommitResponseTopic{Name: topic.Name, TopicId: topic.TopicId}
			for _, p := range topic.Partitions {
				row.Partitions = append(row.Partitions, protocol.TxnOffsetCommitResponsePartition{PartitionIndex: p.PartitionIndex, ErrorCode: code})
			}
			response.Topics = append(response.Topics, row)
		}
		r.Respond(response, nil)
	}
	err := h.check(r, OperationWrite, ResourceTransactionalID, m.TransactionalId)
	if err == nil {
		err = h.check(r, OperationRead, ResourceGroup, m.GroupId)
	}
	if err == nil {
		err = checkGroupID(m.GroupId)
	}
	if err != nil {
		fail(err)
		return
	}
	bytes := h.removeInvalidTxnCommits(r, m, missing)
	if len(m.Topics) == 0 {
		r.Respond(missing, nil)
		return
	}
	if bytes > h.options.Groups.CommitBytesMax {
		fail(protocol.ErrInvalidCommitOffsetSize)
		return
	}
	shard, err := h.groups.shardOf(r, OperationRead, m.GroupId)
	if err != nil {
		fail(err)
		return
	}
	within := protocol.AddPartitionsToTxnTransaction{
		TransactionalId: m.TransactionalId, ProducerId: m.ProducerId, ProducerEpoch: m.ProducerEpoch,
		VerifyOnly: r.Header.RequestApiVersion < commitAddsPartitionsSince,
		Topics:     []protocol.AddPartitionsToTxnTopic{{Name: offsetsTopic, Partitions: []int32{shard.Partition()}}},
	}
	ended := shard.CompletedTransactions(m.ProducerId)
	h.verifyTxnPartitions(&within, func(codes []protocol.Error) {
		if codes[0] != protocol.ErrNone {
			fail(commitVerificationError(codes[0], r.Header.RequestApiVersion))
			return
		}
		h.stageOffsets(r, m, shard, bytes, ended, missing, fail)
	})
}

// stageOffsets stores the offsets as pending until the transaction ends. ended is the shard's
// CompletedTransactions from before the transaction was verified.
func (h *Handlers) stageOffsets(
	r *wire.Request, m *protocol.TxnOffsetCommitRequest, shard *coordinator.Shard[*group.Groups], bytes, ended int,
	missing *protocol.TxnOffsetCommitResponse, fail func(error),
) {
	shard.DecideTransactional(bytes, func() {
		if err := shard.CheckProducer(m.ProducerId, m.ProducerEpoch); err != nil {
			fail(err)
			return
		}
		// A marker that overtook the verification would leave the offsets to the next transaction.
		// From version 5 on, such a marker has a newer epoch.
		if r.Header.RequestApiVersion < commitAddsPartitionsSince && shard.CompletedTransactions(m.ProducerId) != ended {
			fail(protocol.ErrInvalidTxnState)
			return
		}
		if r.Header.RequestApiVersion < commitAddsPartitionsSince {
			fenced := fenceRequest(r, m.ProducerEpoch, 0)
			isAdmitted := shard.AdmitRequest(m.ProducerId, &fenced)
			if mutant.On(mutant.LateOffsetsAccepted) {
				isAdmitted = true
			}
			if !isAdmitted {
				fail(h.rejectAsLate(r, m.ProducerId))
				return
			}
		}
		shard.Machine().CommitOffsetsInTxn(r.Header.RequestApiVersion, m, func(response *protocol.TxnOffsetCommitResponse, err error) {
			if err != nil {
				fail(coordinatorError(err))
				return
			}
			response.Topics = append(response.Topics, missing.Topics...)
			r.Respond(response, nil)
		})
		h.env.Probe.Hit(simhook.ProbeOffsetsStaged)
	}, func(err error) { fail(coordinatorError(err)) })
}

// removeInvalidTxnCommits moves unknown and unauthorized partitions from the request to missing. It
// fills in the names of topics given by ID, and returns an upper bound on the size of the remaining
// offset records.
func (h *Handlers) removeInvalidTxnCommits(r *wire.Request, m *protocol.TxnOffsetCommitRequest, missing *protocol.TxnOffsetCommitResponse) (bytes int) {
	topics := m.Topics[:0:0]
	for _, topic := range m.Topics {
		isUnknownID := r.Header.RequestApiVersion >= txnCommitTopicIDSince
		if found := h.image().Topic(topic.TopicId); isUnknownID && found != nil {
			topic.Name, isUnknownID = found.Name, false
		}
		good := topic.Partitions[:0:0]
		bad := protocol.TxnOffsetCommitResponseTopic{Name: topic.Name, TopicId: topic.TopicId}
		for _, p := range topic.Partitions {
			code := protocol.ErrUnknownTopicId
			if !isUnknownID {
				code, _ = errorCode(h.checkPartition(r, OperationRead, topic.Name, p.PartitionIndex))
			}
			if code == protocol.ErrNone && h.partitionExists(topic.Name, p.PartitionIndex) {
				good = append(good, p)
				bytes += offsetRecordBytes + len(m.GroupId) + len(topic.Name) + len(p.CommittedMetadata.Value)
				continue
			}
			if code == protocol.ErrNone {
				code = protocol.ErrUnknownTopicOrPartition
			}
			bad.Partitions = append(bad.Partitions, protocol.TxnOffsetCommitResponsePartition{PartitionIndex: p.PartitionIndex, ErrorCode: code})
		}
		if topic.Partitions = good; len(good) > 0 {
			topics = append(topics, topic)
		}
		if len(bad.Partitions) > 0 {
			missing.Topics = append(missing.Topics, bad)
		}
	}
	m.Topics = topics
	return bytes
}

func rejectTxnOffsetCommit(m *protocol.TxnOffsetCommitRequest, err error) *protocol.TxnOffsetCommitResponse {
	code, _ := errorCode(err)
	return &protocol.TxnOffsetCommitResponse{Topics: mapSlice(m.Topics, func(t *protocol.TxnOffsetCommitRequestTopic) protocol.TxnOffsetCommitResponseTopic {
		return protocol.TxnOffsetCommitResponseTopic{Name: t.Name, TopicId: t.TopicId, Partitions: mapSlice(t.Partitions,
			func(p *protocol.TxnOffsetCommitRequestPartition) protocol.TxnOffsetCommitResponsePartition {
				return protocol.TxnOffsetCommitResponsePartition{PartitionIndex: p.PartitionIndex, ErrorCode: code}
			})}
	})}
}

func txnOffsetCommitResources(m *protocol.TxnOffsetCommitRequest, name resourceVisitor) {
	name.transaction(m.TransactionalId)
	name.group(m.GroupId)
	for i := range m.Topics {
		t := &m.Topics[i]
		name.partitions(t.Name, t.TopicId, mapSlice(t.Partitions, func(p *protocol.TxnOffsetCommitRequestPartition) int32 { return p.PartitionIndex }))
	}
}
