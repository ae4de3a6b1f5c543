package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"barnabas/core/record"
	"barnabas/core/task"
)

// skipCorruption finds the next valid batch, marks the offsets before it as corrupt, and moves
// there.
func (sc *scanner) skipCorruption(t *task.Task, reason error) error {
	l := sc.log
	from, begin := sc.position, sc.nextOffset
	sc.verifiedEnd = 0 // the scan may resume at any byte
	if begin < 0 {
		// An index entry led here. Rescan from the start of the segment to find the exact bounds of
		// the corruption.
		sc.position, sc.nextOffset = 0, sc.segment.base
		sc.segment.index = nil
		return nil
	}
	if hasZeroedHeader(sc.buffered()) { // see readFile
		reason = errors.New("the bytes are missing, unreadable or zeroed")
	}
	good, base, err := sc.resync(t)
	if err != nil {
		return err
	}
	if base <= begin {
		base = l.writeback.fileEndOffset(sc.segment)
	}
	l.markCorrupt(begin, base, fmt.Sprintf("%s, position %d: %s", l.dir.segmentPath(sc.segment), from, reason))
	sc.position, sc.nextOffset = good, base
	return nil
}

// resync searches byte by byte for the next valid batch and returns its position and base offset,
// or the end of the file.
func (sc *scanner) resync(t *task.Task) (uint32, record.Offset, error) {
	end := sc.log.writeback.fileEndOffset(sc.segment)
	chain := headerChain{int64(sc.position), sc.nextOffset}.over(sc.position, sc.buffered())
	for from := sc.nextOffset; sc.position+1 < sc.limit(); {
		sc.position++
		if len(sc.buffered()) < record.HeaderBytes {
			if err := sc.refill(t, record.HeaderBytes); err != nil {
				return 0, 0, err
			}
		}
		p := sc.buffered()
		if len(p) < record.HeaderBytes {
			break
		}
		if p[16] != 2 { // skip to the next magic byte
			before, _, _ := bytes.Cut(p[17:], []byte{2})
			sc.position += uint32(len(before))
			continue
		}
		base, before := record.Offset(binary.BigEndian.Uint64(p)), chain
		chain = chain.over(sc.position, p) // now, because the reads below replace p
		if base <= from || base >= end {
			continue
		}
		whole, err := sc.peekBatch(t, nil)
		if err != nil {
			return 0, 0, err
		}
		if h, err := record.Check(whole); err == nil && h.EndOffset() <= end && sc.agreesWithTail(base) {
			if ok, err := sc.agreesWithNeighbors(t, &h, before); ok || err != nil {
				return sc.position, base, err
			}
		}
	}
	return sc.limit(), end, nil
}

// agreesWithNeighbors reports whether the valid batch at the current position is a batch of the log,
// with the right base offset. No checksum covers that offset, and a record's value can contain a
// batch, so a neighbor must confirm it. If two valid batches disagree, either base offset may be
// corrupt, so the batches after them decide.
func (sc *scanner) agreesWithNeighbors(t *task.Task, h *record.Header, before headerChain) (bool, error) {
	if before.position > int64(sc.position) {
		isInsideBatch, err := sc.continuesAt(t, before)
		if isInsideBatch || err != nil {
			return false, err
		}
	}
	// Neighbors prove nothing if offsets have gaps, and the tail knows its batches' positions.
	if sc.segment.mayHaveGaps || h.BaseOffset >= sc.log.tailStart() {
		return true, nil
	}
	hasPredecessor := before.position == int64(sc.position)
	defer func(position uint32) { sc.position = position }(sc.position)
	end, fileEnd, isDisputed := h.EndOffset(), sc.log.writeback.fileEndOffset(sc.segment), false
	for sc.position += uint32(h.Length); sc.position < sc.limit(); {
		p, err := sc.peekBatch(t, nil)
		next, invalid := record.Check(p)
		switch {
		case err != nil || invalid != nil:
			followsPredecessor := hasPredecessor && before.offset == h.BaseOffset
			// Writeback leaves zeros in place of lost batches, so the last copy may lie between two holes.
			isBetweenHoles := !hasPredecessor && hasZeroedHeader(p)
			return !isDisputed && (followsPredecessor || hasBaseOffset(p, end) || isBetweenHoles), err
		case next.BaseOffset == end:
			return true, nil
		case next.BaseOffset > sc.nextOffset && next.EndOffset() <= fileEnd:
			if isDisputed {
				return false, nil
			}
			isDisputed = true
		}
		end += next.EndOffset() - next.BaseOffset
		sc.position += uint32(next.Length)
	}
	return end == fileEnd, nil
}

// continuesAt reports whether the next header, or the end of the file, is where the chain expects it.
func (sc *scanner) continuesAt(t *task.Task, c headerChain) (bool, error) {
	if limit := int64(sc.limit()); c.position >= limit {
		return c == headerChain{limit, sc.log.writeback.fileEndOffset(sc.segment)}, nil
	}
	defer func(position uint32) { sc.position = position }(sc.position)
	sc.position = uint32(c.position)
	if len(sc.buffered()) < record.HeaderBytes {
		if err := sc.refill(t, record.HeaderBytes); err != nil {
			return false, err
		}
	}
	return hasBaseOffset(sc.buffered(), c.offset), nil
}

// headerChain is the position and offset at which the next batch begins, according to the headers of
// the corrupt batches before it. After a corrupt header, it matches nothing in the file.
type headerChain struct {
	position int64
	offset   record.Offset
}

// over returns the chain after the header in p, if the chain has led to that header's position.
func (c headerChain) over(position uint32, p []byte) headerChain {
	if c.position == int64(position) && len(p) >= record.HeaderBytes {
		length, lastOffsetDelta := binary.BigEndian.Uint32(p[8:]), binary.BigEndian.Uint32(p[23:])
		c.position += 12 + int64(length)
		c.offset += record.Offset(lastOffsetDelta) + 1
	}
	return c
}

func hasBaseOffset(p []byte, want record.Offset) bool {
	return len(p) >= record.HeaderBytes && record.Offset(binary.BigEndian.Uint64(p)) == want
}

func hasZeroedHeader(p []byte) bool { return bytes.HasPrefix(p, make([]byte, record.HeaderBytes)) }
