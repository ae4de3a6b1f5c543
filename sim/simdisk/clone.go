package simdisk

import (
	"slices"

	"barnabas/core/ordered"
)

// Clone returns an independent machine in the same state, including in-flight operations, with no
// process attached. The two share immutable pages, so any goroutine may use the clone. It has no Limits.
func (m *Machine) Clone() *Machine {
	m.ownsMaps = false
	c := &Machine{
		kernel: m.kernel, node: m.node, id: m.id, profile: m.profile,
		createCounts: m.createCounts, pathSeqs: m.pathSeqs, visitGeneration: m.visitGeneration, boots: m.boots, location: m.location, corruptionCount: m.corruptionCount, hasCleanChanges: m.hasCleanChanges, exhaustive: m.exhaustive,
		clock: m.clock, usedBytes: m.usedBytes, issued: m.issued, maxCompleted: m.maxCompleted, fullUntil: m.fullUntil, fullBytes: m.fullBytes,
	}
	a := copier{}
	c.root = a.inode(m.root)
	for _, change := range m.dirChanges {
		change.dir = a.inode(change.dir)
		if change.to != nil {
			change.to = a.inode(change.to)
		}
		c.dirChanges = append(c.dirChanges, change)
	}
	c.lostNames = slices.Clone(m.lostNames)
	if m.inFlight() > 0 {
		deadDisk := &Disk{machine: c, dead: true}
		for _, o := range m.pending[m.pendingHead:] {
			c.pending = append(c.pending, a.operation(o, deadDisk))
		}
	}
	for _, f := range a.copied {
		f.clonedAs = nil
	}
	return c
}

// copier deep-copies a machine's inodes, each one once.
type copier struct{ copied []*inode }

func (a *copier) inode(f *inode) *inode {
	if f.clonedAs != nil {
		return f.clonedAs
	}
	c := &inode{}
	*c = *f
	f.clonedAs = c
	a.copied = append(a.copied, f)
	c.dirtyBlocks, c.unsyncedSizes = slices.Clone(f.dirtyBlocks), slices.Clone(f.unsyncedSizes)
	if len(f.slots) > 0 {
		c.slots = make([]blockSlot, len(f.slots))
	}
	for i := range f.slots {
		c.slots[i] = f.slots[i].clone()
	}
	c.names, c.durableNames = a.names(&f.names), a.names(&f.durableNames)
	c.corruption = ordered.Map[int, blockCorruption]{}
	for block, h := range f.corruption.All {
		c.corruption.Set(block, h)
	}
	return c
}

func (a *copier) names(n *dirEntries) (c dirEntries) {
	c.entries = slices.Clone(n.entries)
	for i := range c.entries {
		c.entries[i].inode = a.inode(c.entries[i].inode)
	}
	return c
}

func (s *blockSlot) clone() blockSlot {
	if s.dirty == nil {
		return blockSlot{live: s.live.share()}
	}
	s.dirty.durable.share()
	for _, v := range s.dirty.versions {
		v.page.share()
	}
	d := *s.dirty
	d.versions = slices.Clone(d.versions)
	return blockSlot{live: s.live, dirty: &d}
}

func (a *copier) operation(o *operation, disk *Disk) *operation {
	c := &operation{
		disk: disk, kind: o.kind, number: o.number, key: o.key, seq: o.seq, submitClock: o.submitClock, due: o.due,
		path: o.path, to: o.to, mode: o.mode, offset: o.offset, copied: slices.Clone(o.copied),
	}
	if o.fault != nil {
		fault := *o.fault
		c.fault = &fault
	}
	if o.file != nil {
		c.file = a.inode(o.file)
	}
	for _, p := range o.blocks {
		c.blocks = append(c.blocks, p.share())
	}
	return c
}
