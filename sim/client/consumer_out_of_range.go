package client

import (
	"fmt"

	"barnabas/core/protocol"
)

// checkOutOfRange judges a fetch that was refused with OFFSET_OUT_OF_RANGE by the ends that the answer itself tells. Every leader, also
// one that was replaced, holds what lies between its log start and its high watermark.
func (c *Consumer) checkOutOfRange(row *protocol.FetchPartitionData) {
	if row.LogStartOffset < 0 { // old versions do not tell it
		return
	}
	if row.LogStartOffset <= c.position && c.position <= row.HighWatermark {
		c.client.Hooks().Violate("UnexpectedError", fmt.Sprintf("fetch of %s at %d: %v, though it holds %d to %d",
			c.plan.Partition, c.position, protocol.ErrOffsetOutOfRange, row.LogStartOffset, row.HighWatermark))
	}
}

// checkPositionBeyondEnd judges a broker that says that its log ends before the consumer's position. leads says whether it was the leader when it
// was asked. The leader holds everything that a consumer has ever been given, so it may not say that. A broker that was replaced, and does
// not know it yet, may: it lacks what its successor has committed. The consumer then looks for the leader again.
func (c *Consumer) checkPositionBeyondEnd(start int64, leads bool) {
	if !leads {
		c.client.Hooks().Probe("consumer-met-former-leader")
		return
	}
	c.client.Hooks().Violate("UnexpectedError", fmt.Sprintf("fetch of %s at %d: %v, though its log starts at %d",
		c.plan.Partition, c.position, protocol.ErrOffsetOutOfRange, start))
}
