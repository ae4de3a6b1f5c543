package storage

import (
	"errors"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/locate"
	"barnabas/core/task"
)

// EachIntactBatch calls visit for each batch with a valid CRC in a file of the given size, and skips
// all other bytes. read must fill its buffer from the position. The first error ends the iteration.
func EachIntactBatch(size int64, read func(p []byte, at int64) error, visit func(*record.Header, []byte) error) error {
	f := locate.File{Read: read, ReadBytes: simhook.KnobScanBytes.Default(), Size: size}
	return f.EachIntact(func(s *locate.Span) error {
		h := s.Header // visit may keep it
		return visit(&h, s.Bytes)
	})
}

// eachIntactBatchIn is EachIntactBatch for a range of an open file. visit also gets the position.
func eachIntactBatchIn(t *task.Task, file env.File, from, to int64, visit func(*record.Header, []byte, int64)) error {
	f := fileWithZeros(t, file, to)
	f.Start = from
	return f.EachIntact(func(s *locate.Span) error {
		visit(&s.Header, s.Bytes, s.Position)
		return nil
	})
}

// fileWithZeros describes an open file whose unreadable blocks read as zeros.
func fileWithZeros(t *task.Task, file env.File, size int64) *locate.File {
	//core:task package locate calls it before it returns
	read := func(p []byte, at int64) error { return readOrZero(t, file, p, at) }
	return &locate.File{Read: read, ReadBytes: simhook.KnobScanBytes.Default(), Size: size}
}

// placeBatches calls visit for each confirmed batch of a segment's file, and returns the unconfirmed
// ones (rule J43).
func placeBatches(f *locate.File, s *logSegment, visit func(*locate.Span)) (unconfirmed []abandonedBatch, err error) {
	previousEnd, bounded := s.base, 0
	boundBy := func(next record.Offset) {
		for ; bounded < len(unconfirmed); bounded++ {
			unconfirmed[bounded].confine(previousEnd, next)
		}
	}
	err = f.Walk(locate.Cursor{Offset: s.base}, func(span *locate.Span) bool {
		switch span.Kind {
		case locate.Confirmed:
			boundBy(span.Header.BaseOffset)
			previousEnd = span.Header.EndOffset()
			visit(span)
		case locate.Unconfirmed:
			b := batchInFile(s, &span.Header, span.Bytes, span.Position)
			if span.IsRestored {
				b.content = span.Bytes
			}
			unconfirmed = append(unconfirmed, b)
		}
		return true
	})
	boundBy(f.End)
	return unconfirmed, err
}

// readOrZero fills p from the file, with zeros for unreadable blocks.
func readOrZero(t *task.Task, file env.File, p []byte, at int64) error {
	if _, err := file.ReadAt(p, at).Wait(t); !errors.Is(err, env.ErrIO) {
		return err
	}
	for len(p) > 0 {
		n := min(len(p), env.BlockBytes-int(at%env.BlockBytes))
		if _, err := file.ReadAt(p[:n], at).Wait(t); err != nil {
			clear(p[:n])
		}
		p, at = p[n:], at+int64(n)
	}
	return nil
}
