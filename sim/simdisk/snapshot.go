package simdisk

import (
	"barnabas/core/assert"
	"barnabas/core/env"
)

// Snapshot is what a machine's disk held durably at some time. The zero Snapshot is an empty disk. It does not change,
// and any machine can be restored to it.
type Snapshot struct{ root *inode }

// Snapshot returns the durable image of the disk: names, lengths and bytes that a power loss now would leave for sure.
func (m *Machine) Snapshot() Snapshot {
	m.applyCompleted()
	return Snapshot{m.root.durableCopy(map[*inode]*inode{})}
}

// Restore makes the disk what it was when the snapshot was taken (fault D13), or what another machine's was (P4).
// Requires: no process uses the machine.
func (m *Machine) Restore(s Snapshot) {
	assert.That(len(m.disks) == 0, "a disk is restored at rest")
	if s.root == nil {
		s.root = &inode{isDir: true}
	}
	m.pending, m.pendingHead, m.dirChanges, m.lostNames = nil, 0, nil, nil
	m.root = s.root.durableCopy(map[*inode]*inode{})
	m.root.key = m.newInodeKey("")
	m.walk(false, func(path string, f *inode) { f.key = m.newInodeKey(path) })
	m.recomputeUsage()
	m.countFault("D13")
}

// durableCopy copies an inode and all that it names for sure, once, as a power loss leaves it that takes what it may.
func (f *inode) durableCopy(copies map[*inode]*inode) *inode {
	if c := copies[f]; c != nil {
		return c
	}
	c := &inode{key: f.key, seq: f.seq, isDir: f.isDir, size: f.durableSize, durableSize: f.durableSize}
	copies[f] = c
	for block := range f.slots {
		if p := f.slots[block].durable(); p != nil && int64(block)*env.BlockBytes < f.durableSize {
			c.ensureSlots(block + 1)
			c.slots[block].live = p.share()
		}
	}
	for block, h := range f.corruption.All {
		c.corruption.Set(block, h)
	}
	for name, child := range f.durableNames.All {
		d := child.durableCopy(copies)
		c.names.Set(name, d)
		c.durableNames.Set(name, d)
	}
	return c
}
