package client

import (
	"context"
	"time"

	"barnabas/cmd/internal/batches"
)

// Fetcher returns a function that fetches a partition's batches at an offset below the end of the
// selection. It retries for RetryTimeout, and is not safe for concurrent use.
func (w *Selection) Fetcher(s *Session, topic string, partition int32) func(offset int64) (batches.Fetched, error) {
	return w.scanner(s, topic, partition).fetchWithRetries
}

func (w *Selection) scanner(s *Session, topic string, partition int32) *partitionScanner {
	return &partitionScanner{session: s, topic: topic, partition: partition, readCommitted: w.ReadCommitted}
}

// SkipGap returns the offset of the first record in a range, or the end of the range if it has none.
// Aborted records, markers and compaction leave gaps, of which franz-go's consumer shows nothing.
// After a failed fetch or the timeout, SkipGap returns the offset that it has reached.
func (w *Selection) SkipGap(s *Session, topic string, partition int32, in OffsetRange, timeout time.Duration) int64 {
	ctx, cancel := context.WithTimeout(s.Ctx, timeout)
	defer cancel()
	scanner, hasRecord := w.scanner(s, topic, partition), false
	for in.Start < in.End && !hasRecord {
		f, err := scanner.fetch(ctx, in.Start)
		if err != nil {
			break
		}
		in.Start, err = f.Scan(time.Now().Add(RetryTimeout), func(*batches.Record) bool {
			hasRecord = true
			return false
		})
		if err != nil || in.Start == f.Offset {
			break
		}
	}
	return min(in.Start, in.End)
}
