package swarm

import (
	"time"

	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
)

// drawTransactions has some worlds have transactors and chains. Nothing that was acknowledged may be lost there.
func (s *swarm) drawTransactions(calm bool) {
	d := &drawer{random: s.random, stream: rng.StreamTransactions}
	if s.profile.transacts {
		s.Set("durability", "fsync")
	}
	mayLose := s.Brokers() == 1 && s.MayEndDirectory() || s.Value("durability") == "replicated"
	if s.profile.fast || mayLose || !s.profile.transacts && !d.oneIn(4) {
		return
	}
	s.Set("transaction.state.log.num.partitions", "3")
	s.Set("offsets.topic.num.partitions", "3")
	every, newer := d.between(100*time.Millisecond, 1600*time.Millisecond), d.below(3)
	plain := 1 + d.below(3)
	for i := range plain + d.below(3) {
		a := plan.Transactor{ID: i, Newer: newer == 0 || newer == 1 && d.oneIn(2), Timeout: d.between(time.Second, 8*time.Second)}
		if a.Chain = i >= plain; a.Chain {
			a.Reads = int32(d.below(planinfo.TransactionPartitions))
		}
		deals := plan.Deals()
		for at := d.upTo(2 * every); at < s.Virtual; at += time.Microsecond + d.upTo(2*every) {
			what := "commit"
			if d.oneIn(2) {
				what = deals[d.below(uint64(len(deals)))]
			}
			a.Deals = append(a.Deals, plan.Ask{ID: uint64(len(a.Deals)), At: at, What: what})
		}
		s.addClient(plan.Client{Transactors: []plan.Transactor{a}})
	}
	if !calm && d.oneIn(2) {
		s.drawCrashesWithin(d, plan.Moments())
	}
}
