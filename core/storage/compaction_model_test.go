package storage

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/compress"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/simdisk"

	_ "barnabas/fuzz/seeded"
	"pgregory.net/rapid"
)

// compactionModel pairs a compacted log with everything that was ever appended to it.
type compactionModel struct {
	*harness
	t       *rapid.T
	written []keyedRecord // by offset
	config  LogConfig
	number  int
	codec   compress.Codec
	ids     map[int64]int32 // next sequence of each producer
	epochs  map[int64]int16
	writers []offsetOrigin // by offset
}

func (m *compactionModel) log() *Log { return m.directory.Find(topic, 0) }

// append appends a batch of a few records over few keys. Some are tombstones.
func (m *compactionModel) append(t *rapid.T) {
	m.number++
	attributes, w := record.Attributes(m.codec), offsetOrigin{producer: -1}
	id := rapid.Int64Range(-1, 5).Draw(t, "producer")
	sequence := m.ids[id]
	if id >= 3 {
		attributes |= record.TransactionalBatch
		id, sequence = m.drawTransactional(t)
		w = offsetOrigin{id, outcomeOpen}
	}
	b := record.NewBuilder(nil, attributes, 0)
	count := rapid.IntRange(1, 4).Draw(t, "count")
	if id >= 0 {
		b.SetProducer(id, m.epochs[id], sequence)
	}
	now := int64(m.directory.env.Clock.Wall())
	var records []keyedRecord
	for i := range count {
		x := keyValue{fmt.Sprint("k", rapid.IntRange(0, 5).Draw(t, "key")), ""}
		value := []byte(nil)
		if rapid.IntRange(0, 3).Draw(t, "deletes") > 0 {
			x.value = fmt.Sprint(m.number, ".", i, strings.Repeat("v", rapid.SampledFrom([]int{0, 100, 900}).Draw(t, "size")))
			value = []byte(x.value)
		}
		b.Append(now+int64(i), []byte(x.key), value)
		records = append(records, keyedRecord{x, record.Offset(len(m.written) + i), now + int64(i)})
	}
	p := b.Finish(0)
	if m.codec != compress.None {
		var e compress.Encoder
		packed, err := e.Append(bytes.Clone(p[:record.HeaderBytes]), m.codec, defaultCompressionLevels[m.codec], bytes.NewReader(p[record.HeaderBytes:]), int64(len(p)), 1<<20)
		if err != nil {
			m.t.Fatal(err)
		}
		h := mustParseHeader(p)
		record.Repack(packed, &h, int(m.codec))
		p = packed
	}
	if !m.tryAppend(p) {
		return
	}
	m.written = append(m.written, records...)
	for range count {
		m.writers = append(m.writers, w)
	}
	if id >= 0 {
		m.ids[id] += int32(count)
	}
}

// tryAppend appends a batch and reports whether the log accepted it.
func (m *compactionModel) tryAppend(p []byte) (taken bool) {
	m.step(func() {
		l := m.log()
		if l.directory.journal.CheckCapacity(len(p)) != nil {
			return
		}
		h := mustParseHeader(p)
		if _, err := l.CheckProducer(&h); err != nil {
			m.t.Fatalf("a known producer's next batch was rejected: %v", err)
		}
		_, err := l.AppendAsLeader(p, h, record.LeaderEpoch(m.number/20))
		taken = err == nil
	})
	return taken
}

// check compares what the log holds with what was written.
func (m *compactionModel) check(when string) {
	l := m.log()
	var all []keyedRecord
	m.runTask(func(s *task.Task) {
		var err error
		if all, err = readDecompressed(s, l); err != nil {
			m.t.Fatalf("%s: %v", when, err)
		}
		m.checkReadCommitted(when, s)
	})
	fates := m.outcomes()
	if len(l.CorruptRanges()) > 0 {
		m.t.Fatalf("%s: corrupt ranges %v", when, l.CorruptRanges())
	}
	state, last := map[string]keyedRecord{}, record.Offset(-1)
	for _, x := range all {
		if x.offset <= last || int(x.offset) >= len(m.written) || m.written[x.offset] != x {
			m.t.Fatalf("%s: offset %d is followed by %+v, which was never written there", when, last, x)
		}
		if last = x.offset; fates[last] == outcomeCommitted {
			state[x.key] = x
		}
	}
	want := map[string]keyedRecord{}
	for i, x := range m.written[:l.End()] {
		if fates[i] == outcomeCommitted {
			want[x.key] = x
		}
	}
	for key, x := range want {
		mustStay := x.value != "" || m.config.DeleteRetention == time.Hour // otherwise the tombstone may have expired
		if got, ok := state[key]; got != x && (mustStay || ok) {
			m.t.Fatalf("%s: the last of %s is %+v, want %+v; clean up to %d, by what is below %d", when, key, got, x, l.compaction.cleanEnd, l.compaction.offsetMapEnd)
		}
	}
}

// readDecompressed returns the keyed records of a log whose batches may be compressed.
func readDecompressed(t *task.Task, l *Log) (all []keyedRecord, err error) {
	next := l.Start()
	for p := readAllBatches(t, l); len(p) > 0; {
		h, err := record.Check(p)
		if err != nil {
			return all, err
		}
		if h.BaseOffset > next || h.EndOffset() <= next {
			return all, fmt.Errorf("batch [%d, %d), want base offset %d", h.BaseOffset, h.EndOffset(), next)
		}
		from := next // the batch may start earlier if a segment was replaced since the last read
		next = h.EndOffset()
		records, err := compress.Decompress(h.Attributes.Codec(), p[record.HeaderBytes:h.Length])
		if err != nil {
			return all, err
		}
		if h.Attributes.IsControl() {
			p = p[h.Length:]
			continue
		}
		err = record.Walk(records, h.Count, func(r *record.Record) error {
			x := keyedRecord{keyValue{string(r.Key), string(r.Value)}, h.BaseOffset + record.Offset(r.OffsetDelta), h.BaseTimestamp + r.TimestampDelta}
			if x.time > h.MaxTimestamp {
				return fmt.Errorf("%+v is newer than its batch's max timestamp", x)
			}
			if x.offset >= from {
				all = append(all, x)
			}
			return nil
		})
		if err != nil {
			return all, err
		}
		p = p[h.Length:]
	}
	if next != l.End() {
		return all, fmt.Errorf("batches end at %d, and the log at %d", next, l.End())
	}
	return all, nil
}

// lookUp searches for a record by timestamp, and must find it if it is still in the log.
func (m *compactionModel) lookUp(t *rapid.T) {
	m.runTask(func(s *task.Task) {
		all, err := readDecompressed(s, m.log())
		if err != nil || len(all) == 0 {
			return
		}
		x := all[rapid.IntRange(0, len(all)-1).Draw(t, "looked up")]
		if x.value == "" || m.outcomes()[x.offset] != outcomeCommitted || slices.ContainsFunc(m.written[x.offset+1:], func(y keyedRecord) bool { return y.key == x.key }) {
			return // it may be compacted away at any time
		}
		for from := record.Offset(0); ; {
			found, err := m.log().FindTimestamp(x.time, from, m.log().End()).Wait(s)
			if err != nil || !found.Found || found.Base > x.offset {
				m.t.Fatalf("%+v was not found by timestamp: %+v, %v", x, found, err)
			}
			if found.End > x.offset {
				return
			}
			from = found.End
		}
	})
}

func (m *compactionModel) act(t *rapid.T) {
	switch rapid.IntRange(0, 15).Draw(t, "action") {
	default:
		m.append(t)
	case 4, 5, 6:
		m.endTransaction(t)
	case 7:
		m.step(func() { m.log().AdvanceHighWatermark(m.log().DurableEnd()) })
	case 8, 9:
		m.advance(time.Duration(rapid.IntRange(1, 40).Draw(t, "ms")) * time.Millisecond)
	case 10:
		m.step(func() {
			m.directory.checkpointer.forced = true
			m.directory.checkpointer.wake.Raise()
		})
	case 11:
		m.lookUp(t)
	case 12:
		m.restart(t)
	}
}

// restart stops or crashes the process and starts a new one.
func (m *compactionModel) restart(t *rapid.T) {
	how := rapid.IntRange(0, 2).Draw(t, "end")
	promised := m.log().DurableEnd()
	switch how {
	case 0:
		m.crash(simdisk.ProcessDeath)
	case 1:
		if m.crash(simdisk.PowerLoss); m.options.Durability == Replicated {
			promised = 0
		}
	default:
		if err := m.stop(); err != nil {
			m.t.Fatal(err)
		}
		m.crash(simdisk.PowerLoss)
	}
	m.mustOpen()
	l := m.log()
	if l.End() < promised {
		m.t.Fatalf("%d offsets were acknowledged, but %d were recovered", promised, l.End())
	}
	m.written, m.writers = m.written[:l.End()], m.writers[:l.End()]
	m.step(func() { l.Configure(m.config) })
	m.ids, m.epochs = map[int64]int32{}, map[int64]int16{}
	for id, known := range l.producers.All {
		last, _ := known.LastBatch()
		m.ids[id], m.epochs[id] = last.LastSequence+1, known.Epoch
	}
	m.check(fmt.Sprint("after end ", how))
}

// After any sequence of appends, compactions and crashes, each key's latest record is at its
// offset, deleted keys stay deleted, and the batches are in order without offset gaps.
func TestCompactionKeepsTheLastOfEveryKey(t *testing.T) {
	compacted := 0
	rapid.Check(t, func(rt *rapid.T) {
		r := newHarness(rapid.Uint64().Draw(rt, "seed"), simdisk.Strictness(rapid.IntRange(0, 2).Draw(rt, "strictness")))
		defer r.kernel.End()
		r.options.Durability = Durability(rapid.IntRange(0, 1).Draw(rt, "durability"))
		enableFastCompaction(&r.options)
		r.options.Compaction.KeyBytes = rapid.SampledFrom([]int{2 * offsetMapSlotBytes, 8 * offsetMapSlotBytes, 1 << 20}).Draw(rt, "key bytes")
		c := compactedConfig()
		c.SegmentBytes = rapid.SampledFrom([]int{300, 2000, 9000}).Draw(rt, "segment bytes")
		c.DirtyMillionths = rapid.SampledFrom([]int64{0, 500000}).Draw(rt, "ratio")
		c.DeleteRetention = rapid.SampledFrom([]time.Duration{0, 20 * time.Millisecond, time.Hour}).Draw(rt, "delete retention")
		c.CompactionLag = rapid.SampledFrom([]time.Duration{0, 10 * time.Millisecond}).Draw(rt, "lag")
		m := &compactionModel{harness: r, t: rt, config: c, ids: map[int64]int32{}, epochs: map[int64]int16{}, codec: compress.Codec(rapid.IntRange(0, 4).Draw(rt, "codec"))}
		m.mustOpen()
		r.step(func() {
			r.directory.Create(topic, 0, "orders-0").Configure(c)
			_ = m.log().CheckTransactionFormat() // starts the format upgrade
		})
		r.advance(1200 * time.Millisecond) // the log's creation is durable
		for range rapid.IntRange(5, 90).Draw(rt, "actions") {
			m.act(rt)
		}
		m.check("at the end")
		compacted += int(m.log().compaction.generation)
		m.restart(rt)
	})
	if t.Logf("%d segments were written by compaction", compacted); compacted < 20 {
		t.Error("hardly anything was compacted")
	}
}
