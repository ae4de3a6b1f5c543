package simdisk

import (
	"slices"

	"barnabas/core/env"
)

// applyFault applies an operation that a rule has selected.
func (m *Machine) applyFault(o *operation) {
	i := o.fault
	if i.Effect.fails() && m.AllowsFailure != nil && !m.AllowsFailure(i.Effect == FailPartly && Kinds(Syncs).Has(o.kind)) {
		m.perform(o)
		return
	}
	switch i.Effect {
	case FailBefore:
		o.err = i.Error
		m.markFired(i)
	case FailPartly:
		m.performPartially(o)
		o.err = i.Error
		m.markFired(i)
	case FailAfter:
		if m.perform(o); o.err == nil {
			m.discardResult(o)
		}
		o.err = i.Error
		m.markFired(i)
	case FakeSync:
		m.fakeSync(o)
	case Misdirect:
		m.misdirect(o)
	case CrashAfter:
		m.perform(o)
	case CrashBefore:
	}
}

// suppressesEffect reports whether the selected operation has no effect, even if a crash interrupts
// it.
func (i *Injection) suppressesEffect() bool {
	return i != nil && (i.Effect == FailBefore || i.Effect == CrashBefore)
}

// discardResult undoes the results that only a successful operation returns, such as a file handle
// or a lock.
func (m *Machine) discardResult(o *operation) {
	switch o.kind {
	case OpOpen:
		o.handle.inode.opens--
		o.disk.removeOpenFile(o.handle)
		m.releaseIfUnused(o.handle.inode)
		o.handle = nil
	case OpLock:
		m.locks = m.locks[:len(m.locks)-1]
	}
	o.result, o.listing = 0, nil
}

// randomPart returns a random number below n for choosing the partial effect of a faulty operation.
func (m *Machine) randomPart(n uint64, o *operation, which uint64) uint64 {
	return m.kernel.Random.Below(n, streamPart, m.id, o.key, o.seq, uint64(o.kind), o.fault.Variant, which)
}

// performPartially applies a random part of an operation.
func (m *Machine) performPartially(o *operation) {
	switch o.kind {
	case OpReadAt:
		n := m.randomPart(uint64(len(o.buf))+1, o, 0)
		o.file.read(o.buf[:n], o.offset)
	case OpWriteAt:
		n := m.randomPart(uint64(len(o.copied))+1, o, 0) &^ (sectorBytes - 1)
		_ = m.write(o.file, o.copied[:n], o.offset, o.seq) // the operation fails in any case
	case OpWriteSync:
		m.writeSomeBlocks(o)
	case OpSync:
		m.failSync(o, o.file, 0)
	case OpSyncDir:
		m.failSyncDir(o)
	case OpSyncAll:
		m.forEachInode(func(f *inode) { m.failSync(o, f, f.key) })
		m.failSyncDir(o)
	default:
		if m.randomPart(2, o, 0) == 1 {
			if m.perform(o); o.err == nil {
				m.discardResult(o)
			}
		}
	}
}

// writeSomeBlocks applies part of a direct write: a prefix or a random subset of its blocks
// durably, or a prefix to the page cache only.
func (m *Machine) writeSomeBlocks(o *operation) {
	count := uint64(len(o.blocks))
	shape, first := m.randomPart(3, o, 1), m.randomPart(count+1, o, 2)
	for i, p := range slices.Clone(o.blocks) {
		if shape == 1 && m.randomPart(2, o, 3+uint64(i)) == 0 || shape != 1 && uint64(i) >= first {
			continue
		}
		at := o.offset + int64(i)*env.BlockBytes
		if shape == 2 {
			whole := p.data()
			_ = m.write(o.file, whole[:], at, o.seq)
		} else if m.growDurably(o.file, at+env.BlockBytes) == nil {
			m.putDurable(o.file, int(at/env.BlockBytes), p)
		}
	}
}

// The outcomes of a failed sync for one block.
const (
	failedSyncWritten = iota
	failedSyncDirty
	failedSyncMarkedClean // still visible to reads, but never written back
	failedSyncDropped     // reads see the old contents
	failedSyncOutcomes
)

// failSync applies a failed sync. Each block that it covers is written, stays dirty, or is lost,
// and reads may not reveal the loss until after a power loss. The choice is often biased to treat
// all blocks alike. salt makes the choices differ between the files of one operation.
func (m *Machine) failSync(o *operation, f *inode, salt uint64) {
	bias := m.randomPart(4, o, salt)
	slices.Sort(f.dirtyBlocks)
	left := f.dirtyBlocks[:0]
	for _, block := range slices.Compact(f.dirtyBlocks) {
		outcome := m.randomPart(failedSyncOutcomes, o, salt^(uint64(block)<<8|1))
		switch bias {
		case 0:
			outcome = failedSyncMarkedClean + outcome/3
		case 1:
			outcome = failedSyncDirty
		}
		if m.failBlock(f, block, o.submitClock, outcome) {
			left = append(left, block)
		}
	}
	f.dirtyBlocks = left
}

// failBlock applies an outcome to one block and reports whether it still has unsynced versions.
func (m *Machine) failBlock(f *inode, block int, submitClock, outcome uint64) bool {
	d := f.slots[block].dirty
	if d == nil {
		return false
	}
	last := len(d.versions) - 1
	if outcome == failedSyncWritten {
		return m.syncBlock(f, block, submitClock)
	}
	// a later write dirtied the whole block again
	if outcome == failedSyncDirty || d.versions[last].clock > submitClock {
		return true
	}
	if outcome == failedSyncMarkedClean {
		d.versions[last].markedClean = true
		return true
	}
	if d.fakeSyncedClock != 0 && m.DropsFakeSynced != nil && !m.DropsFakeSynced() {
		return true
	}
	for _, v := range d.versions {
		m.freePage(v.page)
	}
	f.slots[block] = blockSlot{live: d.durable}
	return false
}

// failSyncDir applies a failed directory sync. Each change becomes durable, stays unsynced, or is
// marked clean so that no later sync persists it. Under Ordered the changes share one outcome and
// can be synced again.
func (m *Machine) failSyncDir(o *operation) {
	if m.profile.Strictness == Ordered {
		if m.randomPart(2, o, 0) == 1 {
			m.syncDirChanges(nil, o.submitClock)
		}
		return
	}
	var dir *inode // nil means all directories
	if o.kind == OpSyncDir {
		dir = m.find(o.path)
	}
	for i := range m.dirChanges {
		c := &m.dirChanges[i]
		if (c.dir == dir || o.kind == OpSyncAll) && c.clock <= o.submitClock {
			c.markedClean = c.markedClean || m.randomPart(3, o, c.key) == 0
			m.hasCleanChanges = m.hasCleanChanges || c.markedClean
		}
	}
	if m.randomPart(2, o, 0) == 1 {
		m.syncDirChanges(dir, o.submitClock)
	}
}

// fakeSync completes a sync successfully without making anything durable.
func (m *Machine) fakeSync(o *operation) {
	faked := false
	switch o.kind {
	case OpSync:
		faked = m.fakeFileSync(o.file, o.submitClock)
	case OpWriteSync:
		faked = m.fakeDirectWrite(o)
	case OpSyncDir:
		faked = m.fakeDirSync(o)
	case OpSyncAll:
		faked = m.fakeDirSync(o)
		m.forEachInode(func(f *inode) { faked = m.fakeFileSync(f, o.submitClock) || faked })
	}
	if faked {
		m.markFired(o.fault)
	}
}

func (m *Machine) fakeFileSync(f *inode, submitClock uint64) (faked bool) {
	for _, block := range f.dirtyBlocks {
		d := f.slots[block].dirty
		if d == nil {
			continue
		}
		for _, v := range d.versions {
			if v.clock <= submitClock {
				d.fakeSyncedClock, faked = v.clock, true
			}
		}
	}
	for _, l := range f.unsyncedSizes {
		if l.clock <= submitClock {
			f.fakeSyncedClock, faked = l.clock, true
		}
	}
	return faked
}

func (m *Machine) fakeDirectWrite(o *operation) (faked bool) {
	f, first := o.file, int(o.offset/env.BlockBytes)
	for i, p := range o.blocks {
		whole := p.data()
		if o.err = m.write(f, whole[:], o.offset+int64(i)*env.BlockBytes, o.seq); o.err != nil {
			return false
		}
		f.slots[first+i].dirty.fakeSyncedClock = m.clock
	}
	for _, l := range f.unsyncedSizes {
		if l.size >= o.offset+int64(len(o.buf)) {
			f.fakeSyncedClock = l.clock
			break
		}
	}
	return len(o.blocks) > 0
}

func (m *Machine) fakeDirSync(o *operation) (faked bool) {
	dir := m.find(o.path)
	if dir == nil || !dir.isDir {
		o.err = env.ErrNotExist
		return false
	}
	for i := range m.dirChanges {
		c := &m.dirChanges[i]
		if c.clock <= o.submitClock && (c.dir == dir || o.kind == OpSyncAll || m.profile.Strictness == Ordered) {
			c.fakeSynced, faked = true, true
		}
	}
	return faked
}

// scheduleCrash crashes the process or the machine when the operation is due.
func (m *Machine) scheduleCrash(o *operation) {
	m.kernel.At(o.due, func() {
		if !o.disk.alive() {
			return
		}
		m.applyCompleted()
		m.markFired(o.fault)
		if m.OnCrash != nil {
			m.OnCrash(o.fault.Crash)
			return
		}
		if o.fault.Crash == PowerLoss {
			m.PowerLost()
		} else {
			m.ProcessDied()
		}
		m.node.Kill()
	})
}
