package simdisk

import (
	"slices"

	"barnabas/core/env"
	"barnabas/core/task"
)

// DirectWrite describes a completed direct write.
type DirectWrite struct {
	Path   string
	Block  int // index of the first block
	Blocks int
	At     task.Instant
}

// recordWrite adds a direct write to the short list of recent writes.
func (m *Machine) recordWrite(o *operation) {
	if o.handle == nil {
		return
	}
	copy(m.recentWrites[1:], m.recentWrites[:])
	m.recentWrites[0] = DirectWrite{o.handle.path, int(o.offset / env.BlockBytes), len(o.buf) / env.BlockBytes, o.due}
}

// LastWrites returns those of the few most recent direct writes that match pattern, oldest first. A
// crash clears the list.
func (m *Machine) LastWrites(pattern string) (all []DirectWrite) {
	m.applyCompleted()
	for _, w := range m.recentWrites {
		if w.Blocks > 0 && Match(pattern, w.Path) {
			all = append(all, w)
		}
	}
	slices.Reverse(all)
	return all
}
