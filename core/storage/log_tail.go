package storage

import (
	"encoding/binary"
	"sort"

	"barnabas/core/record"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/storage/internal/producers"
)

// logTail describes the newest batches of a log, in offset order: every batch that is not yet
// synced to its segment file, every batch from the anchor on, and possibly some before them.
type logTail []batchInfo

// search returns the index in the tail of the first batch that ends after the offset.
func (tail logTail) search(offset record.Offset) int {
	n := len(tail)
	if n > 0 && tail[n-1].base <= offset { // fast path: most consumers read the newest batch
		if tail[n-1].end > offset {
			return n - 1
		}
		return n
	}
	if n == 0 || tail[0].end > offset { // a scan of older batches searches for each of them
		return 0
	}
	return sort.Search(n, func(i int) bool { return tail[i].end > offset })
}

// withBase returns the batch with this base offset, or nil.
func (tail logTail) withBase(base record.Offset) *batchInfo {
	if i := tail.search(base); i < len(tail) && tail[i].base == base {
		return &tail[i]
	}
	return nil
}

// tailStart returns the base offset of the first tail batch, or the log end offset if the tail is
// empty.
func (l *Log) tailStart() record.Offset {
	if len(l.tail) == 0 {
		return l.End()
	}
	return l.tail[0].base
}

// tailFromAnchor returns the batches that a checkpoint stores.
func (l *Log) tailFromAnchor() logTail { return l.tail[l.tail.search(l.offsets.Anchor()):] }

// advanceAnchor moves the anchor toward the lowest offset that may still be truncated, over a
// limited number of batches. It reports whether the anchor got there.
func (l *Log) advanceAnchor(to record.Offset, limit int) (done bool) {
	for i := l.tail.search(l.offsets.Anchor()); i < len(l.tail) && l.tail[i].end <= to; i++ {
		if limit--; limit < 0 {
			return false
		}
		l.producers.AdvanceAnchor(l.tail[i].producerBatch())
		l.producers.AnchorTxns.AdvanceStart(l.LocalStart()) // the batch may be a deleted abort marker
		l.offsets.AdvanceAnchor(l.tail[i].end)
		l.markChanged()
	}
	l.offsets.AdvanceAnchor(min(to, l.tailStart()))
	return true
}

// firstUnsynced returns the index of the first tail batch at or above the synced end.
func (sy *logSyncer) firstUnsynced() int {
	l := sy.log
	i := l.tail.search(l.offsets.SyncedEnd())
	if i < len(l.tail) && l.tail[i].base < l.offsets.SyncedEnd() {
		i++
	}
	return i
}

// batchInfo describes one batch of a log's tail: its location and the header fields that are needed
// without reading it.
type batchInfo struct {
	base, end     record.Offset
	maxTimestamp  int64
	producerID    int64
	location      journal.Location // in the journal
	position      uint32           // in the segment file
	bytes         uint32
	epoch         record.LeaderEpoch
	sequence      int32
	producerEpoch int16
	attributes    record.Attributes
	lost          bool   // corrupted before writeback; the segment file has zeros in its place
	quarantined   bool   // lost batches only: the file's bytes at this position were saved, see quarantineLost
	unreadable    bool   // offline, because reads of the journal have failed; not checkpointed
	crc           uint32 // of a large append, for its verification and its placement checksum
	appendedCRC   uint32 // the batch's CRC, or 0 if it is unknown; not checkpointed
}

// newBatchInfo returns the batchInfo of a batch. For a transaction marker, which has no sequence,
// the sequence field holds the coordinator epoch.
func newBatchInfo(p []byte, h *record.Header, at journal.Location) batchInfo {
	b := batchInfo{
		base: h.BaseOffset, end: h.EndOffset(), maxTimestamp: h.MaxTimestamp, producerID: h.ProducerID, location: at,
		bytes: uint32(h.Length), epoch: h.LeaderEpoch, sequence: h.BaseSequence, producerEpoch: h.ProducerEpoch,
		attributes: h.Attributes, appendedCRC: h.CRC,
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

// producerEntryBytes is the size of the producer fields in the journal entry of an idempotent
// append: producer ID int64, epoch int16, base sequence int32 and max timestamp int64. A
// transactional append adds the batchInfo attributes, uint16.
//
// Replay normally takes these from the batch. It needs the copy when the batch is corrupt, because
// a retry must still be recognized as a duplicate or it would be stored twice. Such a retry gets
// the same response as a duplicate of an intact batch: the first copy did become durable, and the
// only fitting error is one that clients retry forever. The timestamp determines when the producer
// expires.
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

// decodeProducer reads the producer fields from an entry body. They are absent if the batch has no
// producer ID or was written by an older version.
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

// trimTail drops the tail batches that can no longer be truncated, and whose locations are gone.
func (l *Log) trimTail() {
	n := 0
	for n < len(l.tail) && l.tail[n].end <= l.offsets.Anchor() && l.directory.journal.IsGone(l.tail[n].location) {
		n++
	}
	l.tail = l.tail[n:]
	if n > 2*len(l.tail) { // most of the backing array is unused
		l.tail = append([]batchInfo(nil), l.tail...)
	}
}
