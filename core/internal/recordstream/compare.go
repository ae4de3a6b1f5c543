package recordstream

import (
	"encoding/binary"
	"hash/crc32"

	"barnabas/core/compress"
	"barnabas/core/record"
)

// CompareShared compares the records that two copies of a batch have at the same offsets. Compaction
// removes records and changes their encoding, but never their content. It stops at a record that cannot
// be decoded. Requires: both batches have passed record.Check, and have the same base offset.
func CompareShared(a, b []byte) (sharesRecords, differs bool) {
	first, second := openDigests(a), openDigests(b)
	defer first.decoder.Close()
	defer second.decoder.Close()
	for hasMore := first.next() && second.next(); hasMore; {
		switch {
		case first.head.OffsetDelta < second.head.OffsetDelta:
			hasMore = first.next()
		case first.head.OffsetDelta > second.head.OffsetDelta:
			hasMore = second.next()
		case first.timestamp() != second.timestamp() || first.crc != second.crc:
			return true, true
		default:
			sharesRecords, hasMore = true, first.next() && second.next()
		}
	}
	return sharesRecords, false
}

// digests reads the records of a batch, and computes a checksum of each.
type digests struct {
	header  record.Header
	decoder compress.Decoder
	reader  Reader
	head    Head
	crc     uint32 // of the current record's key, value and headers
}

func openDigests(batch []byte) *digests {
	d := &digests{}
	d.header, _ = record.ParseHeader(batch) // the batch is valid
	d.reader.Open(&d.decoder, batch, &d.header)
	return d
}

// next reads a record. It returns false at the end of the batch and after an error.
func (d *digests) next() bool {
	if !d.reader.Next(&d.head) {
		return false
	}
	d.crc = 0
	d.addField() // the key
	d.addField() // the value
	for headers := d.reader.Varint(); headers > 0 && d.reader.Err() == nil; headers-- {
		d.addField()
		d.addField()
	}
	return d.reader.Err() == nil
}

// addField adds the decoded length, because compaction by Apache Kafka may shorten a padded varint.
func (d *digests) addField() {
	var buffer [binary.MaxVarintLen64]byte
	length := d.reader.Varint()
	d.add(binary.AppendVarint(buffer[:0], length))
	if length != -1 {
		d.reader.consume(length, d.add)
	}
}

func (d *digests) add(p []byte) { d.crc = crc32.Update(d.crc, crc32.IEEETable, p) }

func (d *digests) timestamp() int64 {
	if d.header.Attributes.IsLogAppendTime() {
		return d.header.MaxTimestamp
	}
	return d.header.BaseTimestamp + d.head.TimestampDelta
}
