package simdisk

import (
	"barnabas/core/env"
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
