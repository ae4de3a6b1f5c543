//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// codecs are Kafka's compression codecs, with their numbers in the batch attributes.
var codecs = []struct {
	name   string
	codec  kgo.CompressionCodec
	number int16
}{
	{"none", kgo.NoCompression(), 0},
	{"gzip", kgo.GzipCompression(), 1},
	{"snappy", kgo.SnappyCompression(), 2},
	{"lz4", kgo.Lz4Compression(), 3},
	{"zstd", kgo.ZstdCompression(), 4},
}

// TestRealProduceAndConsume covers the combinations of acks, idempotence and compression, on
// auto-created topics.
func TestRealProduceAndConsume(t *testing.T) {
	t.Parallel()
	b := startBroker(t, t.TempDir())
	t.Logf("ready in %v on an empty directory", b.startupTime)
	producers := []struct {
		name    string
		options []kgo.Opt
	}{
		{"idempotent", nil},
		{"all", []kgo.Opt{kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.AllISRAcks())}},
		{"one", []kgo.Opt{kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.LeaderAck())}},
		{"zero", []kgo.Opt{kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.NoAck())}},
	}
	for _, p := range producers {
		for _, codec := range codecs {
			t.Run(p.name+"-"+codec.name, func(t *testing.T) {
				topic := p.name + "-" + codec.name
				producer := newClient(t, b, append(p.options, kgo.AllowAutoTopicCreation(), kgo.DefaultProduceTopic(topic),
					kgo.ProducerBatchCompression(codec.codec), kgo.ProducerLinger(5*time.Millisecond))...)
				sent := makeRecords(topic, 100)
				results := producer.ProduceSync(testContext(t), sent...)
				for i, r := range results {
					if r.Err != nil || p.name != "zero" && r.Record.Offset != int64(i) {
						t.Fatalf("record %d: offset %d, %v", i, r.Record.Offset, r.Err)
					}
				}
				requireSameRecords(t, sent, consumeRecords(t, b, topic, kgo.NewOffset().AtStart(), len(sent)))
				for _, header := range storedHeaders(t, b, topic) {
					if got := header.Attributes & 7; got != codec.number {
						t.Errorf("the batch at %d is stored with codec %d, want %d", header.FirstOffset, got, codec.number)
					}
				}
			})
		}
	}
}

// TestRealConsumeFrom starts consumers at the log start, at an offset, at a timestamp, at the end,
// and relative to the end.
func TestRealConsumeFrom(t *testing.T) {
	t.Parallel()
	b := startBroker(t, t.TempDir())
	records := produceRecords(t, b, "topic", 20)
	for _, c := range []struct {
		name string
		from kgo.Offset
		want int
	}{
		{"start", kgo.NewOffset().AtStart(), 0},
		{"offset 7", kgo.NewOffset().At(7), 7},
		{"last", kgo.NewOffset().At(19), 19},
		{"time", kgo.NewOffset().AfterMilli(1_700_000_012_000), 12},
		{"between times", kgo.NewOffset().AfterMilli(1_700_000_012_001), 13},
		{"end - 3", kgo.NewOffset().AtEnd().Relative(-3), 17},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := consumeRecords(t, b, "topic", c.from, len(records)-c.want)
			requireSameRecords(t, records[c.want:], got)
			if got[0].Offset != int64(c.want) || got[0].Timestamp.UnixMilli() != records[c.want].Timestamp.UnixMilli() {
				t.Errorf("begins at offset %d of %v, want %d", got[0].Offset, got[0].Timestamp, c.want)
			}
		})
	}
	t.Run("end", func(t *testing.T) {
		consumer := newClient(t, b, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{"topic": {0: kgo.NewOffset().AtEnd()}}))
		// The test cannot tell when the consumer has resolved the end offset, so it produces until
		// the consumer receives a record.
		ctx, found := testContext(t), make(chan *kgo.Record, 1)
		go func() {
			for ctx.Err() == nil {
				if records := consumer.PollFetches(ctx).Records(); len(records) > 0 {
					found <- records[0]
					return
				}
			}
		}()
		producer := newClient(t, b, kgo.DefaultProduceTopic("topic"))
		for {
			must(t, producer.ProduceSync(ctx, kgo.StringRecord("later")).FirstErr())
			select {
			case r := <-found:
				if r.Offset < 20 || string(r.Value) != "later" {
					t.Errorf("the first record from the end is %q at %d", r.Value, r.Offset)
				}
				return
			case <-time.After(20 * time.Millisecond):
			}
		}
	})
}

// TestRealListOffsets queries offsets by position and timestamp, in single-record and multi-record
// batches, with and without compression.
func TestRealListOffsets(t *testing.T) {
	t.Parallel()
	b := startBroker(t, t.TempDir())
	produceRecords(t, b, "plain", 10, kgo.ProducerBatchCompression(kgo.NoCompression()))
	produceRecords(t, b, "zstd", 10, kgo.ProducerBatchCompression(kgo.ZstdCompression()))
	batch := makeRecords("batch", 10)
	for i, r := range batch {
		r.Timestamp = time.Unix(1_700_000_000+int64(i), 0)
	}
	c := newClient(t, b, kgo.AllowAutoTopicCreation(), kgo.DefaultProduceTopic("batch"), kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.ProducerLinger(20*time.Millisecond))
	must(t, c.ProduceSync(testContext(t), batch...).FirstErr())
	admin := kadm.NewClient(c)
	after := func(ms int64) func(context.Context, ...string) (kadm.ListedOffsets, error) {
		return func(ctx context.Context, topics ...string) (kadm.ListedOffsets, error) {
			return admin.ListOffsetsAfterMilli(ctx, ms, topics...)
		}
	}
	for _, topic := range []string{"plain", "zstd", "batch"} {
		for _, query := range []struct {
			name            string
			list            func(context.Context, ...string) (kadm.ListedOffsets, error)
			want, timestamp int64
		}{
			{"start", admin.ListStartOffsets, 0, -1},
			{"end", admin.ListEndOffsets, 10, -1},
			{"greatest time", admin.ListMaxTimestampOffsets, 9, 1_700_000_009_000},
			{"the first time", after(1_700_000_000_000), 0, 1_700_000_000_000},
			{"before all", after(1), 0, 1_700_000_000_000},
			{"a time", after(1_700_000_004_000), 4, 1_700_000_004_000},
			{"between two", after(1_700_000_004_001), 5, 1_700_000_005_000},
			{"after all", after(1_700_000_009_001), 10, -1}, // kadm maps the protocol's -1 to the end offset
		} {
			all, err := query.list(testContext(t), topic)
			must(t, err)
			got, found := all.Lookup(topic, 0)
			if !found || got.Err != nil || got.Offset != query.want || got.Timestamp != query.timestamp {
				t.Errorf("%s of %s: %+v, want offset %d of %d", query.name, topic, got, query.want, query.timestamp)
			}
		}
	}
}

// TestRealBothIPVersions connects through each loopback address. The broker must advertise the
// address that the client used.
func TestRealBothIPVersions(t *testing.T) {
	t.Parallel()
	b := startBroker(t, t.TempDir())
	for _, host := range []string{"127.0.0.1", "::1"} {
		t.Run(host, func(t *testing.T) {
			if host == "::1" && !hasIPv6() {
				t.Skip("this machine has no IPv6 loopback address")
			}
			address := host + ":" + b.port()
			if host == "::1" {
				address = "[::1]:" + b.port()
			}
			c := newClient(t, b, kgo.SeedBrokers(address), kgo.AllowAutoTopicCreation(), kgo.DefaultProduceTopic("topic"))
			must(t, c.ProduceSync(testContext(t), kgo.StringRecord(host)).FirstErr())
			brokers, err := kadm.NewClient(c).ListBrokers(testContext(t))
			if err != nil || len(brokers) != 1 || brokers[0].Host != host || fmt.Sprint(brokers[0].Port) != b.port() {
				t.Errorf("brokers %+v, %v; want %s", brokers, err, address)
			}
		})
	}
}
