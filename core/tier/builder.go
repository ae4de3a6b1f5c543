package tier

import (
	"fmt"

	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage"
)

// objectBuilder assembles an object from consecutive batches. It runs off the event loop, and owns
// all that it refers to.
type objectBuilder struct {
	object   Object // End is the next offset to add
	trailer  Trailer
	data     []byte
	snapshot *storage.Snapshot // at object.End

	limit                   record.Offset // the object ends here at the latest
	objectBytes, chunkBytes int
	isFull                  bool
	err                     error // why no further batch can be added
}

func (b *objectBuilder) isDone() bool { return b.isFull || b.err != nil || b.object.End >= b.limit }

// add adds the log's next batch if it fits, and reports whether the object takes more.
//
// Replicas of a topic that was once compacted differ in their offset gaps and in the bounds of
// their empty batches. Both become empty batches that end at the object's bounds.
func (b *objectBuilder) add(batch []byte) bool {
	h, err := record.Check(batch)
	if err != nil {
		b.err = fmt.Errorf("the batch at offset %d: %w", b.object.End, err)
		return false
	}
	if mutant.On(mutant.GapEndsUpload) && (h.BaseOffset > b.object.End || h.Count == 0) {
		b.err = errObsolete
		return false
	}
	b.fill(min(h.BaseOffset, b.limit))
	switch crossesBounds := h.BaseOffset < b.object.End || h.EndOffset() > b.limit; {
	case b.isDone():
	case crossesBounds && h.Count == 0 && h.ProducerID == record.NoProducer:
		b.fill(min(h.EndOffset(), b.limit))
	case h.EndOffset() > b.limit:
		b.err = errObsolete // the limit has yet to pass the batch
	default:
		b.appendBatch(batch, &h)
	}
	return !b.isDone()
}

// fill adds empty batches up to the offset.
func (b *objectBuilder) fill(to record.Offset) {
	if to <= b.object.End {
		return
	}
	for p := record.AppendEmpty(nil, b.object.End, to, b.object.Epoch); len(p) > 0 && !b.isDone(); {
		var h record.Header
		if h, b.err = record.ParseHeader(p); b.err == nil {
			b.appendBatch(p[:h.Length], &h)
			p = p[h.Length:]
		}
	}
}

func (b *objectBuilder) appendBatch(batch []byte, h *record.Header) {
	o, chunks := &b.object, b.trailer.Chunks
	if len(b.data) == 0 { // the log start offset may lie within the first batch
		o.Base, o.FirstCRC, o.MaxTimestamp = h.BaseOffset, Fingerprint(h), record.NoTimestamp
	} else if b.isFull = len(b.data)+len(batch) > b.objectBytes; b.isFull {
		return
	}
	if len(chunks) == 0 || int(chunks[len(chunks)-1].Bytes)+len(batch) > b.chunkBytes {
		chunks = append(chunks, Chunk{Base: h.BaseOffset, Position: int64(len(b.data)), MaxTimestamp: record.NoTimestamp})
	}
	c := &chunks[len(chunks)-1]
	c.End, c.Bytes, c.CRC = h.EndOffset(), c.Bytes+int64(len(batch)), record.UpdateChecksum(c.CRC, batch)
	c.MaxTimestamp = max(c.MaxTimestamp, h.MaxTimestamp)
	o.End, o.MaxTimestamp = c.End, max(o.MaxTimestamp, c.MaxTimestamp)
	b.data, b.trailer.Chunks = append(b.data, batch...), chunks
	b.snapshot.Apply(batch, h)
}

// finish appends the trailer and completes the object's description. Requires: it has a batch.
func (b *objectBuilder) finish(wall int64) {
	o := &b.object
	if o.MaxTimestamp < 0 {
		o.MaxTimestamp = max(wall, 0)
	}
	o.BatchBytes, b.trailer.Snapshot = int64(len(b.data)), b.snapshot.AppendTo(nil)
	b.data = b.trailer.AppendTo(b.data)
	o.TrailerCRC, o.Size = record.Checksum(b.data[o.BatchBytes:]), int64(len(b.data))
}
