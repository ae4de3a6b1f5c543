package storage

import (
	"hash/crc32"

	"barnabas/core/record"
	"barnabas/core/storage/internal/segment"
)

// Whole indexes would take 5 MB of memory per GB of small batches. So the entries that are in the
// index files, as a prefix (rule J19) or as the index of a sealed segment, stay in memory only as a
// sample. A lookup needs no I/O, and its scan starts at most half a read earlier.

// segmentIndex is a segment's index in memory: a sample of the first entries, which includes the last
// of them, and all later entries. Appends therefore add the same entries as to the whole index.
//
// The methods of the embedded index see only the entries in memory. Full, indexSumsOf and bytesFrom
// describe the whole index.
type segmentIndex struct {
	segment.Index
	interval                     int       // of the embedded index
	sampled                      indexSums // the first entries of the whole index; zero if none is omitted
	omittedOffsets, omittedTimes uint32
}

func (x *segmentIndex) isSampled() bool { return x.sampled != indexSums{} }

// Full is segment.Index.Full for the whole index.
func (x *segmentIndex) Full(bytesMax int) bool {
	offsets, times := x.Len()
	return offsets+int(x.omittedOffsets) >= bytesMax/segment.EntryBytes ||
		times+int(x.omittedTimes) >= bytesMax/segment.TimeEntryBytes-1
}

// inMemory returns how many of the first entries are in memory. They must include the sampled ones.
func (x *segmentIndex) inMemory(first indexSums) (offsets, times int) {
	return int(first.offsetEntries - x.omittedOffsets), int(first.timeEntries - x.omittedTimes)
}

// bytesFrom returns the contents of the index files after the first entries, which must include the
// sampled ones.
func (x *segmentIndex) bytesFrom(first indexSums) (offsets, times []byte) {
	offsetEntries, timeEntries := x.inMemory(first)
	return x.OffsetBytes(offsetEntries), x.TimeBytes(timeEntries)
}

// indexSumsOf returns the entry counts and checksums of the whole index.
func indexSumsOf(x *segmentIndex) indexSums { return x.sampled.extend(x.bytesFrom(x.sampled)) }

// extend returns the counts and checksums after further entries.
func (x indexSums) extend(offsets, times []byte) indexSums {
	table := crc32.MakeTable(crc32.Castagnoli)
	return indexSums{
		x.offsetEntries + uint32(len(offsets)/segment.EntryBytes), x.timeEntries + uint32(len(times)/segment.TimeEntryBytes),
		crc32.Update(x.offsetSum, table, offsets), crc32.Update(x.timeSum, table, times),
	}
}

// truncate is segment.Index.Truncate. It returns false if that removed sampled entries, which
// leaves the index unusable.
func (x *segmentIndex) truncate(end record.Offset) bool {
	x.Truncate(end)
	offsets, times := x.Len()
	sampledOffsets, sampledTimes := x.inMemory(x.sampled)
	return offsets >= sampledOffsets && times >= sampledTimes
}

// sampleSpacing returns the most bytes between two entries of a sample that has omitted others
// between them.
func (ix logIndexer) sampleSpacing() uint32 { return uint32(ix.log.directory.knobs.readBytes / 2) }

// sample reduces the saved entries of the segment's loaded index to a sample. A small index stays
// whole. A corrupt segment also keeps all entries, because they lead reads past the corruption.
func (ix logIndexer) sample(s *logSegment, saved indexSums) {
	l, spacing := ix.log, ix.sampleSpacing()
	isSmall := s.size <= min(spacing, uint32(l.directory.knobs.indexPrefixBytes))
	if !isSmall && !l.corrupt.Overlaps(s.base, s.end) {
		s.index.sample(s.base, saved, spacing)
	}
}

// dropCorruptSamples drops the sampled indexes of corrupt segments, so that the next use loads all
// of their entries.
func (ix logIndexer) dropCorruptSamples() {
	for _, s := range ix.log.segments {
		if s.index != nil && s.index.isSampled() && ix.log.corrupt.Overlaps(s.base, s.end) {
			s.index = nil
		}
	}
}

// sample extends the sample over the first entries, which must include the sampled ones.
func (x *segmentIndex) sample(base record.Offset, first indexSums, spacing uint32) {
	offsetsFrom, timesFrom := x.inMemory(x.sampled)
	offsetsTo, timesTo := x.inMemory(first)
	offsetEntries, timeEntries := x.Len()
	offsets := sampleEntries(x.OffsetBytes(0), segment.EntryBytes, offsetsFrom, offsetsTo, spacing,
		func(i int) uint32 { return x.Entry(i).Position })
	next, position := 0, uint32(0)
	times := sampleEntries(x.TimeBytes(0), segment.TimeEntryBytes, timesFrom, timesTo, spacing, func(i int) uint32 {
		for last := x.TimeEntry(i).Last; next < offsetEntries && x.Entry(next).Last <= last; next++ {
			position = x.Entry(next).Position
		}
		return position // where a search from this time entry starts
	})
	omittedOffsets := offsetEntries - len(offsets)/segment.EntryBytes
	omittedTimes := timeEntries - len(times)/segment.TimeEntryBytes
	if omittedOffsets+omittedTimes == 0 {
		return
	}
	// Parsing copies the entries, which releases the memory of the omitted ones.
	sample, err := segment.ParseIndex(base, x.interval, offsets, times)
	if err != nil {
		return // a load would reject these entries too, so only memory has them
	}
	newest := x.MaxTimestamp()
	sample.Append(newest.Last, sample.Resume(), newest.Timestamp) // restores the max timestamp, and adds no entry
	x.Index, x.sampled = sample, first
	x.omittedOffsets += uint32(omittedOffsets)
	x.omittedTimes += uint32(omittedTimes)
}

// sampleEntries removes from p, in place, each entry in [from, to-1) whose remaining neighbors are at
// most spacing bytes apart in the segment. It asks for the positions of entries in ascending order.
func sampleEntries(p []byte, entryBytes, from, to int, spacing uint32, position func(i int) uint32) []byte {
	kept, previous := p[:from*entryBytes], uint32(0)
	if from > 0 {
		previous = position(from - 1)
	}
	i := from
	for ; i < to-1; i++ {
		if at, next := position(i), position(i+1); next-previous > spacing {
			kept, previous = append(kept, p[i*entryBytes:(i+1)*entryBytes]...), at
		}
	}
	return append(kept, p[i*entryBytes:]...)
}
