package backup

import (
	"context"
	"sync"

	"golang.org/x/sync/semaphore"
)

// maxFetchedBytes lets all workers run unless their chunks are far larger than maxChunkBytes.
const maxFetchedBytes = (2*fetchWorkers + 1) * maxChunkBytes

// fetchBudget bounds the bytes that the workers hold. A broker sends a batch whole, however few bytes
// were requested, so a worker reserves as much as the largest recent chunk.
type fetchBudget struct {
	reserved *semaphore.Weighted

	mu       sync.Mutex
	expected int64
}

func newFetchBudget() *fetchBudget {
	return &fetchBudget{reserved: semaphore.NewWeighted(maxFetchedBytes)}
}

// reserve waits until there is room for another chunk.
func (b *fetchBudget) reserve(ctx context.Context) (release func(), err error) {
	b.mu.Lock()
	bytes := min(b.expected, maxFetchedBytes)
	b.mu.Unlock()
	return func() { b.reserved.Release(bytes) }, b.reserved.Acquire(ctx, bytes)
}

// observe records the size of a chunk. Earlier ones fade, so that one large batch does not slow down the
// whole backup.
func (b *fetchBudget) observe(bytes int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.expected = max(int64(bytes), b.expected-b.expected/8)
}
