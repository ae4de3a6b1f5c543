package placement

import (
	"encoding/binary"
	"slices"
)

// Checksums holds the entries for a prefix of a segment. The zero value covers nothing.
//
// Invariant: the blocks below saved have their entries in the file, and get no further batches.
type Checksums struct {
	covered uint32       // the batches below this position are in the entries
	saved   uint32       // the number of entries in the file
	unsaved []Entry      // the entries from there on
	void    []blockRange // blocks whose entries may be wrong although their batches are right; sorted

	fileID  uint32 // part of each page's CRC, so that no page of an earlier file passes; 0 without a file
	hadFile bool   // a file may exist
}

type blockRange struct{ from, end uint32 }

// Covered returns the position of the first batch that no entry includes.
func (c *Checksums) Covered() uint32 { return c.covered }

// Saved returns the number of entries that are only in the file.
func (c *Checksums) Saved() uint32 { return c.saved }

// FileID identifies the contents of the file.
func (c *Checksums) FileID() uint32 { return c.fileID }

// HadFile reports whether a save has ever begun.
func (c *Checksums) HadFile() bool { return c.hadFile }

// Unsaved returns the entry of a block from Saved on.
func (c *Checksums) Unsaved(block uint32) Entry {
	if i := int(block - c.saved); i < len(c.unsaved) {
		return c.unsaved[i]
	}
	return 0
}

// Reset discards all entries.
func (c *Checksums) Reset() { c.Replace(Checksums{}) }

// Replace takes over entries that have never been saved.
func (c *Checksums) Replace(other Checksums) {
	other.hadFile = c.hadFile
	*c = other
}

// Add includes a batch of the given size, if it begins at Covered. A CRC of 0 means that it is
// unknown, which voids the block.
func (c *Checksums) Add(seed Seed, b Batch, bytes uint32) {
	block := BlockOf(b.Position)
	switch {
	case b.Position != c.covered:
	case c.saved%pageEntries != 0 || block < c.saved: // a truncation has reopened a closed segment
		c.Reset()
	default:
		c.unsaved, c.covered = Append(c.unsaved, c.saved, seed, b), b.Position+bytes
		if b.CRC == 0 {
			c.Void(block, block+1)
		}
	}
}

// Rewind removes the batches from a position on, and the other ones of its block, since an entry
// cannot be taken apart. It returns false if it had to discard all entries.
func (c *Checksums) Rewind(position uint32) bool {
	block := BlockOf(position)
	if position >= c.covered {
		return true
	}
	if block < c.saved || c.saved%pageEntries != 0 {
		c.Reset()
		return false
	}
	if c.covered = position; c.Unsaved(block) != 0 {
		c.covered = min(position, c.Unsaved(block).First(block))
	}
	c.unsaved = c.unsaved[:min(int(block-c.saved), len(c.unsaved))]
	c.Restore(block, ^uint32(0))
	return true
}

// Void makes the entries of these blocks contradict nothing.
func (c *Checksums) Void(from, end uint32) {
	i := 0
	for i < len(c.void) && c.void[i].end < from {
		i++
	}
	j := i
	for ; j < len(c.void) && c.void[j].from <= end; j++ {
		from, end = min(from, c.void[j].from), max(end, c.void[j].end)
	}
	c.void = slices.Replace(c.void, i, j, blockRange{from, end})
}

// Restore undoes Void.
func (c *Checksums) Restore(from, end uint32) {
	var left []blockRange
	for _, r := range c.void {
		if r.from < from {
			left = append(left, blockRange{r.from, min(r.end, from)})
		}
		if r.end > end {
			left = append(left, blockRange{max(r.from, end), r.end})
		}
	}
	c.void = left
}

// IsVoid reports whether the block's entry contradicts nothing.
func (c *Checksums) IsVoid(block uint32) bool {
	return slices.ContainsFunc(c.void, func(r blockRange) bool { return r.from <= block && block < r.end })
}

// HasVoid reports whether some block is void.
func (c *Checksums) HasVoid() bool { return len(c.void) > 0 }

// maxEncodedEntries limits what a checkpoint holds of a segment whose file cannot be written.
const maxEncodedEntries = 8192

// EncodedBytes estimates the size of the encoding.
func (c *Checksums) EncodedBytes() int {
	return entryBytes * (1 + min(len(c.unsaved), maxEncodedEntries))
}

// AppendTo appends the state for a checkpoint. All numbers but the entries are unsigned varints:
//
//	covered, saved, twice the file ID plus 1 if a file may exist
//	unsaved entries: count, each uint64
//	void ranges: count, each first block and end
func (c *Checksums) AppendTo(p []byte) []byte {
	covered, unsaved := c.covered, c.unsaved
	for i := maxEncodedEntries; i < len(unsaved); i++ {
		if unsaved[i] != 0 {
			covered, unsaved = unsaved[i].First(c.saved+uint32(i)), unsaved[:i]
		}
	}
	file := uint64(c.fileID) << 1
	if c.hadFile {
		file++
	}
	for _, n := range [...]uint64{uint64(covered), uint64(c.saved), file, uint64(len(unsaved))} {
		p = binary.AppendUvarint(p, n)
	}
	p = binary.AppendUvarint(appendEntries(p, unsaved), uint64(len(c.void)))
	for _, r := range c.void {
		p = binary.AppendUvarint(binary.AppendUvarint(p, uint64(r.from)), uint64(r.end))
	}
	return p
}

// Decode reads what AppendTo has written for a segment of this size, and returns the remaining bytes.
// If they are malformed, c covers nothing and no bytes remain.
func (c *Checksums) Decode(p []byte, size uint32) (rest []byte) {
	ok := true
	next := func() uint64 {
		value, n := binary.Uvarint(p)
		ok, p = ok && n > 0, p[max(n, 0):]
		return value
	}
	covered, saved, file, count := next(), next(), next(), next()
	if !ok || covered > uint64(size) || saved > uint64(BlockOf(size))+1 || count > uint64(len(p)/entryBytes) {
		return nil
	}
	*c = Checksums{covered: uint32(covered), saved: uint32(saved), fileID: uint32(file >> 1), hadFile: file&1 != 0}
	c.unsaved, p = parseEntries(nil, p[:count*entryBytes]), p[count*entryBytes:]
	for n := next(); ok && n > 0; n-- {
		c.void = append(c.void, blockRange{uint32(next()), uint32(next())})
	}
	if !ok {
		c.Reset()
		return nil
	}
	return p
}
