package api

import (
	"barnabas/core/protocol"
	"barnabas/core/txn"
	"barnabas/core/wire"
)

// producerIDBlock is the block of ids this broker may give out, and who waits for the next one.
type producerIDBlock struct {
	next, end int64
	waiting   []func(int64, error)
}

// initProducerID gives a producer an id nobody has or had, with epoch 0.
//
// Key 22, versions 0–5 (flexible from 2).
//
//   - While no controller gives ids, the answer is COORDINATOR_LOAD_IN_PROGRESS, as in Kafka: older clients give up after a timeout.
//   - An idempotent producer that comes back with its id after a fatal error gets a new id (KIP-360 leaves that open).
//   - A transactional id has one producer: the newest that asked. Its epoch rises each time, which ends what the one before has open.
func (h *Handlers) initProducerID(r *wire.Request, m *protocol.InitProducerIdRequest) {
	if m.TransactionalId.Valid && m.TransactionalId.Value == "" {
		h.reject(r, protocol.ErrInvalidRequest)
		return
	}
	var err error
	switch {
	case m.TransactionalId.Valid:
		err = h.check(r, OperationWrite, ResourceTransactionalID, m.TransactionalId.Value)
	case !h.isAuthorized(r, OperationWrite, ResourceAnyTopic, ""):
		err = h.check(r, OperationIdempotentWrite, ResourceCluster, ClusterName)
	}
	if err == nil && (m.ProducerId == -1) != (m.ProducerEpoch == -1) {
		err = protocol.ErrInvalidRequest // a producer names both its id and its epoch, or neither
	}
	if err != nil {
		h.reject(r, err)
		return
	}
	if m.TransactionalId.Valid {
		h.initTxnProducer(r, m)
		return
	}
	h.nextProducerID(func(id int64, err error) {
		response := &protocol.InitProducerIdResponse{ProducerId: id}
		if err != nil {
			response.ErrorCode, _ = errorCode(err)
			if response.ErrorCode == protocol.ErrNotController || response.ErrorCode == protocol.ErrRequestTimedOut {
				response.ErrorCode = protocol.ErrCoordinatorLoadInProgress
			}
			response.ProducerId, response.ProducerEpoch = -1, -1
		}
		r.Respond(response, nil)
	})
}

func (h *Handlers) initTxnProducer(r *wire.Request, m *protocol.InitProducerIdRequest) {
	h.withProducerID(func(unused int64, reply func(int64, int16, error)) {
		h.transactions.decide(r, OperationWrite, m.TransactionalId.Value, len(m.TransactionalId.Value), func(t *txn.Transactions) { t.InitProducerID(m, unused, reply) },
			func(err error) { reply(-1, -1, err) })
	}, func(producer int64, epoch int16, err error) {
		r.Respond(&protocol.InitProducerIdResponse{
			ErrorCode: txnErrorCode(err, r.Header.RequestApiVersion, initProducerFencedSince), ProducerId: producer, ProducerEpoch: epoch,
		}, nil)
	})
}

// initProducerFencedSince is the version of InitProducerId from which on it knows PRODUCER_FENCED.
const initProducerFencedSince = 4

func rejectInitProducerID(_ *protocol.InitProducerIdRequest, err error) *protocol.InitProducerIdResponse {
	code, _ := errorCode(err)
	return &protocol.InitProducerIdResponse{ErrorCode: code, ProducerId: -1, ProducerEpoch: -1}
}

// nextProducerID calls done with a fresh id, after fetching the next block from the controller if need be.
func (h *Handlers) nextProducerID(done func(int64, error)) {
	p := &h.producerIDs
	if p.next < p.end {
		p.next++
		done(p.next-1, nil)
		return
	}
	p.waiting = append(p.waiting, done)
	if len(p.waiting) > 1 {
		return // a block is on its way
	}
	m := protocol.NewAllocateProducerIdsRequest()
	m.BrokerId, m.BrokerEpoch = h.options.Self, h.options.Epoch()
	h.controller.Send(m, func(a protocol.Message) {
		var err error
		response := a.(*protocol.AllocateProducerIdsResponse)
		if response.ErrorCode == protocol.ErrNone { // else nobody knows that they are taken, and they will be given again
			p.next, p.end = response.ProducerIdStart, response.ProducerIdStart+int64(response.ProducerIdLen)
		} else {
			err = response.ErrorCode
		}
		waiting := p.waiting
		p.waiting = nil
		for _, w := range waiting {
			if err != nil {
				w(-1, err)
				continue
			}
			h.nextProducerID(w)
		}
	})
}
