package storage

import (
	"barnabas/core/record"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// Report describes the state of a directory as plain data.
type Report struct {
	Durability  string // the config under which the journal was last written, or "" if unknown
	BrokerEpoch int64
	Logs        []LogReport // by number
	Wastes      []TrashReport
}

// LogReport describes one log.
type LogReport struct {
	Number        uint64
	Name          string // the name of the log's partition directory
	Start, End    record.Offset
	LocalStart    record.Offset // the records below it are only in the object store
	Bytes         int64         // total size of the log's batches
	Unfilled      int64         // the part of Bytes that is only in the journal
	HasDirectory  bool          // the log's partition directory exists durably
	CorruptRanges []CorruptRangeReport
	Segments      []SegmentReport
}

// CorruptRangeReport describes a range of offsets that is offline.
type CorruptRangeReport struct {
	Base, Last record.Offset
	Why        string // "" if an earlier process found it
}

// SegmentReport describes what the files of a segment must hold.
type SegmentReport struct {
	Name      string // the name of the segment's .log file
	Base, End record.Offset
	Bytes     uint32
	Filled    uint32   // the part of Bytes that the file holds; later bytes in the file are meaningless
	Sealed    bool     // the segment is complete, and its file has exactly Bytes bytes
	Derived   []string // names of the index files, which may be missing and can be rebuilt
}

// TrashReport describes a file or directory that awaits deletion, with its names before and after
// the rename.
type TrashReport struct {
	From, To    string // relative to the log directory
	IsDirectory bool
}

// Report describes the current state of the directory.
func (d *Directory) Report() Report {
	r := Report{BrokerEpoch: d.node.brokerEpoch}
	if n := len(d.node.pastDurability); n > 0 {
		r.Durability = d.node.pastDurability[n-1].String()
	}
	for _, l := range d.logs.All {
		r.Logs = append(r.Logs, l.report())
	}
	for _, w := range d.trash.items {
		r.Wastes = append(r.Wastes, TrashReport{w.from, w.to, w.isDir})
	}
	return r
}

func (l *Log) report() LogReport {
	r := LogReport{
		Number: uint64(l.Number), Name: l.Name, Start: l.Start(), LocalStart: l.LocalStart(), End: l.End(),
		Bytes: l.bytes, HasDirectory: l.dir.durable,
	}
	for _, x := range l.corrupt {
		r.CorruptRanges = append(r.CorruptRanges, CorruptRangeReport{x.Base, x.End - 1, x.Reason})
	}
	for _, s := range l.segments {
		fileEnd := l.writeback.fileBytes(s)
		r.Unfilled += int64(s.size - fileEnd)
		of := SegmentReport{
			Name: s.fileName(segment.Log), Base: s.base, End: s.end, Bytes: s.size,
			Filled: fileEnd, Sealed: s.sealed,
		}
		for _, kind := range derivedKinds {
			of.Derived = append(of.Derived, s.fileName(kind))
		}
		r.Segments = append(r.Segments, of)
	}
	return r
}

// VerifyBatches verifies every batch in the segment files of all logs, and marks the corrupt ones.
// It returns the number and total size of the valid batches. Afterwards the directory accepts no
// appends and runs no background tasks. Requires: it is called in the step that opened the
// directory, before those tasks have run.
func (d *Directory) VerifyBatches(t *task.Task) (batches, bytes int64, err error) {
	d.stopping = true
	for _, l := range d.logs.All {
		for _, s := range l.segments {
			sc := &scanner{guard: l.guard(), segment: s, readSize: l.scanBytes(), nextOffset: s.base}
			err := sc.scan(t, func(_ *record.Header, p []byte) bool {
				batches, bytes = batches+1, bytes+int64(len(p))
				return true
			}, nil)
			if err != nil {
				return batches, bytes, err
			}
		}
	}
	return batches, bytes, nil
}
