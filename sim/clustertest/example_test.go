package clustertest_test

import (
	"context"
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/sim/clustertest"
)

// copyRecords is the service. It copies the topic "in" to the topic "out" in transactions.
func copyRecords(ctx context.Context, transactionalID string, options ...kgo.Opt) error {
	session, err := kgo.NewGroupTransactSession(append(options,
		kgo.TransactionalID(transactionalID), kgo.ConsumeTopics("in"), kgo.ConsumerGroup("copiers"),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.DefaultProduceTopic("out"), kgo.AllowAutoTopicCreation(),
	)...)
	if err != nil {
		return err
	}
	defer session.Close()
	for ctx.Err() == nil {
		fetches := session.PollFetches(ctx)
		if err := session.Begin(); err != nil {
			return err
		}
		produced := kgo.AbortingFirstErrPromise(session.Client())
		for r := range fetches.RecordsAll() {
			session.Produce(ctx, &kgo.Record{Key: r.Key, Value: r.Value}, produced.Promise())
		}
		if _, err := session.End(ctx, produced.Err() == nil); err != nil {
			return err
		}
	}
	return nil
}

// testCopiers runs two instances of the service under random faults.
func testCopiers(t *testing.T) {
	clustertest.Explore(t, 2, 3, func(t *testing.T, c *clustertest.Cluster) {
		brokers := kgo.SeedBrokers(c.Addresses()...)
		for _, name := range []string{"copier-1", "copier-2"} {
			c.Start(name, func(ctx context.Context, p *clustertest.Process) error {
				return copyRecords(ctx, p.Name(), brokers, kgo.Dialer(p.Dial))
			})
		}
		producer, err := kgo.NewClient(brokers, kgo.Dialer(c.Dial), kgo.AllowAutoTopicCreation())
		if err != nil {
			t.Fatal(err)
		}
		defer producer.Close()
		go func() {
			for n := range 180 {
				producer.Produce(t.Context(), &kgo.Record{Topic: "in", Key: fmt.Append(nil, n%7), Value: fmt.Append(nil, n)}, nil)
				time.Sleep(time.Second)
			}
		}()
		c.RandomFaults(3 * time.Minute)
		if err := producer.Flush(t.Context()); err != nil {
			t.Fatal(err)
		}

		c.AssertNoLag("copiers", "in", 5*time.Minute)
		c.AssertExactlyOnce("in", "out", clustertest.ByValue, clustertest.ByValue)
		c.AssertKeyOrder("out", func(r clustertest.Record) int {
			n, _ := strconv.Atoi(string(r.Value))
			return n
		})
	}, "num.partitions=4")
}

// An exactly-once service and its test. In your package, name the test TestCopiers and run it with
// go test -tags synctests.
func Example() {
	_ = testCopiers
}
