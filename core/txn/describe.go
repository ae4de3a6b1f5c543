package txn

import (
	"fmt"
	"regexp"
	"slices"
	"time"

	"barnabas/core/protocol"
)

// List yields the transactions that match the filters of a ListTransactions request.
func (s *Transactions) List(
	m *protocol.ListTransactionsRequest, matches func(id string) bool, yield func(protocol.ListTransactionsTransactionState),
) {
	now := int64(s.host.Wall())
	for id, t := range s.byID.All {
		if len(m.StateFilters) > 0 && !slices.Contains(m.StateFilters, t.state.String()) ||
			len(m.ProducerIdFilters) > 0 && !slices.Contains(m.ProducerIdFilters, t.producerID) ||
			m.DurationFilter >= 0 && (t.startTimestamp < 0 || now-t.startTimestamp <= m.DurationFilter) || !matches(id) {
			continue
		}
		yield(protocol.ListTransactionsTransactionState{
			TransactionalId: id, ProducerId: t.producerID, TransactionState: t.state.String(),
		})
	}
}

// IsState reports whether name is the name of a transaction state.
func IsState(name string) bool {
	for s := empty; s <= completeAbort; s++ {
		if s.String() == name {
			return true
		}
	}
	return false
}

// CompileIDPattern returns a function that reports whether a whole transactional ID matches the
// regular expression. An empty expression matches every ID. Errors: INVALID_REGULAR_EXPRESSION.
func CompileIDPattern(text string) (func(id string) bool, error) {
	if text == "" {
		return func(string) bool { return true }, nil
	}
	regex, err := regexp.Compile("^(?:" + text + ")$")
	if err != nil {
		return nil, fmt.Errorf("%w: %w", protocol.ErrInvalidRegularExpression, err)
	}
	return regex.MatchString, nil
}

// Describe handles DescribeTransactions for one transactional ID. Errors:
// TRANSACTIONAL_ID_NOT_FOUND.
func (s *Transactions) Describe(id string) protocol.DescribeTransactionsTransactionState {
	row := protocol.DescribeTransactionsTransactionState{TransactionalId: id}
	t := s.byID.At(id)
	if t == nil {
		row.ErrorCode = protocol.ErrTransactionalIdNotFound
		return row
	}
	row.ProducerId, row.ProducerEpoch, row.TransactionState = t.producerID, t.epoch, t.state.String()
	row.TransactionTimeoutMs, row.TransactionStartTimeMs = int32(t.timeout/time.Millisecond), t.startTimestamp
	for name, partitions := range t.topics.All {
		row.Topics = append(row.Topics, protocol.DescribeTransactionsTopicData{Topic: name, Partitions: slices.Clone(partitions)})
	}
	return row
}
