package ledger

import (
	"fmt"
	"io"

	"barnabas/sim/internal/checks/diskformat"
)

// SyncedReader follows how much of each log would survive a power loss. Unlike a Reader, it parses
// each commit only once, so it is cheap enough to run after every sync.
type SyncedReader struct {
	open    func(name string, durable bool) *io.SectionReader
	journal *journalReader
	// The next commit is at this place, or else at the start of the next segment.
	segment  uint32
	position int
}

// NewSyncedReader reads the durable checkpoint and commits of a log directory. open returns the live
// or the durable version of a file, or nil. The reader must be replaced after each checkpoint.
func NewSyncedReader(open func(name string, durable bool) *io.SectionReader) *SyncedReader {
	j := newJournalReader(Image{Read: func(name string) ([]byte, bool) {
		file := open(name, true)
		if file == nil {
			return nil, false
		}
		return readRange(file, 0, int(file.Size())), true
	}})
	_ = j.read() // what precedes an inconsistency still applies, and the checkers report it
	r := &SyncedReader{open: open, journal: j, segment: j.checkpoint.Segment, position: int(j.checkpoint.Position)}
	if n := len(j.commits); n > 0 {
		last := &j.commits[n-1]
		r.segment, r.position = last.Segment, last.Position+last.Size
	}
	clear(j.segments)
	return r
}

// readRange returns nil if the file is nil or too short.
func readRange(file *io.SectionReader, position, size int) []byte {
	if file == nil || int64(position+size) > file.Size() {
		return nil
	}
	p := make([]byte, size)
	_, _ = file.ReadAt(p, int64(position)) // the range exists
	return p
}

// Advance applies the commits that have become durable since the last call.
func (r *SyncedReader) Advance() {
	for r.applyCommit(r.segment, r.position) || r.applyCommit(r.segment+1, blockBytes) {
	}
}

// applyCommit reports whether the next commit is durable at the place.
func (r *SyncedReader) applyCommit(segment uint32, position int) bool {
	j, file := r.journal, r.open(diskformat.SegmentName(segment), true)
	h, isIntact := diskformat.ParseCommitHeader(readRange(file, position, commitHeaderBytes))
	isHere := isIntact && h.JournalID == j.checkpoint.JournalID && h.Segment == segment && h.Position == position
	if !isHere || h.Sequence != j.sequence+1 || h.PreviousHash != j.hash || j.wasDropped(&h) {
		return false
	}
	commit := readRange(file, position, h.Size)
	table, hasTable := h.Table(commit)
	if !hasTable || !h.HasPayload(commit) {
		return false
	}
	_ = j.applyTable(table, commit) // as in NewSyncedReader
	j.sequence, j.hash, r.segment, r.position = h.Sequence, h.Hash, segment, position+h.Size
	return true
}

// SyncedLog is the part of a log that would survive a power loss.
type SyncedLog struct {
	End int64
	// JournalEnd is where the log ends if its segment files have all that the journal expects.
	JournalEnd int64
	LastEpoch  int32 // the leader epoch of the record before JournalEnd, or -1 if it is unknown
}

// Log returns a log by its number. One whose creation is not durable is empty.
func (r *SyncedReader) Log(number uint64) SyncedLog {
	l := r.journal.logs[number]
	if l == nil {
		return SyncedLog{LastEpoch: -1}
	}
	s := SyncedLog{End: max(min(r.namedEnd(l), r.flushedEnd(l)), l.LocalStart), JournalEnd: l.End, LastEpoch: -1}
	if l.lastAppend.end == l.End && l.End > l.LocalStart {
		s.LastEpoch = l.lastAppend.epoch
	}
	return s
}

func (l *Log) segmentPath(base int64) string { return fmt.Sprintf("%s/%020d.log", l.Name, base) }

// namedEnd returns the base of the first segment file that the journal relies on although its name
// is not durable, or else the log's end.
func (r *SyncedReader) namedEnd(l *Log) int64 {
	for _, base := range l.segmentBases {
		if base < l.namedEnd || base >= l.filedEnd {
			continue
		}
		// A clean shutdown gives a rewritten file Kafka's name too, and keeps the other until that is durable.
		rewritten, isRewritten := l.rewrittenNames[base]
		hasOtherName := isRewritten && r.open(l.Name+"/"+rewritten, true) != nil
		if name := l.segmentPath(base); !hasOtherName && r.open(name, true) == nil && r.open(name, false) != nil {
			return min(base, l.End)
		}
		l.namedEnd = base + 1
	}
	return l.End
}

// flushedEnd returns the base of the first large append that is only in the page cache, or else the
// log's end.
func (r *SyncedReader) flushedEnd(l *Log) int64 {
	for len(l.unsyncedBatches) > 0 {
		w := l.unsyncedBatches[0]
		batch := readRange(r.open(l.segmentPath(w.segmentBase), true), w.position, w.size)
		w.position = 0
		if !w.isIntact(batch) {
			return w.base
		}
		l.unsyncedBatches = l.unsyncedBatches[1:]
	}
	return l.End
}
