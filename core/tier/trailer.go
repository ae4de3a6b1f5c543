package tier

import (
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

// DecodeTrailer verifies and decodes the bytes from o.BatchBytes on. Snapshot aliases p.
func DecodeTrailer(o Object, p []byte) (*Trailer, error) { panic("SKELETON") }

// Verify reports whether p is the chunk's content.
func (c Chunk) Verify(p []byte) bool { panic("SKELETON") }
