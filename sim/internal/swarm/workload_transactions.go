package swarm

import (
	"time"

	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
)

// genTransactions adds transactional producers and consume-transform-produce loops to some runs in
// which no transactional record can be lost. They are synced under either durability (rule S24).
func (g *generator) genTransactions(noFaults bool) {
	rnd := g.sequence(rng.StreamTransactions)
	mayLose := g.Brokers() == 1 && g.MayEndDirectory()
	if g.profile.fast || mayLose || !g.profile.transactions && !rnd.oneIn(4) {
		return
	}
	g.Set("transaction.state.log.num.partitions", "3")
	g.Set("offsets.topic.num.partitions", "3")
	interval, newer := rnd.between(100*time.Millisecond, 1600*time.Millisecond), rnd.below(3)
	plain := 1 + rnd.below(3)
	// A late marker does harm only if it meets an open transaction of a producer that keeps its epoch.
	delaysMarkers := !noFaults && g.Brokers() > 1 && newer > 0 && rnd.oneIn(2)
	if delaysMarkers {
		g.Network.PathLossPercent, plain = 5+rnd.below(15), plain+3
	}
	for i := range plain + rnd.below(3) {
		a := plan.Transactor{ID: i, Newer: newer == 0 || newer == 1 && rnd.oneIn(2), Timeout: rnd.between(time.Second, 8*time.Second)}
		if a.Chain = i >= plain; a.Chain {
			a.Reads = int32(rnd.below(planinfo.TransactionPartitions))
		}
		outcomes := plan.Deals()
		if delaysMarkers {
			a.Linger, outcomes = min(interval, a.Timeout/4), append(outcomes, "abort", "abort", "abort")
		}
		for at := range g.randomTimes(rnd, interval) {
			kind := "commit"
			if rnd.oneIn(2) {
				kind = outcomes[rnd.below(uint64(len(outcomes)))]
			}
			a.Deals = append(a.Deals, plan.Ask{ID: uint64(len(a.Deals)), At: at, What: kind})
		}
		g.addClient(plan.Client{Transactors: []plan.Transactor{a}})
	}
	if !noFaults && rnd.oneIn(2) {
		g.genCrashesAtProbes(rnd, plan.Moments())
	}
}
