//go:build unix

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/fuzz/harness"
)

var (
	readCommitted   = kgo.ReadCommitted()
	readUncommitted = kgo.ReadUncommitted()
)

// consumer reads every partition of a topic from offset 0.
type consumer struct {
	client    *kgo.Client
	topic     string
	isolation kgo.IsolationLevel
	view      view
	next      [partitions]int64 // the offset after the last record or marker received
	// lastProgress has the partitions that have not reached their end record.
	lastProgress map[int32]time.Time
}

func newConsumer(c *cluster, topic string, isolation kgo.IsolationLevel) (*consumer, error) {
	offsets, lastProgress := map[int32]kgo.Offset{}, map[int32]time.Time{}
	for p := range int32(partitions) {
		offsets[p], lastProgress[p] = kgo.NewOffset().At(0), time.Now()
	}
	client, err := c.client(
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: offsets}),
		kgo.ConsumeResetOffset(kgo.NoResetOffset()),
		kgo.FetchIsolationLevel(isolation),
		kgo.KeepControlRecords(), // filtered markers would make franz-go report false data loss; see isStaleEpoch
		kgo.FetchMaxPartitionBytes(4<<20),
		kgo.FetchMaxWait(500*time.Millisecond),
	)
	return &consumer{client: client, topic: topic, isolation: isolation, lastProgress: lastProgress}, err
}

// consume runs a new consumer and returns what it received.
func consume(
	ctx context.Context, cl *cluster, topic string, isolation kgo.IsolationLevel, finished <-chan struct{},
) (view, error) {
	c, err := newConsumer(cl, topic, isolation)
	if err != nil {
		return view{}, err
	}
	defer c.client.Close()
	err = c.run(ctx, finished)
	return c.view, err
}

// run reads every partition to its end record. Once finished is closed there are no more faults,
// and it fails if a partition delivers nothing for longer than stallLimit.
func (c *consumer) run(ctx context.Context, finished <-chan struct{}) error {
	for len(c.lastProgress) > 0 {
		if err := c.poll(ctx); err != nil {
			return err
		}
		for p, last := range c.lastProgress {
			if !harness.IsClosed(finished) {
				c.lastProgress[p] = time.Now()
			} else if time.Since(last) > stallLimit {
				return fmt.Errorf("stall: a consumer (read_committed=%t) got nothing from %s-%d for %v after %d records",
					c.isolation == readCommitted, c.topic, p, stallLimit, len(c.view[p]))
			}
		}
	}
	return nil
}

// poll waits up to a second for records and adds them to the view.
func (c *consumer) poll(ctx context.Context) error {
	pollCtx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	fetches := c.client.PollFetches(pollCtx)
	if err := context.Cause(ctx); err != nil {
		return err
	}
	for _, e := range fetches.Errors() {
		if !isTransient(e.Err) && !c.isStaleEpoch(e.Err) {
			return fmt.Errorf("fetching %s-%d: %w", c.topic, e.Partition, e.Err)
		}
	}
	now := time.Now()
	for r := range fetches.RecordsAll() {
		c.next[r.Partition] = r.Offset + 1
		if r.Attrs.IsControl() {
			continue
		}
		id, err := decodeValue(c.topic, r.Value)
		if err != nil {
			return fmt.Errorf("%s-%d, offset %d: %w", c.topic, r.Partition, r.Offset, err)
		}
		c.view[r.Partition] = append(c.view[r.Partition], observation{r.Offset, id})
		if id.producer == endProducer {
			delete(c.lastProgress, r.Partition)
		} else if _, reading := c.lastProgress[r.Partition]; reading {
			c.lastProgress[r.Partition] = now
		}
	}
	return nil
}

// isStaleEpoch reports whether err is a truncation that covers only aborted records.
//
// franz-go advances its offset past the records that it filters out, but takes its leader epoch
// only from those that it returns. If the filtered ones begin a new epoch, it validates their
// offset against the previous epoch and reports a loss although the log is intact. Markers are
// therefore not filtered, and the loss of a marker is an error. The read_uncommitted view verifies
// that aborted records are still there.
func (c *consumer) isStaleEpoch(err error) bool {
	loss, ok := errors.AsType[*kgo.ErrDataLoss](err)
	return ok && c.isolation == readCommitted && loss.ResetTo >= c.next[loss.Partition]
}

// isTransient reports whether a process fault explains a fetch error. Truncation, an offset out of
// range and a bad checksum are not transient.
func isTransient(err error) bool {
	if errors.Is(err, kerr.CorruptMessage) || errors.Is(err, kerr.KafkaStorageError) {
		return false
	}
	_, isNetwork := errors.AsType[net.Error](err) // includes the poll's own deadline
	return isNetwork || errors.Is(err, io.EOF) || kerr.IsRetriable(err) || kgo.IsRetryableBrokerErr(err)
}
