package ledger

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
)

// Image is a log directory as its bytes are: what a process would read, or what is certain to survive.
type Image struct {
	Files func() []string                  // paths below the directory, in a fixed order
	Read  func(name string) ([]byte, bool) // a file's bytes; false if there is none
}

// Log is what an image holds of one log, by the ledger's own reading.
type Log struct {
	Topic     [16]byte
	Partition int32
	Name      string // of the log's folder: topic, dash, partition
	Start     int64
	End       int64
	// Runs are the records found of it, from the journal and from its folder, in no order. One offset may occur twice, and
	// what was cut off may still be among them.
	Runs []Run
	// what files had in their last blocks, as the journal knows it: a power loss may have taken it while those were written anew
	partialBlocks   []partialBlock
	unsyncedBatches []unsyncedBatch
	segmentBases    []int64 // of segments
}

// Run is a row of records of one producer whose offsets and numbers go on together.
type Run struct {
	Base  int64
	First Value
	Count int32
}

// DiskContents is what an image holds.
type DiskContents struct {
	Logs          map[uint64]*Log // by number
	CleanShutdown bool            // the last commit is a clean stop's
}

// Reader reads images of one log directory, again and again. What it found in a segment it remembers by the checksum of those
// bytes, so that what was there before costs no more than a look at it.
type Reader struct {
	scans map[string]segmentScan
}

// NewReader returns a reader that remembers nothing.
func NewReader() *Reader { return &Reader{scans: make(map[string]segmentScan)} }

// segmentScan is what a segment had from its beginning on: whole batches back to back, up to end.
type segmentScan struct {
	end  int
	crc  uint32 // of the bytes up to there
	runs []Run
}

// Read reads an image: the newest valid checkpoint, the chain of commits that begins at it, and the segments in the logs'
// folders. It knows nothing of the broker's code, and trusts nothing without its checksum.
// Errors: whole commits that contradict each other.
func (r *Reader) Read(image Image) (DiskContents, error) {
	j := &journalReader{image: image, segments: make(map[uint32][]byte), logs: make(map[uint64]*Log), checkpointedUpTo: make(map[uint64]journalPosition)}
	if err := j.read(); err != nil {
		return DiskContents{Logs: j.logs}, err
	}
	dirs := make(map[string][]*Log)
	for _, log := range j.logs {
		log.truncateAtTornBatch(image)
		dirs[log.Name] = append(dirs[log.Name], log)
	}
	for _, name := range image.Files() {
		dir, file, found := strings.Cut(name, "/")
		if !found || !strings.HasSuffix(file, ".log") {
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
	return DiskContents{j.logs, j.cleanShutdown}, nil
}

// scanSegment returns the records in whole batches of a segment: back to back from its beginning, of which those that were there the
// last time cost a look at their bytes. Zeros and what failed or was cut off stand behind them, and are passed over block by
// block, since a batch may stand there too.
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
		length, err := checkBatch(p[s.end:])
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

// scanAfterGap adds the records of whole batches behind a place where none begins.
func scanAfterGap(runs []Run, p []byte, at int) []Run {
	var rest []Run
	for at+batchHeaderBytes <= len(p) {
		length, err := checkBatch(p[at:])
		if err != nil {
			at = (at/blockBytes + 1) * blockBytes
			continue
		}
		rest, _ = appendRuns(rest, p[at:at+length])
		at += length
	}
	return append(runs, rest...)
}

// appendRuns adds the records of a checked batch that are values of the run.
func appendRuns(runs []Run, batch []byte) ([]Run, error) {
	err := readBatch(batch, func(offset int64, payload []byte) {
		v, ok := Decode(payload)
		if !ok {
			return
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

// String describes the holding's log for a violation.
func (l *Log) String() string {
	if l == nil {
		return "nothing"
	}
	return fmt.Sprintf("[%d, %d)", l.Start, l.End)
}
