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
		gap := next.Base - x.Base - record.Offset(binary.BigEndian.Uint32(p[lastOffsetDeltaAt:])) - 1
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

// hasOneCorruptField reports whether the chain has the entry once one CRC or one epoch is corrected.
// Requires: the chain is complete.
func (b *Block) hasOneCorruptField() bool {
	for i, x := range b.chain {
		if slices.ContainsFunc(b.corrections(i), func(y Batch) bool { return y != x.Batch && b.matchesWith(i, y) }) {
			return true
		}
	}
	return false
}

// corrections returns what link i may have been before its CRC or its epoch was damaged.
func (b *Block) corrections(i int) (all []Batch) {
	x, last := b.chain[i], len(b.chain)-1
	add := func(epoch record.LeaderEpoch, crc uint32) { all = append(all, Batch{x.Base, x.Position, epoch, crc}) }
	add(b.chain[max(i-1, 0)].Epoch, x.CRC)
	add(b.chain[min(i+1, last)].Epoch, x.CRC)
	p := b.bytesFrom(x.Position)
	switch length := int64(binary.BigEndian.Uint32(p[lengthAt:])) + epochAt; {
	case x.isIntact:
	case record.HeaderBytes <= length && length <= int64(len(p)):
		add(x.Epoch, record.Checksum(p[crcEnd:length]))
	default: // the batch ends in a later block, so only a change of one byte can be found
		for shift := 0; shift < 32; shift += 8 {
			for change := range uint32(256) {
				add(x.Epoch, x.CRC^change<<shift)
			}
		}
	}
	return all
}

// matchesWith reports whether the chain has the entry if a batch takes the place of link i.
func (b *Block) matchesWith(i int, replacement Batch) bool {
	var e Entry
	for j, x := range b.chain {
		if j == i {
			x.Batch = replacement
		}
		e = e.with(b.source.Seed, x.Batch)
	}
	return e == b.source.Entry
}

func (b *Block) bytesFrom(position uint32) []byte {
	return b.source.Bytes[position-b.source.Entry.First(b.source.Number):]
}
