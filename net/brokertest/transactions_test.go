package brokertest_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/net/brokertest"
)

func TestATransactionCountsAsAWhole(t *testing.T) {
	broker := brokertest.Start(t)
	ctx, cancel := context.WithTimeout(context.Background(), 60*time.Second)
	defer cancel()
	producer, err := kgo.NewClient(
		kgo.SeedBrokers(broker.Address()), kgo.TransactionalID("shop"), kgo.AllowAutoTopicCreation(), kgo.DefaultProduceTopic("orders"),
	)
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	for i, how := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit, kgo.TryAbort, kgo.TryCommit} {
		if err := producer.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		for k := range 3 {
			if err := producer.ProduceSync(ctx, kgo.StringRecord(fmt.Sprint(i, k))).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
		if err := producer.EndTransaction(ctx, how); err != nil {
			t.Fatal(err)
		}
	}
	consumer, err := kgo.NewClient(
		kgo.SeedBrokers(broker.Address()), kgo.ConsumeTopics("orders"), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
	)
	if err != nil {
		t.Fatal(err)
	}
	defer consumer.Close()
	var got []string
	for len(got) < 6 {
		fetched := consumer.PollFetches(ctx)
		if err := fetched.Err(); err != nil {
			t.Fatal(err)
		}
		fetched.EachRecord(func(r *kgo.Record) { got = append(got, string(r.Value)) })
	}
	if text := fmt.Sprint(got); text != "[1 0 1 1 1 2 3 0 3 1 3 2]" && text != "[10 11 12 30 31 32]" {
		t.Errorf("committed records: %s", text)
	}
}

// In a consume-transform-produce loop, the consumed offsets and the produced records are committed
// atomically.
func TestAChainOfWorkCountsEachInputOnce(t *testing.T) {
	broker := brokertest.Start(t)
	ctx, cancel := context.WithTimeout(context.Background(), 60*time.Second)
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.Address()), kgo.AllowAutoTopicCreation())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	for i := range 20 {
		if err := client.ProduceSync(ctx, &kgo.Record{Topic: "in", Value: []byte(fmt.Sprint(i))}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	done := 0
	for round := 0; done < 20; round++ { // each session acts as a new process that fences the previous one
		session, err := kgo.NewGroupTransactSession(
			kgo.SeedBrokers(broker.Address()), kgo.TransactionalID("worker"), kgo.AllowAutoTopicCreation(), kgo.ConsumeTopics("in"),
			kgo.ConsumerGroup("workers"), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
			kgo.FetchMaxBytes(1),
		)
		if err != nil {
			t.Fatal(err)
		}
		for range 4 {
			fetched := session.PollRecords(ctx, 3)
			if err := fetched.Err(); err != nil {
				t.Fatal(err)
			}
			if err := session.Begin(); err != nil {
				t.Fatal(err)
			}
			n := 0
			fetched.EachRecord(func(r *kgo.Record) {
				session.Produce(ctx, &kgo.Record{Topic: "out", Value: r.Value}, nil)
				n++
			})
			committed, err := session.End(ctx, kgo.TransactionEndTry(round%2 == 1 || n%2 == 1))
			if err != nil {
				t.Fatal(err)
			}
			if committed {
				done += n
			}
			if done >= 20 {
				break
			}
		}
		session.Close()
	}
	consumer, err := kgo.NewClient(kgo.SeedBrokers(broker.Address()), kgo.ConsumeTopics("out"), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	if err != nil {
		t.Fatal(err)
	}
	defer consumer.Close()
	seen := map[string]int{}
	for total := 0; total < 20; {
		fetched := consumer.PollFetches(ctx)
		if err := fetched.Err(); err != nil {
			t.Fatal(err)
		}
		fetched.EachRecord(func(r *kgo.Record) { seen[string(r.Value)]++; total++ })
	}
	for i := range 20 {
		if n := seen[fmt.Sprint(i)]; n != 1 {
			t.Errorf("input %d has %d outputs", i, n)
		}
	}
}
