package ledger

import (
	"encoding/binary"
	"slices"

	"barnabas/sim/internal/checks/diskformat"
)

// unsyncedBatch is a batch that exists only in a segment file, possibly unsynced. The journal has
// its location and CRC. After a power loss, the log ends at the first such batch that is torn.
type unsyncedBatch struct {
	base, end      int64
	segmentBase    int64
	position, size int    // in the file
	crc, epoch     uint32 // the CRC does not cover the leader epoch
}

func (l *Log) addUnsynced(row diskformat.Row, segmentBase int64) {
	l.unsyncedBatches = append(l.unsyncedBatches, unsyncedBatch{
		base: row.Base, end: row.End, segmentBase: segmentBase, position: int(row.Position), size: int(row.Size),
		crc: row.JournalPosition, epoch: uint32(row.Epoch),
	})
}

// addUnsyncedFromState records the unsynced batches of a checkpoint state: rows beyond the synced
// end that have no copy in the journal.
func (l *Log) addUnsyncedFromState(state *diskformat.LogState) {
	l.filedEnd, l.rewrittenNames = state.SyncedEnd, make(map[int64]string)
	for _, s := range state.Segments {
		l.segmentBases = append(l.segmentBases, s.Base)
		if s.HasGenerationName {
			l.rewrittenNames[s.Base] = s.FileName()
		}
	}
	for _, row := range state.Tail {
		l.lastAppend = epochEnd{int32(row.Epoch), row.End}
		if row.End <= state.SyncedEnd || row.JournalSegment != 0 || row.IsLost {
			continue
		}
		n, found := slices.BinarySearch(l.segmentBases, row.Base)
		if !found {
			n--
		}
		if n >= 0 {
			l.addUnsynced(row, l.segmentBases[n])
		}
	}
}

// markSynced drops the unsynced batches before the offset, which are now durable.
func (l *Log) markSynced(end int64) {
	l.filedEnd = max(l.filedEnd, end)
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
			p, _ = image.Read(l.segmentPath(w.segmentBase))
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
	length, err := diskformat.CheckBatch(p)
	return err == nil && length == w.size && binary.BigEndian.Uint32(p[17:]) == w.crc && int64(binary.BigEndian.Uint64(p)) == w.base &&
		binary.BigEndian.Uint32(p[12:]) == w.epoch
}
