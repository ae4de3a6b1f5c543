package api_test

import (
	"strings"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
)

// txnHarness is a broker with the topic "orders" and a producer with the transactional ID "shop" in
// epoch 0.
type txnHarness struct {
	*harness
	producer int64
}

func newTxnHarness(t *testing.T, configs ...string) txnHarness {
	r := newGroupHarness(t, append(configs, "transaction.state.log.num.partitions", "1", "offsets.topic.num.partitions", "1")...)
	return txnHarness{r, r.initProducer()}
}

func (r txnHarness) expect(what string, m protocol.Message, version int16, want protocol.Error) {
	r.t.Helper()
	if got := codeIn(r.request(m, version)); got != want {
		r.t.Errorf("%s: got %s, want %s", what, got.Name(), want.Name())
	}
}

func (r txnHarness) produceRequest(sequence int32) *protocol.ProduceRequest {
	b := record.NewBuilder(nil, record.TransactionalBatch, 0)
	b.SetProducer(r.producer, 0, sequence)
	b.Append(1000, nil, []byte("v"))
	m := produce("orders", -1, b.Finish(0), 12)
	m.TransactionalId = protocol.String("shop")
	return m
}

func (r txnHarness) addRequest() *protocol.AddPartitionsToTxnRequest {
	return protocoltest.AddPartitionToTxn("shop", r.producer, 0, "orders", 0)
}

func (r txnHarness) offsetCommitRequest(epoch int16) *protocol.TxnOffsetCommitRequest {
	m := protocol.NewTxnOffsetCommitRequest()
	m.TransactionalId, m.ProducerId, m.ProducerEpoch, m.GroupId = "shop", r.producer, epoch, "billing"
	m.Topics = []protocol.TxnOffsetCommitRequestTopic{{
		Name: "orders", Partitions: []protocol.TxnOffsetCommitRequestPartition{{CommittedOffset: 7}},
	}}
	return m
}

func (r txnHarness) commitRequest() *protocol.EndTxnRequest {
	return &protocol.EndTxnRequest{TransactionalId: "shop", ProducerId: r.producer, Committed: true}
}

func TestSecondBatchCannotOvertakeFirst(t *testing.T) {
	r := newTxnHarness(t)
	r.expect("new protocol, second batch", r.produceRequest(1), 12, protocol.ErrOutOfOrderSequenceNumber)
	r.expect("new protocol, first batch", r.produceRequest(0), 12, protocol.ErrNone)

	r = newTxnHarness(t) // the partition may have expired a producer of the old protocol at any sequence
	r.expect("old protocol, first batch", r.produceRequest(40), 11, protocol.ErrTransactionAbortable)
	r.expect("AddPartitionsToTxn", r.addRequest(), 3, protocol.ErrNone)
	r.expect("old protocol, second batch", r.produceRequest(41), 11, protocol.ErrOutOfOrderSequenceNumber)
	r.expect("old protocol, first batch again", r.produceRequest(40), 11, protocol.ErrNone)
	r.expect("old protocol, second batch again", r.produceRequest(41), 11, protocol.ErrNone)
}

// The first batch of a transaction arrives while the markers of the previous one are being written.
func TestNextTransactionStartsSoonAfterTheMarkers(t *testing.T) {
	r := newTxnHarness(t)
	r.expect("first batch", r.produceRequest(0), 12, protocol.ErrNone)
	r.expect("commit", r.commitRequest(), 5, protocol.ErrNone)
	b := record.NewBuilder(nil, record.TransactionalBatch, 0)
	b.SetProducer(r.producer, 1, 0)
	b.Append(1000, nil, []byte("v"))
	m := r.produceRequest(0)
	m.TopicData[0].PartitionData[0].Records.Bytes = b.Finish(0)
	start := r.machine.Kernel.Now()
	r.expect("batch of the next transaction", m, 12, protocol.ErrNone)
	if took := r.machine.Kernel.Now().Sub(start); took >= 20*time.Millisecond {
		t.Errorf("the batch was acknowledged after %v, want under 20ms", took)
	}
}

func TestBatchIsVerifiedBeforeItsSequence(t *testing.T) {
	r := newTxnHarness(t)
	r.expect("AddPartitionsToTxn", r.addRequest(), 3, protocol.ErrNone)
	r.expect("batch", r.produceRequest(0), 11, protocol.ErrNone)
	r.expect("commit", r.commitRequest(), 4, protocol.ErrNone)
	r.advance(time.Second)
	r.expect("duplicate after the commit", r.produceRequest(0), 11, protocol.ErrTransactionAbortable)
	r.expect("gap after the commit", r.produceRequest(5), 10, protocol.ErrInvalidTxnState)
}

func TestBatchOfAnEndedTransactionHasNoRetry(t *testing.T) {
	r := newTxnHarness(t)
	r.expect("AddPartitionsToTxn", r.addRequest(), 3, protocol.ErrNone)
	r.expect("batch", r.produceRequest(0), 11, protocol.ErrNone)
	r.expect("commit", r.commitRequest(), 4, protocol.ErrNone)
	r.advance(time.Second)
	r.expect("second AddPartitionsToTxn", r.addRequest(), 3, protocol.ErrNone)
	r.expect("old sequence as the first batch", r.produceRequest(0), 11, protocol.ErrOutOfOrderSequenceNumber)
	r.expect("next batch", r.produceRequest(1), 11, protocol.ErrNone)
	r.expect("old sequence as a later batch", r.produceRequest(0), 11, protocol.ErrOutOfOrderSequenceNumber)
	r.expect("retry of the next batch", r.produceRequest(1), 11, protocol.ErrNone)
}

func TestProduceNamesUnavailableCoordinator(t *testing.T) {
	r := txnHarness{harness: newGroupHarness(t)} // __transaction_state does not exist
	row := r.request(r.produceRequest(0), 12).(*protocol.ProduceResponse).Responses[0].PartitionResponses[0]
	if text := row.ErrorMessage.Value; row.ErrorCode != protocol.ErrNotEnoughReplicas ||
		!strings.Contains(text, "COORDINATOR_NOT_AVAILABLE") || strings.Contains(text, "replicas") {
		t.Errorf("got %s with %q, want NOT_ENOUGH_REPLICAS with the coordinator's error", row.ErrorCode.Name(), text)
	}
}

// The offset of an aborted transaction is still being verified when the next transaction begins.
func TestMarkerOvertakesOffsetVerification(t *testing.T) {
	r := newTxnHarness(t)
	add := &protocol.AddOffsetsToTxnRequest{TransactionalId: "shop", ProducerId: r.producer, GroupId: "billing"}
	r.expect("AddOffsetsToTxn", add, 3, protocol.ErrNone)
	r.expect("first offset", r.offsetCommitRequest(0), 3, protocol.ErrNone)
	r.machine.Disk.SlowDown(r.machine.Kernel.Now().Add(2*time.Millisecond), 20) // delays the abort marker
	r.send(&protocol.EndTxnRequest{TransactionalId: "shop", ProducerId: r.producer}, 3)
	r.advance(time.Millisecond)
	late := r.send(r.offsetCommitRequest(0), 3)
	r.waitUntil("the next transaction", func() bool { return codeIn(r.request(add, 3)) == protocol.ErrNone })
	r.waitUntil("the response", func() bool { return late.done })
	if got := codeIn(late.response); got != protocol.ErrInvalidTxnState {
		t.Errorf("late offset: got %s, want INVALID_TXN_STATE", got.Name())
	}
}

func TestTxnOffsetCommitErrors(t *testing.T) {
	r := newTxnHarness(t)
	r.expect("group not added, version 3", r.offsetCommitRequest(0), 3, protocol.ErrInvalidTxnState)
	r.expect("group not added, version 4", r.offsetCommitRequest(0), 4, protocol.ErrTransactionAbortable)
	r.expect("wrong epoch", r.offsetCommitRequest(1), 5, protocol.ErrInvalidProducerEpoch)

	m := r.offsetCommitRequest(0)
	m.Topics[0].TopicId = protocol.UUID{9}
	r.expect("unknown topic ID", m, 6, protocol.ErrUnknownTopicId)
	m.Topics[0].TopicId, m.MemberId, m.GenerationId = r.createTopic("paid", 1).TopicId, "member", 3
	r.expect("no group, version 5", m, 5, protocol.ErrIllegalGeneration)
	r.expect("no group, version 6", m, 6, protocol.ErrGroupIdNotFound)
	m.MemberId, m.GenerationId = "", -1
	if row := r.request(m, 6).(*protocol.TxnOffsetCommitResponse).Topics[0]; row.TopicId != m.Topics[0].TopicId || row.Partitions[0].ErrorCode != protocol.ErrNone {
		t.Errorf("commit by topic ID: got %+v", row)
	}
}

func TestInitProducerIDNeedsBothIDAndEpoch(t *testing.T) {
	r := newTxnHarness(t)
	m := protocoltest.InitProducerID("shop", time.Second)
	m.ProducerId, m.ProducerEpoch = r.producer, -1
	r.expect("id without epoch", m, 4, protocol.ErrInvalidRequest)
	m.ProducerId, m.ProducerEpoch = -1, 0
	r.expect("epoch without id", m, 4, protocol.ErrInvalidRequest)
}

func TestTransactionVersion0ServesOldProtocol(t *testing.T) {
	r := txnHarness{harness: newGroupHarness(t, "transaction.state.log.num.partitions", "1")}
	r.expect("downgrade", &protocol.UpdateFeaturesRequest{
		TimeoutMs: 1000, FeatureUpdates: []protocol.FeatureUpdateKey{{Feature: "transaction.version", UpgradeType: 2}},
	}, 1, protocol.ErrNone)
	r.producer = r.initProducer()
	r.expect("AddPartitionsToTxn", r.addRequest(), 3, protocol.ErrNone)
	r.expect("batch", r.produceRequest(0), 11, protocol.ErrNone)
	r.expect("commit", r.commitRequest(), 4, protocol.ErrNone)
	if r.advance(time.Second); lastStableOffset(r.harness, "orders") != 2 {
		t.Errorf("last stable offset: got %d, want 2", lastStableOffset(r.harness, "orders"))
	}
}

func TestTransactionalIDsExpireAtConfiguredInterval(t *testing.T) {
	r := newTxnHarness(t, "transactional.id.expiration.ms", "5000",
		"transaction.remove.expired.transaction.cleanup.interval.ms", "500")
	describe := &protocol.DescribeTransactionsRequest{TransactionalIds: []string{"shop"}}
	r.advance(4 * time.Second)
	r.expect("after 4 s", describe, 0, protocol.ErrNone)
	r.advance(2 * time.Second)
	r.expect("after 6 s", describe, 0, protocol.ErrTransactionalIdNotFound)
}

// Broker 2 is in sync and never fetches, as if it had replaced this coordinator.
func TestReplacedCoordinatorReturnsNoStableOffsets(t *testing.T) {
	r := txnHarness{harness: newScriptedHarness(t)}
	r.publish(topic("__consumer_offsets", 1, []int32{1, 2}, []int32{1, 2})...)
	r.advance(100 * time.Millisecond)
	fetch := &protocol.OffsetFetchRequest{GroupId: "billing", RequireStable: true}
	r.expect("in a cluster without transactions", fetch, 7, protocol.ErrNone)
	r.publish(topic("__transaction_state", 1, []int32{1}, []int32{1})...)
	r.expect("in a cluster with transactions", fetch, 7, protocol.ErrCoordinatorNotAvailable)
}
