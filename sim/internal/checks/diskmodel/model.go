package diskmodel

import (
	"cmp"
	"fmt"
	"slices"

	"barnabas/sim/internal/checks/diskformat"
)

// model is what a recovery would make of a checkpoint and the commits up to some sequence.
type model struct {
	logs    map[uint64]*Log
	byName  map[string][]*Log // a new log may have the name of one that is about to be dropped
	moments map[uint64]diskformat.Moment
}

// Log is one log of a model.
type Log struct {
	Number                 uint64
	Topic                  [16]byte
	Partition              int32
	Name                   string
	Start, LocalStart, End int64

	syncedEnd     int64
	segments      []segment
	block         savedBlock
	unsynced      []unsyncedBatch // ascending
	replaced      []string        // the files that compaction has replaced since the checkpoint
	hasEitherName bool
}

// segment is a segment of a log. Recovery trusts its file up to a position, without reading it.
type segment struct {
	diskformat.Segment
	trusted int64
}

// savedBlock is the journal's copy of the partial block in which the trusted bytes end.
type savedBlock struct {
	segmentBase, position int64
	bytes                 []byte
}

// unsyncedBatch is a large append that is only in its file, and may not be durable there.
type unsyncedBatch struct {
	diskformat.Row
	segmentBase int64
}

// newModel returns the model of a checkpoint's state.
func newModel(state diskformat.State) *model {
	m := &model{logs: make(map[uint64]*Log, len(state.Logs)), byName: make(map[string][]*Log, len(state.Logs)), moments: state.Moments}
	for number, s := range state.Logs {
		l := &Log{
			Number: number, Topic: s.Topic, Partition: s.Partition, Name: s.Name, Start: s.Start, LocalStart: s.LocalStart, End: s.End,
			syncedEnd: s.SyncedEnd, hasEitherName: s.HasEitherName, segments: make([]segment, len(s.Segments)),
		}
		for i := range s.Segments {
			one := &s.Segments[i]
			l.segments[i] = segment{*one, s.SyncedSize(one)}
			if one.Base < s.SyncedEnd && s.SyncedEnd <= one.End {
				l.saveBlock(&l.segments[i], s.LastBlock)
			}
		}
		for _, row := range s.Tail {
			if in := l.containing(row.Base); in != nil && row.End > s.SyncedEnd && row.JournalSegment == 0 && !row.IsLost {
				l.unsynced = append(l.unsynced, unsyncedBatch{row, in.Base})
			}
		}
		m.add(l)
	}
	return m
}

func (m *model) add(l *Log) {
	m.logs[l.Number], m.byName[l.Name] = l, append(m.byName[l.Name], l)
}

// isIncluded reports whether the entry affects no log, or the checkpoint already has its effect.
func (m *model) isIncluded(e *entry) bool { return e.Log == 0 || m.moments[e.Log].Covers(e.Moment) }

// apply replays an entry, unless it does not fit the log.
func (m *model) apply(e *entry) error {
	l := m.logs[e.Log]
	switch {
	case m.isIncluded(e):
	case e.Kind == diskformat.Create && l == nil:
		l = &Log{Number: e.Log}
		l.Topic, l.Partition, l.Name = e.Created()
		m.add(l)
	case e.Kind == diskformat.Create:
		return fmt.Errorf("log number %d of %s is used again", e.Log, l.Name)
	case l == nil:
		return fmt.Errorf("an entry of kind %d is for log %d, which does not exist", e.Kind, e.Log)
	case e.Kind == diskformat.Drop:
		delete(m.logs, e.Log)
		m.byName[l.Name] = slices.DeleteFunc(m.byName[l.Name], func(other *Log) bool { return other == l })
	default:
		return l.apply(e)
	}
	return nil
}

func (l *Log) apply(e *entry) error {
	switch e.Kind {
	case diskformat.Append, diskformat.Filed, diskformat.Written:
		return l.append(e)
	case diskformat.Synced:
		s := l.containing(e.Base)
		if e.End > l.End || s == nil && e.End > max(l.syncedEnd, l.LocalStart) {
			return fmt.Errorf("%s ends at offset %d, but is declared synced up to %d in segment %d", l.Name, l.End, e.End, e.Base)
		}
		if s != nil && e.End > l.syncedEnd {
			l.trust(s, e.End, e.SyncedSize(), e.block)
		}
	case diskformat.Truncate:
		if e.End > l.End {
			return fmt.Errorf("%s ends at offset %d, but is truncated to %d", l.Name, l.End, e.End)
		}
		l.truncate(e.End, e.Base)
	case diskformat.Reset:
		l.restart(e.End, e.End)
	case diskformat.Bootstrapped:
		l.restart(e.Base, e.End)
	case diskformat.StartMoved, diskformat.Evicted:
		if e.End > l.End {
			return fmt.Errorf("%s ends at offset %d, but its start moves to %d", l.Name, l.End, e.End)
		}
		if e.Kind == diskformat.StartMoved {
			l.Start = max(l.Start, e.End)
		}
		l.advanceLocalStart(e.End)
	case diskformat.Replaced:
		return l.replace(&e.replacement)
	}
	return nil
}

func (l *Log) append(e *entry) error {
	containsStart := l.Start == l.End && e.Base < l.End && l.End < e.End
	if e.Base != l.End && !containsStart {
		return fmt.Errorf("%s ends at offset %d, but an append begins at %d", l.Name, l.End, e.Base)
	}
	if e.StartsSegment || len(l.segments) == 0 {
		l.segments = append(l.segments, segment{Segment: diskformat.Segment{Base: e.Base}})
		l.syncedEnd = min(l.syncedEnd, e.Base)
	}
	s := &l.segments[len(l.segments)-1]
	if l.End, s.End = e.End, e.End; e.Kind == diskformat.Append {
		s.Size += int64(e.Size)
		return nil
	}
	for _, row := range e.large.Rows {
		if e.large.SegmentBase != s.Base || row.Position != s.Size {
			return fmt.Errorf("%s ends at position %d of segment %d, but a large append is at position %d of segment %d",
				l.Name, s.Size, s.Base, row.Position, e.large.SegmentBase)
		}
		s.Size += row.Size
		l.unsynced = append(l.unsynced, unsyncedBatch{row, s.Base})
	}
	if e.Kind == diskformat.Filed {
		l.trust(s, e.End, s.Size, e.block)
	}
	return nil
}

// trust records that the files are durable up to an offset, which is at a position of the segment.
func (l *Log) trust(last *segment, end, position int64, block []byte) {
	for i := 0; &l.segments[i] != last; i++ {
		l.segments[i].trusted = l.segments[i].Size
	}
	l.syncedEnd, last.trusted = end, position
	l.saveBlock(last, block)
	l.unsynced = slices.DeleteFunc(l.unsynced, func(b unsyncedBatch) bool { return b.End <= end })
}

func (l *Log) saveBlock(s *segment, block []byte) {
	l.block = savedBlock{s.Base, s.trusted - int64(len(block)), block}
}

// blockOf returns the copy of the block in which the segment's trusted bytes end, or nil.
func (l *Log) blockOf(s *segment) []byte {
	if b := &l.block; b.segmentBase == s.Base && b.position == s.trusted-s.trusted%diskformat.BlockBytes &&
		b.position+int64(len(b.bytes)) >= s.trusted {
		return b.bytes[:s.trusted-b.position]
	}
	return nil
}

// truncate ends the log at an offset, which is at a position of its segment file.
func (l *Log) truncate(end, position int64) {
	if s := l.containing(end); end == l.LocalStart && end < l.End && s != nil && s.Base < end {
		l.restart(end, end) // the batch that contains the log start offset is removed
		return
	}
	n := len(l.segments)
	for n > 1 && (l.segments[n-1].Base > end || l.segments[n-1].Base == end && position > 0) {
		n--
	}
	if l.segments = l.segments[:n]; n > 0 {
		s := &l.segments[n-1]
		s.End, s.Size, s.trusted = max(end, s.Base), position, min(s.trusted, position)
		// Later appends differ from the rest of the copy.
		if kept := s.trusted - l.block.position; l.block.segmentBase == s.Base && kept > 0 {
			l.block.bytes = l.block.bytes[:min(kept, int64(len(l.block.bytes)))]
		} else if l.block.segmentBase >= s.Base {
			l.block = savedBlock{}
		}
	}
	l.End, l.syncedEnd, l.replaced = end, min(l.syncedEnd, end), nil
	l.unsynced = slices.DeleteFunc(l.unsynced, func(b unsyncedBatch) bool { return b.End > end })
}

func (l *Log) restart(start, end int64) {
	l.Start, l.LocalStart, l.End, l.syncedEnd = start, end, end, end
	l.segments, l.block, l.unsynced, l.replaced = nil, savedBlock{}, nil, nil
}

func (l *Log) advanceLocalStart(start int64) {
	if start <= l.LocalStart {
		return
	}
	l.LocalStart = start
	for len(l.segments) > 0 && l.segments[0].End <= start {
		deleted := l.segments[0].Base
		l.unsynced = slices.DeleteFunc(l.unsynced, func(b unsyncedBatch) bool { return b.segmentBase == deleted })
		l.segments = l.segments[1:]
	}
}

// replacedBy returns the indexes [from, to) of the segments that a replacement covers, or false.
func (l *Log) replacedBy(r *diskformat.Replacement) (from, to int, ok bool) {
	from = slices.IndexFunc(l.segments, func(s segment) bool { return s.Base == r.Segment.Base })
	to = from + r.Replaced
	return from, to, from >= 0 && to <= len(l.segments) && l.segments[to-1].End == r.Segment.End
}

// replace swaps a segment in. That also declares the files up to its end synced (rule J12).
func (l *Log) replace(r *diskformat.Replacement) error {
	if r.Replaced == 0 {
		return nil
	}
	from, to, ok := l.replacedBy(r)
	if !ok {
		return fmt.Errorf("%s has no %d segments from offset %d to %d to replace", l.Name, r.Replaced, r.Segment.Base, r.Segment.End)
	}
	for _, s := range l.segments[from:to] {
		l.replaced = append(l.replaced, s.FileName())
	}
	l.segments = slices.Replace(l.segments, from, to, segment{r.Segment, r.Segment.Size})
	if l.syncedEnd <= r.Segment.End {
		l.trust(&l.segments[from], r.Segment.End, r.Segment.Size, nil)
	}
	return nil
}

// containing returns the last segment that begins at or before the offset, or nil.
func (l *Log) containing(offset int64) *segment {
	n, _ := slices.BinarySearchFunc(l.segments, offset+1, func(s segment, above int64) int { return cmp.Compare(s.Base, above) })
	if n == 0 {
		return nil
	}
	return &l.segments[n-1]
}

// neededSize returns how many bytes of the segment's file have no other copy.
func (l *Log) neededSize(s *segment) int64 {
	size := s.trusted
	for _, b := range l.unsynced {
		if b.segmentBase == s.Base {
			size = max(size, b.Position+b.Size)
		}
	}
	return size
}
