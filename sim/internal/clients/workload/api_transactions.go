package workload

import "barnabas/core/protocol"

// The requests in this file name a transactional ID that does not exist. The broker must respond
// that it is not the coordinator, or that it does not know the ID.

// expectUnknownTransaction reports a violation unless code is a coordinator error or says that the
// transactional ID is unknown.
func (a *apiChecker) expectUnknownTransaction(code protocol.Error) {
	none := []protocol.Error{protocol.ErrNotCoordinator, protocol.ErrCoordinatorNotAvailable, protocol.ErrCoordinatorLoadInProgress}
	if a.client.Hooks().HasTransactions { // other clients use transactions, so a coordinator exists
		none = append(none, protocol.ErrInvalidProducerIdMapping, protocol.ErrTransactionalIdNotFound)
	}
	a.expect(code, none...)
}

const (
	unknownID         = "nobody's"
	unknownProducerID = int64(1) << 62 // above the IDs that a recovery skips and fences (rule S50)
)

func (a *apiChecker) listTransactions() {
	a.send(protocol.NewListTransactionsRequest(), 0, func(response protocol.Message, _ int16) {
		got := response.(*protocol.ListTransactionsResponse)
		if a.client.Hooks().HasTransactions {
			a.expect(got.ErrorCode, protocol.ErrNone, protocol.ErrCoordinatorLoadInProgress)
		} else if a.expect(got.ErrorCode, protocol.ErrNone) && len(got.TransactionStates) > 0 {
			a.failf("transactions: got %d, want none", len(got.TransactionStates))
		}
	})
}

func (a *apiChecker) describeTransactions() {
	a.send(&protocol.DescribeTransactionsRequest{TransactionalIds: []string{unknownID}}, 0, func(response protocol.Message, _ int16) {
		a.expectUnknownTransaction(response.(*protocol.DescribeTransactionsResponse).TransactionStates[0].ErrorCode)
	})
}

func (a *apiChecker) addPartitionsToTxn() {
	topics := []protocol.AddPartitionsToTxnTopic{{Name: a.plan.Partition.Topic, Partitions: []int32{a.plan.Partition.Index}}}
	request := &protocol.AddPartitionsToTxnRequest{
		V3AndBelowTransactionalId: unknownID, V3AndBelowProducerId: unknownProducerID, V3AndBelowTopics: topics,
	}
	minVersion, maxVersion := int16(0), int16(3)
	if a.random(2, 3) == 0 {
		minVersion, maxVersion = 4, 5
		request = &protocol.AddPartitionsToTxnRequest{Transactions: []protocol.AddPartitionsToTxnTransaction{{
			TransactionalId: unknownID, ProducerId: unknownProducerID, VerifyOnly: true, Topics: topics,
		}}}
	}
	a.sendInRange(request, minVersion, maxVersion, func(response protocol.Message, version int16) {
		got := response.(*protocol.AddPartitionsToTxnResponse)
		rows := got.ResultsByTopicV3AndBelow
		if version >= 4 {
			rows = got.ResultsByTransaction[0].TopicResults
		}
		a.expectUnknownTransaction(rows[0].ResultsByPartition[0].PartitionErrorCode)
	})
}

func (a *apiChecker) addOffsetsToTxn() {
	request := &protocol.AddOffsetsToTxnRequest{TransactionalId: unknownID, ProducerId: unknownProducerID, GroupId: unknownID}
	a.send(request, 0, func(response protocol.Message, _ int16) {
		a.expectUnknownTransaction(response.(*protocol.AddOffsetsToTxnResponse).ErrorCode)
	})
}

func (a *apiChecker) endTxn() {
	request := &protocol.EndTxnRequest{TransactionalId: unknownID, ProducerId: unknownProducerID, Committed: true}
	a.send(request, 0, func(response protocol.Message, _ int16) {
		a.expectUnknownTransaction(response.(*protocol.EndTxnResponse).ErrorCode)
	})
}

func (a *apiChecker) txnOffsetCommit() {
	request := protocol.NewTxnOffsetCommitRequest()
	request.TransactionalId, request.ProducerId, request.GroupId = unknownID, unknownProducerID, unknownID
	offset := protocol.NewTxnOffsetCommitRequestPartition()
	offset.PartitionIndex = a.plan.Partition.Index
	request.Topics = []protocol.TxnOffsetCommitRequestTopic{{
		Name: a.plan.Partition.Topic, TopicId: a.topicID, Partitions: []protocol.TxnOffsetCommitRequestPartition{offset},
	}}
	a.send(request, 0, func(response protocol.Message, _ int16) {
		code := response.(*protocol.TxnOffsetCommitResponse).Topics[0].Partitions[0].ErrorCode
		if code != protocol.ErrUnknownTopicId || a.standalone { // a broker's metadata may be stale
			a.expectUnknownTransaction(code)
		}
	})
}

// writeTxnMarkers writes a marker to a partition that does not exist.
func (a *apiChecker) writeTxnMarkers() {
	request := &protocol.WriteTxnMarkersRequest{Markers: []protocol.WritableTxnMarker{{
		ProducerId: unknownProducerID, Topics: []protocol.WritableTxnMarkerTopic{{Name: unknownID, PartitionIndexes: []int32{0}}},
	}}}
	a.send(request, 0, func(response protocol.Message, _ int16) {
		a.expect(response.(*protocol.WriteTxnMarkersResponse).Markers[0].Topics[0].Partitions[0].ErrorCode, protocol.ErrUnknownTopicOrPartition)
	})
}
