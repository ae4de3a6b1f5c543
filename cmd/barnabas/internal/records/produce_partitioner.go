package main

import (
	"math/rand/v2"

	"github.com/twmb/franz-go/pkg/kgo"
)

// inTurn sends records with a key where Kafka's own producers send them, and each batch of others to the next partition. Lines that come
// slowly are batches of one record.
type inTurn struct{ byKey kgo.Partitioner }

// ForTopic begins anywhere: a script may run the command once for each line.
func (p inTurn) ForTopic(topic string) kgo.TopicPartitioner {
	return &turn{TopicPartitioner: p.byKey.ForTopic(topic), next: rand.IntN(1 << 30)}
}

type turn struct {
	kgo.TopicPartitioner
	next    int
	keyless bool // the last record
}

// Partition picks one of n partitions.
func (t *turn) Partition(r *kgo.Record, n int) int {
	if t.keyless = r.Key == nil; !t.keyless {
		return t.TopicPartitioner.Partition(r, n)
	}
	return t.next % n
}

// OnNewBatch hears that the record would begin a batch. The client then asks for its partition once more.
func (t *turn) OnNewBatch() {
	if t.keyless {
		t.next++
	}
}
