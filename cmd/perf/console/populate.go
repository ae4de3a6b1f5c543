// Command console fills the cluster at HOST:PORT for the measurement of the web console (see run):
// 100 topics of 100 partitions with two records each, and 1,000 groups. Each group has one member
// that is assigned a whole topic, and lags on all its partitions. The members send no heartbeats,
// so the broker needs a long session timeout.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const topics, partitions, groups = 100, 100, 1000

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: populate HOST:PORT")
	}
	if err := populate(os.Args[1]); err != nil {
		log.Fatal(err)
	}
}

func topicName(i int) string { return fmt.Sprintf("topic-%03d", i%topics) }

func populate(address string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	c, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		return err
	}
	defer c.Close()
	var records []*kgo.Record
	for i := range topics {
		if _, err := kadm.NewClient(c).CreateTopic(ctx, partitions, -1, nil, topicName(i)); err != nil {
			return err
		}
		for n := range int32(2 * partitions) {
			records = append(records, &kgo.Record{Topic: topicName(i), Partition: n / 2, Value: make([]byte, 100)})
		}
	}
	if err := c.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return err
	}
	for i := range groups {
		if err := addGroup(ctx, c, fmt.Sprintf("group-%03d", i), topicName(i)); err != nil {
			return err
		}
	}
	return nil
}

func addGroup(ctx context.Context, c *kgo.Client, group, topic string) error {
	var offsets kadm.Offsets
	for n := range int32(partitions) {
		offsets.AddOffset(topic, n, 1, -1)
	}
	if err := kadm.NewClient(c).CommitAllOffsets(ctx, group, offsets); err != nil {
		return err
	}
	join := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	join.Group, join.MemberID, join.RebalanceTimeoutMillis = group, "member", 60000
	join.SubscribedTopicNames, join.Topics = []string{topic}, []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	response, err := join.RequestWith(ctx, c)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.ErrorCode)
}
