package storage

import (
	"barnabas/core/env"
)

// writeBuffer holds the whole blocks of one write to a segment file. Most are copied into its
// memory. The blocks of a large batch with the same alignment in the arena as in the file are
// written without a copy.
type writeBuffer struct {
	batches   []batchInfo
	buffer    []byte
	partStart int // the bytes before this index are already in parts
	used      int // index of the next byte, with the same block alignment as in the file
	parts     [][]byte
	pins      []pin // pins of the memory that parts refer to
}

// minAlignedBatchBytes is the size from which a batch is aligned in the journal as in its segment
// file. Alignment wastes half a block on average.
const minAlignedBatchBytes = 64 << 10

// minZeroCopyBytes is the size from which a batch spans a whole block at any alignment.
const minZeroCopyBytes = 2 * env.BlockBytes

// begin starts the buffer with the file's partial last block.
func (w *writeBuffer) begin(buffer, block []byte) {
	w.buffer, w.partStart, w.used = buffer, 0, copy(buffer, block)
}

func (w *writeBuffer) add(p []byte) { w.used += copy(w.buffer[w.used:], p) }

func (w *writeBuffer) addZeros(n int) {
	clear(w.buffer[w.used : w.used+n])
	w.used += n
}

// addInPlace adds bytes without copying their whole blocks. They must have the block alignment of
// the buffer's current end and be at least minZeroCopyBytes long.
func (w *writeBuffer) addInPlace(p []byte, pinned pin) {
	head := -w.used & (env.BlockBytes - 1)
	w.add(p[:head])
	w.endPart()
	whole := (len(p) - head) &^ (env.BlockBytes - 1)
	w.parts = append(w.parts, p[head:head+whole])
	w.pins = append(w.pins, pinned)
	w.add(p[head+whole:])
}

// endPart turns the bytes copied since the previous part into a new part.
func (w *writeBuffer) endPart() {
	if w.used > w.partStart {
		w.parts = append(w.parts, w.buffer[w.partStart:w.used])
		w.partStart = w.used
	}
}

// pad fills the last block with zeros and returns the padding.
func (w *writeBuffer) pad() []byte {
	used := w.used
	w.addZeros(roundUp(used) - used)
	w.endPart()
	w.used = used
	return w.buffer[used:roundUp(used)]
}

// dropPadding removes what pad added from the last part.
func (w *writeBuffer) dropPadding() {
	last := &w.parts[len(w.parts)-1]
	*last = (*last)[:len(*last)-(roundUp(w.used)-w.used)]
}

// lastBlock returns the used bytes of the last block, if it is partial.
func (w *writeBuffer) lastBlock() []byte { return w.buffer[w.used&^(env.BlockBytes-1) : w.used] }

// nextBatches collects the batches for the next write. They are durable, belong to one
// segment, and total at most writeback.writeBytes unless a single batch is larger. Batches that
// exist only in the file never share a write with others, so that rewriting them needs no free
// space. The result is a copy, because the tail may change during the write.
func (wb *logWriteback) nextBatches(batches []batchInfo) []batchInfo {
	l, bytes := wb.log, 0
	for i := l.tail.search(wb.log.offsets.FileEnd()); i < len(l.tail) && l.tail[i].end <= l.DurableEnd(); i++ {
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

// maxFreeWriteBuffers is the size of the write buffer pool, one per concurrent writeback. A buffer
// that held more than maxPooledBatches batches is not pooled.
const (
	maxFreeWriteBuffers = writebackWorkers
	maxPooledBatches    = 4096
)

// acquireBuffer returns an empty write buffer.
func (s *writebackScheduler) acquireBuffer() *writeBuffer {
	last := len(s.freeBuffers) - 1
	if last < 0 {
		return &writeBuffer{}
	}
	w := s.freeBuffers[last]
	s.freeBuffers = s.freeBuffers[:last]
	return w
}

// releaseWriteBuffer returns a buffer to the pool. It clears everything but the memory, to expose
// any use after release.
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
