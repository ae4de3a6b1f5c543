//go:build linux

package main

import (
	"bufio"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/fuzz/harness"
)

// rawConsumer reads fetch responses of version 11 as a stream, and checks their offsets.
type rawConsumer struct {
	*trial
	follows bool // it keeps up with the producers, instead of reading to the end once
	reader  *bufio.Reader
	offsets []int64 // by partition
	err     error   // the first failure
}

// consume reads with the default sizes of Kafka's consumer, and without a session. It skips the
// record that createTopic wrote.
func (t *trial) consume(ctx context.Context, a assignment, follows bool) error {
	conn, err := t.dial(ctx, a.address)
	if err != nil {
		return err
	}
	defer conn.Close()
	c := &rawConsumer{trial: t, follows: follows, reader: bufio.NewReaderSize(conn, 256<<10), offsets: slices.Repeat([]int64{1}, t.partitions)}
	fetch := kmsg.NewPtrFetchRequest()
	fetch.Version, fetch.MaxWaitMillis, fetch.MinBytes, fetch.MaxBytes = 11, 500, 1, 50<<20
	fetch.Topics = []kmsg.FetchRequestTopic{{Topic: t.topic}}
	var request []byte
	for order, isBehind := a.partitions, true; c.err == nil && (follows || isBehind); {
		topic := &fetch.Topics[0]
		topic.Partitions = topic.Partitions[:0]
		for _, p := range order {
			topic.Partitions = append(topic.Partitions, kmsg.FetchRequestTopicPartition{
				Partition: p, CurrentLeaderEpoch: -1, FetchOffset: c.offsets[p], LogStartOffset: -1, PartitionMaxBytes: 1 << 20,
			})
		}
		request = new(kmsg.RequestFormatter).AppendRequest(request[:0], fetch, 0)
		_, c.err = conn.Write(request)
		order, isBehind = c.readResponse()
	}
	return c.err
}

// take returns the next bytes, which are valid until the next read. After a failure they are zeros.
func (c *rawConsumer) take(n int) (p []byte) {
	if c.err == nil {
		p, c.err = c.reader.Peek(n)
	}
	c.skip(n)
	if c.err != nil {
		return make([]byte, n)
	}
	return p
}

func (c *rawConsumer) skip(n int) {
	if c.err == nil {
		_, c.err = c.reader.Discard(n)
	}
}

// readResponse returns the partitions for the next fetch. As in Kafka's consumer, those that got
// records move to the end.
func (c *rawConsumer) readResponse() (order []int32, isBehind bool) {
	const headerBytes, entryBytes, errorAt, highWatermarkAt, sizeAt = 24, 42, 4, 6, 38
	c.skip(headerBytes + len(c.topic))
	var served []int32
	for range be.Uint32(c.take(4)) {
		entry := c.take(entryBytes)
		p, code, end := int32(be.Uint32(entry)), int16(be.Uint16(entry[errorAt:])), int64(be.Uint64(entry[highWatermarkAt:]))
		if code != 0 || p < 0 || int(p) >= len(c.offsets) {
			c.err = fmt.Errorf("fetch: partition %d has error code %d", p, code)
		}
		if c.err != nil {
			return nil, false
		}
		batches := c.readBatches(p, max(int(int32(be.Uint32(entry[sizeAt:]))), 0))
		if batches > 0 {
			served = append(served, p)
		} else {
			order = append(order, p)
		}
		isBehind = isBehind || c.offsets[p] < end
	}
	return append(order, served...), isBehind
}

// readBatches reads a partition's records, and counts the whole batches. Kafka may end with a partial one.
func (c *rawConsumer) readBatches(partition int32, left int) (batches int64) {
	size := 0
	for left >= harness.RecordsAt && c.err == nil {
		header := c.take(harness.RecordsAt)
		left -= harness.RecordsAt
		base, rest := int64(be.Uint64(header)), harness.LengthEnd+int(be.Uint32(header[harness.LengthAt:]))-harness.RecordsAt
		if c.err != nil || rest > left {
			break
		}
		if base != c.offsets[partition] {
			c.err = fmt.Errorf("fetch: partition %d: got offset %d, want %d", partition, base, c.offsets[partition])
			break
		}
		c.offsets[partition] = base + int64(be.Uint32(header[harness.LastDeltaAt:])) + 1
		left, size, batches = left-rest, size+harness.RecordsAt+rest, batches+1
		if c.follows {
			c.skip(rest - harness.StampFromEnd)
			c.delivery.recordSince(time.Duration(be.Uint64(c.take(harness.StampFromEnd))))
		} else {
			c.skip(rest)
		}
	}
	c.skip(left)
	if c.follows {
		c.consumed.Add(batches)
	} else {
		c.completed.Add(batches)
		c.bytes.Add(int64(size))
	}
	return batches
}
