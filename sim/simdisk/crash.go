package simdisk

import (
	"cmp"
	"slices"

	"barnabas/core/env"
)

// Crash is a way to stop without being asked.
type Crash uint8

// The ways.
const (
	ProcessDeath Crash = iota // P1: the process is gone, the page cache stays
	PowerLoss                 // P2: what was not synced may be gone too
)

func (c Crash) String() string { return [...]string{"process", "power"}[c] }

// ProcessDied ends what the present process does with the disk. Operations that the device is done with keep their
// effect; each one in progress takes effect wholly, partly or not. A WriteSync in progress may be there for whoever
// reads it and yet not survive a power loss. Call it before the node's Kill, so that unwinding tasks change nothing.
func (m *Machine) ProcessDied() {
	m.applyCompleted()
	m.crash(ProcessDeath, m.newRandomChooser())
}

// PowerLost is ProcessDied, and of everything not synced each part is there or not, as the Strictness allows. What is
// left is stable.
func (m *Machine) PowerLost() {
	m.applyCompleted()
	m.crash(PowerLoss, m.newRandomChooser())
}

// LoseCache drops what was not synced, as a power loss does, but keeps the boot id: the file system
// failed and was mounted again.
func (m *Machine) LoseCache() {
	m.PowerLost()
	m.boots--
}

// crash applies one crash state, chosen by c.
func (m *Machine) crash(kind Crash, c crashChooser) {
	m.undoUnconfirmedMisdirects()
	for _, o := range m.pending[m.pendingHead:] {
		m.reportProgress(o, Interrupted)
	}
	pending := slices.Clone(m.pending[m.pendingHead:])
	slices.SortFunc(pending, func(a, b *operation) int { return cmp.Compare(a.number, b.number) })
	pending = slices.DeleteFunc(pending, func(o *operation) bool { return o.fault.suppressesEffect() })
	c.reorder(kind, pending)
	m.pending, m.pendingHead = nil, 0
	if kind == ProcessDeath {
		for _, o := range pending {
			m.interrupt(o, c)
		}
	} else {
		m.boots++
		m.losePower(pending, c)
	}
	for _, d := range m.disks {
		d.dead = true
		d.buffers.abandon()
	}
	m.disks, m.locks, m.recentWrites = nil, nil, [4]DirectWrite{}
	m.recomputeUsage()
}

// recomputeUsage finds out what is used when no process is left that has files open.
func (m *Machine) recomputeUsage() {
	m.usedBytes = 0
	m.forEachInode(func(f *inode) {
		f.opens, f.links = 0, 0
		m.usedBytes += roundUpToBlock(f.size)
	})
	m.root.countLinks()
}

// countLinks counts names; half a rename may leave two of one file.
func (f *inode) countLinks() {
	for _, e := range f.names.entries {
		e.inode.links++
		if e.inode.isDir {
			e.inode.countLinks()
		}
	}
}

// interrupt decides what an operation in progress did when its process died.
func (m *Machine) interrupt(o *operation, c crashChooser) {
	m.clock++
	switch o.kind {
	case OpWriteAt:
		parts := roundUpToBlock(o.offset%env.BlockBytes+int64(len(o.copied))) / env.BlockBytes
		keep := int64(c.choose(uint64(parts)+1, streamInterrupted, o.key, o.seq, 0))
		size := min(max(keep*env.BlockBytes-o.offset%env.BlockBytes, 0), int64(len(o.copied)))
		_ = m.write(o.file, o.copied[:size], o.offset, o.seq)
	case OpWriteSync:
		m.interruptDirectWrite(o, c)
	default:
		if c.choose(2, streamInterrupted, o.key, o.seq, 0) == 1 {
			m.applyOrphaned(o)
		}
	}
}

// interruptDirectWrite leaves a direct write durable, visible in whole or in part, or nothing of it.
func (m *Machine) interruptDirectWrite(o *operation, c crashChooser) {
	count := uint64(len(o.blocks))
	if count == 0 {
		return
	}
	seen := c.choose(count+2, streamInterrupted, o.key, o.seq, 0)
	if seen > count {
		_ = m.writeSync(o)
		return
	}
	for i, p := range o.blocks[:seen] {
		whole := p.data()
		_ = m.write(o.file, whole[:], o.offset+int64(i)*env.BlockBytes, o.seq)
	}
}

// applyOrphaned applies an operation of a process that is not there any more. Its error is nobody's.
func (m *Machine) applyOrphaned(o *operation) {
	switch o.kind {
	case OpWriteAt:
		_ = m.write(o.file, o.copied, o.offset, o.seq)
	case OpTruncate:
		_ = m.truncate(o.file, o.offset, o.seq)
	case OpSync:
		m.sync(o.file, o.submitClock)
	case OpSize, OpReadAt, OpList, OpLock, OpWriteSync:
	default:
		m.applyToTree(o)
	}
}

// losePower applies a power loss: what was in progress is as good as unsynced, and direct writes are torn.
func (m *Machine) losePower(pending []*operation, c crashChooser) {
	for _, o := range pending {
		if o.kind != OpSync && o.kind != OpSyncDir { // to survive is a choice below
			m.clock++
			m.applyOrphaned(o)
		}
	}
	lost := m.resolveDirChanges(c)
	m.forEachInode(func(f *inode) {
		if !f.isDir {
			lost = m.resolveFile(f, c) || lost
		}
	})
	torn := false
	for _, o := range pending {
		if o.kind == OpWriteSync && o.file.visitGeneration == m.visitGeneration && len(o.blocks) > 0 {
			torn = m.tear(o, c) || torn
		}
	}
	if lost {
		m.countFault("D2")
	}
	if torn {
		m.countFault("D3")
	}
}

// resolveDirChanges decides which changes of names are left and makes the outcome both the live and the stable tree. It
// says whether any was lost.
func (m *Machine) resolveDirChanges(c crashChooser) (lost bool) {
	prefix := uint64(len(m.dirChanges))
	if m.profile.Strictness == Ordered && prefix > 0 {
		last := m.dirChanges[prefix-1]
		prefix = c.choose(prefix+1, streamName, last.key, 0, 0)
		if prefix < uint64(len(m.dirChanges)) && m.dirChanges[prefix].renameHalf == 1 {
			prefix++ // a rename is whole
		}
	}
	kept := false
	for i, change := range m.dirChanges {
		whole := change.renameHalf == 1 && i > 0 && m.dirChanges[i-1].clock == change.clock &&
			(m.profile.Strictness != Adversarial || change.to.isDir)
		switch {
		case m.profile.Strictness == Ordered:
			kept = uint64(i) < prefix
		case !whole:
			kept = c.choose(2, streamName, change.key, change.renameHalf, 0) == 1
		}
		if kept {
			change.makeDurable()
		}
		lost = lost || !kept
		if change.fakeSynced && !kept {
			m.lostNames = append(m.lostNames, Corruption{"D4", change.name, CorruptName})
		}
	}
	m.dirChanges, m.hasCleanChanges = nil, false
	m.root.revertToDurable()
	return lost
}

// revertToDurable makes the stable names of a folder and all below it the live ones.
func (f *inode) revertToDurable() {
	f.names.entries = append(f.names.entries[:0], f.durableNames.entries...)
	for _, e := range f.names.entries {
		if e.inode.isDir {
			e.inode.revertToDurable()
		}
	}
}

// resolveFile decides which length and which version of each unsynced block of a file are left. It says whether anything
// was lost.
func (m *Machine) resolveFile(f *inode, c crashChooser) (lost bool) {
	size, clock := f.durableSize, uint64(0)
	if n := len(f.unsyncedSizes); n > 0 {
		at := c.choose(uint64(n)+1, streamLength, f.key, f.unsyncedSizes[n-1].seq, 0)
		if at > 0 {
			size, clock = f.unsyncedSizes[at-1].size, f.unsyncedSizes[at-1].clock
		}
		lost = at < uint64(n)
	}
	slices.Sort(f.dirtyBlocks)
	for _, block := range slices.Compact(f.dirtyBlocks) {
		if s := &f.slots[block]; s.dirty != nil {
			lost = m.resolveBlock(f, block, size, clock, c) || lost
		}
	}
	f.dirtyBlocks, f.unsyncedSizes = f.dirtyBlocks[:0], f.unsyncedSizes[:0]
	f.size, f.durableSize = size, size
	m.dropBeyondEOF(f)
	if clock < f.fakeSyncedClock {
		f.corruption.Set(CorruptLength, blockCorruption{fault: "D4"})
	}
	f.fakeSyncedClock = 0
	return lost
}

// resolveBlock decides which version of a block is left when the file has the size that it got at clock.
func (m *Machine) resolveBlock(f *inode, block int, size int64, clock uint64, c crashChooser) (lost bool) {
	d := f.slots[block].dirty
	low, high := 0, len(d.versions)
	if m.profile.Strictness == Ordered {
		low, high = d.orderedBounds(clock)
	}
	start := int64(block) * env.BlockBytes
	if start >= size {
		m.putDurable(f, block, nil)
		return false
	}
	seq := d.versions[len(d.versions)-1].seq
	at := low + int(c.choose(uint64(high-low)+1, streamPage, f.key, seq, uint64(block)))
	before, corrupt := f.corruption.Get(block)
	promise, broken := d.lostFakeSync(at)
	if !m.maybeTearBlock(f, block, at, seq, c) {
		m.keepVersion(f, block, at)
	}
	switch {
	case at == 0 && corrupt:
		f.corruption.Set(block, before)
	case broken:
		f.corruption.Set(block, blockCorruption{fault: "D4", original: promise})
	}
	return at < len(d.versions)
}

// maybeTearBlock leaves a block torn or as garbage instead, where the file system is so bad and the draw says so.
func (m *Machine) maybeTearBlock(f *inode, block, at int, seq uint64, c crashChooser) bool {
	if m.profile.Strictness != Adversarial {
		return false
	}
	d := f.slots[block].dirty
	left := d.at(at).data()
	switch {
	case at > 0 && c.rarely(streamTear, f.key, seq, uint64(block)):
		k := (1 + c.choose(sectorsPerBlock-1, streamTear, f.key, seq, uint64(block)<<8|1)) * sectorBytes
		d.at(at-1).copyTo(left[k:], int(k))
	case at == 0 && int64(block)*env.BlockBytes >= f.durableSize && c.rarely(streamGarbage, f.key, seq, uint64(block)):
		m.fillGarbage(left[:], f.key, seq, uint64(block))
	default:
		return false
	}
	m.putDurable(f, block, m.newPage(left[:]))
	return true
}

// keepVersion makes the at-th state of a block the only one.
func (m *Machine) keepVersion(f *inode, block, at int) {
	d := f.slots[block].dirty
	left := d.at(at)
	for i := range len(d.versions) + 1 {
		if i != at {
			m.freePage(d.at(i))
		}
	}
	if left != nil && len(left.bytes) == 0 {
		m.freePage(left)
		left = nil
	}
	f.slots[block] = blockSlot{live: left}
	f.clearCorruption(block)
}

// lostFakeSync says whether a sync said wrongly that a newer state than the at-th was durable, and returns that.
func (d *dirtyBlock) lostFakeSync(at int) (promise *page, broken bool) {
	if d.fakeSyncedClock == 0 || at > 0 && d.versions[at-1].clock >= d.fakeSyncedClock {
		return nil, false
	}
	for _, v := range d.versions {
		if v.clock >= d.fakeSyncedClock {
			return v.page.share(), true
		}
	}
	return nil, false
}

// at returns the i-th state of a block: the stable one, then the versions.
func (d *dirtyBlock) at(i int) *page {
	if i == 0 {
		return d.durable
	}
	return d.versions[i-1].page
}

// orderedBounds returns the states of a block that an ordered file system may leave with the length that was set at clock:
// bytes reach the disk before a length that covers them, and a truncation after that length did not happen.
func (d *dirtyBlock) orderedBounds(clock uint64) (low, high int) {
	high = len(d.versions)
	for i, v := range d.versions {
		if v.withResize && v.clock <= clock {
			low = i + 1
		}
		if v.truncation && v.clock > clock {
			high = min(high, i)
		}
	}
	return low, high
}

// dropBeyondEOF drops what lies beyond the file's length.
func (m *Machine) dropBeyondEOF(f *inode) {
	first := int(roundUpToBlock(f.size) / env.BlockBytes)
	for block := first; block < len(f.slots); block++ {
		m.putDurable(f, block, nil)
	}
	f.slots = f.slots[:min(first, len(f.slots))]
	if within := f.size % env.BlockBytes; within > 0 && first <= len(f.slots) {
		f.slots[first-1].live = m.truncatePage(f.slots[first-1].live, int(within))
	}
}
