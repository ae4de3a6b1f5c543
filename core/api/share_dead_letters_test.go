package api_test

import (
	"bytes"
	"cmp"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/compress"
	"barnabas/core/record"
	"barnabas/fuzz/sample"
)

// deadLetters summarizes each dead letter as "offset key value-length", and fails if a batch
// exceeds limit.
func (r *harness) deadLetters(limit int) (all []string) {
	for p := firstFetchResult(r.request(fetch("dead-workers", 0, 12), 12)).Records.Bytes; len(p) > 0; {
		h, err := record.Check(p)
		if err != nil || h.Length > limit {
			r.t.Fatalf("batch of %d bytes, limit %d: %v", h.Length, limit, err)
		}
		records, err := compress.Decompress(h.Attributes.Codec(), p[record.HeaderBytes:h.Length])
		if err == nil {
			err = record.Walk(records, h.Count, func(one *record.Record) error {
				text := fmt.Sprintf("%s %s %d", one.Headers[2].Value, one.Key, len(one.Value))
				if h.BaseTimestamp > 1_000_000 {
					text += " restamped"
				}
				all = append(all, text)
				return nil
			})
		}
		if err != nil {
			r.t.Fatal(err)
		}
		p = p[h.Length:]
	}
	return all
}

func zstdBatch(t *testing.T, plain []byte) []byte {
	h, _ := record.ParseHeader(plain)
	records := plain[record.HeaderBytes:]
	packed, err := new(compress.Encoder).Append(bytes.Clone(plain[:record.HeaderBytes]), compress.Zstd, 1,
		bytes.NewReader(records), int64(len(records)), len(records))
	if err != nil {
		t.Fatal(err)
	}
	record.Repack(packed, &h, int(compress.Zstd))
	return packed
}

func TestDeadLettersFitTheirTopic(t *testing.T) {
	noise := make([]byte, 2000)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	some, large := string(noise[:400]), zstdBatch(t, batch("a", strings.Repeat("x", 32<<20), "b"))
	for _, c := range sample.Every(t, 3, []struct {
		name    string
		limit   int
		configs []string
		batch   []byte
		want    []string
		logged  string
	}{
		{name: "split", batch: batch(some, some, some), want: []string{"0  400", "1  400", "2  400"}},
		{name: "compressed", batch: batch("a", strings.Repeat("x", 5000), "b"), want: []string{"0  1", "1  5000", "2  1"}},
		{
			name: "reference", batch: batch("a", string(noise), "b"), want: []string{"0  1", "1  0", "2  1"},
			logged: "offset 1 of led-0 is too large",
		},
		{
			name: "too large when compressed", batch: large,
			want: []string{"0  1", "1  0", "2  1"}, logged: "offset 1 of led-0 is too large",
		},
		{name: "large", limit: 20_000, batch: large, want: []string{"0  1", "1  33554432", "2  1"}},
		{name: "above the small size", limit: 20_000, batch: batch("a", strings.Repeat("x", 4<<10), "b"), want: []string{"0  1", "1  4096", "2  1"}},
		{name: "no room for headers", limit: 100, batch: batch("a", "b", "c"), logged: "offset 2 of led-0 has no dead letter"},
		{
			name: "compacted", configs: []string{"cleanup.policy", "compact"}, batch: batch("a", "b", "c"),
			want: []string{"0 led-0@0 1", "1 led-0@1 1", "2 led-0@2 1"},
		},
		{
			name: "old", configs: []string{"message.timestamp.before.max.ms", "1000"}, batch: batch("a", "b", "c"),
			want: []string{"0  1 restamped", "1  1 restamped", "2  1 restamped"},
		},
	}) {
		t.Run(c.name, func(t *testing.T) {
			r, limit := newShareHarness(t, 0, "share.dead.letter.prefix", "dead-"), cmp.Or(c.limit, 1000)
			configs := append(c.configs, "max.message.bytes", fmt.Sprint(limit))
			r.publish(topic("dead-workers", 1, []int32{1}, []int32{1}, configs...)...)
			r.mustProduce("led", c.batch)
			a := r.newShareConsumer("a")
			if got := a.poll(); !strings.HasPrefix(got, "0-2×1") {
				t.Fatalf("acquired: got %q, want 0-2×1", got)
			}
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			a.wantPoll("", "reject 0-2")
			r.advance(5 * time.Second)
			runtime.ReadMemStats(&after)
			if got := after.TotalAlloc - before.TotalAlloc; got > 24<<20 {
				t.Errorf("allocated %d bytes, want less than the largest record", got)
			}
			if got := r.shareStartOffset(); got != 3 {
				t.Errorf("start offset: got %d, want 3", got)
			}
			if got := r.deadLetters(limit); !slices.Equal(got, c.want) {
				t.Errorf("dead letters: got %q, want %q", got, c.want)
			}
			if log := strings.Join(r.logs, "\n"); !strings.Contains(log, c.logged) {
				t.Errorf("log: got %q, want %q in it", log, c.logged)
			}
		})
	}
}
