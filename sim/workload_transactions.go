package sim

import (
	"fmt"
	"slices"

	"barnabas/core/task"
	"barnabas/sim/client"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
)

// In some runs, transactional producers write to several partitions of their own topics, and
// read_committed consumers read them. Package linearizability checks the history.

// transactionWorkload holds the state and the producers of the transactional workload.
type transactionWorkload struct {
	state            *client.TxnState
	producers        []*client.TxnProducer
	finalReadStarted bool
	finalReadDone    bool
}

// startTxnProducers starts the transactional producers and the consumers of their topics.
func (s *simulation) startTxnProducers() {
	for i := range s.plan.Clients {
		for _, a := range s.plan.Clients[i].Transactors {
			if s.transactions == nil {
				s.transactions = &transactionWorkload{state: client.NewTxnState(planinfo.TransactionPartitions)}
			}
			segments := ""
			if len(s.transactions.producers) == 0 {
				segments = []string{"4096", "1048576"}[s.kernel.Random.Below(2, rng.StreamTransactions, 0)]
			}
			p := client.TxnProducerPlan{Transactor: a, StopAt: task.Instant(0).Add(s.plan.Virtual)}
			s.transactions.producers = append(s.transactions.producers, s.clients[i].StartTxnProducer(s.transactions.state, p, segments))
		}
	}
	if s.transactions == nil {
		return
	}
	watcher := s.startClient(s.clientOptions(transactionReaderID, 12))
	for i, part := range s.transactions.state.AllPartitions() {
		stopAt := task.Instant(0).Add(s.plan.Virtual)
		if watcher.WatchTransactions(s.transactions.state, part, false, stopAt); i == 0 {
			watcher.WatchTransactions(s.transactions.state, part, true, stopAt)
		}
	}
	if s.tiering != nil { // the first reader never falls behind the local start offset
		s.kernel.At(instant(s.plan.Virtual*2/3), func() {
			late := s.startClient(s.clientOptions(lateTransactionReaderID, 12))
			for _, part := range s.transactions.state.AllPartitions() {
				late.WatchTransactions(s.transactions.state, part, false, instant(s.plan.Virtual))
			}
		})
	}
}

// pendingTransactions describes an unfinished producer or a hanging transaction, or returns "".
func (s *simulation) pendingTransactions() string {
	if s.transactions == nil {
		return ""
	}
	for _, a := range s.transactions.producers {
		if !a.Done() {
			return a.Pending()
		}
	}
	for _, b := range s.brokers {
		for p := range b.process.Replicas().All {
			if stable := p.Log.LastStableOffset(p.HighWatermark()); p.IsLeader() && stable < p.HighWatermark() {
				return fmt.Sprintf("%s has a transaction open since %d, below its high watermark %d", p.Log.Name, stable, p.HighWatermark())
			}
		}
	}
	return ""
}

// pendingTransactionRead starts the final read of the transactional topics. It returns "" once that
// is done.
func (s *simulation) pendingTransactionRead() string {
	x := s.transactions
	if x == nil || x.finalReadDone {
		return ""
	}
	if !x.finalReadStarted {
		x.finalReadStarted = true
		s.startClient(s.clientOptions(transactionFinalReaderID, 12)).ReadFinalState(x.state, func() { x.finalReadDone = true })
	}
	return "the final read of the transactional topics has not finished"
}

// usesTransactions reports whether any client of the plan may write transactionally.
func usesTransactions(p *plan.Plan) bool {
	return slices.ContainsFunc(p.Clients, func(c plan.Client) bool { return len(c.Transactors)+len(c.Workers)+len(c.Administrators) > 0 })
}
