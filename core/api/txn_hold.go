package api

import (
	"time"

	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/task"
)

// maxCommitHold keeps a held commit within the request timeouts of clients.
const maxCommitHold = 5 * time.Second

// commitHold delays the commits of transactions while a backup takes its cut (rule T20).
type commitHold struct {
	lease      task.Timer            // set during a hold
	connection uint64                // only this connection can end the hold early
	waiting    ordered.Queue[func()] // at most one for each connection (rule T4)
}

// begin starts a hold, unless one is in effect. A commit thus waits for one lease at most.
func (c *commitHold) begin(loop *task.Loop, connection uint64, lease time.Duration) {
	if !c.lease.IsSet() {
		c.connection = connection
		loop.Arm(&c.lease, loop.Now().Add(min(lease, maxCommitHold)), c.end)
	}
}

func (c *commitHold) end() {
	c.lease.Stop()
	for _, decide := range c.waiting.Drain() {
		decide()
	}
}

// isCommitting reports whether a commit that this broker coordinates may have only some of its
// markers. That includes the unknown transactions of a partition that is not loaded.
func (t *txnCoordinator) isCommitting() (isCommitting bool) {
	topic := t.handlers.image().Topics.At(transactionsTopic)
	if topic == nil {
		return false
	}
	prepared := &protocol.ListTransactionsRequest{StateFilters: []string{"PrepareCommit"}, DurationFilter: -1}
	anyID := func(string) bool { return true }
	for index, p := range topic.Partitions.All {
		if p.Leader != t.handlers.options.Self {
			continue
		}
		shard, err := t.Find(index)
		if mutant.On(mutant.HoldSkipsUnloaded) && err != nil {
			continue
		}
		if err != nil {
			return true
		}
		shard.Machine().List(prepared, anyID, func(protocol.ListTransactionsTransactionState) { isCommitting = true })
	}
	return isCommitting
}
