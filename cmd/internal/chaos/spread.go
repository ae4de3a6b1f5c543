package chaos

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
)

// A producer writes each partition in order. So a later send can pass a delayed one only if the
// outputs of one input partition are spread over several partitions. They are not if the service
// keeps the key and hashes it like the feeder. A run with a delayed send then partitions its inputs
// by another hash, as an upstream producer with a different client would.

// spread is what is known of that.
type spread int

const (
	spreadAlready spread = iota // or unknown, because the outputs have no IDs
	spreadByRehash
	notSpread
)

// measureSpread follows a baseline, or a run whose inputs were rehashed.
func (r *seedRun) measureSpread() spread {
	switch isSpread := !r.matchesIDs() || hasSpreadOutputs(r.found); {
	case isSpread && r.isBaseline:
		return spreadAlready
	case isSpread, r.isBaseline && r.mayRehash():
		return spreadByRehash
	}
	return notSpread
}

func hasSpreadOutputs(found *snapshot) bool {
	destinations := make(map[topicPartition]topicPartition) // by input partition
	for _, e := range found.entries {
		if len(e.inputs) == 0 {
			continue
		}
		for _, o := range e.outputs {
			source := e.inputs[0].topicPartition
			if earlier, exists := destinations[source]; exists && earlier != o.topicPartition {
				return true
			}
			destinations[source] = o.topicPartition
		}
	}
	return false
}

// mayRehash reports whether the partition of a key cannot matter. It does in a join with a topic that
// the feeder does not write, and it may if the outputs are compared with those of the baseline.
func (r *seedRun) mayRehash() bool {
	for key := range r.groups.commits {
		if !slices.Contains(r.inputs, key.topic) {
			return false
		}
	}
	return !r.trustsBaseline && !slices.ContainsFunc(r.found.entries, isIrregular)
}

func (r *seedRun) rehashesInputs() bool {
	return r.pace.spread == spreadByRehash && slices.ContainsFunc(r.fixedFaults, isDelayedSend)
}

// rehashingPartitioner keeps each key in one partition, by a hash that no Kafka client uses.
func rehashingPartitioner() kgo.Partitioner {
	return kgo.StickyKeyPartitioner(kgo.KafkaHasher(func(key []byte) uint32 {
		sum := sha256.Sum256(key)
		return binary.BigEndian.Uint32(sum[:])
	}))
}
