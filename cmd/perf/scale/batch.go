//go:build linux

package main

import (
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/fuzz/harness"
)

const minBatchBytes = 100

// newBatch returns a batch with one record. It has the given size, or a byte less where a varint
// grows. appendStamped completes it.
func newBatch(p harness.Producer, size int) []byte {
	value := make([]byte, size-harness.RecordsAt)
	_, _ = rand.NewChaCha8([32]byte{}).Read(value) // never fails
	for ; ; value = value[:len(value)-1] {
		batch := harness.EncodeBatch(p, time.Now().UnixMilli(), kgo.NoCompression(), kmsg.Record{Value: value})
		if len(batch) <= size {
			return batch
		}
	}
}

// appendStamped appends a copy of the batch whose value names its round and partition.
func appendStamped(buffer, batch []byte, round, index int) []byte {
	buffer = append(buffer, batch...)
	batch = buffer[len(buffer)-len(batch):]
	harness.Stamp(batch, uint64(round)<<32|uint64(index))
	harness.Seal(batch)
	return buffer
}

// cutBatch splits off the first batch. It returns nil if the batch is incomplete.
func cutBatch(records []byte) (batch, rest []byte) {
	if len(records) < harness.LengthEnd {
		return nil, nil
	}
	size := harness.LengthEnd + int(binary.BigEndian.Uint32(records[harness.LengthAt:]))
	if size > len(records) {
		return nil, nil
	}
	return records[:size], records[size:]
}

// readStamp verifies the checksum of a batch, and returns its offset and stamp.
func readStamp(batch []byte) (offset int64, round, index int, err error) {
	if len(batch) < harness.RecordsAt+harness.StampFromEnd || binary.BigEndian.Uint32(batch[harness.ChecksumAt:]) != harness.Checksum(batch) {
		return 0, 0, 0, errors.New("corrupt batch")
	}
	stamp := binary.BigEndian.Uint64(batch[len(batch)-harness.StampFromEnd:])
	return int64(binary.BigEndian.Uint64(batch)), int(stamp >> 32), int(uint32(stamp)), nil
}
