//go:build workspace

// Package realtime runs the consumer groups that cannot run in virtual time under clustertest's
// faults. It needs a workspace with this module and the module barnabas.
package realtime

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/sim/clustertest"
)

// A service calls ship for each order, and commits the order afterward.
type service func(ctx context.Context, brokers []string, ship func(order []byte) error) error

func runKafkaGo(ctx context.Context, brokers []string, ship func([]byte) error) error {
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers: brokers, GroupID: "shop", Topic: "orders", MaxWait: 500 * time.Millisecond, JoinGroupBackoff: 500 * time.Millisecond,
	})
	defer reader.Close()
	for {
		order, err := reader.FetchMessage(ctx)
		if err == nil {
			err = ship(order.Key)
		}
		if err == nil {
			err = reader.CommitMessages(ctx, order)
		}
		if err != nil {
			return err
		}
	}
}

func runSarama(ctx context.Context, brokers []string, ship func([]byte) error) error {
	config := sarama.NewConfig()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	group, err := sarama.NewConsumerGroup(brokers, "shop", config)
	if err != nil {
		return err
	}
	defer group.Close()
	for err == nil && ctx.Err() == nil {
		err = group.Consume(ctx, []string{"orders"}, saramaHandler(ship))
	}
	return err
}

type saramaHandler func([]byte) error

func (saramaHandler) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (saramaHandler) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (ship saramaHandler) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for order := range claim.Messages() {
		if err := ship(order.Key); err != nil {
			return err
		}
		session.MarkMessage(order, "")
	}
	return nil
}

func TestEveryOrderIsShipped(t *testing.T) {
	for name, run := range map[string]service{"sarama": runSarama, "kafka-go": runKafkaGo} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			clustertest.ExploreRealTime(t, 1, 3, func(t *testing.T, c *clustertest.Cluster) { testService(t, c, run) })
		})
	}
}

// testService ships through a real connection, as to a database, which would stop virtual time.
func testService(t *testing.T, c *clustertest.Cluster, run service) {
	var shipped sync.Map
	warehouse := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { shipped.Store(r.URL.Path, true) }))
	t.Cleanup(warehouse.Close)
	c.CreateTopic("orders", 4)
	for _, name := range []string{"shop-1", "shop-2"} {
		c.Start(name, func(ctx context.Context, p *clustertest.Process) error {
			return run(ctx, p.Addresses(), func(order []byte) error {
				response, err := http.Get(fmt.Sprintf("%s/%s", warehouse.URL, order))
				if err != nil {
					return err
				}
				_, _ = io.Copy(io.Discard, response.Body)
				return response.Body.Close()
			})
		})
	}
	customers, err := kgo.NewClient(kgo.SeedBrokers(c.Addresses()...), kgo.MetadataMinAge(100*time.Millisecond), kgo.AlwaysRetryEOF())
	if err != nil {
		t.Fatal(err)
	}
	defer customers.Close()
	const orders = 200
	var placed sync.WaitGroup
	placed.Go(func() {
		pace := time.NewTicker(50 * time.Millisecond)
		defer pace.Stop()
		for id := range orders {
			customers.Produce(t.Context(), &kgo.Record{Topic: "orders", Key: fmt.Append(nil, id)}, nil)
			<-pace.C
		}
	})
	c.RandomFaults(12 * time.Second)
	placed.Wait()
	if err := customers.Flush(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.AssertNoLag("shop", "orders", 3*time.Minute)
	for id := range orders {
		if _, found := shipped.Load(fmt.Sprint("/", id)); !found {
			t.Errorf("order %d was not shipped", id)
		}
	}
	if t.Log(c.Faults()); len(c.Faults()) == 0 {
		t.Error("no fault took effect")
	}
}
