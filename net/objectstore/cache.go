package objectstore

import (
	"bytes"
	"fmt"
	"hash/maphash"
	"sync"
	"sync/atomic"

	"github.com/dgraph-io/ristretto/v2"
)

const (
	// smallRangeBytes is the size up to which a range, such as a trailer, is cached on its first read.
	smallRangeBytes = 64 << 10
	// headStart is the number of reads that are credited to a range when it enters the cache.
	headStart = 2
	// hashSlots is the size of the cache's two hash tables.
	hashSlots = 4096
)

// CacheCounts are the counters of the read cache.
type CacheCounts struct {
	Hits, Misses        int64 // reads that were served from memory, and those that went to the store
	HitBytes, MissBytes int64
}

// cache holds ranges of objects that are read repeatedly. ristretto selects them by frequency. A
// large range is offered to it only on its second read, so that a one-time scan copies nothing.
type cache struct {
	closing sync.RWMutex                     // ristretto must not be used during its Close
	entries *ristretto.Cache[string, []byte] // nil if the cache is disabled or closed

	seed maphash.Seed
	// generations is indexed by the hash of an object's name, and is part of each key. Incrementing
	// one drops all ranges of the object at once, including those that are still being read.
	generations [hashSlots]atomic.Uint64
	missed      [hashSlots]atomic.Uint64 // hashes of keys that were recently read once

	hits, misses, hitBytes, missBytes atomic.Int64
}

func newCache(capacity int64) *cache {
	c := &cache{seed: maphash.MakeSeed()}
	if capacity > 0 {
		// The error is for a zero in one of these fields. Reads are few and large, so each one is
		// counted at once instead of being buffered.
		c.entries, _ = ristretto.NewCache(&ristretto.Config[string, []byte]{
			MaxCost: capacity, NumCounters: min(max(10*(capacity/smallRangeBytes), 1000), 1<<20), BufferItems: 1,
		})
	}
	return c
}

// CacheCounts returns the counters of the read cache.
func (s *Store) CacheCounts() CacheCounts {
	c := s.cache
	return CacheCounts{c.hits.Load(), c.misses.Load(), c.hitBytes.Load(), c.missBytes.Load()}
}

func (c *cache) generation(name string) *atomic.Uint64 {
	return &c.generations[maphash.String(c.seed, name)%hashSlots]
}

func (c *cache) invalidate(name string) { c.generation(name).Add(1) }

func (c *cache) key(name string, offset int64, length int) string {
	return fmt.Sprintf("%d %d %d %s", c.generation(name).Load(), offset, length, name)
}

// get copies a cached range to p.
func (c *cache) get(key string, p []byte) (n int, ok bool) {
	c.closing.RLock()
	data, ok := c.entries.Get(key)
	c.closing.RUnlock()
	if !ok {
		c.misses.Add(1)
		return 0, false
	}
	c.hits.Add(1)
	c.hitBytes.Add(int64(len(data)))
	return copy(p, data), true
}

// offer takes a range that was read after a miss, and may cache a copy.
func (c *cache) offer(key string, p []byte) {
	c.missBytes.Add(int64(len(p)))
	hash := maphash.String(c.seed, key)
	if c.missed[hash%hashSlots].Swap(hash) != hash && len(p) > smallRangeBytes {
		return
	}
	c.closing.RLock()
	defer c.closing.RUnlock()
	if c.entries == nil || int64(len(p)) > c.entries.MaxCost() {
		return
	}
	c.entries.Set(key, bytes.Clone(p), int64(len(p)))
	c.entries.Wait() // for the admission, so that copies cannot pile up in ristretto's queue
	// In a repeated scan, each missed range has been read once more than the cached ones ahead of it,
	// and would evict them just before their turn. So an admitted range gets a head start.
	if _, isAdmitted := c.entries.GetTTL(key); isAdmitted {
		for range headStart {
			c.entries.Get(key)
		}
	}
}

func (c *cache) close() {
	c.closing.Lock()
	defer c.closing.Unlock()
	c.entries.Close()
	c.entries = nil
}
