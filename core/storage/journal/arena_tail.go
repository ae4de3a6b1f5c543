package journal

import (
	"barnabas/core/mutant"
	"barnabas/core/storage/internal/tailcache"
)

// A chunk that leaves the arena is offered to the tail cache (rule A10). If the cache admits it,
// reads still find it, even after its segment was recycled.

// Contents returns the description of the chunk that holds a batch which was just appended.
func (j *Journal) Contents(at Location) *tailcache.Contents {
	c := j.arena.newest
	if at.IsExternal() {
		c = j.arena.segments[at.Segment][0]
	}
	if c.contents == nil {
		c.contents = tailcache.NewContents(len(c.memory))
	}
	return c.contents
}

// cachedChunk is a chunk in the tail cache, which holds one pin of it.
type cachedChunk chunk

// Evict hides the chunk from reads. Its last reader frees it.
func (t *cachedChunk) Evict() {
	c := (*chunk)(t)
	if mutant.On(mutant.EvictedTailServed) {
		clear(c.memory[c.used/2:]) // as the memory's next user would
		return
	}
	c.arena.unindex(c)
	c.Release()
}
