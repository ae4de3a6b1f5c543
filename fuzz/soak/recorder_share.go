//go:build unix

package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/fuzz/harness"
	"barnabas/linearizability"
)

const (
	shareGroupID       = "soak"
	shareMembers       = 2
	shareLockDuration  = 30 * time.Second // the default of group.share.record.lock.duration.ms
	shareDeliveryLimit = 5                // the default of group.share.delivery.count.limit
)

type shareEvent = linearizability.ShareEvent

// observe adds share events to the history, at the current time.
func (r *recorder) observe(events ...shareEvent) {
	r.update(func(h *linearizability.History, now int64) {
		for _, e := range events {
			e.Time = now
			h.Shares.Events = append(h.Shares.Events, e)
		}
	})
}

func (r *recorder) configureShareGroup(ctx context.Context) error {
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: shareGroupID,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
			{Name: "share.auto.offset.reset", Value: new("earliest")},
			{Name: "share.isolation.level", Value: new("read_committed")},
		},
	}}
	return poll(ctx, recoveryLimit, "after the start, configuring the share group", func() error {
		response, err := request.RequestWith(ctx, r.cluster.admin)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(response.Resources[0].ErrorCode)
	})
}

func (r *recorder) startShareGroup(ctx context.Context) {
	for p := range int32(partitions) {
		r.observe(shareEvent{Kind: linearizability.ShareReset, Partition: recordedPartition(p)})
	}
	ctx, r.stopShareGroup = context.WithCancel(ctx)
	for range shareMembers {
		r.spawn(&r.shareGroup, func() error { return r.runShareMember(ctx) })
	}
	r.spawn(&r.shareGroup, func() error { return r.sampleEpochs(ctx) })
}

// runShareMember consumes as a member of the share group until ctx ends. It records no fetches
// without a response, which makes the check stricter: only a record that is in four of them could
// be archived without an acknowledgement.
func (r *recorder) runShareMember(ctx context.Context) error {
	var ackErrors atomic.Int64
	client, err := r.cluster.client(
		kgo.ShareGroup(shareGroupID), kgo.ConsumeTopics(recordedTopic),
		kgo.MaxConcurrentFetches(1), kgo.FetchMaxWait(100*time.Millisecond),
		kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
			if !results.Ok() {
				ackErrors.Add(1)
			}
		}),
	)
	if err != nil {
		return err
	}
	defer client.Close()
	// With one fetch at a time, the next is sent no earlier than the poll that drains the last.
	for call := r.now(); harness.Sleep(ctx, 10*time.Millisecond) == nil; {
		began := r.now()
		records := client.PollFetches(ctx).Records() // the client recovers from errors
		if len(records) == 0 {
			continue
		}
		events, err := r.observeAcquired(records, call)
		if err != nil {
			return err
		}
		call = began
		harness.Sleep(ctx, rand.N(50*time.Millisecond)) // hold the locks while the other member fetches
		errorsBefore, sent := ackErrors.Load(), r.now()
		r.acknowledge(records, events)
		if client.FlushAcks(ctx) == nil && ackErrors.Load() == errorsBefore {
			for i := range events {
				events[i].Kind = linearizability.ShareAckOK
			}
			r.observe(append(events, shareEvent{Kind: linearizability.ShareAlive, Session: events[0].Session, Call: sent})...)
		}
	}
	return nil
}

// observeAcquired records the records of one poll. The client does not expose its share sessions,
// so each poll has its own in the history.
func (r *recorder) observeAcquired(records []*kgo.Record, call int64) (events []shareEvent, _ error) {
	session := r.sessions.Add(1)
	for _, record := range records {
		id, err := decodeValue(recordedTopic, record.Value)
		if err != nil {
			return nil, fmt.Errorf("share fetch of partition %d, offset %d: %w", record.Partition, record.Offset, err)
		}
		e := shareEvent{
			Kind: linearizability.ShareAcquire, Session: session, Partition: recordedPartition(record.Partition), Offset: record.Offset,
			Call: call, Count: record.DeliveryCount(), Epoch: linearizability.NoEpoch, Transaction: linearizability.NoTransaction,
		}
		if id.producer >= firstTransaction {
			e.Transaction = int64(id.producer - firstTransaction)
		}
		events = append(events, e)
	}
	r.observe(events...)
	return events, nil
}

// acknowledge accepts most records, rejects some, and releases some on their first delivery.
func (r *recorder) acknowledge(records []*kgo.Record, events []shareEvent) {
	for i, record := range records {
		e := &events[i]
		switch e.Kind, e.Ack = linearizability.ShareAck, linearizability.Accept; {
		case e.Count == 1 && rand.N(10) == 0:
			e.Ack = linearizability.Release
		case rand.N(20) == 0:
			e.Ack = linearizability.Reject
		}
		r.observe(*e)
		record.Ack(kgo.AckStatus(e.Ack))
	}
}

// awaitDrained waits until the group's start offsets have passed the committed records, and records
// that they have. A lock whose acknowledgement was lost must expire first.
func (r *recorder) awaitDrained(ctx context.Context, committed view) error {
	request := kmsg.NewPtrDescribeShareGroupOffsetsRequest()
	request.Groups = []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: shareGroupID}}
	err := poll(ctx, shareLockDuration+recoveryLimit, "after the last record", func() error {
		response, err := request.RequestWith(ctx, r.cluster.admin)
		if err != nil {
			return err
		}
		var starts [partitions]int64
		for _, topic := range response.Groups[0].Topics {
			for _, p := range topic.Partitions {
				starts[p.Partition] = p.StartOffset
			}
		}
		for p, records := range committed {
			if last := records[len(records)-1].offset; starts[p] <= last {
				return fmt.Errorf("stall: the share group is at offset %d of partition %d, whose last record is at %d", starts[p], p, last)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	for p, records := range committed {
		for _, o := range records {
			r.observe(shareEvent{Kind: linearizability.ShareDrained, Partition: recordedPartition(int32(p)), Offset: o.offset, Count: 1})
		}
	}
	return nil
}
