package admin

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/sim/scenario"
)

// The model tracks the state that results from random metadata records. An image must match it
// after replaying the records, after being copied, and after being restored from a snapshot. The
// records of a metadata transaction take effect when it ends, or never if it aborts (KIP-868).

// imageEntries is the metadata state as a flat map with one key per fact.
type imageEntries map[string]any

func entriesOf(image *metadata.Image) imageEntries {
	f := imageEntries{"producer ids": image.NextProducerID}
	for name, t := range image.Topics.All {
		f["topic "+name] = t.ID
		for index := range t.Partitions.All {
			f[partitionKey(name, index)] = *image.Partition(t.ID, index)
		}
	}
	for id, b := range image.Brokers.All {
		f["broker "+brokerName(id)] = *b
	}
	for of, c := range image.Configs.All {
		for name, value := range c.Values.All {
			f[fmt.Sprint("setting ", of, " ", name)] = value
		}
	}
	for name, level := range image.Features.All {
		f["feature "+name] = level
	}
	for _, m := range image.Auxiliary.ACLs.All {
		f["ACL "+m.Id.String()] = *m
	}
	for _, m := range image.Auxiliary.Quotas.All {
		f[fmt.Sprint("quota ", m.Entity, m.Key)] = m.Value
	}
	for _, m := range image.Auxiliary.Credentials.All {
		f[fmt.Sprint("user ", m.Name, m.Mechanism)] = *m
	}
	return f
}

func partitionKey(topic string, index int32) string {
	return fmt.Sprint("partition ", topic, " ", index)
}

// imageWalk generates random records and maintains their model.
type imageWalk struct {
	r          *scenario.Run
	entries    imageEntries
	records    []protocol.Record // not yet replayed
	touched    []protocol.UUID   // the topics whose replicas those records affect
	topicCount byte              // the number of topics ever created
	image      metadata.Image
}

func checkImage(r *scenario.Run) {
	w := &imageWalk{r: r, entries: imageEntries{"producer ids": int64(0)}}
	behind := &metadata.Image{}
	for range 25 {
		if r.OneIn(5) {
			w.transaction()
		} else {
			w.generate()
			w.replay(w.entries)
		}
		changed := w.image.TakeChanged()
		if count(w.touched, func(id protocol.UUID) bool { return !slices.Contains(changed, id) }) > 0 {
			r.Wrong("changed topics in the image: got %v, want %v", changed, w.touched)
		}
		if w.touched = nil; r.OneIn(4) {
			w.compare("a copy", w.image.Copy(), w.entries)
			w.restore(behind)
		}
	}
}

func (w *imageWalk) compare(what string, image *metadata.Image, want imageEntries) {
	got := entriesOf(image)
	for _, name := range append(sortedKeys(got), sortedKeys(want)...) {
		scenario.Same(w.r, name+" in "+what, got[name], want[name])
	}
	scenario.Same(w.r, "end offset of "+what, image.End, w.image.End)
}

func (w *imageWalk) add(version int16, m protocol.Message) {
	w.records = append(w.records, protocol.Record{Message: m, Version: version})
}

// batch encodes the records as a metadata log batch.
func (w *imageWalk) batch(records []protocol.Record, first record.Offset) []byte {
	var b scenario.Batch
	for _, one := range append(records, protocol.Record{Message: &protocol.NoOpRecord{}}) {
		value, err := protocol.AppendRecord(nil, one)
		if err != nil {
			w.r.Wrong("cannot encode a %T in version %d: %v", one.Message, one.Version, err)
		}
		b.Records = append(b.Records, scenario.Record{Value: value})
	}
	bytes := b.Bytes()
	binary.BigEndian.PutUint64(bytes, uint64(first))
	return bytes
}

// replay applies the new records to the image and compares it with want.
func (w *imageWalk) replay(want imageEntries) {
	w.r.Step("replay %d records at offset %d", len(w.records), w.image.End)
	scenario.Same(w.r, "error from applying a batch", w.image.ApplyBatch(w.batch(w.records, w.image.End)), nil)
	w.records = nil
	w.compare("the image", &w.image, want)
}

func (w *imageWalk) transaction() {
	before := maps.Clone(w.entries)
	w.add(0, &protocol.BeginTransactionRecord{})
	w.generate()
	w.replay(before)
	if w.r.OneIn(2) {
		w.image = *w.image.Copy() // a new controller starts from a copy
	}
	if w.r.OneIn(2) {
		w.add(0, &protocol.EndTransactionRecord{})
	} else {
		w.add(0, &protocol.AbortTransactionRecord{})
		w.entries, w.touched = before, nil
	}
	w.replay(w.entries)
}

// restore loads a snapshot into a lagging image. The image must then tell its broker to revisit its
// configs and all topics, including deleted ones.
func (w *imageWalk) restore(behind *metadata.Image) {
	r, hadBegun := w.r, behind.End > 0
	var concerned []protocol.UUID
	for _, image := range []*metadata.Image{behind, &w.image} {
		for _, t := range image.Topics.All {
			concerned = append(concerned, t.ID)
		}
	}
	scenario.Same(r, "error from restoring a snapshot", behind.Restore([][]byte{w.batch(w.image.Records(), 0)}, w.image.End), nil)
	w.compare("a restored image", behind, w.entries)
	changed, brokersChanged := behind.TakeChanged(), behind.TakeBrokersChanged()
	if count(concerned, func(id protocol.UUID) bool { return !slices.Contains(changed, id) }) > 0 || hadBegun && !brokersChanged {
		r.Wrong("after a snapshot, the changed topics are %v, want all of %v; broker configs changed: %t", changed, concerned, brokersChanged)
	}
}
