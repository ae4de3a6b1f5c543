package segment

import (
	"encoding/binary"
	"hash/crc32"
	"math"

	"barnabas/core/assert"
	"barnabas/core/record"
)

// Index is the offset index and the time index of one segment.
//
// Both are sparse. A batch gets an offset index entry if its position is more than the interval
// past the previous indexed batch (or the start of the segment). At the same time, the time index
// gets an entry with the max timestamp so far and the last offset of the batch that has it, unless
// that would repeat its last entry. Sealing the segment adds a final time index entry in the same
// way.
//
// An index is therefore a function of the segment's batches, the interval, and whether it is
// sealed. It depends on broker restarts only if a rebuild has to widen the interval to stay within
// the size limit. Kafka's indexes can differ, because Kafka restarts the interval at each startup
// and adds a time index entry at each shutdown.
//
// Entries are stored in their file format, so they hold no pointers and need no encoding.
type Index struct {
	base      record.Offset
	interval  int64 // in bytes
	offsets   []byte
	times     []byte
	offsetSum uint32
	timeSum   uint32
	maxTime   TimeEntry // max timestamp of the batches appended so far
}

// Entry is an offset index entry, which locates a batch.
type Entry struct {
	Last     record.Offset // the last offset of the batch
	Position uint32        // position of the batch in the segment
}

// TimeEntry is a time index entry. No record up to Last has a greater timestamp.
type TimeEntry struct {
	Timestamp int64         // milliseconds; −1: no record has a timestamp
	Last      record.Offset // the last offset of the first batch with this timestamp
}

const (
	EntryBytes     = 8  // size of an offset index entry
	TimeEntryBytes = 12 // size of a time index entry
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// NewIndex returns the index of an empty segment. The interval is index.interval.bytes.
func NewIndex(base record.Offset, interval int) Index {
	return Index{base: base, interval: int64(interval), maxTime: TimeEntry{-1, base}}
}

// Fits reports whether the offset can be indexed: its distance from the base offset must fit in 31
// bits.
func (x *Index) Fits(offset record.Offset) bool {
	return offset >= x.base && offset-x.base <= math.MaxInt32
}

// Full reports whether either index has reached segment.index.bytes, so that the segment must be
// rolled. The time index reserves room for the entry that Seal adds.
func (x *Index) Full(bytesMax int) bool {
	offsets, times := x.Len()
	return offsets >= bytesMax/EntryBytes || times >= bytesMax/TimeEntryBytes-1
}

// Append indexes a batch, given its last offset, position and max timestamp. Batches must be
// appended in order. Appending a batch again (see Resume) has no effect. The last offset must fit,
// and the position must be below 2 GiB.
func (x *Index) Append(last record.Offset, position uint32, maxTimestamp int64) {
	assert.That(x.Fits(last), "the offset fits in the segment's index")
	assert.That(position <= math.MaxInt32, "the position fits in the segment's index")
	if maxTimestamp > x.maxTime.Timestamp {
		x.maxTime = TimeEntry{maxTimestamp, last}
	}
	before := x.lastEntry()
	if int64(position)-int64(before.Position) <= x.interval {
		return
	}
	assert.That(len(x.offsets) == 0 || last > before.Last, "offsets increase within a segment")
	x.offsets = binary.BigEndian.AppendUint32(x.offsets, uint32(last-x.base))
	x.offsets = binary.BigEndian.AppendUint32(x.offsets, position)
	x.offsetSum = crc32.Update(x.offsetSum, castagnoli, x.offsets[len(x.offsets)-EntryBytes:])
	x.appendTimeEntry()
}

// Seal adds the final time index entry. Kafka takes that entry as the segment's max timestamp, so
// the active segment must be sealed too before Kafka opens the log. To append to a sealed segment,
// first call Truncate with its end offset.
func (x *Index) Seal() { x.appendTimeEntry() }

func (x *Index) appendTimeEntry() {
	if x.maxTime.Timestamp <= x.lastTimeEntry().Timestamp {
		return
	}
	x.times = binary.BigEndian.AppendUint64(x.times, uint64(x.maxTime.Timestamp))
	x.times = binary.BigEndian.AppendUint32(x.times, uint32(x.maxTime.Last-x.base))
	x.timeSum = crc32.Update(x.timeSum, castagnoli, x.times[len(x.times)-TimeEntryBytes:])
}

// Truncate removes the batches at or after end, which must be a batch boundary, and unseals the
// index. The caller must then append the remaining batches again from Resume on, because the max
// timestamp is known only up to there.
func (x *Index) Truncate(end record.Offset) {
	x.offsets = x.offsets[:EntryBytes*x.entriesBelow(end)]
	x.offsetSum = crc32.Checksum(x.offsets, castagnoli)
	times := 0
	if len(x.offsets) > 0 {
		times = x.timeEntriesBelow(x.lastEntry().Last + 1)
	}
	x.times = x.times[:TimeEntryBytes*times]
	x.timeSum = crc32.Checksum(x.times, castagnoli)
	x.maxTime = x.lastTimeEntry()
}

// Resume returns the position of the last indexed batch, or 0. After Truncate or ParseIndex, the
// batches from there to the end of the segment must be appended again.
func (x *Index) Resume() uint32 { return x.lastEntry().Position }

// MaxTimestamp returns the segment's max timestamp and the last offset of the first batch that has
// it, or −1 and the base offset if no record has a timestamp.
func (x *Index) MaxTimestamp() TimeEntry { return x.maxTime }

// Len returns the number of entries in each index.
func (x *Index) Len() (offsets, times int) {
	return len(x.offsets) / EntryBytes, len(x.times) / TimeEntryBytes
}

// Sums returns the CRC-32C of the offset index file and of the time index file.
func (x *Index) Sums() (offsets, times uint32) { return x.offsetSum, x.timeSum }
