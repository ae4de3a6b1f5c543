package record

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"testing"

	_ "barnabas/fuzz/seeded"
	"pgregory.net/rapid"
)

// TestFastScanMatchesSlowScan compares the fast path, for slices and for streams, with the slow
// path.
func TestFastScanMatchesSlowScan(t *testing.T) {
	glanced := 0
	rapid.Check(t, func(t *rapid.T) {
		builder := NewBuilder(nil, 0, 0)
		count := rapid.IntRange(1, 5).Draw(t, "records")
		for range count {
			var parts [2][]byte
			for i := range parts {
				if size := rapid.SampledFrom([]int{-1, 0, 1, 2, 63, 64, 100, 8191, 8192, 9000}).Draw(t, "size"); size >= 0 {
					parts[i] = make([]byte, size)
				}
			}
			builder.Append(rapid.Int64Range(-1, 1<<40).Draw(t, "timestamp"), parts[0], parts[1])
		}
		p := builder.Finish(0)[HeaderBytes:]
		for range rapid.IntRange(0, 3).Draw(t, "damage") {
			at := rapid.IntRange(0, len(p)-1).Draw(t, "at")
			if rapid.Bool().Draw(t, "near the start") {
				at = min(at, 12)
			}
			p[at] = rapid.Byte().Draw(t, "byte")
		}
		if rapid.Bool().Draw(t, "a number without measure") {
			at := rapid.IntRange(0, min(len(p)-1, 12)).Draw(t, "at")
			copy(p[at:], binary.AppendVarint(nil, rapid.SampledFrom([]int64{math.MaxInt64, math.MaxInt64 - 7, math.MinInt64, math.MaxInt32, -2}).Draw(t, "number")))
		}
		p = p[:len(p)-rapid.SampledFrom([]int{0, 0, 0, 1, 2, min(len(p), 60)}).Draw(t, "cut")]
		var s Scanner
		look := func(scan func(visit func(i int32, r Summary) error) error) string {
			var seen []Summary
			err := scan(func(_ int32, r Summary) error {
				seen = append(seen, r)
				return nil
			})
			return fmt.Sprint(seen, err)
		}
		got := look(func(visit func(int32, Summary) error) error { return s.Scan(p, int32(count), visit) })
		want := look(func(visit func(int32, Summary) error) error {
			return scanSlowly(p, int32(count), visit)
		})
		streamed := look(func(visit func(int32, Summary) error) error {
			return s.ScanStream(bytes.NewReader(p), int32(count), visit)
		})
		if got != want || streamed != want {
			t.Fatalf("in memory: %s\nstreamed:  %s\nslow path: %s", got, streamed, want)
		}
		s.buf, s.source = p, nil
		if s.nextFast(new(Summary)) > 0 {
			glanced++
		}
	})
	if glanced == 0 {
		t.Error("no record took the fast path")
	}
}

// scanSlowly is Scanner.Scan without the fast path.
func scanSlowly(p []byte, count int32, visit func(int32, Summary) error) error {
	s := Scanner{buf: p}
	for i := range count {
		var r Summary
		if err := s.next(&r); err != nil {
			return fmt.Errorf("record %d of %d: %w", i, count, err)
		}
		if err := visit(i, r); err != nil {
			return err
		}
	}
	if len(s.buf) > 0 {
		return fmt.Errorf("%w: bytes follow the last of %d records", ErrInvalid, count)
	}
	return nil
}

// BenchmarkScanStream scans 300 records of 100 bytes, as they come from a decompressor.
func BenchmarkScanStream(b *testing.B) {
	const count = 300
	builder := NewBuilder(nil, 0, 0)
	for i := range int64(count) {
		builder.Append(1_700_000_000_000+i/10, nil, make([]byte, 100))
	}
	p := builder.Finish(0)[HeaderBytes:]
	var s Scanner
	for b.Loop() {
		if err := s.ScanStream(bytes.NewReader(p), count, nil); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkInspect inspects a produced batch of 1 MiB with 1 KiB records.
func BenchmarkInspect(b *testing.B) {
	builder := NewBuilder(nil, 0, 0)
	value := make([]byte, 1<<10)
	for i := range int64(1 << 10) {
		builder.Append(1_700_000_000_000+i/10, nil, value)
	}
	p := builder.Finish(0)
	b.SetBytes(int64(len(p)))
	for b.Loop() {
		if f := Inspect(p); f.Err != nil {
			b.Fatal(f.Err)
		}
	}
}
