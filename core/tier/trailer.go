package tier

import (
	"encoding/binary"
	"errors"
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage"
)

// Trailer follows the batches of an object.
type Trailer struct {
	TopicID   protocol.UUID
	Partition int32
	Chunks    []Chunk                      // contiguous, and cover all batches
	Aborted   []storage.AbortedTransaction // all that have records in the object
	Snapshot  []byte                       // the encoded storage.Snapshot at the object's end
}

// Chunk is a run of whole batches within an object, and the unit of reads.
type Chunk struct {
	Base, End       record.Offset
	Position, Bytes int64
	MaxTimestamp    int64 // -1 if no batch has one
	CRC             uint32
}

// Encoded sizes of a trailer's array elements.
const (
	chunkEntryBytes   = 28
	abortedEntryBytes = 32
)

// AppendTo appends the trailer's encoding to p.
func (r *Trailer) AppendTo(p []byte) []byte {
	be := binary.BigEndian
	p = append(be.AppendUint16(p, formatVersion), r.TopicID[:]...)
	p = be.AppendUint32(p, uint32(r.Partition))
	p = be.AppendUint32(p, uint32(len(r.Chunks)))
	for _, c := range r.Chunks {
		p = be.AppendUint32(appendInt64s(p, int64(c.Base), c.Position, c.MaxTimestamp), c.CRC)
	}
	p = be.AppendUint32(p, uint32(len(r.Aborted)))
	for _, a := range r.Aborted {
		p = appendInt64s(p, a.Producer, int64(a.First), int64(a.Marker), int64(a.Stable))
	}
	return appendSized(p, r.Snapshot)
}

// DecodeTrailer verifies and decodes the bytes from o.BatchBytes on. Snapshot aliases p.
func DecodeTrailer(o Object, p []byte) (*Trailer, error) {
	if sum := record.Checksum(p); sum != o.TrailerCRC {
		return nil, fmt.Errorf("trailer checksum: got %08x, want %08x", sum, o.TrailerCRC)
	}
	d, r := decoder{rest: p}, &Trailer{}
	if version := d.uint16(); version != formatVersion {
		return nil, fmt.Errorf("trailer version: got %d, want %d", version, formatVersion)
	}
	copy(r.TopicID[:], d.bytes(len(r.TopicID)))
	r.Partition = int32(d.uint32())
	r.Chunks = make([]Chunk, d.count(chunkEntryBytes))
	for i := range r.Chunks {
		r.Chunks[i] = Chunk{Base: record.Offset(d.int64()), Position: d.int64(), MaxTimestamp: d.int64(), CRC: d.uint32()}
	}
	for range d.count(abortedEntryBytes) {
		r.Aborted = append(r.Aborted, storage.AbortedTransaction{
			Producer: d.int64(), First: record.Offset(d.int64()), Marker: record.Offset(d.int64()), Stable: record.Offset(d.int64()),
		})
	}
	if r.Snapshot = d.sized(); !d.isComplete() {
		return nil, errors.New("the trailer's fields do not match its size")
	}
	if !deriveChunkEnds(o, r.Chunks) {
		return nil, errors.New("the trailer's chunks do not cover the object")
	}
	return r, nil
}

// deriveChunkEnds sets End and Bytes of the chunks, and reports whether they partition the object.
func deriveChunkEnds(o Object, chunks []Chunk) bool {
	end, position := o.End, o.BatchBytes
	for i := len(chunks) - 1; i >= 0; i-- {
		c := &chunks[i]
		if c.Base >= end || c.Position < 0 || c.Position > position-record.HeaderBytes {
			return false
		}
		c.End, c.Bytes = end, position-c.Position
		end, position = c.Base, c.Position
	}
	return len(chunks) > 0 && end == o.Base && position == 0
}

// Verify reports whether p is the chunk's content.
func (c Chunk) Verify(p []byte) bool { return int64(len(p)) == c.Bytes && record.Checksum(p) == c.CRC }
