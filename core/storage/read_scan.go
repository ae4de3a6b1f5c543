package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/locate"
	"barnabas/core/task"
)

// scanner iterates over the batches of one segment file and verifies the CRC and the place of
// each. At a corrupt batch it marks the offsets up to the next confirmed batch as corrupt and
// continues there (rules S12, J43, J44).
//
// An invalid batch above the synced end just ends the scan, unless it is already marked corrupt. It
// is not a loss: a failing sync can drop it from the file before the error is reported, and the
// journal still has it.
type scanner struct {
	guard       // taken when the scan began
	segment     *logSegment
	position    uint32        // file position of the next batch
	nextOffset  record.Offset // expected base offset of the next batch
	readSize    int           // bytes per read
	bypassCache bool          // read from the device, to detect corruption there
	skipRetries bool          // do not wait for an unreadable block
	isFinal     bool          // what cannot be read is removed next, so earlier failures save no retries

	memory      []byte
	memoryStart uint32        // file position of memory[0]
	validBytes  int           // length of the file data in memory
	verifiedEnd uint32        // the buffered batches from position up to here have passed their checksums
	detached    bool          // the caller has taken ownership of memory
	header      record.Header // header of the current batch
	gaveUp      bool          // stopped at an invalid batch that the journal still has
	checksums   scannerChecksums
	skip        unverifiedSkip
}

// seek positions the scanner at the last index entry before the offset, or at the start of the
// segment.
func (sc *scanner) seek(offset record.Offset) {
	sc.position, sc.nextOffset = 0, sc.segment.base
	if sc.segment.index == nil {
		return
	}
	if position, last, ok := sc.segment.index.Lookup(offset); ok && position < sc.log.writeback.fileBytes(sc.segment) {
		// The entry holds the batch's last offset. Its base offset is known only once it is read.
		sc.position, sc.nextOffset = position, -1-last
	}
}

// detach transfers the memory to the caller, which must free it. The scanner must not read again.
func (sc *scanner) detach() []byte {
	sc.detached = true
	return sc.memory
}

// scan calls visit for each valid batch from the current position, until visit returns false,
// enough returns true, or the file ends. enough is optional, and is called before each further read
// and at corruption. The header and bytes are valid only during the call to visit. scan returns an
// I/O error or errStale.
func (sc *scanner) scan(t *task.Task, visit func(h *record.Header, p []byte) bool, hasEnough func() bool) error {
	defer sc.free()
	for sc.position < sc.limit() {
		p, err := sc.peekBatch(t, hasEnough)
		if err != nil || p == nil {
			return err
		}
		h := &sc.header
		var reason error
		*h, reason = sc.check(p)
		if reason == nil {
			reason, err = sc.checkChecksum(t)
		} else if errors.Is(reason, errAfterGap) {
			reason, err = sc.placeAfterGap(t)
		}
		if err != nil {
			return err
		}
		if reason == nil && sc.undoWrongSkip() {
			continue
		}
		if reason != nil {
			if hasEnough != nil && hasEnough() {
				return nil // the next scan from here will find the corruption
			}
			if sc.nextOffset >= sc.log.offsets.SyncedEnd() && sc.log.corrupt.At(sc.nextOffset) == nil {
				sc.gaveUp = true
				return nil
			}
			if !sc.bypassCache { // the page cache keeps the result of a transient fault, so the device decides
				sc.free()
				sc.bypassCache, sc.checksums = true, scannerChecksums{}
				continue
			}
			if err := sc.skipCorruption(t, reason); err != nil {
				return err
			}
			continue
		}
		sc.deriveChecksum()
		if !visit(h, p[:h.Length]) {
			return nil
		}
		sc.position += uint32(h.Length)
		sc.nextOffset = h.EndOffset()
	}
	return nil
}

// free releases the scanner's memory.
func (sc *scanner) free() {
	if sc.memory != nil && !sc.detached {
		sc.log.directory.env.Disk.FreeBuffer(sc.memory)
	}
	sc.memory, sc.validBytes, sc.verifiedEnd = nil, 0, 0
}

// limit returns the end of the valid data in the file.
func (sc *scanner) limit() uint32 { return sc.log.writeback.fileBytes(sc.segment) }

// peekBatch returns memory that starts with the batch at the current position and holds all of it,
// provided its length field is plausible. It returns nil if enough ends the scan.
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

// buffered returns the buffered bytes from the current position on.
func (sc *scanner) buffered() []byte { return sc.bufferedFrom(sc.position) }

func (sc *scanner) bufferedFrom(position uint32) []byte {
	from := int(position) - int(sc.memoryStart)
	if sc.memory == nil || from < 0 || from > sc.validBytes {
		return nil
	}
	return sc.memory[from:sc.validBytes]
}

// refill buffers at least the given number of bytes from the current position. Whole blocks that
// are already buffered are not read again.
func (sc *scanner) refill(t *task.Task, need int) error {
	base := sc.position &^ (env.BlockBytes - 1)
	size := min(roundUp(max(need+int(sc.position-base), sc.readSize)), roundUp(int(sc.limit()-base)))
	var kept []byte
	if from, to := int(base)-int(sc.memoryStart), sc.validBytes&^(env.BlockBytes-1); 0 <= from && from < to {
		kept = sc.memory[from:min(to, from+size)]
	}
	memory := sc.memory
	if len(memory) < size {
		memory = sc.log.directory.env.Disk.Buffer(size)
	}
	have := copy(memory, kept)
	if len(memory) != len(sc.memory) {
		sc.free()
	}
	sc.memory, sc.validBytes, sc.verifiedEnd = memory, 0, 0
	known := sc.limit() // data written back during the read may be missing from the result
	n, err := sc.readFile(t, base+uint32(have), memory[have:size])
	if err != nil {
		return err
	}
	if err := sc.checkStale(); err != nil {
		return err // the file may have been deleted with its segment, which is not corruption
	}
	clear(memory[have+n:])
	sc.memoryStart, sc.validBytes = base, min(size, int(min(known, sc.limit())-base))
	sc.overlayLastBlock()
	return nil
}

// checkStale returns errStale if the log has changed since the scan began.
func (sc *scanner) checkStale() error {
	if sc.log.segments.withBase(sc.segment.base) != sc.segment {
		return errStale
	}
	return sc.guard.checkStale()
}

// readFile reads the file into p and returns the number of bytes available. A missing file and
// unreadable blocks read as zeros, so their batches appear corrupt. The first unreadable block is
// retried, unless skipRetries is set or its retries have failed recently.
func (sc *scanner) readFile(t *task.Task, base uint32, p []byte) (int, error) {
	d := sc.log.directory
	files := &d.files
	file, err := sc.openSegment(t)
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
	sc.bypassCache = true // as the following reads do, so that scan does not repeat them
	retries := !sc.skipRetries
	for at := 0; at < len(p); at += env.BlockBytes {
		block := p[at : at+env.BlockBytes]
		n, err := file.ReadAt(block, int64(base)+int64(at)).Take(t)
		if errors.Is(err, env.ErrIO) && retries {
			n, err = sc.retryBlock(t, file, block, int64(base)+int64(at))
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

// unreadableBlock is a block of a segment file that has failed all retries of a read.
type unreadableBlock struct {
	guard    guard
	segment  *logSegment
	position int64
	expires  task.Instant
}

// retryBlock reads a block again after an I/O error. If the block has recently failed all retries, it
// is read once, without a backoff. A repair scans a segment many times, and each scan that reads
// ahead into the block would otherwise wait three seconds. That does not apply to the metadata log,
// which a sole voter tries only once to repair.
func (sc *scanner) retryBlock(t *task.Task, file env.File, block []byte, position int64) (int, error) {
	d, files := sc.log.directory, &sc.log.directory.files
	files.unreadable = slices.DeleteFunc(files.unreadable, func(b unreadableBlock) bool {
		return b.expires <= d.env.Loop.Now() || b.guard.isChanged()
	})
	isThisBlock := func(b unreadableBlock) bool { return b.segment == sc.segment && b.position == position }
	if !sc.isFinal && !sc.log.alwaysSync && slices.ContainsFunc(files.unreadable, isThisBlock) {
		return file.ReadAt(block, position).Wait(t)
	}
	n, err := d.readWithRetry(t, file, block, position)
	// A repair or a truncation may have replaced the block during the retries.
	if errors.Is(err, env.ErrIO) && sc.checkStale() == nil {
		expires := d.env.Loop.Now().Add(d.env.Knobs.Duration(simhook.KnobHoleRescanInterval))
		files.unreadable = append(files.unreadable, unreadableBlock{sc.log.guard(), sc.segment, position, expires})
	}
	return n, err
}

// overlayLastBlock copies the known last block over the data read. A crash may have torn that block
// while it was rewritten, and recovery restored its contents in memory.
func (sc *scanner) overlayLastBlock() {
	l := sc.log
	if len(l.lastBlock.Written()) == 0 || sc.segment.base > l.offsets.FileEnd() || sc.segment.end < l.offsets.FileEnd() {
		return
	}
	from := int64(sc.limit()) - int64(len(l.lastBlock.Written())) - int64(sc.memoryStart)
	if from >= 0 && from+int64(len(l.lastBlock.Written())) <= int64(sc.validBytes) {
		if !bytes.HasPrefix(sc.memory[from:], l.lastBlock.Written()) { // the copy hides that from all readers
			l.writeback.suspectLastBlock()
		}
		copy(sc.memory[from:], l.lastBlock.Written())
	}
}

// check validates the batch at the start of p.
func (sc *scanner) check(p []byte) (record.Header, error) {
	parse := record.Check
	if sc.position < sc.verifiedEnd {
		parse = record.ParseHeader
	}
	h, err := parse(p)
	if err != nil {
		return h, err
	}
	err = sc.validatePlacement(h.BaseOffset, h.EndOffset(), h.LeaderEpoch)
	// One entry of Kafka's index can cover several batches, so a corrupt base offset may match it.
	if err == nil && sc.nextOffset < 0 && sc.overlapsNext(&h) {
		return h, errAfterGap
	}
	return h, err
}

// validatePlacement checks that an intact batch directly follows the previous one, or matches its
// index entry.
func (sc *scanner) validatePlacement(base, end record.Offset, epoch record.LeaderEpoch) error {
	// The mutant keeps the index's bounds, because their assertion would end the run before a fetch.
	if mutant.On(mutant.MisplacedBatchServed) && sc.nextOffset >= 0 && uint64(end-sc.segment.base) <= math.MaxInt32 {
		return nil
	}
	switch want := sc.expectedOffset(base, end); {
	case base > want && sc.nextOffset >= 0 && sc.segment.mayHaveGaps:
		return errAfterGap
	case base != want:
		return fmt.Errorf("unexpected base offset: got %d, want %d", base, want)
	case end > sc.segment.end || sc.known(sc.position, base, epoch) == locate.Contradicts:
		return fmt.Errorf("the batch at offset %d of leader epoch %d does not belong at this position", base, epoch)
	}
	return nil
}

// expectedOffset returns the base offset that the next batch must have: the end of the previous
// batch. That also holds in a corrupt range, whose batches keep their place in the file.
func (sc *scanner) expectedOffset(base, end record.Offset) record.Offset {
	want := sc.nextOffset
	if want < 0 {
		if mutant.On(mutant.IndexOffByOne) {
			return base // the mutant needs a reader that trusts the index
		}
		if last := -1 - want; end-1 == last {
			return base
		}
		return -1 - want
	}
	return want
}

// fileEndOffset returns the end offset of the data in the segment file.
func (wb *logWriteback) fileEndOffset(s *logSegment) record.Offset {
	return min(s.end, wb.log.offsets.FileEnd())
}
