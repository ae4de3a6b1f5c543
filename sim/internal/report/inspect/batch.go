package inspect

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/record"
	"barnabas/core/replica"
)

// Batch is a batch that a leader has appended. A retry that is appended again is another batch.
type Batch struct {
	ID        int
	Log       *Log
	Epoch     int32
	Base, End int64

	leader          int32
	appendedAt      time.Duration
	producerID      int64
	isTransactional bool
	marker          string      // as in Cell
	keys            []recordKey // of the first records, unless they are compressed
	commits         []offsetCommit
	clientStages    []Stage
}

type recordKey struct {
	text        string
	isTombstone bool
}

// Limits of the keys that are kept of a batch.
const (
	maxKeys     = 16
	maxKeyBytes = 24
)

// Stage is one event in the life of a batch.
type Stage struct {
	At   time.Duration `json:"at"`
	Name string        `json:"name"` // such as "sent", "synced" or "lost"
	Text string        `json:"text"`
}

// ObserveAppends returns an observer that records the broker's appends as a leader, and calls next.
func (r *Recorder) ObserveAppends(broker int32, next replica.AppendObserver) replica.AppendObserver {
	return func(p *replica.Partition, base record.Offset, batch []byte) {
		if h, err := record.ParseHeader(batch); err == nil && !r.hasEnded() {
			r.addBatch(broker, p, int64(base), &h, batch)
		}
		next(p, base, batch)
	}
}

func (r *Recorder) addBatch(broker int32, p *replica.Partition, base int64, h *record.Header, batch []byte) {
	_, epoch := p.Leader()
	l := r.log(p.Log.TopicID, p.Topic, p.ID)
	b := &Batch{
		ID: len(r.Batches) + 1, Log: l, Epoch: int32(epoch), Base: base, End: int64(p.Log.End()),
		leader: broker, appendedAt: r.now(), producerID: h.ProducerID, isTransactional: h.Attributes.IsTransactional(),
	}
	switch {
	case h.Attributes.IsMarker():
		b.marker = "abort"
		if m, _ := record.ParseMarker(batch, h); m.Committed {
			b.marker = "commit"
		}
	case h.Attributes.Codec() == 0 && l.holdsOffsets():
		b.commits = r.decodeOffsetCommits(h, batch)
	case h.Attributes.Codec() == 0 && !l.IsInternal():
		_ = record.Walk(batch[record.HeaderBytes:h.Length], h.Count, func(one *record.Record) error { // the broker has validated it
			if len(b.keys) < maxKeys {
				text := strings.ToValidUTF8(string(one.Key[:min(len(one.Key), maxKeyBytes)]), "?")
				b.keys = append(b.keys, recordKey{text, one.Value == nil})
			}
			return nil
		})
	}
	r.Batches, l.batches[b.Epoch] = append(r.Batches, b), append(l.batches[b.Epoch], b)
	r.linkRequest(b, h)
}

func (b *Batch) addClientStage(s Stage) {
	if !slices.ContainsFunc(b.clientStages, func(known Stage) bool { return known.Text == s.Text }) {
		b.clientStages = append(b.clientStages, s)
	}
}

// Life returns what happens to the batch's record at the offset during the whole recording, in order.
func (b *Batch) Life(offset int64) []Stage {
	stages := []Stage{{b.appendedAt, "appended", fmt.Sprintf("by the leader, broker %d", b.leader)}}
	isKept := false
	for _, id := range b.Log.brokers {
		own, isDropped := b.lifeOn(id, offset)
		stages, isKept = append(stages, own...), isKept || !isDropped
	}
	byTime := func(x, y Stage) int { return cmp.Compare(x.At, y.At) }
	if !isKept && len(stages) > 1 {
		stages = append(stages, Stage{slices.MaxFunc(stages, byTime).At, "lost", "from the log of every replica"})
	}
	if slices.ContainsFunc(stages, func(s Stage) bool { return s.Name == "compacted" }) {
		stages = append(stages, b.successor(offset)...)
	}
	stages = append(stages, b.clientStages...)
	slices.SortStableFunc(stages, byTime)
	isCommitted := false
	return slices.DeleteFunc(stages, func(s Stage) bool { // later leaders pass the offset again
		isRepeat := isCommitted && s.Name == "committed"
		isCommitted = isCommitted || s.Name == "committed"
		return isRepeat
	})
}

// successor returns the append of the epoch's next record with the same key, if one is known.
func (b *Batch) successor(offset int64) []Stage {
	own := int(offset - b.Base)
	if own >= len(b.keys) || len(b.keys[own].text) >= maxKeyBytes {
		return nil
	}
	for next := b; next != nil; next = b.Log.batchAt(b.Epoch, next.End) {
		for i, key := range next.keys {
			if newer := next.Base + int64(i); newer > offset && key.text == b.keys[own].text {
				return []Stage{{next.appendedAt, "superseded", fmt.Sprintf("by offset %d, with the same key", newer)}}
			}
		}
	}
	return nil
}

// lifeOn returns the record's stages on one broker. isDropped means that the broker finally lacks the
// record for another reason than retention, compaction or the deletion of its topic.
func (b *Batch) lifeOn(broker int32, offset int64) (stages []Stage, isDropped bool) {
	history, isDropped := b.Log.replicas[broker], true
	var reached []string // since the broker last got the record
	for i, r := range history.values {
		when := history.times[i]
		add := func(holds bool, name, format string) {
			if holds && !slices.Contains(reached, name) {
				stages, reached = append(stages, Stage{when, name, fmt.Sprintf(format, broker)}), append(reached, name)
			}
		}
		switch {
		case when >= b.appendedAt && r.epochAt(offset) == b.Epoch:
			add(isDropped && (broker != b.leader || len(stages) > 0), "copied", "by broker %d")
			// A crash may leave a record that was never synced.
			isCrash := i > 0 && r.Role == roleOnDisk && !isDropped && !slices.Contains(reached, "synced")
			add(offset < r.SyncedEnd && isCrash, "survived", "the crash of broker %d by chance")
			add(offset < r.SyncedEnd && !slices.Contains(reached, "survived"), "synced", "on broker %d")
			add(offset < r.DurableEnd && offset >= r.SyncedEnd, "considered durable", "by broker %d, whose disk has not synced it")
			add(offset < r.HighWatermark && r.Role == roleLeader, "committed", "by the leader, broker %d")
			add(offset < r.LocalStart, "evicted", "from the disk of broker %d")
			add(r.isCompacted(offset), "compacted", "away on broker %d")
			isDropped = false
		case isDropped:
		case offset < r.LogStart || b.Log.metadata.at(when) == nil:
			add(true, "deleted", "on broker %d")
		default:
			add(true, "dropped", "by broker %d")
			reached, isDropped = nil, true
		}
	}
	if at, isDestroyed := b.Log.destroyedAt[broker]; isDestroyed && !isDropped && !slices.Contains(reached, "deleted") {
		return append(stages, Stage{at, "destroyed", fmt.Sprintf("with the disk of broker %d", broker)}), true
	}
	return stages, isDropped
}
