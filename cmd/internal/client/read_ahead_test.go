package client

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/net/brokertest"
)

// traffic counts the responses of a client.
type traffic struct{ fetches, metadataBytes atomic.Int64 }

func (c *traffic) OnBrokerRead(_ kgo.BrokerMetadata, key int16, bytes int, _, _ time.Duration, _ error) {
	switch kmsg.Key(key) {
	case kmsg.Fetch:
		c.fetches.Add(1)
	case kmsg.Metadata:
		c.metadataBytes.Add(int64(bytes))
	}
}

// openWithTopic returns a session of a new broker with the topic "wide".
func openWithTopic(t *testing.T, partitions int32) (*Session, *traffic) {
	counts := new(traffic)
	c, err := kgo.NewClient(kgo.SeedBrokers(brokertest.Start(t).Address()), kgo.WithHooks(counts),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	s := &Session{Ctx: t.Context()}
	s.setClient(c)
	if _, err := s.Admin.CreateTopic(s.Ctx, partitions, 1, nil, "wide"); err != nil {
		t.Fatal(err)
	}
	return s, counts
}

func TestLastRecordsOfManyPartitionsShareFetches(t *testing.T) {
	const partitions = 150
	s, counts := openWithTopic(t, partitions)
	var records []*kgo.Record
	for n := range int32(partitions) {
		for i := range n % 5 {
			r := &kgo.Record{Topic: "wide", Partition: n}
			if n%10 == 4 && n < 60 && i == 3 { // only two of these fit in a response
				r.Value = make([]byte, 400_000)
			}
			records = append(records, r)
		}
	}
	if err := s.ProduceSync(s.Ctx, records...).FirstErr(); err != nil {
		t.Fatal(err)
	}
	w := Selection{Topics: []string{"wide"}, From: Position{BeforeEnd, 2}, Until: &Position{BeforeEnd, 1}, ReadCommitted: true}
	ranges, _, err := w.Resolve(s, t.Logf)
	if err != nil {
		t.Fatal(err)
	}
	for n := range int32(partitions) {
		end := int64(n % 5)
		if got, want := ranges["wide"][n], (OffsetRange{max(end-2, 0), max(end-1, 0)}); got != want {
			t.Errorf("partition %d: got %v, want %v", n, got, want)
		}
	}
	if got := counts.fetches.Load(); got > 12 {
		t.Errorf("fetches: got %d, want at most 12", got)
	}
}

func TestListBrokersDescribesNoTopics(t *testing.T) {
	s, counts := openWithTopic(t, 100)
	brokers, err := s.Admin.ListBrokers(s.Ctx)
	if err != nil || len(brokers) != 1 || brokers[0].Host != "127.0.0.1" {
		t.Fatalf("got %v and error %v, want one broker", brokers, err)
	}
	if got := counts.metadataBytes.Load(); got > 1000 {
		t.Errorf("metadata bytes: got %d, want at most 1000", got)
	}
}
