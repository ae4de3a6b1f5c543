package ledger

import (
	"bytes"
	"encoding/binary"
	"iter"

	"barnabas/sim/internal/checks/diskformat"
)

// StoredBatch is a batch with a valid CRC in a file. The CRC covers neither Base nor Epoch.
type StoredBatch struct {
	Base, End      int64
	Epoch          int32
	Position, Size int
}

// IntactBatches returns the batches of a file that have a valid CRC, whatever lies between them.
func IntactBatches(file []byte) iter.Seq[StoredBatch] {
	const magicPosition, magic = 16, 2
	be := binary.BigEndian
	return func(yield func(StoredBatch) bool) {
		for at := 0; at+batchHeaderBytes <= len(file); {
			skipped := bytes.IndexByte(file[at+magicPosition:], magic)
			if skipped < 0 {
				return
			}
			at += skipped
			p := file[at:]
			size, err := diskformat.CheckBatch(p)
			if err != nil {
				at++
				continue
			}
			base := int64(be.Uint64(p))
			if !yield(StoredBatch{base, base + int64(be.Uint32(p[23:])) + 1, int32(be.Uint32(p[12:])), at, size}) {
				return
			}
			at += size
		}
	}
}
