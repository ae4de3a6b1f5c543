// Package inspect decodes any single file of a data directory, for offline tools. It is not part of a
// running broker.
package inspect

import (
	"errors"
	"fmt"
	"io"
	"math"
	"strings"

	"barnabas/core/storage"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/storage/internal/segment"
)

// File is the input of Decode, which never writes to it.
type File struct {
	Name  string // the base name
	Dir   string // the base name of its directory, or "" if unknown
	Bytes io.ReaderAt
	Size  int64
	// OpenSibling opens another file in the same directory. It fails if the file does not exist.
	OpenSibling func(name string) (io.ReaderAt, int64, error)
}

// Options select the level of detail.
type Options struct {
	Entries bool // list the entries of each commit
	Records bool // list the records of each batch
}

// Result summarizes an inspected file.
type Result struct {
	Kind    string // the kind of file
	Corrupt int    // the number of corrupt items
}

// ErrUnknownFile means that neither the name nor the first bytes of a file identify its format.
var ErrUnknownFile = errors.New("unknown file type: neither its name nor its first bytes match a log directory file")

// quarantinedCommitPrefix is the name prefix of files that hold a corrupt commit.
const quarantinedCommitPrefix = "quarantine-commit-"

// maxWholeFileBytes is the size of the largest file that is read into memory.
const maxWholeFileBytes = math.MaxInt32

func field(name string, value any) storage.Field { return storage.Field{Name: name, Value: value} }

// Decode decodes any single file of a log directory and calls visit for each item in order. It
// holds only one batch or commit in memory at a time. Corruption is reported in the items and is
// not an error. Errors: ErrUnknownFile, and those of the reader and of visit.
func Decode(file File, o Options, visit func(storage.Item) error) (Result, error) {
	in := &inspector{file: file, options: o, visit: visit}
	what, inspect, err := in.recognize()
	if err == nil {
		err = inspect()
	}
	return Result{what, in.corrupt}, err
}

// inspector holds the state of one call of Decode.
type inspector struct {
	file    File
	options Options
	visit   func(storage.Item) error
	corrupt int
}

// recognize identifies the file by its name, or else by its first bytes, and returns its kind and
// the function that decodes it.
func (in *inspector) recognize() (what string, inspect func() error, err error) {
	head := make([]byte, record.HeaderBytes)
	n, err := in.file.read(head, 0)
	if err != nil {
		return "", nil, err
	}
	name := in.file.Name
	_, isSegment := journal.SegmentNumber(name)
	switch {
	case isSegment || journal.IsSegment(head[:n]):
		return "journal segment", in.journalSegment, nil
	case name == journal.CheckpointName(0) || name == journal.CheckpointName(1) || journal.IsCheckpoint(head[:n]):
		return "journal checkpoint", in.journalCheckpoint, nil
	}
	if strings.HasPrefix(name, quarantinedCommitPrefix) {
		return "quarantined commit", in.quarantined, nil
	}
	if f, ok := segment.ParseRewritten(name); ok {
		name = f.FileName.String()
	}
	if f, ok := segment.ParseFileName(name); ok {
		switch f.Kind {
		case segment.Log:
			return "log segment", func() error { return in.logSegment(f.Offset) }, nil
		case segment.OffsetIndex:
			return "offset index", func() error { return in.offsetIndex(f.Offset) }, nil
		case segment.TimeIndex:
			return "time index", func() error { return in.timeIndex(f.Offset) }, nil
		case segment.ProducerSnapshot:
			return "producer snapshot", in.producers, nil
		case segment.TxnIndex, segment.Checksums:
		}
	}
	switch name {
	case segment.LeaderEpochFile:
		return "leader epochs", in.epochs, nil
	case segment.PartitionMetadataFile:
		return "partition metadata", in.partitionMetadata, nil
	case segment.MetaPropertiesFile:
		return "meta properties", in.metaProperties, nil
	case segment.QuorumStateFile:
		return "quorum state", in.quorumState, nil
	case segment.RecoveryPointFile, segment.LogStartFile, segment.HighWatermarkFile, segment.CleanerFile:
		return "offsets of partitions", in.offsets, nil
	case segment.CleanShutdownFile:
		return "clean shutdown", in.cleanShutdown, nil
	case storage.LastRunFile, storage.LocationFile:
		return "text", in.lines, nil
	case storage.CommitMarkFile:
		return "commit mark", in.commitMark, nil
	}
	if strings.HasSuffix(name, ".log") || n == len(head) && head[16] == 2 {
		if h, err := in.batchAt(0); err == nil {
			return "record batches", func() error { return in.logSegment(h.BaseOffset) }, nil
		}
	}
	return "", nil, ErrUnknownFile
}

// batchAt reads and verifies the batch at the position.
func (in *inspector) batchAt(position int64) (record.Header, error) {
	w := fileWindow{file: in.file}
	return w.readBatch(position)
}

// report emits an item. problem describes its corruption, or is "".
func (in *inspector) report(kind, problem string, fields ...storage.Field) error {
	return in.emit(storage.Item{Kind: kind, Problem: problem, Fields: fields})
}

// reportNested emits an item that is part of the previous one.
func (in *inspector) reportNested(kind, problem string, fields ...storage.Field) error {
	return in.emit(storage.Item{Kind: kind, Nested: true, Problem: problem, Fields: fields})
}

func (in *inspector) emit(i storage.Item) error {
	if i.Problem != "" {
		in.corrupt++
	}
	return in.visit(i)
}

// read fills p up to the end of the file and returns the number of bytes read.
func (f *File) read(p []byte, at int64) (int, error) {
	if at >= f.Size {
		return 0, nil
	}
	n, err := f.Bytes.ReadAt(p[:min(int64(len(p)), f.Size-at)], at)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return n, err
}

// readAll reads the file into memory. It fails if the file is too large.
func (f *File) readAll() ([]byte, error) {
	if f.Size > maxWholeFileBytes {
		return nil, fmt.Errorf("the file is too large: %d bytes", f.Size)
	}
	p := make([]byte, f.Size)
	n, err := f.read(p, 0)
	return p[:n], err
}

// readCheckpoint reads a checkpoint file up to the length that its header gives.
func (f *File) readCheckpoint() ([]byte, error) {
	p := make([]byte, env.BlockBytes)
	n, err := f.read(p, 0)
	if length := journal.CheckpointLength(p[:n]); err == nil && length > int64(n) && length <= f.Size {
		p = make([]byte, length)
		n, err = f.read(p, 0)
	}
	return p[:n], err
}

// openSibling opens another file in the same directory.
func (f *File) openSibling(name string) (File, error) {
	if f.OpenSibling == nil {
		return File{}, errors.New("the file's directory is unknown")
	}
	r, size, err := f.OpenSibling(name)
	return File{Name: name, Dir: f.Dir, Bytes: r, Size: size, OpenSibling: f.OpenSibling}, err
}
