package ledger

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
)

// partialBlock is the journal's copy of the partial last block of a segment file. The broker
// rewrites that block with the next append. After a power loss during the rewrite, the bytes may
// exist only in the journal.
type partialBlock struct {
	segmentBase int64
	position    int // byte position of the block in the file
	bytes       []byte
}

// The header size of a large-append entry, and field offsets in rows and segment states.
const (
	largeAppendHeaderBytes = 12
	rowFilePositionOffset  = 40
	segmentEndOffset       = 8
	segmentSizeOffset      = 16
)

var errBadLargeAppendEntry = errors.New("large-append entry is too short, or has a partial row")

// addPartialBlockFromFiled records the partial block of an entryFiled.
func (l *Log) addPartialBlockFromFiled(body, payload []byte) error {
	if len(body) < largeAppendHeaderBytes+stateRowBytes || (len(body)-largeAppendHeaderBytes)%stateRowBytes != 0 {
		return errBadLargeAppendEntry
	}
	be := binary.BigEndian
	last := body[len(body)-stateRowBytes:]
	end := int(be.Uint32(last[rowFilePositionOffset:])) + int(be.Uint32(last[rowSizeOffset:]))
	if checksum(payload) != be.Uint32(body[8:]) || end%blockBytes != len(payload) {
		return fmt.Errorf("partial block of %d bytes does not match a file that ends at %d", len(payload), end)
	}
	l.partialBlocks = append(l.partialBlocks, partialBlock{int64(be.Uint64(body)), end - len(payload), payload})
	return nil
}

// addPartialBlockFromSynced records the partial block of an entrySynced, whose body holds the file
// size.
func (l *Log) addPartialBlockFromSynced(segment int64, body, payload []byte) {
	if len(payload) > 0 {
		l.partialBlocks = append(l.partialBlocks, partialBlock{segment, int(binary.BigEndian.Uint32(body)) - len(payload), payload})
	}
}

// addPartialBlockFromState records the partial block of a checkpoint state, which ends at the
// synced offset saved. Its file position follows from the segment's size, or from the first batch
// after that offset.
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

// appendPartialBlockRuns appends the records of batches that are valid only once the journal's
// partial blocks are restored.
func (l *Log) appendPartialBlockRuns(runs []Run, image Image, name string) []Run {
	var p []byte // the file, read at most once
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

// filesWithPartialBlocks returns, by base offset, the segment files of which the journal has a
// partial block, with those blocks restored.
func (l *Log) filesWithPartialBlocks(image Image) map[int64][]byte {
	files := make(map[int64][]byte)
	for _, u := range l.partialBlocks {
		p, ok := files[u.segmentBase]
		if !ok {
			p, _ = image.Read(fmt.Sprintf("%s/%020d.log", l.Name, u.segmentBase))
			p = bytes.Clone(p)
		}
		if u.position >= 0 && u.position <= len(p) {
			n := copy(p[u.position:], u.bytes)
			p = append(p, u.bytes[n:]...)
		}
		files[u.segmentBase] = p
	}
	return files
}
