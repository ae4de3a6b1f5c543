package ledger

import (
	"encoding/binary"
	"fmt"
	"slices"
)

// unsyncedBatch is a batch that exists only in a segment file, possibly unsynced. The journal has
// its location and CRC. After a power loss, the log ends at the first such batch that is torn.
type unsyncedBatch struct {
	base, end      int64
	segmentBase    int64
	position, size int    // in the file
	crc, epoch     uint32 // the CRC does not cover the leader epoch
}

// addUnsyncedFromEntry records the batches of an entryWritten.
func (l *Log) addUnsyncedFromEntry(body []byte) error {
	if len(body) < largeAppendHeaderBytes+stateRowBytes || (len(body)-largeAppendHeaderBytes)%stateRowBytes != 0 {
		return errBadLargeAppendEntry
	}
	segment := int64(binary.BigEndian.Uint64(body))
	for rows := body[largeAppendHeaderBytes:]; len(rows) > 0; rows = rows[stateRowBytes:] {
		l.unsyncedBatches = append(l.unsyncedBatches, parseUnsyncedRow(rows, segment))
	}
	return nil
}

func parseUnsyncedRow(row []byte, segment int64) unsyncedBatch {
	be := binary.BigEndian
	return unsyncedBatch{
		base: int64(be.Uint64(row)), end: int64(be.Uint64(row[8:])), segmentBase: segment,
		position: int(be.Uint32(row[rowFilePositionOffset:])), size: int(be.Uint32(row[rowSizeOffset:])), crc: be.Uint32(row[rowPositionOffset:]),
		epoch: be.Uint32(row[rowEpochOffset:]),
	}
}

// addUnsyncedFromState records the unsynced batches of a checkpoint state: rows beyond the synced
// offset saved that have no copy in the journal.
func (l *Log) addUnsyncedFromState(saved int64, segments []byte, size int, rows []byte) {
	be := binary.BigEndian
	var bases []int64
	for ; len(segments) >= size; segments = segments[size:] {
		bases = append(bases, int64(be.Uint64(segments)))
	}
	l.segmentBases = bases
	for ; len(rows) >= stateRowBytes; rows = rows[stateRowBytes:] {
		if int64(be.Uint64(rows[8:])) <= saved || be.Uint32(rows[rowSegmentOffset:]) != 0 || rows[rowFlagsOffset]&rowFlagGap != 0 {
			continue
		}
		base := int64(be.Uint64(rows))
		n, found := slices.BinarySearch(bases, base)
		if !found {
			n--
		}
		if n >= 0 {
			l.unsyncedBatches = append(l.unsyncedBatches, parseUnsyncedRow(rows, bases[n]))
		}
	}
}

// markSynced drops the unsynced batches before the offset, which are now durable.
func (l *Log) markSynced(end int64) {
	l.unsyncedBatches = slices.DeleteFunc(l.unsyncedBatches, func(w unsyncedBatch) bool { return w.end <= end })
}

// truncateTo drops the unsynced batches at or after the offset, or all if that empties the log. A
// torn batch below the local start offset causes a truncation at that offset.
func (l *Log) truncateTo(end int64) {
	l.unsyncedBatches = slices.DeleteFunc(l.unsyncedBatches, func(w unsyncedBatch) bool { return w.base >= end || end <= l.LocalStart })
	l.segmentBases = slices.DeleteFunc(l.segmentBases, func(base int64) bool { return base > end })
}

// advanceLocalStart drops the unsynced batches of segments before the offset, whose files may be
// deleted.
func (l *Log) advanceLocalStart(start int64) {
	if start <= l.LocalStart {
		return
	}
	l.LocalStart = start
	first := l.End
	for _, base := range l.segmentBases {
		if base <= start {
			first = base
		}
	}
	if l.End <= start {
		first = start
	}
	l.unsyncedBatches = slices.DeleteFunc(l.unsyncedBatches, func(w unsyncedBatch) bool { return w.segmentBase < first })
}

// readUnsyncedBatches adds the records of the unsynced batches, and ends the log at the first that
// is missing or torn in its file. A scan of the file may miss them: recovery's rewrite of a block
// can leave zeros before them, in place of batches that the journal still has.
func (l *Log) readUnsyncedBatches(image Image) {
	var p []byte
	open := int64(-1)
	for _, w := range l.unsyncedBatches {
		if w.segmentBase != open {
			p, _ = image.Read(fmt.Sprintf("%s/%020d.log", l.Name, w.segmentBase))
			open = w.segmentBase
		}
		if !w.isIntact(p) {
			l.End = max(w.base, l.LocalStart)
			return
		}
		l.Runs, _ = appendRuns(l.Runs, p[w.position:w.position+w.size])
	}
}

func (w unsyncedBatch) isIntact(file []byte) bool {
	if w.position+w.size > len(file) {
		return false
	}
	p := file[w.position : w.position+w.size]
	length, err := checkBatch(p)
	return err == nil && length == w.size && binary.BigEndian.Uint32(p[17:]) == w.crc && int64(binary.BigEndian.Uint64(p)) == w.base &&
		binary.BigEndian.Uint32(p[12:]) == w.epoch
}
