package placement

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/client"
)

// keyHash maps a key to one of n partitions as the named clients do.
type keyHash struct {
	clients   []string // the values of --partitioner
	partition kgo.PartitionerHasher
}

// keyHashes has the default first.
var keyHashes = []keyHash{
	{[]string{"java", "kafkajs", "franz-go"}, client.JavaPartition},
	{[]string{"librdkafka"}, client.LibrdkafkaPartition},
	{[]string{"sarama", "kafka-go"}, client.SaramaPartition},
	{[]string{"kafkajs-legacy"}, client.LegacyKafkaJSPartition},
}

// Partitioners returns the names of the clients whose hashes are known.
func Partitioners() (names []string) {
	for _, h := range keyHashes {
		names = append(names, h.clients...)
	}
	return names
}

// keyHashOf returns a client's hash, or the default for "".
func keyHashOf(name string) keyHash {
	return keyHashes[max(0, slices.IndexFunc(keyHashes, func(h keyHash) bool { return slices.Contains(h.clients, name) }))]
}

// HashOf returns the hash of one of Partitioners, and the first name of the clients that share it.
func HashOf(client string) (name string, partition kgo.PartitionerHasher) {
	h := keyHashOf(client)
	return h.clients[0], h.partition
}
