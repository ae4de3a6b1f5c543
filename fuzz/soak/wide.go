//go:build unix

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/fuzz/harness"
)

const (
	wideTopic = "soak-wide"

	// A partition's first record fills most of a block, and each later batch is one block long. So
	// every partition adds almost 4 KiB to the broker's checkpoints.
	wideFirstBytes = 3800
	wideLaterBytes = 4096 - 70

	wideInterval = 5 * time.Millisecond // between records, once every partition has one
)

// wideLoad writes to a topic with many, mostly idle partitions. It has one idempotent producer, so
// a record's sequence in its partition must be its offset.
type wideLoad struct {
	*runner
	sent     []uint32 // records by partition
	stopping atomic.Bool
}

// startWideTopic creates the wide topic, if this configuration has one, and starts its producer. It
// returns a function that stops the producer, kills the broker and verifies the topic.
func (r *runner) startWideTopic(ctx context.Context) (finish func() error, err error) {
	if r.widePartitions == 0 || len(r.cluster.brokers) > 1 {
		return func() error { return nil }, nil
	}
	if _, err := kadm.NewClient(r.cluster.admin).CreateTopic(ctx, int32(r.widePartitions), 1, nil, wideTopic); err != nil {
		return nil, fmt.Errorf("creating topic %s: %w", wideTopic, err)
	}
	w, flushed := &wideLoad{runner: r, sent: make([]uint32, r.widePartitions)}, make(chan struct{})
	go func() {
		defer close(flushed)
		w.failOn(w.produce(ctx))
	}()
	return func() error {
		w.stopping.Store(true)
		if err := harness.Await(ctx, flushed, stallLimit, "stall: the wide topic's producer has not flushed"); err != nil {
			return err
		}
		// The scheduled kills may all have preceded the checkpoint that made the state large.
		if err := r.inject(ctx, fault{kind: killAll}); err != nil {
			return err
		}
		if err := w.verify(ctx); err != nil {
			return fmt.Errorf("topic %s: %w", wideTopic, err)
		}
		return nil
	}, nil
}

func (w *wideLoad) failOn(err error) {
	if err != nil {
		w.fail(fmt.Errorf("producing to topic %s: %w", wideTopic, err))
	}
}

// produce writes one record to every partition, and then to random ones until it is stopped.
func (w *wideLoad) produce(ctx context.Context) error {
	client, err := w.cluster.client(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.StopProducerOnDataLossDetected())
	if err != nil {
		return err
	}
	defer client.Close()
	send := func(partition, size int) {
		value := encodeValue(wideTopic, recordID{uint32(partition), w.sent[partition]}, size)
		w.sent[partition]++
		client.Produce(ctx, &kgo.Record{Topic: wideTopic, Partition: int32(partition), Value: value},
			func(_ *kgo.Record, err error) { w.failOn(err) })
	}
	for partition := range w.sent {
		send(partition, wideFirstBytes)
	}
	for !w.stopping.Load() && harness.Sleep(ctx, wideInterval) == nil {
		send(rand.N(len(w.sent)), wideLaterBytes)
	}
	return client.Flush(ctx)
}

// verify reads the topic from the beginning, until every record has arrived.
func (w *wideLoad) verify(ctx context.Context) error {
	client, err := w.cluster.client(kgo.ConsumeTopics(wideTopic), kgo.ConsumeResetOffset(kgo.NewOffset().At(0)))
	if err != nil {
		return err
	}
	defer client.Close()
	began, received, total := time.Now(), make([]uint32, len(w.sent)), 0
	for _, n := range w.sent {
		total += int(n)
	}
	for missing := total; missing > 0; {
		limited, cancel := context.WithTimeout(ctx, stallLimit)
		fetches := client.PollFetches(limited)
		cancel()
		if err := cmp.Or(context.Cause(ctx), fetches.Err()); errors.Is(err, context.DeadlineExceeded) {
			return fmt.Errorf("lost: %d of %d records have not arrived", missing, total)
		} else if err != nil {
			return err
		}
		for _, record := range fetches.Records() {
			if err := checkWideRecord(record, received[record.Partition]); err != nil {
				return err
			}
			received[record.Partition]++
			missing--
		}
	}
	w.log.Printf("%s: verified %d records of %d partitions in %.1f s",
		wideTopic, total, len(w.sent), time.Since(began).Seconds())
	return nil
}

// checkWideRecord checks that a record is intact, and is the one with the given sequence.
func checkWideRecord(record *kgo.Record, sequence uint32) error {
	id, err := decodeValue(wideTopic, record.Value)
	if want := (recordID{uint32(record.Partition), sequence}); err == nil && (id != want || record.Offset != int64(sequence)) {
		err = fmt.Errorf("got %v, want %v", id, want)
	}
	if err != nil {
		return fmt.Errorf("offset %d of partition %d: %w", record.Offset, record.Partition, err)
	}
	return nil
}
