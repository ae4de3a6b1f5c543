package sim

import (
	"slices"

	"barnabas/sim/internal/clients/client"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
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
	for i := range s.Plan.Clients {
		for _, a := range s.Plan.Clients[i].Transactors {
			if s.transactions == nil {
				s.transactions = &transactionWorkload{state: client.NewTxnState(planinfo.TransactionPartitions)}
			}
			segments := ""
			if len(s.transactions.producers) == 0 {
				segments = []string{"4096", "1048576"}[s.kernel.Random.Below(2, rng.StreamTransactions, 0)]
			}
			p := client.TxnProducerPlan{Transactor: a, StopAt: instant(s.Plan.Virtual)}
			s.transactions.producers = append(s.transactions.producers, s.Clients[i].StartTxnProducer(s.transactions.state, p, segments))
		}
	}
	if s.transactions == nil {
		return
	}
	s.checks.Replicas.HasTransactions, s.checks.History.Transactions = true, &s.transactions.state.History
	watcher := s.machines.StartClient(s.clientOptions(machine.TransactionReaderID, 12))
	for i, part := range s.transactions.state.AllPartitions() {
		stopAt := instant(s.Plan.Virtual)
		if watcher.WatchTransactions(s.transactions.state, part, false, stopAt); i == 0 {
			watcher.WatchTransactions(s.transactions.state, part, true, stopAt)
		}
	}
	if s.HasStore { // the first reader never falls behind the local start offset
		s.kernel.At(instant(s.Plan.Virtual*2/3), func() {
			late := s.machines.StartClient(s.clientOptions(machine.LateTransactionReaderID, 12))
			for _, part := range s.transactions.state.AllPartitions() {
				late.WatchTransactions(s.transactions.state, part, false, instant(s.Plan.Virtual))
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
	return s.checks.Liveness.PendingTransaction()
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
		s.machines.StartClient(s.clientOptions(machine.TransactionFinalReaderID, 12)).ReadFinalState(x.state, func() { x.finalReadDone = true })
	}
	return "the final read of the transactional topics has not finished"
}

// usesTransactions reports whether any client of the plan may write transactionally.
func usesTransactions(p *plan.Plan) bool {
	return slices.ContainsFunc(p.Clients, func(c plan.Client) bool { return len(c.Transactors)+len(c.ShareConsumers)+len(c.Administrators) > 0 })
}
