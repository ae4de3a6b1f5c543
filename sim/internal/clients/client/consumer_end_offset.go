package client

import "barnabas/core/task"

// minFetchVersionWithEpoch is the first Fetch version that has the current leader epoch.
const minFetchVersionWithEpoch = 9

// maybeListEndOffset occasionally requests the latest offset, from the leader or from a random
// broker that may still believe that it leads. The response has a leader epoch, and is checked
// against the records served in that epoch or earlier. To know in which epoch a record was served,
// such a consumer sends its leader epoch in every fetch.
func (c *Consumer) maybeListEndOffset(t *task.Task, address string) {
	if c.plan.QueryEndOneIn == 0 || c.stopped || c.client.Now() >= c.plan.StopAt {
		return
	}
	c.endOffsetRolls++
	if c.client.Random(c.plan.QueryEndOneIn, streamEndOffset, uint64(c.reader), c.endOffsetRolls) != 0 {
		return
	}
	if brokers := c.client.Brokers(); c.client.Random(2, streamEndOffset, uint64(c.reader), c.endOffsetRolls, 1) == 0 {
		address = brokers[c.client.Random(uint64(len(brokers)), streamEndOffset, uint64(c.reader), c.endOffsetRolls, 2)]
	}
	if _, ok := c.listOffset(t, address, LatestTimestamp); ok {
		c.client.Hooks().Probe("consumer-told-end")
	}
}
