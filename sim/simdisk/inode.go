package simdisk

import (
	"slices"

	"barnabas/core/env"
	"barnabas/core/ordered"
)

// inode is a file or directory, independent of its names.
type inode struct {
	key   uint64 // keys its random choices
	seq   uint64 // number of operations submitted on it
	opens int
	links int // number of live directory entries that refer to it

	// File state. Slots beyond the file size may hold data that a crash can bring back.
	slots       []blockSlot
	dirtyBlocks []int // blocks with unsynced versions; may contain duplicates and clean blocks
	size        int64
	// modified is the time of the last write. See Machine.Wall.
	modified      env.Timestamp
	durableSize   int64         // the size as of the last sync
	unsyncedSizes []sizeVersion // sizes since the last sync; the last one equals size
	// fakeSyncedClock is the clock of the newest size that a fake sync reported as durable, or 0.
	fakeSyncedClock uint64
	corruption      ordered.Map[int, blockCorruption] // by block

	// Directory state: the live entries and the durable entries.
	isDir        bool
	names        dirEntries
	durableNames dirEntries

	visitGeneration uint64 // Machine.visitGeneration of the last traversal that visited it
	clonedAs        *inode // the inode's copy, while the machine is being cloned
}

// sizeVersion is a size that a file has had since the last sync.
type sizeVersion struct {
	size  int64
	clock uint64
	seq   uint64
}

// maxSizeVersions limits the number of unsynced sizes per file, like maxBlockVersions for blocks.
const maxSizeVersions = 16

// mayDropVersion reports whether an unsynced version that was current from one clock until the next
// may be forgotten. A sync that was submitted in that period has to make it durable.
func (m *Machine) mayDropVersion(f *inode, from, until uint64) bool {
	return !m.exhaustive && !slices.ContainsFunc(m.pending[m.pendingHead:], func(o *operation) bool {
		covers := o.kind == OpSyncAll || o.kind == OpSync && o.file == f
		return covers && from <= o.submitClock && o.submitClock < until
	})
}

// nextSeq returns the sequence number of the file's next operation.
func (f *inode) nextSeq() uint64 {
	f.seq++
	return f.seq
}

// ensureSlots grows the file to at least count slots.
func (f *inode) ensureSlots(count int) {
	if count <= len(f.slots) {
		return
	}
	if count > cap(f.slots) {
		f.slots = slices.Grow(f.slots, count-len(f.slots))
	}
	f.slots = f.slots[:count]
}

func (f *inode) block(at int) *page {
	if at < len(f.slots) {
		return f.slots[at].live
	}
	return nil
}

// resize sets the live size and records it as unsynced.
func (m *Machine) resize(f *inode, size int64, seq uint64) {
	if size == f.size {
		return
	}
	f.size = size
	if n := len(f.unsyncedSizes); n >= maxSizeVersions && m.mayDropVersion(f, f.unsyncedSizes[n-2].clock, f.unsyncedSizes[n-1].clock) {
		f.unsyncedSizes = slices.Delete(f.unsyncedSizes, n-2, n-1)
	}
	f.unsyncedSizes = append(f.unsyncedSizes, sizeVersion{size, m.clock, seq})
}

// read copies the data at offset into p and returns the byte count.
func (f *inode) read(p []byte, offset int64) int64 {
	end := min(offset+int64(len(p)), f.size)
	for at := offset; at < end; {
		within := at % env.BlockBytes
		n := min(env.BlockBytes-within, end-at)
		f.block(int(at/env.BlockBytes)).copyTo(p[at-offset:][:n], int(within))
		at += n
	}
	return max(end-offset, 0)
}

// write writes p to the page cache.
func (m *Machine) write(f *inode, p []byte, offset int64, seq uint64) error {
	end := offset + int64(len(p))
	if len(p) == 0 {
		return nil
	}
	if !f.edgesReadable(offset, end) {
		return env.ErrIO
	}
	if end > f.size {
		if err := m.allocate(f.size, end); err != nil {
			if n := m.shortWriteBytes(f, offset, len(p), seq); n > 0 && m.write(f, p[:n], offset, seq) != nil {
				return env.ErrIO
			}
			return err
		}
	}
	m.BytesWritten += uint64(len(p))
	m.touch(f)
	grows := end > f.size
	for at := offset; at < end; {
		block := int(at / env.BlockBytes)
		within := at % env.BlockBytes
		n := min(env.BlockBytes-within, end-at)
		bytes := p[at-offset:][:n]
		v := blockVersion{clock: m.clock, seq: seq, withResize: grows && at+n > f.size}
		if n == env.BlockBytes {
			v.page = m.newPage(bytes)
		} else {
			whole := f.block(block).data()
			copy(whole[within:], bytes)
			v.page = m.allocPage(whole[:])
		}
		m.putVersion(f, block, v)
		at += n
	}
	if grows {
		m.resize(f, end, seq)
	}
	return nil
}

// touch updates the file's modification time.
func (m *Machine) touch(f *inode) {
	if m.Wall != nil {
		f.modified = m.Wall()
	}
}

// writeSync makes the blocks of a direct write durable and takes ownership of them.
func (m *Machine) writeSync(o *operation) error {
	f := o.file
	length := len(o.blocks) * env.BlockBytes
	if err := m.growDurably(f, o.offset+int64(length)); err != nil {
		return err
	}
	m.Syncs++
	m.BytesWritten += uint64(length)
	m.touch(f)
	first := int(o.offset / env.BlockBytes)
	for i, p := range o.blocks {
		m.putDurable(f, first+i, p)
	}
	o.blocks = o.blocks[:0]
	return nil
}

// growDurably durably extends a file to at least end bytes.
func (m *Machine) growDurably(f *inode, end int64) error {
	if end > f.size {
		if err := m.allocate(f.size, end); err != nil {
			return err
		}
		f.size = end
	}
	f.durableSize = max(f.durableSize, end)
	f.raiseUnsyncedSizes()
	return nil
}

// raiseUnsyncedSizes raises the unsynced sizes to the durable size, because no crash can leave
// less.
func (f *inode) raiseUnsyncedSizes() {
	same := true
	for i := range f.unsyncedSizes {
		f.unsyncedSizes[i].size = max(f.unsyncedSizes[i].size, f.durableSize)
		same = same && f.unsyncedSizes[i].size == f.durableSize
	}
	if same {
		f.unsyncedSizes = f.unsyncedSizes[:0]
	}
}

// truncate sets the file size. The removed range reads as zeros if the file grows again.
func (m *Machine) truncate(f *inode, size int64, seq uint64) error {
	if size == f.size {
		return nil
	}
	if !f.edgesReadable(0, min(size, f.size)) {
		return env.ErrIO
	}
	if err := m.allocate(f.size, size); err != nil {
		return err
	}
	for block := int(size / env.BlockBytes); block < len(f.slots) && size < f.size; block++ {
		old := f.slots[block].live
		if old == nil {
			continue
		}
		v := blockVersion{clock: m.clock, seq: seq, withResize: true, truncation: true}
		if within := size - int64(block)*env.BlockBytes; within > 0 {
			v.page = m.newPage(old.bytes[:min(int(within), len(old.bytes))])
		}
		m.putVersion(f, block, v)
	}
	m.resize(f, size, seq)
	return nil
}

// sync makes the writes and size changes durable that had completed when the sync was submitted.
func (m *Machine) sync(f *inode, submitClock uint64) {
	slices.Sort(f.dirtyBlocks)
	left := f.dirtyBlocks[:0]
	for _, block := range slices.Compact(f.dirtyBlocks) {
		if m.syncBlock(f, block, submitClock) {
			left = append(left, block)
		}
	}
	f.dirtyBlocks = left
	at := len(f.unsyncedSizes) - 1
	for at >= 0 && f.unsyncedSizes[at].clock > submitClock {
		at--
	}
	if at >= 0 {
		f.durableSize = f.unsyncedSizes[at].size
		if f.fakeSyncedClock <= f.unsyncedSizes[at].clock {
			f.fakeSyncedClock = 0
		}
		f.unsyncedSizes = slices.Delete(f.unsyncedSizes, 0, at+1)
	}
	if m.profile.Strictness == Ordered {
		m.syncDirChanges(nil, submitClock)
	}
}
