package storage

import (
	"barnabas/core/record"
	"barnabas/core/storage/segment"
	"barnabas/core/task"
)

// Report is what a directory is, as plain data.
type Report struct {
	Durability  string // that the journal was last written under; "": it says none
	BrokerEpoch int64
	Logs        []LogReport // by number
	Wastes      []TrashReport
}

// LogReport is what one log is.
type LogReport struct {
	Number     uint64
	Name       string // of its folder
	Start, End record.Offset
	Bytes      int64 // of all its batches
	Unfilled   int64 // of these, not in its files: the journal has them
	Folder     bool  // its folder is there, durably
	Doubts     []CorruptRangeReport
	Segments   []SegmentReport
}

// CorruptRangeReport is a range of offsets that is offline.
type CorruptRangeReport struct {
	Base, Last record.Offset
	Why        string // "": it was found before
}

// SegmentReport is what the files of a segment must be.
type SegmentReport struct {
	Name      string // of its .log
	Base, End record.Offset
	Bytes     uint32
	Filled    uint32   // of these, in its file at least; all that stands behind them means nothing
	Sealed    bool     // it is complete: its file has the very size
	Derived   []string // names of the files that can be made anew from it, if they are there
}

// TrashReport is a file or folder that waits for its removal, by the names it has before and after it left its log.
type TrashReport struct {
	From, To string // below the directory
	Folder   bool
}

// Report says what the directory is now.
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
		Number: uint64(l.Number), Name: l.Name, Start: l.start, End: l.end,
		Bytes: l.bytes, Folder: l.dir.durable,
	}
	for _, x := range l.corrupt {
		r.Doubts = append(r.Doubts, CorruptRangeReport{x.base, x.end - 1, x.reason})
	}
	for _, s := range l.segments {
		fileEnd := l.fileBytes(s)
		r.Unfilled += int64(s.size - fileEnd)
		of := SegmentReport{
			Name: s.fileName(segment.Log), Base: s.base, End: s.end, Bytes: s.size,
			Filled: fileEnd, Sealed: s.sealed,
		}
		for _, kind := range indexKinds {
			of.Derived = append(of.Derived, s.fileName(kind))
		}
		r.Segments = append(r.Segments, of)
	}
	return r
}

// VerifyBatches checks every batch in the files of all logs, and puts in doubt what is damaged. It returns how many batches are good,
// and their bytes. The directory takes nothing more and keeps nothing after it. Requires: called before the directory's tasks
// had a turn, so in the step that opened it. Errors: the disk's.
func (d *Directory) VerifyBatches(t *task.Task) (batches, bytes int64, err error) {
	d.stopping = true
	for _, l := range d.logs.All {
		for _, s := range l.segments {
			sc := &scanner{log: l, segment: s, version: l.version, readSize: scanBytes, nextOffset: s.base}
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
