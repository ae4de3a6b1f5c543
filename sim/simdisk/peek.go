package simdisk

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
