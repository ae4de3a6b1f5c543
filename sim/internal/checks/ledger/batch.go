package ledger

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"barnabas/sim/internal/checks/diskformat"
)

const batchHeaderBytes = diskformat.BatchHeaderBytes

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func checksum(p []byte) uint32 { return crc32.Checksum(p, castagnoli) }

// checkBatches validates the CRCs and offsets of consecutive batches and returns their end offset.
func checkBatches(p []byte, base int64) (int64, error) {
	for len(p) > 0 {
		length, err := diskformat.CheckBatch(p)
		if err != nil {
			return base, err
		}
		if got := int64(binary.BigEndian.Uint64(p)); got != base {
			return base, fmt.Errorf("batch at offset %d, want %d", got, base)
		}
		base += int64(binary.BigEndian.Uint32(p[23:])) + 1
		p = p[length:]
	}
	return base, nil
}

// ReadBatches validates fetched batches and calls visit for each record. The last batch may be
// partial, as Kafka allows.
func ReadBatches(p []byte, visit func(offset int64, value []byte)) error {
	for len(p) >= batchHeaderBytes {
		if length := int(binary.BigEndian.Uint32(p[8:])) + 12; length > len(p) {
			return nil
		}
		length, err := diskformat.CheckBatch(p)
		if err != nil {
			return err
		}
		if err := readBatch(p[:length], visit); err != nil {
			return err
		}
		p = p[length:]
	}
	return nil
}

// readBatch calls visit for each record of a validated batch.
func readBatch(p []byte, visit func(offset int64, value []byte)) error {
	return diskformat.ReadRecords(p, func(offset int64, _, value []byte) { visit(offset, value) })
}
