package api

import (
	"errors"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/wire"
)

// A partition takes the first batch of a transaction only if the coordinator says that the partition is in it. Otherwise a batch that comes
// late would begin a transaction that nobody ends (KIP-890). Newer clients leave it to brokers to put the partition in.

const (
	enlistVersion  = 5
	enlistPause    = 20 * time.Millisecond // before the coordinator is asked again while the transaction before is ending
	enlistPatience = 100 * time.Millisecond
	enlistAnswered = 2 * time.Second // how long the coordinator may take
	// enlistsSince is the version of Produce whose clients leave it to brokers to put partitions into transactions, and commitEnlistsSince
	// that of TxnOffsetCommit.
	enlistsSince       = 12
	commitEnlistsSince = 5
	// commitAbortableSince is the first version of TxnOffsetCommit that knows TRANSACTION_ABORTABLE.
	commitAbortableSince = 4
)

// enlisted is what a coordinator said of one partition.
type enlisted struct {
	partition *replica.Partition
	producer  int64
	ended     int // transactions of the producer that had ended there when it was asked
	err       error
}

// enlist says whether the producer's batch, which is the one at that place of the request, may enter the partition. It may have to ask the
// coordinator: then the request is away, and this is called again.
func (p *produce) enlist(part *replica.Partition, facts *record.Facts, at int) error {
	id, version := facts.ProducerID, p.request.Header.RequestApiVersion
	if !facts.Attributes.IsTransactional() || part.Log.IsWithin(id, facts.ProducerEpoch) {
		return nil
	}
	if mutant.On(mutant.FirstWriteNotVerified) {
		return nil
	}
	if err := part.Log.CheckWriter(id, facts.ProducerEpoch); err != nil {
		return err
	}
	if e := p.enlistedIn(part, id); e != nil {
		if e.err == nil && version < enlistsSince && part.Log.EndedOf(id) != e.ended {
			return protocol.ErrInvalidTxnState // it ended meanwhile; newer clients have another epoch then
		}
		return e.err
	}
	if version < enlistsSince && !p.handlers.options.Settings().Bool("transaction.partition.verification.enable") {
		return p.handlers.transactions.mayServe()
	}
	asked := len(p.enlisted)
	m := protocol.AddPartitionsToTxnTransaction{
		TransactionalId: p.message.TransactionalId.Value, ProducerId: id, ProducerEpoch: facts.ProducerEpoch, VerifyOnly: version < enlistsSince,
		Topics: p.toEnlist(facts, at),
	}
	p.leave()
	p.handlers.enlist(&m, func(codes []protocol.Error) {
		for i, code := range codes {
			p.enlisted[asked+i].err = refusedWrite(code, version)
		}
		p.enlisted = slices.DeleteFunc(p.enlisted, func(e enlisted) bool { return errors.Is(e.err, protocol.ErrOperationNotAttempted) })
		p.handlers.env.Probe.Sometimes(env.MarkBatchEnlisted)
		p.comeBack()
	})
	return nil
}

// toEnlist returns the partitions that the producer's batches are for from that place on and that are not in its transaction yet, and notes
// that they were asked for. One question about all of them takes one record of the coordinator. A step looks at a few (rule T2), and always
// at the first.
func (p *produce) toEnlist(of *record.Facts, from int) (topics []protocol.AddPartitionsToTxnTopic) {
	fit := (p.handlers.elementsMax(protocol.KeyAddPartitionsToTxn) - 1) / 2 // the transaction, and a topic per partition
	at, most := 0, from+min(p.handlers.turns.most, fit)
	for i := range p.message.TopicData {
		topic := &p.message.TopicData[i]
		for k := range topic.PartitionData {
			if at++; at <= from || at > most {
				continue
			}
			facts := &p.request.Facts.Records[at-1]
			if !facts.Attributes.IsTransactional() || facts.ProducerID != of.ProducerID || facts.ProducerEpoch != of.ProducerEpoch {
				continue
			}
			part, err := p.handlers.find(p.request, OperationWrite, topic.Name, topic.TopicId, topic.PartitionData[k].Index)
			if err != nil || !part.IsLeader() || part.Log.IsWithin(of.ProducerID, of.ProducerEpoch) || p.enlistedIn(part, of.ProducerID) != nil {
				continue
			}
			if part.Log.CheckWriter(of.ProducerID, of.ProducerEpoch) != nil {
				continue
			}
			first := facts.BaseSequence
			if p.request.Header.RequestApiVersion >= enlistsSince {
				first = 0 // each transaction has its own epoch
			}
			part.Log.ExpectSequence(of.ProducerID, of.ProducerEpoch, first)
			p.enlisted = append(p.enlisted, enlisted{partition: part, producer: of.ProducerID, ended: part.Log.EndedOf(of.ProducerID)})
			if n := len(topics); n == 0 || topics[n-1].Name != part.Topic {
				topics = append(topics, protocol.AddPartitionsToTxnTopic{Name: part.Topic})
			}
			last := &topics[len(topics)-1]
			last.Partitions = append(last.Partitions, part.ID)
		}
	}
	return topics
}

// enlistedIn returns what the coordinator has said of a partition, or nil.
func (p *produce) enlistedIn(part *replica.Partition, producer int64) *enlisted {
	for i := range p.enlisted {
		if e := &p.enlisted[i]; e.partition == part && e.producer == producer {
			return e
		}
	}
	return nil
}

// enlistAhead asks for all partitions that are left, before the request waits for room behind others: at the head of those it would hold
// up all producers while it asks. Then the request is away, and this is called again.
func (p *produce) enlistAhead() {
	at, row := p.at, p.row
	for i := p.topic; i < len(p.message.TopicData); i++ {
		topic := &p.message.TopicData[i]
		for ; row < len(topic.PartitionData); row++ {
			facts := &p.request.Facts.Records[at]
			at++
			if !facts.Attributes.IsTransactional() {
				continue
			}
			part, err := p.handlers.find(p.request, OperationWrite, topic.Name, topic.TopicId, topic.PartitionData[row].Index)
			if err != nil || !part.IsLeader() {
				continue
			}
			if part.Log.IsWithin(facts.ProducerID, facts.ProducerEpoch) && p.enlistedIn(part, facts.ProducerID) == nil {
				p.enlisted = append(p.enlisted, enlisted{partition: part, producer: facts.ProducerID, ended: part.Log.EndedOf(facts.ProducerID)})
				continue
			}
			if _ = p.enlist(part, facts, at-1); p.away { // an error is told when it is its turn
				return
			}
		}
		row = 0
	}
}

// refusedWrite returns what a producer is told in place of the coordinator's code.
func refusedWrite(code protocol.Error, version int16) error {
	switch code {
	case protocol.ErrNone:
		return nil
	case protocol.ErrProducerFenced:
		return protocol.ErrInvalidProducerEpoch
	case protocol.ErrTransactionAbortable:
		if version < enlistsSince-1 {
			return protocol.ErrInvalidTxnState
		}
	case protocol.ErrConcurrentTransactions:
		if version < enlistsSince {
			return unverified{code}
		}
	case protocol.ErrNotCoordinator, protocol.ErrCoordinatorNotAvailable, protocol.ErrCoordinatorLoadInProgress, protocol.ErrRequestTimedOut:
		return unverified{code}
	}
	return code
}

// unverified is a retriable failure of the transaction coordinator. Its code is NOT_ENOUGH_REPLICAS, as
// in Kafka, because all producers retry that one. Its message names the real cause.
type unverified struct{ cause protocol.Error }

func (u unverified) Error() string {
	return "the transaction coordinator could not confirm that the partition is in the transaction: " + u.cause.Error()
}

func (unverified) Unwrap() error { return protocol.ErrNotEnoughReplicas }

// rejectedCommit returns the error of a TxnOffsetCommit for the transaction coordinator's code.
func rejectedCommit(code protocol.Error, version int16) error {
	switch {
	case code == protocol.ErrProducerFenced:
		return protocol.ErrInvalidProducerEpoch
	case code == protocol.ErrTransactionAbortable && version < commitAbortableSince:
		return protocol.ErrInvalidTxnState
	}
	return code
}

// enlist has the coordinator put partitions into a transaction, or say whether they are in it. There is a code for each, in their order.
func (h *Handlers) enlist(m *protocol.AddPartitionsToTxnTransaction, done func([]protocol.Error)) {
	limit := h.env.Loop.Now().Add(enlistPatience)
	var ask func()
	ask = func() {
		h.askCoordinator(m, func(codes []protocol.Error) {
			if now := h.env.Loop.Now(); codes[0] == protocol.ErrConcurrentTransactions && now < limit {
				h.env.Loop.At(now.Add(enlistPause), ask)
				return
			}
			done(codes)
		})
	}
	ask()
}

// askCoordinator asks once, in a later step at the earliest.
func (h *Handlers) askCoordinator(m *protocol.AddPartitionsToTxnTransaction, done func([]protocol.Error)) {
	asked := 0
	for i := range m.Topics {
		asked += len(m.Topics[i].Partitions)
	}
	same := func(code protocol.Error) []protocol.Error { return slices.Repeat([]protocol.Error{code}, asked) }
	coordinator, err := h.coordinatorAt(coordinatesTransaction, m.TransactionalId)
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
		if len(codes) != asked {
			return same(protocol.ErrCoordinatorNotAvailable)
		}
		return codes
	}
	if coordinator.ID == h.options.Self {
		h.env.Loop.Later(func() {
			h.addPartitions(nil, m, enlistVersion, func(rows []protocol.AddPartitionsToTxnTopicResult) { done(codesIn(rows)) })
		})
		return
	}
	peer := h.transactions.peers.to(coordinator.ID)
	if peer == nil {
		h.env.Loop.Later(func() { done(same(protocol.ErrCoordinatorNotAvailable)) })
		return
	}
	request := &protocol.AddPartitionsToTxnRequest{Transactions: []protocol.AddPartitionsToTxnTransaction{*m}}
	peer.Ask(request, enlistVersion, enlistAnswered).Then(func(reply *wire.Reply, err error) {
		if err != nil {
			done(same(protocol.ErrCoordinatorNotAvailable))
			return
		}
		answer := reply.Message.(*protocol.AddPartitionsToTxnResponse)
		codes := same(answer.ErrorCode)
		if answer.ErrorCode == protocol.ErrNone && len(answer.ResultsByTransaction) == 1 {
			codes = codesIn(answer.ResultsByTransaction[0].TopicResults)
		}
		reply.Release()
		done(codes)
	})
}
