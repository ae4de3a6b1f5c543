package storage

import (
	"barnabas/core/env"
)

// writeBuffer is what one write to a partition log takes: whole blocks, most of them copies in a buffer. The blocks of a large batch
// that lies in the journal's memory as it will lie in the file are written from there.
type writeBuffer struct {
	batches   []batchInfo
	buffer    []byte
	partStart int // what lies before is in parts
	used      int // where the next byte goes: as far into a block as in the file
	parts     [][]byte
	pins      []pin // what parts lie in
}

// minAlignedBatchBytes is how large a batch is for which it pays that it lies in the journal as it will in its file: on average half a
// block is lost before it.
const minAlignedBatchBytes = 64 << 10

// minZeroCopyBytes is how large a batch is that has a whole block, wherever it begins.
const minZeroCopyBytes = 2 * env.BlockBytes

// begin has the piece begin with the block that the file's last bytes are in.
func (w *writeBuffer) begin(buffer, block []byte) {
	w.buffer, w.partStart, w.used = buffer, 0, copy(buffer, block)
}

func (w *writeBuffer) add(p []byte) { w.used += copy(w.buffer[w.used:], p) }

func (w *writeBuffer) addZeros(n int) {
	clear(w.buffer[w.used : w.used+n])
	w.used += n
}

// addInPlace adds bytes of which whole blocks are written from where they are. Requires: they begin as far into a block as what is
// added does, and there are minZeroCopyBytes or more.
func (w *writeBuffer) addInPlace(p []byte, pinned pin) {
	head := -w.used & (env.BlockBytes - 1)
	w.add(p[:head])
	w.endPart()
	whole := (len(p) - head) &^ (env.BlockBytes - 1)
	w.parts = append(w.parts, p[head:head+whole])
	w.pins = append(w.pins, pinned)
	w.add(p[head+whole:])
}

// endPart makes a part of what was copied since the last one.
func (w *writeBuffer) endPart() {
	if w.used > w.partStart {
		w.parts = append(w.parts, w.buffer[w.partStart:w.used])
		w.partStart = w.used
	}
}

// pad ends the piece with zeros up to a whole block, and returns those zeros.
func (w *writeBuffer) pad() []byte {
	used := w.used
	w.addZeros(roundUp(used) - used)
	w.endPart()
	w.used = used
	return w.buffer[used:roundUp(used)]
}

// lastBlock returns what is used of the last block, if that is not full.
func (w *writeBuffer) lastBlock() []byte { return w.buffer[w.used&^(env.BlockBytes-1) : w.used] }

// nextWritebackBatches adds to rows the next ones for one write: of one segment, stable, at most writeback.writeBytes unless
// a single batch is larger. Batches that are only in the file share no piece with others, so that
// rewriting them needs no free space. The rows are a copy: the tail may change during the write.
func (l *Log) nextWritebackBatches(batches []batchInfo) []batchInfo {
	bytes := 0
	for i := l.tail.search(l.writeback.fileEnd); i < len(l.tail) && l.tail[i].end <= l.durableEnd; i++ {
		b := &l.tail[i]
		full := bytes+int(b.bytes) > l.directory.writeback.writeBytes
		if len(batches) > 0 && (full || b.position == 0 || b.isOnlyInFile() != batches[0].isOnlyInFile()) {
			break
		}
		batches = append(batches, *b)
		bytes += int(b.bytes)
	}
	return batches
}

// maxFreeWriteBuffers is how many pieces are kept to be used again, as many as are filled at once, and maxPooledBatches how many rows one may
// have had for that.
const (
	maxFreeWriteBuffers = 2 * writebackWorkers
	maxPooledBatches    = 4096
)

// acquireBuffer returns an empty piece.
func (s *writebackScheduler) acquireBuffer() *writeBuffer {
	last := len(s.freeBuffers) - 1
	if last < 0 {
		return &writeBuffer{}
	}
	w := s.freeBuffers[last]
	s.freeBuffers = s.freeBuffers[:last]
	return w
}

// releaseWriteBuffer ends the use of a piece. Nothing is left in it but memory, so that a use after this shows.
func (d *Directory) releaseWriteBuffer(w *writeBuffer) {
	for _, pinned := range w.pins {
		pinned.Release()
	}
	if w.buffer != nil {
		d.env.Disk.FreeBuffer(w.buffer)
	}
	clear(w.batches)
	clear(w.parts)
	clear(w.pins)
	*w = writeBuffer{batches: w.batches[:0], parts: w.parts[:0], pins: w.pins[:0]}
	if len(d.writeback.freeBuffers) < maxFreeWriteBuffers && cap(w.batches) <= maxPooledBatches {
		d.writeback.freeBuffers = append(d.writeback.freeBuffers, w)
	}
}
