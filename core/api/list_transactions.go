package api

import (
	"barnabas/core/protocol"
	"barnabas/core/txn"
	"barnabas/core/wire"
)

// listTransactions lists the transactional ids that this broker coordinates.
//
// Key 66, versions 0–2 (flexible).
func (h *Handlers) listTransactions(r *wire.Request, m *protocol.ListTransactionsRequest) {
	r.Answer(h.listLocalTransactions(r, m), nil)
}

// listLocalTransactions is that for a request, or with nil for this broker itself.
func (h *Handlers) listLocalTransactions(r *wire.Request, m *protocol.ListTransactionsRequest) *protocol.ListTransactionsResponse {
	answer := &protocol.ListTransactionsResponse{}
	for _, state := range m.StateFilters {
		if !txn.IsState(state) {
			answer.UnknownStateFilters = append(answer.UnknownStateFilters, state)
		}
	}
	matches, err := txn.Pattern(m.TransactionalIdPattern.Value)
	if err != nil {
		answer.ErrorCode, _ = errorCode(err)
		return answer
	}
	if h.transactions.IsLoading() {
		answer.ErrorCode = protocol.ErrCoordinatorLoadInProgress
		return answer
	}
	for shard := range h.transactions.All {
		shard.Machine().List(m, matches, func(row protocol.ListTransactionsTransactionState) {
			if h.isAllowed(r, OperationDescribe, ResourceTransactionalID, row.TransactionalId) {
				answer.TransactionStates = append(answer.TransactionStates, row)
			}
		})
	}
	return answer
}
