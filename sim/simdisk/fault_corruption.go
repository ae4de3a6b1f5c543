package simdisk

import "barnabas/core/env"

// Target identifies one block of a file.
type Target struct {
	Path  string
	Block int
}

// Corruption describes a fault's damage to data that was durable or was reported as durable.
type Corruption struct {
	Fault string // ID in the fault matrix
	Path  string // for a lost directory entry, only its name
	// Block is the index of the block in the file, or CorruptLength or CorruptName.
	Block int
}

// Values of Corruption.Block for corrupt metadata.
const (
	CorruptLength = -1
	CorruptName   = -2
)

// blockCorruption is an inode's record of one corrupt block.
type blockCorruption struct {
	fault      string
	original   *page // the correct contents
	unreadable bool
}

// clearCorruption forgets the corruption of a block that has been overwritten.
func (f *inode) clearCorruption(block int) {
	if f.corruption.Len() > 0 {
		f.corruption.Delete(block)
	}
}

// recordCorruption marks a durable block as corrupt. If it is corrupt already, the original
// contents on record are kept.
func (m *Machine) recordCorruption(f *inode, block int, h blockCorruption) {
	if old, ok := f.corruption.Get(block); ok {
		h.original = old.original
	}
	f.corruption.Set(block, h)
}

// Corruptions lists the corruption that has not been overwritten, sorted by path and block.
func (m *Machine) Corruptions() (all []Corruption) {
	m.applyCompleted()
	m.walk(false, func(path string, f *inode) {
		for block, h := range f.corruption.All {
			all = append(all, Corruption{h.fault, path, block})
		}
	})
	return append(all, m.lostNames...)
}

// UncorruptedBytes returns the contents of the file at path, with corrupt blocks replaced by their
// correct contents, and whether the file exists.
func (m *Machine) UncorruptedBytes(path string) ([]byte, bool) {
	p, ok := m.Bytes(path)
	if !ok {
		return nil, false
	}
	f := m.find(path)
	for block, h := range f.corruption.All {
		at := block * env.BlockBytes
		if block >= 0 && at < len(p) && f.isClean(block) {
			h.original.copyTo(p[at:min(at+env.BlockBytes, len(p))], 0)
		}
	}
	return p, true
}

// Blocks lists the candidates for corruption: the durable nonzero blocks of the files whose durable
// path matches pattern, sorted by path.
func (m *Machine) Blocks(pattern string) (all []Target) {
	m.applyCompleted()
	m.walk(true, func(path string, f *inode) {
		if f.isDir || !Match(pattern, path) {
			return
		}
		for block := range f.slots {
			if f.slots[block].durable() != nil && int64(block)*env.BlockBytes < f.durableSize {
				all = append(all, Target{path, block})
			}
		}
	})
	return all
}

// targetInode returns the file at the target's durable path, or nil if the block does not exist.
func (m *Machine) targetInode(t Target) *inode {
	m.applyCompleted()
	f := m.findDurable(t.Path)
	if f == nil || f.isDir || t.Block >= len(f.slots) || int64(t.Block)*env.BlockBytes >= f.durableSize {
		return nil
	}
	return f
}

// Unreadable makes reads of a block fail with env.ErrIO until it is overwritten (fault D8). It
// reports whether the block exists.
func (m *Machine) Unreadable(t Target) bool {
	f := m.targetInode(t)
	if f == nil {
		return false
	}
	m.recordCorruption(f, t.Block, blockCorruption{"D8", f.slots[t.Block].durable().share(), true})
	m.countFault("D8")
	return true
}

// Rot is a kind of silent corruption of data at rest.
type Rot uint8

// The kinds of silent corruption.
const (
	FlipBit    Rot = iota // flip a random bit
	ZeroSector            // zero a random sector
	ZeroBlock
	Noise // write random bytes in a random sector
)

// Rot corrupts a durable block (fault D9). It reports whether any byte changed.
func (m *Machine) Rot(t Target, how Rot) bool {
	f := m.targetInode(t)
	if f == nil {
		return false
	}
	s := &f.slots[t.Block]
	m.corruptionCount++
	random := func(n uint64) uint64 {
		return m.kernel.Random.Below(n, streamRot, m.id, f.key, uint64(t.Block), m.corruptionCount, n)
	}
	length := min(f.durableSize-int64(t.Block)*env.BlockBytes, env.BlockBytes)
	before := s.durable().data()
	after := before
	sector := after[random(uint64(length+sectorBytes-1)/sectorBytes)*sectorBytes:][:sectorBytes]
	switch how {
	case FlipBit:
		bit := random(uint64(length) * 8)
		after[bit/8] ^= 1 << (bit % 8)
	case ZeroSector:
		clear(sector)
	case ZeroBlock:
		clear(after[:])
	case Noise:
		m.fillGarbage(sector, f.key, uint64(t.Block), m.corruptionCount)
	}
	if after == before {
		return false
	}
	m.corruptBlock(f, t.Block, m.newPage(after[:]), "D9")
	m.countFault("D9")
	return true
}

// Flip flips one bit of the durable byte at offset (fault D9). It reports whether it did; unsynced
// data cannot be flipped.
func (m *Machine) Flip(path string, offset int64) bool {
	block := int(offset / env.BlockBytes)
	f := m.targetInode(Target{path, block})
	if f == nil || f.slots[block].dirty != nil {
		return false
	}
	page := f.slots[block].durable().data()
	page[offset%env.BlockBytes] ^= 4
	m.corruptBlock(f, block, m.newPage(page[:]), "D9")
	m.countFault("D9")
	return true
}

// corruptBlock replaces the durable page of a block. Unsynced versions are kept, and reads still
// see them.
func (m *Machine) corruptBlock(f *inode, block int, p *page, fault string) {
	f.ensureSlots(block + 1)
	s := &f.slots[block]
	m.recordCorruption(f, block, blockCorruption{fault, s.durable().share(), false})
	if s.dirty == nil {
		s.live = p
	} else {
		s.dirty.durable = p
	}
}

// Remove durably deletes a file, as an external program would, and reports whether it existed. A
// process that has it open can still use it.
func (m *Machine) Remove(path string) bool {
	m.applyCompleted()
	err := m.remove(path)
	m.syncDirChanges(nil, m.clock)
	return err == nil
}

// Create durably writes a new file, as an external program would. It fails if the disk is full.
func (m *Machine) Create(path string, content []byte) error {
	m.applyCompleted()
	f, err := m.create(path)
	if err != nil {
		return err
	}
	if err := m.write(f, content, 0, 0); err != nil {
		m.Remove(path)
		return err
	}
	m.sync(f, m.clock)
	m.syncDirChanges(nil, m.clock)
	return nil
}

// Rewrite replaces the contents of a file with the result of change, which may have any length. It
// reports whether the file exists.
func (m *Machine) Rewrite(path string, change func([]byte) []byte) bool {
	p, ok := m.Bytes(path)
	if !ok {
		return false
	}
	f := m.find(path)
	for _, block := range f.dirtyBlocks { // a killed process may have left unsynced blocks
		if !f.isClean(block) {
			m.putDurable(f, block, f.slots[block].live.share())
		}
	}
	p, f.dirtyBlocks = change(p), nil
	m.usedBytes += roundUpToBlock(int64(len(p))) - roundUpToBlock(f.size)
	f.size, f.durableSize, f.unsyncedSizes, f.fakeSyncedClock = int64(len(p)), int64(len(p)), nil, 0
	for at := 0; at < len(p); at += env.BlockBytes {
		block, bytes := at/env.BlockBytes, p[at:min(at+env.BlockBytes, len(p))]
		f.ensureSlots(block + 1)
		old, fresh := f.slots[block].live, m.newPage(bytes)
		if was, is := old.data(), fresh.data(); was == is {
			continue
		}
		old = old.share()
		m.putDurable(f, block, fresh)
		m.recordCorruption(f, block, blockCorruption{"D9", old, false})
	}
	m.dropBeyondEOF(f)
	m.countFault("D9")
	return true
}

// read reads into p at offset and returns the byte count. It fails if a block in the range is
// unreadable.
func (m *Machine) read(f *inode, p []byte, offset int64) (int64, error) {
	if f.corruption.Len() > 0 && len(p) > 0 {
		last := min(offset+int64(len(p)), f.size) - 1
		for block := offset / env.BlockBytes; block <= last/env.BlockBytes && offset <= last; block++ {
			if f.unreadable(block) {
				return 0, env.ErrIO
			}
		}
	}
	return f.read(p, offset), nil
}

// unreadable reports whether the device cannot read the block and the page cache has no copy.
func (f *inode) unreadable(block int64) bool {
	isInFile := block*env.BlockBytes < f.size // a truncation frees the block
	return isInFile && f.corruption.Len() > 0 && f.corruption.At(int(block)).unreadable && f.isClean(int(block))
}

// isClean reports whether reads of a block return its durable contents.
func (f *inode) isClean(block int) bool { return block >= len(f.slots) || f.slots[block].dirty == nil }

// edgesReadable reports whether the partial blocks at both ends of a range are readable, which a
// read-modify-write requires.
func (f *inode) edgesReadable(from, to int64) bool {
	return (from%env.BlockBytes == 0 || !f.unreadable(from/env.BlockBytes)) &&
		(to%env.BlockBytes == 0 || !f.unreadable(to/env.BlockBytes))
}
