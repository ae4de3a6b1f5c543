package placement

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"hash/crc32"
	"slices"

	"barnabas/core/env"
	"barnabas/core/record"
)

// Verdict is what an entry says about a batch whose CRC is valid.
type Verdict uint8

const (
	Unknown      Verdict = iota // the entry cannot tell
	Confirmed                   // the batch was appended at this place
	Contradicted                // nothing supports that it was
)

// Source is a block of a segment file as it was read.
type Source struct {
	Seed    Seed
	Number  uint32
	Entry   Entry
	Bytes   []byte // from Entry.First to the end of the block, or to Size
	Size    uint32 // a batch boundary up to which the file is written
	Covered uint32 // Checksums.Covered
	HasGaps bool   // base offsets need not be consecutive, so only the entry can tell that one has changed
}

// Block is the comparison of a block with its entry.
type Block struct {
	source Source // has no Bytes if the block matches
	chain  []link // the headers that follow each other from the block's first batch on

	isMatch     bool // the entry confirms the chain, and no other batch
	isCorrected bool // the chain matches, but differs from the headers in the file
	isComplete  bool // the chain reaches the end of the block
	isRejected  bool // some intact batch is foreign, or has another base offset or epoch, and it is unknown which
}

// link is a header in a chain.
type link struct {
	Batch
	isIntact bool // the batch ends within the block, and has a valid CRC; set only after a mismatch
}

// Load compares a block with its entry. It keeps no reference to the source's bytes.
func (b *Block) Load(s Source) {
	*b = Block{source: s, chain: b.chain[:0], isMatch: true}
	if s.Entry == 0 || b.matchesChain(false) || b.matchesChain(true) {
		b.source.Bytes = nil
		return
	}
	b.isMatch, b.source.Bytes = false, bytes.Clone(s.Bytes)
	// Damage that is traced to single headers costs only their batches, so it is looked for first.
	if b.correctFields(maxCorrections) || b.correctBases() {
		b.isMatch, b.isCorrected = true, true
		return
	}
	if !b.isComplete || len(b.chain) == 0 {
		return
	}
	isWellFormed, hasWitnesses := b.isWellFormed(), b.hasFirst() && b.hasLast(b.chain)
	if hasWitnesses && (s.HasGaps || isWellFormed) && b.undoFlip() {
		b.isMatch, b.isCorrected = true, true
		return
	}
	isMoved := s.HasGaps && hasWitnesses && areIntact(b.chain[:len(b.chain)-1])
	b.isRejected = isMoved || isWellFormed
}

// IsMatch reports whether the entry confirms all headers of the block as they are in the file.
func (b *Block) IsMatch() bool { return b.isMatch && !b.isCorrected }

// matchesChain builds the chain, and reports whether it matches.
func (b *Block) matchesChain(measures bool) bool {
	s := &b.source
	b.chain, b.isComplete = s.follow(b.chain[:0], s.Entry.First(s.Number), measures)
	return b.matchPrefix(len(b.chain))
}

// matchPrefix reports whether a prefix of up to n links has the entry, and drops the other links if so.
// A corrupt length in the last header can lead on to bytes that are no header.
func (b *Block) matchPrefix(n int) bool {
	var e Entry
	for i := range n {
		if e = e.with(b.source.Seed, b.chain[i].Batch); e == b.source.Entry {
			b.chain = b.chain[:i+1]
			return true
		}
	}
	return false
}

// follow appends the headers from a position on, and reports whether they reach the end of the block.
// With measures, it verifies the batches and overrules corrupt lengths.
func (s *Source) follow(chain []link, at uint32, measures bool) (_ []link, isComplete bool) {
	for first := s.Entry.First(s.Number); BlockOf(at) == s.Number && at < s.Covered; {
		p := s.Bytes[min(int(at-first), len(s.Bytes)):]
		batch, ok := BatchAt(at, p)
		if !ok {
			return chain, false
		}
		length, isIntact := int64(binary.BigEndian.Uint32(p[lengthAt:]))+epochAt, false
		if measures {
			length, isIntact = measure(p, length, batch.CRC)
		}
		chain = append(chain, link{batch, isIntact})
		if length < record.HeaderBytes || length > int64(s.Covered-at) {
			return chain, false
		}
		at += uint32(length)
	}
	return chain, true
}

// measure returns the length at which the batch at the start of p has its CRC, or else the stated one.
func measure(p []byte, stated int64, crc uint32) (length int64, isIntact bool) {
	if record.HeaderBytes <= stated && stated <= int64(len(p)) && record.Checksum(p[crcEnd:stated]) == crc {
		return stated, true
	}
	table, state := crc32.MakeTable(crc32.Castagnoli), ^uint32(0)
	for i := crcEnd; i < len(p); i++ {
		if state = table[byte(state)^p[i]] ^ state>>8; ^state == crc && i+1 >= record.HeaderBytes {
			return int64(i + 1), true
		}
	}
	return stated, false
}

func (b *Block) search(position uint32) (int, bool) {
	return slices.BinarySearchFunc(b.chain, position, func(x link, at uint32) int { return cmp.Compare(x.Position, at) })
}

// Check returns the verdict on a batch of the block.
//
// In a block that does not match, a batch needs a chain of headers to the first or to the last batch,
// that batch's witness, and the base offset that follows from the two. Damage in one place leaves one
// such chain to each intact batch. No chain leads to the batches in a record's value. Foreign bytes
// that have a witness are rejected by Load.
func (b *Block) Check(batch Batch) Verdict {
	i, isInChain := b.search(batch.Position)
	isInChain = isInChain && b.chain[i].Batch == batch
	var isSupported bool
	switch {
	case b.isMatch && isInChain:
		return Confirmed
	case b.isMatch || b.isRejected:
	case isInChain && b.isComplete: // foreign sectors can lie between two invalid batches
		last := len(b.chain) - 1
		followsFirst := b.hasFirst() && areIntact(b.chain[:i]) && b.endsAgree(b.chain[:i+1])
		precedesLast := b.hasLast(b.chain) && areIntact(b.chain[i:last]) && b.endsAgree(b.chain[i:])
		isSupported = followsFirst || precedesLast
	case isInChain && b.hasFirst():
		isSupported = b.endsAgree(b.chain[:i+1])
	default:
		isSupported = b.leadsToLast(batch.Position)
	}
	if isSupported {
		return Unknown
	}
	return Contradicted
}

// leadsToLast reports whether the headers from a position on lead to the block's last batch.
func (b *Block) leadsToLast(position uint32) bool {
	s := &b.source
	if position < s.Entry.First(s.Number) || len(b.chain) == 0 {
		return false
	}
	rest, _ := s.follow(nil, position, true)
	if len(rest) == 0 {
		return false
	}
	// If the last batch is not in the file yet, only an intact first batch shows that the block is foreign.
	lacksLast := s.Size < s.Covered && BlockOf(s.Size) == s.Number
	return b.hasLast(rest) && b.endsAgree(rest) || lacksLast && (b.hasFirst() || !b.chain[0].isIntact)
}

// endsAgree reports whether the base offsets of the first and the last link differ by the offsets that
// the batches from the first one on claim. It ignores the base offsets between them, since wrong ones
// can agree with each other.
func (b *Block) endsAgree(chain []link) bool {
	base, last := chain[0].Base, len(chain)-1
	for _, x := range chain[:last] {
		base += b.offsets(x)
	}
	return b.source.HasGaps || base == chain[last].Base
}

func (b *Block) hasFirst() bool {
	witness, _ := b.source.Seed.hash(b.chain[0].Batch)
	return witness == b.source.Entry.firstWitness()
}

func (b *Block) hasLast(chain []link) bool {
	witness, _ := b.source.Seed.hash(chain[len(chain)-1].Batch)
	return witness == b.source.Entry.lastWitness()
}

func areIntact(chain []link) bool {
	return !slices.ContainsFunc(chain, func(x link) bool { return !x.isIntact })
}

// End returns the position at which a block ends.
func End(block uint32) uint32 { return (block + 1) * env.BlockBytes }
