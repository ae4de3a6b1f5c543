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
	if bytes.HasPrefix(sc.buffered(), make([]byte, record.HeaderBytes)) { // see readFile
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
		if !hasMagicByte(p) { // skip to the next one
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

// agreesWithNeighbors reports whether a neighbor confirms the base offset of the batch at the current
// position, which no checksum covers. If two valid batches disagree, either base offset may be corrupt,
// so the batches after them decide. A batch between two destroyed headers is accepted without
// confirmation, because it may be the last copy.
func (sc *scanner) agreesWithNeighbors(t *task.Task, h *record.Header, before headerChain) (bool, error) {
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
			precedesSuccessor := len(p) >= record.HeaderBytes && record.Offset(binary.BigEndian.Uint64(p)) == end
			isIsolated := !hasPredecessor && !hasMagicByte(p)
			return followsPredecessor || !isDisputed && (precedesSuccessor || isIsolated), err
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

// headerChain is the position and offset at which the next batch begins, according to the headers of
// the corrupt batches before it. It ends at the first destroyed header.
type headerChain struct {
	position int64
	offset   record.Offset
}

// over returns the chain after the header in p, if the chain has led to that header's position.
func (c headerChain) over(position uint32, p []byte) headerChain {
	if c.position == int64(position) && hasMagicByte(p) {
		length, lastOffsetDelta := binary.BigEndian.Uint32(p[8:]), binary.BigEndian.Uint32(p[23:])
		c.position += 12 + int64(length)
		c.offset += record.Offset(lastOffsetDelta) + 1
	}
	return c
}

func hasMagicByte(p []byte) bool { return len(p) >= record.HeaderBytes && p[16] == 2 }
