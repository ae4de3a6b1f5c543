package simdisk

import (
	"barnabas/core/assert"
	"barnabas/core/env"
)

// Target is one block of a file at rest.
type Target struct {
	Path  string
	Block int
}

// Corruption is what a fault did to what was durable, or was said to be.
type Corruption struct {
	Fault string // the row of the fault matrix
	Path  string // of a name that is lost: the name alone
	// Block is the file's block, or one of the next two.
	Block int
}

// The damage that is not of a block.
const (
	CorruptLength = -1
	CorruptName   = -2
)

// blockCorruption is damage as the file has it, by block.
type blockCorruption struct {
	fault      string
	original   *page // what should be there
	unreadable bool
}

// clearCorruption forgets a block's damage, since it was written anew.
func (f *inode) clearCorruption(block int) {
	if f.corruption.Len() > 0 {
		f.corruption.Delete(block)
	}
}

// recordCorruption notes that a stable block is not what it should be. What it should be stays what it was.
func (m *Machine) recordCorruption(f *inode, block int, h blockCorruption) {
	if old, ok := f.corruption.Get(block); ok {
		h.original = old.original
	}
	f.corruption.Set(block, h)
}

// Corruptions lists the damage that was not written over since, by path and block.
func (m *Machine) Corruptions() (all []Corruption) {
	m.applyCompleted()
	m.walk(false, func(path string, f *inode) {
		for block, h := range f.corruption.All {
			all = append(all, Corruption{h.fault, path, block})
		}
	})
	return append(all, m.lostNames...)
}

// UncorruptedBytes returns what Bytes would if there were no damage within the file.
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

// Blocks lists the blocks that hold something durable other than zeros, of the files whose durable name fits the
// pattern, by path: what damage may be aimed at.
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

// targetInode returns the file whose durable name the target has, or nil when the block is not there.
func (m *Machine) targetInode(t Target) *inode {
	m.applyCompleted()
	f := m.findDurable(t.Path)
	if f == nil || f.isDir || t.Block >= len(f.slots) || int64(t.Block)*env.BlockBytes >= f.durableSize {
		return nil
	}
	return f
}

// Unreadable makes reads of a block fail with env.ErrIO until it is written anew (fault D8). It says whether it is there.
func (m *Machine) Unreadable(t Target) bool {
	f := m.targetInode(t)
	if f == nil {
		return false
	}
	m.recordCorruption(f, t.Block, blockCorruption{"D8", f.slots[t.Block].durable().share(), true})
	m.countFault("D8")
	return true
}

// Rot is a way for bytes at rest to go bad.
type Rot uint8

// The ways.
const (
	FlipBit    Rot = iota // any one bit
	ZeroSector            // any sector
	ZeroBlock
	Noise // in any sector
)

// Rot damages a block at rest (fault D9). It says whether any byte is another one now.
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

// Flip turns one bit of a file at rest over, in the byte at the offset (fault D9). It says whether that was possible: what is not synced yet
// is no rest.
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

// corruptBlock puts a page where another one is durable. Unsynced versions stay, and are what is read.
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

// Remove takes a file at rest away for good, as another program would. It says whether the file was there. Requires: no process uses the machine.
func (m *Machine) Remove(path string) bool {
	assert.That(len(m.disks) == 0, "a file is removed at rest")
	err := m.remove(path)
	m.syncDirChanges(nil, m.clock)
	m.recomputeUsage()
	return err == nil
}

// Rewrite changes a file at rest in any way: change gets its bytes and returns those that will be there, of any length.
// It says whether the file is there. Requires: no process uses the machine.
func (m *Machine) Rewrite(path string, change func([]byte) []byte) bool {
	assert.That(len(m.disks) == 0, "a file is rewritten at rest")
	p, ok := m.Bytes(path)
	if !ok {
		return false
	}
	f := m.find(path)
	p = change(p)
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
	m.recomputeUsage()
	m.countFault("D9")
	return true
}

// read reads bytes at offset and returns how many there are, unless one of their blocks is unreadable.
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

// unreadable says whether the device cannot give the block and nobody has it in memory.
func (f *inode) unreadable(block int64) bool {
	return f.corruption.Len() > 0 && f.corruption.At(int(block)).unreadable && f.isClean(int(block))
}

// isClean says whether reads of a block see what is durable.
func (f *inode) isClean(block int) bool { return block >= len(f.slots) || f.slots[block].dirty == nil }

// edgesReadable says whether the blocks at both ends of a range can be written in part, for which they must be read first.
func (f *inode) edgesReadable(from, to int64) bool {
	return (from%env.BlockBytes == 0 || !f.unreadable(from/env.BlockBytes)) &&
		(to%env.BlockBytes == 0 || !f.unreadable(to/env.BlockBytes))
}
