package harness

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Positions in a record batch, for generators that patch and read batches without decoding them.
const (
	LengthAt, LengthEnd, ChecksumAt, AttributesAt = 8, 12, 17, 21
	LastDeltaAt, ProducerAt, SequenceAt           = 23, 43, 53
	RecordsAt                                     = 61
	// StampFromEnd locates the last eight bytes of the last value, which a count of headers follows.
	StampFromEnd = 9
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Producer is the producer ID, epoch and first sequence number of a batch.
type Producer struct {
	ID       int64
	Epoch    int16
	Sequence int32
}

// NoProducer marks a batch as not idempotent.
var NoProducer = Producer{-1, -1, -1}

// EncodeBatch encodes the records as one batch, without the broker's own codec.
func EncodeBatch(p Producer, timestamp int64, codec kgo.CompressionCodec, records ...kmsg.Record) []byte {
	n := int32(len(records))
	b := kmsg.RecordBatch{
		PartitionLeaderEpoch: -1, Magic: 2, LastOffsetDelta: n - 1, FirstTimestamp: timestamp, MaxTimestamp: timestamp,
		ProducerID: p.ID, ProducerEpoch: p.Epoch, FirstSequence: p.Sequence, NumRecords: n,
	}
	for i, r := range records {
		r.OffsetDelta = int32(i)
		r.Length = int32(len(r.AppendTo(nil)) - 1) // without the length field, which is one byte while it is 0
		b.Records = r.AppendTo(b.Records)
	}
	if compressor, _ := kgo.DefaultCompressor(codec); compressor != nil { // kgo constructs only valid codecs
		compressed, kind := compressor.Compress(new(bytes.Buffer), b.Records)
		b.Records, b.Attributes = compressed, int16(kind)
	}
	b.Length = int32(RecordsAt - LengthEnd + len(b.Records))
	batch := b.AppendTo(nil)
	Seal(batch)
	return batch
}

// Checksum computes the CRC of a batch.
func Checksum(batch []byte) uint32 { return crc32.Checksum(batch[AttributesAt:], castagnoli) }

// Seal updates the CRC of a batch that was patched.
func Seal(batch []byte) { binary.BigEndian.PutUint32(batch[ChecksumAt:], Checksum(batch)) }

// Stamp overwrites the end of the last value of an uncompressed batch. Seal must follow.
func Stamp(batch []byte, stamp uint64) {
	binary.BigEndian.PutUint64(batch[len(batch)-StampFromEnd:], stamp)
}
