package storage

import (
	"encoding/binary"
	"errors"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/task"
)

// scanBytes is how much a scan of a whole segment reads at once.
const scanBytes = 1 << 20

// scanner walks the batches of one segment's file and checks each: checksum, offsets, epoch. Where one is damaged it puts the
// offsets up to the next good batch in doubt and goes on there (rule S12). What is not saved is no loss, unless it is in doubt already: a sync
// that fails may take it from the file before anybody is told, and the journal has it. There the scan ends.
type scanner struct {
	log         *Log
	segment     *logSegment
	version     uint64        // of the log, when the scan was begun
	position    uint32        // where the next batch stands
	nextOffset  record.Offset // what it begins with
	readSize    int           // bytes to read at once
	bypassCache bool          // it looks for damage on the device

	memory      []byte
	memoryStart uint32        // position of memory[0]
	validBytes  int           // bytes of memory that hold the file's
	detached    bool          // memory is somebody else's
	header      record.Header // of the batch that is visited
	gaveUp      bool          // up, where the file is not what was written, and the journal has it
}

// seek has the scan begin at the index's last entry before the offset, or at the segment's start.
func (sc *scanner) seek(offset record.Offset) {
	sc.position, sc.nextOffset = 0, sc.segment.base
	if sc.segment.index == nil {
		return
	}
	if position, last, ok := sc.segment.index.Lookup(offset); ok && position < sc.log.fileBytes(sc.segment) {
		// The entry names the batch's last offset; its first is known when it was read.
		sc.position, sc.nextOffset = position, -1-last
	}
}

// alignReadToBatch has the first read end where a batch does, as far as the index knows: what is read beyond would be read again.
func (sc *scanner) alignReadToBatch() {
	if sc.segment.index == nil {
		return
	}
	if position := sc.segment.index.LookupPosition(sc.position + uint32(sc.readSize)); position > sc.position {
		sc.readSize = int(position - sc.position&^(env.BlockBytes-1))
	}
}

// detach leaves the memory to the caller, who frees it. The scan must not read again.
func (sc *scanner) detach() []byte {
	sc.detached = true
	return sc.memory
}

// scan calls visit for each good batch from the place on, until it returns false, until it has enough (asked before every
// further read and at damage, when it is given), or the file ends. The header and the bytes are valid during the call.
// Errors: the disk's; errStale.
func (sc *scanner) scan(t *task.Task, visit func(h *record.Header, p []byte) bool, hasEnough func() bool) error {
	defer sc.free()
	for sc.position < sc.limit() {
		p, err := sc.peekBatch(t, hasEnough)
		if err != nil || p == nil {
			return err
		}
		h := &sc.header
		var reason error
		if *h, reason = sc.check(p); reason != nil {
			if hasEnough != nil && hasEnough() {
				return nil // it is found when somebody goes on here
			}
			if sc.nextOffset >= sc.log.writeback.syncedEnd && sc.log.corrupt.at(sc.nextOffset) == nil {
				sc.gaveUp = true
				return nil
			}
			if err := sc.skipCorruption(t, reason); err != nil {
				return err
			}
			continue
		}
		if !visit(h, p[:h.Length]) {
			return nil
		}
		sc.position += uint32(h.Length)
		sc.nextOffset = h.EndOffset()
	}
	return nil
}

// free gives the scanner's memory back.
func (sc *scanner) free() {
	if sc.memory != nil && !sc.detached {
		sc.log.directory.env.Disk.FreeBuffer(sc.memory)
	}
	sc.memory, sc.validBytes = nil, 0
}

// limit is the end of what the file has.
func (sc *scanner) limit() uint32 { return sc.log.fileBytes(sc.segment) }

// peekBatch returns memory that begins with the batch at the place and holds all of it, as far as its length can be believed. nil
// means that there is enough.
func (sc *scanner) peekBatch(t *task.Task, hasEnough func() bool) ([]byte, error) {
	need := record.HeaderBytes
	for range 2 {
		if p := sc.buffered(); len(p) >= need || len(p) == int(sc.limit()-sc.position) {
			if len(p) < record.HeaderBytes {
				return p, nil
			}
			length := int64(int32(binary.BigEndian.Uint32(p[8:]))) + 12
			if length < record.HeaderBytes || length > int64(sc.limit()-sc.position) || int64(len(p)) >= length {
				return p, nil
			}
			need = int(length)
		}
		if sc.memory != nil && hasEnough != nil && hasEnough() {
			return nil, nil
		}
		if err := sc.refill(t, need); err != nil {
			return nil, err
		}
	}
	return sc.buffered(), nil
}

// buffered returns what memory holds from the place on.
func (sc *scanner) buffered() []byte {
	from := int(sc.position) - int(sc.memoryStart)
	if sc.memory == nil || from < 0 || from > sc.validBytes {
		return nil
	}
	return sc.memory[from:sc.validBytes]
}

// refill brings at least so many bytes from the place on into memory.
func (sc *scanner) refill(t *task.Task, need int) error {
	l, d := sc.log, sc.log.directory
	base := sc.position &^ (env.BlockBytes - 1)
	size := min(roundUp(max(need+int(sc.position-base), sc.readSize)), roundUp(int(sc.limit()-base)))
	if len(sc.memory) < size {
		sc.free()
		sc.memory = d.env.Disk.Buffer(size)
	}
	known := sc.limit() // what is filled while the file is read may not be in what was read
	n, err := sc.readFile(t, base, sc.memory[:size])
	if err != nil {
		return err
	}
	if l.version != sc.version || d.logs.At(l.Number) != l || l.segments.withBase(sc.segment.base) != sc.segment {
		return errStale // the file may be gone with its segment, and nothing is damaged by that
	}
	clear(sc.memory[n:])
	sc.memoryStart, sc.validBytes = base, min(size, int(min(known, sc.limit())-base))
	sc.overlayLastBlock()
	return nil
}

// readFile reads the file into p, and says how much of it there is. A file that is gone, and blocks that can't be read, count as
// zeros: what they should hold is damaged. It has patience with the first block that can't be read.
func (sc *scanner) readFile(t *task.Task, base uint32, p []byte) (int, error) {
	d := sc.log.directory
	files := &d.files
	file, err := files.acquire(t, sc.log.path(sc.segment), env.OpenExisting)
	if errors.Is(err, env.ErrNotExist) {
		return 0, d.checkDirExists(t, err)
	}
	if err != nil {
		return 0, err
	}
	defer files.release(file)
	read := file.ReadCached
	if sc.bypassCache {
		read = file.ReadAt
	}
	n, err := read(p, int64(base)).Take(t)
	if !errors.Is(err, env.ErrIO) {
		return n, err
	}
	retries := true
	for at := 0; at < len(p); at += env.BlockBytes {
		block := p[at : at+env.BlockBytes]
		n, err := file.ReadAt(block, int64(base)+int64(at)).Take(t)
		if errors.Is(err, env.ErrIO) && retries {
			n, err = d.readWithRetry(t, file, block, int64(base)+int64(at))
			retries = err == nil
		}
		if err != nil && !errors.Is(err, env.ErrIO) {
			return 0, err
		}
		if err != nil {
			n = 0
		}
		clear(block[n:])
	}
	return len(p), nil
}

// overlayLastBlock puts the block that is known into what was read: a crash may have torn it while it was written anew, and what it
// held is in memory since the start.
func (sc *scanner) overlayLastBlock() {
	l := sc.log
	if len(l.lastBlock.written) == 0 || sc.segment.base > l.writeback.fileEnd || sc.segment.end < l.writeback.fileEnd {
		return
	}
	from := int64(sc.limit()) - int64(len(l.lastBlock.written)) - int64(sc.memoryStart)
	if from >= 0 && from+int64(len(l.lastBlock.written)) <= int64(sc.validBytes) {
		copy(sc.memory[from:], l.lastBlock.written)
	}
}

// check says what is wrong with the batch that p begins with.
func (sc *scanner) check(p []byte) (record.Header, error) {
	h, err := record.Check(p)
	if err != nil {
		return h, err
	}
	return h, sc.validatePlacement(h.BaseOffset, h.EndOffset(), h.LeaderEpoch)
}

// validatePlacement says what speaks against a good batch standing here.
func (sc *scanner) validatePlacement(base, end record.Offset, epoch record.LeaderEpoch) error {
	want := sc.expectedOffset(base, end)
	if base != want && !(sc.segment.mayHaveGaps && base > want) {
		return fmt.Errorf("a batch says offset %d where %d belongs", base, want)
	}
	if !sc.agreesWithTail(base) {
		return fmt.Errorf("the batch at offset %d belongs elsewhere", base)
	}
	if e := sc.log.epochs.At(max(base, sc.log.start)); e >= 0 && e != epoch && base >= sc.log.start {
		return fmt.Errorf("the batch at offset %d says epoch %d where %d belongs", base, epoch, e)
	}
	return nil
}

// expectedOffset returns the offset that the batch must begin with: behind the last one, or behind a range that was lost before it
// reached the file.
func (sc *scanner) expectedOffset(base, end record.Offset) record.Offset {
	want := sc.nextOffset
	if want < 0 {
		if mutant.On(mutant.IndexOffByOne) {
			return base // the bug needs a reader that trusts the index
		}
		if last := -1 - want; end-1 == last {
			return base
		}
		return -1 - want
	}
	for d := sc.log.corrupt.at(want); d != nil && base >= d.end; d = sc.log.corrupt.at(want) {
		want = d.end
	}
	return want
}

// skipCorruption finds the next good batch, puts what lies before it in doubt, and moves there.
func (sc *scanner) skipCorruption(t *task.Task, reason error) error {
	l := sc.log
	from, begin := sc.position, sc.nextOffset
	if begin < 0 {
		// An index entry led here. Walk the segment from its start instead, so that the damage gets its right bounds.
		sc.position, sc.nextOffset = 0, sc.segment.base
		sc.segment.index = nil
		return nil
	}
	good, base, err := sc.resync(t)
	if err != nil {
		return err
	}
	if base <= begin {
		base = l.fileEndOffset(sc.segment)
	}
	l.markCorrupt(begin, base, fmt.Sprintf("%s, position %d: %s", l.path(sc.segment), from, reason))
	sc.position, sc.nextOffset = good, base
	return nil
}

// agreesWithTail says whether nothing is known against a batch that begins with the offset standing here: a block that was written to
// the wrong place may hold whole batches, also some of this log.
func (sc *scanner) agreesWithTail(base record.Offset) bool {
	tail, i := sc.log.tail, sc.log.tail.search(base)
	switch {
	case i < len(tail) && tail[i].base <= base:
		return tail[i].base == base && tail[i].position == sc.position
	case i > 0 && tail[i-1].base >= sc.segment.base && tail[i-1].position >= sc.position:
		return false // one that is known to stand before it does not
	case i < len(tail) && tail[i].base < sc.segment.end && tail[i].position <= sc.position:
		return false
	}
	return true
}

// resync searches byte by byte for the next good batch, and returns its place and base, or the end of the file's.
func (sc *scanner) resync(t *task.Task) (uint32, record.Offset, error) {
	end := sc.log.fileEndOffset(sc.segment)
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
		base := record.Offset(binary.BigEndian.Uint64(p))
		if p[16] != 2 || base <= from || base >= end {
			continue
		}
		whole, err := sc.peekBatch(t, nil)
		if err != nil {
			return 0, 0, err
		}
		if h, err := record.Check(whole); err == nil && h.EndOffset() <= end && sc.agreesWithTail(base) {
			return sc.position, base, nil
		}
	}
	return sc.limit(), end, nil
}

// fileEndOffset returns the offset that the file of the segment ends at.
func (l *Log) fileEndOffset(s *logSegment) record.Offset { return min(s.end, l.writeback.fileEnd) }
