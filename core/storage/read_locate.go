package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"barnabas/core/record"
	"barnabas/core/storage/internal/locate"
	"barnabas/core/storage/internal/placement"
	"barnabas/core/task"
)

// The scanner itself accepts only a batch that directly follows the previous one. Package locate
// decides about all others (rule J43).

// errAfterGap is the result of scanner.check for an intact batch that may follow an offset gap.
var errAfterGap = errors.New("the batch follows an offset gap")

// file describes the data that is in the segment's file now. Its reads return an I/O error or errStale.
func (sc *scanner) file(t *task.Task) *locate.File {
	f := &locate.File{
		//core:task package locate calls it before it returns
		Read: func(p []byte, at int64) error {
			if len(p) > record.HeaderBytes { // the memory of a single header is reused
				sc.checksums.window, sc.checksums.windowAt = p, uint32(at)
			}
			return sc.readAt(t, p, uint32(at))
		},
		ReadBytes: sc.readSize, Size: int64(sc.limit()), End: sc.log.writeback.fileEndOffset(sc.segment), IsExact: true,
		Known: func(s *locate.Span) locate.Evidence {
			return sc.known(uint32(s.Position), s.Header.BaseOffset, s.Header.LeaderEpoch)
		},
		//core:task package locate calls it before it returns
		Checksum: func(s *locate.Span) (placement.Verdict, error) {
			return sc.verdict(t, placedAt(uint32(s.Position), &s.Header))
		},
	}
	if sc.segment.mayHaveGaps {
		f.GapsEnd = f.End
	}
	return f
}

// readAt fills p from a position. It leaves the scanner's memory as it is, because a caller of scan
// may own that memory.
func (sc *scanner) readAt(t *task.Task, p []byte, at uint32) error {
	n := copy(p, sc.bufferedFrom(at))
	if n == len(p) {
		return nil
	}
	if err := sc.checkStale(); err != nil {
		return err
	}
	rest := scanner{
		guard: sc.guard, segment: sc.segment, position: at + uint32(n),
		bypassCache: sc.bypassCache, skipRetries: sc.skipRetries, isFinal: sc.isFinal,
	}
	defer rest.free()
	err := rest.refill(t, len(p)-n)
	clear(p[n+copy(p[n:], rest.buffered()):])
	return err
}

// known returns what the log's tail and leader epochs say about a batch. A misdirected write can
// leave intact batches in the wrong place, even batches of this log.
func (sc *scanner) known(position uint32, base record.Offset, epoch record.LeaderEpoch) locate.Evidence {
	l := sc.log
	if want := l.epochs.At(base); want >= 0 && want != epoch && base >= l.LocalStart() {
		return locate.Contradicts
	}
	tail, i := l.tail, l.tail.search(base)
	switch {
	case i < len(tail) && tail[i].base == base && tail[i].position == position:
		return locate.Confirms
	case i < len(tail) && tail[i].base <= base:
		return locate.Contradicts
	case i > 0 && tail[i-1].base >= sc.segment.base && tail[i-1].position >= position:
		return locate.Contradicts // a batch with lower offsets is not before it
	case i < len(tail) && tail[i].base < sc.segment.end && tail[i].position <= position:
		return locate.Contradicts
	}
	return locate.Silent
}

// placeAfterGap returns why the intact batch at the current position is not confirmed, or nil. err is
// an I/O error or errStale.
func (sc *scanner) placeAfterGap(t *task.Task) (reason, err error) {
	f, from := sc.file(t), locate.Cursor{Position: int64(sc.position), Offset: sc.nextOffset}
	if sc.nextOffset < 0 { // an index entry says nothing about the previous batch
		from.Offset, f.GapsEnd = sc.segment.base, f.End
	}
	s := locate.Span{Position: from.Position, Header: sc.header}
	if err := f.Place(from, &s); err != nil || s.Kind == locate.Confirmed {
		return nil, err
	}
	return unconfirmedError(&s), nil
}

func unconfirmedError(s *locate.Span) error {
	return fmt.Errorf("the batch with base offset %d is not confirmed: %s", s.Header.BaseOffset, s.Case.Label)
}

// overlapsNext reports whether the buffered header after a batch has a base offset within or below
// that batch, and is not known to be corrupt.
func (sc *scanner) overlapsNext(h *record.Header) bool {
	next := sc.bufferedFrom(sc.position + uint32(h.Length))
	return len(next) >= record.HeaderBytes && record.Offset(binary.BigEndian.Uint64(next)) < h.EndOffset() &&
		sc.log.corrupt.At(h.EndOffset()) == nil
}

// skipCorruption finds the next confirmed batch, marks the offsets before it as corrupt, and moves
// there.
func (sc *scanner) skipCorruption(t *task.Task, reason error) error {
	l := sc.log
	from := locate.Cursor{Position: int64(sc.position), Offset: sc.nextOffset}
	sc.verifiedEnd = 0 // the scan may resume at any byte
	if from.Offset < 0 {
		// An index entry led here. Rescan from the start of the segment to find the exact bounds of
		// the corruption.
		sc.position, sc.nextOffset = 0, sc.segment.base
		sc.segment.index = nil
		return nil
	}
	if bytes.HasPrefix(sc.buffered(), make([]byte, record.HeaderBytes)) { // see readFile
		reason = errors.New("the bytes are missing, unreadable or zeroed")
	}
	f := sc.file(t)
	next := locate.Cursor{Position: f.Size, Offset: f.End}
	err := f.Walk(from, func(s *locate.Span) bool {
		if s.Kind != locate.Confirmed || s.Position == from.Position {
			return true
		}
		next = locate.Cursor{Position: s.Position, Offset: s.Header.BaseOffset}
		return false
	})
	if err != nil {
		return err
	}
	l.markCorrupt(from.Offset, next.Offset, fmt.Sprintf("%s, position %d: %s", l.dir.segmentPath(sc.segment), from.Position, reason))
	sc.position, sc.nextOffset = uint32(next.Position), next.Offset
	return nil
}
