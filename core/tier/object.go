package tier

import (
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// Object describes a stored run of whole batches of one leader epoch. Its name encodes all fields
// but Size.
type Object struct {
	Base, End    record.Offset // End is exclusive
	Epoch        record.LeaderEpoch
	MaxTimestamp int64  // the time of the upload if no batch has a timestamp
	BatchBytes   int64  // where the trailer begins
	FirstCRC     uint32 // the CRC field of the first batch
	TrailerCRC   uint32
	Size         int64 // includes the trailer
}

// PartitionPrefix returns the prefix of a partition's names, which ends with a slash.
func PartitionPrefix(cluster string, topic protocol.UUID, partition int32) string { panic("SKELETON") }

// Name returns the object's name without the partition's prefix.
func (o Object) Name() string { panic("SKELETON") }

// ParseObject is the inverse of Name. It returns false for any other name.
func ParseObject(name string, size int64) (Object, bool) { panic("SKELETON") }
