package placement

import (
	"encoding/binary"

	"barnabas/core/env"
	"barnabas/core/record"
)

// Batch is the place of a batch, and the CRC that stands for its contents.
type Batch struct {
	Base     record.Offset
	Position uint32
	Epoch    record.LeaderEpoch
	CRC      uint32
}

// The positions of header fields.
const (
	lengthAt          = 8
	epochAt           = 12
	magicAt           = 16
	crcAt             = 17
	crcEnd            = 21
	lastOffsetDeltaAt = 23
	countAt           = 57
)

// BatchAt returns the Batch of a header at a position. ok is false if p ends within its fields.
func BatchAt(position uint32, p []byte) (b Batch, ok bool) {
	if len(p) < crcEnd {
		return b, false
	}
	be := binary.BigEndian
	return Batch{record.Offset(be.Uint64(p)), position, record.LeaderEpoch(be.Uint32(p[epochAt:])), be.Uint32(p[crcAt:])}, true
}

// BlockOf returns the number of the block that a batch at the position belongs to.
func BlockOf(position uint32) uint32 { return (position + crcEnd - 1) / env.BlockBytes }

// Seed identifies a segment. All of its entries depend on it.
type Seed uint64

// SeedOf returns the seed of the segment with this base offset.
func SeedOf(topicID [16]byte, partition int32, base record.Offset) Seed {
	be := binary.BigEndian
	topic := mix(mix(be.Uint64(topicID[:])) ^ be.Uint64(topicID[8:]))
	return Seed(mix(mix(topic^uint64(uint32(partition))) ^ uint64(base)))
}

// mix is the output function of SplitMix64, in which each bit of the input affects all of the result.
func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// hash returns a batch's witness, which is never 0, and its term of the sum.
func (s Seed) hash(b Batch) (witness uint16, term uint32) {
	x := mix(uint64(s) ^ uint64(b.Position)<<32 ^ uint64(b.CRC))
	return max(uint16(x>>48), 1), uint32(mix(mix(x^uint64(b.Base))^uint64(uint32(b.Epoch)))) & sumMask
}

// Entry describes the batches of one block, and is 0 if it has none. From the highest bit on:
//
//	12 bits   where in the block the CRC of the first batch has its last byte
//	20 bits   the sum of a hash of each Batch
//	16 bits   the witness of the first batch: a hash of only its position and CRC
//	16 bits   the witness of the last batch
//
// The sum verifies an intact block. The witnesses tell a damaged block from a foreign one.
type Entry uint64

const sumMask = 1<<20 - 1

func (e Entry) sum() uint32          { return uint32(e>>32) & sumMask }
func (e Entry) firstWitness() uint16 { return uint16(e >> 16) }
func (e Entry) lastWitness() uint16  { return uint16(e) }

// First returns the position of the block's first batch. Requires: e is not 0.
func (e Entry) First(block uint32) uint32 { return block*env.BlockBytes + uint32(e>>52) - (crcEnd - 1) }

// with returns the entry after one more batch of its block.
func (e Entry) with(seed Seed, b Batch) Entry {
	witness, term := seed.hash(b)
	if e == 0 {
		e = Entry((b.Position+crcEnd-1)%env.BlockBytes)<<52 | Entry(witness)<<16
	}
	return e&^(sumMask<<32|0xffff) | Entry((e.sum()+term)&sumMask)<<32 | Entry(witness)
}

// Append adds the next batch to the entries of consecutive blocks, which begin with block first.
func Append(entries []Entry, first uint32, seed Seed, b Batch) []Entry {
	i := int(BlockOf(b.Position) - first)
	if i >= len(entries) {
		entries = append(entries, make([]Entry, i+1-len(entries))...)
	}
	entries[i] = entries[i].with(seed, b)
	return entries
}
