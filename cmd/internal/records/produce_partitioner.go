package records

import (
	"math/rand/v2"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/placement"
)

// choosesPartitions reports whether the user gives each record's partition.
func (f *ProduceFlags) choosesPartitions() bool { return f.Partition >= 0 || f.keepPartitions }

func (f *ProduceFlags) checkPartitioner(flags *pflag.FlagSet) error {
	switch {
	case !flags.Changed("partitioner"):
		return nil
	case f.choosesPartitions():
		return cli.Usagef("--partitioner cannot be used with --partition or --keep-partitions")
	}
	return cli.OneOf("partitioner", f.partitioner, placement.Partitioners()...)
}

func (f *ProduceFlags) newPartitioner() kgo.Partitioner {
	if f.choosesPartitions() {
		return kgo.ManualPartitioner()
	}
	return roundRobinPartitioner{kgo.StickyKeyPartitioner(f.placement.Partition)}
}

// roundRobinPartitioner partitions keyed records with byKey, and sends each batch of
// keyless records to the next partition. Slow input makes batches of one record.
type roundRobinPartitioner struct{ byKey kgo.Partitioner }

// ForTopic starts at a random partition, because a script may run the command once per record.
func (p roundRobinPartitioner) ForTopic(topic string) kgo.TopicPartitioner {
	return &roundRobinTopicPartitioner{TopicPartitioner: p.byKey.ForTopic(topic), next: rand.IntN(1 << 30)}
}

type roundRobinTopicPartitioner struct {
	kgo.TopicPartitioner
	next           int
	lastWasKeyless bool
}

// Partition picks one of n partitions.
func (t *roundRobinTopicPartitioner) Partition(r *kgo.Record, n int) int {
	if t.lastWasKeyless = r.Key == nil; !t.lastWasKeyless {
		return t.TopicPartitioner.Partition(r, n)
	}
	return t.next % n
}

// OnNewBatch advances to the next partition. franz-go calls it when a record would start a batch,
// and then calls Partition again.
func (t *roundRobinTopicPartitioner) OnNewBatch() {
	if t.lastWasKeyless {
		t.next++
	}
}
