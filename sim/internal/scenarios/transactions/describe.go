package transactions

// This file compares transactional IDs, as admin clients see them, with the model.

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

func (w *harness) describe(t *txnModel) protocol.DescribeTransactionsTransactionState {
	request := &protocol.DescribeTransactionsRequest{TransactionalIds: []string{"", t.name}}
	rows := sendToCoordinator[*protocol.DescribeTransactionsResponse](w, t.coordinatorPartition(), request, 0).TransactionStates
	w.expectError("DescribeTransactions for an empty ID", rows[0].ErrorCode, protocol.ErrInvalidRequest)
	return rows[1]
}

func (w *harness) checkTxnIDs() {
	for _, t := range w.txnModels {
		w.checkTxnID(t)
	}
}

func (w *harness) checkTxnID(t *txnModel) {
	got := w.describe(t)
	if t.current == noProducer {
		w.expectError("DescribeTransactions for "+t.name, got.ErrorCode, protocol.ErrTransactionalIdNotFound)
		return
	}
	if at := got.TransactionStartTimeMs; t.isStartEstimated && t.startTime <= at && at <= w.Wall() {
		t.startTime, t.isStartEstimated = at, false
	}
	var partitions []topicPartition
	for _, topic := range got.Topics {
		for _, index := range topic.Partitions {
			partitions = append(partitions, topicPartition{topic.Topic, index})
		}
	}
	slices.SortFunc(partitions, comparePartitions)
	got.Topics = nil
	scenario.Same(w.Run, "description of "+t.name, got, protocol.DescribeTransactionsTransactionState{
		TransactionalId: t.name, TransactionState: t.state, TransactionTimeoutMs: t.timeoutMs, TransactionStartTimeMs: t.startTime,
		ProducerId: t.describedIdentity().id, ProducerEpoch: t.describedIdentity().epoch,
	})
	scenario.Same(w.Run, "partitions of "+t.name, partitions, t.partitions)
}

// pattern is a regular expression, with the expected result of matching a whole transactional ID.
type pattern struct {
	text    string
	matches func(name string) bool
}

func (w *harness) randomPattern() pattern {
	one := scenario.Pick(w, w.txnModels...).name
	return scenario.Pick(w,
		pattern{one, func(name string) bool { return name == one }},
		pattern{one + ".*", func(name string) bool { return strings.HasPrefix(name, one) }},
		pattern{"pa|" + one + "|ay", func(name string) bool { return name == one }},
	)
}

// unknownState is not the name of any transaction state.
const unknownState = "Napping"

// randomListRequest returns a ListTransactions with some of the filters that its version supports.
func (w *harness) randomListRequest(version int16) (*protocol.ListTransactionsRequest, pattern) {
	request, p := protocol.NewListTransactionsRequest(), pattern{"", func(string) bool { return true }}
	if w.OneIn(2) {
		request.StateFilters = scenario.Some(w, []string{empty, ongoing, prepareCommit, prepareAbort, completeCommit, completeAbort, unknownState})
	}
	if w.OneIn(3) {
		for _, t := range scenario.Some(w, w.txnModels) {
			request.ProducerIdFilters = append(request.ProducerIdFilters, t.describedIdentity().id)
		}
	}
	if t := scenario.Pick(w, w.txnModels...); version >= 1 && t.startTime >= 0 && w.OneIn(2) {
		request.DurationFilter = max(0, w.Wall()-t.startTime+scenario.Pick[int64](w, -1<<40, -5, 50))
	}
	if version >= 2 && w.OneIn(2) {
		p = w.randomPattern()
		request.TransactionalIdPattern = protocol.String(p.text)
	}
	return request, p
}

// checkList lists transactions on all brokers, with random filters. Requires: the transactional IDs
// were checked since they last changed.
func (w *harness) checkList() {
	version := scenario.Pick[int16](w, 0, 1, 2, 2)
	request, p := w.randomListRequest(version)
	w.Step("ListTransactions v%d: %+v", version, *request)
	start, listed := w.Wall(), make(map[string][]string)
	for _, broker := range w.Serving() {
		response := scenario.CallWithRetry[*protocol.ListTransactionsResponse](func() *scenario.Conn { return w.To(broker) }, request, version,
			protocol.ErrCoordinatorLoadInProgress)
		w.Expect(response)
		scenario.Same(w.Run, "unknown state filters", response.UnknownStateFilters,
			slices.DeleteFunc(slices.Clone(request.StateFilters), func(state string) bool { return state != unknownState }))
		for _, row := range response.TransactionStates {
			listed[row.TransactionalId] = append(listed[row.TransactionalId], fmt.Sprint(row.ProducerId, " ", row.TransactionState))
		}
	}
	for _, t := range w.txnModels {
		lasts := func(now int64) bool {
			return request.DurationFilter < 0 || t.startTime >= 0 && now-t.startTime > request.DurationFilter
		}
		var want []string
		if t.current != noProducer && matchesFilter(request.StateFilters, t.state) && matchesFilter(request.ProducerIdFilters, t.describedIdentity().id) && p.matches(t.name) && lasts(start) {
			want = []string{fmt.Sprint(t.describedIdentity().id, " ", t.state)}
		}
		if lasts(start) == lasts(w.Wall()) {
			scenario.Same(w.Run, "listed entries of "+t.name, listed[t.name], want)
		}
	}
}

// matchesFilter reports whether the value is in the filter. An empty filter matches everything.
func matchesFilter[T comparable](filter []T, value T) bool {
	return len(filter) == 0 || slices.Contains(filter, value)
}
