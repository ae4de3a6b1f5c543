package records

import (
	"errors"
	"fmt"
	"hash/maphash"
	"slices"
	"time"

	"barnabas/cmd/internal/batches"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

const (
	// maxPlacedKeys bounds the memory of a keyPlacement, to about 200 MB.
	maxPlacedKeys = 5_000_000
	// minKeysToInfer is how many keys must all fit another hash than the default to rule out chance.
	minKeysToInfer = 10
	// slowScanNotice is how long the topic is read before the command says why it waits.
	slowScanNotice = 2 * time.Second
)

// keyPlacement chooses the partition of each key. Compaction works within a partition, so in a
// compacted topic a record elsewhere would neither replace nor delete its key. Clients hash keys
// differently, and a topic may have gained partitions, so the keys are looked up in the topic.
//
// load runs before the first keyed record is sent. After it nothing changes, so franz-go may call
// partition concurrently.
type keyPlacement struct {
	hash      keyHash // for the keys that the topic lacks
	maxKeys   int
	seed      maphash.Seed
	holders   map[uint64]keyHolder // by the key's maphash
	hasMisfit []bool               // for each of keyHashes, whether it would put one of the keys elsewhere
}

// keyHolder says where a key is.
type keyHolder struct {
	partition int32
	other     int32 // another partition that has a value of the key, or -1
	hasValue  bool  // the key's last record in partition is not a tombstone
}

func newKeyPlacement(partitioner string) *keyPlacement {
	return &keyPlacement{
		hash: keyHashOf(partitioner), maxKeys: maxPlacedKeys, seed: maphash.MakeSeed(),
		holders: map[uint64]keyHolder{}, hasMisfit: make([]bool, len(keyHashes)),
	}
}

// partition is a kgo.PartitionerHasher.
func (k *keyPlacement) partition(key []byte, n int) int {
	if holder, found := k.holders[maphash.Bytes(k.seed, key)]; found {
		return int(holder.partition)
	}
	return k.hash.partition(key, n)
}

// check rejects a key that has values in two partitions, since one record can replace only one.
func (k *keyPlacement) check(key []byte) error {
	holder, found := k.holders[maphash.Bytes(k.seed, key)]
	if !found || holder.other < 0 {
		return nil
	}
	return fmt.Errorf("not sent: the key has values in partitions %d and %d; choose one with --partition, "+
		"and delete the other value with a tombstone", holder.partition, holder.other)
}

// load reads the keys of the topic if it is compacted, and has several partitions.
func (k *keyPlacement) load(p *cli.Program, s *client.Session, t *targetTopic) error {
	if t.isNew || t.err == nil && !t.hasPolicy("compact") {
		return nil
	}
	// The selection includes open transactions, whose keys may be about to commit.
	w := &client.Selection{Topics: []string{t.name}}
	partitions, err := w.ListPartitions(s)
	if len(partitions[t.name]) == 1 {
		return nil
	}
	if t.err != nil {
		if err == nil { // otherwise the records will get the error
			p.Logf("%s: warning: cannot tell whether topic %s is compacted (%v), so keys go where Java's producer "+
				"puts them; choose with --partitioner", producePath, t.name, t.err)
		}
		return nil
	}
	notice := time.AfterFunc(slowScanNotice, func() {
		p.Logf("%s: reading compacted topic %s to find the partition of each key; --partitioner skips this", producePath, t.name)
	})
	defer notice.Stop()
	if err == nil {
		err = k.readTopic(s, w, partitions)
	}
	if err != nil {
		return fmt.Errorf("cannot find the partitions of the keys in compacted topic %s: %w; "+
			"name the client that writes it with --partitioner, or use --partition", t.name, err)
	}
	if i := slices.Index(k.hasMisfit, false); i > 0 && len(k.holders) >= minKeysToInfer {
		k.hash = keyHashes[i]
	}
	return nil
}

func (k *keyPlacement) readTopic(s *client.Session, w *client.Selection, partitions map[string][]int32) error {
	ranges, err := w.ListRanges(s, partitions, func(string, ...any) {})
	if err != nil {
		return err
	}
	topic := w.Topics[0]
	for _, n := range slices.Sorted(slices.Values(partitions[topic])) {
		hasValue, err := k.readPartition(w.Fetcher(s, topic, n), ranges[topic][n], int(n), len(partitions[topic]))
		if errors.Is(err, client.ErrCannotCount) {
			return errors.New("TOPIC_AUTHORIZATION_FAILED: that needs the Read permission")
		} else if err != nil {
			return err
		}
		k.addPartition(n, hasValue)
	}
	return nil
}

// readPartition returns whether each key of a partition ends with a value, and updates hasMisfit.
func (k *keyPlacement) readPartition(
	fetch func(int64) (batches.Fetched, error), in client.OffsetRange, partition, partitions int,
) (map[uint64]bool, error) {
	const maxKeyBytes = 1 << 30
	hasValue := make(map[uint64]bool)
	isFull := func() bool { return len(k.holders)+len(hasValue) > k.maxKeys }
	visit := func(r *batches.Record) bool {
		key, _ := r.Field(maxKeyBytes)
		if key == nil {
			return true
		}
		id := maphash.Bytes(k.seed, key)
		_, isKnown := hasValue[id]
		for i := 0; i < len(keyHashes) && !isKnown; i++ {
			k.hasMisfit[i] = k.hasMisfit[i] || keyHashes[i].partition(key, partitions) != partition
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
			return nil, fmt.Errorf("it has more than %d keys", k.maxKeys)
		case in.Start == f.Offset:
			return nil, fmt.Errorf("the leader of partition %d returned no complete batch at offset %d", partition, in.Start)
		}
	}
	return hasValue, nil
}

// addPartition merges a partition's keys. A value takes precedence over a tombstone elsewhere.
func (k *keyPlacement) addPartition(n int32, hasValue map[uint64]bool) {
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
