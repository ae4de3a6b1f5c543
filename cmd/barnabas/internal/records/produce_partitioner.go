package records

import (
	"math/rand/v2"

	"github.com/twmb/franz-go/pkg/kgo"
)

// roundRobinPartitioner sends records with a key where Kafka's own producers send them, and each batch of others to the next partition. Lines that come
// slowly are batches of one record.
type roundRobinPartitioner struct{ byKey kgo.Partitioner }

// ForTopic begins anywhere: a script may run the command once for each line.
func (p roundRobinPartitioner) ForTopic(topic string) kgo.TopicPartitioner {
	return &roundRobinTopicPartitioner{TopicPartitioner: p.byKey.ForTopic(topic), next: rand.IntN(1 << 30)}
}

type roundRobinTopicPartitioner struct {
	kgo.TopicPartitioner
	next           int
	lastWasKeyless bool // the last record
}

// Partition picks one of n partitions.
func (t *roundRobinTopicPartitioner) Partition(r *kgo.Record, n int) int {
	if t.lastWasKeyless = r.Key == nil; !t.lastWasKeyless {
		return t.TopicPartitioner.Partition(r, n)
	}
	return t.next % n
}

// OnNewBatch hears that the record would begin a batch. The client then asks for its partition once more.
func (t *roundRobinTopicPartitioner) OnNewBatch() {
	if t.lastWasKeyless {
		t.next++
	}
}
