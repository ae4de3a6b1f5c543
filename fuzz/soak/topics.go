//go:build unix

package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// createTopic creates a topic with a replica on every broker.
func (c *cluster) createTopic(ctx context.Context, topic string) error {
	_, err := kadm.NewClient(c.admin).CreateTopic(ctx, partitions, int16(len(c.brokers)), c.topicConfigs, topic)
	if err != nil && !errors.Is(err, kerr.TopicAlreadyExists) { // the client may have retried
		return fmt.Errorf("creating topic %s: %w", topic, err)
	}
	return c.awaitFullISR(ctx, topic)
}

func (c *cluster) deleteTopic(ctx context.Context, topic string) error {
	_, err := kadm.NewClient(c.admin).DeleteTopic(ctx, topic)
	if err != nil && !errors.Is(err, kerr.UnknownTopicOrPartition) { // the client may have retried
		return fmt.Errorf("deleting topic %s: %w", topic, err)
	}
	return nil
}

func (c *cluster) awaitFullISR(ctx context.Context, topic string) error {
	return poll(ctx, recoveryLimit, "without a fault", func() error { return c.checkISR(ctx, topic) })
}

// checkISR asks every broker, because one that has just returned may have stale metadata.
func (c *cluster) checkISR(ctx context.Context, topic string) error {
	for i, b := range c.brokers {
		metadata, err := c.metadata(ctx, i)
		if err == nil {
			err = checkFullISR(metadata, topic, len(c.brokers))
		}
		if err != nil {
			return fmt.Errorf("metadata of broker %d: %w", b.ID, err)
		}
	}
	return nil
}

// metadata returns all topics as the broker with the given index knows them.
func (c *cluster) metadata(ctx context.Context, index int) (*kmsg.MetadataResponse, error) {
	return kmsg.NewPtrMetadataRequest().RequestWith(ctx, c.admin.SeedBrokers()[index])
}

// checkFullISR checks that topic exists, and that every partition of every topic, including the
// internal ones, has a leader and all its replicas in the ISR.
func checkFullISR(metadata *kmsg.MetadataResponse, topic string, brokers int) error {
	found := false
	for _, t := range metadata.Topics {
		found = found || *t.Topic == topic && len(t.Partitions) == partitions
		for _, p := range t.Partitions {
			if p.Leader < 0 || len(p.ISR) < brokers {
				return fmt.Errorf("%s-%d has leader %d and ISR %v, want %d in sync",
					*t.Topic, p.Partition, p.Leader, p.ISR, brokers)
			}
		}
	}
	if !found {
		return fmt.Errorf("topic %s does not exist", topic)
	}
	return nil
}

// describe returns each broker's view of the topic, for the report of a failure.
func (c *cluster) describe(topic string) string {
	var s strings.Builder
	for i, b := range c.brokers {
		ctx, cancel := context.WithTimeout(context.Background(), 500*time.Millisecond)
		metadata, err := c.metadata(ctx, i)
		cancel()
		fmt.Fprintf(&s, "\n  broker %d:", b.ID)
		if err != nil {
			fmt.Fprint(&s, " ", err)
			continue
		}
		for _, t := range metadata.Topics {
			if *t.Topic == topic {
				for _, p := range t.Partitions {
					fmt.Fprintf(&s, " %d: leader %d, ISR %v;", p.Partition, p.Leader, p.ISR)
				}
			}
		}
	}
	return s.String()
}
