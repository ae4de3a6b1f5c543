package placement

import (
	"encoding/binary"
	"slices"

	"barnabas/core/record"
)

// A chain that has the entry once some fields are corrected is the one that was appended. The entry
// then confirms each batch whose header needed no correction, however corrupt its neighbors are.
//
// Each attempt on a block that has foreign batches and both witnesses passes with a chance of 2^-20.
// So corrections come from the block's own bytes, few are combined, and the result must be in order.
const (
	maxCorrections = 3  // in one block
	maxCombined    = 12 // if there are more candidates, only one of them is applied at a time
)

// correction is what link i may have been before one of its fields was damaged.
type correction struct {
	i     int
	batch Batch
}

// correctFields reports whether up to limit corrections make the chain match, and keeps them if so.
func (b *Block) correctFields(limit int) bool {
	// Each level lists the candidates again, because a corrected header implies those beside it.
	candidates := b.candidates()
	combines := limit > 1 && len(candidates) <= maxCombined
	for _, c := range candidates {
		stored := b.chain[c.i].Batch
		b.chain[c.i].Batch = c.batch
		if b.matchPrefix(b.countInOrder()) || combines && b.correctFields(limit-1) {
			return true
		}
		b.chain[c.i].Batch = stored
	}
	return false
}

// correctBases reports whether the chain matches once all its base offsets follow from that of one link,
// and keeps them if so. Unlike correctFields, it finds wrong neighbors that agree with each other.
func (b *Block) correctBases() bool {
	if b.source.HasGaps {
		return false
	}
	distances := make([]record.Offset, len(b.chain)) // from the first link
	var origins []record.Offset                      // the base offsets that the links imply for the first one
	for i, x := range b.chain {
		if i > 0 {
			distances[i] = distances[i-1] + b.offsets(b.chain[i-1])
		}
		if origin := x.Base - distances[i]; !slices.Contains(origins, origin) {
			origins = append(origins, origin)
		}
	}
	if len(origins) < 2 || len(origins) > maxCombined {
		return false
	}
	stored := slices.Clone(b.chain)
	for _, origin := range origins {
		for i := range b.chain {
			b.chain[i].Base = origin + distances[i]
		}
		if b.matchPrefix(b.countInOrder()) || b.correctFields(1) {
			return true
		}
	}
	copy(b.chain, stored)
	return false
}

// candidates returns the corrections of one field that the chain suggests.
func (b *Block) candidates() (all []correction) {
	for i, x := range b.chain {
		add := func(y Batch) {
			if c := (correction{i, y}); y != x.Batch && !slices.Contains(all, c) {
				all = append(all, c)
			}
		}
		for _, neighbor := range b.chain[max(i-1, 0):min(i+2, len(b.chain))] {
			add(Batch{x.Base, x.Position, neighbor.Epoch, x.CRC})
		}
		for _, base := range b.baseCandidates(i) {
			add(Batch{base, x.Position, x.Epoch, x.CRC})
		}
		for _, crc := range b.crcCandidates(i) {
			add(Batch{x.Base, x.Position, x.Epoch, crc})
		}
	}
	return all
}

// baseCandidates returns the base offsets that the neighbors of link i imply.
func (b *Block) baseCandidates(i int) (all []record.Offset) {
	if b.source.HasGaps {
		return nil
	}
	if i > 0 {
		all = append(all, b.chain[i-1].Base+b.offsets(b.chain[i-1]))
	}
	if i+1 < len(b.chain) {
		all = append(all, b.chain[i+1].Base-b.offsets(b.chain[i]))
	}
	if slices.Contains(all, b.chain[i].Base) { // the other neighbor is the corrupt one
		all = nil
	}
	if i > 0 && !b.chain[i-1].isIntact { // its last offset delta may be corrupt
		records := binary.BigEndian.Uint32(b.bytesFrom(b.chain[i-1].Position)[countAt:])
		all = append(all, b.chain[i-1].Base+record.Offset(records))
	}
	return all
}

// crcCandidates returns the CRCs that link i may have had, if that field is all that is corrupt.
func (b *Block) crcCandidates(i int) (all []uint32) {
	x := b.chain[i]
	p := b.bytesFrom(x.Position)
	switch length := int64(binary.BigEndian.Uint32(p[lengthAt:])) + epochAt; {
	case x.isIntact || b.hasLast(b.chain[:i+1]):
	case record.HeaderBytes <= length && length <= int64(len(p)):
		all = append(all, record.Checksum(p[crcEnd:length]))
	default: // the batch ends in a later block, so its witness must identify a changed byte
		for shift := 0; shift < 32; shift += 8 {
			for change := range uint32(256) {
				y := x.Batch
				y.CRC ^= change << shift
				if witness, _ := b.source.Seed.hash(y); witness == b.source.Entry.lastWitness() {
					all = append(all, y.CRC)
				}
			}
		}
	}
	return all
}

// undoFlip corrects the chain if exactly one flip of a bit, in a base offset or an epoch, explains the sum.
func (b *Block) undoFlip() bool {
	const baseBits, epochBits = 64, 32
	seed, missing := b.source.Seed, b.source.Entry.sum()
	for _, x := range b.chain {
		_, term := seed.hash(x.Batch)
		missing -= term
	}
	var found []link
	for i, x := range b.chain {
		_, old := seed.hash(x.Batch)
		for bit := range baseBits + epochBits {
			y := x
			if bit < baseBits {
				y.Base ^= 1 << bit
			} else {
				y.Epoch ^= 1 << (bit - baseBits)
			}
			if _, term := seed.hash(y.Batch); (term-old-missing)&sumMask == 0 && b.isInOrder(i, y.Batch) {
				found = append(found, y)
			}
		}
	}
	if len(found) != 1 {
		return false
	}
	i, _ := b.search(found[0].Position)
	b.chain[i] = found[0]
	return true
}

// isInOrder reports whether a batch could take the place of link i, given the links beside it.
func (b *Block) isInOrder(i int, x Batch) bool {
	return (i == 0 || precedes(b.chain[i-1].Batch, x)) && (i+1 == len(b.chain) || precedes(x, b.chain[i+1].Batch))
}

// countInOrder returns the length of the longest prefix of the chain that is in order.
func (b *Block) countInOrder() int {
	for i := 1; i < len(b.chain); i++ {
		if !precedes(b.chain[i-1].Batch, b.chain[i].Batch) {
			return i
		}
	}
	return len(b.chain)
}

func precedes(x, y Batch) bool { return x.Base < y.Base && x.Epoch <= y.Epoch }
