package topicrestore

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"barnabas/cmd/internal/backup/archive"
	"barnabas/core/compress"
	"barnabas/core/record"
	"barnabas/core/record/recordtest"
	_ "barnabas/fuzz/seeded"
)

// modelEntry is a record or a transaction marker of a generated log.
type modelEntry struct {
	offset, timestamp int64
	producer          int64 // NoProducer outside transactions
	isMarker, commits bool
	isLost            bool
}

// drawBatch returns a batch at an offset, in which compaction may have left gaps.
func drawBatch(t *rapid.T, base int64) (data []byte, entries []modelEntry) {
	producer := rapid.Int64Range(record.NoProducer, 1).Draw(t, "producer")
	drawTime := func() int64 { return base + rapid.Int64Range(0, 3).Draw(t, "skew") }
	if producer != record.NoProducer && rapid.IntRange(0, 2).Draw(t, "marker") == 0 {
		e := modelEntry{offset: base, timestamp: drawTime(), producer: producer, isMarker: true, commits: rapid.Bool().Draw(t, "commits")}
		data = record.AppendMarker(nil, record.Marker{Committed: e.commits}, producer, 0, e.timestamp)
		record.Patch(data, record.Offset(base), 0)
		return data, []modelEntry{e}
	}
	var attributes record.Attributes
	if producer != record.NoProducer {
		attributes = record.TransactionalBatch
	}
	b := record.NewBuilder(nil, attributes, 0)
	b.SetProducer(producer, 0, 0)
	for i := range rapid.Int64Range(1, 4).Draw(t, "records") {
		b.Append(drawTime(), nil, fmt.Append(nil, base+i))
	}
	data = b.Finish(record.Offset(base))
	h, _ := record.ParseHeader(data)
	appendTime := cmp.Or(rapid.SampledFrom([]int64{0, 0, 0, base + 1}).Draw(t, "append time"), -1)
	kept, _ := recordtest.Retain(nil, data[record.HeaderBytes:], &h, func(r *record.Record) bool {
		e := modelEntry{offset: base + int64(r.OffsetDelta), timestamp: h.BaseTimestamp + r.TimestampDelta, producer: producer}
		if appendTime >= 0 {
			e.timestamp = appendTime
		}
		isKept := rapid.IntRange(0, 4).Draw(t, "compacted") > 0
		if isKept {
			entries = append(entries, e)
		}
		return isKept
	})
	h.Count, h.MaxTimestamp = kept.Count, kept.MaxTimestamp
	data = h.Append(nil, kept.Records)
	if h.Length = len(data); appendTime >= 0 {
		record.Stamp(data, &h, true, appendTime)
	}
	data, err := new(worker).compress(data, rapid.SampledFrom([]compress.Codec{compress.None, compress.Snappy}).Draw(t, "codec"))
	if err != nil {
		t.Fatal(err)
	}
	return data, entries
}

func drawLog(t *rapid.T) (l sourceLog, entries []modelEntry) {
	var chunks [][]part
	for range rapid.IntRange(1, 4).Draw(t, "chunks") {
		start, parts := l.end, []part(nil)
		for range rapid.IntRange(1, 3).Draw(t, "parts") {
			p, added := drawPart(t, l.end)
			parts, entries, l.end = append(parts, p), append(entries, added...), p.end
		}
		l.chunks, chunks = append(l.chunks, chunk{offsetRange: offsetRange{start, l.end}}), append(chunks, parts)
	}
	l.open = func() (chunkReader, error) { return func(i int) ([]part, error) { return chunks[i], nil }, nil }
	l.start = rapid.Int64Range(0, l.chunks[0].end-1).Draw(t, "start")
	l.chunks[0].start = l.start
	return l, slices.DeleteFunc(entries, func(e modelEntry) bool { return e.offset < l.start })
}

// drawPart returns a part and its entries. A lost part has one entry if it may lack a marker.
func drawPart(t *rapid.T, start int64) (p part, entries []modelEntry) {
	p.offsetRange = offsetRange{start, start}
	for range rapid.IntRange(1, 4).Draw(t, "batches") {
		one, added := drawBatch(t, p.end+rapid.Int64Range(0, 1).Draw(t, "gap"))
		h, _ := record.ParseHeader(one)
		p.batches, p.end, entries = append(p.batches, one...), int64(h.EndOffset()), append(entries, added...)
	}
	if rapid.IntRange(0, 7).Draw(t, "damage") < 7 {
		return p, entries
	}
	p.batches, p.damage = nil, archive.ErrCorrupt
	p.mayLackMarker = slices.ContainsFunc(entries, func(e modelEntry) bool { return e.isMarker }) || rapid.Bool().Draw(t, "unknown")
	if !p.mayLackMarker {
		return p, nil
	}
	return p, []modelEntry{{offset: p.end - 1, isLost: true}}
}

// committedBefore is the model: a transactional record counts if its producer's next marker commits,
// and neither damage nor the time limit comes first.
func committedBefore(entries []modelEntry, until int64) (committed []modelEntry) {
	if late := slices.IndexFunc(entries, func(e modelEntry) bool { return !e.isLost && e.timestamp >= until }); late >= 0 {
		entries = entries[:late]
	}
	for i, e := range entries {
		next := slices.IndexFunc(entries[i:], func(m modelEntry) bool { return m.isLost || m.isMarker && m.producer == e.producer })
		if !e.isMarker && !e.isLost && (e.producer == record.NoProducer || next >= 0 && entries[i+next].commits) {
			committed = append(committed, e)
		}
	}
	return committed
}

func TestCopyMatchesItsModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		l, entries := drawLog(t)
		until := rapid.OneOf(rapid.Just[int64](noLimit), rapid.Int64Range(0, l.end+3)).Draw(t, "until")
		committed, w, ignore := committedBefore(entries, until), &worker{}, func(int64) {}
		selected, err := selectRecords(context.Background(), l, until, &w.decoder, ignore)
		if err != nil {
			t.Fatal(err)
		}
		base := rapid.Int64Range(0, 5).Draw(t, "base")
		var got, want []string
		c := &copier{worker: w, maxBytes: batchBytes, to: &partition{restored: offsetRange{base, base + selected.records}, stored: base}}
		c.store = func(at offsetRange, data []byte) error {
			record.Patch(data, record.Offset(at.start), 0)
			return forEachBatch(data, at, func(b *batch) error {
				return new(decoder).forEachRecord(b, at, func(r sourceRecord) error {
					got = append(got, fmt.Sprintf("%d: %s at %d", r.offset, r.Value, r.timestamp))
					return nil
				})
			})
		}
		var positions []*position
		for _, offset := range rapid.SliceOfN(rapid.Int64Range(0, l.end+1), 0, 3).Draw(t, "positions") {
			positions = append(positions, &position{source: offset})
		}
		if err := c.copy(context.Background(), selected, positions, ignore); err != nil {
			t.Fatal(err)
		}
		for i, e := range committed {
			want = append(want, fmt.Sprintf("%d: %d at %d", base+int64(i), e.offset, e.timestamp))
		}
		if !slices.Equal(got, want) {
			t.Fatalf("records: got %q, want %q", got, want)
		}
		for _, p := range positions {
			consumed, _ := slices.BinarySearchFunc(committed, p.source, func(e modelEntry, at int64) int { return cmp.Compare(e.offset, at) })
			if p.translated != base+int64(consumed) {
				t.Fatalf("translation of offset %d: got %d, want %d", p.source, p.translated, base+int64(consumed))
			}
		}
	})
}
