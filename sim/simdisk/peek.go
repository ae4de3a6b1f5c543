package simdisk

import (
	"io"

	"barnabas/core/env"
)

// Operations that are due are applied lazily, and the moment affects what a later sync covers. The
// methods in this file apply none, so an observer may call them at any time without changing the
// run. They show every operation whose completion the process has seen.

// PeekFiles returns the paths of all live files, in the order of Files.
func (m *Machine) PeekFiles() []string { return m.paths(false) }

// Peek returns the live contents of the file at path, and whether the file exists. It gets its
// memory from take, which need not zero it.
func (m *Machine) Peek(path string, take func(size int) []byte) ([]byte, bool) {
	f := m.find(path)
	if f == nil || f.isDir {
		return nil, false
	}
	p := take(int(f.size))
	f.read(p, 0)
	return p, true
}

// PeekFile returns a reader of the file at path, or nil if there is none. If durable is set, it has
// the name and the contents as of their last syncs. It is valid until the next operation takes effect.
func (m *Machine) PeekFile(path string, durable bool) *io.SectionReader {
	find := m.find
	if durable {
		find = m.findDurable
	}
	switch f := find(path); {
	case f == nil || f.isDir:
		return nil
	case durable:
		return io.NewSectionReader(peekedFile{f, true}, 0, f.durableSize)
	default:
		return io.NewSectionReader(peekedFile{f, false}, 0, f.size)
	}
}

// peekedFile reads the live or the durable blocks of a file, regardless of its size.
type peekedFile struct {
	file      *inode
	isDurable bool
}

func (f peekedFile) ReadAt(p []byte, offset int64) (int, error) {
	for done := 0; done < len(p); {
		block, within := (int(offset)+done)/env.BlockBytes, (int(offset)+done)%env.BlockBytes
		contents, n := f.file.block(block), min(env.BlockBytes-within, len(p)-done)
		if f.isDurable && block < len(f.file.slots) {
			contents = f.file.slots[block].durable()
		}
		contents.copyTo(p[done:done+n], within)
		done += n
	}
	return len(p), nil
}
