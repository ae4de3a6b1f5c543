package simdisk

import (
	"slices"

	"barnabas/core/env"
	"barnabas/core/task"
)

// DirectWrite is a direct write that was done.
type DirectWrite struct {
	Path   string
	Block  int // the first
	Blocks int
	At     task.Instant
}

// recordWrite takes note of a direct write, of which the last few are remembered.
func (m *Machine) recordWrite(o *operation) {
	if o.handle == nil {
		return
	}
	copy(m.recentWrites[1:], m.recentWrites[:])
	m.recentWrites[0] = DirectWrite{o.handle.path, int(o.offset / env.BlockBytes), len(o.buf) / env.BlockBytes, o.due}
}

// LastWrites returns the last direct writes to files of the pattern, as far as they are remembered, in the order in which
// they were done. A process that is gone leaves none.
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
