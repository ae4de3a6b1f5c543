package storage

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"barnabas/core/record"
	"barnabas/sim/simdisk"
)

// appendSmallBatches appends batches of two records with values of the given size, each followed by
// a batch of another log.
func appendSmallBatches(l *Log, count, valueBytes int, epoch record.LeaderEpoch) {
	other := l.directory.Find(topic, 9999)
	if other == nil {
		other = l.directory.Create(topic, 9999, "orders-9999")
	}
	for range count {
		mustAppendAsLeader(l, newBatch(l.End(), 2, epoch, strings.Repeat("x", valueBytes)), epoch)
		mustAppendAsLeader(other, newBatch(other.End(), 1, 1, "y"), 1)
	}
}

// readToSend reads as a fetch does, and compares the result with a read that makes no copies.
func readToSend(t *testing.T, l *Log, from, limit record.Offset, bytesMax int) *Slice {
	t.Helper()
	got, want := &Slice{ToSend: true}, &Slice{}
	defer want.Release()
	for _, s := range []*Slice{got, want} {
		if err := l.Read(s, from, limit, bytesMax, true); err != nil {
			t.Fatal(err)
		}
	}
	if got.End != want.End || got.More != want.More || got.Bytes != want.Bytes ||
		!bytes.Equal(slices.Concat(got.Parts...), slices.Concat(want.Parts...)) {
		t.Errorf("offsets %d to %d within %d bytes: got %d bytes up to %d, want the %d bytes up to %d",
			from, limit, bytesMax, got.Bytes, got.End, want.Bytes, want.End)
	}
	return got
}

func TestSmallBatchesAreSentInFewSharedParts(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.useDefaultSizes()
	d := r.mustOpen()
	r.step(func() {
		for _, c := range []struct{ batches, valueBytes, minParts, maxParts int }{
			{minCoalescedParts, 1, minCoalescedParts, minCoalescedParts}, // the first is never copied
			{minCoalescedParts + 1, 1, 2, 2},
			{40, maxCoalescedBatchBytes, 40, 40},
			{maxCoalescedBytes / 100, 50, 3, 8},
		} {
			l := d.Create(topic, int32(c.batches), "orders-"+strconv.Itoa(c.batches))
			appendSmallBatches(l, c.batches, c.valueBytes, 1)
			first := readToSend(t, l, 0, l.End(), 1<<20)
			copied := d.readCache.coalesced.bytes
			second := readToSend(t, l, 2, l.End(), 1<<20)
			if n := len(first.Parts); n < c.minParts || n > c.maxParts || d.readCache.coalesced.bytes != copied {
				t.Errorf("%+v: got %d parts, and the second read copied %d bytes", c, n, d.readCache.coalesced.bytes-copied)
			}
			first.Release()
			second.Release()
		}
	})
}

// Reads begin and end inside runs, between them and across segments, while runs are evicted.
func TestCoalescedReadsKeepTheirLimits(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.useDefaultSizes()
	d := r.mustOpen()
	r.step(func() {
		l, c := d.Create(topic, 0, "orders-0"), defaultConfig()
		c.SegmentBytes = 20 << 10
		l.Configure(c)
		for i := range 20 {
			appendSmallBatches(l, 10+7*i, 3*i, 1)
			appendSmallBatches(l, i%2, maxCoalescedBatchBytes, 1)
		}
		d.readCache.hardLimit = 128 << 10
		var held *Slice
		var want []byte
		for i := range record.Offset(500) {
			from := i * 769 % l.End()
			s := readToSend(t, l, from, min(from+i*31%600, l.End()), int(i*997%50_000))
			if bytes := d.readCache.coalesced.bytes; bytes > d.readCache.hardLimit/2 {
				t.Fatalf("runs take %d bytes", bytes)
			}
			if held != nil {
				s.Release()
			} else if len(d.readCache.coalesced.runs) > 0 {
				held, want = s, slices.Concat(s.Parts...)
			} else {
				s.Release()
			}
		}
		if !bytes.Equal(slices.Concat(held.Parts...), want) {
			t.Error("an evicted run changed while it was pinned")
		}
		held.Release()
	})
}

func TestTruncationDropsCoalescedRuns(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.useDefaultSizes()
	d := r.mustOpen()
	var l *Log
	r.step(func() {
		l = d.Create(topic, 0, "orders-0")
		appendSmallBatches(l, 100, 1, 1)
		readToSend(t, l, 0, l.End(), 1<<20).Release()
	})
	r.advance(time.Millisecond)
	r.step(func() { l.Truncate(100) })
	r.step(func() {
		appendSmallBatches(l, 50, 1, 2)
		readToSend(t, l, 0, l.End(), 1<<20).Release()
	})
}
