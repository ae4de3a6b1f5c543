package demo

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/batches"
	"barnabas/cmd/internal/client"
	"barnabas/net/registry/serde"
)

const (
	topic      = "orders"
	partitions = 6
	group      = "billing"

	initialOrders  = 2000 // enough for a first checkpoint
	ordersPerTick  = 10
	tick           = 200 * time.Millisecond
	verifyInterval = time.Second
	// requestTimeout is short, so that the clients soon give up on a paused or isolated broker.
	requestTimeout = 3 * time.Second
)

// newOrder returns the record of an order, whose content depends only on its number.
func newOrder(number int64) *kgo.Record {
	items := []string{"teapot", "kettle", "cup", "saucer", "strainer", "tray", "spoon"}
	customer := fmt.Sprint("customer-", number*37%101)
	return &kgo.Record{
		Topic: topic, Key: []byte(customer),
		Value: fmt.Appendf(nil, `{"order":%d,"customer":%q,"item":{"name":%q,"quantity":%d}}`,
			number, customer, items[number%int64(len(items))], 1+number%4),
		Headers: []kgo.RecordHeader{{Key: "source", Value: []byte([]string{"web", "app", "store"}[number%3])}},
	}
}

// parseOrder returns the number of an order, unless its key or value differs from what was produced.
func parseOrder(key, value []byte) (number int64, isIntact bool) {
	if _, err := fmt.Sscanf(string(value), `{"order":%d,`, &number); err != nil || number < 0 {
		return 0, false
	}
	want := newOrder(number)
	return number, bytes.Equal(key, want.Key) && bytes.Equal(value, want.Value)
}

// createTopic runs when all brokers are ready, so that each of them leads some partitions.
func createTopic(ctx context.Context, cluster *client.ClusterFlags, topic string, partitions int32) error {
	admin, err := cluster.NewClient()
	if err != nil {
		return err
	}
	defer admin.Close()
	created, err := client.NewAdmin(admin).CreateTopic(ctx, partitions, brokers, nil, topic)
	if err != nil {
		return client.TopicError(topic, err, created.ErrMessage)
	}
	return nil
}

// connect returns a client that retries through faults, and is closed when ctx is canceled.
func connect(ctx context.Context, cluster *client.ClusterFlags, id string, options ...kgo.Opt) (*kgo.Client, error) {
	connection, err := cluster.NewClient(append(slices.Clip(options), kgo.ClientID(id), kgo.WithContext(ctx),
		kgo.RequestTimeoutOverhead(requestTimeout), kgo.MetadataMaxAge(requestTimeout), kgo.DisableClientMetrics(),
		kgo.UnknownTopicRetries(-1), kgo.RetryBackoffFn(func(int) time.Duration { return tick }))...)
	if err == nil {
		context.AfterFunc(ctx, connection.Close) // leaving the group may wait for a dead broker
	}
	return connection, err
}

// startTraffic runs the producers, the group and the verifier until ctx is canceled.
func startTraffic(ctx context.Context, cluster *client.ClusterFlags, schemas *serde.Client, l *ledger) (*sync.WaitGroup, error) {
	if err := createTopic(ctx, cluster, topic, partitions); err != nil {
		return nil, err
	}
	if err := createTopic(ctx, cluster, paymentsTopic, brokers); err != nil {
		return nil, err
	}
	cashier, err := newCashier(ctx, cluster, schemas)
	if err != nil {
		return nil, err
	}
	consumer := []kgo.Opt{
		kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.AutoCommitInterval(time.Second), kgo.FetchMaxWait(time.Second),
	}
	var running sync.WaitGroup
	for _, c := range []struct {
		id      string
		run     func(context.Context, *kgo.Client, *ledger)
		options []kgo.Opt
	}{
		{"shop", produce, []kgo.Opt{
			kgo.ProduceRequestTimeout(requestTimeout), kgo.ProducerBatchCompression(kgo.NoCompression()),
			kgo.MaxBufferedRecords(ledgerOrders / 10), kgo.ProducerBatchMaxBytes(4 << 10), // small batches to corrupt
		}},
		{"billing-1", consume, consumer},
		{"billing-2", consume, consumer},
		{"verifier", verify, nil},
	} {
		connection, err := connect(ctx, cluster, c.id, c.options...)
		if err != nil {
			return nil, err
		}
		running.Go(func() { c.run(ctx, connection, l) })
	}
	running.Go(func() { cashier.run(ctx) })
	return &running, nil
}

// produce blocks while the client's buffer is full, so no order leaves the ledger unacknowledged.
func produce(ctx context.Context, producer *kgo.Client, l *ledger) {
	for n := initialOrders; ; n = ordersPerTick {
		for range n {
			number := l.add()
			producer.Produce(ctx, newOrder(number), func(r *kgo.Record, err error) {
				l.complete(placement{number, r.Partition, r.Offset}, err == nil)
			})
		}
		if !sleep(ctx, tick) {
			return
		}
	}
}

func consume(ctx context.Context, consumer *kgo.Client, l *ledger) {
	for ctx.Err() == nil {
		consumer.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
			if number, isIntact := parseOrder(r.Key, r.Value); isIntact {
				l.consume(number)
			}
		})
	}
}

// verify reads the partitions again and again, because a record can be lost after it was consumed.
func verify(ctx context.Context, reader *kgo.Client, l *ledger) {
	var running sync.WaitGroup
	for partition := range int32(partitions) {
		running.Go(func() {
			for pause := tick; sleep(ctx, pause); {
				began := time.Now()
				attempt, cancel := context.WithTimeout(ctx, requestTimeout)
				verifyPartition(&client.Session{Client: reader, Admin: client.NewAdmin(reader), Ctx: attempt}, partition, l)
				cancel()
				pause = verifyInterval + min(10*time.Since(began), requestTimeout)
			}
		})
	}
	running.Wait()
}

// verifyPartition compares a partition with the ledger. An unavailable partition proves nothing.
func verifyPartition(s *client.Session, partition int32, l *ledger) {
	expected := l.expected(partition) // first, so that the read includes all of them
	if len(expected) == 0 {
		return
	}
	// These fail if any partition is unavailable, so only this partition's results count.
	starts, _ := s.Admin.ListStartOffsets(s.Ctx, topic)
	ends, _ := s.Admin.ListCommittedOffsets(s.Ctx, topic)
	start, hasStart := starts.Lookup(topic, partition)
	end, hasEnd := ends.Lookup(topic, partition)
	if !hasStart || !hasEnd || start.Err != nil || end.Err != nil {
		return
	}
	first := end.Offset
	for _, p := range expected {
		first = min(first, p.offset)
	}
	found := make(map[int64]int64, len(expected))
	var key []byte
	in := client.OffsetRange{Start: max(first, start.Offset), End: end.Offset}
	err := s.ScanCommitted(topic, partition, in, func(r *batches.Record) {
		const maxFieldBytes = 1 << 10
		field, _ := r.Field(maxFieldBytes)
		key = append(key[:0], field...)
		value, _ := r.Field(maxFieldBytes)
		if number, isIntact := parseOrder(key, value); isIntact {
			found[r.Offset] = number
		}
	})
	if err == nil {
		l.compare(expected, found, end.Offset)
	}
}

// sleep reports whether ctx is still active after the duration.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}
