package storage

import (
	"encoding/binary"
	"sort"

	"barnabas/core/record"
	"barnabas/core/storage/internal/producers"
	"barnabas/core/storage/journal"
)

// logTail describes the newest batches of a log, in offset order: every batch that is not yet synced
// to its segment file, every batch from the anchor on, and possibly some before them.
type logTail []batchInfo

// search returns the index in the tail of the first batch that ends after the offset.
func (tail logTail) search(offset record.Offset) int {
	n := len(tail)
	if n > 0 && tail[n-1].base <= offset { // consumers mostly read the newest
		if tail[n-1].end > offset {
			return n - 1
		}
		return n
	}
	return sort.Search(n, func(i int) bool { return tail[i].end > offset })
}

// tailStart returns the base of the tail's first batch, or the log's end.
func (l *Log) tailStart() record.Offset {
	if len(l.tail) == 0 {
		return l.end
	}
	return l.tail[0].base
}

// tailAnchor is the oldest point to which the log can be truncated exactly.
//
// Invariant: every batch from offset on is in the tail, so applying those batches to producers
// yields the producer state at any later offset.
type tailAnchor struct {
	offset    record.Offset
	producers producers.State // as of offset
}

// advanceAnchor moves the anchor as far as nobody may want to cut, over so many rows at most, and says whether it is there.
func (l *Log) advanceAnchor(to record.Offset, limit int) (done bool) {
	for i := l.tail.search(l.anchor.offset); i < len(l.tail) && l.tail[i].end <= to; i++ {
		if limit--; limit < 0 {
			return false
		}
		if b := &l.tail[i]; b.base >= l.anchor.offset {
			l.anchor.producers.Apply(b.producerBatch())
		}
		l.anchor.offset = l.tail[i].end
	}
	l.anchor.offset = max(l.anchor.offset, min(to, l.tailStart()))
	return true
}

// firstUnsynced returns the index in the tail of the first batch that is not saved.
func (l *Log) firstUnsynced() int {
	i := l.tail.search(l.writeback.syncedEnd)
	if i < len(l.tail) && l.tail[i].base < l.writeback.syncedEnd {
		i++
	}
	return i
}

// batchInfo is a row of a log's tail: where a batch stands, and what must be known of it without reading it.
type batchInfo struct {
	base, end     record.Offset
	maxTimestamp  int64
	producerID    int64
	location      journal.Location // in the journal
	position      uint32           // in the segment's file
	bytes         uint32
	epoch         record.LeaderEpoch
	sequence      int32
	producerEpoch int16
	attributes    record.Attributes
	lost          bool   // it was damaged before it reached its file, which has zeros in its place
	quarantined   bool   // of a gap: what the file held in its place was copied, see quarantineLost
	crc           uint32 // its checksum, if a start has to look whether the file has it
}

// newBatchInfo returns the row of a batch. A marker, which has no sequence, has the epoch of the coordinator that wrote it there.
func newBatchInfo(p []byte, h *record.Header, at journal.Location) batchInfo {
	b := batchInfo{
		base: h.BaseOffset, end: h.EndOffset(), maxTimestamp: h.MaxTimestamp, producerID: h.ProducerID, location: at,
		bytes: uint32(h.Length), epoch: h.LeaderEpoch, sequence: h.BaseSequence, producerEpoch: h.ProducerEpoch,
		attributes: h.Attributes,
	}
	if h.Attributes.IsMarker() {
		if m, err := record.ParseMarker(p, h); err == nil {
			if b.sequence = m.CoordinatorEpoch; !m.Committed {
				b.attributes |= producers.AbortMarker
			}
		}
	}
	return b
}

// producerBatch returns the fields that producer state depends on.
func (b *batchInfo) producerBatch() producers.Batch {
	return producers.Batch{
		Base: b.base, End: b.end, MaxTimestamp: b.maxTimestamp, ProducerID: b.producerID,
		Sequence: b.sequence, ProducerEpoch: b.producerEpoch, Attributes: b.attributes,
	}
}

// producerEntryBytes is what the entry of an idempotent producer's append says of it, in its body: producer id int64, epoch int16,
// first sequence int32, max timestamp int64; and, if it is transactional, the attributes of its row uint16. Redo takes all that from the batch itself, but where that is damaged: a repeat of
// it must be known all the same, or it would be stored a second time. Such a repeat is answered as a repeat of an intact batch: the
// first copy did become durable, and the only error that fits is one that clients try again for ever. The timestamp says when the
// producer may be forgotten.
const producerEntryBytes = 22

func encodeProducer(p []byte, b *batchInfo) []byte {
	be := binary.BigEndian
	p = be.AppendUint64(p, uint64(b.producerID))
	p = be.AppendUint16(p, uint16(b.producerEpoch))
	p = be.AppendUint32(p, uint32(b.sequence))
	p = be.AppendUint64(p, uint64(b.maxTimestamp))
	if b.attributes.IsTransactional() {
		p = be.AppendUint16(p, uint16(b.attributes))
	}
	return p
}

// decodeProducer takes over what an entry says of the batch's producer. There is nothing when it had none, or was appended by a
// version that did not write this.
func (b *batchInfo) decodeProducer(p []byte) {
	if len(p) < producerEntryBytes {
		return
	}
	be := binary.BigEndian
	b.producerID, b.producerEpoch = int64(be.Uint64(p)), int16(be.Uint16(p[8:]))
	b.sequence, b.maxTimestamp = int32(be.Uint32(p[10:])), int64(be.Uint64(p[14:]))
	if len(p) >= producerEntryBytes+2 {
		b.attributes = record.Attributes(be.Uint16(p[producerEntryBytes:]))
	}
}

// trimTail forgets rows whose journal segment was recycled, as far as nobody may want to cut there.
func (l *Log) trimTail() {
	n := 0
	for n < len(l.tail) {
		if b := &l.tail[n]; b.end > l.anchor.offset || !l.directory.journal.IsGone(b.location) {
			break
		}
		n++
	}
	l.tail = l.tail[n:]
	if n > 2*len(l.tail) { // most of the memory is of no use any more
		l.tail = append([]batchInfo(nil), l.tail...)
	}
}
