package api

import (
	"barnabas/core/protocol"
	"barnabas/core/simhook"
	"barnabas/core/txn"
	"barnabas/core/wire"
)

// endTxn commits or aborts a producer's transaction.
//
// Key 26, versions 0–5 (flexible from 3). From version 5, each EndTxn bumps the producer epoch, and
// the response carries the new one.
//
//   - The response is sent once the decision is committed. The markers may still be in flight.
//   - Before version 5, a request that may belong to an earlier transaction gets
//     COORDINATOR_LOAD_IN_PROGRESS, unlike in Kafka (rule S35).
//   - A commit waits while a backup holds commits (rule T20).
func (h *Handlers) endTxn(r *wire.Request, m *protocol.EndTxnRequest) {
	if hold := &h.transactions.hold; m.Committed && hold.lease.IsSet() {
		hold.waiting.Push(func() { h.decideEndTxn(r, m) })
		return
	}
	h.decideEndTxn(r, m)
}

func (h *Handlers) decideEndTxn(r *wire.Request, m *protocol.EndTxnRequest) {
	version := r.Header.RequestApiVersion
	bumpsEpoch := version >= 5
	h.withProducerID(func(unused int64, reply func(int64, int16, error)) {
		h.transactions.decide(r, OperationWrite, m.TransactionalId, 0, func(t *txn.Transactions) {
			if !bumpsEpoch {
				if err := h.admitAtCoordinator(r, t, m.TransactionalId, m.ProducerId, m.ProducerEpoch); err != nil {
					reply(-1, -1, err)
					return
				}
			}
			if m.Committed {
				h.transactions.commits++
			}
			t.EndTxn(m, bumpsEpoch, unused, reply)
			h.env.Probe.Hit(simhook.ProbeTransactionEnding)
		}, func(err error) { reply(-1, -1, err) })
	}, func(producer int64, epoch int16, err error) {
		response := protocol.NewEndTxnResponse()
		if response.ErrorCode = txnErrorCode(err, version, producerFencedSince); err == nil && bumpsEpoch {
			response.ProducerId, response.ProducerEpoch = producer, epoch
		}
		r.Respond(response, nil)
	})
}
