package storage

import (
	"encoding/binary"
	"slices"

	"barnabas/core/record"
	"barnabas/core/storage/internal/journal"
)

// The state in a checkpoint (rule J9) describes all logs of the directory, so that replay opens no
// segment file. Replay begins at a location in the journal, and the directory-wide fields are as of
// that location. Each log is as of its own moment, at or after that location, and includes the
// entries up to that moment (see checkpoint_snapshot.go). Integers are big-endian. Strings and
// lists are preceded by their length.
//
//	version uint16 = 4; 3 if the directory never had transactions; 2 if it was never compacted either
//	last log number uint64, broker epoch int64, durability uint8
//	quorum state: length uint32, bytes
//	logs: count uint32, each:
//	  number uint64, moment: commit sequence uint64, entries of the next commit uint32
//	  topic ID 16 bytes, partition int32, name (length uint16)
//	  flags uint8: 1 the directory is durable, 2 some segment may have offset gaps,
//	    4 a clean shutdown has begun to rename the files, so each may have either name,
//	    8 some records are only in the object store (only with journal format 5)
//	  with flag 8: log start int64
//	  local start int64, end int64
//	  synced end int64: the files are durable below it, up to the position of the first tail batch
//	  since version 3: clean end int64, offset map end int64, generation uint32 (see logCompaction)
//	  last block: length uint16, the bytes before the synced end in its block of 4096
//	  leader epochs: count uint32, each epoch int32, start int64;
//	    an entry below the log start gives the epoch of the record before the start,
//	    and entries below -1 give the fields of logProgress (see progressBase)
//	    and the placement checksums (see logChecksummer.entries)
//	  corrupt ranges: count uint32, each base int64, end int64
//	  producers as of the first tail batch: count uint32, each:
//	    ID int64, epoch int16, window: count uint8, each:
//	      first sequence int32, last sequence int32, base int64, end int64, timestamp int64
//	    since version 4: coordinator epoch int32 and timestamp int64 of its last marker
//	  since version 4, transactions as of the first tail batch: end of the last commit marker int64,
//	    open: count uint32, each producer int64, first offset int64
//	    aborted: count uint32, each producer int64, first offset int64, marker int64,
//	      last stable offset int64
//	  segments: count uint32, each:
//	    base int64, end int64, bytes uint32
//	    flags uint8: 1 sealed, 2 its file exists durably, 4 it may have offset gaps,
//	      8 its file names include the generation
//	    timestamp of the first batch int64, synced max timestamp int64, its offset int64,
//	    max timestamp int64, its offset int64
//	      (if the records have no timestamps, the first and max are -1 minus the write time)
//	    index files: offset entries uint32, time entries uint32, offset CRC uint32, time CRC uint32
//	    since version 3: generation uint32, max timestamp of the segments that it replaced int64
//	  tail (the batches from the synced end on, and earlier ones that a truncation may still reach):
//	  count uint32, each:
//	    base int64, end int64, max timestamp int64, producer ID int64,
//	    journal segment uint32, journal position uint32, file position uint32, bytes uint32,
//	    leader epoch int32, sequence int32, producer epoch int16, attributes int16,
//	    flags uint8: 1 lost
//	    (a batch that is only in its file has journal segment 0, and in place of the journal
//	    position its CRC; releases up to 0.9 have 0 there if the batch is known to be durable)
//	trash: count uint32, each:
//	  log uint64, from (length uint16), to (length uint16),
//	  flags uint8: 1 a directory, 2 renamed, 4 replaced by compaction
//	logs that were deleted before the snapshot reached them: count uint32, each number uint64
//	moment of the two lists above: sequence uint64, entries uint32
//
// In version 1 everything is as of the location where replay begins: there are no moments and no
// deleted logs.
//
// A large state has version 5 (see checkpoint_increment.go). It is a sequence of sections, each of
// which is the uint16 5 followed by a state of version 2, 3 or 4. The first section has all logs. A
// later one replaces the logs that it has, removes those that it lists as deleted, and replaces the
// directory-wide fields and the trash. In a section, the producers of a log are packed:
//
//	uint8: 0 they replace the log's producers and transactions, 1 they update them
//	length uint64, entries: ID int64, length uint8, varints (see Producer.pack), or none if removed
//	since version 4: two offsets int64, and the transactions as above. Earlier aborted transactions
//	  are kept if their markers are at or after the first offset and before the second.
const (
	stateVersionIncremental  = 5
	stateVersionTransactions = 4
	stateVersionCompaction   = 3
	stateVersionBase         = 2
)

const (
	logDirDurable         = 1
	logHasGaps            = 2
	logEitherName         = 4
	logHasRemote          = 8
	segmentSealed         = 1
	segmentFileExists     = 2
	segmentHasGaps        = 4
	segmentGenerationName = 8
	batchLost             = 1
	trashIsDir            = 1
	trashRenamed          = 2
	trashReplaced         = 4
)

// encodeHeader appends the directory-wide fields. The log count comes last, so that it can be
// filled in later.
func (d *Directory) encodeHeader(p []byte, e stateEncoding) []byte {
	be := binary.BigEndian
	if e.packed {
		p = be.AppendUint16(p, stateVersionIncremental)
	}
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

// logEncoder encodes a log's state for a checkpoint. It changes nothing.
type logEncoder struct{ log *Log }

func (l *Log) encoder() logEncoder { return logEncoder{l} }

// encodeOffsets appends the state of the log as of now, up to the length of its last block.
func (en logEncoder) encodeOffsets(p []byte, now journal.Moment) []byte {
	l, be := en.log, binary.BigEndian
	p = appendMoment(be.AppendUint64(p, uint64(l.Number)), now)
	p = append(p, l.TopicID[:]...)
	p = be.AppendUint32(p, uint32(l.Partition))
	p = appendString(p, l.Name)
	p = append(p, flagIf(l.dir.durable, logDirDurable)|flagIf(l.segments.mayHaveGaps(), logHasGaps)|
		flagIf(l.compaction.mayHaveKafkaNames, logEitherName)|flagIf(l.HasRemote(), logHasRemote))
	if l.HasRemote() {
		p = be.AppendUint64(p, uint64(l.Start()))
	}
	p = be.AppendUint64(p, uint64(l.LocalStart()))
	p = be.AppendUint64(p, uint64(l.End()))
	p = be.AppendUint64(p, uint64(l.offsets.SyncedEnd()))
	if l.directory.compactor.formatInUse {
		p = be.AppendUint64(p, uint64(l.compaction.cleanEnd))
		p = be.AppendUint64(p, uint64(l.compaction.offsetMapEnd))
		p = be.AppendUint32(p, l.compaction.generation)
	}
	return be.AppendUint16(p, uint16(len(l.lastBlock.Synced())))
}

func appendEpochs(p []byte, history *Epochs, logStart record.Offset, progress ...EpochStart) []byte {
	be := binary.BigEndian
	entries := history.All()
	if before := history.Before(); before >= 0 { // stored as an entry at the offset before the log start
		entries = slices.Concat([]EpochStart{{Epoch: before, Start: logStart - 1}}, entries)
	}
	entries = slices.Concat(progress, entries)
	p = be.AppendUint32(p, uint32(len(entries)))
	for _, e := range entries {
		p = be.AppendUint32(p, uint32(e.Epoch))
		p = be.AppendUint64(p, uint64(e.Start))
	}
	return p
}

// encodeRanges appends the log's leader epochs and corrupt ranges.
func (en logEncoder) encodeRanges(p []byte) []byte {
	l, be := en.log, binary.BigEndian
	progress := l.progress.appendEntries(l.checksummer().entries())
	p = be.AppendUint32(appendEpochs(p, l.Epochs(), l.Start(), progress...), uint32(len(l.corrupt)))
	for _, x := range l.corrupt {
		p = be.AppendUint64(p, uint64(x.Base))
		p = be.AppendUint64(p, uint64(x.End))
	}
	return p
}

// encodeSegments appends the log's segments and the count of its tail.
func (en logEncoder) encodeSegments(p []byte, batches int) []byte {
	l, be := en.log, binary.BigEndian
	p = be.AppendUint32(p, uint32(len(l.segments)))
	for _, s := range l.segments {
		p = s.encode(p, s.fileExists && s.base < l.offsets.SyncedEnd())
		if l.directory.compactor.formatInUse {
			p = be.AppendUint64(be.AppendUint32(p, s.generation), uint64(s.replacedTimestamp))
		}
	}
	return be.AppendUint32(p, uint32(batches))
}

// encode appends the segment. created means that its file exists durably, because part of it is
// synced.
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

// batchInfoBytes is the encoded size of a batchInfo.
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

// stateVersion returns the version of the next checkpoint. A directory that never used compaction
// or transactions stays readable by older releases.
func (d *Directory) stateVersion() uint16 {
	switch {
	case d.txnFormat.inUse:
		return stateVersionTransactions
	case d.compactor.formatInUse:
		return stateVersionCompaction
	}
	return stateVersionBase
}
