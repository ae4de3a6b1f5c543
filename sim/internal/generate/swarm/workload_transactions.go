package swarm

import (
	"slices"
	"time"

	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// genTransactions adds transactional producers and consume-transform-produce loops to some runs in
// which no transactional record can be lost. They are synced under either durability (rule S24).
func (g *generator) genTransactions(noFaults bool) {
	rnd := g.sequence(rng.StreamTransactions)
	mayLose := g.Brokers() == 1 && g.MayFailDirectory()
	isChosen := g.profile.transactions || rnd.oneIn(4)
	if g.profile.fast || mayLose || !isChosen && !g.emphasis.transactions {
		return
	}
	g.Set("transaction.state.log.num.partitions", "3")
	g.Set("offsets.topic.num.partitions", "3")
	interval, newer := rnd.between(100*time.Millisecond, 1600*time.Millisecond), rnd.below(3)
	plain := 1 + rnd.below(3)
	// A late marker does harm only if it meets an open transaction of a producer that keeps its epoch.
	// Such runs lose most other faults, so the emphasis adds none of them.
	delaysMarkers := isChosen && !noFaults && g.Brokers() > 1 && newer > 0 && rnd.oneIn(3)
	if delaysMarkers {
		g.genLateMarkers(rnd)
		interval, plain = min(interval, 600*time.Millisecond), plain+4
	}
	for i := range plain + rnd.below(3) {
		a := plan.Transactor{ID: i, UsesV2: newer == 0 || newer == 1 && rnd.oneIn(2), Timeout: rnd.between(time.Second, 8*time.Second)}
		if a.Chain = i >= plain; a.Chain {
			a.Reads = int32(rnd.below(planinfo.TransactionPartitions))
		}
		outcomes := plan.TransactionEndings()
		if delaysMarkers {
			a.Timeout += 10 * time.Second
			a.Linger, outcomes = interval, append(outcomes, "abort", "abort", "abort")
		}
		for at := range g.randomTimes(rnd, interval) {
			kind := "commit"
			if rnd.oneIn(2) {
				kind = outcomes[rnd.below(uint64(len(outcomes)))]
			}
			a.Transactions = append(a.Transactions, plan.Action{ID: uint64(len(a.Transactions)), At: at, Kind: kind})
		}
		g.addClient(plan.Client{Transactors: []plan.Transactor{a}})
	}
	if !noFaults && !delaysMarkers && rnd.oneIn(2) {
		g.genCrashesAtProbes(rnd, plan.TransactionCrashPoints())
	}
}

// genLateMarkers makes requests between nodes time out. It keeps the leaders mostly in place, because
// the marker of a former coordinator is fenced by its epoch.
func (g *generator) genLateMarkers(rnd *sequence) {
	g.Network.IdleLossPercent = 10 + rnd.below(15)
	g.Set("broker.session.timeout.ms", "9000")
	g.Faults = slices.DeleteFunc(g.Faults, func(plan.Fault) bool { return !rnd.oneIn(16) })
}

// genBackups, in half of the runs with transactional producers, adds a client that keeps holding commits
// as backups do (rule T20). If the run has faults, coordinators sometimes load slowly, so that holds
// meet their failovers.
func (g *generator) genBackups(noFaults bool) {
	rnd := g.sequenceAt(rng.StreamTransactions, 1<<32)
	hasTransactions := slices.ContainsFunc(g.Clients, func(c plan.Client) bool { return len(c.Transactors) > 0 })
	if !hasTransactions || !rnd.oneIn(2) {
		return
	}
	q := plan.Inquiry{Topic: g.Topics[0]}
	for at := range g.randomTimes(rnd, rnd.between(150*time.Millisecond, 400*time.Millisecond)) {
		q.Requests = append(q.Requests, plan.Action{ID: uint64(len(q.Requests)), At: at, Kind: "hold-commits"})
	}
	g.addClient(plan.Client{Inquiries: []plan.Inquiry{q}})
	if !noFaults && !slices.Contains(g.Chances, slowLoad) {
		g.Chances = append(g.Chances, slowLoad)
	}
}

// slowLoad is the buggify point that delays the replay of a coordinator's log.
const slowLoad = "slow-load"
