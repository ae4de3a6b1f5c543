package compress

import (
	"bytes"
	"runtime"
	"testing"

	"pgregory.net/rapid"
)

// Replicas compact independently, and a simulation must not depend on which worker ran a batch.
func TestOutputDoesNotDependOnEarlierBatches(t *testing.T) {
	var used Encoder
	rapid.Check(t, func(t *rapid.T) {
		p, codec := randomContent(t), rapid.SampledFrom(allCodecs).Draw(t, "codec")
		most := rapid.SampledFrom([]int{10, 1 << 20, 1 << 20}).Draw(t, "limit") // a failure must leave no state either
		got, err := used.Append(nil, codec, 3, bytes.NewReader(p), int64(len(p)), most)
		want, wantErr := new(Encoder).Append(nil, codec, 3, bytes.NewReader(p), int64(len(p)), most)
		if !bytes.Equal(got, want) || (err == nil) != (wantErr == nil) {
			t.Fatalf("%v: got %d bytes and %v, want %d bytes and %v", codec, len(got), err, len(want), wantErr)
		}
	})
}

func TestSmallBatchesReuseTheirCodec(t *testing.T) {
	var e Encoder
	p := bytes.Repeat([]byte("record "), 100)
	allocated := func() uint64 {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		for _, codec := range []Codec{Gzip, Zstd} {
			if _, err := e.Append(nil, codec, 3, bytes.NewReader(p), int64(len(p)), 1<<20); err != nil {
				t.Fatal(err)
			}
		}
		runtime.ReadMemStats(&after)
		return after.TotalAlloc - before.TotalAlloc
	}
	if first, second := allocated(), allocated(); second > first/10 {
		t.Errorf("allocated bytes: got %d after %d for the first batches, want at most a tenth", second, first)
	}
}
