//go:build synctests

package clustertest_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/sim/clustertest"
)

// Compressors hold channels, and clients cache compressors across tests.
func TestEachSeedMayCompress(t *testing.T) {
	clustertest.Explore(t, 3, 1, func(t *testing.T, c *clustertest.Cluster) {
		client := newClient(t, c, kgo.ConsumeTopics("orders"), kgo.ProducerBatchCompression(kgo.ZstdCompression()))
		defer client.Close()
		for range 10 {
			if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: make([]byte, 10_000)}).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
		for got := 0; got < 10; {
			got += client.PollFetches(t.Context()).NumRecords()
		}
	}, "compression.type=zstd")
}

// Two workers of a group consume, transform and produce in transactions under random faults. Each
// input has exactly one result.
func TestTransactionsCountEachInputOnce(t *testing.T) {
	clustertest.Explore(t, 3, 3, func(t *testing.T, c *clustertest.Cluster) {
		const inputs = 300
		client := newClient(t, c)
		defer client.Close()
		ctx, stop := context.WithCancel(t.Context())
		var workers sync.WaitGroup
		for n := range 2 {
			workers.Go(func() { runWorker(ctx, t, c, fmt.Sprint("worker-", n)) })
		}
		go func() {
			for i := range inputs {
				client.Produce(t.Context(), &kgo.Record{Topic: "in", Value: fmt.Append(nil, i)}, nil)
				time.Sleep(time.Second)
			}
		}()
		c.RandomFaults(inputs * time.Second)
		time.Sleep(2 * time.Minute)
		stop()
		workers.Wait()

		results := newClient(t, c, kgo.ConsumeTopics("out"), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
		defer results.Close()
		seen := map[string]int{}
		ctx, stop = context.WithTimeout(t.Context(), time.Minute)
		defer stop()
		for ctx.Err() == nil {
			results.PollFetches(ctx).EachRecord(func(r *kgo.Record) { seen[string(r.Value)]++ })
		}
		for i := range inputs {
			if n := seen[fmt.Sprint(i)]; n != 1 {
				t.Errorf("input %d has %d results", i, n)
			}
		}
	}, "num.partitions=4")
}

// runWorker copies records in transactions until it is canceled. After an error it starts over,
// like a restarted service.
func runWorker(ctx context.Context, t *testing.T, c *clustertest.Cluster, id string) {
	for ctx.Err() == nil {
		session, err := kgo.NewGroupTransactSession(
			kgo.SeedBrokers(c.Addresses()...), kgo.Dialer(c.Dial), kgo.AllowAutoTopicCreation(), kgo.TransactionalID(id),
			kgo.ConsumeTopics("in"), kgo.ConsumerGroup("workers"), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
			kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		)
		if err != nil {
			t.Error(err)
			return
		}
		for err == nil && ctx.Err() == nil {
			err = copyInTransaction(ctx, session)
		}
		session.Close()
	}
}

// copyInTransaction copies one poll's records in a transaction.
func copyInTransaction(ctx context.Context, session *kgo.GroupTransactSession) error {
	fetches := session.PollFetches(ctx)
	if fetches.NumRecords() == 0 {
		return nil
	}
	if err := session.Begin(); err != nil {
		return err
	}
	fetches.EachRecord(func(r *kgo.Record) { session.Produce(ctx, &kgo.Record{Topic: "out", Value: r.Value}, nil) })
	_, err := session.End(context.WithoutCancel(ctx), kgo.TryCommit)
	return err
}
