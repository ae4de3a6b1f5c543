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

// In some worlds clients write in transactions to topics of their own, over several partitions, and others read what was committed. Package
// linearizability judges what they saw.

// transactionWorkload is what a world has where clients write in transactions.
type transactionWorkload struct {
	state            *client.TxnState
	producers        []*client.TxnProducer
	finalReadStarted bool // the last look at everything has begun
	finalReadDone    bool // … and is over
}

// startTxnProducers starts them, and consumers of what they commit.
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
}

// pendingTransactions says which transactor has not come to its end, or where a transaction is open that nobody ends, or nothing.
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
				return fmt.Sprintf("%s has a transaction open since %d, and its high watermark is %d", p.Log.Name, stable, p.HighWatermark())
			}
		}
	}
	return ""
}

// pendingTransactionRead says that what they have left was not read yet, or nothing.
func (s *simulation) pendingTransactionRead() string {
	x := s.transactions
	if x == nil || x.finalReadDone {
		return ""
	}
	if !x.finalReadStarted {
		x.finalReadStarted = true
		s.startClient(s.clientOptions(transactionFinalReaderID, 12)).ReadFinalState(x.state, func() { x.finalReadDone = true })
	}
	return "what transactions have left was not read to its end"
}

// usesTransactions says whether a client of the plan writes in transactions.
func usesTransactions(p *plan.Plan) bool {
	return slices.ContainsFunc(p.Clients, func(c plan.Client) bool { return len(c.Transactors)+len(c.Workers)+len(c.Administrators) > 0 })
}
