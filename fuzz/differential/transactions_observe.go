package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// observe returns the visible state of the transactions workload, once nothing changes it any more.
func (c *txnClient) observe() string {
	c.awaitCompletion()
	return strings.Join(slices.Concat(
		[]string{c.formatTransaction(), c.fetchOffsets(false), c.fetchOffsets(true)},
		c.describeProducers(), c.readCommitted()), "\n")
}

// awaitCompletion waits until all markers are written. An ongoing transaction with the short
// timeout is about to be aborted, so it waits for that too.
func (c *txnClient) awaitCompletion() {
	req := &kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{c.id}}
	c.await("the end of the transaction", func() bool {
		c.described = call[*kmsg.DescribeTransactionsResponse](c.session, 0, req).TransactionStates[0]
		state, expires := c.described.State, c.described.TimeoutMillis == txnShortTimeout
		return !strings.HasPrefix(state, "Prepare") && (state != "Ongoing" || !expires)
	})
}

func (c *txnClient) formatTransaction() string {
	d := &c.described
	if d.ErrorCode != 0 {
		return "transaction: " + errorName(d.ErrorCode)
	}
	var partitions []string
	for _, t := range d.Topics {
		for _, p := range t.Partitions {
			partitions = append(partitions, fmt.Sprintf("%s-%d", t.Topic, p))
		}
	}
	slices.Sort(partitions)
	return fmt.Sprintf("transaction: %s %s timeout=%d started=%t %v", d.State,
		c.format(producerEpoch{d.ProducerID, d.ProducerEpoch}), d.TimeoutMillis, d.StartTimestamp >= 0, partitions)
}

func (c *txnClient) fetchOffsets(requireStable bool) string {
	resp := call[*kmsg.OffsetFetchResponse](c.session, 7, &kmsg.OffsetFetchRequest{
		Group: c.group, RequireStable: requireStable,
		Topics: []kmsg.OffsetFetchRequestTopic{{Topic: c.topic.name, Partitions: []int32{0, 1}}},
	})
	offsets := map[int32]string{}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			offsets[p.Partition] = fmt.Sprintf("%d/%s", p.Offset, errorName(p.ErrorCode))
		}
	}
	return fmt.Sprintf("offsets: stable=%t %s %v", requireStable, errorName(resp.ErrorCode), offsets)
}

func (c *txnClient) describeProducers() (lines []string) {
	resp := call[*kmsg.DescribeProducersResponse](c.session, 0, &kmsg.DescribeProducersRequest{
		Topics: []kmsg.DescribeProducersRequestTopic{{Topic: c.topic.name, Partitions: []int32{0, 1}}},
	})
	for _, part := range resp.Topics[0].Partitions {
		var ids []int64
		var states []string
		open := map[int64]int64{}
		for _, p := range part.ActiveProducers {
			if p.CurrentTxnStartOffset >= 0 {
				open[p.ProducerID] = p.CurrentTxnStartOffset
			}
			ids = append(ids, p.ProducerID)
			states = append(states, fmt.Sprintf("%s sequence=%d coordinator=%d open=%d",
				c.format(producerEpoch{p.ProducerID, int16(p.ProducerEpoch)}),
				p.LastSequence, p.CoordinatorEpoch, p.CurrentTxnStartOffset))
		}
		c.partitions[part.Partition].producers = ids
		c.partitions[part.Partition].open = open
		slices.Sort(states)
		lines = append(lines, fmt.Sprintf("producers %d: %s %v", part.Partition, errorName(part.ErrorCode), states))
	}
	slices.Sort(lines)
	return lines
}

// readCommitted fetches both partitions from their start with isolation level read_committed.
func (c *txnClient) readCommitted() (lines []string) {
	t := kmsg.FetchRequestTopic{Topic: c.topic.name}
	for p := range int32(txnPartitions) {
		part := kmsg.NewFetchRequestTopicPartition()
		part.Partition, part.PartitionMaxBytes = p, 1<<20
		t.Partitions = append(t.Partitions, part)
	}
	req := kmsg.NewPtrFetchRequest()
	req.IsolationLevel, req.Topics = 1, []kmsg.FetchRequestTopic{t}
	for _, part := range call[*kmsg.FetchResponse](c.session, 12, req).Topics[0].Partitions {
		c.partitions[part.Partition].end = part.HighWatermark
		var aborted []string
		for _, a := range part.AbortedTransactions {
			aborted = append(aborted, fmt.Sprintf("%s@%d", c.label("pid", a.ProducerID), a.FirstOffset))
		}
		slices.Sort(aborted)
		lines = append(lines, fmt.Sprintf("log %d: %s end=%d stable=%d aborted=%v %v", part.Partition,
			errorName(part.ErrorCode), part.HighWatermark, part.LastStableOffset, aborted,
			c.formatBatches(part.RecordBatches)))
	}
	slices.Sort(lines)
	return lines
}

// formatBatches shows the offset, the producer and the first value of each batch.
func (c *txnClient) formatBatches(raw []byte) (batches []string) {
	for len(raw) > 0 {
		var batch kmsg.RecordBatch
		var first kmsg.Record
		if err := batch.ReadFrom(raw); err != nil {
			c.failf("fetched batch: %v", err)
		}
		if err := first.ReadFrom(batch.Records); err != nil {
			c.failf("fetched record: %v", err)
		}
		value := string(first.Value)
		if batch.Attributes&controlBatch != 0 {
			value = fmt.Sprintf("marker-%x", first.Key)
		}
		batches = append(batches, fmt.Sprintf("%d:%s:%s",
			batch.FirstOffset, c.format(producerEpoch{batch.ProducerID, batch.ProducerEpoch}), value))
		raw = raw[batchLengthEnd+batch.Length:]
	}
	return batches
}
