package e2e

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const errorLoadInProgress = 14

// transacting asks one of the requests of transactions, each time with a transactional id of its own.
func (v *versions) transacting(key, version int16) {
	v.t.Helper()
	const topic = "paid" // other requests count what is in the first one
	v.describe(topic)
	id := fmt.Sprintf("id-%d-%d", key, version)
	find := kmsg.NewPtrFindCoordinatorRequest()
	find.CoordinatorType, find.CoordinatorKeys = 1, []string{id}
	v.want(v.raw.ask(4, find).(*kmsg.FindCoordinatorResponse).Coordinators[0].ErrorCode, errorNone, nil)
	begin := kmsg.NewPtrInitProducerIDRequest()
	begin.TransactionalID, begin.TransactionTimeoutMillis = &id, 10_000
	producer := v.raw.ask(4, begin).(*kmsg.InitProducerIDResponse)
	for producer.ErrorCode == errorLoadInProgress { // the topic has just been made
		producer = v.raw.ask(4, begin).(*kmsg.InitProducerIDResponse)
	}
	v.want(producer.ErrorCode, errorNone, producer)
	add := func(version int16) kmsg.Response {
		request := kmsg.NewPtrAddPartitionsToTxnRequest()
		request.TransactionalID, request.ProducerID, request.ProducerEpoch = id, producer.ProducerID, producer.ProducerEpoch
		request.Topics = []kmsg.AddPartitionsToTxnRequestTopic{{Topic: topic, Partitions: []int32{0}}}
		request.Transactions = []kmsg.AddPartitionsToTxnRequestTransaction{{
			TransactionalID: id, ProducerID: producer.ProducerID, ProducerEpoch: producer.ProducerEpoch,
			Topics: []kmsg.AddPartitionsToTxnRequestTransactionTopic{{Topic: topic, Partitions: []int32{0}}},
		}}
		return v.raw.ask(version, request)
	}
	addOffsets := func(version int16) {
		request := kmsg.NewPtrAddOffsetsToTxnRequest()
		request.TransactionalID, request.ProducerID, request.ProducerEpoch, request.Group = id, producer.ProducerID, producer.ProducerEpoch, "group"
		answer := v.raw.ask(version, request).(*kmsg.AddOffsetsToTxnResponse)
		v.want(answer.ErrorCode, errorNone, answer)
	}
	switch key {
	case 24:
		answer := add(version).(*kmsg.AddPartitionsToTxnResponse)
		if version < 4 {
			v.want(answer.Topics[0].Partitions[0].ErrorCode, errorNone, answer)
		} else {
			v.want(answer.Transactions[0].Topics[0].Partitions[0].ErrorCode, errorNone, answer)
		}
	case 25:
		addOffsets(version)
	case 26:
		add(3)
		request := kmsg.NewPtrEndTxnRequest()
		request.TransactionalID, request.ProducerID, request.ProducerEpoch, request.Commit = id, producer.ProducerID, producer.ProducerEpoch, true
		answer := v.raw.ask(version, request).(*kmsg.EndTxnResponse)
		v.want(answer.ErrorCode, errorNone, answer)
	case 27:
		request := kmsg.NewPtrWriteTxnMarkersRequest()
		request.Markers = []kmsg.WriteTxnMarkersRequestMarker{{
			ProducerID: producer.ProducerID, Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: topic, Partitions: []int32{0}}},
		}}
		answer := v.raw.ask(version, request).(*kmsg.WriteTxnMarkersResponse)
		v.want(answer.Markers[0].Topics[0].Partitions[0].ErrorCode, errorNone, answer)
	case 28:
		addOffsets(3)
		request := kmsg.NewPtrTxnOffsetCommitRequest()
		request.TransactionalID, request.ProducerID, request.ProducerEpoch, request.Group = id, producer.ProducerID, producer.ProducerEpoch, "group"
		request.Generation = -1
		request.Topics = []kmsg.TxnOffsetCommitRequestTopic{{Topic: topic, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{LeaderEpoch: -1}}}}
		answer := v.raw.ask(version, request).(*kmsg.TxnOffsetCommitResponse)
		v.want(answer.Topics[0].Partitions[0].ErrorCode, errorNone, answer)
	case 65:
		request := kmsg.NewPtrDescribeTransactionsRequest()
		request.TransactionalIDs = []string{id}
		answer := v.raw.ask(version, request).(*kmsg.DescribeTransactionsResponse)
		if row := answer.TransactionStates[0]; row.ErrorCode != errorNone || row.State != "Empty" || row.ProducerID != producer.ProducerID {
			v.t.Errorf("%+v", row)
		}
	case 66:
		answer := v.raw.ask(version, kmsg.NewPtrListTransactionsRequest()).(*kmsg.ListTransactionsResponse)
		if answer.ErrorCode != errorNone || len(answer.TransactionStates) == 0 {
			v.t.Errorf("%+v", answer)
		}
	}
}

// updateFeatures asks for the level that the cluster has.
func (v *versions) updateFeatures(version int16) {
	request := kmsg.NewPtrUpdateFeaturesRequest()
	request.FeatureUpdates = []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: "metadata.version", MaxVersionLevel: 30, UpgradeType: 1}}
	answer := v.raw.ask(version, request).(*kmsg.UpdateFeaturesResponse)
	v.want(answer.ErrorCode, errorNone, answer)
}
