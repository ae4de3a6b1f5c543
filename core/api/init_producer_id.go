package api

import (
	"errors"
	"fmt"

	"barnabas/core/internal/history"
	"barnabas/core/protocol"
	"barnabas/core/txn"
	"barnabas/core/wire"
)

// producerIDBlock is the range of producer IDs that this broker may hand out, and the requests that
// wait for the next range.
type producerIDBlock struct {
	next, end int64
	waiting   []func(int64, error)
}

// initProducerID assigns a producer ID that was never used before, with epoch 0.
//
// Key 22, versions 0–5 (flexible from 2).
//
//   - While the controller is unavailable the error is COORDINATOR_LOAD_IN_PROGRESS, as in Kafka,
//     because older clients treat a timeout as fatal.
//   - An idempotent producer that sends its old ID after a fatal error gets a new ID, which KIP-360
//     allows.
//   - For a transactional ID, each request bumps the epoch. That fences the previous producer and
//     aborts its open transaction.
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
		err = protocol.ErrInvalidRequest // the ID and the producer epoch must be set together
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
		if errors.Is(err, protocol.ErrInvalidTransactionTimeout) {
			h.logRejection(r, fmt.Errorf("transactional ID %.256q: %w", m.TransactionalId.Value, err))
		}
		r.Respond(&protocol.InitProducerIdResponse{
			ErrorCode: txnErrorCode(err, r.Header.RequestApiVersion, initProducerFencedSince), ProducerId: producer, ProducerEpoch: epoch,
		}, nil)
	})
}

// initProducerFencedSince is the first InitProducerId version that supports PRODUCER_FENCED.
const initProducerFencedSince = 4

func rejectInitProducerID(_ *protocol.InitProducerIdRequest, err error) *protocol.InitProducerIdResponse {
	code, _ := errorCode(err)
	return &protocol.InitProducerIdResponse{ErrorCode: code, ProducerId: -1, ProducerEpoch: -1}
}

// nextProducerID calls done with an unused ID, first fetching a new block from the controller if
// necessary.
func (h *Handlers) nextProducerID(done func(int64, error)) {
	p := &h.producerIDs
	if p.next < p.end && p.next >= history.FirstProducerID.Of(h.image()) { // a new history fences the block
		p.next++
		done(p.next-1, nil)
		return
	}
	p.waiting = append(p.waiting, done)
	if len(p.waiting) > 1 {
		return // a block has already been requested
	}
	m := protocol.NewAllocateProducerIdsRequest()
	m.BrokerId, m.BrokerEpoch = h.options.Self, h.options.Epoch()
	h.controller.Send(m, func(a protocol.Message) {
		var err error
		response := a.(*protocol.AllocateProducerIdsResponse)
		// after an error the block may be uncommitted and get allocated again
		if response.ErrorCode == protocol.ErrNone {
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
