package sim

import (
	"time"

	"barnabas/sim/internal/clients/client"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/generate/planinfo"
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
	return !s.shouldStop() && !s.HasCorruption() && !s.options.Costs
}

// runPastLastExcuse runs until the last fault is older than age.
func (s *simulation) runPastLastExcuse(age time.Duration) {
	last := s.checks.Model.LastFault()
	s.runUntil(min(last.Add(age), s.kernel.Now().Add(maxExcuseWait)))
}

// runMembersWithoutExcuse kills all clients without group members, and keeps the members running
// until they have sent heartbeats whose rejection nothing would excuse.
func (s *simulation) runMembersWithoutExcuse() {
	var timeout time.Duration
	var keys []uint64
	for _, c := range s.Clients {
		for _, m := range c.Members {
			timeout, keys = max(timeout, m.RemovalTimeout()), append(keys, machine.FirstClientKey+c.Options().ID)
		}
	}
	if len(keys) == 0 || !s.mayRunWithoutExcuse() {
		return
	}
	s.machines.KillClients(keys...)
	const twoHeartbeats = 2 * time.Second
	s.runPastLastExcuse(timeout + twoHeartbeats)
}

// runTransactionsWithoutExcuse runs a few transactions back to back, once nothing would excuse a
// coordinator that stays busy. They follow the final read, so they are not part of the history.
func (s *simulation) runTransactionsWithoutExcuse() {
	if !usesTransactions(s.Plan) || !s.mayRunWithoutExcuse() {
		return
	}
	hooks := s.clientOptions(machine.LastTransactionsID, 12).Hooks
	limit := hooks.TxnCompletionLimit()
	s.runPastLastExcuse(limit + s.checks.Model.FetchBackoff)
	state := client.NewTxnState(planinfo.TransactionPartitions)
	run := func(id uint64, steps ...plan.Action) {
		c := s.machines.StartClient(s.clientOptions(id, 12))
		defer s.machines.LastClientHost().Crash(false)
		deadline := s.kernel.Now().Add(limit + settleTimeout)
		p := plan.Transactor{UsesV2: s.Plan.Seed%2 == 0, Timeout: 8 * time.Second, Transactions: steps}
		producer := c.StartTxnProducer(state, client.TxnProducerPlan{Transactor: p, StopAt: deadline}, "1048576")
		s.awaitSettled(deadline, func() string {
			if !producer.Done() {
				return producer.Pending()
			}
			return s.pendingReplication()
		})
	}
	run(machine.LastTopicsID) // the coordinator must know a new topic before the first write to it
	run(machine.LastTransactionsID, plan.Action{ID: 0, Kind: "commit"}, plan.Action{ID: 1, Kind: "abort"}, plan.Action{ID: 2, Kind: "commit"})
}
