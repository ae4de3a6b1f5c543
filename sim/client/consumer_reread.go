package client

import (
	"time"

	"barnabas/core/task"
)

// minRereadInterval is the least between two new beginnings. Without it, consumers near their broker read without end: a tenth of the
// seeds took most of a campaign's time.
const minRereadInterval = 100 * time.Millisecond

// maybeReread has the consumer begin somewhere before, now and then: old records are read from elsewhere than new ones.
func (c *Consumer) maybeReread() {
	now := c.client.Now()
	if c.plan.Rereads == 0 || c.position <= c.firstOffset || now >= c.plan.StopAt || now < c.nextRereadAt {
		return
	}
	c.rereadRolls++
	if c.client.Random(c.plan.Rereads, streamReread, uint64(c.reader), c.rereadRolls) == 0 {
		c.client.Hooks().Probe("consumer-read-again")
		c.nextRereadAt = now.Add(minRereadInterval)
		c.position = c.client.RandomOffset(c.plan.Partition, c.firstOffset, c.position, streamReread, uint64(c.reader), c.rereadRolls, 1)
		c.client.Hooks().Witness.Seek(c.reader, c.position)
	}
}

// lookUpTimestamps looks up offsets by the times of records that are known, and has the answers judged. It asks for the start
// afterwards: what lies beyond it was there at each look.
func (c *Consumer) lookUpTimestamps(t *task.Task, address string) {
	ledger := c.client.Hooks().Ledger
	for ; c.timestampLookups < c.plan.TimestampLookups; c.timestampLookups++ {
		at := c.client.RandomOffset(c.plan.Partition, ledger.Start(c.plan.Partition), c.position, streamTimestampLookup, uint64(c.reader), uint64(c.timestampLookups))
		timestamp, ok := ledger.TimestampAt(c.plan.Partition, at)
		if !ok {
			timestamp, ok = ledger.SampleTimestamp(c.plan.Partition, uint64(at))
		}
		if !ok {
			c.timestampLookups = c.plan.TimestampLookups
			return
		}
		timestamp += int64(c.client.Random(3, streamTimestampLookup, uint64(c.reader), uint64(c.timestampLookups), 1)) - 1
		if c.timestampLookups%4 == 0 {
			timestamp = MaxTimestamp
		}
		known := ledger.Bounds(c.plan.Partition)
		found, ok := c.listOffset(t, address, timestamp)
		if !ok {
			if !c.client.Hooks().Corrupted() {
				return
			}
			continue
		}
		start, ok := c.listOffset(t, address, EarliestTimestamp)
		if !ok {
			return
		}
		if c.client.Hooks().Corrupted() {
			continue // what is refused can't be found
		}
		ledger.CheckTimestampQuery(c.plan.Partition, timestamp, found.Offset, found.Timestamp, known, start.Offset)
		if timestamp == MaxTimestamp {
			continue
		}
		ledger.CheckTimestampLookup(c.plan.Partition, timestamp, found.Offset, found.Timestamp, start.Offset)
	}
}

// FinalChecksDone says whether all that was to be looked up, or at, was.
func (c *Consumer) FinalChecksDone() bool {
	return c.timestampLookups >= c.plan.TimestampLookups && c.finalFetches >= c.plan.FinalFetches
}
