package transactions

// This file sends a transactional producer's requests to its coordinator, and checks the responses.

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The first request versions with each feature.
const (
	producerFencedVersion       = 2 // PRODUCER_FENCED, in most requests
	initProducerIdentityVersion = 3 // InitProducerId carries the current producer ID and epoch
	initProducerFencedVersion   = 4
	batchedAddVersion           = 4 // AddPartitionsToTxn has the batched form that brokers send
	epochBumpVersion            = 5 // EndTxn bumps the producer epoch
)

// defaultMaxTimeout is the default of transaction.max.timeout.ms.
const defaultMaxTimeout = 900_000

// errorForVersion returns the code that a request version uses for an error.
func errorForVersion(code protocol.Error, version, since int16) protocol.Error {
	if code == protocol.ErrProducerFenced && version < since {
		return protocol.ErrInvalidProducerEpoch
	}
	return code
}

func (w *harness) maxTimeout() int32 {
	return int32(w.intConfig("transaction.max.timeout.ms", defaultMaxTimeout))
}

// coordinatorEpoch returns the leader epoch of a transactional ID's partition.
func (w *harness) coordinatorEpoch(t *txnModel) int32 {
	return int32(w.Partition(stateTopic, t.coordinatorPartition().index).LeaderEpoch)
}

// checkNewProducerID checks that a response has an unused producer ID with epoch 0.
func (w *harness) checkNewProducerID(producer identity) identity {
	if producer.id < 0 || producer.epoch != 0 || w.issuedIDs[producer.id] {
		w.Wrong("new producer: got ID %d with epoch %d, want an unused ID with epoch 0", producer.id, producer.epoch)
	}
	w.issuedIDs[producer.id] = true
	return producer
}

// checkNextIdentity checks the identity that follows the current one: the next producer epoch, or a
// new producer ID if the epochs are exhausted.
func (w *harness) checkNextIdentity(t *txnModel, got identity) identity {
	if t.current == noProducer || t.current.epoch >= maxProducerEpoch {
		return w.checkNewProducerID(got)
	}
	scenario.Same(w.Run, "next producer ID and epoch of "+t.name, got, identity{t.current.id, t.current.epoch + 1})
	return got
}

// checkRetry checks the identity in the response to a retry: the current one, or a new producer ID
// if the coordinator's abort used the last epoch.
func (w *harness) checkRetry(t *txnModel, request string, got identity) {
	if t.current.epoch > maxProducerEpoch {
		t.current = w.checkNewProducerID(got)
	}
	scenario.Same(w.Run, "response to a retried "+request, got, t.current)
	t.hasProducer = true
}

func initRequest(t *txnModel, producer identity, timeoutMs int32) *protocol.InitProducerIdRequest {
	return &protocol.InitProducerIdRequest{TransactionalId: protocol.String(t.name), TransactionTimeoutMs: timeoutMs, ProducerId: producer.id, ProducerEpoch: producer.epoch}
}

// initProducer sends InitProducerId, with noProducer for a new producer. If that aborts a
// transaction, the caller must complete it.
func (w *harness) initProducer(t *txnModel, producer identity, timeoutMs int32) {
	request := initRequest(t, producer, timeoutMs)
	version := w.Version(request, 0, scenario.Latest)
	if producer != noProducer {
		version = max(version, initProducerIdentityVersion)
	}
	w.Step("%+v sends InitProducerId for %s in version %d with a timeout of %d ms", producer, t.name, version, timeoutMs)
	response := sendToCoordinator[*protocol.InitProducerIdResponse](w, t.coordinatorPartition(), request, version)
	got, replaces := identity{response.ProducerId, response.ProducerEpoch}, producer == noProducer || producer == t.current || t.current == noProducer
	switch {
	case timeoutMs <= 0 || timeoutMs > w.maxTimeout():
		w.Expect(response, protocol.ErrInvalidTransactionTimeout)
		return
	case replaces && (t.isPrepared() || t.state == ongoing):
		if w.Expect(response, protocol.ErrConcurrentTransactions); t.state == ongoing {
			t.fence(w.coordinatorEpoch(t))
		}
		return
	case replaces && t.current == noProducer:
		w.Expect(response)
		t.replace(w.checkNewProducerID(got), noProducer)
	case replaces:
		w.Expect(response)
		t.replace(w.checkNextIdentity(t, got), producer)
	case producer == t.retrier && t.state != ongoing:
		w.Expect(response)
		w.checkRetry(t, "InitProducerId", got)
	default:
		w.Expect(response, errorForVersion(protocol.ErrProducerFenced, version, initProducerFencedVersion))
		return
	}
	t.state, t.timeoutMs, t.startTime, t.isStartEstimated, t.endBumped = empty, timeoutMs, -1, false, false
}

// topicsOf converts partitions for AddPartitionsToTxn.
func topicsOf(partitions []topicPartition) (topics []protocol.AddPartitionsToTxnTopic) {
	for _, p := range partitions {
		if n := len(topics); n == 0 || topics[n-1].Name != p.topic {
			topics = append(topics, protocol.AddPartitionsToTxnTopic{Name: p.topic})
		}
		last := &topics[len(topics)-1]
		last.Partitions = append(last.Partitions, p.index)
	}
	return topics
}

func addRequest(t *txnModel, producer identity, adds bool, partitions []topicPartition, version int16) *protocol.AddPartitionsToTxnRequest {
	topics := topicsOf(partitions)
	if version < batchedAddVersion {
		return &protocol.AddPartitionsToTxnRequest{
			V3AndBelowTransactionalId: t.name, V3AndBelowProducerId: producer.id, V3AndBelowProducerEpoch: producer.epoch, V3AndBelowTopics: topics,
		}
	}
	return &protocol.AddPartitionsToTxnRequest{
		Transactions: []protocol.AddPartitionsToTxnTransaction{{TransactionalId: t.name, ProducerId: producer.id, ProducerEpoch: producer.epoch, VerifyOnly: !adds, Topics: topics}},
	}
}

// addPartitions sends AddPartitionsToTxn, in verify-only mode unless adds is set. One invalid
// partition prevents all others from being added.
func (w *harness) addPartitions(t *txnModel, producer identity, adds bool, partitions ...topicPartition) {
	version := int16(w.Below(batchedAddVersion))
	if !adds || w.OneIn(4) {
		version = batchedAddVersion + int16(w.Below(2))
	}
	w.Step("%+v of %s sends AddPartitionsToTxn v%d for %v, add (not verify): %t", producer, t.name, version, partitions, adds)
	start := w.Wall()
	response := sendToCoordinator[*protocol.AddPartitionsToTxnResponse](w, t.coordinatorPartition(), addRequest(t, producer, adds, partitions, version), version)
	rows := response.ResultsByTopicV3AndBelow
	for _, one := range response.ResultsByTransaction {
		scenario.Same(w.Run, "transactional ID in the response", one.TransactionalId, t.name)
		rows = append(rows, one.TopicResults...)
	}
	var got, want []string
	for _, topic := range rows {
		for _, row := range topic.ResultsByPartition {
			got = append(got, fmt.Sprint(topicPartition{topic.Name, row.PartitionIndex}, row.PartitionErrorCode))
		}
	}
	isRejected := adds && slices.ContainsFunc(partitions, func(p topicPartition) bool { return w.addPartitionError(p, version) != protocol.ErrNone })
	for _, p := range partitions {
		code := w.addPartitionError(p, version)
		if !isRejected {
			code = errorForVersion(t.addOrVerify(producer, p, adds, start), version, producerFencedVersion)
		} else if code == protocol.ErrNone {
			code = protocol.ErrOperationNotAttempted
		}
		want = append(want, fmt.Sprint(p, code))
	}
	scenario.Same(w.Run, "AddPartitionsToTxn response", got, want)
}

// addPartitionError returns the error for a partition that no transaction may include. Only brokers
// may add partitions of internal topics.
func (w *harness) addPartitionError(p topicPartition, version int16) protocol.Error {
	switch {
	case p.topic == offsetsTopic && version < batchedAddVersion:
		return protocol.ErrTopicAuthorizationFailed
	case w.Partition(p.topic, p.index) == nil:
		return protocol.ErrUnknownTopicOrPartition
	}
	return protocol.ErrNone
}

// endTxn describes an EndTxn request.
type endTxn struct {
	who     identity
	commits bool
	version int16
}

// randomEnd returns a random EndTxn. Half of them use transaction version 2.
func (w *harness) randomEnd(producer identity) endTxn {
	return endTxn{producer, w.OneIn(2), scenario.Pick(w, int16(w.Below(epochBumpVersion)), epochBumpVersion)}
}

func (e endTxn) request(t *txnModel) *protocol.EndTxnRequest {
	return &protocol.EndTxnRequest{TransactionalId: t.name, ProducerId: e.who.id, ProducerEpoch: e.who.epoch, Committed: e.commits}
}

// endTransaction sends EndTxn. If that ends a transaction, the caller must complete it.
func (w *harness) endTransaction(t *txnModel, e endTxn) {
	w.Step("%s ends its transaction: %+v", t.name, e)
	w.stepStart = w.Wall()
	w.checkEndResponse(t, e, w.coordinatorEpoch(t), sendToCoordinator[*protocol.EndTxnResponse](w, t.coordinatorPartition(), e.request(t), e.version))
}

// checkEndResponse checks the response to an EndTxn that was sent in the given coordinator epoch.
func (w *harness) checkEndResponse(t *txnModel, e endTxn, coordinator int32, response *protocol.EndTxnResponse) {
	got, code, bumps := identity{response.ProducerId, response.ProducerEpoch}, t.validateProducer(e.who), e.version >= epochBumpVersion
	switch isRepeat := bumps && e.who == t.retrier; {
	case isRepeat && t.isPrepared():
		w.Expect(response, protocol.ErrConcurrentTransactions)
	case isRepeat && t.hasEnded(e.commits):
		w.Expect(response)
		w.checkRetry(t, "EndTxn", got)
	case isRepeat && t.hasEnded(!e.commits):
		w.Expect(response, protocol.ErrInvalidTxnState)
	case code != protocol.ErrNone:
		w.Expect(response, errorForVersion(code, e.version, producerFencedVersion))
	case bumps && (t.state == ongoing || !e.commits): // an abort without a transaction also bumps the producer epoch
		w.Expect(response)
		t.replace(w.checkNextIdentity(t, got), e.who)
		t.prepare(txnOutcome{identity{e.who.id, e.who.epoch + 1}, e.commits, coordinator}, true, w.stepStart)
	case t.state == ongoing:
		w.Expect(response)
		t.prepare(txnOutcome{e.who, e.commits, coordinator}, false, w.stepStart)
	case !bumps && t.hasEnded(e.commits):
		w.Expect(response)
	default:
		w.Expect(response, protocol.ErrInvalidTxnState)
	}
}

// awaitComplete waits until a prepared transaction is complete. All its partitions must then have
// its marker.
func (w *harness) awaitComplete(t *txnModel) {
	if !t.isPrepared() {
		return
	}
	w.Within(scenario.RecoveryTimeout, func() string {
		if state := w.describe(t).TransactionState; state == t.state {
			return fmt.Sprintf("%s is still in state %s", t.name, state)
		}
		return ""
	})
	for _, p := range w.partitions {
		if slices.Contains(t.partitions, p.topicPartition) {
			w.readMarkers(p, t.outcome, w.coordinatorEpoch(t))
		}
	}
	for _, g := range w.groups {
		g.endTransaction(t.outcome.id, t.outcome.commits)
	}
	if t.partitions, t.state = nil, completeAbort; t.outcome.commits {
		t.state = completeCommit
	}
}
