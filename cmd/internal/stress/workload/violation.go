package workload

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The kinds of a Violation, besides those of the trials.
const (
	changedRecord = "changed-record"
	corruptBatch  = "corrupt-batch"
	twoOwners     = "two-owners"
)

// Violation is an anomaly that the history's format cannot express. The message is its proof.
type Violation struct {
	Kind    string
	Where   string // a partition, or the scope of a trial
	Message string
}

// addViolation keeps the first violation of each kind in each place. It requires the lock.
func (r *Recorder) addViolation(kind, where, format string, arguments ...any) {
	isSame := func(v Violation) bool { return v.Kind == kind && v.Where == where }
	if !slices.ContainsFunc(r.recording.Violations, isSame) {
		r.recording.Violations = append(r.recording.Violations, Violation{kind, where, fmt.Sprintf(format, arguments...)})
	}
}

// The positions of the fields of a record batch.
const (
	batchLengthAt     = 8
	batchEpochAt      = 12
	batchMagicAt      = 16
	batchCRCAt        = 17
	batchAttributesAt = 21
)

const transactionalAttribute = 0x10

// splitBatches returns the complete batches of a Fetch response, which may end with a partial one.
func splitBatches(raw []byte) (batches [][]byte) {
	for len(raw) >= batchAttributesAt {
		size := batchEpochAt + int64(binary.BigEndian.Uint32(raw[batchLengthAt:]))
		if size < batchAttributesAt || size > int64(len(raw)) {
			break
		}
		batches, raw = append(batches, raw[:size]), raw[size:]
	}
	return batches
}

func checksum(batch []byte) uint32 {
	return crc32.Checksum(batch[batchAttributesAt:], crc32.MakeTable(crc32.Castagnoli))
}

func hasWrongCRC(batch []byte) bool {
	return batch[batchMagicAt] == 2 && binary.BigEndian.Uint32(batch[batchCRCAt:]) != checksum(batch)
}

// hasAscendingOffsets reports whether each batch begins after the last offset of the one before it.
func hasAscendingOffsets(batches [][]byte) bool {
	var next int64
	for _, raw := range batches {
		var batch kmsg.RecordBatch
		if raw[batchMagicAt] != 2 || batch.ReadFrom(raw) != nil {
			continue
		}
		if batch.FirstOffset < next {
			return false
		}
		next = batch.FirstOffset + int64(batch.LastOffsetDelta) + 1
	}
	return true
}
