package storage

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"runtime"
	"testing"

	"github.com/klauspost/compress/s2"

	"barnabas/core/compress"
	"barnabas/core/record"
)

// dropFirstRecord rewrites a snappy batch of a small record and the given one, and returns the bytes
// that this allocated.
func dropFirstRecord(key, value []byte) (allocated uint64, _ error) {
	b := record.NewBuilder(nil, 0, 0)
	b.Append(1, nil, nil)
	b.Append(1, key, value)
	plain := b.Finish(0)
	h, _ := record.ParseHeader(plain)
	p := append(bytes.Clone(plain[:record.HeaderBytes]), s2.EncodeSnappyBetter(nil, plain[record.HeaderBytes:])...)
	record.Repack(p, &h, int(compress.Snappy))

	var w filterScratch
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	left, err := w.selectRecords(p, &h, [2]uint64{}, func(r scannedRecord) bool { return r.offset > 0 })
	if err == nil {
		_, err = w.encodeSelected(p, &h, left, h.BaseTimestamp)
	}
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc, err
}

func TestCompactionStreamsKeysAndValues(t *testing.T) {
	key, value := bytes.Repeat([]byte("k"), 6<<20), bytes.Repeat([]byte("v"), 6<<20)
	if allocated, err := dropFirstRecord(key, value); err != nil || allocated > uint64(len(key)) {
		t.Errorf("got %d allocated bytes and error %v, want less than one field", allocated, err)
	}
}

func TestCompactionBoundsTheGrowthOfABatch(t *testing.T) {
	period := make([]byte, 40<<10) // beyond the broker's window
	_, _ = rand.NewChaCha8([32]byte{}).Read(period)
	if _, err := dropFirstRecord(nil, bytes.Repeat(period, 2*maxBatchGrowth/len(period))); !errors.Is(err, compress.ErrOutput) {
		t.Errorf("got %v, want %v", err, compress.ErrOutput)
	}
}
