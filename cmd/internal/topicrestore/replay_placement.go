package topicrestore

import (
	"context"
	"slices"
	"strings"

	keyplacement "barnabas/cmd/internal/placement"
)

// keepPartition is the partitioner that keeps each record's partition number, modulo the target's count.
const keepPartition = "source"

// The sample of a topic's keys is the last sampleOffsets of up to samplePartitions that have records.
const (
	sampleOffsets    = 50
	samplePartitions = 32
)

// keyHash is how one family of clients places a key.
type keyHash struct {
	name        string
	partitionOf func(key []byte, partitions int) int
}

func keyHashOf(client string) keyHash {
	name, partitionOf := keyplacement.HashOf(client)
	return keyHash{name, partitionOf}
}

// keyHashes are those that a topic's keys are compared with: the defaults of current clients.
var keyHashes = []keyHash{keyHashOf("java"), keyHashOf("librdkafka"), keyHashOf("sarama")}

func partitionerNames() []string { return append(keyplacement.Partitioners(), keepPartition) }

// placement chooses the partition of the target for each record, the same in every run.
type placement struct {
	partitions int
	keeps      bool      // see keepPartition; it always applies to records without a key
	hashes     []keyHash // those that the target's producers may use
}

func newPlacement(partitions int, partitioner string) placement {
	if partitioner == keepPartition {
		return placement{partitions: partitions, keeps: true}
	}
	return placement{partitions: partitions, hashes: []keyHash{keyHashOf(partitioner)}}
}

// name returns a partitioner that places all records as partitionOf does, unless that fails for one.
func (p placement) name() string {
	if len(p.hashes) == 0 {
		return keepPartition
	}
	return p.hashes[0].name
}

func (p placement) partitionOf(r *fetchedRecord) (int32, error) {
	if r.Key == nil || p.keeps {
		return r.partition % int32(p.partitions), nil
	}
	if len(p.hashes) > 0 {
		partition := p.hashes[0].partitionOf(r.Key, p.partitions)
		differs := func(h keyHash) bool { return h.partitionOf(r.Key, p.partitions) != partition }
		if !slices.ContainsFunc(p.hashes[1:], differs) {
			return int32(partition), nil
		}
	}
	return 0, permanentf("the target's latest records do not show how its producers place keys; add --partitioner with one of %s",
		strings.Join(partitionerNames(), ", "))
}

// choosePlacement sets r.placement for a target with this many partitions.
func (r *replay) choosePlacement(ctx context.Context, partitions int) error {
	switch {
	case r.isStored && r.partitioner != "" && newPlacement(partitions, r.partitioner).name() != r.state.partitioner:
		return permanentf("this copy has begun with --partitioner %s, so another would reorder keys", r.state.partitioner)
	case r.isStored:
		r.placement = newPlacement(partitions, r.state.partitioner)
		return nil
	case r.partitioner != "":
		r.placement = newPlacement(partitions, r.partitioner)
		return nil
	case partitions == 1:
		r.placement = newPlacement(partitions, keepPartition)
		return nil
	}
	hashes, hasKeys, err := r.findHashes(ctx, r.target, r.targetState)
	if hasKeys || err != nil {
		r.placement = placement{partitions: partitions, hashes: hashes}
		return err
	}
	if partitions == len(r.sourceState.leaders) {
		r.placement = newPlacement(partitions, keepPartition)
		return nil
	}
	hashes, hasKeys, err = r.findHashes(ctx, r.source, r.sourceState)
	if len(hashes) != 1 {
		hashes = append(hashes, keyHashes[0])
		if hasKeys {
			r.logf("warning: neither topic shows how producers place keys, so the copy uses %s; --partitioner chooses another", hashes[0].name)
		}
	}
	r.placement = newPlacement(partitions, hashes[0].name)
	return err
}

// findHashes returns the hashes that agree with the partitions of a topic's latest keys.
func (r *replay) findHashes(ctx context.Context, t *target, found *targetState) (hashes []keyHash, hasKeys bool, err error) {
	m := &merger{}
	for i, offsets := range found.offsets {
		if offsets.end > offsets.start && len(m.readers) < samplePartitions {
			sample := r.newReader(t, found.layout, int32(i), offsetRange{max(offsets.start, offsets.end-sampleOffsets), offsets.end})
			sample.maxBytes, sample.readsUncommitted = mergeBytes/samplePartitions, true
			sample.onDeleted = func(*partition, offsetRange) error { return nil }
			m.readers = append(m.readers, sample)
		}
	}
	for hashes = slices.Clone(keyHashes); ; m.pop() {
		record, err := m.peek(ctx)
		if record == nil || err != nil {
			return hashes, hasKeys, err
		}
		if len(record.Key) > 0 { // librdkafka places an empty key at random
			hasKeys = true
			hashes = slices.DeleteFunc(hashes, func(h keyHash) bool {
				return h.partitionOf(record.Key, len(found.leaders)) != int(record.partition)
			})
		}
	}
}
