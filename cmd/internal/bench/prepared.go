package bench

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/core/record"
)

// topicLayout holds a topic's ID and the leader of each partition.
type topicLayout struct {
	topic   string
	id      [16]byte
	leaders []int32
}

// awaitLeaders waits until every partition has a leader.
func (p *Plan) awaitLeaders(ctx context.Context, c *kgo.Client) (topicLayout, error) {
	at := topicLayout{topic: p.Topic, leaders: make([]int32, p.Partitions)}
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: &p.Topic}}
	for {
		response, err := request.RequestWith(ctx, c)
		if err != nil {
			return at, err
		}
		topic, led := response.Topics[0], 0
		for _, partition := range topic.Partitions {
			if partition.Leader >= 0 && int(partition.Partition) < p.Partitions {
				at.leaders[partition.Partition] = partition.Leader
				led++
			}
		}
		if at.id = topic.TopicID; led == p.Partitions {
			return at, nil
		}
		if !sleepUntil(ctx, time.Now().Add(retryInterval)) {
			return at, ctx.Err()
		}
	}
}

// retryInterval is the backoff after a retriable error.
const retryInterval = 20 * time.Millisecond

// produceBatch sends a batch to a partition and retries on retriable errors.
func (p *Plan) produceBatch(ctx context.Context, c *kgo.Client, to *topicLayout, partition int32, b *batch) error {
	request := kmsg.NewPtrProduceRequest()
	request.Acks, request.TimeoutMillis = p.Prepared.Acks, int32(drainTimeout.Milliseconds())
	request.Topics = []kmsg.ProduceRequestTopic{{
		Topic: to.topic, TopicID: to.id,
		Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: partition, Records: b.bytes}},
	}}
	for {
		response, err := c.Broker(int(to.leaders[partition])).Request(ctx, request)
		if err != nil {
			return err
		}
		topics := response.(*kmsg.ProduceResponse).Topics
		if len(topics) == 0 { // acks=0 has no response
			return nil
		}
		err = kerr.ErrorForCode(topics[0].Partitions[0].ErrorCode)
		if err == nil || !kerr.IsRetriable(err) || !sleepUntil(ctx, time.Now().Add(retryInterval)) {
			return err
		}
	}
}

// sendPrepared is the counterpart of send for prepared batches. It keeps enough batches in flight
// to reach Outstanding records.
func (r *produceRun) sendPrepared(ctx context.Context, c *kgo.Client, to *topicLayout, batches []batch) {
	var group sync.WaitGroup
	for range max(1, r.plan.Outstanding/batches[0].records) {
		group.Go(func() {
			for r.sendNext(ctx, c, to, batches) {
			}
		})
	}
	group.Wait()
}

// sendNext sends the next batch of the schedule and reports whether to continue.
func (r *produceRun) sendNext(ctx context.Context, c *kgo.Client, to *topicLayout, batches []batch) bool {
	n := r.next.Add(1) - 1
	b, due := &batches[n%int64(len(batches))], time.Now()
	if r.plan.Rate > 0 {
		due = r.window.start.Add(time.Duration(float64(n) * float64(b.records) / r.plan.Rate * float64(time.Second)))
	}
	if !due.Before(r.window.to) || !sleepUntil(ctx, due) {
		return false
	}
	if r.window.contains(due) {
		r.due.Add(int64(b.records))
	}
	err := r.plan.produceBatch(ctx, c, to, int32(n%int64(r.plan.Partitions)), b)
	r.recordAck(due, int64(b.records), err)
	return err == nil
}

// prefillPrepared is the counterpart of Prefill for prepared batches.
func (p *Plan) prefillPrepared(ctx context.Context) (int64, error) {
	c, err := p.NewProducer()
	if err != nil {
		return 0, err
	}
	defer c.Close()
	to, err := p.awaitLeaders(ctx, c)
	if err != nil {
		return 0, err
	}
	records, each := max(1, p.PrefillBytes/int64(p.RecordBytes)), p.recordsPerBatch()
	batches, err := p.buildBatches(each)
	last := time.Now()
	for n, done := int64(0), int64(0); err == nil && done < records; n++ {
		if records-done < int64(each) {
			batches, err = p.buildBatches(int(records - done))
			if err != nil {
				break
			}
		}
		b := &batches[n%int64(len(batches))]
		err = p.produceBatch(ctx, c, &to, int32(n%int64(p.Partitions)), b)
		done += int64(b.records)
		if now := time.Now(); now.Sub(last) > 200*time.Millisecond {
			last = now
			p.Progress(done, "prefilled")
		}
	}
	if err != nil {
		return records, fmt.Errorf("could not prefill the topic: %w", err)
	}
	return records, nil
}

// fetchPrepared fetches one leader's partitions from the start and passes the record count of each
// response to onRecords. It parses only batch headers.
func (p *Plan) fetchPrepared(ctx context.Context, c *kgo.Client, from *topicLayout, leader int32, partitions []int32, onRecords func(records int64)) error {
	at := make(map[int32]int64)
	for ctx.Err() == nil {
		request := kmsg.NewPtrFetchRequest()
		request.ReplicaID, request.MaxWaitMillis, request.MinBytes, request.MaxBytes, request.SessionEpoch = -1, 500, 1, 50<<20, -1
		topic := kmsg.FetchRequestTopic{Topic: from.topic, TopicID: from.id}
		for _, n := range partitions {
			row := kmsg.NewFetchRequestTopicPartition()
			row.Partition, row.FetchOffset, row.PartitionMaxBytes, row.CurrentLeaderEpoch = n, at[n], 1<<20, -1
			topic.Partitions = append(topic.Partitions, row)
		}
		// Brokers fill a response in request order, so rotate the partitions.
		partitions = append(partitions[1:len(partitions):len(partitions)], partitions[0])
		request.Topics = []kmsg.FetchRequestTopic{topic}
		response, err := c.Broker(int(leader)).Request(ctx, request)
		if err != nil {
			return err
		}
		records := int64(0)
		for _, topic := range response.(*kmsg.FetchResponse).Topics {
			for i := range topic.Partitions {
				row := &topic.Partitions[i]
				if err := kerr.ErrorForCode(row.ErrorCode); err != nil {
					return err
				}
				count, next, err := countRecords(row.RecordBatches)
				if err != nil {
					return err
				}
				if records += count; count > 0 {
					at[row.Partition] = next
				}
			}
		}
		onRecords(records)
	}
	return nil
}

// countRecords counts the records of the complete batches in p and returns the next offset. The
// last batch of a response may be truncated.
func countRecords(p []byte) (records, next int64, err error) {
	for len(p) > 0 {
		h, err := record.ParseHeader(p)
		if errors.Is(err, record.ErrTruncated) {
			return records, next, nil
		}
		if err != nil {
			return records, next, err
		}
		records, next = records+int64(h.Count), int64(h.EndOffset())
		p = p[h.Length:]
	}
	return records, next, nil
}
