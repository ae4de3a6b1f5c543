package transactions

// This file sends the requests of a transactional producer to its coordinator, and judges the answers.

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The versions from which on requests have a feature.
const (
	fencedSince     = 2 // PRODUCER_FENCED, in most requests
	initNamesSince  = 3 // InitProducerId names the producer that asks
	initFencedSince = 4
	addInBulkSince  = 4 // AddPartitionsToTxn has the form in which brokers send it
	endBumpsSince   = 5 // EndTxn gives the producer a new epoch
)

// timeoutMaxDefault is the default of transaction.max.timeout.ms.
const timeoutMaxDefault = 900_000

// inVersion returns a code as a version of a request has it.
func inVersion(code protocol.Error, version, since int16) protocol.Error {
	if code == protocol.ErrProducerFenced && version < since {
		return protocol.ErrInvalidProducerEpoch
	}
	return code
}

func (w *world) timeoutMax() int32 {
	return int32(w.setting("transaction.max.timeout.ms", timeoutMaxDefault))
}

// coordinatorEpoch returns the leader epoch of the partition that has a transactional id.
func (w *world) coordinatorEpoch(t *transactor) int32 {
	return int32(w.Partition(stateTopic, t.home().index).LeaderEpoch)
}

// fresh checks that an answer has a producer id that nobody had, with epoch 0.
func (w *world) fresh(who identity) identity {
	if who.id < 0 || who.epoch != 0 || w.given[who.id] {
		w.Wrong("a producer gets %+v, and right is an id that nobody had, with epoch 0", who)
	}
	w.given[who.id] = true
	return who
}

// successor checks the identity that follows the current one: the next epoch, or a new producer id if there is no next epoch.
func (w *world) successor(t *transactor, got identity) identity {
	if t.current == nobody || t.current.epoch >= epochLast {
		return w.fresh(got)
	}
	scenario.Same(w.Run, "the next identity of "+t.name, got, identity{t.current.id, t.current.epoch + 1})
	return got
}

// checkRetry checks the identity in the response to a retry: the current one, or a new producer id if
// the coordinator's abort took the last epoch.
func (w *world) checkRetry(t *transactor, request string, got identity) {
	if t.current.epoch > epochLast {
		t.current = w.fresh(got)
	}
	scenario.Same(w.Run, "the response to a retried "+request, got, t.current)
	t.isHeld = true
}

func initRequest(t *transactor, who identity, timeoutMs int32) *protocol.InitProducerIdRequest {
	return &protocol.InitProducerIdRequest{TransactionalId: protocol.String(t.name), TransactionTimeoutMs: timeoutMs, ProducerId: who.id, ProducerEpoch: who.epoch}
}

// initProducer sends InitProducerId. A new producer is nobody. If that aborts a transaction, the caller completes it.
func (w *world) initProducer(t *transactor, who identity, timeoutMs int32) {
	request := initRequest(t, who, timeoutMs)
	version := w.Version(request, 0, scenario.Latest)
	if who != nobody {
		version = max(version, initNamesSince)
	}
	w.Step("%+v sends InitProducerId for %s in version %d with a timeout of %d ms", who, t.name, version, timeoutMs)
	answer := ask[*protocol.InitProducerIdResponse](w, t.home(), request, version)
	got, replaces := identity{answer.ProducerId, answer.ProducerEpoch}, who == nobody || who == t.current || t.current == nobody
	switch {
	case timeoutMs <= 0 || timeoutMs > w.timeoutMax():
		w.Expect(answer, protocol.ErrInvalidTransactionTimeout)
		return
	case replaces && (t.isEnding() || t.state == ongoing):
		if w.Expect(answer, protocol.ErrConcurrentTransactions); t.state == ongoing {
			t.fence(w.coordinatorEpoch(t))
		}
		return
	case replaces && t.current == nobody:
		w.Expect(answer)
		t.replace(w.fresh(got), nobody)
	case replaces:
		w.Expect(answer)
		t.replace(w.successor(t, got), who)
	case who == t.repeater && t.state != ongoing:
		w.Expect(answer)
		w.checkRetry(t, "InitProducerId", got)
	default:
		w.Expect(answer, inVersion(protocol.ErrProducerFenced, version, initFencedSince))
		return
	}
	t.state, t.timeoutMs, t.started, t.isGuess, t.endBumped = empty, timeoutMs, -1, false, false
}

// topicsOf returns partitions as AddPartitionsToTxn names them.
func topicsOf(places []place) (topics []protocol.AddPartitionsToTxnTopic) {
	for _, p := range places {
		if n := len(topics); n == 0 || topics[n-1].Name != p.topic {
			topics = append(topics, protocol.AddPartitionsToTxnTopic{Name: p.topic})
		}
		last := &topics[len(topics)-1]
		last.Partitions = append(last.Partitions, p.index)
	}
	return topics
}

func addRequest(t *transactor, who identity, adds bool, places []place, version int16) *protocol.AddPartitionsToTxnRequest {
	topics := topicsOf(places)
	if version < addInBulkSince {
		return &protocol.AddPartitionsToTxnRequest{
			V3AndBelowTransactionalId: t.name, V3AndBelowProducerId: who.id, V3AndBelowProducerEpoch: who.epoch, V3AndBelowTopics: topics,
		}
	}
	return &protocol.AddPartitionsToTxnRequest{
		Transactions: []protocol.AddPartitionsToTxnTransaction{{TransactionalId: t.name, ProducerId: who.id, ProducerEpoch: who.epoch, VerifyOnly: !adds, Topics: topics}},
	}
}

// addPartitions sends AddPartitionsToTxn. Unless adds, it only verifies. One wrong partition keeps all others from being added.
func (w *world) addPartitions(t *transactor, who identity, adds bool, places ...place) {
	version := int16(w.Below(addInBulkSince))
	if !adds || w.OneIn(4) {
		version = addInBulkSince + int16(w.Below(2))
	}
	w.Step("%+v of %s sends AddPartitionsToTxn in version %d for %v, and adds: %t", who, t.name, version, places, adds)
	began := w.Wall()
	answer := ask[*protocol.AddPartitionsToTxnResponse](w, t.home(), addRequest(t, who, adds, places, version), version)
	rows := answer.ResultsByTopicV3AndBelow
	for _, one := range answer.ResultsByTransaction {
		scenario.Same(w.Run, "the transactional id in the answer", one.TransactionalId, t.name)
		rows = append(rows, one.TopicResults...)
	}
	var got, right []string
	for _, topic := range rows {
		for _, row := range topic.ResultsByPartition {
			got = append(got, fmt.Sprint(place{topic.Name, row.PartitionIndex}, row.PartitionErrorCode))
		}
	}
	isRefused := adds && slices.ContainsFunc(places, func(p place) bool { return w.refusal(p, version) != protocol.ErrNone })
	for _, p := range places {
		code := w.refusal(p, version)
		if !isRefused {
			code = inVersion(t.enlist(who, p, adds, began), version, fencedSince)
		} else if code == protocol.ErrNone {
			code = protocol.ErrOperationNotAttempted
		}
		right = append(right, fmt.Sprint(p, code))
	}
	scenario.Same(w.Run, "the answer to AddPartitionsToTxn", got, right)
}

// refusal returns why no transaction may have a partition. Only brokers add those of internal topics.
func (w *world) refusal(p place, version int16) protocol.Error {
	switch {
	case p.topic == offsetsTopic && version < addInBulkSince:
		return protocol.ErrTopicAuthorizationFailed
	case w.Partition(p.topic, p.index) == nil:
		return protocol.ErrUnknownTopicOrPartition
	}
	return protocol.ErrNone
}

// end is an EndTxn.
type end struct {
	who     identity
	commits bool
	version int16
}

// drawEnd draws an EndTxn. Half of them are of the newer protocol.
func (w *world) drawEnd(who identity) end {
	return end{who, w.OneIn(2), scenario.Pick(w, int16(w.Below(endBumpsSince)), endBumpsSince)}
}

func (e end) request(t *transactor) *protocol.EndTxnRequest {
	return &protocol.EndTxnRequest{TransactionalId: t.name, ProducerId: e.who.id, ProducerEpoch: e.who.epoch, Committed: e.commits}
}

// endTransaction sends EndTxn. If that ends a transaction, the caller completes it.
func (w *world) endTransaction(t *transactor, e end) {
	w.Step("%s ends its transaction: %+v", t.name, e)
	w.stepBegan = w.Wall()
	w.judgeEnd(t, e, w.coordinatorEpoch(t), ask[*protocol.EndTxnResponse](w, t.home(), e.request(t), e.version))
}

// judgeEnd judges the answer to EndTxn. The request was sent when the coordinator had that epoch.
func (w *world) judgeEnd(t *transactor, e end, coordinator int32, answer *protocol.EndTxnResponse) {
	got, code, bumps := identity{answer.ProducerId, answer.ProducerEpoch}, t.judge(e.who), e.version >= endBumpsSince
	switch isRepeat := bumps && e.who == t.repeater; {
	case isRepeat && t.isEnding():
		w.Expect(answer, protocol.ErrConcurrentTransactions)
	case isRepeat && t.hasEnded(e.commits):
		w.Expect(answer)
		w.checkRetry(t, "EndTxn", got)
	case isRepeat && t.hasEnded(!e.commits):
		w.Expect(answer, protocol.ErrInvalidTxnState)
	case code != protocol.ErrNone:
		w.Expect(answer, inVersion(code, e.version, fencedSince))
	case bumps && (t.state == ongoing || !e.commits): // an abort without a transaction brings a new epoch, too
		w.Expect(answer)
		t.replace(w.successor(t, got), e.who)
		t.decide(ending{identity{e.who.id, e.who.epoch + 1}, e.commits, coordinator}, true, w.stepBegan)
	case t.state == ongoing:
		w.Expect(answer)
		t.decide(ending{e.who, e.commits, coordinator}, false, w.stepBegan)
	case !bumps && t.hasEnded(e.commits):
		w.Expect(answer)
	default:
		w.Expect(answer, protocol.ErrInvalidTxnState)
	}
}

// complete waits until a transaction that is ending is complete. Then all its partitions must have its marker.
func (w *world) complete(t *transactor) {
	if !t.isEnding() {
		return
	}
	w.Within(scenario.Patience, func() string {
		if state := w.describe(t).TransactionState; state == t.state {
			return fmt.Sprintf("%s is still in state %s", t.name, state)
		}
		return ""
	})
	for _, p := range w.partitions {
		if slices.Contains(t.places, p.place) {
			w.takeMarkers(p, t.ending, w.coordinatorEpoch(t))
		}
	}
	for _, g := range w.groups {
		g.endTransaction(t.ending.id, t.ending.commits)
	}
	if t.places, t.state = nil, completeAbort; t.ending.commits {
		t.state = completeCommit
	}
}
