package segment

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"sort"

	"barnabas/core/record"
)

// WrapOffsetIndex returns a lookup-only Index over the bytes of an offset index, without copying
// them.
func WrapOffsetIndex(base record.Offset, offsets []byte) Index {
	return Index{base: base, offsets: offsets, offsetSum: crc32.Checksum(offsets, castagnoli)}
}

// Lookup returns the last entry whose offset is at most the given one, or the start of the segment
// if there is none. A reader scans forward from the entry's position.
func (x *Index) Lookup(offset record.Offset) (position uint32, last record.Offset, ok bool) {
	offsets, _ := x.Len()
	n := sort.Search(offsets, func(i int) bool { return x.Entry(i).Last > offset })
	if n == 0 {
		return 0, x.base, false
	}
	e := x.Entry(n - 1)
	return e.Position, e.Last, true
}

// LookupPosition returns the greatest indexed batch position that is at most the given one, or 0.
func (x *Index) LookupPosition(position uint32) uint32 {
	offsets, _ := x.Len()
	n := sort.Search(offsets, func(i int) bool { return x.Entry(i).Position > position })
	if n == 0 {
		return 0
	}
	return x.Entry(n - 1).Position
}

// LookupTimestamp returns the offset of the last time index entry at or before the timestamp, or
// the base offset if there is none. No batch that ends before that offset reaches the timestamp, so
// a search starts at Lookup of the offset.
func (x *Index) LookupTimestamp(timestamp int64) (last record.Offset, ok bool) {
	_, times := x.Len()
	n := sort.Search(times, func(i int) bool { return x.TimeEntry(i).Timestamp > timestamp })
	if n == 0 {
		return x.base, false
	}
	return x.TimeEntry(n - 1).Last, true
}

// Entry returns entry n of the offset index.
func (x *Index) Entry(n int) Entry {
	e := x.offsets[n*EntryBytes:]
	return Entry{x.base + record.Offset(binary.BigEndian.Uint32(e)), binary.BigEndian.Uint32(e[4:])}
}

// TimeEntry returns entry n of the time index.
func (x *Index) TimeEntry(n int) TimeEntry {
	e := x.times[n*TimeEntryBytes:]
	return TimeEntry{int64(binary.BigEndian.Uint64(e)), x.base + record.Offset(binary.BigEndian.Uint32(e[8:]))}
}

// OffsetBytes returns a copy of the .index file contents, starting at entry from.
func (x *Index) OffsetBytes(from int) []byte { return bytes.Clone(x.offsets[from*EntryBytes:]) }

// TimeBytes returns a copy of the .timeindex file contents, starting at entry from.
func (x *Index) TimeBytes(from int) []byte { return bytes.Clone(x.times[from*TimeEntryBytes:]) }

// lastEntry returns the last offset index entry, or the base offset at position 0.
func (x *Index) lastEntry() Entry {
	if len(x.offsets) == 0 {
		return Entry{x.base, 0}
	}
	return x.Entry(len(x.offsets)/EntryBytes - 1)
}

// lastTimeEntry returns the last time index entry, or timestamp −1 at the base offset.
func (x *Index) lastTimeEntry() TimeEntry {
	if len(x.times) == 0 {
		return TimeEntry{-1, x.base}
	}
	return x.TimeEntry(len(x.times)/TimeEntryBytes - 1)
}

// entriesBelow counts the entries of the offset index for offsets below the end.
func (x *Index) entriesBelow(end record.Offset) int {
	offsets, _ := x.Len()
	return sort.Search(offsets, func(i int) bool { return x.Entry(i).Last >= end })
}

// timeEntriesBelow counts the entries of the time index for offsets below the end.
func (x *Index) timeEntriesBelow(end record.Offset) int {
	_, times := x.Len()
	return sort.Search(times, func(i int) bool { return x.TimeEntry(i).Last >= end })
}
