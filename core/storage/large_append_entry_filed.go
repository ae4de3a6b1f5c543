package storage

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/journal"
)

// An entry of the kind Filed says that the log's files have batches, and everything before them, durably. Redo takes its word and opens no
// file. Its payload is what the file has after its last whole block: the next write begins with that, and if it tears, nothing else has
// those bytes.
//
// The body: the offset that the segment begins with int64, checksum of the payload uint32, and the batches as in the rows of a
// checkpoint.
const filedHeadBytes = 12

// filed is what such an entry says.
type filed struct {
	segment record.Offset
	sum     uint32
	rows    []batch
}

// entryFiled makes the entry of batches that stand one behind the other in one segment, which they may begin.
func entryFiled(body []byte, s *logSegment, begins bool, rows []batch, unfinished []byte) journal.Entry {
	e := journal.Entry{Kind: journal.Filed, Base: int64(rows[0].base), End: int64(rows[len(rows)-1].end)}
	if begins {
		e.Flags = journal.FlagStartsSegment
	}
	body = binary.BigEndian.AppendUint64(body, uint64(s.base))
	body = binary.BigEndian.AppendUint32(body, record.Checksum(unfinished))
	e.Body = encodeRows(body, rows)
	return e
}

// readFiled reads what entryFiled has written. Errors: it is none.
func readFiled(e *journal.Entry) (*filed, error) {
	r := &stateReader{}
	r.in.Reset(e.Body, len(e.Body))
	f := &filed{segment: offset(r), sum: uint32(r.Int32())}
	if rows := len(e.Body) - filedHeadBytes; rows <= 0 || rows%rowBytes != 0 {
		return nil, fmt.Errorf("%w: an entry of large appends has %d bytes", errRedo, len(e.Body))
	}
	for r.in.Remaining() > 0 {
		f.rows = append(f.rows, decodeRow(r))
	}
	return f, r.in.Done()
}

// redoFiled adds the batches of such an entry to the log. The payload may be damaged: then the file has those bytes.
func (l *Log) redoFiled(e *journal.Entry, payload []byte) error {
	f, err := l.redoRows(e)
	if err != nil {
		return err
	}
	if record.Checksum(payload) != f.sum {
		payload = nil
	}
	l.trust(l.end, payload)
	return nil
}

// redoRows adds the batches of an entry that says that the log's files have them, under their names.
func (l *Log) redoRows(e *journal.Entry) (*filed, error) {
	f, err := readFiled(e)
	if err != nil {
		return nil, err
	}
	if e.Flags&journal.FlagStartsSegment != 0 || len(l.segments) == 0 {
		l.roll(record.Offset(e.Base))
	}
	s := l.segments[len(l.segments)-1]
	for _, b := range f.rows {
		if b.base != l.end || s.base != f.segment || b.position != s.size {
			return nil, fmt.Errorf("%w: log %d (%s) ends at %d, position %d of segment %d, and its files at %d, position %d of segment %d",
				errRedo, l.Number, l.Name, l.end, s.size, s.base, b.base, b.position, f.segment)
		}
		l.add(b)
	}
	if l.end != record.Offset(e.End) {
		return nil, fmt.Errorf("%w: log %d (%s) ends at %d after an entry up to %d", errRedo, l.Number, l.Name, l.end, e.End)
	}
	l.folder, l.toClose = true, l.toClose || e.Flags&journal.FlagStartsSegment != 0
	for _, s := range l.segments {
		s.made = true
	}
	return f, nil
}

// trust has the log's files count as durable up to an offset. The block is what the last one has after its last whole block, if that is known.
func (l *Log) trust(end record.Offset, block []byte) {
	l.save(end, bytes.Clone(block))
	l.filled, l.block = l.saved, l.safe
	l.countUnfilled()
	_, at := l.placeOf(end)
	l.risky = int(at%env.BlockBytes) != len(block)
}

// fields say what the entry says.
func (f *filed) fields(e *journal.Entry) []Field {
	bytes := 0
	for i := range f.rows {
		bytes += int(f.rows[i].bytes)
	}
	return []Field{
		{"base", e.Base},
		{"last", e.End - 1},
		{"segment", f.segment},
		{"position", f.rows[0].position},
		{"batches", len(f.rows)},
		{"bytes", bytes},
		{"unfinished", e.Bytes},
		{"begins segment", e.Flags&journal.FlagStartsSegment != 0},
	}
}
