// Command client is the franz-go producer and consumer of ../measure.py.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	servers, topic, group := kgo.SeedBrokers(strings.Split(os.Args[1], ",")...), os.Args[2], os.Args[3]
	producer, err := kgo.NewClient(servers, kgo.DefaultProduceTopic(topic))
	if err != nil {
		log.Fatal(err)
	}
	consumer, err := kgo.NewClient(servers, kgo.ConsumeTopics(topic), kgo.ConsumerGroup(group))
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	go func() {
		for {
			consumer.PollFetches(ctx).EachRecord(func(r *kgo.Record) { fmt.Printf("read %s\n", r.Value) })
		}
	}()
	for n := 0; ; n++ {
		producer.Produce(ctx, kgo.StringRecord(strconv.Itoa(n)), func(r *kgo.Record, err error) {
			if err == nil {
				fmt.Printf("wrote %s\n", r.Value)
			}
		})
		time.Sleep(200 * time.Millisecond)
	}
}
