// Billing writes an invoice for each order. It has a common bug, for barnabas chaos to find.
package main

import (
	"context"
	"log"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	ctx := context.Background()
	client, err := kgo.NewClient(
		kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")...),
		kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit(), kgo.AlwaysRetryEOF(),
	)
	exitOnError(err)
	for {
		for order := range client.PollFetches(ctx).RecordsAll() {
			invoice := &kgo.Record{Topic: "invoices", Key: order.Key, Value: order.Value}
			client.Produce(ctx, invoice, func(_ *kgo.Record, err error) { exitOnError(err) })
		}
		// FIX: exitOnError(client.Flush(ctx))
		exitOnError(client.CommitUncommittedOffsets(ctx))
	}
}

func exitOnError(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
