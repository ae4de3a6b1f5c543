package simdisk

import (
	"barnabas/core/env"
	"barnabas/sim/kernel"
)

// walk visits everything below the root in path order, each directory before its contents.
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

// forEachInode visits each inode below the root once, in path order.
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

// Files returns the paths of all live files, depth first and sorted by name within each directory.
func (m *Machine) Files() []string { return m.files(false) }

// Names returns the sorted live names in a directory, or nothing if it does not exist.
func (m *Machine) Names(dir string) (names []string) {
	m.applyCompleted()
	if f := m.find(dir); f != nil {
		for name := range f.names.All {
			names = append(names, name)
		}
	}
	return names
}

// DurableFiles returns the paths of the files in the durable tree. An unsynced directory change may
// still remove one of them in a crash.
func (m *Machine) DurableFiles() []string { return m.files(true) }

func (m *Machine) files(durable bool) []string {
	m.applyCompleted()
	return m.paths(durable)
}

func (m *Machine) paths(durable bool) (paths []string) {
	m.walk(durable, func(path string, f *inode) {
		if !f.isDir {
			paths = append(paths, path)
		}
	})
	return paths
}

// Bytes returns the contents that a process would read from the file at path, and whether the file
// exists.
func (m *Machine) Bytes(path string) ([]byte, bool) { return m.BytesIn(path, newBytes) }

// DurableBytes returns the contents, as of the last sync, of the file at path in the durable tree,
// and whether the file exists. Later writes may survive a crash too, but that is not guaranteed.
func (m *Machine) DurableBytes(path string) ([]byte, bool) { return m.DurableBytesIn(path, newBytes) }

func newBytes(size int) []byte { return make([]byte, size) }

// BytesIn returns the contents that a process would read from the file at path, and whether the
// file exists. It gets its memory from take, which need not zero it.
func (m *Machine) BytesIn(path string, take func(size int) []byte) ([]byte, bool) {
	m.applyCompleted()
	return m.Peek(path, take)
}

// DurableBytesIn returns the contents of the file at path as of the last sync (see DurableBytes).
// It gets its memory from take, which need not zero it.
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

// Hash returns a hash of all live and durable names, sizes and contents.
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
