package group

import "encoding/binary"

// metadataHash returns a hash that changes when subscribed topics are created, deleted or gain
// partitions, or 0 if there are none. Kafka uses a different hash, so a group that migrates gets
// one extra epoch, in which every member keeps its partitions.
func metadataHash(topics Topics, allTopics func(f func(name string))) int64 {
	var sum uint64
	allTopics(func(name string) {
		id, partitions := topics.Topic(name)
		if partitions == 0 {
			return
		}
		const fnvOffset, fnvPrime = 14695981039346656037, 1099511628211 // FNV-1a
		h := uint64(fnvOffset)
		for _, b := range binary.BigEndian.AppendUint32(id[:], uint32(partitions)) {
			h = (h ^ uint64(b)) * fnvPrime
		}
		// The count is hashed last, so it changes h by a small multiple of the prime, and the
		// changes of two topics would often cancel out in the sum. The SplitMix64 finalizer mixes
		// the bits first.
		h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
		h = (h ^ h>>27) * 0x94d049bb133111eb
		sum += h ^ h>>31
	})
	return int64(sum)
}
