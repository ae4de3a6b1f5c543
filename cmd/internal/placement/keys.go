// Package placement chooses the partition of a key, for "barnabas produce" and the console.
package placement

import (
	"errors"
	"fmt"
	"hash/maphash"
	"slices"
	"time"

	"barnabas/cmd/internal/batches"
	"barnabas/cmd/internal/client"
)

const (
	// maxPlacedKeys bounds the memory of a Keys, to about 200 MB.
	maxPlacedKeys = 5_000_000
	// minKeysToInfer is how many keys must all fit another hash than the default to rule out chance.
	minKeysToInfer = 10
)

// Keys chooses the partition of each key. Compaction works within a partition, so in a
// compacted topic a record elsewhere would neither replace nor delete its key. Clients hash keys
// differently, and a topic may have gained partitions, so the keys are looked up in the topic.
//
// Load runs before the first keyed record is sent. After it nothing changes, so franz-go may call
// Partition concurrently.
type Keys struct {
	hash    keyHash // for the keys that the topic lacks
	Max     int     // of the keys that Load may find
	seed    maphash.Seed
	holders map[uint64]keyHolder // by the key's maphash
	fits    []fit                // for each of keyHashes
}

// fit says whether a hash explains the partitions of the keys that were read so far.
type fit struct {
	needsFewer bool // a key fits only a smaller partition count, as if the topic has grown since
	isRuledOut bool // a key fits no count
	lastCount  int  // the smaller count that the last such key has fit; the next one probably does too
}

func (f *fit) add(h keyHash, key []byte, partition, partitions int) {
	fitsCount := func(n int) bool { return n > partition && h.partition(key, n) == partition }
	if f.isRuledOut || fitsCount(partitions) || fitsCount(f.lastCount) {
		return
	}
	for n := partitions - 1; n > partition; n-- {
		if fitsCount(n) {
			f.needsFewer, f.lastCount = true, n
			return
		}
	}
	f.isRuledOut = true
}

// keyHolder says where a key is.
type keyHolder struct {
	partition int32
	other     int32 // another partition that has a value of the key, or -1
	hasValue  bool  // the key's last record in partition is not a tombstone
}

// New returns a placement that uses one of Partitioners, or the default for "".
func New(partitioner string) *Keys {
	return &Keys{
		hash: keyHashOf(partitioner), Max: maxPlacedKeys, seed: maphash.MakeSeed(),
		holders: map[uint64]keyHolder{}, fits: make([]fit, len(keyHashes)),
	}
}

// Partition is a kgo.PartitionerHasher.
func (k *Keys) Partition(key []byte, n int) int {
	if holder, found := k.holders[maphash.Bytes(k.seed, key)]; found {
		return int(holder.partition)
	}
	return k.hash.partition(key, n)
}

// Conflict returns two partitions that both have a value of the key, if there are such. One record can
// replace only one of them.
func (k *Keys) Conflict(key []byte) (first, second int32, found bool) {
	holder, found := k.holders[maphash.Bytes(k.seed, key)]
	return holder.partition, holder.other, found && holder.other >= 0
}

// Load reads the keys in all partitions of a compacted topic, and infers the hash from them.
func (k *Keys) Load(s *client.Session, topic string, partitions []int32) error {
	// The selection includes open transactions, whose keys may be about to commit.
	w := &client.Selection{Topics: []string{topic}}
	ranges, err := w.ListRanges(s, map[string][]int32{topic: partitions}, func(string, ...any) {})
	if err != nil {
		return err
	}
	for _, n := range slices.Sorted(slices.Values(partitions)) {
		hasValue, err := k.readPartition(w.Fetcher(s, topic, n), ranges[topic][n], int(n), len(partitions))
		if errors.Is(err, client.ErrCannotCount) {
			return errors.New("TOPIC_AUTHORIZATION_FAILED: that needs the Read permission")
		} else if err != nil {
			return err
		}
		k.addPartition(n, hasValue)
	}
	i := slices.IndexFunc(k.fits, func(f fit) bool { return !f.isRuledOut && !f.needsFewer })
	if i < 0 {
		i = slices.IndexFunc(k.fits, func(f fit) bool { return !f.isRuledOut })
	}
	if i > 0 && len(k.holders) >= minKeysToInfer {
		k.hash = keyHashes[i]
	}
	return nil
}

// readPartition returns whether each key of a partition ends with a value, and updates k.fits.
func (k *Keys) readPartition(
	fetch func(int64) (batches.Fetched, error), in client.OffsetRange, partition, partitions int,
) (map[uint64]bool, error) {
	const maxKeyBytes = 1 << 30
	hasValue := make(map[uint64]bool)
	isFull := func() bool { return len(k.holders)+len(hasValue) > k.Max }
	visit := func(r *batches.Record) bool {
		key, _ := r.Field(maxKeyBytes)
		if key == nil {
			return true
		}
		id := maphash.Bytes(k.seed, key)
		_, isKnown := hasValue[id]
		for i := 0; i < len(keyHashes) && !isKnown; i++ {
			k.fits[i].add(keyHashes[i], key, partition, partitions)
		}
		value, _ := r.Field(0)
		hasValue[id] = value != nil
		return !isFull()
	}
	for in.Start < in.End {
		f, err := fetch(in.Start)
		if err == nil {
			in.Start, err = f.Scan(time.Now().Add(client.RetryTimeout), visit)
		}
		switch {
		case err != nil:
			return nil, err
		case isFull():
			return nil, fmt.Errorf("it has more than %d keys", k.Max)
		case in.Start == f.Offset:
			return nil, fmt.Errorf("the leader of partition %d returned no complete batch at offset %d", partition, in.Start)
		}
	}
	return hasValue, nil
}

// addPartition merges a partition's keys. A value takes precedence over a tombstone elsewhere.
func (k *Keys) addPartition(n int32, hasValue map[uint64]bool) {
	for id, isValue := range hasValue {
		holder, found := k.holders[id]
		switch {
		case !found || isValue && !holder.hasValue:
			holder = keyHolder{partition: n, other: -1, hasValue: isValue}
		case isValue:
			holder.other = n
		}
		k.holders[id] = holder
	}
}
