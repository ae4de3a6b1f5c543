package ledger

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
)

// unfinished is what the journal says that a file has after its last whole block. The broker writes that block again with what comes next. If
// the power goes then, those bytes stand in the journal alone.
type unfinished struct {
	segment int64 // its base
	at      int   // where the block begins in the file
	bytes   []byte
}

// The sizes of what an entry of large appends has before its rows, and the places of numbers in rows and segments.
const (
	filedHeader  = 12
	rowInFile    = 40
	segmentEnd   = 8
	segmentBytes = 16
)

var errFiled = errors.New("an entry of large appends is too short, or has no whole rows")

// unfinishedOf takes over what such an entry says, in its body and its payload.
func (l *Log) unfinishedOf(body, payload []byte) error {
	if len(body) < filedHeader+stateRow || (len(body)-filedHeader)%stateRow != 0 {
		return errFiled
	}
	be := binary.BigEndian
	last := body[len(body)-stateRow:]
	end := int(be.Uint32(last[rowInFile:])) + int(be.Uint32(last[rowBytes:]))
	if checksum(payload) != be.Uint32(body[8:]) || end%blockBytes != len(payload) {
		return fmt.Errorf("%d bytes follow the last whole block of a file that ends at %d", len(payload), end)
	}
	l.unfinished = append(l.unfinished, unfinished{int64(be.Uint64(body)), end - len(payload), payload})
	return nil
}

// unfinishedIn takes over what an entry says of the file of a segment that was synced: its body has the file's size.
func (l *Log) unfinishedIn(segment int64, body, payload []byte) {
	if len(payload) > 0 {
		l.unfinished = append(l.unfinished, unfinished{segment, int(binary.BigEndian.Uint32(body)) - len(payload), payload})
	}
}

// unfinishedAt takes over what a state says: the block behind the end up to which files are durable. Where in its file that is follows from
// the segment, or from the first batch beyond it.
func (l *Log) unfinishedAt(saved int64, block, segments []byte, size int, rows []byte) {
	be := binary.BigEndian
	for ; len(block) > 0 && len(segments) >= size; segments = segments[size:] {
		base, last := int64(be.Uint64(segments)), int64(be.Uint64(segments[segmentEnd:]))
		if base >= saved || last < saved {
			continue
		}
		end := int(be.Uint32(segments[segmentBytes:]))
		for at := 0; at+stateRow <= len(rows) && last > saved; at += stateRow {
			if int64(be.Uint64(rows[at:])) == saved {
				end = int(be.Uint32(rows[at+rowInFile:]))
			}
		}
		l.unfinished = append(l.unfinished, unfinished{base, end - len(block), block})
	}
}

// appendUnfinished adds the records of batches that are whole with what the journal has of a file's blocks, and not without.
func (l *Log) appendUnfinished(runs []Run, image Image, name string) []Run {
	var p []byte // the file, which is read once for all that the journal says of it
	for _, u := range l.unfinished {
		if name != fmt.Sprintf("%s/%020d.log", l.Name, u.segment) {
			continue
		}
		if p == nil {
			p, _ = image.Read(name)
		}
		if p == nil || u.at < 0 || u.at > len(p) || bytes.HasPrefix(p[u.at:], u.bytes) {
			continue
		}
		whole := append(bytes.Clone(p[:u.at]), u.bytes...)
		runs = scanRest(runs, whole, 0)
	}
	return runs
}
