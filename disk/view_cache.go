package disk

import (
	"encoding/binary"

	"github.com/dgraph-io/ristretto/v2"

	"barnabas/core/assert"
	"barnabas/core/env"
)

// cache keeps parts of files that nobody holds any more, as many bytes as it may. Which ones, ristretto decides by how often they were
// asked for. Who reads files keeps what he has just read for a while: offered here at once, a part that others want a moment later
// would often be refused. Its zero value keeps nothing.
type cache struct {
	kept *ristretto.Cache[string, *region]
}

// newCache returns a cache of so many bytes; 0: none.
func newCache(bytes int64) cache {
	if bytes <= 0 {
		return cache{}
	}
	kept, err := ristretto.NewCache(&ristretto.Config[string, *region]{
		NumCounters: max(1000, 10*bytes/cachedBytes), MaxCost: bytes, IgnoreInternalCost: true, OnExit: forget,
		// How often a part was asked for counts at once: parts are few and large, and 64 of them, as is usual, may be all there are.
		BufferItems: 1,
	})
	assert.That(err == nil, "ristretto takes these bounds")
	return cache{kept}
}

// cachedBytes is about what a part has.
const cachedBytes = 1 << 20

// find returns the part, held once more, or nil.
func (c cache) find(p part) *region {
	if c.kept == nil {
		return nil
	}
	r, ok := c.kept.Get(p.key())
	if !ok || r == nil || r.part != p || !r.hold() { // it may be on its way out
		return nil
	}
	return r
}

// offer hands the only hold of a region over to the cache. It says whether the cache took it; even so it may soon give it up.
func (c cache) offer(r *region) bool {
	if c.kept == nil || r.kept.Swap(true) {
		return false
	}
	size := len(r.pages)
	if !r.mapped {
		size = env.BlockBytes << class(size) // what a buffer takes
	}
	if c.kept.Set(r.key(), r, int64(size)) {
		return true
	}
	r.kept.Store(false)
	return false
}

// forget takes a region out of the cache, on a goroutine of ristretto's. Others may hold it still, and offer it again.
func forget(r *region) {
	if r != nil {
		r.kept.Store(false)
		r.drop()
	}
}

// close gives everything up.
func (c cache) close() {
	if c.kept != nil {
		c.kept.Close()
	}
}

// key is the part's name for ristretto.
func (p part) key() string {
	b := make([]byte, 0, 56)
	for _, n := range []uint64{
		p.device, p.number, uint64(p.modified), uint64(p.changed), uint64(p.length), uint64(p.offset), uint64(p.size),
	} {
		b = binary.NativeEndian.AppendUint64(b, n)
	}
	return string(b)
}
