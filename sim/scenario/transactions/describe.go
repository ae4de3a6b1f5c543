package transactions

// This file compares what operators see of transactional ids with the model.

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

func (w *world) describe(t *transactor) protocol.DescribeTransactionsTransactionState {
	request := &protocol.DescribeTransactionsRequest{TransactionalIds: []string{"", t.name}}
	rows := ask[*protocol.DescribeTransactionsResponse](w, t.home(), request, 0).TransactionStates
	w.expect("DescribeTransactions for an empty id", rows[0].ErrorCode, protocol.ErrInvalidRequest)
	return rows[1]
}

func (w *world) checkTransactors() {
	for _, t := range w.transactors {
		w.checkTransactor(t)
	}
}

func (w *world) checkTransactor(t *transactor) {
	got := w.describe(t)
	if t.current == nobody {
		w.expect("DescribeTransactions for "+t.name, got.ErrorCode, protocol.ErrTransactionalIdNotFound)
		return
	}
	if at := got.TransactionStartTimeMs; t.isGuess && t.started <= at && at <= w.Wall() {
		t.started, t.isGuess = at, false
	}
	var places []place
	for _, topic := range got.Topics {
		for _, index := range topic.Partitions {
			places = append(places, place{topic.Topic, index})
		}
	}
	slices.SortFunc(places, comparePlaces)
	got.Topics = nil
	scenario.Same(w.Run, "the description of "+t.name, got, protocol.DescribeTransactionsTransactionState{
		TransactionalId: t.name, TransactionState: t.state, TransactionTimeoutMs: t.timeoutMs, TransactionStartTimeMs: t.started,
		ProducerId: t.shown().id, ProducerEpoch: t.shown().epoch,
	})
	scenario.Same(w.Run, "the partitions of "+t.name, places, t.places)
}

// pattern is a regular expression, with what it says of a transactional id as a whole.
type pattern struct {
	text    string
	matches func(name string) bool
}

func (w *world) drawPattern() pattern {
	one := scenario.Pick(w, w.transactors...).name
	return scenario.Pick(w,
		pattern{one, func(name string) bool { return name == one }},
		pattern{one + ".*", func(name string) bool { return strings.HasPrefix(name, one) }},
		pattern{"pa|" + one + "|ay", func(name string) bool { return name == one }},
	)
}

// unknownState is the name of no state.
const unknownState = "Napping"

// drawListing draws a ListTransactions with some of the filters that its version has.
func (w *world) drawListing(version int16) (*protocol.ListTransactionsRequest, pattern) {
	request, p := protocol.NewListTransactionsRequest(), pattern{"", func(string) bool { return true }}
	if w.OneIn(2) {
		request.StateFilters = scenario.Some(w, []string{empty, ongoing, prepareCommit, prepareAbort, completeCommit, completeAbort, unknownState})
	}
	if w.OneIn(3) {
		for _, t := range scenario.Some(w, w.transactors) {
			request.ProducerIdFilters = append(request.ProducerIdFilters, t.shown().id)
		}
	}
	if t := scenario.Pick(w, w.transactors...); version >= 1 && t.started >= 0 && w.OneIn(2) {
		request.DurationFilter = max(0, w.Wall()-t.started+scenario.Pick[int64](w, -1<<40, -5, 50))
	}
	if version >= 2 && w.OneIn(2) {
		p = w.drawPattern()
		request.TransactionalIdPattern = protocol.String(p.text)
	}
	return request, p
}

// checkList asks all brokers for a list with drawn filters. Requires: the transactional ids were checked since they last changed.
func (w *world) checkList() {
	version := scenario.Pick[int16](w, 0, 1, 2, 2)
	request, p := w.drawListing(version)
	w.Step("list transactions in version %d: %+v", version, *request)
	began, listed := w.Wall(), make(map[string][]string)
	for _, broker := range w.Serving() {
		answer := scenario.AskAgain[*protocol.ListTransactionsResponse](func() *scenario.Conn { return w.To(broker) }, request, version,
			protocol.ErrCoordinatorLoadInProgress)
		w.Expect(answer)
		scenario.Same(w.Run, "the unknown states", answer.UnknownStateFilters,
			slices.DeleteFunc(slices.Clone(request.StateFilters), func(state string) bool { return state != unknownState }))
		for _, row := range answer.TransactionStates {
			listed[row.TransactionalId] = append(listed[row.TransactionalId], fmt.Sprint(row.ProducerId, " ", row.TransactionState))
		}
	}
	for _, t := range w.transactors {
		lasts := func(now int64) bool {
			return request.DurationFilter < 0 || t.started >= 0 && now-t.started > request.DurationFilter
		}
		var right []string
		if t.current != nobody && passes(request.StateFilters, t.state) && passes(request.ProducerIdFilters, t.shown().id) && p.matches(t.name) && lasts(began) {
			right = []string{fmt.Sprint(t.shown().id, " ", t.state)}
		}
		if lasts(began) == lasts(w.Wall()) {
			scenario.Same(w.Run, "the rows of "+t.name, listed[t.name], right)
		}
	}
}

// passes says whether a filter lets a value through. An empty one lets all through.
func passes[T comparable](filter []T, value T) bool {
	return len(filter) == 0 || slices.Contains(filter, value)
}
