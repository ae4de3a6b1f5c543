package records

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/text"
	"barnabas/net/registry/serde"
)

// keyFilter implements --key and --latest. It sees every selected partition, so it does not matter
// which partitioner wrote a key.
type keyFilter struct {
	keys    *text.Keys
	decoder *recordDecoder // nil without --schema-registry
	// latest has the last record of each typed key in each partition. It is nil without --latest.
	latest map[string]map[partitionID]*kgo.Record

	isFound        map[string]bool // by typed key
	hasEncodedKeys bool            // a key that was not decoded starts as the registry's wire format does
}

func newKeyFilter(f *consumeFlags, decoder *recordDecoder) (*keyFilter, error) {
	keys, err := text.ParseKeys(f.keys)
	k := &keyFilter{keys: keys, decoder: decoder, isFound: map[string]bool{}}
	if f.latest {
		k.latest = map[string]map[partitionID]*kgo.Record{}
	}
	return k, err
}

// admit reports whether a record is to be printed now. An error means that the registry did not
// respond.
func (k *keyFilter) admit(ctx context.Context, r *kgo.Record) (bool, error) {
	word, found, err := k.find(ctx, r)
	if !found {
		return false, err
	}
	k.isFound[word] = true
	if k.latest == nil {
		return true, nil
	}
	if k.latest[word] == nil {
		k.latest[word] = map[partitionID]*kgo.Record{}
	}
	k.latest[word][partitionID{r.Topic, r.Partition}] = detach(r)
	return false, nil
}

func (k *keyFilter) find(ctx context.Context, r *kgo.Record) (word string, found bool, err error) {
	word, found = k.keys.Find(r.Key)
	if found || r.Key == nil {
		return word, found, nil
	}
	header := lastHeader(r, serde.KeyHeader)
	if k.decoder == nil || !k.decoder.keys {
		k.hasEncodedKeys = k.hasEncodedKeys || header != nil || len(r.Key) > 4 && r.Key[0] == 0
		return "", false, nil
	}
	options := k.decoder.options
	options.Subject = r.Topic + "-key"
	decoded, err := k.decoder.registry.Decode(ctx, r.Key, header, options)
	switch {
	case errors.Is(err, serde.ErrUnavailable):
		return "", false, fmt.Errorf("%s[%d]@%d: cannot decode the key: %s", r.Topic, r.Partition, r.Offset, printable(err))
	case err != nil:
		k.hasEncodedKeys = k.hasEncodedKeys || !errors.Is(err, serde.ErrNotEncoded)
		return "", false, nil
	}
	word, found = k.keys.FindJSON(decoded.JSON)
	return word, found, nil
}

// detach copies a record, which would otherwise keep its whole fetch response in memory.
func detach(r *kgo.Record) *kgo.Record {
	copied := *r
	copied.Key, copied.Value, copied.Headers = bytes.Clone(r.Key), bytes.Clone(r.Value), slices.Clone(r.Headers)
	for i, h := range copied.Headers {
		copied.Headers[i].Value = bytes.Clone(h.Value)
	}
	return &copied
}

// finishKeys runs after the whole selection was read. It prints the records of --latest, and
// reports the keys without a record, which is an error for --latest.
func (c *consumer) finishKeys() error {
	var missing []string
	for _, word := range slices.Compact(slices.Sorted(slices.Values(c.flags.keys))) {
		if !c.filter.isFound[word] {
			missing = append(missing, fmt.Sprintf("%q", word))
		}
		if err := c.printLatest(word); err != nil {
			return err
		}
	}
	if len(missing) == 0 {
		return nil
	}
	message := "no selected record has the key " + strings.Join(missing, " or ")
	if c.filter.hasEncodedKeys {
		message += `; some keys are binary, so decode them with --schema-registry, or type their bytes as \xHH`
	}
	if c.flags.latest {
		return errors.New(message)
	}
	c.notify("%s", message)
	return nil
}

// printLatest prints a key's last record in each partition, the newest last. Offsets do not order
// different partitions, and compaction keeps the key in each.
func (c *consumer) printLatest(word string) error {
	records := slices.Collect(maps.Values(c.filter.latest[word]))
	slices.SortFunc(records, func(a, b *kgo.Record) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), a.Timestamp.Compare(b.Timestamp), cmp.Compare(a.Partition, b.Partition))
	})
	for i, r := range records {
		if i > 0 && records[i-1].Topic == r.Topic {
			c.notify("warning: the key %q is in %s[%d] and also in %[2]s[%[4]d]", word, r.Topic, records[i-1].Partition, r.Partition)
		}
		if err := c.print(r); err != nil {
			return err
		}
	}
	return nil
}
