package storage

import (
	"errors"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/storage/internal/placement"
	"barnabas/core/task"
)

// Every batch that is read from a segment file is compared with its placement checksum (rule J44): by
// the scanner, block by block, or as part of a mapped range.

var errMisplaced = errors.New("the batch fails its placement checksum")

// scannerChecksums is what a scanner keeps from one batch to the next.
type scannerChecksums struct {
	cached cachedEntries

	block       placement.Block
	blockNumber uint32
	blockEnd    uint32 // block has the batches below this position; 0 if there is no block

	window   []byte // the last read of package locate
	windowAt uint32
}

// openSegment opens the scanner's file. It saves the read of partition.metadata if the checkpoint has
// all of the segment's checksums, which another topic's batches fail. A checksum file would be that topic's too.
func (sc *scanner) openSegment(t *task.Task) (*openFile, error) {
	l, s := sc.log, sc.segment
	if c := &s.checksums; c.Saved() == 0 && c.Covered() == s.size && !c.HasVoid() {
		return l.directory.files.acquire(t, l.dir.segmentPath(s), env.OpenExisting)
	}
	return l.dir.openSegment(t, s)
}

// checkChecksum returns errMisplaced as the reason if the intact batch at the current position is
// contradicted. err is an I/O error or errStale.
func (sc *scanner) checkChecksum(t *task.Task) (reason, err error) {
	verdict, err := sc.verdict(t, placedAt(sc.position, &sc.header))
	if err != nil || verdict != placement.Contradicted {
		return nil, err
	}
	return errMisplaced, sc.checkStale() // the buffered bytes may be from before a truncation
}

// verdict returns what the checksums say about an intact batch. Errors: errStale, I/O errors.
func (sc *scanner) verdict(t *task.Task, b placement.Batch) (placement.Verdict, error) {
	c, state, block := &sc.segment.checksums, &sc.checksums, placement.BlockOf(b.Position)
	if mutant.On(mutant.PlacementUnchecked) {
		return placement.Unknown, nil
	}
	if mutant.On(mutant.MisplacedBatchServed) {
		return placement.Unknown, nil
	}
	if b.Position < c.Covered() && (block != state.blockNumber || b.Position >= state.blockEnd) {
		if err := sc.loadBlock(t, b.Position); err != nil {
			return placement.Unknown, err
		}
	}
	if b.Position >= min(c.Covered(), state.blockEnd) || c.IsVoid(block) {
		return placement.Unknown, nil
	}
	return state.block.Check(b), nil
}

// loadBlock compares the block of the batch at a position with its entry. Errors: errStale, I/O errors.
func (sc *scanner) loadBlock(t *task.Task, position uint32) error {
	s, state, block := sc.segment, &sc.checksums, placement.BlockOf(position)
	entry, err := sc.entry(t, block)
	if err != nil {
		return err
	}
	// The entry and these positions are taken in one step. Appends during the read do not matter then.
	source := placement.Source{
		Seed: sc.log.checksummer().seed(s), Number: block, Entry: entry,
		Size: sc.limit(), Covered: s.checksums.Covered(), HasGaps: s.mayHaveGaps,
	}
	// A buffer that ends within a block ends where the file did when it was read.
	if end := sc.memoryStart + uint32(sc.validBytes); position < end && end%env.BlockBytes != 0 {
		source.Size = min(source.Size, end)
	}
	if entry != 0 {
		if source.Bytes, err = sc.bytesIn(t, entry.First(block), min(placement.End(block), source.Size)); err != nil {
			return err
		}
	}
	state.block.Load(source)
	state.blockNumber, state.blockEnd = block, min(source.Size, source.Covered)
	if s.checksums.IsVoid(block) && state.block.IsMatch() && source.Covered == s.checksums.Covered() && sc.checkStale() == nil {
		s.checksums.Restore(block, block+1)
		sc.log.markChanged()
	}
	return nil
}

// bytesIn returns a range of the file, without a read if it is in memory. Errors: errStale, I/O errors.
func (sc *scanner) bytesIn(t *task.Task, from, to uint32) ([]byte, error) {
	if from >= to {
		return nil, nil
	}
	if p := sc.bufferedFrom(from); len(p) >= int(to-from) {
		return p[:to-from], nil
	}
	if x := &sc.checksums; from >= x.windowAt && int(to-x.windowAt) <= len(x.window) {
		return x.window[from-x.windowAt : to-x.windowAt], nil
	}
	p := make([]byte, to-from)
	return p, sc.readAt(t, p, from)
}

// deriveChecksum covers the confirmed batch at the current position, if it is the first without a checksum.
func (sc *scanner) deriveChecksum() {
	isNext := sc.position == sc.segment.checksums.Covered() && sc.header.EndOffset() <= sc.log.offsets.SyncedEnd()
	if isNext && sc.checkStale() == nil {
		sc.log.checksummer().derive(sc.segment, sc.position, &sc.header)
	}
}

// widenRange returns the range that has the batches between two positions, and the other headers of
// their blocks. Errors: as for entry.
func (sc *scanner) widenRange(t *task.Task, from, to uint32) (start, end uint32, err error) {
	block := placement.BlockOf(from)
	entry, err := sc.entry(t, block)
	if start = from; entry != 0 && from < sc.segment.checksums.Covered() {
		start = min(from, entry.First(block))
	}
	return start, min(uint32(roundUp(int(to))), sc.segment.size), err
}

// matchesEntries reports whether the checksums allow the entries of whole blocks, from block first on.
// Errors: as for entry.
func (sc *scanner) matchesEntries(t *task.Task, first uint32, entries []placement.Entry) (bool, error) {
	if mutant.On(mutant.PlacementUnchecked) {
		return true, nil
	}
	if mutant.On(mutant.MisplacedBatchServed) {
		return true, nil
	}
	s, c := sc.segment, &sc.segment.checksums
	for i, got := range entries {
		block := first + uint32(i)
		want, err := sc.entry(t, block)
		isCovered := c.Covered() == s.size || block < placement.BlockOf(c.Covered())
		if err != nil || got != want && isCovered && !c.IsVoid(block) {
			return false, err
		}
	}
	return true, nil
}
