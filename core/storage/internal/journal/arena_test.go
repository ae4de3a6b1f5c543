package journal

import (
	"testing"

	"barnabas/core/task"
)

// Read-backs get their own chunks, and the next commit continues in the previous commit's chunk.
// Otherwise most of the arena would be empty, and more data would have to be read back.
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

// The file may be corrupt where the appended bytes are intact.
func TestAppendedBytesArePreferredToAReadAhead(t *testing.T) {
	appended, read := &chunk{segment: 1, base: 4096, used: 4096}, &chunk{segment: 1, used: 8192, cold: true}
	a := newArena(nil, 1<<20)
	a.adopt(appended)
	a.adopt(read)
	for position, want := range map[uint32]*chunk{100: read, 5000: appended} {
		if got := a.find(Location{Segment: 1, Position: position}, 100); got != want {
			t.Errorf("position %d: got the chunk %+v, want %+v", position, got, want)
		}
	}
}
