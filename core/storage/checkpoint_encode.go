package storage

import (
	"encoding/binary"
	"slices"

	"barnabas/core/storage/journal"
)

// The state in a checkpoint (rule J9): all there is to know of the directory's logs, so that redo opens no partition file.
// Redo begins at a place of the journal; what is above the logs is as of that place, and each log as of a moment of its own, there
// or later, which it names: the entries up to that moment are in it (see checkpoint_snapshot.go). Integers are big-endian; a string
// or a list has its length before it.
//
//	version uint16 = 4, or 3 if there were never transactions here, or 2 if nothing was ever compacted either
//	last log number uint64, broker epoch int64, durability uint8
//	quorum state: bytes uint32, then as many
//	logs: count uint32, each:
//	  number uint64, as of: commits up to the sequence uint64, and entries of the next uint32
//	  topic id 16 bytes, partition int32, name (length uint16)
//	  flags uint8: 1 the folder is durable, 2 offsets may be missing between batches of some segment, 4 a clean stop has begun to
//	    give segments the names that Kafka expects, so that each may have either
//	  start int64, end int64, saved int64: files are durable below it, up to the place of the first row in its segment
//	  from version 3 on: clean int64, basis int64, last generation uint32 (see compacted)
//	  safe: bytes uint16: what the file of the segment with the saved end has after its last whole block of 4096
//	  epochs: count uint32, each epoch int32, start int64; one below the log's start is that of the record before it
//	  doubts: count uint32, each base int64, end int64
//	  producers as of the first row: count uint32, each
//	    id int64, epoch int16, window: count uint8, each first int32, last int32, base int64, end int64, timestamp int64
//	    from version 4 on: epoch of the coordinator that ended its last transaction int32, timestamp of that marker int64
//	  from version 4 on, transactions as of the first row: end of the newest marker that committed one int64,
//	    open ones: count uint32, each producer int64, first offset int64
//	    aborted ones: count uint32, each producer int64, first offset int64, marker int64, last stable offset int64
//	  segments: count uint32, each
//	    base int64, end int64, bytes uint32, flags uint8: 1 sealed, 2 its file is there, durably,
//	      4 offsets may be missing between its batches, 8 its files have a name of their own
//	    timestamp of the first batch int64, saved max timestamp int64, saved max offset int64,
//	    max timestamp int64, max offset int64
//	    (a negative first or max timestamp is −1 less the time of writing: no record has a timestamp)
//	    index files: offset entries uint32, time entries uint32, offset sum uint32, time sum uint32
//	    from version 3 on: generation uint32, greatest timestamp of what it replaced int64
//	  rows, the batches from saved on, and those before that a truncation may still reach: count uint32, each
//	    base int64, end int64, max timestamp int64, producer id int64, journal segment uint32, position uint32,
//	    position in the file uint32, bytes uint32, epoch int32, sequence int32, producer epoch int16, attributes int16,
//	    flags uint8: 1 a gap
//	    a batch that is in its file alone has journal segment 0; if that is not known to be durable, the position is its checksum
//	wastes: count uint32, each
//	  log uint64, from (length uint16), to (length uint16), flags uint8: 1 a folder, 2 renamed,
//	    4 a file that compaction replaced
//	logs that were there at the place and dropped before they were written here: count uint32, each number uint64
//	as of: sequence uint64, entries uint32, of what is behind the logs
//
// Version 1 has all as of the place where redo begins: no moments, and no dropped logs.
const (
	stateVersionTransactions = 4
	stateVersionCompaction   = 3
	stateVersionBase         = 2
)

const (
	logDirDurable         = 1
	logHasGaps            = 2
	logEitherName         = 4
	segmentSealed         = 1
	segmentFileExists     = 2
	segmentHasGaps        = 4
	segmentGenerationName = 8
	batchLost             = 1
	trashIsDir            = 1
	trashRenamed          = 2
	trashReplaced         = 4
)

// encodeHeader begins a state: what is above the logs. Their number comes last, so that it can be put in later.
func (d *Directory) encodeHeader(p []byte) []byte {
	be := binary.BigEndian
	p = be.AppendUint16(p, d.stateVersion())
	p = be.AppendUint64(p, uint64(d.lastLogNumber))
	p = be.AppendUint64(p, uint64(d.node.brokerEpoch))
	p = append(p, byte(d.checkpointDurability()))
	p = appendBytes32(p, d.node.quorumState)
	return be.AppendUint32(p, 0)
}

func (w *trashItem) encode(p []byte) []byte {
	p = binary.BigEndian.AppendUint64(p, uint64(w.log))
	p = appendString(p, w.from)
	p = appendString(p, w.to)
	return append(p, flagIf(w.isDir, trashIsDir)|flagIf(w.renamed, trashRenamed)|flagIf(w.replaced, trashReplaced))
}

func appendMoment(p []byte, m journal.Moment) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(p, m.Sequence), m.Entries)
}

func flagIf(on bool, bit byte) byte {
	if on {
		return bit
	}
	return 0
}

func appendBytes32(p, b []byte) []byte {
	return append(binary.BigEndian.AppendUint32(p, uint32(len(b))), b...)
}

func appendString(p []byte, s string) []byte {
	return append(binary.BigEndian.AppendUint16(p, uint16(len(s))), s...)
}

// encode writes the log as of a moment, which is now, but for its rows, of which it writes the number.
func (l *Log) encode(p []byte, now journal.Moment, batches int) []byte {
	be := binary.BigEndian
	p = appendMoment(be.AppendUint64(p, uint64(l.Number)), now)
	p = append(p, l.TopicID[:]...)
	p = be.AppendUint32(p, uint32(l.Partition))
	p = appendString(p, l.Name)
	p = append(p, flagIf(l.dir.durable, logDirDurable)|flagIf(l.segments.mayHaveGaps(), logHasGaps)|
		flagIf(l.compaction.mayHaveKafkaNames, logEitherName))
	p = be.AppendUint64(p, uint64(l.start))
	p = be.AppendUint64(p, uint64(l.end))
	p = be.AppendUint64(p, uint64(l.writeback.syncedEnd))
	if l.directory.compactor.formatInUse {
		p = be.AppendUint64(p, uint64(l.compaction.cleanEnd))
		p = be.AppendUint64(p, uint64(l.compaction.offsetMapEnd))
		p = be.AppendUint32(p, l.compaction.generation)
	}
	p = be.AppendUint16(p, uint16(len(l.lastBlock.synced)))
	p = append(p, l.lastBlock.synced...)
	entries := l.epochs.All()
	if before := l.epochs.Before(); before >= 0 { // it stands at the offset before the start
		entries = slices.Concat([]EpochStart{{Epoch: before, Start: l.start - 1}}, entries)
	}
	p = be.AppendUint32(p, uint32(len(entries)))
	for _, e := range entries {
		p = be.AppendUint32(p, uint32(e.Epoch))
		p = be.AppendUint64(p, uint64(e.Start))
	}
	p = be.AppendUint32(p, uint32(len(l.corrupt)))
	for _, x := range l.corrupt {
		p = be.AppendUint64(p, uint64(x.base))
		p = be.AppendUint64(p, uint64(x.end))
	}
	p = l.anchor.producers.Encode(p, l.directory.txnFormat.inUse)
	p = be.AppendUint32(p, uint32(len(l.segments)))
	for _, s := range l.segments {
		p = s.encode(p, s.fileExists && s.base < l.writeback.syncedEnd)
		if l.directory.compactor.formatInUse {
			p = be.AppendUint64(be.AppendUint32(p, s.generation), uint64(s.replacedTimestamp))
		}
	}
	return be.AppendUint32(p, uint32(batches))
}

// encode writes a segment. made says that it has a file, durably: something in it is saved.
func (s *logSegment) encode(p []byte, created bool) []byte {
	be := binary.BigEndian
	p = be.AppendUint64(p, uint64(s.base))
	p = be.AppendUint64(p, uint64(s.end))
	p = be.AppendUint32(p, s.size)
	p = append(p, flagIf(s.sealed, segmentSealed)|flagIf(created, segmentFileExists)|
		flagIf(s.mayHaveGaps, segmentHasGaps)|flagIf(s.hasGenerationName, segmentGenerationName))
	for _, v := range []int64{
		encodeTimestamp(s.firstTimestamp, s.writeTimes.first), s.syncedMaxTimestamp, int64(s.syncedMaxTimestampOffset),
		encodeTimestamp(s.maxTimestamp, s.writeTimes.last), int64(s.maxTimestampOffset),
	} {
		p = be.AppendUint64(p, uint64(v))
	}
	p = be.AppendUint32(p, s.indexSums.offsetEntries)
	p = be.AppendUint32(p, s.indexSums.timeEntries)
	p = be.AppendUint32(p, s.indexSums.offsetSum)
	return be.AppendUint32(p, s.indexSums.timeSum)
}

// batchInfoBytes is the size of a row.
const batchInfoBytes = 61

func encodeBatchInfos(p []byte, batches []batchInfo) []byte {
	be := binary.BigEndian
	for i := range batches {
		b := &batches[i]
		for _, v := range []int64{int64(b.base), int64(b.end), b.maxTimestamp, b.producerID} {
			p = be.AppendUint64(p, uint64(v))
		}
		at := b.location
		if b.bypassesJournal() {
			at = journal.Location{Position: b.crc}
		}
		p = be.AppendUint32(p, at.Segment)
		for _, v := range []uint32{at.Position, b.position, b.bytes, uint32(b.epoch), uint32(b.sequence)} {
			p = be.AppendUint32(p, v)
		}
		p = be.AppendUint16(p, uint16(b.producerEpoch))
		p = be.AppendUint16(p, uint16(b.attributes))
		p = append(p, flagIf(b.lost, batchLost))
	}
	return p
}

// stateVersion is that of the next checkpoint: what was never compacted, or never had transactions, stays as older versions read it.
func (d *Directory) stateVersion() uint16 {
	switch {
	case d.txnFormat.inUse:
		return stateVersionTransactions
	case d.compactor.formatInUse:
		return stateVersionCompaction
	}
	return stateVersionBase
}
