package backup

import "sync"

// maxFetchedBytes lets all workers run unless their chunks are far larger than maxChunkBytes.
const maxFetchedBytes = (2*fetchWorkers + 1) * maxChunkBytes

// fetchBudget bounds the bytes that the workers hold. A broker sends a batch whole, however few bytes
// were requested, so each worker is assumed to hold as much as the largest recent chunk.
type fetchBudget struct {
	mu       sync.Mutex
	released sync.Cond
	holders  int
	expected int // the bytes of each holder
}

func newFetchBudget() *fetchBudget {
	b := &fetchBudget{}
	b.released.L = &b.mu
	return b
}

// reserve waits until there is room for another chunk, or no other worker holds one.
func (b *fetchBudget) reserve() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for b.holders > 0 && b.expected > maxFetchedBytes/(b.holders+1) {
		b.released.Wait()
	}
	b.holders++
}

func (b *fetchBudget) release() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.holders--
	b.released.Broadcast()
}

// observe records the size of a chunk. Earlier ones fade, so that one large batch does not slow down the
// whole backup.
func (b *fetchBudget) observe(bytes int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.expected = max(bytes, b.expected-b.expected/8)
}
