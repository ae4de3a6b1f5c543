package tier

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"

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
	FirstCRC     uint32 // the CRC field of the first batch, or 0; see Fingerprint
	TrailerCRC   uint32
	Size         int64         // includes the trailer
	Generation   record.Offset // the topic's at the upload; 0 until tiering was turned off (rule R11)
}

// TopicPrefix returns the prefix of the names of all partitions of a topic, which ends with a slash.
func TopicPrefix(cluster string, topic protocol.UUID) string {
	return cluster + "/" + topic.String() + "/"
}

// PartitionPrefix returns the prefix of a partition's names, which ends with a slash.
func PartitionPrefix(cluster string, topic protocol.UUID, partition int32) string {
	return TopicPrefix(cluster, topic) + strconv.Itoa(int(partition)) + "/"
}

// Name returns the object's name without the partition's prefix.
func (o Object) Name() string {
	name := fmt.Sprintf("%020d-%d-%d-%d-%d-%08x-%08x",
		o.End, o.Base, o.Epoch, o.MaxTimestamp, o.BatchBytes, o.FirstCRC, o.TrailerCRC)
	if o.Generation > 0 {
		name += "-" + strconv.FormatInt(int64(o.Generation), 10)
	}
	return name
}

// namesAbove returns the name after which a listing has the objects that end above the offset.
func namesAbove(offset record.Offset) string { return fmt.Sprintf("%020d", offset+1) }

// ParseObject is the inverse of Name. It returns false for any other name, and for a size that no
// such object can have.
func ParseObject(name string, size int64) (Object, bool) {
	f := nameFields{rest: name}
	o := Object{
		End: f.paddedOffset(), Base: record.Offset(f.decimal(math.MaxInt64)),
		Epoch: record.LeaderEpoch(f.decimal(math.MaxInt32)), MaxTimestamp: f.decimal(math.MaxInt64),
		BatchBytes: f.decimal(math.MaxInt32), FirstCRC: f.checksum(), TrailerCRC: f.checksum(), Size: size,
	}
	if !f.ended {
		o.Generation = record.Offset(f.decimal(math.MaxInt64))
		f.hasError = f.hasError || o.Generation == 0
	}
	if !f.isValid() || o.Base >= o.End || o.BatchBytes < record.HeaderBytes || size <= o.BatchBytes || size > math.MaxInt32 {
		return Object{}, false
	}
	return o, true
}

// compareObjects orders objects by End. It returns 0 only for objects with the same name.
func compareObjects(a, b Object) int {
	if a.End != b.End {
		return cmp.Compare(a.End, b.End)
	}
	return cmp.Or(cmp.Compare(a.Base, b.Base), cmp.Compare(a.Epoch, b.Epoch), cmp.Compare(a.TrailerCRC, b.TrailerCRC),
		cmp.Compare(a.MaxTimestamp, b.MaxTimestamp), cmp.Compare(a.BatchBytes, b.BatchBytes), cmp.Compare(a.FirstCRC, b.FirstCRC),
		cmp.Compare(a.Generation, b.Generation))
}

// nameFields parses the numbers of a name, which dashes separate. It accepts only one spelling of
// each number, because names are rebuilt from the parsed values.
type nameFields struct {
	rest            string
	ended, hasError bool
}

const (
	offsetDigits   = 20
	checksumDigits = 8
)

func (f *nameFields) next() string {
	field, rest, hasMore := strings.Cut(f.rest, "-")
	f.rest, f.ended = rest, !hasMore
	return field
}

func (f *nameFields) parse(field string, base int, limit uint64, isCanonical bool) int64 {
	n, err := strconv.ParseUint(field, base, 64)
	f.hasError = f.hasError || err != nil || n > limit || !isCanonical
	return int64(n)
}

func (f *nameFields) paddedOffset() record.Offset {
	field := f.next()
	return record.Offset(f.parse(field, 10, math.MaxInt64, len(field) == offsetDigits))
}

func (f *nameFields) decimal(limit uint64) int64 {
	field := f.next()
	return f.parse(field, 10, limit, field == "0" || !strings.HasPrefix(field, "0"))
}

func (f *nameFields) checksum() uint32 {
	field := f.next()
	return uint32(f.parse(field, 16, math.MaxUint32, len(field) == checksumDigits && field == strings.ToLower(field)))
}

// isValid reports whether all fields were valid and none is left.
func (f *nameFields) isValid() bool { return f.ended && !f.hasError }
