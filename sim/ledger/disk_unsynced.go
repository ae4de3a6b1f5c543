package ledger

import (
	"encoding/binary"
	"fmt"
	"slices"
)

// written is a batch that only a file has, and maybe not durably: the journal names it with its checksum. After a power loss the log ends at the
// first of these that is not whole.
type written struct {
	base, end int64
	segment   int64 // its base
	at, bytes int   // in the file
	sum       uint32
}

// writtenOf takes over what an entry says of such batches.
func (l *Log) writtenOf(body []byte) error {
	if len(body) < filedHeader+stateRow || (len(body)-filedHeader)%stateRow != 0 {
		return errFiled
	}
	segment := int64(binary.BigEndian.Uint64(body))
	for rows := body[filedHeader:]; len(rows) > 0; rows = rows[stateRow:] {
		l.written = append(l.written, writtenRow(rows, segment))
	}
	return nil
}

func writtenRow(row []byte, segment int64) written {
	be := binary.BigEndian
	return written{
		base: int64(be.Uint64(row)), end: int64(be.Uint64(row[8:])), segment: segment,
		at: int(be.Uint32(row[rowInFile:])), bytes: int(be.Uint32(row[rowBytes:])), sum: be.Uint32(row[rowPosition:]),
	}
}

// writtenAt takes over what a state says of such batches: rows beyond the end up to which files are durable, that are nowhere in the journal.
func (l *Log) writtenAt(saved int64, segments []byte, size int, rows []byte) {
	be := binary.BigEndian
	var bases []int64
	for ; len(segments) >= size; segments = segments[size:] {
		bases = append(bases, int64(be.Uint64(segments)))
	}
	l.bases = bases
	for ; len(rows) >= stateRow; rows = rows[stateRow:] {
		if int64(be.Uint64(rows[8:])) <= saved || be.Uint32(rows[rowSegment:]) != 0 || rows[rowFlags]&rowGap != 0 {
			continue
		}
		base := int64(be.Uint64(rows))
		n, found := slices.BinarySearch(bases, base)
		if !found {
			n--
		}
		if n >= 0 {
			l.written = append(l.written, writtenRow(rows, bases[n]))
		}
	}
}

// syncedTo forgets the batches below an offset, which are durable.
func (l *Log) syncedTo(end int64) {
	l.written = slices.DeleteFunc(l.written, func(w written) bool { return w.end <= end })
}

// cutTo forgets the batches from an offset on.
func (l *Log) cutTo(end int64) {
	l.written = slices.DeleteFunc(l.written, func(w written) bool { return w.base >= end })
	l.bases = slices.DeleteFunc(l.bases, func(base int64) bool { return base > end })
}

// startAt forgets the batches of files that may be gone, since the log starts behind them.
func (l *Log) startAt(start int64) {
	first := l.End
	for _, base := range l.bases {
		if base <= start {
			first = base
		}
	}
	if l.End <= start {
		first = start
	}
	l.written = slices.DeleteFunc(l.written, func(w written) bool { return w.segment < first })
}

// endAtWhole has the log end at the first batch that its file should have, and has not.
func (l *Log) endAtWhole(image Image) {
	var p []byte
	open := int64(-1)
	for _, w := range l.written {
		if w.segment != open {
			p, _ = image.Read(fmt.Sprintf("%s/%020d.log", l.Name, w.segment))
			open = w.segment
		}
		if !w.isWhole(p) {
			l.End = max(w.base, l.Start)
			return
		}
	}
}

func (w written) isWhole(file []byte) bool {
	if w.at+w.bytes > len(file) {
		return false
	}
	p := file[w.at : w.at+w.bytes]
	length, err := checkBatch(p)
	return err == nil && length == w.bytes && binary.BigEndian.Uint32(p[17:]) == w.sum && int64(binary.BigEndian.Uint64(p)) == w.base
}
