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

// transacting is what a world has where clients write in transactions.
type transacting struct {
	shared  *client.Transacting
	all     []*client.Transactor
	reading bool // the last look at everything has begun
	read    bool // … and is over
}

// startTransactors starts them, and consumers of what they commit.
func (w *world) startTransactors() {
	for i := range w.plan.Clients {
		for _, a := range w.plan.Clients[i].Transactors {
			if w.transacting == nil {
				w.transacting = &transacting{shared: client.NewTransacting(planinfo.TransactionPartitions)}
			}
			segments := ""
			if len(w.transacting.all) == 0 {
				segments = []string{"4096", "1048576"}[w.kernel.Random.Below(2, rng.StreamTransactions, 0)]
			}
			p := client.TransactorPlan{Transactor: a, StopAt: task.Instant(0).Add(w.plan.Virtual)}
			w.transacting.all = append(w.transacting.all, w.clients[i].StartTransactor(w.transacting.shared, p, segments))
		}
	}
	if w.transacting == nil {
		return
	}
	watcher := w.startClient(w.clientOptions(watchersID, 12))
	for i, part := range w.transacting.shared.Parts() {
		stopAt := task.Instant(0).Add(w.plan.Virtual)
		if watcher.WatchTransactions(w.transacting.shared, part, false, stopAt); i == 0 {
			watcher.WatchTransactions(w.transacting.shared, part, true, stopAt)
		}
	}
}

// unsettledTransactions says which transactor has not come to its end, or where a transaction is open that nobody ends, or nothing.
func (w *world) unsettledTransactions() string {
	if w.transacting == nil {
		return ""
	}
	for _, a := range w.transacting.all {
		if !a.Done() {
			return a.Pending()
		}
	}
	for _, b := range w.brokers {
		for p := range b.process.Replicas().All {
			if stable := p.Log.CommittedEnd(p.HighWatermark()); p.IsLeader() && stable < p.HighWatermark() {
				return fmt.Sprintf("%s has a transaction open since %d, and its high watermark is %d", p.Log.Name, stable, p.HighWatermark())
			}
		}
	}
	return ""
}

// unreadTransactions says that what they have left was not read yet, or nothing.
func (w *world) unreadTransactions() string {
	x := w.transacting
	if x == nil || x.read {
		return ""
	}
	if !x.reading {
		x.reading = true
		w.startClient(w.clientOptions(transactionFinalReaderID, 12)).ReadLeft(x.shared, func() { x.read = true })
	}
	return "what transactions have left was not read to its end"
}

// hasTransactors says whether a client of the plan writes in transactions.
func hasTransactors(p *plan.Plan) bool {
	return slices.ContainsFunc(p.Clients, func(c plan.Client) bool { return len(c.Transactors)+len(c.Workers)+len(c.Administrators) > 0 })
}
