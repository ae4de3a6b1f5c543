//go:build linux

package main

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Positions in a record batch.
const (
	lengthAt     = 8
	lengthEnd    = 12
	checksumAt   = 17
	checksumEnd  = 21
	recordsAt    = 61
	stampFromEnd = 9 // the value ends with the stamp, and the count of headers follows it
)

const minBatchBytes = 100

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// producer is the identity in a batch.
type producer struct {
	id       int64
	epoch    int16
	sequence int32
}

var notIdempotent = producer{-1, -1, -1}

// newBatch returns a batch with one record. It has the given size, or a byte less where a varint
// grows. appendStamped completes it.
func newBatch(p producer, size int) []byte {
	value := make([]byte, size-recordsAt)
	_, _ = rand.NewChaCha8([32]byte{}).Read(value) // never fails
	var encoded []byte
	for ; encoded == nil || recordsAt+len(encoded) > size; value = value[:len(value)-1] {
		record := kmsg.Record{Value: value}
		record.Length = int32(len(record.AppendTo(encoded[:0])) - 1)
		encoded = record.AppendTo(encoded[:0])
	}
	now := time.Now().UnixMilli()
	batch := kmsg.RecordBatch{
		Length: int32(recordsAt - lengthEnd + len(encoded)), Magic: 2, FirstTimestamp: now, MaxTimestamp: now,
		ProducerID: p.id, ProducerEpoch: p.epoch, FirstSequence: p.sequence, NumRecords: 1, Records: encoded,
	}
	return batch.AppendTo(nil)
}

// appendStamped appends a copy of the batch whose value names its round and partition.
func appendStamped(buffer, batch []byte, round, index int) []byte {
	buffer = append(buffer, batch...)
	batch = buffer[len(buffer)-len(batch):]
	binary.BigEndian.PutUint64(batch[len(batch)-stampFromEnd:], uint64(round)<<32|uint64(index))
	binary.BigEndian.PutUint32(batch[checksumAt:], crc32.Checksum(batch[checksumEnd:], castagnoli))
	return buffer
}

// cutBatch splits off the first batch. It returns nil if the batch is incomplete.
func cutBatch(records []byte) (batch, rest []byte) {
	if len(records) < lengthEnd {
		return nil, nil
	}
	size := lengthEnd + int(binary.BigEndian.Uint32(records[lengthAt:]))
	if size > len(records) {
		return nil, nil
	}
	return records[:size], records[size:]
}

// readStamp verifies the checksum of a batch, and returns its offset and stamp.
func readStamp(batch []byte) (offset int64, round, index int, err error) {
	if len(batch) < recordsAt+stampFromEnd || binary.BigEndian.Uint32(batch[checksumAt:]) != crc32.Checksum(batch[checksumEnd:], castagnoli) {
		return 0, 0, 0, errors.New("corrupt batch")
	}
	stamp := binary.BigEndian.Uint64(batch[len(batch)-stampFromEnd:])
	return int64(binary.BigEndian.Uint64(batch)), int(stamp >> 32), int(uint32(stamp)), nil
}
