package simdisk

import (
	"cmp"
	"slices"

	"barnabas/core/env"
)

// Crash is a kind of unclean shutdown.
type Crash uint8

// The kinds of crash.
const (
	ProcessDeath Crash = iota // the process dies; the page cache survives (P1)
	PowerLoss                 // unsynced data may be lost as well (P2)
)

func (c Crash) String() string { return [...]string{"process", "power"}[c] }

// ProcessDied simulates the death of the current process. Completed operations keep their effect,
// and each in-flight operation takes effect fully, partly or not at all. An in-flight WriteSync may
// become visible to reads without being durable. Call ProcessDied before the node's Kill, so that
// unwinding tasks cannot modify the disk.
func (m *Machine) ProcessDied() {
	m.applyCompleted()
	m.crash(ProcessDeath, m.newRandomChooser())
}

// PowerLost simulates a power loss. In addition to the effects of ProcessDied, each piece of
// unsynced state is kept or lost, as the Strictness allows. Everything that remains is durable.
func (m *Machine) PowerLost() {
	m.applyCompleted()
	m.crash(PowerLoss, m.newRandomChooser())
}

// LoseCache drops unsynced state like a power loss but keeps the boot ID, as if the file system had
// failed and been remounted.
func (m *Machine) LoseCache() {
	m.PowerLost()
	m.boots--
}

// crash puts the machine into the crash state that c chooses.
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
	m.device.crash(kind)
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

// recomputeUsage recomputes space usage and link counts after a crash has closed all files.
func (m *Machine) recomputeUsage() {
	m.usedBytes = 0
	m.forEachInode(func(f *inode) {
		f.opens, f.links = 0, 0
		m.usedBytes += roundUpToBlock(f.size)
	})
	m.root.countLinks()
}

// countLinks counts the directory entries that refer to each inode. A half-applied rename can leave
// a file with two.
func (f *inode) countLinks() {
	for _, e := range f.names.entries {
		e.inode.links++
		if e.inode.isDir {
			e.inode.countLinks()
		}
	}
}

// interrupt decides the effect of an operation that was in flight when its process died.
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

// interruptDirectWrite makes a direct write durable, or leaves a prefix of its blocks (possibly all
// or none) in the page cache only.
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

// applyOrphaned applies an operation of a dead process and discards its error.
func (m *Machine) applyOrphaned(o *operation) {
	switch o.kind {
	case OpWriteAt:
		_ = m.write(o.file, o.copied, o.offset, o.seq)
	case OpTruncate:
		_ = m.truncate(o.file, o.offset, o.seq)
	case OpSync:
		m.sync(o.file, o.submitClock)
	case OpSyncAll:
		m.syncAll(o.submitClock)
	case OpSize, OpReadAt, OpList, OpLock, OpWriteSync:
	default:
		m.applyToTree(o)
	}
}

// losePower applies a power loss. In-flight operations are treated as unsynced, and in-flight
// direct writes are torn.
func (m *Machine) losePower(pending []*operation, c crashChooser) {
	for _, o := range pending {
		if o.kind != OpSync && o.kind != OpSyncDir && o.kind != OpSyncAll { // durability is chosen below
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

// resolveDirChanges chooses which unsynced directory changes survive and makes the result both the
// live and the durable tree. It reports whether any change was lost.
func (m *Machine) resolveDirChanges(c crashChooser) (lost bool) {
	prefix := uint64(len(m.dirChanges))
	if m.profile.Strictness == Ordered && prefix > 0 {
		last := m.dirChanges[prefix-1]
		prefix = c.choose(prefix+1, streamName, last.key, 0, 0)
		if prefix < uint64(len(m.dirChanges)) && m.dirChanges[prefix].renameHalf == 1 {
			prefix++ // a rename is atomic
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

// revertToDurable recursively replaces the live entries of a directory with its durable ones.
func (f *inode) revertToDurable() {
	f.names.entries = append(f.names.entries[:0], f.durableNames.entries...)
	for _, e := range f.names.entries {
		if e.inode.isDir {
			e.inode.revertToDurable()
		}
	}
}

// resolveFile chooses the surviving size of a file and the surviving version of each dirty block.
// It reports whether anything was lost.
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

// resolveBlock chooses the surviving version of a block, given that the file keeps the size that
// was set at clock.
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

// maybeTearBlock occasionally tears a block or fills it with garbage, under Adversarial only. It
// reports whether it did.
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

// keepVersion discards all states of a block except the one at index at.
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

// lostFakeSync reports whether keeping the state at index at loses a version that a fake sync
// reported as durable, and returns that version.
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

// at returns state i of a block: 0 is the durable state, and the unsynced versions follow.
func (d *dirtyBlock) at(i int) *page {
	if i == 0 {
		return d.durable
	}
	return d.versions[i-1].page
}

// orderedBounds returns the range of block states that an Ordered file system may leave together
// with the size that was set at clock. Data reaches the disk before a size that covers it, and a
// later truncation cannot have been applied.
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

// dropBeyondEOF discards data beyond the end of the file.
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
