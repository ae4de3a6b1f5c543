package simdisk

import (
	"barnabas/core/env"
	"barnabas/core/task"
)

// FakeSyncs lets one in so many syncs of the files, all with oneIn 1, succeed until then without making anything
// durable (fault D4). An honest sync later makes durable what they did not.
func (m *Machine) FakeSyncs(files string, until task.Instant, oneIn uint64) *Injection {
	return m.Inject(Rule{Kinds: Syncs, Files: files, Until: until, OneIn: oneIn, Effect: FakeSync})
}

// FailSync lets the next sync of the files fail. What it should have made durable is on the device, or lost, in parts
// (fault D5). The sync after it succeeds.
func (m *Machine) FailSync(files string) *Injection {
	return m.Inject(Rule{Kinds: Syncs, Files: files, Times: 1, Effect: FailPartly, Fault: "D5"})
}

// Fail lets one in so many operations of the kinds on the files fail with env.ErrIO until then, with a part of their
// effect (fault D6).
func (m *Machine) Fail(kinds Kinds, files string, until task.Instant, oneIn uint64) *Injection {
	return m.Inject(Rule{Kinds: kinds, Files: files, Until: until, OneIn: oneIn, Effect: FailPartly, Fault: "D6"})
}

// MakeReadOnly refuses every change with env.ErrReadOnly until then (fault D7). A folder that is there, and a sync that
// has nothing to do, are no change.
func (m *Machine) MakeReadOnly(until task.Instant) *Injection {
	i := m.Inject(Rule{Kinds: Changes, Until: until, Effect: FailBefore, Error: env.ErrReadOnly})
	i.exempt = m.changesNothing
	return i
}

func (m *Machine) changesNothing(o *operation) bool {
	switch o.kind {
	case OpMakeDir:
		f := m.find(o.path)
		return f != nil && f.isDir
	case OpSync:
		return len(o.file.dirtyBlocks) == 0 && len(o.file.unsyncedSizes) == 0
	case OpSyncDir:
		return len(m.dirChanges) == 0
	}
	return false
}

// ExhaustDescriptors refuses everything that needs a new descriptor with env.ErrTooManyFiles until then (fault D7).
func (m *Machine) ExhaustDescriptors(until task.Instant) *Injection {
	return m.Inject(Rule{Kinds: Descriptors, Until: until, Effect: FailBefore, Error: env.ErrTooManyFiles})
}

// Fill leaves no more than free bytes to be had until then (fault D7): somebody else took the rest. A write that needs
// more does what fits, in some cases. With nothing free no file or folder is made either. What files give back in
// the meantime can be had again.
func (m *Machine) Fill(until task.Instant, free int64) {
	m.applyCompleted()
	m.fullUntil, m.fullBytes = until, m.usedBytes+free
}

// isFull says whether a Fill lasts.
func (m *Machine) isFull() bool { return m.fullUntil > 0 && m.kernel.Now() < m.fullUntil }

// freeBytes returns how many bytes can be had; it is only asked when there is a bound.
func (m *Machine) freeBytes() int64 {
	limit := int64(1) << 62
	if m.profile.Capacity > 0 {
		limit = m.profile.Capacity
	}
	if m.isFull() {
		limit = min(limit, m.fullBytes)
	}
	return limit - m.usedBytes
}

// allocate accounts for a file's change of length and says env.ErrNoSpace when it does not fit.
func (m *Machine) allocate(from, to int64) error {
	more := roundUpToBlock(to) - roundUpToBlock(from)
	if more > 0 && (m.profile.Capacity > 0 || m.fullUntil > 0) && more > m.freeBytes() {
		m.countFault("D7")
		return env.ErrNoSpace
	}
	m.usedBytes += more
	return nil
}

// allocateName says env.ErrNoSpace when not even a name can be had.
func (m *Machine) allocateName() error {
	if m.fullUntil > 0 && m.isFull() && m.freeBytes() <= 0 {
		m.countFault("D7")
		return env.ErrNoSpace
	}
	return nil
}

// shortWriteBytes returns how much of a write to a file fits on a full disk when it is one that does what it can.
func (m *Machine) shortWriteBytes(f *inode, offset int64, length int, seq uint64) int {
	if m.fullUntil == 0 || !m.isFull() || !m.kernel.Random.OneIn(2, streamPart, m.id, f.key, seq) {
		return 0
	}
	end := roundUpToBlock(f.size) + max(m.freeBytes(), 0)&^(env.BlockBytes-1)
	return int(min(max(end-offset, 0), int64(length)))
}
