package storage

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/journal"
)

// An entry of the kind Filed says that the log's files have batches, and everything before them, durably. Redo takes its word and opens no
// file. Its payload is what the file has after its last whole block: the next write begins with that, and if it tears, nothing else has
// those bytes.
//
// The body: the offset that the segment begins with int64, checksum of the payload uint32, and the batches as in the rows of a
// checkpoint.
const largeAppendHeaderBytes = 12

// largeAppendEntry is what such an entry says.
type largeAppendEntry struct {
	segmentBase record.Offset
	payloadCRC  uint32
	batches     []batchInfo
}

// encodeLargeAppendEntry makes the entry of batches that stand one behind the other in one segment, which they may begin.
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

// decodeLargeAppendEntry reads what encodeLargeAppendEntry has written. Errors: it is none.
func decodeLargeAppendEntry(e *journal.Entry) (*largeAppendEntry, error) {
	r := &stateReader{}
	r.in.Reset(e.Body, len(e.Body))
	f := &largeAppendEntry{segmentBase: readOffset(r), payloadCRC: uint32(r.Int32())}
	if batches := len(e.Body) - largeAppendHeaderBytes; batches <= 0 || batches%batchInfoBytes != 0 {
		return nil, fmt.Errorf("%w: an entry of large appends has %d bytes", errInconsistentJournal, len(e.Body))
	}
	for r.in.Remaining() > 0 {
		f.batches = append(f.batches, decodeBatchInfo(r))
	}
	return f, r.in.Done()
}

// replayFiled adds the batches of such an entry to the log. The payload may be damaged: then the file has those bytes.
func (l *Log) replayFiled(e *journal.Entry, payload []byte) error {
	f, err := l.replayBatches(e)
	if err != nil {
		return err
	}
	if record.Checksum(payload) != f.payloadCRC {
		payload = nil
	}
	l.trustFilesUpTo(l.end, payload)
	return nil
}

// replayBatches adds the batches of an entry that says that the log's files have them, under their names.
func (l *Log) replayBatches(e *journal.Entry) (*largeAppendEntry, error) {
	f, err := decodeLargeAppendEntry(e)
	if err != nil {
		return nil, err
	}
	if e.Flags&journal.FlagStartsSegment != 0 || len(l.segments) == 0 {
		l.roll(record.Offset(e.Base))
	}
	s := l.segments[len(l.segments)-1]
	for _, b := range f.batches {
		if b.base != l.end || s.base != f.segmentBase || b.position != s.size {
			return nil, fmt.Errorf("%w: log %d (%s) ends at %d, position %d of segment %d, and its files at %d, position %d of segment %d",
				errInconsistentJournal, l.Number, l.Name, l.end, s.size, s.base, b.base, b.position, f.segmentBase)
		}
		l.addJournaled(b)
	}
	if l.end != record.Offset(e.End) {
		return nil, fmt.Errorf("%w: log %d (%s) ends at %d after an entry up to %d", errInconsistentJournal,
			l.Number, l.Name, l.end, e.End)
	}
	l.dir.durable, l.writeback.needsSeal = true, l.writeback.needsSeal || e.Flags&journal.FlagStartsSegment != 0
	for _, s := range l.segments {
		s.fileExists = true
	}
	return f, nil
}

// trustFilesUpTo has the log's files count as durable up to an offset. The block is what the last one has after its last whole block, if that is known.
func (l *Log) trustFilesUpTo(end record.Offset, block []byte) {
	l.advanceSyncedEnd(end, bytes.Clone(block))
	l.writeback.fileEnd, l.lastBlock.written = l.writeback.syncedEnd, l.lastBlock.synced
	l.recountBacklog()
	_, at := l.positionOf(end)
	l.lastBlock.blocksWriteback = int(at%env.BlockBytes) != len(block)
}

// fields say what the entry says.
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
