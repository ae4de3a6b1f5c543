package group

import "encoding/binary"

// metadataHash returns a number that changes when topics that members read come, go, or get partitions. It is 0 when there are none. Kafka computes
// another one, so a group that changes hands starts one epoch more, in which everybody keeps their partitions.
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
		// The count comes last, so it changes h by a small multiple of the prime. Such changes of two topics would often cancel out in the
		// sum. So all bits are mixed first, as SplitMix64 does it.
		h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
		h = (h ^ h>>27) * 0x94d049bb133111eb
		sum += h ^ h>>31
	})
	return int64(sum)
}
