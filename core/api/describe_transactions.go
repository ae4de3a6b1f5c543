package api

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/txn"
	"barnabas/core/wire"
)

// describeTransactions returns the state of the given transactional IDs.
//
// Key 65, version 0 (flexible).
func (h *Handlers) describeTransactions(r *wire.Request, m *protocol.DescribeTransactionsRequest) {
	response := &protocol.DescribeTransactionsResponse{TransactionStates: make([]protocol.DescribeTransactionsTransactionState, len(m.TransactionalIds))}
	for i, id := range m.TransactionalIds {
		row := &response.TransactionStates[i]
		row.TransactionalId = id
		if id == "" {
			row.ErrorCode = protocol.ErrInvalidRequest
			continue
		}
		h.transactions.read(r, OperationDescribe, id, func(t *txn.Transactions) {
			*row = t.Describe(id)
			row.Topics = slices.DeleteFunc(row.Topics, func(topic protocol.DescribeTransactionsTopicData) bool {
				return !h.isAllowed(r, OperationDescribe, ResourceTopic, topic.Topic)
			})
		}, func(err error) { row.ErrorCode, _ = errorCode(err) })
	}
	r.Respond(response, nil)
}

func rejectDescribeTransactions(m *protocol.DescribeTransactionsRequest, err error) *protocol.DescribeTransactionsResponse {
	code, _ := errorCode(err)
	return &protocol.DescribeTransactionsResponse{TransactionStates: mapSlice(m.TransactionalIds,
		func(id *string) protocol.DescribeTransactionsTransactionState {
			return protocol.DescribeTransactionsTransactionState{TransactionalId: *id, ErrorCode: code}
		})}
}
