package ledger

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
)

// partialBlock is what the journal says that a file has after its last whole block. The broker writes that block again with what comes next. If
// the power goes then, those bytes stand in the journal alone.
type partialBlock struct {
	segmentBase int64 // its base
	position    int   // where the block begins in the file
	bytes       []byte
}

// The sizes of what an entry of large appends has before its rows, and the places of numbers in rows and segments.
const (
	largeAppendHeaderBytes = 12
	rowFilePositionOffset  = 40
	segmentEndOffset       = 8
	segmentSizeOffset      = 16
)

var errBadLargeAppendEntry = errors.New("an entry of large appends is too short, or has no whole rows")

// addPartialBlockFromFiled takes over what such an entry says, in its body and its payload.
func (l *Log) addPartialBlockFromFiled(body, payload []byte) error {
	if len(body) < largeAppendHeaderBytes+stateRowBytes || (len(body)-largeAppendHeaderBytes)%stateRowBytes != 0 {
		return errBadLargeAppendEntry
	}
	be := binary.BigEndian
	last := body[len(body)-stateRowBytes:]
	end := int(be.Uint32(last[rowFilePositionOffset:])) + int(be.Uint32(last[rowSizeOffset:]))
	if checksum(payload) != be.Uint32(body[8:]) || end%blockBytes != len(payload) {
		return fmt.Errorf("%d bytes follow the last whole block of a file that ends at %d", len(payload), end)
	}
	l.partialBlocks = append(l.partialBlocks, partialBlock{int64(be.Uint64(body)), end - len(payload), payload})
	return nil
}

// addPartialBlockFromSynced takes over what an entry says of the file of a segment that was synced: its body has the file's size.
func (l *Log) addPartialBlockFromSynced(segment int64, body, payload []byte) {
	if len(payload) > 0 {
		l.partialBlocks = append(l.partialBlocks, partialBlock{segment, int(binary.BigEndian.Uint32(body)) - len(payload), payload})
	}
}

// addPartialBlockFromState takes over what a state says: the block behind the end up to which files are durable. Where in its file that is follows from
// the segment, or from the first batch beyond it.
func (l *Log) addPartialBlockFromState(saved int64, block, segments []byte, size int, rows []byte) {
	be := binary.BigEndian
	for ; len(block) > 0 && len(segments) >= size; segments = segments[size:] {
		base, last := int64(be.Uint64(segments)), int64(be.Uint64(segments[segmentEndOffset:]))
		if base >= saved || last < saved {
			continue
		}
		end := int(be.Uint32(segments[segmentSizeOffset:]))
		for at := 0; at+stateRowBytes <= len(rows) && last > saved; at += stateRowBytes {
			if int64(be.Uint64(rows[at:])) == saved {
				end = int(be.Uint32(rows[at+rowFilePositionOffset:]))
			}
		}
		l.partialBlocks = append(l.partialBlocks, partialBlock{base, end - len(block), block})
	}
}

// appendPartialBlockRuns adds the records of batches that are whole with what the journal has of a file's blocks, and not without.
func (l *Log) appendPartialBlockRuns(runs []Run, image Image, name string) []Run {
	var p []byte // the file, which is read once for all that the journal says of it
	for _, u := range l.partialBlocks {
		if name != fmt.Sprintf("%s/%020d.log", l.Name, u.segmentBase) {
			continue
		}
		if p == nil {
			p, _ = image.Read(name)
		}
		if p == nil || u.position < 0 || u.position > len(p) || bytes.HasPrefix(p[u.position:], u.bytes) {
			continue
		}
		whole := append(bytes.Clone(p[:u.position]), u.bytes...)
		runs = scanAfterGap(runs, whole, 0)
	}
	return runs
}
