package journal

import (
	"testing"

	"barnabas/core/task"
)

// What is read back takes memory of its own. The next commit goes on in the rest of that in which the last one was laid out: else
// most of the arena would hold nothing, and what it should hold would have to be read back, too.
func TestReadsDoNotEndTheUseOfMemory(t *testing.T) {
	r, s, _ := newJournalWithCommits(t, 3, 3000, true)
	r.options.ChunkBytes = 48 << 10
	r.mustOpen()
	append1 := func() *chunk {
		r.step(func() { r.journal.Append(Entry{Kind: Append, Log: 1}, make([]byte, 100), false) })
		return r.journal.arena.newest
	}
	first := append1()
	for _, it := range s.items {
		r.runTask(func(t *task.Task) { mustWait(t, r.journal.Load(it.at, uint32(len(it.payload)))) })
		if next := append1(); next != first {
			t.Fatalf("after a read, a commit takes %d bytes of new memory, with %d of %d used", len(next.memory), first.used, len(first.memory))
		}
	}
}
