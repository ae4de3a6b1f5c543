package sim

import (
	"slices"
	"time"

	"barnabas/sim/client"
	"barnabas/sim/internal/excuse"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/plan"
)

// A fault excuses the removal of a group member and a busy transaction coordinator for several
// seconds, and dense faults leave no gap that long. So both workloads also run briefly after the
// last excuse has expired.

// maxExcuseWait bounds the wait for an excuse to expire. Slow disks lengthen the excuses.
const maxExcuseWait = 90 * time.Second

// mayRunWithoutExcuse reports whether the run continues after its final read. Measured costs cover
// only the plan.
func (s *simulation) mayRunWithoutExcuse() bool {
	return !s.shouldStop() && !s.hasCorruption() && !s.options.Costs
}

// runPastLastExcuse runs until the last cause that excuses the check is older than age.
func (s *simulation) runPastLastExcuse(check excuse.Check, age time.Duration) {
	var all []int32
	for _, b := range s.brokers {
		all = append(all, b.id)
	}
	_, last := s.causes.ExcusedUntil(check, all...)
	s.runUntil(min(last.Add(age), s.kernel.Now().Add(maxExcuseWait)))
}

// runMembersWithoutExcuse kills all clients without group members, and keeps the members running
// until they have sent heartbeats whose rejection nothing would excuse.
func (s *simulation) runMembersWithoutExcuse() {
	var timeout time.Duration
	var keys []uint64
	for _, c := range s.clients {
		for _, m := range c.Members {
			timeout, keys = max(timeout, m.RemovalTimeout()), append(keys, firstClientKey+c.Options().ID)
		}
	}
	if len(keys) == 0 || !s.mayRunWithoutExcuse() {
		return
	}
	for _, host := range s.clientHosts {
		if host.Node.Alive() && !slices.Contains(keys, host.Node.Key) {
			host.Crash(false)
		}
	}
	const twoHeartbeats = 2 * time.Second
	s.runPastLastExcuse(excuse.MemberRemoved, timeout+twoHeartbeats)
}

// runTransactionsWithoutExcuse runs a few transactions back to back, once nothing would excuse a
// coordinator that stays busy. They follow the final read, so they are not part of the history.
func (s *simulation) runTransactionsWithoutExcuse() {
	if s.transactions == nil && s.shareGroup == nil || !s.mayRunWithoutExcuse() {
		return
	}
	o := s.clientOptions(lastTransactionsID, 12)
	limit := o.Hooks.TxnCompletionLimit()
	s.runPastLastExcuse(excuse.TransactionBusy, limit)
	deadline := s.kernel.Now().Add(limit + settleTimeout)
	p := client.TxnProducerPlan{StopAt: deadline, Transactor: plan.Transactor{
		Newer: s.plan.Seed%2 == 0, Timeout: 8 * time.Second,
		Deals: []plan.Ask{{ID: 0, What: "commit"}, {ID: 1, What: "abort"}, {ID: 2, What: "commit"}},
	}}
	producer := s.startClient(o).StartTxnProducer(client.NewTxnState(planinfo.TransactionPartitions), p, "1048576")
	defer s.clientHosts[len(s.clientHosts)-1].Crash(false)
	s.awaitSettled(deadline, func() string {
		if !producer.Done() {
			return producer.Pending()
		}
		return ""
	})
}
