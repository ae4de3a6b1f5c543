package client

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/kernel"
)

// The client's random streams.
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

// randomByTime returns a random number in [0, n). It is keyed by the current time and the number of
// earlier calls at that time, so removing a step from the plan does not change choices made at
// later times.
func (c *Client) randomByTime(n uint64, stream env.Stream) uint64 {
	if now := c.Now(); now != c.lastRandomAt {
		c.lastRandomAt, c.randomCount = now, 0
	}
	c.randomCount++
	return c.options.Random.Below(n, stream, c.options.ID, uint64(c.lastRandomAt), c.randomCount)
}

// Random returns a random number in [0, n) that depends only on the seed, the client ID, stream and
// keys. It does not affect any other random choice.
func (c *Client) Random(n uint64, stream env.Stream, keys ...uint64) uint64 {
	return c.options.Random.Below(n, stream, append([]uint64{c.options.ID}, keys...)...)
}

// BackOff sleeps for a random 10 to 100 ms before a retry.
func (c *Client) BackOff(t *task.Task) {
	t.Sleep(c.Now().Add(time.Duration(10+c.randomByTime(90, streamBackOff)) * time.Millisecond))
}

// RandomBroker returns the address of a randomly chosen broker. Like real clients, it backs off from
// a broker that has just timed out. Otherwise a few unlucky choices in a row would look like a stall.
func (c *Client) RandomBroker() string {
	all := c.Brokers()
	i := int(c.randomByTime(uint64(len(all)), streamBootstrap))
	if all[i] == c.avoided && c.Now() < c.avoidUntil {
		i = (i + 1) % len(all)
	}
	return all[i]
}
