package disk

import (
	"encoding/binary"

	"github.com/dgraph-io/ristretto/v2"

	"barnabas/core/assert"
	"barnabas/core/env"
)

// viewCache is a size-limited cache of regions that are no longer referenced. ristretto selects
// them by access frequency. Regions are offered only on release, because the reader caches them for
// a while itself, and ristretto would often reject a new region that others need a moment later.
// The zero value caches nothing.
type viewCache struct {
	entries *ristretto.Cache[string, *region]
}

// newViewCache returns a cache of the given size. Size 0 disables it.
func newViewCache(bytes int64) viewCache {
	if bytes <= 0 {
		return viewCache{}
	}
	kept, err := ristretto.NewCache(&ristretto.Config[string, *region]{
		NumCounters: max(1000, 10*bytes/typicalViewBytes), MaxCost: bytes, IgnoreInternalCost: true, OnExit: onViewEvicted,
		// Count each access immediately. Regions are few and large, and the usual buffer of 64
		// might cover all of them.
		BufferItems: 1,
	})
	assert.That(err == nil, "the ristretto configuration is valid")
	return viewCache{kept}
}

// typicalViewBytes is the approximate size of a region.
const typicalViewBytes = 1 << 20

// get returns the cached region with a new reference, or nil.
func (c viewCache) get(p fileRange) *region {
	if c.entries == nil {
		return nil
	}
	r, ok := c.entries.Get(p.key())
	if !ok || r == nil || r.fileRange != p || !r.tryRef() { // the region may be in the process of eviction
		return nil
	}
	return r
}

// offer transfers a region's last reference to the cache and reports whether the cache took it. The
// region may still be evicted soon after.
func (c viewCache) offer(r *region) bool {
	if c.entries == nil || r.inCache.Swap(true) {
		return false
	}
	size := len(r.pages)
	if !r.mapped {
		size = env.BlockBytes << sizeClass(size) // the buffer's actual size
	}
	if c.entries.Set(r.key(), r, int64(size)) {
		return true
	}
	r.inCache.Store(false)
	return false
}

// onViewEvicted runs on a ristretto goroutine when a region is evicted. Readers may still reference
// the region and offer it again.
func onViewEvicted(r *region) {
	if r != nil {
		r.inCache.Store(false)
		r.unref()
	}
}

// close evicts all regions.
func (c viewCache) close() {
	if c.entries != nil {
		c.entries.Close()
	}
}

// key returns the range's ristretto key.
func (p fileRange) key() string {
	b := make([]byte, 0, 56)
	for _, n := range []uint64{
		p.device, p.number, uint64(p.mtime), uint64(p.ctime), uint64(p.fileSize), uint64(p.offset), uint64(p.size),
	} {
		b = binary.NativeEndian.AppendUint64(b, n)
	}
	return string(b)
}
