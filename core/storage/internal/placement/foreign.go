package placement

import (
	"encoding/binary"
	"math"
	"slices"

	"barnabas/core/record"
)

// A witness does not rule out foreign bytes. They may fill only a part of the block, and two logs can
// have the same batch at the same position, such as an empty one that compaction has left. Unlike
// other damage, though, foreign bytes that could be served leave the headers well formed and in order.

// isWellFormed reports whether the chain's headers could have been written one after the other.
// Requires: the chain is complete.
func (b *Block) isWellFormed() bool {
	var maxGap record.Offset
	if b.source.HasGaps {
		maxGap = math.MaxInt32
	}
	for i, x := range b.chain {
		p := b.bytesFrom(x.Position)
		if !isHeader(p) {
			return false
		}
		if i+1 == len(b.chain) {
			break
		}
		next := b.chain[i+1]
		gap := next.Base - x.Base - b.offsets(x)
		if gap < 0 || gap > maxGap || next.Epoch < x.Epoch {
			return false
		}
	}
	return true
}

// isHeader reports whether p begins with a header that is neither noise nor partly zeroed. p may end
// after the CRC.
func isHeader(p []byte) bool {
	if p[magicAt] != 2 {
		return false
	}
	if len(p) < record.HeaderBytes {
		return true
	}
	hasUnusedAttributes := p[crcEnd] != 0
	return !hasUnusedAttributes && slices.Max(p[crcEnd:record.HeaderBytes]) != 0
}

// offsets returns the number of offsets that the header of a link claims. Requires: a link follows it.
func (b *Block) offsets(x link) record.Offset {
	return record.Offset(binary.BigEndian.Uint32(b.bytesFrom(x.Position)[lastOffsetDeltaAt:])) + 1
}

func (b *Block) bytesFrom(position uint32) []byte {
	return b.source.Bytes[position-b.source.Entry.First(b.source.Number):]
}
