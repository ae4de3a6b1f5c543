package scenario

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Batches are encoded and decoded with franz-go here, not with package core, so that a bug in the
// broker's codec cannot hide itself (rule O1).

// Record is one record. A nil key or value is null.
type Record struct {
	Offset     int64 // set only on records that were read
	Time       int64
	Key, Value []byte
	Headers    []kmsg.Header
}

// Producer identifies the producer of an idempotent or transactional batch.
type Producer struct {
	ID       int64
	Epoch    int16
	Sequence int32 // sequence number of the first record
}

// Batch is a batch of records.
type Batch struct {
	Records       []Record
	Codec         Codec
	Producer      *Producer // may be nil
	Transactional bool

	// The remaining fields are set only on batches that were read.
	First, Last   int64 // offsets; compaction preserves them
	LeaderEpoch   int32
	MaxTime       int64
	LogAppendTime bool // LogAppendTime: all records have MaxTime
	Control       bool // the batch's only record is a transaction marker
	Size          int  // in bytes
}

// Attribute bits and field offsets of a batch header.
const (
	codecBits        = 7
	logAppendTimeBit = 8
	transactionalBit = 16
	controlBit       = 32

	lengthEnd        = 12
	crcOffset        = 17
	attributesOffset = 21
	headerBytes      = 61
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Commits reports whether the batch is a commit marker.
func (b *Batch) Commits() bool {
	return b.Control && binary.BigEndian.Uint16(b.Records[0].Key[2:]) == 1
}

// Bytes encodes the batch as a producer would.
func (b *Batch) Bytes() []byte {
	k := kmsg.RecordBatch{
		PartitionLeaderEpoch: -1, Magic: 2, Attributes: int16(b.Codec), ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1,
		LastOffsetDelta: int32(len(b.Records) - 1), NumRecords: int32(len(b.Records)), FirstTimestamp: b.Records[0].Time, MaxTimestamp: b.Records[0].Time,
	}
	if p := b.Producer; p != nil {
		k.ProducerID, k.ProducerEpoch, k.FirstSequence = p.ID, p.Epoch, p.Sequence
	}
	if b.Transactional {
		k.Attributes |= transactionalBit
	}
	for i, r := range b.Records {
		one := kmsg.Record{TimestampDelta64: r.Time - k.FirstTimestamp, OffsetDelta: int32(i), Key: r.Key, Value: r.Value, Headers: r.Headers}
		one.Length = int32(len(one.AppendTo(nil)) - 1) // minus the one byte of the zero length field
		k.Records, k.MaxTimestamp = one.AppendTo(k.Records), max(k.MaxTimestamp, r.Time)
	}
	k.Records = b.Codec.compress(k.Records)
	return Seal(k.AppendTo(nil))
}

// Seal sets the length and CRC of an encoded batch.
func Seal(p []byte) []byte {
	binary.BigEndian.PutUint32(p[lengthEnd-4:], uint32(len(p)-lengthEnd))
	binary.BigEndian.PutUint32(p[crcOffset:], crc32.Checksum(p[attributesOffset:], castagnoli))
	return p
}

// ParseBatches decodes the records of a fetch response. A partial last batch is ignored.
func ParseBatches(p []byte) (batches []Batch, err error) {
	for len(p) >= lengthEnd {
		size := lengthEnd + int(binary.BigEndian.Uint32(p[lengthEnd-4:]))
		if size > len(p) {
			break
		}
		b, err := parseBatch(p[:size])
		if err != nil {
			return batches, fmt.Errorf("batch at offset %d: %w", binary.BigEndian.Uint64(p), err)
		}
		batches, p = append(batches, b), p[size:]
	}
	return batches, nil
}

func parseBatch(p []byte) (Batch, error) {
	var k kmsg.RecordBatch
	if len(p) < headerBytes || k.ReadFrom(p) != nil || k.Magic != 2 || uint32(k.CRC) != crc32.Checksum(p[attributesOffset:], castagnoli) {
		return Batch{}, errors.New("invalid header or CRC")
	}
	b := Batch{
		Codec: Codec(k.Attributes & codecBits), Transactional: k.Attributes&transactionalBit != 0, Control: k.Attributes&controlBit != 0,
		LogAppendTime: k.Attributes&logAppendTimeBit != 0, First: k.FirstOffset, Last: k.FirstOffset + int64(k.LastOffsetDelta),
		LeaderEpoch: k.PartitionLeaderEpoch, MaxTime: k.MaxTimestamp, Size: len(p),
	}
	if k.ProducerID >= 0 {
		b.Producer = &Producer{k.ProducerID, k.ProducerEpoch, k.FirstSequence}
	}
	rest, err := b.Codec.decompress(k.Records)
	if err != nil {
		return b, fmt.Errorf("%v: %w", b.Codec, err)
	}
	for len(rest) > 0 {
		var one kmsg.Record
		length, n := binary.Varint(rest)
		if n <= 0 || length < 0 || length > int64(len(rest)-n) || one.ReadFrom(rest[:n+int(length)]) != nil {
			return b, fmt.Errorf("cannot decode record %d", len(b.Records))
		}
		r := Record{Offset: b.First + int64(one.OffsetDelta), Time: k.FirstTimestamp + one.TimestampDelta64, Key: one.Key, Value: one.Value, Headers: one.Headers}
		if b.LogAppendTime {
			r.Time = b.MaxTime
		}
		b.Records, rest = append(b.Records, r), rest[n+int(length):]
	}
	if len(b.Records) != int(k.NumRecords) {
		return b, fmt.Errorf("got %d records, but the header says %d", len(b.Records), k.NumRecords)
	}
	return b, nil
}
