package client

import (
	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/violation"
)

// checkOutOfRange checks an OFFSET_OUT_OF_RANGE error against the offsets in the same response.
// Every leader, even a deposed one, has the records between its log start offset and its high
// watermark.
func (c *Consumer) checkOutOfRange(row *protocol.FetchPartitionData) {
	if row.LogStartOffset < 0 { // old versions omit it
		return
	}
	if row.LogStartOffset <= c.position && c.position <= row.HighWatermark {
		c.client.Hooks().reportf("UnexpectedError", "fetch of %s at offset %d: %v, although the log has offsets %d to %d",
			c.plan.Partition, violation.Offset(c.position), protocol.ErrOffsetOutOfRange, row.LogStartOffset,
			row.HighWatermark)
	}
}

// checkPositionBeyondEnd checks a broker's claim that its log ends before the consumer's position.
// leads is whether the broker was the leader when the request was sent. The leader has every record
// that was ever served, so the claim is a violation. A deposed leader may lack records that its
// successor committed; the consumer then looks up the leader again.
func (c *Consumer) checkPositionBeyondEnd(start int64, leads bool) {
	if !leads {
		c.client.Hooks().Probe("consumer-met-former-leader")
		return
	}
	c.client.Hooks().reportf("UnexpectedError", "fetch of %s at offset %d: %v, although the log start offset is %d",
		c.plan.Partition, violation.Offset(c.position), protocol.ErrOffsetOutOfRange, start)
}

// RewindConsumers moves the partition's consumers back to the offset from which a fault may have
// lost records. Real consumers detect that by leader epoch (KIP-320).
func (c *Client) RewindConsumers(p ledger.Partition, offset int64) {
	for _, consumer := range c.Consumers {
		consumer.rewind(p, offset)
	}
}

// RewindMembers is RewindConsumers for group members, including the partition's later owners.
func (c *Client) RewindMembers(p ledger.Partition, offset int64) {
	if c.truncated == nil {
		c.truncated = make(map[ledger.Partition]bool)
	}
	c.truncated[p] = true
	for _, m := range c.Members {
		for _, owned := range m.owned {
			owned.rewind(p, offset)
		}
	}
}

func (c *Consumer) rewind(p ledger.Partition, offset int64) {
	if c.plan.Partition == p && c.position > offset {
		c.position, c.firstOffset = offset, min(c.firstOffset, offset)
		c.client.Hooks().Witness.Seek(c.reader, offset)
	}
}
