package diskmodel

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"barnabas/sim/internal/checks/diskformat"
	"barnabas/sim/simdisk"
)

// commitMarkFile names the last commit of the newest checkpoint (rule J42).
const commitMarkFile = "durable-commit"

// checkpointState is what the process has written to the checkpoint files.
type checkpointState struct {
	syncing *checkpoint // complete in its file, and not durable yet
	newest  *checkpoint // the last one that became durable
	// mayLackMark is set once a shortage may have prevented a write of commitMarkFile.
	mayLackMark bool
}

// checkpoint is a checkpoint with its parsed state.
type checkpoint struct {
	diskformat.Checkpoint
	state diskformat.State
}

// covers reports whether the other checkpoint is this one or an older one. If a step after a checkpoint's
// sync fails, the next attempt has the same number and a later state. The receiver may be nil.
func (c *checkpoint) covers(other *diskformat.Checkpoint) bool {
	if c == nil || other.Number != c.Number {
		return c != nil && other.Number < c.Number
	}
	return other.Sequence == c.Sequence && bytes.Equal(other.State, c.State)
}

// readCheckpoint returns a checkpoint file's contents if they are intact. The next read reuses its State.
func (m *Monitor) readCheckpoint(name string, v version) (diskformat.Checkpoint, bool) {
	file := m.open(name, v)
	size := diskformat.CheckpointSize(m.read(file, 0, diskformat.CheckpointHeaderBytes))
	return diskformat.ParseCheckpoint(m.read(file, 0, int64(size)))
}

// checkCheckpointOverwrite checks that a new checkpoint replaces the older of the two, and only while
// the newer is durable (rules J9 and S15).
func (m *Monitor) checkCheckpointOverwrite(name string, p *simdisk.Progress) {
	if p.Offset != 0 || diskformat.CheckpointSize(p.Memory) == 0 || m.hasLackedSpace || m.isDamaged {
		return
	}
	number := diskformat.CheckpointNumber(p.Memory)
	current, isComplete := m.readCheckpoint(name, live)
	old, isDurable := m.readCheckpoint(name, durable)
	if !isDurable || isComplete && current.Number == number { // recovery rewrites the newest in place
		return
	}
	otherName := diskformat.CheckpointName(0)
	if name == otherName {
		otherName = diskformat.CheckpointName(1)
	}
	// A checkpoint that a failed write has torn in the page cache is invisible to recovery, which then
	// continues from the other. That one suffices, because the journal serves both (rule J9).
	if other, ok := m.readCheckpoint(otherName, durable); !ok || isComplete && other.Number < old.Number {
		m.reportf(Destroyed, "checkpoint %d overwrites %s, which has the newest durable checkpoint, %d", number, name, old.Number)
	}
}

// onCheckpointWritten checks a checkpoint whose sync begins. It may have been durable since its write.
func (m *Monitor) onCheckpointWritten(name string) {
	m.checkpoints.syncing = nil
	header, isIntact := m.readCheckpoint(name, live)
	if !isIntact && m.isDamaged { // the models may have missed a checkpoint
		m.submitted, m.durable = nil, nil
	}
	if !isIntact || m.checkpoints.newest.covers(&header) {
		return // the sync is that of new space, or of an increment before its header
	}
	header.State = bytes.Clone(header.State)
	state, err := diskformat.ParseState(header.State)
	if err != nil {
		m.reportf(Inconsistent, "checkpoint %d: %v", header.Number, err)
		return
	}
	c := &checkpoint{header, state}
	if m.checkpoints.syncing = c; m.isCurrent(c) {
		m.checkCheckpoint(c)
	}
}

// isCurrent reports whether all commits after the checkpoint are known. Recovery also rewrites
// checkpoints that the commits of an earlier process continue.
func (m *Monitor) isCurrent(c *checkpoint) bool {
	return m.journal.first > 0 && c.Sequence+1 >= m.journal.first
}

func (m *Monitor) onCheckpointSynced() {
	c := m.checkpoints.syncing
	if c == nil {
		return
	}
	if m.checkpoints.newest, m.checkpoints.syncing = c, nil; m.isCurrent(c) {
		m.adopt(c)
	}
}

// adoptIfCurrent must be called before the first commit, which shows where the journal has ended.
func (m *Monitor) adoptIfCurrent() {
	if c := m.checkpoints.newest; c != nil && m.isCurrent(c) {
		m.checkCheckpoint(c)
		m.adopt(c)
	}
}

// adopt bases the models on a durable checkpoint.
func (m *Monitor) adopt(c *checkpoint) {
	m.journal.forgetThrough(c.Sequence)
	m.submitted, _ = m.replay(c, ^uint64(0)) // checkCheckpoint has reported any error
	m.durable, _ = m.replay(c, m.journal.durableSequence)
}

// replay returns the model of a checkpoint and the commits up to a sequence, and the first error.
func (m *Monitor) replay(from *checkpoint, through uint64) (_ *model, first error) {
	result := newModel(from.state)
	for _, c := range m.journal.commits {
		for i := 0; i < len(c.entries) && from.Sequence < c.Sequence && c.Sequence <= through; i++ {
			if err := result.apply(&c.entries[i]); first == nil {
				first = err
			}
		}
	}
	return result, first
}

// checkCheckpoint checks that a recovery from the checkpoint would find all that it needs, and would
// arrive at the same logs as one from the previous checkpoint (rules J9, J11 and J20).
func (m *Monitor) checkCheckpoint(c *checkpoint) {
	who, included := fmt.Sprintf("checkpoint %d", c.Number), max(c.Sequence, c.DurableSequence)
	for _, moment := range c.state.Moments {
		included = max(included, moment.LastCommit())
	}
	if included > m.journal.durableSequence {
		m.reportf(NotDurable, "%s includes journal commit %d, but only those through %d are durable", who, included, m.journal.durableSequence)
		return
	}
	for _, number := range slices.Sorted(maps.Keys(c.state.Logs)) {
		m.checkTail(c, c.state.Logs[number])
		m.checkIndexPrefix(who, c.state.Logs[number])
	}
	replayed, err := m.replay(c, ^uint64(0))
	if err != nil {
		m.reportf(Inconsistent, "the journal cannot be replayed from %s: %v", who, err)
		return
	}
	if m.IsActive() {
		if difference := replayed.differenceFrom(m.submitted); difference != "" {
			m.reportf(Inconsistent, "a replay from %s differs from one from the previous checkpoint: %s", who, difference)
			return
		}
	}
	for _, number := range slices.Sorted(maps.Keys(replayed.logs)) {
		m.verify(replayed.logs[number], who)
	}
}

// checkTail checks that the checkpoint locates each batch from the synced end on, and keeps its
// journal segment.
func (m *Monitor) checkTail(c *checkpoint, l *diskformat.LogState) {
	if l.IsCorrupt || slices.ContainsFunc(l.Tail, func(row diskformat.Row) bool { return row.IsLost }) {
		m.Exempt(l.Name)
	}
	if !m.isIntact(l.Name) {
		return
	}
	next := max(l.SyncedEnd, l.LocalStart)
	for _, row := range l.Tail {
		if row.End <= next || row.Base > next {
			continue
		}
		if next = row.End; row.JournalSegment == 0 {
			continue
		}
		file, at := m.open(diskformat.SegmentName(row.JournalSegment), durable), int64(row.JournalPosition)
		p := m.read(file, at, at+diskformat.BatchHeaderBytes)
		switch {
		case row.JournalSegment < c.OldestSegment:
			m.reportf(Destroyed, "checkpoint %d releases journal segment %d, which has the only durable copy of offset %d of %s",
				c.Number, row.JournalSegment, row.Base, l.Name)
			return
		// A full disk makes recovery rely on commits whose sync may have failed (rule S15).
		case (len(p) < diskformat.BatchHeaderBytes || diskformat.ParseBatchHeader(p).End != row.End) && !m.hasLackedSpace:
			m.reportf(NotDurable, "checkpoint %d relies on offset %d of %s at position %d of journal segment %d, where it is not durable",
				c.Number, row.Base, l.Name, at, row.JournalSegment)
			return
		}
	}
	if next < l.End {
		m.reportf(Inconsistent, "checkpoint %d has %s up to offset %d, but does not locate offset %d", c.Number, l.Name, l.End, next)
	}
}

// differenceFrom describes a log whose offsets or segments differ in the other model, or returns "".
func (m *model) differenceFrom(want *model) string {
	for _, number := range slices.Sorted(maps.Keys(want.logs)) {
		got, l := m.logs[number], want.logs[number]
		if got == nil {
			return l.Name + " is missing"
		}
		if got.Start != l.Start || got.LocalStart != l.LocalStart || got.End != l.End {
			return fmt.Sprintf("start, local start and end offsets of %s: got %d, %d and %d, want %d, %d and %d",
				l.Name, got.Start, got.LocalStart, got.End, l.Start, l.LocalStart, l.End)
		}
		if a, b := got.layout(), l.layout(); !slices.Equal(a, b) {
			return fmt.Sprintf("base offsets, end offsets and sizes of the segments of %s: got %v, want %v", l.Name, a, b)
		}
	}
	if len(m.logs) != len(want.logs) {
		return fmt.Sprintf("logs: got %d, want %d", len(m.logs), len(want.logs))
	}
	return ""
}

func (l *Log) layout() (segments [][3]int64) {
	for _, s := range l.segments {
		if s.Size > 0 {
			segments = append(segments, [3]int64{s.Base, s.End, s.Size})
		}
	}
	return segments
}

// checkCommitMark checks that a new mark is not ahead of the journal, which it would condemn.
func (m *Monitor) checkCommitMark(p []byte) {
	if marked := binary.BigEndian.Uint64(p[16:]); marked > m.journal.durableSequence {
		m.reportf(NotDurable, "%s names journal commit %d, but only those through %d are durable", commitMarkFile, marked, m.journal.durableSequence)
	}
}

// durableMark returns the highest commit that the durable commitMarkFile names.
func (m *Monitor) durableMark() (sequence uint64) {
	file := m.open(commitMarkFile, durable)
	for block := range int64(2) {
		if p := m.read(file, block*diskformat.BlockBytes+16, block*diskformat.BlockBytes+24); len(p) == 8 {
			sequence = max(sequence, binary.BigEndian.Uint64(p))
		}
	}
	return sequence
}
