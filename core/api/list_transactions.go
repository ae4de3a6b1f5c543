package api

import (
	"barnabas/core/protocol"
	"barnabas/core/txn"
	"barnabas/core/wire"
)

// listTransactions lists the transactional IDs that this broker coordinates.
//
// Key 66, versions 0–2 (flexible).
func (h *Handlers) listTransactions(r *wire.Request, m *protocol.ListTransactionsRequest) {
	r.Respond(h.listLocalTransactions(r, m), nil)
}

// listLocalTransactions builds the ListTransactions response. A nil r skips authorization, for the
// broker's own queries.
func (h *Handlers) listLocalTransactions(r *wire.Request, m *protocol.ListTransactionsRequest) *protocol.ListTransactionsResponse {
	response := &protocol.ListTransactionsResponse{}
	for _, state := range m.StateFilters {
		if !txn.IsState(state) {
			response.UnknownStateFilters = append(response.UnknownStateFilters, state)
		}
	}
	matches, err := txn.CompileIDPattern(m.TransactionalIdPattern.Value)
	if err != nil {
		response.ErrorCode, _ = errorCode(err)
		return response
	}
	if h.transactions.IsLoading() {
		response.ErrorCode = protocol.ErrCoordinatorLoadInProgress
		return response
	}
	for shard := range h.transactions.All {
		shard.Machine().List(m, matches, func(row protocol.ListTransactionsTransactionState) {
			if h.isAllowed(r, OperationDescribe, ResourceTransactionalID, row.TransactionalId) {
				response.TransactionStates = append(response.TransactionStates, row)
			}
		})
	}
	return response
}
