package client

import "barnabas/core/task"

// minFetchVersionWithEpoch is the first version of fetches in which a client says which leader epoch it knows.
const minFetchVersionWithEpoch = 9

// maybeListEndOffset has the consumer, now and then, ask where the log ends: the leader, or some broker that may take itself for the
// leader still. The answer names an epoch, and is held against what was shown in that epoch or an earlier one. To know in
// which one it was, such a consumer has its fetches answered by the epoch it knows only.
func (c *Consumer) maybeListEndOffset(t *task.Task, address string) {
	if c.plan.Ends == 0 || c.stopped || c.client.Now() >= c.plan.StopAt {
		return
	}
	c.endOffsetRolls++
	if c.client.Random(c.plan.Ends, streamEndOffset, uint64(c.reader), c.endOffsetRolls) != 0 {
		return
	}
	if brokers := c.client.Brokers(); c.client.Random(2, streamEndOffset, uint64(c.reader), c.endOffsetRolls, 1) == 0 {
		address = brokers[c.client.Random(uint64(len(brokers)), streamEndOffset, uint64(c.reader), c.endOffsetRolls, 2)]
	}
	if _, ok := c.listOffset(t, address, LatestTimestamp); ok {
		c.client.Hooks().Probe("consumer-told-end")
	}
}
