package storage

import (
	"bytes"
	"testing"
	"time"

	"barnabas/core/record"
	"barnabas/core/storage/internal/corrupt"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// A read searches once per arena chunk or cached range, and not once per batch.
func TestSmallBatchesAreReadWithFewSearches(t *testing.T) {
	const batches = 2000
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.useDefaultSizes()
	d := r.mustOpen()
	var want []byte
	r.step(func() {
		l, other := d.Create(topic, 0, "orders-0"), d.Create(topic, 1, "orders-1")
		for i := range record.Offset(batches) {
			want = append(want, newBatch(i, 1, 1, "x")...)
			if mustAppendAsLeader(l, newBatch(i, 1, 1, "x"), 1); i%3 == 0 {
				mustAppendAsLeader(other, newBatch(other.End(), 1, 1, "y"), 1)
			}
		}
	})
	r.advance(time.Second)
	check := func(source string) {
		var got []byte
		before := d.readCache.searches
		r.runTask(func(tk *task.Task) { got = readAllBatches(tk, d.Find(topic, 0)) })
		if searches := d.readCache.searches - before; searches > 10 || !bytes.Equal(got, want) {
			t.Errorf("from the %s: got %d searches and %d bytes, want at most 10 and the %d appended", source, searches, len(got), len(want))
		}
	}
	check("arena")
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	r.crash(simdisk.ProcessDeath)
	d = r.mustOpen()
	check("segment file")
}

// Neither a read nor a count passes its limits or a corrupt range, wherever they are in a chunk.
func TestReadsAndCountsStopAtTheirLimits(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	d, size := r.mustOpen(), len(newBatch(0, 2, 1, "x"))
	r.step(func() {
		l := d.Create(topic, 0, "orders-0")
		for range 10 {
			mustAppendAsLeader(l, newBatch(l.End(), 2, 1, "x"), 1)
		}
		l.corrupt = corrupt.Ranges{{Base: 12, End: 14}}
		for _, c := range []struct {
			from, limit, wantEnd record.Offset
			bytesMax             int
			wantMore             bool
		}{
			{1, 8, 8, 4 * size, false},
			{1, 9, 8, 9 * size, false},
			{1, 8, 6, 4*size - 1, true},
			{1, 12, 12, 9 * size, false},
			{1, 20, 12, 20 * size, true},
			{14, 20, 20, 9 * size, false},
		} {
			s, count := &Slice{}, ByteCount{From: c.from, End: c.from}
			if err := l.Read(s, c.from, c.limit, c.bytesMax, true); err != nil || s.End != c.wantEnd || s.More != c.wantMore {
				t.Errorf("%+v: the read ends at %d, more=%t, error %v", c, s.End, s.More, err)
			}
			ok := l.CountBytes(&count, c.from+3, c.bytesMax) && l.CountBytes(&count, c.limit, c.bytesMax)
			if ok == c.wantMore || ok && (count.Bytes != s.Bytes || count.End != s.End) {
				t.Errorf("%+v: counted %+v, ok=%t, but read %d bytes", c, count, ok, s.Bytes)
			}
			s.Release()
		}
		l.corrupt = nil
	})
}
