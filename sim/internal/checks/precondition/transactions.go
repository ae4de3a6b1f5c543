package precondition

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// This file checks the records and responses of the transaction coordinator.

// The values of TransactionLogValue.TransactionStatus.
const (
	empty int8 = iota
	ongoing
	prepareCommit
	prepareAbort
	completeCommit
	completeAbort
)

// epochBumpVersion is the first version of EndTxn that bumps the producer epoch (KIP-890).
const epochBumpVersion = 5

// transaction is the state of a transactional ID.
type transaction struct {
	*protocol.TransactionLogValue
	entered *batch // with which it got its status
}

func (t *transaction) is(statuses ...int8) bool {
	return t != nil && slices.Contains(statuses, t.TransactionStatus)
}

func (t *transaction) isOf(producer int64, epoch int16) bool {
	return t != nil && t.ProducerId == producer && t.ProducerEpoch == epoch
}

func (t *transaction) has(topic string, index int32) bool {
	return slices.ContainsFunc(t.TransactionPartitions, func(s protocol.PartitionsSchema) bool {
		return s.Topic == topic && slices.Contains(s.PartitionIds, index)
	})
}

func (t *transaction) hasAllOf(other *transaction) bool {
	for _, s := range other.TransactionPartitions {
		at := slices.IndexFunc(t.TransactionPartitions, func(own protocol.PartitionsSchema) bool { return own.Topic == s.Topic })
		if at < 0 || len(t.TransactionPartitions[at].PartitionIds) < len(s.PartitionIds) {
			return false
		}
		for _, index := range s.PartitionIds {
			if _, found := slices.BinarySearch(t.TransactionPartitions[at].PartitionIds, index); !found {
				return false
			}
		}
	}
	return true
}

func (t *transaction) String() string {
	if t == nil {
		return "nothing"
	}
	names := []string{"Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort"}
	return fmt.Sprintf("%s of producer %d in epoch %d", names[t.TransactionStatus], t.ProducerId, t.ProducerEpoch)
}

// prepared returns the status of a decided transaction, and completed that of a complete one.
func prepared(isCommit bool) int8 {
	if isCommit {
		return prepareCommit
	}
	return prepareAbort
}

func completed(isCommit bool) int8 { return prepared(isCommit) + completeCommit - prepareCommit }

func (t *term) applyTransaction(b *batch, e entry, p *Process) {
	id := e.key.(*protocol.TransactionLogKey).TransactionalId
	before := t.transactions[id].latest()
	var next *transaction
	if value, ok := e.value.(*protocol.TransactionLogValue); ok {
		next = &transaction{value, b}
		if before.is(value.TransactionStatus) {
			next.entered = before.entered
		}
		t.ids[value.ProducerId] = id
	}
	t.transactions[id] = t.transactions[id].then(next, b)
	if p == nil {
		return
	}
	if next.is(prepareCommit) && !before.is(prepareCommit) {
		p.backup.recordCommit(b)
	}
	if fault := p.faultOfTransition(id, before, next, b); !p.require(unjustifiedTransactionStep, fault == "") {
		p.reportf(unjustifiedTransactionStep,
			"changes transactional ID %.100q from %v to %v, although %s", id, before, next, fault)
	}
}

// faultOfTransition describes why a record may not follow the one before it, or returns "".
func (p *Process) faultOfTransition(id string, before, next *transaction, b *batch) string {
	isOpen := before.is(ongoing, prepareCommit, prepareAbort)
	switch {
	case next == nil || next.is(empty):
		if isOpen {
			return "its transaction is not complete"
		}
		expiration := p.broker.RunningConfig.Duration("transactional.id.expiration.ms").Milliseconds()
		if next == nil && before != nil && b.wall-before.TransactionLastUpdateTimestampMs < expiration {
			return "it has not expired"
		}
	case before == nil:
		return "it has not been initialized"
	case next.is(ongoing) && before.is(prepareCommit, prepareAbort), next.is(prepareCommit) &&
		!before.is(ongoing, prepareCommit),
		next.is(prepareAbort) && before.is(prepareCommit), next.is(completeCommit) && !before.is(prepareCommit, completeCommit),
		next.is(completeAbort) && !before.is(prepareAbort, completeAbort):
		return "that is no legal transition"
	case next.is(completeCommit, completeAbort):
		if isOpen {
			return p.missingMarker(before)
		}
	case isOpen && !next.hasAllOf(before):
		return "that drops a partition of its transaction"
	case next.is(ongoing) || next.is(before.TransactionStatus):
		if !next.isOf(before.ProducerId, before.ProducerEpoch) {
			return "nothing has bumped the epoch"
		}
		if isOpen && next.TransactionStartTimestampMs != before.TransactionStartTimestampMs {
			return "that restarts its timeout"
		}
	default:
		return p.faultOfDecision(id, before, next, b)
	}
	if next != nil && before != nil && next.ProducerId == before.ProducerId && next.ProducerEpoch < before.ProducerEpoch {
		return "a producer epoch must not decrease"
	}
	return ""
}

// faultOfDecision describes why the coordinator may not decide a transaction now, or returns "".
func (p *Process) faultOfDecision(id string, before, next *transaction, b *batch) string {
	isFenced := next.ProducerEpoch > before.ProducerEpoch || before.ProducerEpoch == math.MaxInt16
	isRequested := anyRequest(p, func(r *wire.Request, m *protocol.EndTxnRequest) bool {
		bumps := r.Header.RequestApiVersion >= epochBumpVersion
		return m.TransactionalId == id && before.isOf(m.ProducerId, m.ProducerEpoch) && next.is(prepared(m.Committed)) &&
			(bumps && isFenced || !bumps && !p.mayBeLate(r, id, before, b))
	})
	if isRequested {
		return ""
	}
	isReplaced := anyRequest(p, func(_ *wire.Request, m *protocol.InitProducerIdRequest) bool {
		return m.TransactionalId.Value == id && (m.ProducerId < 0 || m.ProducerEpoch == before.ProducerEpoch)
	})
	// A coordinator that has loaded the transaction measures its age by the wall clock.
	timeout := time.Duration(before.TransactionTimeoutMs) * time.Millisecond
	mayHaveExpired := before.entered.epoch != b.epoch || b.at.Sub(before.entered.at) >= timeout
	switch {
	case next.is(prepareCommit) || !before.is(ongoing) || !isReplaced && !mayHaveExpired:
		return "its producer has not asked for that, on a connection that the transaction has used (rule S35)"
	case !isFenced:
		return "an abort by the coordinator must fence the producer"
	}
	return ""
}

// txnConnection is a transactional ID on one connection.
type txnConnection struct {
	id         string
	connection *wire.Connection
}

// mayBeLate reports whether an EndTxn could belong to a transaction before the ongoing one (rule S35).
func (p *Process) mayBeLate(r *wire.Request, id string, open *transaction, b *batch) bool {
	if c := r.Connection(); !c.NamesSoftware() || c.Opened() >= open.entered.at || open.entered.epoch != b.epoch {
		return false
	}
	if p.txnUses[txnConnection{id, r.Connection()}] > open.entered.sequence {
		return false
	}
	for key, at := range p.txnUses {
		if key.id == id && at > open.entered.sequence {
			return true
		}
	}
	return false
}

func (p *Process) recordUse(r *wire.Request, id string) {
	p.txnUses[txnConnection{strings.Clone(id), r.Connection()}] = p.run.next()
}

// isOfOldHistory reports whether the producer ID was issued before a recovery (rule S50).
func (p *Process) isOfOldHistory(producer int64) bool {
	for _, c := range p.image().Configs.All {
		if first, err := strconv.ParseInt(c.Values.At("recovery.first.producer.id"), 10, 64); err == nil {
			return producer < first
		}
	}
	return false
}

// requireTransaction checks that a successful response agrees with a committed state of its ID.
func (p *Process) requireTransaction(name, id string, since uint64, matches func(*transaction) bool) {
	t, w := p.coordinatorOf(protocol.TransactionState, id, since)
	if t != nil && !p.require(unjustifiedResponse, t.transactions[id].wasCurrent(w, matches)) {
		p.reportf(unjustifiedResponse,
			"confirms %s for transactional ID %.100q, but no committed record agrees; the last one has %v",
			name, id, t.transactions[id].latest())
	}
}

func (p *Process) checkInitProducerID(
	m *protocol.InitProducerIdRequest, response *protocol.InitProducerIdResponse, since uint64,
) {
	if response.ErrorCode == protocol.ErrNone && m.TransactionalId.Valid {
		p.requireTransaction("InitProducerId", m.TransactionalId.Value, since, func(t *transaction) bool {
			return t.is(empty) && t.isOf(response.ProducerId, response.ProducerEpoch)
		})
	}
}

func (p *Process) checkAddPartitions(r *wire.Request, response *protocol.AddPartitionsToTxnResponse, since uint64) {
	m := r.Message.(*protocol.AddPartitionsToTxnRequest)
	check := func(id string, producer int64, epoch int16, results []protocol.AddPartitionsToTxnTopicResult) {
		for _, topic := range results {
			if len(topic.ResultsByPartition) == 0 {
				continue
			}
			// The partitions of a transaction are added together, so one of each topic suffices.
			if row := topic.ResultsByPartition[len(topic.ResultsByPartition)-1]; row.PartitionErrorCode == protocol.ErrNone {
				p.requireTransaction("AddPartitionsToTxn", id, since, func(t *transaction) bool {
					return t.is(ongoing) && t.isOf(producer, epoch) && t.has(topic.Name, row.PartitionIndex)
				})
			}
		}
	}
	if len(m.Transactions) == 0 {
		p.recordUse(r, m.V3AndBelowTransactionalId)
		check(m.V3AndBelowTransactionalId, m.V3AndBelowProducerId, m.V3AndBelowProducerEpoch, response.ResultsByTopicV3AndBelow)
	}
	for i := range min(len(m.Transactions), len(response.ResultsByTransaction)) {
		t := &m.Transactions[i]
		check(t.TransactionalId, t.ProducerId, t.ProducerEpoch, response.ResultsByTransaction[i].TopicResults)
	}
}

func (p *Process) checkAddOffsets(r *wire.Request, response *protocol.AddOffsetsToTxnResponse, since uint64) {
	m := r.Message.(*protocol.AddOffsetsToTxnRequest)
	p.recordUse(r, m.TransactionalId)
	if offsets := p.image().Topics.At(protocol.ConsumerOffsets.String()); response.ErrorCode == protocol.ErrNone &&
		offsets != nil {
		p.requireTransaction("AddOffsetsToTxn", m.TransactionalId, since, func(t *transaction) bool {
			index := api.PartitionOf(m.GroupId, offsets.Partitions.Len())
			return t.is(ongoing) && t.isOf(m.ProducerId, m.ProducerEpoch) && t.has(offsets.Name, index)
		})
	}
}

func (p *Process) checkEndTxn(r *wire.Request, response *protocol.EndTxnResponse, since uint64) {
	m, bumps := r.Message.(*protocol.EndTxnRequest), r.Header.RequestApiVersion >= epochBumpVersion
	if !bumps {
		p.recordUse(r, m.TransactionalId)
	}
	if response.ErrorCode != protocol.ErrNone {
		return
	}
	p.requireTransaction("EndTxn", m.TransactionalId, since, func(t *transaction) bool {
		isOwn := t.isOf(m.ProducerId, m.ProducerEpoch)
		if bumps { // a producer with exhausted epochs gets a new ID
			isOwn = t.isOf(m.ProducerId, m.ProducerEpoch+1) || t.isOf(response.ProducerId, 0)
		}
		return isOwn && t.is(prepared(m.Committed), completed(m.Committed))
	})
}
