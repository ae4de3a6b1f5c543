package simdisk

import (
	"barnabas/core/env"
	"barnabas/core/task"
)

// FakeSyncs makes one in oneIn syncs of the matching files succeed without making anything durable,
// until the given time (fault D4). A later real sync still persists the data.
func (m *Machine) FakeSyncs(files string, until task.Instant, oneIn uint64) *Injection {
	return m.Inject(Rule{Kinds: Syncs, Files: files, Until: until, OneIn: oneIn, Effect: FakeSync})
}

// FailSync fails the next sync of the matching files (fault D5). Parts of the data that it covers
// may be written or lost. The following sync succeeds.
func (m *Machine) FailSync(files string) *Injection {
	return m.Inject(Rule{Kinds: Syncs, Files: files, Times: 1, Effect: FailPartly, Fault: "D5"})
}

// Fail fails one in oneIn operations of the given kinds on the matching files with env.ErrIO, until
// the given time (fault D6). They take partial effect.
func (m *Machine) Fail(kinds Kinds, files string, until task.Instant, oneIn uint64) *Injection {
	return m.Inject(Rule{Kinds: kinds, Files: files, Until: until, OneIn: oneIn, Effect: FailPartly, Fault: "D6"})
}

// MakeReadOnly fails all modifications with env.ErrReadOnly until the given time (fault D7).
// Creating an existing directory and syncing clean data are not modifications.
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

// ExhaustDescriptors fails every operation that needs a new file descriptor with
// env.ErrTooManyFiles, until the given time (fault D7).
func (m *Machine) ExhaustDescriptors(until task.Instant) *Injection {
	return m.Inject(Rule{Kinds: Descriptors, Until: until, Effect: FailBefore, Error: env.ErrTooManyFiles})
}

// Fill limits the available space to free bytes until the given time, as if another program had
// used the rest (fault D7). A write that does not fit is sometimes a short write. With no space
// left, creating a file or directory fails too. Space freed in the meantime can be reused.
func (m *Machine) Fill(until task.Instant, free int64) {
	m.applyCompleted()
	m.fullUntil, m.fullBytes = until, m.usedBytes+free
}

// isFull reports whether a Fill is in effect.
func (m *Machine) isFull() bool { return m.fullUntil > 0 && m.kernel.Now() < m.fullUntil }

// freeBytes returns the available space. It is only called when there is a limit.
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

// allocate accounts for a change of file size. It returns env.ErrNoSpace if the new size does not
// fit.
func (m *Machine) allocate(from, to int64) error {
	more := roundUpToBlock(to) - roundUpToBlock(from)
	if more > 0 && (m.profile.Capacity > 0 || m.fullUntil > 0) && more > m.freeBytes() {
		m.countFault("D7")
		return env.ErrNoSpace
	}
	m.usedBytes += more
	return nil
}

// allocateName returns env.ErrNoSpace if there is no space for a directory entry.
func (m *Machine) allocateName() error {
	if m.fullUntil > 0 && m.isFull() && m.freeBytes() <= 0 {
		m.countFault("D7")
		return env.ErrNoSpace
	}
	return nil
}

// shortWriteBytes returns how many bytes a write to a full disk stores before it fails.
func (m *Machine) shortWriteBytes(f *inode, offset int64, length int, seq uint64) int {
	if m.fullUntil == 0 || !m.isFull() || !m.kernel.Random.OneIn(2, streamPart, m.id, f.key, seq) {
		return 0
	}
	end := roundUpToBlock(f.size) + max(m.freeBytes(), 0)&^(env.BlockBytes-1)
	return int(min(max(end-offset, 0), int64(length)))
}
