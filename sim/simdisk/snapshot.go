package simdisk

import (
	"barnabas/core/assert"
	"barnabas/core/env"
)

// Snapshot is an immutable copy of a disk's durable state. Any machine can be restored to it. The
// zero Snapshot is an empty disk.
type Snapshot struct{ root *inode }

// Snapshot returns the disk's durable names, sizes and contents.
func (m *Machine) Snapshot() Snapshot {
	m.applyCompleted()
	return Snapshot{m.root.durableCopy(map[*inode]*inode{})}
}

// LiveSnapshot is Snapshot for the names, sizes and contents that a process would read.
func (m *Machine) LiveSnapshot() Snapshot {
	m.applyCompleted()
	return Snapshot{m.root.liveCopy(map[*inode]*inode{})}
}

// Restore replaces the disk's contents with a snapshot of the same machine (fault D13) or of
// another one (P4). No process may be using the machine.
func (m *Machine) Restore(s Snapshot) {
	assert.That(len(m.disks) == 0, "no process uses the machine during Restore")
	if s.root == nil {
		s.root = &inode{isDir: true}
	}
	m.pending, m.pendingHead, m.dirChanges, m.lostNames = nil, 0, nil, nil
	m.device.crash(PowerLoss)
	m.root = s.root.durableCopy(map[*inode]*inode{})
	m.root.key = m.newInodeKey("")
	m.walk(false, func(path string, f *inode) { f.key = m.newInodeKey(path) })
	m.recomputeUsage()
	m.countFault("D13")
}

// SetLocation sets env.DiskDescription.Location, which is unknown until then. A change makes the
// files a copy, whereas Restore is a snapshot of the device. No process may be using the machine.
func (m *Machine) SetLocation(location string) {
	assert.That(len(m.disks) == 0, "no process uses the machine during SetLocation")
	m.location = location
}

// durableCopy recursively copies the durable state of an inode, as left by a power loss that loses
// all unsynced data. Each inode is copied once.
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

// liveCopy is durableCopy for the live state of an inode, which becomes the durable state of the copy.
func (f *inode) liveCopy(copies map[*inode]*inode) *inode {
	if c := copies[f]; c != nil {
		return c
	}
	c := &inode{key: f.key, seq: f.seq, isDir: f.isDir, size: f.size, durableSize: f.size}
	copies[f] = c
	for block := range f.slots {
		if p := f.block(block); p != nil && int64(block)*env.BlockBytes < f.size {
			c.ensureSlots(block + 1)
			c.slots[block].live = p.share()
		}
	}
	for block, h := range f.corruption.All {
		c.corruption.Set(block, h)
	}
	for name, child := range f.names.All {
		d := child.liveCopy(copies)
		c.names.Set(name, d)
		c.durableNames.Set(name, d)
	}
	return c
}
