package client

import (
	"time"

	"barnabas/core/task"
)

// minRereadInterval is the minimum time between two rereads. Without it, a consumer with low
// latency rereads endlessly: a tenth of the seeds took most of a campaign's time.
const minRereadInterval = 100 * time.Millisecond

// maybeReread occasionally seeks back to a random offset, because brokers read old and new records
// through different paths.
func (c *Consumer) maybeReread() {
	now := c.client.Now()
	if c.plan.RewindOneIn == 0 || c.position <= c.firstOffset || now >= c.plan.StopAt || now < c.nextRereadAt {
		return
	}
	c.rereadRolls++
	if c.client.Random(c.plan.RewindOneIn, streamReread, uint64(c.reader), c.rereadRolls) == 0 {
		c.client.Hooks().Probe("consumer-read-again")
		c.nextRereadAt = now.Add(minRereadInterval)
		c.position = c.client.RandomOffset(c.plan.Partition, c.firstOffset, c.position, streamReread, uint64(c.reader), c.rereadRolls, 1)
		c.client.Hooks().Witness.Seek(c.reader, c.position)
	}
}

// lookUpTimestamps looks up offsets by the timestamps of known records and passes the results to
// the ledger. It requests the log start offset after each lookup, so all records past that offset
// existed during the lookup.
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
			continue // corrupt records cannot be found
		}
		ledger.CheckTimestampQuery(c.plan.Partition, timestamp, found.Offset, found.Timestamp, known, start.Offset)
		if timestamp == MaxTimestamp {
			continue
		}
		ledger.CheckTimestampLookup(c.plan.Partition, timestamp, found.Offset, found.Timestamp, start.Offset)
	}
}

// FinalChecksDone reports whether all final timestamp lookups and random fetches have completed.
func (c *Consumer) FinalChecksDone() bool {
	return c.timestampLookups >= c.plan.TimestampLookups && c.finalFetches >= c.plan.FinalFetches
}
