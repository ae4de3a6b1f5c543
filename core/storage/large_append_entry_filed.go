package storage

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"barnabas/core/record"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/storage/internal/lastblock"
)

// A Filed entry records that the segment files durably hold some batches and everything before
// them. Recovery trusts the entry and opens no file. Its payload is the partly filled last block of
// the file: the next write rewrites that block, and if it tears, the payload is the only other
// copy.
//
// The body holds the segment's base offset (int64) and the payload's CRC (uint32), which make up
// largeAppendHeaderBytes, followed by the batches in the format of a checkpoint's tail.
const largeAppendHeaderBytes = 12

// largeAppendEntry is the decoded body of a Filed or Written entry.
type largeAppendEntry struct {
	segmentBase record.Offset
	payloadCRC  uint32
	batches     []batchInfo
}

// encodeLargeAppendEntry returns the entry for consecutive batches of one segment.
func encodeLargeAppendEntry(
	body []byte, s *logSegment, startsSegment bool, batches []batchInfo, partialBlock []byte,
) journal.Entry {
	e := journal.Entry{Kind: journal.Filed, Base: int64(batches[0].base), End: int64(batches[len(batches)-1].end)}
	if startsSegment {
		e.Flags = journal.FlagStartsSegment
	}
	body = binary.BigEndian.AppendUint64(body, uint64(s.base))
	body = binary.BigEndian.AppendUint32(body, record.Checksum(partialBlock))
	e.Body = encodeBatchInfos(body, batches)
	return e
}

// decodeLargeAppendEntry decodes what encodeLargeAppendEntry has written.
func decodeLargeAppendEntry(e *journal.Entry) (*largeAppendEntry, error) {
	r := &stateReader{}
	r.in.Reset(e.Body, len(e.Body))
	f := &largeAppendEntry{segmentBase: readOffset(r), payloadCRC: uint32(r.Int32())}
	if batches := len(e.Body) - largeAppendHeaderBytes; batches <= 0 || batches%batchInfoBytes != 0 {
		return nil, fmt.Errorf("%w: a large append entry has %d bytes", errInconsistentJournal, len(e.Body))
	}
	for r.in.Remaining() > 0 {
		f.batches = append(f.batches, decodeBatchInfo(r))
	}
	return f, r.in.Done()
}

// replayFiled replays a Filed entry. A corrupt payload is ignored, because the file has the same
// bytes.
func (rp logReplayer) replayFiled(e *journal.Entry, payload []byte) error {
	f, err := rp.replayBatches(e)
	if err != nil {
		return err
	}
	if record.Checksum(payload) != f.payloadCRC {
		payload = nil
	}
	rp.log.syncer.trustFilesUpTo(rp.log.End(), payload)
	return nil
}

// replayBatches adds the batches of a Filed or Written entry to the log. Either entry implies that
// the names of the files are durable.
func (rp logReplayer) replayBatches(e *journal.Entry) (*largeAppendEntry, error) {
	l := rp.log
	f, err := decodeLargeAppendEntry(e)
	if err != nil {
		return nil, err
	}
	if e.Flags&journal.FlagStartsSegment != 0 || len(l.segments) == 0 {
		l.roll(record.Offset(e.Base))
	}
	s := l.segments[len(l.segments)-1]
	for _, b := range f.batches {
		if b.base != l.End() || s.base != f.segmentBase || b.position != s.size {
			return nil, fmt.Errorf("%w: log %d (%s) ends at offset %d, position %d of segment %d, but its files end at offset %d, position %d of segment %d",
				errInconsistentJournal, l.Number, l.Name, l.End(), s.size, s.base, b.base, b.position, f.segmentBase)
		}
		l.addJournaled(b)
	}
	if l.End() != record.Offset(e.End) {
		return nil, fmt.Errorf("%w: log %d (%s) ends at %d after an entry up to %d", errInconsistentJournal,
			l.Number, l.Name, l.End(), e.End)
	}
	l.dir.durable, l.syncer.needsSeal = true, l.syncer.needsSeal || e.Flags&journal.FlagStartsSegment != 0
	for _, s := range l.segments {
		s.fileExists = true
	}
	return f, nil
}

// trustFilesUpTo treats the segment files as synced up to end. block is their partly filled last
// block, or nil if it is unknown.
func (sy *logSyncer) trustFilesUpTo(end record.Offset, block []byte) {
	l := sy.log
	sy.advanceSyncedEnd(end, bytes.Clone(block))
	l.offsets.RestartFiles(l.offsets.SyncedEnd())
	l.writeback.recountBacklog()
	_, at := l.positionOf(end)
	l.lastBlock.Replay(len(block) == lastblock.Length(at))
}

// fields describes the entry for Inspect.
func (f *largeAppendEntry) fields(e *journal.Entry) []Field {
	bytes := 0
	for i := range f.batches {
		bytes += int(f.batches[i].bytes)
	}
	return []Field{
		{"base", e.Base},
		{"last", e.End - 1},
		{"segment", f.segmentBase},
		{"position", f.batches[0].position},
		{"batches", len(f.batches)},
		{"bytes", bytes},
		{"unfinished", e.Bytes},
		{"begins segment", e.Flags&journal.FlagStartsSegment != 0},
	}
}
