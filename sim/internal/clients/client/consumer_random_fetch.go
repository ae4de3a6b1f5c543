package client

import (
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/violation"
)

// maybeFetchRandomOffset occasionally fetches once from an offset that the consumer has already
// read. Fetches that start in the middle of old segments use the offset index, which sequential
// reads never do.
func (c *Consumer) maybeFetchRandomOffset(t *task.Task, address string, topicID protocol.UUID) {
	if c.plan.SeekOneIn == 0 || c.client.Now() >= c.plan.StopAt {
		return
	}
	c.randomFetchRolls++
	if c.client.Random(c.plan.SeekOneIn, streamRandomFetch, uint64(c.reader), c.randomFetchRolls) == 0 {
		c.fetchRandomOffset(t, address, topicID, c.randomFetchRolls<<1)
	}
}

// runFinalFetches performs the planned number of fetches from random offsets, once, at the end of
// the run.
func (c *Consumer) runFinalFetches(t *task.Task, address string, topicID protocol.UUID) {
	for ; c.finalFetches < c.plan.FinalFetches; c.finalFetches++ {
		if c.position <= c.firstOffset {
			c.finalFetches = c.plan.FinalFetches
			return
		}
		if !c.fetchRandomOffset(t, address, topicID, uint64(c.finalFetches)<<1|1) && !c.client.Hooks().Corrupted() {
			return
		}
	}
}

// fetchRandomOffset fetches once from a random offset below the position and checks that the
// records start there. It reports whether it got a usable response.
func (c *Consumer) fetchRandomOffset(t *task.Task, address string, topicID protocol.UUID, key uint64) bool {
	if c.position <= c.firstOffset {
		return false
	}
	at := c.client.RandomOffset(c.plan.Partition, c.firstOffset, c.position, streamRandomFetch, uint64(c.reader), key, 1)
	version := c.client.options.FetchVersion
	request := c.fetchRequest(topicID, version)
	request.MinBytes, request.MaxWaitMs = 1, 100
	row := &request.Topics[0].Partitions[0]
	row.FetchOffset, row.PartitionMaxBytes = at, 1+int32(c.client.Random(4000, streamRandomFetch, uint64(c.reader), key, 2))
	hooks := c.client.Hooks()
	hooks.Witness.Seek(c.randomReader, at)
	hooks.Witness.Poll(c.randomReader)
	reply, err := c.conn(address).Send(request, version, RequestTimeout).Wait(t)
	hooks.CountOperation()
	if err != nil {
		return false
	}
	defer reply.Release()
	response := reply.Message.(*protocol.FetchResponse)
	if c.stopped || response.ErrorCode != protocol.ErrNone || len(response.Responses) != 1 || len(response.Responses[0].Partitions) != 1 {
		return false
	}
	data, part := &response.Responses[0].Partitions[0], c.plan.Partition
	if data.ErrorCode != protocol.ErrNone {
		return data.ErrorCode == protocol.ErrOffsetOutOfRange // retention may have deleted the offset since it was read
	}
	hooks.Witness.Polled(c.randomReader, c.servingEpoch(address), func(saw func(offset int64, value []byte)) {
		next := at
		err = ledger.ReadBatches(data.Records.Bytes, func(offset int64, value []byte) {
			if offset < next {
				return
			}
			if offset > next {
				hooks.reportf("Skipped", "%s: fetch from offset %d returned offset %d right after %d",
					part, at, violation.Offset(offset), next-1)
			}
			hooks.Ledger.Read(part, offset, value)
			saw(offset, value)
			next = offset + 1
		})
	})
	hooks.Probe("consumer-wandered")
	if err != nil {
		hooks.reportf("CorruptBatch", "%s at offset %d: %v", part, violation.Offset(at), err)
	}
	return true
}
