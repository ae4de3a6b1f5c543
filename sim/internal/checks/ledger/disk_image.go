package ledger

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

	"barnabas/sim/internal/checks/diskformat"
)

// Image is the raw contents of a log directory: either what a process would read, or what is
// guaranteed to survive a power loss.
type Image struct {
	Files func() []string                  // paths relative to the directory, in a fixed order
	Read  func(name string) ([]byte, bool) // returns false if the file does not exist
}

// Log is one log of an image, as parsed by the ledger.
type Log struct {
	Topic     [16]byte
	Partition int32
	Name      string // the partition directory's name, TOPIC-PARTITION
	Start     int64
	// LocalStart is the first offset on the disk. Those from Start on are in the object store.
	LocalStart int64
	End        int64
	// Runs are its records from the journal and the segment files, unordered. An offset may occur
	// twice, and truncated records may be included.
	Runs []Run
	// The journal's copies of partial last blocks, which a power loss may destroy during a rewrite.
	partialBlocks   []partialBlock
	unsyncedBatches []unsyncedBatch
	segmentBases    []int64
	rewrittenNames  map[int64]string // by base offset: the checkpoint's file names that have a generation
	truncations     []truncation     // since the checkpoint

	// For a SyncedReader.
	lastAppend epochEnd // zero after a truncation
	filedEnd   int64    // the journal relies on the segment files up to this offset
	namedEnd   int64    // the segment files that begin below this offset are known to have durable names
}

// epochEnd is the leader epoch and the end offset of a batch.
type epochEnd struct {
	epoch int32
	end   int64
}

// Run is a sequence of records of one producer with consecutive offsets and numbers.
type Run struct {
	Base  int64
	First Value
	Count int32
}

// DiskContents is the parsed contents of an image.
type DiskContents struct {
	Logs          map[uint64]*Log // by log number
	CleanShutdown bool            // the last commit marks a clean shutdown
	lastCommit    uint64          // the sequence of the last commit
	// Unsynced is set if the contents are only what would survive a power loss. It describes the
	// files that may hold more of a partition.
	Unsynced func(Partition) []string
}

// Reader reads successive images of one log directory. It caches the parsed prefix of each segment
// with its CRC, so that unchanged data is only checksummed.
type Reader struct {
	scans map[string]segmentScan
}

// NewReader returns a reader with an empty cache.
func NewReader() *Reader { return &Reader{scans: make(map[string]segmentScan)} }

// segmentScan is the parsed prefix of a segment file: consecutive valid batches up to end.
type segmentScan struct {
	end  int
	crc  uint32 // checksum of the bytes before end
	runs []Run
}

// Read parses an image: the newest valid checkpoint, the commits that follow it, and the segment
// files. It is independent of the broker's recovery code, and trusts no data without a valid
// checksum. It fails if valid commits contradict each other.
func (r *Reader) Read(image Image) (DiskContents, error) {
	j := newJournalReader(image)
	if err := j.read(); err != nil {
		return DiskContents{Logs: j.logs}, err
	}
	dirs := make(map[string][]*Log)
	for _, log := range j.logs {
		log.readUnsyncedBatches(image)
		dirs[log.Name] = append(dirs[log.Name], log)
	}
	for _, name := range image.Files() {
		dir, file, found := strings.Cut(name, "/")
		// A segment that a repair or compaction has rewritten has a generation after its suffix.
		if !found || !strings.HasSuffix(strings.TrimRight(file, ".0123456789"), ".log") {
			continue
		}
		if logs := dirs[dir]; len(logs) > 0 {
			runs := r.scanSegment(image, name)
			for _, log := range logs {
				log.Runs = append(log.Runs, runs...)
				log.Runs = log.appendPartialBlockRuns(log.Runs, image, name)
			}
		}
	}
	return DiskContents{j.logs, j.cleanShutdown, j.sequence, nil}, nil
}

// scanSegment returns the records of all valid batches in a segment file. It first parses
// consecutive batches from the start, reusing the cached prefix. Zeros and torn or truncated data
// may follow, and a valid batch may come after them at any position: a repair does not restore
// batches below the log start offset.
func (r *Reader) scanSegment(image Image, name string) []Run {
	p, ok := image.Read(name)
	if !ok {
		delete(r.scans, name)
		return nil
	}
	s := r.scans[name]
	if s.end > len(p) || checksum(p[:s.end]) != s.crc {
		s = segmentScan{}
	}
	from := s.end
	for s.end+batchHeaderBytes <= len(p) {
		length, err := diskformat.CheckBatch(p[s.end:])
		if err != nil {
			break
		}
		s.runs, _ = appendRuns(s.runs, p[s.end:s.end+length])
		s.end += length
	}
	s.crc = crc32.Update(s.crc, castagnoli, p[from:s.end])
	r.scans[name] = s
	return scanAfterGap(slices.Clip(s.runs), p, s.end)
}

// scanAfterGap appends the records of the valid batches from at on.
func scanAfterGap(runs []Run, p []byte, at int) []Run {
	var rest []Run
	for b := range IntactBatches(p[at:]) {
		rest, _ = appendRuns(rest, p[at+b.Position:][:b.Size])
	}
	return append(runs, rest...)
}

// appendRuns appends the records of a validated batch. One without a Value gets its fingerprint.
func appendRuns(runs []Run, batch []byte) ([]Run, error) {
	err := diskformat.ReadRecords(batch, func(offset int64, key, payload []byte) {
		v, ok := Decode(payload)
		if !ok {
			v = fingerprint(batch, key, payload)
		}
		if n := len(runs); n > 0 {
			last := &runs[n-1]
			next := Value{last.First.Producer, last.First.Number + uint32(last.Count)}
			if last.Base+int64(last.Count) == offset && next == v {
				last.Count++
				return
			}
		}
		runs = append(runs, Run{offset, v, 1})
	})
	return runs, err
}

// find returns the log of the partition, or nil.
func (h DiskContents) find(name string, topic [16]byte, known bool) (found *Log) {
	for _, log := range h.Logs {
		if log.Name == name && (!known || log.Topic == topic) && (found == nil || log.End > found.End) {
			found = log
		}
	}
	return found
}

// String formats the log's offset range for a violation.
func (l *Log) String() string {
	if l == nil {
		return "nothing"
	}
	return fmt.Sprintf("[%d, %d)", l.Start, l.End)
}
