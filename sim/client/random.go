package client

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/kernel"
)

// The streams of the client's draws.
const (
	streamBootstrap env.Stream = kernel.StreamWorkload + iota
	streamRetries
	streamBatch
	streamBackOff
	_
	_
	streamReread
	streamTimestampLookup
	streamDelete
	streamRandomFetch
	streamEndOffset
	_ // workload.StreamAPIChecker
	streamTimestamp
	_ // workload.StreamRacingAdmin
	streamChurnPartition
	streamSequence
	_ // workload.StreamSASLUser
)

// randomByTime draws a number below n. Its keys are the moment and how many draws it had before, so that what is gone from the
// plan leaves the draws of later moments as they were.
func (c *Client) randomByTime(n uint64, stream env.Stream) uint64 {
	if now := c.Now(); now != c.lastRandomAt {
		c.lastRandomAt, c.randomCount = now, 0
	}
	c.randomCount++
	return c.options.Random.Below(n, stream, c.options.ID, uint64(c.lastRandomAt), c.randomCount)
}

// Random draws a number below n for something that has its own count of draws, so that it changes no other draw.
func (c *Client) Random(n uint64, stream env.Stream, keys ...uint64) uint64 {
	return c.options.Random.Below(n, stream, append([]uint64{c.options.ID}, keys...)...)
}

// BackOff waits a drawn while before trying again.
func (c *Client) BackOff(t *task.Task) {
	t.Sleep(c.Now().Add(time.Duration(10+c.randomByTime(90, streamBackOff)) * time.Millisecond))
}

// RandomBroker returns the address of a randomly chosen broker.
func (c *Client) RandomBroker() string {
	return c.Brokers()[c.randomByTime(uint64(len(c.Brokers())), streamBootstrap)]
}
