//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// These loads use franz-go.

// startReaders starts the load's groups, each of four consumers with fetch sessions.
func (t *trial) startReaders(ctx context.Context, isolation kgo.IsolationLevel) error {
	const members = 4
	for i := range t.groups * members {
		own := map[int32]kgo.Offset{}
		for p := range t.partitions {
			if p*members/t.partitions == i%members {
				own[int32(p)] = kgo.NewOffset().At(1)
			}
		}
		client, err := t.newClient(ctx, kgo.FetchIsolationLevel(isolation), kgo.FetchMaxWait(500*time.Millisecond),
			kgo.FetchMinBytes(max(t.minBytes, 1)), kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{t.topic: own}))
		if err != nil {
			return err
		}
		go func() {
			for ctx.Err() == nil {
				fetches := client.PollFetches(ctx)
				if err := fetches.Err(); err != nil {
					t.fail(err)
				}
				fetches.EachRecord(func(r *kgo.Record) { t.delivery.recordSince(stampOf(r)) })
				t.consumed.Add(int64(fetches.NumRecords()))
			}
		}()
	}
	return nil
}

// stampedRecord returns a record for a random partition, whose key is the time stamp.
func (t *trial) stampedRecord(value []byte, stamp time.Duration) *kgo.Record {
	return &kgo.Record{Topic: t.topic, Partition: rand.Int32N(int32(t.partitions)), Key: be.AppendUint64(nil, uint64(stamp)), Value: value}
}

func stampOf(r *kgo.Record) time.Duration { return time.Duration(be.Uint64(r.Key)) }

// keyed sends records at a fixed rate. Latency counts from the time at which each was due.
func (t *trial) keyed(ctx context.Context) error {
	defer t.supplyProducers(int64(t.rate * recordBytes * (t.settleTime() + t.duration).Seconds()))()
	if err := t.startKeyed(ctx); err != nil {
		return err
	}
	return t.steadyWindow(ctx)
}

func (t *trial) startKeyed(ctx context.Context) error {
	clients, err := make([]*kgo.Client, t.clients), t.startReaders(ctx, kgo.ReadUncommitted())
	for i := 0; i < len(clients) && err == nil; i++ {
		clients[i], err = t.newClient(ctx, kgo.ProducerLinger(t.linger))
	}
	if err != nil {
		return err
	}
	onAcknowledged := func(r *kgo.Record, err error) {
		if err != nil {
			t.fail(err)
		}
		t.ack.recordSince(stampOf(r))
		t.bytes.Add(recordBytes)
		t.completed.Add(1)
	}
	go func() {
		value := eventText(recordBytes)
		for due := now(); ctx.Err() == nil; due += time.Duration(1e9 / t.rate) {
			for due > now() {
				time.Sleep(time.Millisecond)
			}
			clients[rand.IntN(len(clients))].Produce(ctx, t.stampedRecord(value, due), onAcknowledged)
		}
	}()
	return nil
}

// repeat has each client repeat an operation. The window starts when all have completed one. After
// the window, they finish their last one, so that no transaction stays open during later loads.
func (t *trial) repeat(ctx context.Context, option func(name string) kgo.Opt, once func(*kgo.Client, string) error) error {
	var isOver atomic.Bool
	var running sync.WaitGroup
	defer running.Wait()
	defer isOver.Store(true)
	err := t.concurrently(ctx, t.clients, func(i int) error {
		name := fmt.Sprint(t.topic, "-", i)
		client, err := t.newClient(ctx, kgo.RequestRetries(1000), option(name))
		if err != nil {
			return err
		}
		if err := once(client, name); err != nil {
			return err
		}
		running.Go(func() {
			for ctx.Err() == nil && !isOver.Load() {
				start := now()
				if err := once(client, name); err != nil {
					t.fail(err)
				}
				t.ack.recordSince(start)
				t.completed.Add(1)
			}
		})
		return nil
	})
	if err != nil {
		return err
	}
	return t.steadyWindow(ctx)
}

// transactions commits ten records at a time, beside read_committed consumers.
func (t *trial) transactions(ctx context.Context) error {
	if err := t.startReaders(ctx, kgo.ReadCommitted()); err != nil {
		return err
	}
	value := eventText(recordBytes)
	return t.repeat(ctx, func(name string) kgo.Opt { return kgo.TransactionalID(name) }, func(client *kgo.Client, _ string) error {
		records := make([]*kgo.Record, 10)
		for i := range records {
			records[i] = t.stampedRecord(value, now())
		}
		return errors.Join(client.BeginTransaction(), client.ProduceSync(ctx, records...).FirstErr(), client.EndTransaction(ctx, kgo.TryCommit))
	})
}

// commits has each client commit the offsets of all partitions for a group of its own.
func (t *trial) commits(ctx context.Context) error {
	return t.repeat(ctx, kgo.ClientID, func(client *kgo.Client, name string) error {
		var offsets kadm.Offsets
		for p := range int32(t.partitions) {
			offsets.AddOffset(t.topic, p, t.completed.Load(), -1)
		}
		return kadm.NewClient(client).CommitAllOffsets(ctx, name, offsets)
	})
}

// loneIO counts the I/O of one small request at a time. The bytes are the fewest of several windows,
// which leaves out background work such as creating a segment of the journal.
func (t *trial) loneIO(ctx context.Context) error {
	const windows, requests, valueBytes = 5, 100, 100
	client, err := t.newClient(ctx, kgo.DisableIdempotentWrite())
	if err != nil {
		return err
	}
	produce := func() (err error) {
		for i := 0; i < requests && err == nil; i++ {
			err = client.ProduceSync(ctx, &kgo.Record{Topic: t.topic, Value: make([]byte, valueBytes)}).FirstErr()
		}
		return err
	}
	if err := produce(); err != nil {
		return err
	}
	written := math.Inf(1)
	calls, err := t.countIOCalls(ctx, func() (err error) {
		for i := 0; i < windows && err == nil; i++ {
			before := t.readCounters()
			err = produce()
			written = min(written, t.readCounters().written-before.written)
		}
		return err
	})
	if err != nil {
		return err
	}
	if calls < windows*requests {
		return fmt.Errorf("strace saw only %v calls for %d requests", calls, windows*requests)
	}
	v := values{ioCalls: calls / (windows * requests), writtenPerByte: written / (requests * valueBytes)}
	t.results = append(t.results, result{Row: t.id, System: t.system.name(), Values: v})
	return nil
}
