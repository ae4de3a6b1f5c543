package simdisk

import (
	"slices"

	"barnabas/core/env"
	"barnabas/core/ordered"
	"barnabas/sim/kernel"
)

// walk visits what is below the root in the order of paths, folders before what is in them.
func (m *Machine) walk(durable bool, visit func(path string, f *inode)) {
	m.root.walk("", durable, visit)
}

func (f *inode) walk(prefix string, durable bool, visit func(path string, f *inode)) {
	names := &f.names
	if durable {
		names = &f.durableNames
	}
	for name, child := range names.All {
		visit(prefix+name, child)
		if child.isDir {
			child.walk(prefix+name+"/", durable, visit)
		}
	}
}

// forEachInode visits everything below the root once, in the order of paths.
func (m *Machine) forEachInode(visit func(f *inode)) {
	m.visitGeneration++
	m.root.forEach(m.visitGeneration, visit)
}

func (f *inode) forEach(round uint64, visit func(f *inode)) {
	for _, e := range f.names.entries {
		if e.inode.visitGeneration == round {
			continue
		}
		e.inode.visitGeneration = round
		visit(e.inode)
		if e.inode.isDir {
			e.inode.forEach(round, visit)
		}
	}
}

// Files returns the paths of all files as a process sees them, in ascending order of their names, folder by folder.
func (m *Machine) Files() []string { return m.files(false) }

// Names returns the names in a folder as a process sees them, in ascending order; none if there is no such folder.
func (m *Machine) Names(dir string) (names []string) {
	m.applyCompleted()
	if f := m.find(dir); f != nil {
		for name := range f.names.All {
			names = append(names, name)
		}
	}
	return names
}

// DurableFiles returns the paths of the files whose names are stable. A change of names that is not synced yet may
// still take one away.
func (m *Machine) DurableFiles() []string { return m.files(true) }

func (m *Machine) files(durable bool) (paths []string) {
	m.applyCompleted()
	m.walk(durable, func(path string, f *inode) {
		if !f.isDir {
			paths = append(paths, path)
		}
	})
	return paths
}

// Bytes returns what a process would read of the file at path, and whether there is one.
func (m *Machine) Bytes(path string) ([]byte, bool) { return m.BytesIn(path, newBytes) }

// DurableBytes returns the stable image of the file whose stable name is path, and whether there is one: the bytes and
// the length of the last sync. Later writes may be on the disk too, but nobody may rely on them.
func (m *Machine) DurableBytes(path string) ([]byte, bool) { return m.DurableBytesIn(path, newBytes) }

func newBytes(size int) []byte { return make([]byte, size) }

// BytesIn is Bytes in memory that take gives, with any content.
func (m *Machine) BytesIn(path string, take func(size int) []byte) ([]byte, bool) {
	m.applyCompleted()
	f := m.find(path)
	if f == nil || f.isDir {
		return nil, false
	}
	p := take(int(f.size))
	f.read(p, 0)
	return p, true
}

// DurableBytesIn is DurableBytes in memory that take gives, with any content.
func (m *Machine) DurableBytesIn(path string, take func(size int) []byte) ([]byte, bool) {
	m.applyCompleted()
	f := m.findDurable(path)
	if f == nil || f.isDir {
		return nil, false
	}
	p := take(int(f.durableSize))
	at := 0
	for block := 0; block < len(f.slots) && at < len(p); block++ {
		end := min(at+env.BlockBytes, len(p))
		f.slots[block].durable().copyTo(p[at:end], 0)
		at = end
	}
	clear(p[at:])
	return p, true
}

// Hash returns a hash of the whole state: names, lengths and bytes, live and stable.
func (m *Machine) Hash() uint64 {
	m.applyCompleted()
	h := uint64(len(m.dirChanges))
	for _, durable := range []bool{false, true} {
		m.walk(durable, func(path string, f *inode) {
			h = mixHash(h, kernel.HashBytes([]byte(path)))
			h = mixHash(h, f.hash())
		})
		h = mixHash(h, 1)
	}
	return h
}

func (f *inode) hash() uint64 {
	h := mixHash(mixHash(1, uint64(f.size)), uint64(f.durableSize))
	if f.isDir {
		h++
	}
	for block := range f.slots {
		s := &f.slots[block]
		if s.live == nil && s.dirty == nil {
			continue
		}
		h = mixHash(h, uint64(block)<<32|uint64(s.live.checksum()))
		if s.dirty != nil {
			h = mixHash(h, uint64(s.dirty.durable.checksum()))
		}
	}
	for block, harm := range f.corruption.All {
		if harm.unreadable {
			h = mixHash(h, uint64(block))
		}
	}
	return h
}

func mixHash(h, v uint64) uint64 {
	h = (h ^ v) * 0x9e3779b97f4a7c15
	return h ^ h>>29
}

// Clone returns a machine of its own in the same state, operations in progress included, without a process. Machines
// share pages, which do not change; any thread may use the clone.
func (m *Machine) Clone() *Machine {
	m.ownsMaps = false
	c := &Machine{
		kernel: m.kernel, node: m.node, id: m.id, profile: m.profile,
		createCounts: m.createCounts, pathSeqs: m.pathSeqs, visitGeneration: m.visitGeneration, boots: m.boots, corruptionCount: m.corruptionCount, hasCleanChanges: m.hasCleanChanges, exhaustive: m.exhaustive,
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

// copier copies what one machine has, each inode once.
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
