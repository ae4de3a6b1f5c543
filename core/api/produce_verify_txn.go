package api

import (
	"errors"
	"slices"
	"strings"
	"time"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/simhook"
)

// A partition accepts the first batch of a transaction only after the coordinator confirms that the
// partition is in the transaction. Otherwise a delayed batch could start a hanging transaction
// (KIP-890). Newer clients rely on the broker to add the partition in the same call.

const (
	verifyTxnVersion = 5
	// idBytesPerElement makes a long transactional ID count as several elements of a request.
	idBytesPerElement = 256
	// While the previous transaction is still completing, the backoff between retries doubles from
	// the first value to the second. Markers usually take about a millisecond.
	firstConcurrentTxnBackoff = time.Millisecond
	concurrentTxnBackoff      = 20 * time.Millisecond
	concurrentTxnTimeout      = 100 * time.Millisecond
	verifyTxnTimeout          = 2 * time.Second // for the coordinator's response
	// From these versions of Produce and TxnOffsetCommit on, the broker adds the partition to the
	// transaction instead of only verifying it.
	produceAddsPartitionsSince = 12
	commitAddsPartitionsSince  = 5
	// commitAbortableSince is the first TxnOffsetCommit version that supports
	// TRANSACTION_ABORTABLE.
	commitAbortableSince = 4
)

// txnVerification is the coordinator's result for one partition.
type txnVerification struct {
	partition *replica.Partition
	producer  int64
	endedTxns int // the producer's completed transactions in the partition when verification began
	err       error
}

// verifyTxn checks that a transactional batch may be appended to the partition. at is the batch's
// index in the request. If the coordinator must be consulted, verifyTxn suspends the request and is
// called again after it resumes.
func (p *produceOp) verifyTxn(part *replica.Partition, facts *record.Facts, at int) error {
	id, version := facts.ProducerID, p.request.Header.RequestApiVersion
	if facts.Attributes.IsTransactional() && id >= 0 && id < p.handlers.firstProducerID() {
		return protocol.ErrInvalidProducerEpoch // the open transaction may be an earlier one of this producer
	}
	if !facts.Attributes.IsTransactional() || part.Log.InTransaction(id, facts.ProducerEpoch) {
		return nil
	}
	if mutant.On(mutant.FirstWriteNotVerified) {
		return nil
	}
	if err := part.Log.CheckProducerEpoch(id, facts.ProducerEpoch); err != nil {
		return err
	}
	if e := p.findVerification(part, id); e != nil {
		if mutant.On(mutant.VerifiedBeforeMarker) {
			return e.err
		}
		if e.err == nil && version < produceAddsPartitionsSince && part.Log.CompletedTransactions(id) != e.endedTxns {
			// the transaction ended during verification; newer clients are fenced by the producer
			// epoch bump
			return protocol.ErrInvalidTxnState
		}
		return e.err
	}
	if version < produceAddsPartitionsSince && !p.handlers.options.Settings().Bool("transaction.partition.verification.enable") {
		return p.handlers.transactions.checkSupported()
	}
	first := len(p.verifications)
	m := protocol.AddPartitionsToTxnTransaction{
		TransactionalId: p.message.TransactionalId.Value, ProducerId: id, ProducerEpoch: facts.ProducerEpoch, VerifyOnly: version < produceAddsPartitionsSince,
		Topics: p.partitionsToVerify(facts, at),
	}
	p.suspend()
	p.handlers.verifyTxnPartitions(&m, func(codes []protocol.Error) {
		for i, code := range codes {
			p.verifications[first+i].err = produceVerificationError(code, version)
		}
		p.verifications = slices.DeleteFunc(p.verifications, func(e txnVerification) bool { return errors.Is(e.err, protocol.ErrOperationNotAttempted) })
		p.handlers.env.Probe.Hit(simhook.ProbeTransactionVerified)
		p.resume()
	})
	return nil
}

// partitionsToVerify returns the partitions of the producer's batches, from batch index from on,
// that are not in its transaction yet, and records a pending verification for each. Batching them
// costs the coordinator a single record. One call covers a bounded number of batches (rule T2),
// always including the first.
func (p *produceOp) partitionsToVerify(of *record.Facts, from int) (topics []protocol.AddPartitionsToTxnTopic) {
	// one element for the transaction, and at most two per partition
	fit := (p.handlers.maxRequestElements(protocol.KeyAddPartitionsToTxn) - 1) / 2
	at, limit := 0, from+min(p.handlers.slicer.budget, fit)
	for i := range p.message.TopicData {
		topic := &p.message.TopicData[i]
		for k := range topic.PartitionData {
			if at++; at <= from || at > limit {
				continue
			}
			facts := &p.request.Facts.Records[at-1]
			if !facts.Attributes.IsTransactional() || facts.ProducerID != of.ProducerID || facts.ProducerEpoch != of.ProducerEpoch {
				continue
			}
			part, err := p.handlers.findReplica(p.request, OperationWrite, topic.Name, topic.TopicId, topic.PartitionData[k].Index)
			if err != nil || !part.IsLeader() || part.Log.InTransaction(of.ProducerID, of.ProducerEpoch) || p.findVerification(part, of.ProducerID) != nil {
				continue
			}
			if part.Log.CheckProducerEpoch(of.ProducerID, of.ProducerEpoch) != nil {
				continue
			}
			first := facts.BaseSequence
			if p.request.Header.RequestApiVersion >= produceAddsPartitionsSince {
				first = 0 // each transaction has a new producer epoch, so sequences restart
			}
			part.Log.ExpectSequence(of.ProducerID, of.ProducerEpoch, first)
			p.verifications = append(p.verifications, txnVerification{partition: part, producer: of.ProducerID, endedTxns: part.Log.CompletedTransactions(of.ProducerID)})
			if n := len(topics); n == 0 || topics[n-1].Name != part.Topic {
				topics = append(topics, protocol.AddPartitionsToTxnTopic{Name: part.Topic})
			}
			last := &topics[len(topics)-1]
			last.Partitions = append(last.Partitions, part.ID)
		}
	}
	return topics
}

// findVerification returns the verification for a partition and producer, or nil.
func (p *produceOp) findVerification(part *replica.Partition, producer int64) *txnVerification {
	for i := range p.verifications {
		if e := &p.verifications[i]; e.partition == part && e.producer == producer {
			return e
		}
	}
	return nil
}

// verifyRemaining verifies all remaining partitions before the request joins the backpressure
// queue, because verifying at the head of the queue would stall all producers. It may suspend the
// request, and is then called again.
func (p *produceOp) verifyRemaining() {
	at, row := p.nextBatch, p.nextPartition
	for i := p.nextTopic; i < len(p.message.TopicData); i++ {
		topic := &p.message.TopicData[i]
		for ; row < len(topic.PartitionData); row++ {
			facts := &p.request.Facts.Records[at]
			at++
			if !facts.Attributes.IsTransactional() {
				continue
			}
			part, err := p.handlers.findReplica(p.request, OperationWrite, topic.Name, topic.TopicId, topic.PartitionData[row].Index)
			if err != nil || !part.IsLeader() {
				continue
			}
			if part.Log.InTransaction(facts.ProducerID, facts.ProducerEpoch) && p.findVerification(part, facts.ProducerID) == nil {
				p.verifications = append(p.verifications, txnVerification{partition: part, producer: facts.ProducerID, endedTxns: part.Log.CompletedTransactions(facts.ProducerID)})
				continue
			}
			// an error is reported later, when the batch is appended
			if _ = p.verifyTxn(part, facts, at-1); p.isSuspended {
				return
			}
		}
		row = 0
	}
}

// produceVerificationError maps the coordinator's error code to the one that the Produce version
// expects.
func produceVerificationError(code protocol.Error, version int16) error {
	switch code {
	case protocol.ErrNone:
		return nil
	case protocol.ErrProducerFenced:
		return protocol.ErrInvalidProducerEpoch
	case protocol.ErrTransactionAbortable:
		if version < produceAddsPartitionsSince-1 {
			return protocol.ErrInvalidTxnState
		}
	case protocol.ErrConcurrentTransactions:
		if version < produceAddsPartitionsSince {
			return verificationError{code}
		}
	case protocol.ErrNotCoordinator, protocol.ErrCoordinatorNotAvailable, protocol.ErrCoordinatorLoadInProgress, protocol.ErrRequestTimedOut:
		return verificationError{code}
	case protocol.ErrUnknownTopicOrPartition: // this broker leads it, so the coordinator's metadata differs
		return verificationError{code}
	}
	return code
}

// verificationError is a retriable failure of the transaction coordinator. Its code is
// NOT_ENOUGH_REPLICAS, as in Kafka, because all producers retry that one. Its message names the
// real cause.
type verificationError struct{ cause protocol.Error }

func (u verificationError) Error() string {
	return "the transaction coordinator could not confirm that the partition is in the transaction: " + u.cause.Error()
}

func (verificationError) Unwrap() error { return protocol.ErrNotEnoughReplicas }

// commitVerificationError returns the error of a TxnOffsetCommit for the transaction coordinator's
// code.
func commitVerificationError(code protocol.Error, version int16) error {
	switch {
	case code == protocol.ErrProducerFenced:
		return protocol.ErrInvalidProducerEpoch
	case code == protocol.ErrTransactionAbortable && version < commitAbortableSince:
		return protocol.ErrInvalidTxnState
	}
	return code
}

// verifyTxnPartitions adds partitions to a transaction, or verifies them, and calls done with one
// code per partition in request order. It retries briefly on CONCURRENT_TRANSACTIONS.
func (h *Handlers) verifyTxnPartitions(m *protocol.AddPartitionsToTxnTransaction, done func([]protocol.Error)) {
	limit, backoff := h.env.Loop.Now().Add(concurrentTxnTimeout), firstConcurrentTxnBackoff
	var send func()
	send = func() {
		h.sendAddPartitionsToTxn(m, func(codes []protocol.Error) {
			if now := h.env.Loop.Now(); codes[0] == protocol.ErrConcurrentTransactions && now < limit {
				h.env.Loop.At(now.Add(backoff), send)
				backoff = min(2*backoff, concurrentTxnBackoff)
				return
			}
			done(codes)
		})
	}
	send()
}

// sendAddPartitionsToTxn makes one attempt. done is never called in the current step.
func (h *Handlers) sendAddPartitionsToTxn(m *protocol.AddPartitionsToTxnTransaction, done func([]protocol.Error)) {
	count := 0
	for i := range m.Topics {
		count += len(m.Topics[i].Partitions)
	}
	same := func(code protocol.Error) []protocol.Error { return slices.Repeat([]protocol.Error{code}, count) }
	coordinator, err := h.lookupCoordinator(coordinatorTypeTransaction, m.TransactionalId)
	if err != nil {
		h.env.Loop.Later(func() { done(same(protocol.ErrCoordinatorNotAvailable)) })
		return
	}
	codesIn := func(rows []protocol.AddPartitionsToTxnTopicResult) (codes []protocol.Error) {
		for i := range rows {
			for _, row := range rows[i].ResultsByPartition {
				codes = append(codes, row.PartitionErrorCode)
			}
		}
		if len(codes) != count {
			return same(protocol.ErrCoordinatorNotAvailable)
		}
		return codes
	}
	// The call may wait for journal space or a connection, and so outlive the request that needs it.
	own := *m
	own.TransactionalId = strings.Clone(m.TransactionalId)
	if coordinator.ID == h.options.Self {
		isLate, began, limit := false, h.env.Loop.Now(), &h.transactions.localVerifyTimeout
		finish := func(codes []protocol.Error) {
			limit.Observe(h.env.Loop.Now(), h.env.Loop.Now().Sub(began))
			done(codes)
		}
		timeout := h.env.Loop.At(began.Add(limit.Duration()), func() {
			isLate = true
			finish(same(protocol.ErrCoordinatorNotAvailable))
		})
		h.env.Loop.Later(func() {
			h.addPartitions(nil, &own, verifyTxnVersion, func(rows []protocol.AddPartitionsToTxnTopicResult) {
				if !isLate {
					timeout.Stop()
					finish(codesIn(rows))
				}
			})
		})
		return
	}
	call := &peerCall{
		class: callClass{codec: verificationCodec{m.VerifyOnly}}, work: &own,
		elements: 1 + len(m.TransactionalId)/idBytesPerElement + len(m.Topics) + count,
		awaits:   h.coordinatorPartition(transactionsTopic, m.TransactionalId),
		done: func(result any) {
			rows, _ := result.([]protocol.AddPartitionsToTxnTopicResult)
			done(codesIn(rows))
		},
	}
	h.transactions.verifications.send(coordinator.ID, call)
}

// verificationCodec is the batchCodec for AddPartitionsToTxn. A call is one transaction. Calls that
// only verify have their own requests, because they rarely wait for a commit.
type verificationCodec struct{ isVerifyOnly bool }

func (verificationCodec) encode(calls []*peerCall) (protocol.Message, int16) {
	m := &protocol.AddPartitionsToTxnRequest{Transactions: make([]protocol.AddPartitionsToTxnTransaction, len(calls))}
	for i, c := range calls {
		m.Transactions[i] = *c.work.(*protocol.AddPartitionsToTxnTransaction)
	}
	return m, verifyTxnVersion
}

func (verificationCodec) decode(calls []*peerCall, response protocol.Message) []callResult {
	m, results := response.(*protocol.AddPartitionsToTxnResponse), make([]callResult, len(calls))
	for i, c := range calls {
		switch requested := c.work.(*protocol.AddPartitionsToTxnTransaction); {
		case m.ErrorCode != protocol.ErrNone:
			results[i].value = addPartitionsResults(requested.Topics, m.ErrorCode)
		case i < len(m.ResultsByTransaction) && m.ResultsByTransaction[i].TransactionalId == requested.TransactionalId:
			rows := m.ResultsByTransaction[i].TopicResults
			hasCode := len(rows) > 0 && len(rows[0].ResultsByPartition) > 0
			results[i] = callResult{rows, hasCode && rows[0].ResultsByPartition[0].PartitionErrorCode == errUnfinished}
		}
	}
	return results
}
