package segment

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"

	"barnabas/core/record"
)

// ParseIndex decodes and copies a segment's two index files. It checks that they are well formed,
// but not that they match the segment (see CheckBounds, Entry.Verify and TimeEntry.Verify). The
// caller must then append the batches from Resume on again. The interval is index.interval.bytes.
// Errors: ErrInvalid.
func ParseIndex(base record.Offset, interval int, offsets, times []byte) (Index, error) {
	x := NewIndex(base, interval)
	if len(offsets)%EntryBytes != 0 {
		return x, fmt.Errorf("offset index: %w: %d bytes is not a multiple of the entry size", ErrInvalid, len(offsets))
	}
	if len(times)%TimeEntryBytes != 0 {
		return x, fmt.Errorf("time index: %w: %d bytes is not a multiple of the entry size", ErrInvalid, len(times))
	}
	if err := checkOffsets(base, offsets); err != nil {
		return x, err
	}
	if err := checkTimes(base, times); err != nil {
		return x, err
	}
	x.offsets, x.times = bytes.Clone(offsets), bytes.Clone(times)
	x.offsetSum = crc32.Checksum(offsets, castagnoli)
	x.timeSum = crc32.Checksum(times, castagnoli)
	x.maxTime = x.lastTimeEntry()
	return x, nil
}

// ParseKafkaIndex is ParseIndex for files that Kafka may leave after an unclean shutdown. The
// active segment's indexes are preallocated to their maximum size, with zeros after the last entry.
func ParseKafkaIndex(base record.Offset, interval int, offsets, times []byte) (Index, error) {
	if len(times) != TimeEntryBytes { // a single all-zero entry is valid: timestamp 0 at the base offset
		times = trimZeroEntries(times, TimeEntryBytes)
	}
	return ParseIndex(base, interval, trimZeroEntries(offsets, EntryBytes), times)
}

// trimZeroEntries drops trailing all-zero entries. It leaves a partial last entry in place.
func trimZeroEntries(p []byte, size int) []byte {
	if len(p)%size != 0 {
		return p
	}
	used := len(bytes.TrimRight(p, "\x00"))
	return p[:(used+size-1)/size*size]
}

// checkOffsets validates an offset index. A segment's first batch is never indexed, so offsets and
// positions start above 0.
func checkOffsets(base record.Offset, p []byte) error {
	var offset, position uint32
	for n := range len(p) / EntryBytes {
		e := p[n*EntryBytes:]
		o, at := binary.BigEndian.Uint32(e), binary.BigEndian.Uint32(e[4:])
		switch {
		case o > math.MaxInt32 || at > math.MaxInt32:
			return fmt.Errorf("offset index, entry %d: %w: offset %d or position %d is negative", n, ErrInvalid,
				int64(base)+int64(int32(o)), int32(at))
		case o <= offset:
			return fmt.Errorf("offset index, entry %d: %w: offset %d is not above %d", n, ErrInvalid,
				base+record.Offset(o), base+record.Offset(offset))
		case at <= position:
			return fmt.Errorf("offset index, entry %d: %w: position %d is not above %d", n, ErrInvalid, at, position)
		}
		offset, position = o, at
	}
	return nil
}

func checkTimes(base record.Offset, p []byte) error {
	before := TimeEntry{-1, -1}
	for n := range len(p) / TimeEntryBytes {
		e := p[n*TimeEntryBytes:]
		timestamp, o := int64(binary.BigEndian.Uint64(e)), int32(binary.BigEndian.Uint32(e[8:]))
		switch {
		case timestamp <= before.Timestamp:
			return fmt.Errorf("time index, entry %d: %w: timestamp %d is not above %d", n, ErrInvalid,
				timestamp, before.Timestamp)
		case record.Offset(o) <= before.Last:
			return fmt.Errorf("time index, entry %d: %w: offset %d is not above %d", n, ErrInvalid,
				base+record.Offset(o), base+before.Last)
		}
		before = TimeEntry{timestamp, record.Offset(o)}
	}
	return nil
}
