//go:build e2e

package e2e

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// testContext returns a context that is canceled after waitTimeout, or when the test ends.
func testContext(t testing.TB) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	t.Cleanup(cancel)
	return ctx
}

// newClient returns a franz-go client of the broker, unless the options set other seed brokers. Its
// idempotent producer honors context cancellation; by default it would wait forever for a dead
// broker.
func newClient(t testing.TB, b *broker, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	c, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(b.address()), kgo.MetadataMinAge(10 * time.Millisecond), kgo.AllowIdempotentProduceCancellation(),
	}, options...)...)
	must(t, err)
	t.Cleanup(c.Close)
	return c
}

// createTopic creates a topic. The configs are KEY=VALUE; a later one overrides an earlier one.
func createTopic(t testing.TB, b *broker, name string, partitions, replicas int, configs ...string) {
	t.Helper()
	all := make(map[string]*string)
	for _, config := range configs {
		key, value, _ := strings.Cut(config, "=")
		all[key] = &value
	}
	c := newClient(t, b)
	defer c.Close()
	_, err := kadm.NewClient(c).CreateTopic(testContext(t), int32(partitions), int16(replicas), all, name)
	must(t, err)
}

// orderLoad produces the numbers from 0 on to the topic "orders".
type orderLoad struct {
	t      *testing.T
	client *kgo.Client
	sent   int
	acked  atomic.Int64
	failed atomic.Pointer[error]
}

// send does not wait for the acknowledgements.
func (l *orderLoad) send(count int) {
	for range count {
		record := &kgo.Record{Topic: "orders", Value: fmt.Append(nil, l.sent)}
		l.sent++
		l.client.Produce(context.Background(), record, func(_ *kgo.Record, err error) {
			if err != nil {
				l.failed.Store(&err)
			} else {
				l.acked.Add(1)
			}
		})
	}
}

// sendSync sends, and requires all records so far to be acknowledged.
func (l *orderLoad) sendSync(count int) {
	l.t.Helper()
	l.send(count)
	err := l.client.Flush(testContext(l.t))
	if err = cmp.Or(err, *cmp.Or(l.failed.Load(), new(error))); err != nil || l.acked.Load() != int64(l.sent) {
		l.t.Fatalf("%d of %d records were acknowledged: %v", l.acked.Load(), l.sent, err)
	}
}

// verify checks that every record is stored exactly once.
func (l *orderLoad) verify(b *broker) {
	l.t.Helper()
	c, stored := newClient(l.t, b, kgo.ConsumeTopics("orders")), make(map[string]int)
	defer c.Close()
	for ctx := testContext(l.t); len(stored) < l.sent; {
		for _, r := range pollRecords(l.t, ctx, c) {
			stored[string(r.Value)]++
		}
	}
	for value := range l.sent {
		if times := stored[fmt.Sprint(value)]; times != 1 {
			l.t.Errorf("record %d was acknowledged, but is stored %d times", value, times)
		}
	}
}

// makeRecords returns distinct, compressible records.
func makeRecords(of string, count int) (records []*kgo.Record) {
	for i := range count {
		value := fmt.Appendf(nil, "%s %04d %s", of, i, bytes.Repeat([]byte("abcd"), 20))
		records = append(records, &kgo.Record{Key: fmt.Append(nil, i), Value: value})
	}
	return records
}

// consumeRecords reads at least count records of partition 0, starting at from.
func consumeRecords(t *testing.T, b *broker, topic string, from kgo.Offset, count int) (got []*kgo.Record) {
	t.Helper()
	c := newClient(t, b, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: from}}))
	defer c.Close()
	ctx := testContext(t)
	for len(got) < count {
		got = append(got, pollRecords(t, ctx, c)...)
	}
	return got
}

func pollRecords(t *testing.T, ctx context.Context, c *kgo.Client) []*kgo.Record {
	t.Helper()
	fetches := c.PollFetches(ctx)
	if errs := fetches.Errors(); len(errs) > 0 {
		t.Fatalf("fetch: %+v", errs)
	}
	return fetches.Records()
}

// minOffsetGap is the least that a partition skips after a recovery.
const minOffsetGap = 1_000_000_000

func requireSameRecords(t *testing.T, want, got []*kgo.Record) {
	t.Helper()
	if len(got) != len(want) {
		t.Fatalf("%d records, want %d", len(got), len(want))
	}
	for i := range want {
		step := got[i].Offset - got[max(i-1, 0)].Offset
		isNext := i == 0 || step == 1 || step > minOffsetGap && got[i].LeaderEpoch > got[i-1].LeaderEpoch
		if !isNext || !bytes.Equal(got[i].Value, want[i].Value) || !bytes.Equal(got[i].Key, want[i].Key) {
			t.Fatalf("record %d is %q=%q at offset %d, want %q=%q", i, got[i].Key, got[i].Value, got[i].Offset, want[i].Key, want[i].Value)
		}
	}
}

// produceRecords produces one batch per record, with timestamps one second apart.
func produceRecords(t *testing.T, b *broker, topic string, count int, options ...kgo.Opt) []*kgo.Record {
	t.Helper()
	c := newClient(t, b, append(options, kgo.AllowAutoTopicCreation(), kgo.DefaultProduceTopic(topic))...)
	defer c.Close()
	records := makeRecords(topic, count)
	for i, r := range records {
		r.Timestamp = time.Unix(1_700_000_000+int64(i), 0)
		must(t, c.ProduceSync(testContext(t), r).FirstErr())
	}
	return records
}

// checkProduceOffset produces one record to partition 0 and checks its offset.
func checkProduceOffset(t *testing.T, b *broker, topic string, want int64) {
	t.Helper()
	c := newClient(t, b, kgo.DefaultProduceTopic(topic), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	defer c.Close()
	if r, err := c.ProduceSync(testContext(t), kgo.StringRecord("value")).First(); err != nil || r.Offset != want {
		t.Errorf("produced at offset %d, %v; want %d", r.Offset, err, want)
	}
}

// checkMessageTooLarge checks that a topic with max.message.bytes=1000 rejects a larger batch.
func checkMessageTooLarge(t *testing.T, b *broker, topic string) {
	t.Helper()
	c := newClient(t, b, kgo.DefaultProduceTopic(topic), kgo.ProducerBatchCompression(kgo.NoCompression()))
	defer c.Close()
	err := c.ProduceSync(testContext(t), kgo.StringRecord(strings.Repeat("x", 2000))).FirstErr()
	if !errors.Is(err, kerr.MessageTooLarge) {
		t.Errorf("2000 bytes in a topic with max.message.bytes=1000: %v", err)
	}
}

// endOffset returns the end offset of partition 0.
func endOffset(t *testing.T, b *broker, topic string) int64 {
	t.Helper()
	ends, err := kadm.NewClient(newClient(t, b)).ListEndOffsets(testContext(t), topic)
	must(t, err)
	end, _ := ends.Lookup(topic, 0)
	return end.Offset
}
