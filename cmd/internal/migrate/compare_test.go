package migrate

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"barnabas/cmd/internal/batches"
	"barnabas/cmd/internal/client"
	"barnabas/core/record"
	"barnabas/fuzz/sample"
)

// memoryLog returns a log with one batch, in which each number is the key of a record.
func memoryLog(keys ...[]int) partitionLog {
	all := slices.Concat(keys...)
	b := record.NewBuilder(nil, 0, 0)
	for _, key := range all {
		b.Append(1, fmt.Append(nil, key), []byte("value"))
	}
	batch := b.Finish(0)
	return partitionLog{
		OffsetRange: client.OffsetRange{End: int64(len(all))}, read: new(atomic.Int64),
		fetch: func(offset int64) (batches.Fetched, error) {
			return batches.Fetched{Offset: offset, Batches: batch}, nil
		},
	}
}

func numbers(first, end int) (all []int) {
	for n := first; n < end; n++ {
		all = append(all, n)
	}
	return all
}

func TestDuplicatesBeyondTheBuffers(t *testing.T) {
	sample.Skip(t)
	const n = maxBufferedEntries + 100
	p := &partition{source: memoryLog(numbers(0, n)), target: memoryLog(numbers(0, n-1), numbers(5, n))}
	var c comparison
	if err := p.compareSequences(&c, 1); err != nil || c.records != n || !strings.Contains(fmt.Sprint(c), fmt.Sprint("duplicates of ", n-6)) {
		t.Errorf("got %+v, %v", c, err)
	}
}

func TestMoreKeysThanFitInMemory(t *testing.T) {
	const n, maxKeys = 60, 7
	p := &partition{source: memoryLog(numbers(0, n)), target: memoryLog(numbers(9, n), numbers(0, n))}
	var c keyComparison
	if err := p.compareKeys(&c, maxKeys); err != nil || c.records != n || c.difference != "" {
		t.Errorf("got %+v, %v", c, err)
	}
	p.source.read = new(atomic.Int64)
	if err := p.compareKeys(&c, maxKeys); err != nil || p.source.read.Load() != n {
		t.Errorf("records read from the source: got %d and error %v, want %d", p.source.read.Load(), err, n)
	}
	for missing := range n {
		p.target, c = memoryLog(numbers(0, missing), numbers(missing+1, n)), keyComparison{}
		if err := p.compareKeys(&c, maxKeys); err != nil || !strings.HasSuffix(c.difference, fmt.Sprint("source offset ", missing)) {
			t.Errorf("without key %d: got %+v, %v", missing, c, err)
		}
	}
}

func TestMoreLeadingRecordsThanFitInMemory(t *testing.T) {
	p := &partition{source: memoryLog(numbers(0, 20)), target: memoryLog(numbers(0, 9), numbers(0, 20))}
	p.source.Start = 10
	for maxKeys, want := range map[int]string{5: levelInconclusive, 10: levelWarning} {
		if c, err := p.compare(maxKeys); err != nil || len(c.findings) != 1 || c.findings[0].Level != want {
			t.Errorf("%d keys: got %+v and error %v, want the level %s", maxKeys, c, err, want)
		}
	}
}

func TestCopyThatRetentionIsAboutToDelete(t *testing.T) {
	p := &partition{source: memoryLog(numbers(0, 20)), target: memoryLog(numbers(0, 20), numbers(0, 20))}
	for segmentBytes, want := range map[int64]string{100: levelError, 1000: levelWarning} {
		p.policy.targetRetention = retention{hasSizeLimit: true, bytes: 400, segmentBytes: segmentBytes}
		var c comparison
		if err := p.checkRetention(&c); err != nil || len(c.findings) != 1 || c.findings[0].Level != want {
			t.Errorf("segment.bytes=%d: got %+v and error %v, want the level %s", segmentBytes, c, err, want)
		}
	}
}
