package diskmodel

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"barnabas/sim/internal/checks/diskformat"
	"barnabas/sim/simdisk"
)

// checkJournalReuse checks that no durable checkpoint needs a journal segment that is renumbered or
// removed (rule J9).
func (m *Monitor) checkJournalReuse(name string) {
	var number uint32
	if _, err := fmt.Sscanf(name, "journal-%d.segment", &number); err != nil || number == 0 || !m.IsActive() || m.isDamaged {
		return
	}
	for which := range 2 {
		c, isIntact := m.readCheckpoint(diskformat.CheckpointName(which), durable)
		if isIntact && c.OldestSegment <= number && number <= m.journal.last.Segment {
			m.reportf(Destroyed, "%s is reused, but the durable checkpoint %d needs the segments from %d on", name, c.Number, c.OldestSegment)
			return
		}
	}
}

// neededFile returns the segment of the durable model whose file has the name, if it has bytes
// without another copy. Otherwise it returns nil.
func (m *Monitor) neededFile(name string) (*Log, *segment) {
	dir, file, _ := strings.Cut(name, "/")
	digits, suffix, _ := strings.Cut(file, ".")
	base, err := strconv.ParseInt(digits, 10, 64)
	if err != nil || !strings.HasPrefix(suffix, "log") {
		return nil, nil
	}
	for _, l := range m.durable.byName[dir] {
		s := l.containing(base)
		if s != nil && s.Base == base && l.neededSize(s) > 0 && (file == s.FileName() || l.hasEitherName && suffix == "log") {
			return l, s
		}
	}
	return nil, nil
}

// checkRemoval checks that a file or directory loses its name only after the entry for that is
// durable (rules J7, J10 and J12).
func (m *Monitor) checkRemoval(name string, kind simdisk.Kind) {
	dir, file, isInDir := strings.Cut(name, "/")
	for _, l := range m.durable.byName[dir] {
		// A directory whose files a fault has removed may be replaced, repeatedly if the disk is full.
		isNeeded := func(s segment) bool {
			return l.neededSize(&s) > 0 && (m.isIntact(dir) || m.openSegment(l, s.Segment, live) != nil)
		}
		if !isInDir && slices.ContainsFunc(l.segments, isNeeded) {
			m.reportf(Destroyed, "%v of the directory %s, although no durable entry has dropped its log", kind, name)
		}
		if slices.Contains(l.replaced, file) {
			m.reportf(Destroyed, "%v of %s, although no durable checkpoint has the segment that replaces it", kind, name)
		}
	}
	replacedAt := m.journal.replacedAt[name]
	delete(m.journal.replacedAt, name)
	if replacedAt > 0 && !m.checkpoints.mayLackMark && !m.isDamaged && m.durableMark() < replacedAt { // rule J42
		m.reportf(Destroyed, "%v of %s, although %s does not reach commit %d, which replaced it", kind, name, commitMarkFile, replacedAt)
	}
	l, s := m.neededFile(name)
	if l != nil && m.open(name, live) != nil && !m.keepsOtherName(l, s, file, kind) && !m.hasLostNeededBytes(name, l, s) {
		m.reportf(Destroyed, "%v of %s, although no durable entry has removed its offsets %d to %d from the log", kind, name, s.Base, s.End-1)
	}
}

// hasLostNeededBytes reports whether a fault has left only zeros where the file had bytes without
// another copy. Writeback creates such a file in place of a missing one, and creates it again after a
// crash.
func (m *Monitor) hasLostNeededBytes(name string, l *Log, s *segment) bool {
	if m.isIntact(l.Name) || l.neededSize(s) > s.trusted {
		return false
	}
	return !slices.ContainsFunc(m.read(m.open(name, live), 0, s.trusted-int64(len(l.blockOf(s)))), isNonzero)
}

func isNonzero(b byte) bool { return b != 0 }

// keepsOtherName reports whether the operation belongs to the export of a rewritten file, which links
// it to Kafka's name, and removes the first name once that is durable.
func (m *Monitor) keepsOtherName(l *Log, s *segment, file string, kind simdisk.Kind) bool {
	if !l.hasEitherName || !s.HasGenerationName {
		return false
	}
	other := s.Segment
	other.HasGenerationName = file != s.FileName()
	return kind == simdisk.OpRename || m.isDamaged || m.open(l.Name+"/"+other.FileName(), durable) != nil
}

// checkTruncation checks that a file is truncated only after the entry for that is durable (rule J10).
func (m *Monitor) checkTruncation(name string, size int64) {
	if l, s := m.neededFile(name); l != nil && size < s.trusted && m.isIntact(l.Name) {
		m.reportf(Destroyed, "%s is truncated to %d bytes, but a recovery would trust %d", name, size, s.trusted)
	}
}

// checkOverwrite checks a write to a segment file (rule J10). Of the trusted bytes it may touch only
// the last block, without changing it, and only if the journal could restore it from a tear.
func (m *Monitor) checkOverwrite(name string, at int64, p []byte) {
	l, s := m.neededFile(name)
	if l == nil {
		return
	}
	start, block := s.trusted-s.trusted%diskformat.BlockBytes, l.blockOf(s)
	if !m.isIntact(l.Name) {
		if at < start {
			m.checkRepair(name, at, p)
		}
		return
	}
	m.checkUnsyncedSurvive(l, s, at, p)
	switch overlap := min(s.trusted-at, int64(len(p))); {
	case at < start:
		m.reportf(Destroyed, "a write at position %d of %s overwrites synced bytes, which end at %d", at, name, s.trusted)
	case start == s.trusted || at >= start+diskformat.BlockBytes:
	case block == nil:
		m.reportf(Destroyed, "a write can tear the block at position %d of %s, whose %d synced bytes have no durable copy",
			start, name, s.trusted-start)
	case overlap > 0 && !bytes.Equal(p[:overlap], block[at-start:][:overlap]):
		m.reportf(Destroyed, "a write changes synced bytes in the block at position %d of %s", start, name)
	}
}

// checkRepair checks that the first and the last block of a write into synced bytes are durable in
// repair-blocks (rule J22), unless the file has nothing there that a tear could destroy.
func (m *Monitor) checkRepair(name string, at int64, p []byte) {
	if !slices.ContainsFunc(m.read(m.open(name, live), at, at+int64(len(p))), isNonzero) || m.HasFalseSyncs() {
		return
	}
	const repairBlocksFile, maxBytes = "repair-blocks", 3 * diskformat.BlockBytes
	saved, edge := m.read(m.open(repairBlocksFile, durable), 0, maxBytes), min(len(p), diskformat.BlockBytes)
	if !bytes.Contains(saved, []byte(name)) || !bytes.Contains(saved, p[:edge]) || !bytes.Contains(saved, p[len(p)-edge:]) {
		m.reportf(Destroyed, "a write at position %d of %s overwrites synced bytes, but %s does not durably have its first and last block",
			at, name, repairBlocksFile)
	}
}

// checkUnsyncedSurvive checks that a write preserves the large appends that are only in the file.
func (m *Monitor) checkUnsyncedSurvive(l *Log, s *segment, at int64, p []byte) {
	for i, b := range l.unsynced {
		from, to := max(at, b.Position), min(at+int64(len(p)), b.Position+b.Size)
		if b.segmentBase != s.Base || from >= to || bytes.Equal(m.read(m.openSegment(l, s.Segment, live), from, to), p[from-at:to-at]) {
			continue
		}
		// Recovery gives up all batches from the first torn one on, before that truncation is durable.
		isTorn := func(b unsyncedBatch) bool {
			return !m.hasBatch(m.openSegment(l, l.containing(b.segmentBase).Segment, live), b.Row)
		}
		if !m.hasLackedSpace && !slices.ContainsFunc(l.unsynced[:i+1], isTorn) {
			m.reportf(Destroyed, "a write overwrites the only copy of offset %d in %s/%s", b.Base, l.Name, s.FileName())
		}
		return
	}
}
