package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/simhook"
)

// Slice is a sequence of whole batches of a log, pinned in memory until Release. Batches that are
// adjacent in memory share one part.
type Slice struct {
	Parts [][]byte
	Bytes int
	// ToSend means that the caller only passes the bytes to the network, so files may be
	// memory-mapped instead of read.
	ToSend bool
	// MergesEmpty merges consecutive empty batches into one, because some consumers cannot handle
	// two in a row.
	MergesEmpty bool

	End          record.Offset // the offset after the last batch
	More         bool          // another batch follows, but it exceeds the size limit or is not in memory
	FromFile     bool          // some batches came from the read cache
	pins         []pin
	pendingEmpty batchView // an empty batch that may be merged with the next
	lastPartEnd  uint32    // end of the last part within its backing memory, or noPartEnd

	poison bool // overwrite each batch's bytes after use, in simulation; see Batches
}

// noPartEnd is the lastPartEnd of a Slice whose last part is a coalescedRun, which no batch extends.
const noPartEnd = math.MaxUint32

// Batches yields the batches one by one. Each batch's bytes are valid only until the next
// iteration, because the log reuses its memory. Reuse may happen much later, so in simulation the
// bytes are poisoned immediately.
func (s *Slice) Batches(yield func([]byte) bool) {
	for _, part := range s.Parts {
		for len(part) > 0 {
			length := 12 + binary.BigEndian.Uint32(part[8:])
			if !s.yieldBatch(part[:length], yield) {
				return
			}
			part = part[length:]
		}
	}
}

func (s *Slice) yieldBatch(batch []byte, yield func([]byte) bool) bool {
	if !s.poison {
		return yield(batch)
	}
	copied := bytes.Clone(batch)
	more := yield(copied)
	for i := range copied {
		copied[i] = poisonByte
	}
	return more
}

// poisonByte overwrites memory that must no longer be read.
const poisonByte = 0xDB

// pin keeps memory from being freed or reused.
type pin interface{ Release() }

// Release unpins the memory. Call it at most once, on the event loop.
func (s *Slice) Release() {
	for _, p := range s.pins {
		p.Release()
	}
	s.pins, s.Parts = nil, nil
}

// ErrNotInMemory is returned by Read when the first batch must be loaded first.
var ErrNotInMemory = errors.New("the batch is not in memory")

// batchView is a batch in memory.
type batchView struct {
	base, end record.Offset
	bytes     []byte // read-only; the capacity extends to the end of the backing memory
	from      uint32 // position within the backing memory
	pin       pin    // keeps the backing memory alive
}

// add appends a batch that is in memory. Adjacent batches share one part and one pin.
func (s *Slice) add(v batchView) {
	if last := len(s.pins) - 1; last >= 0 && s.pins[last] == v.pin {
		v.pin.Release()
		s.addPinned(v.bytes, v.from, v.end)
		return
	}
	s.Parts, s.pins = append(s.Parts, v.bytes), append(s.pins, v.pin)
	s.Bytes += len(v.bytes)
	s.End, s.lastPartEnd = v.end, v.from+uint32(len(v.bytes))
}

// addPinned appends a batch at the given position of the memory that the last pin holds.
func (s *Slice) addPinned(batch []byte, from uint32, end record.Offset) {
	if s.lastPartEnd == from {
		part := &s.Parts[len(s.Parts)-1]
		*part = (*part)[:len(*part)+len(batch)]
	} else {
		s.Parts = append(s.Parts, batch)
	}
	s.Bytes += len(batch)
	s.End, s.lastPartEnd = end, from+uint32(len(batch))
}

// Read adds batches to s, starting with the one that contains the offset, while they end at or
// before limit and s stays within bytesMax. If whole is true, the first batch is added regardless
// of its size. Read stops early at a batch that is not in memory.
//
// Errors: OFFSET_OUT_OF_RANGE if the offset is outside the log; ErrNotInMemory if the first batch
// must be loaded; KAFKA_STORAGE_ERROR for a corrupt batch.
func (l *Log) Read(s *Slice, from, limit record.Offset, bytesMax int, whole bool) error {
	err := l.reads.read(s, from, limit, bytesMax, whole)
	if len(l.reads.loaded) > 0 {
		l.directory.readCache.touch(l.Number, from, max(from, s.End))
	}
	s.poison = !s.ToSend && l.directory.env.Probe.Chance(simhook.BuggifyPoisonRead)
	s.Flush()
	return err
}

func (rd *logReader) read(s *Slice, from, limit record.Offset, bytesMax int, whole bool) error {
	l := rd.log
	if from < l.LocalStart() || from > l.End() {
		return fmt.Errorf("%w: %d is outside [%d, %d]", protocol.ErrOffsetOutOfRange, from, l.LocalStart(), l.End())
	}
	s.End = from
	var cursor batchCursor
	for at := from; ; {
		if at = rd.gaps.skip(at); at >= min(limit, l.End()) {
			return nil
		}
		s.End = at
		if d := l.corrupt.At(at); d != nil {
			if s.isEmpty() {
				return l.corruptionError(d)
			}
			s.More = true
			return nil
		}
		if end := cursor.extend(s, at, l.corrupt.FirstIn(at, limit), bytesMax); end > at {
			at = end
			continue
		}
		v, ok, err := rd.viewBatch(at, s.ToSend, &cursor)
		if err != nil && !s.isEmpty() {
			s.More = true // serve the batches before the corruption
			return nil
		}
		if err != nil {
			return err
		}
		if !ok {
			if s.isEmpty() {
				return ErrNotInMemory
			}
			s.More = true
			return nil
		}
		over := s.Bytes+len(v.bytes) > bytesMax && !(whole && len(s.pins) == 0)
		if over || v.end > limit {
			v.pin.Release()
			s.More = s.More || over && v.end <= limit
			return nil
		}
		if r, ok := v.pin.(*cachedRange); ok {
			r.markRead(v)
			s.FromFile = true
		}
		if s.MergesEmpty {
			s.merge(v)
		} else {
			s.add(v)
		}
		at = v.end
	}
}

// merge adds a batch, first merging the empty batches that precede it into one.
func (s *Slice) merge(v batchView) {
	hasRecords := len(v.bytes) > record.HeaderBytes
	if last := s.pendingEmpty; last.pin != nil {
		if s.pendingEmpty = (batchView{}); !hasRecords && v.end-last.base <= math.MaxInt32 {
			last.pin.Release()
			v.pin.Release()
			epoch := record.LeaderEpoch(binary.BigEndian.Uint32(v.bytes[12:]))
			v = batchView{base: last.base, end: v.end, bytes: record.Empty(last.base, v.end, epoch), pin: &noopPin{}}
		} else {
			s.add(last)
		}
	}
	if hasRecords {
		s.add(v)
	} else {
		s.pendingEmpty = v
	}
}

// noopPin is the pin of a batch that was allocated for a single reader.
type noopPin struct{ _ byte }

// Release does nothing.
func (*noopPin) Release() {}

func (s *Slice) isEmpty() bool { return len(s.pins) == 0 && s.pendingEmpty.pin == nil }

// viewBatch returns the batch that contains the offset, or the next batch if the offset is in a
// gap, and moves the cursor past it. ok is false if the batch is not in memory.
func (rd *logReader) viewBatch(at record.Offset, toSend bool, cursor *batchCursor) (batchView, bool, error) {
	l := rd.log
	l.directory.readCache.searches++
	*cursor = batchCursor{}
	if l.tailStart() > at {
		v, ok := l.directory.readCache.find(l, at, toSend, cursor)
		return v, ok, nil
	}
	i := l.tail.search(at)
	if i == len(l.tail) {
		return batchView{}, false, nil
	}
	b := &l.tail[i]
	if b.location.Segment < l.directory.journal.FirstSegment() {
		v, ok := l.directory.readCache.find(l, at, toSend, cursor)
		return v, ok, nil
	}
	p, from, pinned, err := l.directory.journal.Bytes(b.location, b.bytes)
	ok := pinned != nil
	if err == nil && ok && !b.matchesHeader(p) {
		pinned.Release() // the two fields that the batch CRC does not cover
		err = b.mismatchError()
	}
	if err != nil && b.end > l.offsets.FileEnd() {
		l.markCorrupt(b.base, b.end, err.Error())
		return batchView{}, false, l.corruptionError(l.corrupt.At(at))
	}
	if err != nil || !ok {
		v, ok := l.directory.readCache.find(l, at, toSend, cursor)
		return v, ok, nil
	}
	if b.end <= l.offsets.SyncedEnd() {
		l.directory.env.Probe.Hit(simhook.ProbeTailCacheRead)
	}
	cursor.log, cursor.chunk, cursor.tail = l, pinned, l.tail[i+1:]
	return batchView{b.base, b.end, p, from, pinned}, true, nil
}

// matchesHeader reports whether the bytes have the header that the batchInfo describes.
func (b *batchInfo) matchesHeader(p []byte) bool {
	return record.Offset(binary.BigEndian.Uint64(p)) == b.base &&
		record.LeaderEpoch(binary.BigEndian.Uint32(p[12:])) == b.epoch
}

// mismatchError returns the error for bytes that do not match the batchInfo.
func (b *batchInfo) mismatchError() error {
	return fmt.Errorf("journal-%010d.segment, position %d: the stored batch has an unexpected offset or leader epoch",
		b.location.Segment, b.location.Position)
}
