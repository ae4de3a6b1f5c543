package client

import (
	"hash/crc32"
	"hash/fnv"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
)

// murmur2Partitioner has no state for keyed records.
var murmur2Partitioner = kgo.StickyKeyPartitioner(nil).ForTopic("")

// JavaPartition maps a key to one of n partitions as Java's producer, franz-go and KafkaJS 2 do.
func JavaPartition(key []byte, n int) int {
	return murmur2Partitioner.Partition(&kgo.Record{Key: key}, n)
}

// LibrdkafkaPartition maps a key as librdkafka does, except that an empty key has a fixed partition
// instead of a random one.
func LibrdkafkaPartition(key []byte, n int) int { return int(crc32.ChecksumIEEE(key) % uint32(n)) }

// SaramaPartition maps a key as Sarama and kafka-go's Hash balancer do. By default, kafka-go ignores keys.
func SaramaPartition(key []byte, n int) int {
	h := fnv.New32a()
	_, _ = h.Write(key)
	p := int(int32(h.Sum32())) % n
	return max(p, -p)
}

// LegacyKafkaJSPartition maps a key as KafkaJS 1 and its LegacyPartitioner do.
func LegacyKafkaJSPartition(key []byte, n int) int {
	return int(legacyKafkaJSHash(key)&math.MaxInt32) % n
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
