package backup

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestLargeChunksAreFetchedByFewerWorkers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFetchBudget()
		for _, step := range []struct{ bytes, times, workers int }{
			{maxChunkBytes + 1<<20, 1, fetchWorkers}, {16<<20 + 100, 1, 2}, {100, 1, 2}, {64 << 20, 1, 1}, {100, 20, fetchWorkers},
		} {
			for range step.times {
				b.observe(step.bytes)
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			var releases []func()
			for range fetchWorkers {
				if release, err := b.reserve(ctx); err == nil {
					releases = append(releases, release)
				}
			}
			cancel()
			if len(releases) != step.workers {
				t.Errorf("workers after chunks of %d bytes: got %d, want %d", step.bytes, len(releases), step.workers)
			}
			for _, release := range releases {
				release()
			}
		}
	})
}
