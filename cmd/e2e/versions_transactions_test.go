//go:build e2e

package e2e

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const errorLoadInProgress = 14

// testTransactionAPI tests a transaction API, with a new transactional ID each time.
func (v *versionTester) testTransactionAPI(key, version int16) {
	v.t.Helper()
	const topic = "paid" // other tests count the records of v.topic
	topicID := v.ensureTopic(topic).TopicID
	id := fmt.Sprintf("id-%d-%d", key, version)
	find := kmsg.NewPtrFindCoordinatorRequest()
	find.CoordinatorType, find.CoordinatorKeys = 1, []string{id}
	v.checkCode(v.rawConn.roundTrip(4, find).(*kmsg.FindCoordinatorResponse).Coordinators[0].ErrorCode, errorNone, nil)
	begin := kmsg.NewPtrInitProducerIDRequest()
	begin.TransactionalID, begin.TransactionTimeoutMillis = &id, 10_000
	producer := v.rawConn.roundTrip(4, begin).(*kmsg.InitProducerIDResponse)
	for producer.ErrorCode == errorLoadInProgress { // __transaction_state was just created
		producer = v.rawConn.roundTrip(4, begin).(*kmsg.InitProducerIDResponse)
	}
	v.checkCode(producer.ErrorCode, errorNone, producer)
	add := func(version int16) kmsg.Response {
		request := kmsg.NewPtrAddPartitionsToTxnRequest()
		request.TransactionalID, request.ProducerID, request.ProducerEpoch = id, producer.ProducerID, producer.ProducerEpoch
		request.Topics = []kmsg.AddPartitionsToTxnRequestTopic{{Topic: topic, Partitions: []int32{0}}}
		request.Transactions = []kmsg.AddPartitionsToTxnRequestTransaction{{
			TransactionalID: id, ProducerID: producer.ProducerID, ProducerEpoch: producer.ProducerEpoch,
			Topics: []kmsg.AddPartitionsToTxnRequestTransactionTopic{{Topic: topic, Partitions: []int32{0}}},
		}}
		return v.rawConn.roundTrip(version, request)
	}
	addOffsets := func(version int16) {
		request := kmsg.NewPtrAddOffsetsToTxnRequest()
		request.TransactionalID, request.ProducerID, request.ProducerEpoch, request.Group = id, producer.ProducerID, producer.ProducerEpoch, "group"
		response := v.rawConn.roundTrip(version, request).(*kmsg.AddOffsetsToTxnResponse)
		v.checkCode(response.ErrorCode, errorNone, response)
	}
	switch key {
	case 24:
		response := add(version).(*kmsg.AddPartitionsToTxnResponse)
		if version < 4 {
			v.checkCode(response.Topics[0].Partitions[0].ErrorCode, errorNone, response)
		} else {
			v.checkCode(response.Transactions[0].Topics[0].Partitions[0].ErrorCode, errorNone, response)
		}
	case 25:
		addOffsets(version)
	case 26:
		add(3)
		request := kmsg.NewPtrEndTxnRequest()
		request.TransactionalID, request.ProducerID, request.ProducerEpoch, request.Commit = id, producer.ProducerID, producer.ProducerEpoch, true
		response := v.rawConn.roundTrip(version, request).(*kmsg.EndTxnResponse)
		v.checkCode(response.ErrorCode, errorNone, response)
	case 27:
		request := kmsg.NewPtrWriteTxnMarkersRequest()
		request.Markers = []kmsg.WriteTxnMarkersRequestMarker{{
			ProducerID: producer.ProducerID, Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: topic, Partitions: []int32{0}}},
		}}
		response := v.rawConn.roundTrip(version, request).(*kmsg.WriteTxnMarkersResponse)
		v.checkCode(response.Markers[0].Topics[0].Partitions[0].ErrorCode, errorNone, response)
	case 28:
		addOffsets(3)
		request := kmsg.NewPtrTxnOffsetCommitRequest()
		request.TransactionalID, request.ProducerID, request.ProducerEpoch, request.Group = id, producer.ProducerID, producer.ProducerEpoch, "group"
		request.Generation = -1
		request.Topics = []kmsg.TxnOffsetCommitRequestTopic{{
			Topic: topic, TopicID: topicID, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{LeaderEpoch: -1}},
		}}
		response := v.rawConn.roundTrip(version, request).(*kmsg.TxnOffsetCommitResponse)
		v.checkCode(response.Topics[0].Partitions[0].ErrorCode, errorNone, response)
	case 65:
		request := kmsg.NewPtrDescribeTransactionsRequest()
		request.TransactionalIDs = []string{id}
		response := v.rawConn.roundTrip(version, request).(*kmsg.DescribeTransactionsResponse)
		if row := response.TransactionStates[0]; row.ErrorCode != errorNone || row.State != "Empty" || row.ProducerID != producer.ProducerID {
			v.t.Errorf("%+v", row)
		}
	case 66:
		response := v.rawConn.roundTrip(version, kmsg.NewPtrListTransactionsRequest()).(*kmsg.ListTransactionsResponse)
		if response.ErrorCode != errorNone || len(response.TransactionStates) == 0 {
			v.t.Errorf("%+v", response)
		}
	}
}

// updateFeatures requests the feature level that the cluster already has.
func (v *versionTester) updateFeatures(version int16) {
	request := kmsg.NewPtrUpdateFeaturesRequest()
	request.FeatureUpdates = []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: "metadata.version", MaxVersionLevel: 33, UpgradeType: 1}}
	response := v.rawConn.roundTrip(version, request).(*kmsg.UpdateFeaturesResponse)
	v.checkCode(response.ErrorCode, errorNone, response)
}
