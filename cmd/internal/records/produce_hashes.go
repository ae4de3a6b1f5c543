package records

import (
	"hash/crc32"
	"hash/fnv"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
)

// keyHash maps a key to one of n partitions as the named clients do.
type keyHash struct {
	clients   []string // the values of --partitioner
	partition kgo.PartitionerHasher
}

// keyHashes has the default first.
var keyHashes = []keyHash{
	{[]string{"java", "kafkajs", "franz-go"}, javaPartition},
	// librdkafka sends an empty key to a random partition. Here it always goes to the first.
	{[]string{"librdkafka"}, func(key []byte, n int) int { return int(crc32.ChecksumIEEE(key) % uint32(n)) }},
	// kafka-go ignores keys by default. This is its balancer Hash.
	{[]string{"sarama", "kafka-go"}, kgo.SaramaCompatHasher(fnv1a)},
	{[]string{"kafkajs-legacy"}, kgo.KafkaHasher(legacyKafkaJSHash)},
}

func partitionerNames() (names []string) {
	for _, h := range keyHashes {
		names = append(names, h.clients...)
	}
	return names
}

// keyHashOf returns a client's hash, or the default for "".
func keyHashOf(client string) keyHash {
	return keyHashes[max(0, slices.IndexFunc(keyHashes, func(h keyHash) bool { return slices.Contains(h.clients, client) }))]
}

// murmur2Partitioner has no state for keyed records.
var murmur2Partitioner = kgo.StickyKeyPartitioner(nil).ForTopic("")

func javaPartition(key []byte, n int) int {
	return murmur2Partitioner.Partition(&kgo.Record{Key: key}, n)
}

func fnv1a(key []byte) uint32 {
	h := fnv.New32a()
	_, _ = h.Write(key)
	return h.Sum32()
}

// legacyKafkaJSHash is murmur2 as KafkaJS 1 computes it. Its products are doubles, which lose their
// low bits, and it mixes the last bytes in twice: as a block that is padded with zeros, and as the tail.
func legacyKafkaJSHash(key []byte) uint32 {
	const seed, multiplier = 0x9747b28c, 0x5bd1e995
	multiply := func(v uint32) uint32 { return uint32(int64(math.Mod(float64(int32(v))*multiplier, 1<<32))) }
	h, tail := seed^uint32(len(key)), uint32(0)
	for chunk := range slices.Chunk(key, 4) {
		var block uint32
		for i, c := range chunk {
			block |= uint32(c) << (8 * i)
		}
		k := multiply(block)
		h, tail = multiply(h)^multiply(k^k>>24), block
	}
	if len(key)%4 != 0 {
		h = multiply(h ^ tail)
	}
	h = multiply(h ^ h>>13)
	return h ^ h>>15
}
