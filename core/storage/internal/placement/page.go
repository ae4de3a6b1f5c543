package placement

import (
	"encoding/binary"
	"slices"

	"barnabas/core/record"
)

// A .checksums file is a sequence of pages, each of which is written once. Integers are big-endian.
//
//	format version uint32 = 1
//	63 entries, each uint64; the last page of a closed segment may have fewer
//	CRC-32C uint32 of the seed uint64, the file ID uint32, the page's number uint32, and the above
const (
	pageVersion = 1
	pageEntries = 63
	entryBytes  = 8
	pageBytes   = 4 + pageEntries*entryBytes + 4
)

// Extent is a range of a file's entries that begins with a page.
type Extent struct {
	Seed      Seed
	FileID    uint32
	From, End uint32 // block numbers
}

// Position returns where the extent begins in the file.
func (x Extent) Position() int64 { return int64(x.From / pageEntries * pageBytes) }

// Bytes returns the size of the extent in the file.
func (x Extent) Bytes() int {
	n := int(x.End - x.From)
	return n*entryBytes + (n+pageEntries-1)/pageEntries*(pageBytes-pageEntries*entryBytes)
}

func (x Extent) checksum(firstBlock uint32, page []byte) uint32 {
	be := binary.BigEndian
	identity := be.AppendUint32(be.AppendUint32(be.AppendUint64(nil, uint64(x.Seed)), x.FileID), firstBlock/pageEntries)
	return record.ChecksumOf(identity, page)
}

// Parse returns the entries in the extent's bytes. ok is false unless they are complete, intact and its own.
func (x Extent) Parse(p []byte) (entries []Entry, ok bool) {
	if len(p) != x.Bytes() {
		return nil, false
	}
	be := binary.BigEndian
	entries = make([]Entry, 0, x.End-x.From)
	for page := range slices.Chunk(p, pageBytes) {
		body := page[:len(page)-4]
		if be.Uint32(body) != pageVersion || be.Uint32(page[len(body):]) != x.checksum(x.From+uint32(len(entries)), body) {
			return nil, false
		}
		entries = parseEntries(entries, body[4:])
	}
	return entries, true
}

// ExtentOf returns the saved entries around a block: a multiple of this many pages, or the file's last ones.
func (c *Checksums) ExtentOf(seed Seed, block, pages uint32) Extent {
	from := block - block%(pages*pageEntries)
	return Extent{seed, c.fileID, from, min(from+pages*pageEntries, c.saved)}
}

// Savable returns how many more entries the file can take, if no batch below a position will change.
// isFinal means that the segment ends there for good.
func (c *Checksums) Savable(position uint32, isFinal bool) uint32 {
	if isFinal && position == c.covered {
		return uint32(len(c.unsaved))
	}
	complete := max(BlockOf(min(position, c.covered)), c.saved) - c.saved
	return min(complete, uint32(len(c.unsaved))) / pageEntries * pageEntries
}

// BeginSave returns the extent and the bytes of the next n entries, with n from Savable. The first
// save begins a file with the given ID, which must differ from those of the segment's earlier files.
func (c *Checksums) BeginSave(seed Seed, n, newFileID uint32) (Extent, []byte) {
	if c.saved == 0 {
		c.fileID, c.hadFile = max(newFileID, 1), true
	}
	x, be := Extent{seed, c.fileID, c.saved, c.saved + n}, binary.BigEndian
	p, block := make([]byte, 0, x.Bytes()), x.From
	for entries := range slices.Chunk(c.unsaved[:n], pageEntries) {
		start := len(p)
		p = appendEntries(be.AppendUint32(p, pageVersion), entries)
		p, block = be.AppendUint32(p, x.checksum(block, p[start:])), block+pageEntries
	}
	return x, p
}

// EndSave releases the entries of an extent that is durable, unless they were discarded meanwhile.
// Requires: the segment was not truncated since BeginSave.
func (c *Checksums) EndSave(x Extent) {
	if c.fileID == x.FileID && c.saved == x.From {
		c.saved, c.unsaved = x.End, slices.Clone(c.unsaved[x.End-x.From:])
	}
}

func appendEntries(p []byte, entries []Entry) []byte {
	for _, e := range entries {
		p = binary.BigEndian.AppendUint64(p, uint64(e))
	}
	return p
}

func parseEntries(entries []Entry, p []byte) []Entry {
	for ; len(p) > 0; p = p[entryBytes:] {
		entries = append(entries, Entry(binary.BigEndian.Uint64(p)))
	}
	return entries
}
