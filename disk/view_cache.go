package disk

import (
	"encoding/binary"

	"github.com/dgraph-io/ristretto/v2"

	"barnabas/core/assert"
	"barnabas/core/env"
)

// viewCache keeps parts of files that nobody holds any more, as many bytes as it may. Which ones, ristretto decides by how often they were
// asked for. Who reads files keeps what he has just read for a while: offered here at once, a part that others want a moment later
// would often be refused. Its zero value keeps nothing.
type viewCache struct {
	entries *ristretto.Cache[string, *region]
}

// newViewCache returns a cache of so many bytes; 0: none.
func newViewCache(bytes int64) viewCache {
	if bytes <= 0 {
		return viewCache{}
	}
	kept, err := ristretto.NewCache(&ristretto.Config[string, *region]{
		NumCounters: max(1000, 10*bytes/typicalViewBytes), MaxCost: bytes, IgnoreInternalCost: true, OnExit: onViewEvicted,
		// How often a part was asked for counts at once: parts are few and large, and 64 of them, as is usual, may be all there are.
		BufferItems: 1,
	})
	assert.That(err == nil, "ristretto takes these bounds")
	return viewCache{kept}
}

// typicalViewBytes is about what a part has.
const typicalViewBytes = 1 << 20

// get returns the part, held once more, or nil.
func (c viewCache) get(p fileRange) *region {
	if c.entries == nil {
		return nil
	}
	r, ok := c.entries.Get(p.key())
	if !ok || r == nil || r.fileRange != p || !r.tryRef() { // it may be on its way out
		return nil
	}
	return r
}

// offer hands the only hold of a region over to the cache. It says whether the cache took it; even so it may soon give it up.
func (c viewCache) offer(r *region) bool {
	if c.entries == nil || r.inCache.Swap(true) {
		return false
	}
	size := len(r.pages)
	if !r.mapped {
		size = env.BlockBytes << sizeClass(size) // what a buffer takes
	}
	if c.entries.Set(r.key(), r, int64(size)) {
		return true
	}
	r.inCache.Store(false)
	return false
}

// onViewEvicted takes a region out of the cache, on a goroutine of ristretto's. Others may hold it still, and offer it again.
func onViewEvicted(r *region) {
	if r != nil {
		r.inCache.Store(false)
		r.unref()
	}
}

// close gives everything up.
func (c viewCache) close() {
	if c.entries != nil {
		c.entries.Close()
	}
}

// key is the part's name for ristretto.
func (p fileRange) key() string {
	b := make([]byte, 0, 56)
	for _, n := range []uint64{
		p.device, p.number, uint64(p.mtime), uint64(p.ctime), uint64(p.fileSize), uint64(p.offset), uint64(p.size),
	} {
		b = binary.NativeEndian.AppendUint64(b, n)
	}
	return string(b)
}
