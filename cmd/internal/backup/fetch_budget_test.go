package backup

import (
	"sync"
	"testing"
	"testing/synctest"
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
			var workers sync.WaitGroup
			stored := make(chan struct{})
			for range fetchWorkers {
				workers.Go(func() {
					b.reserve()
					<-stored
					b.release()
				})
			}
			synctest.Wait()
			if b.holders != step.workers {
				t.Errorf("workers after chunks of %d bytes: got %d, want %d", step.bytes, b.holders, step.workers)
			}
			close(stored)
			workers.Wait()
		}
	})
}
