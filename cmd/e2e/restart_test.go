//go:build e2e

package e2e

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/fuzz/harness"
)

// TestRealRestart stops and kills a broker, and checks that all state survives: records, topic IDs
// and configs, the cluster ID, idempotent producers' last batches, and the allocation of producer
// IDs.
func TestRealRestart(t *testing.T) {
	// Not parallel: it measures startup time.
	dir := t.TempDir()
	b := startBroker(t, dir)
	sent := produceRecords(t, b, "records", 50)
	limit := "1000"
	admin := kadm.NewClient(newClient(t, b))
	small, err := admin.CreateTopic(testContext(t), 2, 1, map[string]*string{"max.message.bytes": &limit}, "small")
	must(t, err)
	if _, err := admin.CreateTopic(testContext(t), 1, 1, nil, "gone"); err != nil {
		t.Fatal(err)
	}
	if _, err := admin.DeleteTopics(testContext(t), "gone"); err != nil {
		t.Fatal(err)
	}
	cluster := clusterID(t, b)
	r := dialRaw(t, b)
	id := r.ensureTopic("idempotent").TopicID
	from := harness.Producer{ID: initProducer(r)}
	if at := produceOnce(t, r, id, from); at != 0 {
		t.Fatalf("the first batch is at %d", at)
	}
	given := map[int64]bool{from.ID: true}

	for round, end := range []func(testing.TB){b.stop, nil, nil} {
		if end == nil {
			b.Kill()
		} else {
			end(t)
		}
		b = startBroker(t, dir)
		t.Logf("ready in %v after round %d", b.startupTime, round)
		if b.startupTime > 5*time.Second {
			t.Errorf("ready after %v", b.startupTime)
		}
		requireSameRecords(t, sent, consumeRecords(t, b, "records", kgo.NewOffset().AtStart(), len(sent)))
		checkProduceOffset(t, b, "records", int64(len(sent)))
		sent = append(sent, &kgo.Record{Value: []byte("value")})

		listed, err := kadm.NewClient(newClient(t, b)).ListTopics(testContext(t))
		if err != nil || len(listed) != 3 || listed["small"].ID != small.ID || len(listed["small"].Partitions) != 2 {
			t.Errorf("topics %+v, %v", listed, err)
		}
		checkMessageTooLarge(t, b, "small")
		if got := clusterID(t, b); got != cluster {
			t.Errorf("cluster %s, was %s", got, cluster)
		}

		r := dialRaw(t, b)
		if at := produceOnce(t, r, id, from); at != int64(round) {
			t.Errorf("the last batch, sent again, is at %d, was at %d", at, round)
		}
		from.Sequence++
		if at := produceOnce(t, r, id, from); at != int64(round)+1 {
			t.Errorf("the next batch is at %d, want %d", at, round+1)
		}
		fresh := initProducer(r)
		if given[fresh] {
			t.Errorf("producer id %d was allocated twice", fresh)
		}
		given[fresh] = true
	}
}

func clusterID(t *testing.T, b *broker) string {
	t.Helper()
	metadata, err := kadm.NewClient(newClient(t, b)).BrokerMetadata(testContext(t))
	if err != nil || metadata.Cluster == "" {
		t.Fatalf("%+v, %v", metadata, err)
	}
	return metadata.Cluster
}

func initProducer(r *rawConn) int64 {
	r.t.Helper()
	return r.roundTrip(5, kmsg.NewPtrInitProducerIDRequest()).(*kmsg.InitProducerIDResponse).ProducerID
}

// produceOnce sends one batch of one record and returns its offset.
func produceOnce(t *testing.T, r *rawConn, topic [16]byte, from harness.Producer) int64 {
	t.Helper()
	response := r.roundTrip(13, produceRequest("", topic, encodeBatch(from, "value"))).(*kmsg.ProduceResponse)
	partition := response.Topics[0].Partitions[0]
	if partition.ErrorCode != 0 {
		t.Fatalf("%+v", partition)
	}
	return partition.BaseOffset
}
