package view

import (
	"bytes"
	"io"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"barnabas/core/record"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/simdisk"
)

// The names of a broker's data directory, and of the metadata log in it.
const (
	DataDir         = "data"
	MetadataLogName = "__cluster_metadata-0"
)

// Disk has the methods of simdisk.Machine that only read.
type Disk interface {
	Names(dir string) []string
	Files() []string
	DurableFiles() []string
	PeekFiles() []string
	Bytes(path string) ([]byte, bool)
	DurableBytes(path string) ([]byte, bool)
	BytesIn(path string, take func(size int) []byte) ([]byte, bool)
	DurableBytesIn(path string, take func(size int) []byte) ([]byte, bool)
	Peek(path string, take func(size int) []byte) ([]byte, bool)
	PeekFile(path string, durable bool) *io.SectionReader
	HasArmedFault() bool
	HeldResources() simdisk.Resources
}

// DiskImage returns the broker's log directory as a process would read it or, if durable is set, as
// it is guaranteed to survive a power loss.
func (b *Broker) DiskImage(durable bool) ledger.Image {
	if durable {
		return b.imageOf(b.Disk.DurableFiles, b.Disk.DurableBytesIn)
	}
	return b.imageOf(b.Disk.Files, b.Disk.BytesIn)
}

// UnsyncedFiles describes the partition's segments and the journal files that a power loss could
// remove or change. Those that it could remove are first.
func (b *Broker) UnsyncedFiles(partition string) []string {
	var paths, contents []string
	for _, file := range b.Disk.Files() {
		kind := KindOfFile(file)
		holdsRecords := kind == "journal" || kind == "segment" && path.Base(path.Dir(file)) == partition
		if !holdsRecords {
			continue
		}
		live, _ := b.Disk.Bytes(file)
		switch durable, exists := b.Disk.DurableBytes(file); {
		case !exists:
			paths = append(paths, "a directory entry on the path "+file)
		case !bytes.Equal(live, durable):
			contents = append(contents, "the contents of "+file)
		}
	}
	return append(paths, contents...)
}

// PeekDisk returns the broker's log directory as a process would read it, without affecting the
// operations in flight.
func (b *Broker) PeekDisk() ledger.Image { return b.imageOf(b.Disk.PeekFiles, b.Disk.Peek) }

// PeekUnmounted is PeekDisk for Unmounted.
func (b *Broker) PeekUnmounted() ledger.Image {
	return b.imageOf(b.Unmounted.PeekFiles, b.Unmounted.Peek)
}

func (b *Broker) imageOf(files func() []string, read func(string, func(int) []byte) ([]byte, bool)) ledger.Image {
	b.Buffer.used = 0
	return ledger.Image{
		Files: func() (names []string) {
			for _, path := range files() {
				if name, ok := strings.CutPrefix(path, DataDir+"/"); ok {
					names = append(names, name)
				}
			}
			return names
		},
		Read: func(name string) ([]byte, bool) { return read(DataDir+"/"+name, b.Buffer.alloc) },
	}
}

// ImageBuffer is reused memory for the files of a disk image. An image is read completely before
// the next one is created.
type ImageBuffer struct {
	bytes []byte
	used  int
}

func (m *ImageBuffer) alloc(size int) []byte {
	if m.used+size > len(m.bytes) { // earlier allocations keep the old buffer
		m.bytes, m.used = make([]byte, max(2*len(m.bytes), size, 1<<20)), 0
	}
	p := m.bytes[m.used : m.used+size : m.used+size]
	m.used += size
	return p
}

// Snapshot is a metadata snapshot on a disk.
type Snapshot struct {
	Path    string
	Content []byte
}

// NewestSnapshot returns the node's newest durable metadata snapshot, or nil.
func (b *Broker) NewestSnapshot() *Snapshot {
	for _, file := range slices.Backward(b.Disk.DurableFiles()) {
		if KindOfFile(file) == "snapshot" {
			content, _ := b.Disk.DurableBytes(file)
			return &Snapshot{file, content}
		}
	}
	return nil
}

// IsCheckpoint reports whether the file is a checkpoint of the journal or a metadata snapshot.
func IsCheckpoint(name string) bool { return strings.HasSuffix(name, ".checkpoint") }

// KindOfFile classifies a file of a data directory. Each kind has a coverage probe.
func KindOfFile(file string) string {
	name := path.Base(file)
	switch _, isSegment := SegmentBase(file); {
	case strings.HasPrefix(name, "quarantine-"):
		return "quarantine"
	case isSegment:
		return "segment"
	case strings.Contains(name, "index"):
		return "index"
	case strings.HasPrefix(name, "journal-") && IsCheckpoint(name):
		return "checkpoint"
	case strings.HasPrefix(name, "journal-"):
		return "journal"
	case IsCheckpoint(name):
		return "snapshot"
	case name == "meta.properties" || name == ".kafka_cleanshutdown":
		return "identity"
	case path.Dir(file) == DataDir:
		return "other-shared-file"
	}
	return "other-partition-file"
}

// segmentFile matches the name of a segment file, which has a generation if it was rewritten.
var segmentFile = regexp.MustCompile(`^(\d{20})\.log(\.\d+)?$`)

// SegmentBase returns the base offset of a segment file. ok is false for other files.
func SegmentBase(file string) (base record.Offset, ok bool) {
	if !strings.Contains(file, ".log") { // much faster than the expression
		return 0, false
	}
	match := segmentFile.FindStringSubmatch(path.Base(file))
	if match == nil {
		return 0, false
	}
	offset, err := strconv.ParseInt(match[1], 10, 64)
	return record.Offset(offset), err == nil
}
