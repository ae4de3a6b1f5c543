package ledger

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
)

// readState loads the logs that the checkpoint describes, in the layout documented in package
// storage. For batches that were not yet synced to segment files, the state has rows that locate
// them in the journal. It fails if the state is truncated or has an unknown version.
func (r *journalReader) readState() error {
	if len(r.checkpoint.state) == 0 {
		return nil
	}
	s := &stateReader{rest: r.checkpoint.state}
	records := make(map[uint64]logRecord)
	for more := true; more; {
		version := s.uint(2)
		packed := version == stateVersionIncremental
		if packed {
			version = s.uint(2)
		}
		if version < stateVersion || version > stateVersionTransactions {
			return fmt.Errorf("unsupported state version %d", version)
		}
		if err := r.readSection(s, records, version, packed); err != nil {
			return err
		}
		more = packed && len(s.rest) > 0
	}
	for _, number := range slices.Sorted(maps.Keys(records)) {
		log, rows := records[number].log, records[number].rows
		r.logs[number] = log
		for ; len(rows) > 0; rows = rows[stateRowBytes:] {
			if err := r.readStateRow(log, rows[:stateRowBytes]); err != nil {
				return fmt.Errorf("log %d (%s): %w", number, log.Name, err)
			}
		}
	}
	return nil
}

// logRecord is a log of a state, and its rows.
type logRecord struct {
	log  *Log
	rows []byte
}

// readSection reads a whole state, or one section of an incremental state. The section replaces the
// records of its logs and removes those of deleted logs.
func (r *journalReader) readSection(s *stateReader, records map[uint64]logRecord, version uint64, packed bool) error {
	s.take(8 + 8 + 1)      // last log number, broker epoch, durability
	s.take(int(s.uint(4))) // quorum state
	for range s.uint(4) {
		number := s.uint(8)
		r.checkpointedUpTo[number] = s.journalPosition()
		if records[number] = s.logRecord(version, packed); s.err != nil {
			return s.err
		}
	}
	for range s.uint(4) { // directories that await deletion
		s.take(8)
		s.take(int(s.uint(2)))
		s.take(int(s.uint(2)))
		s.take(1)
		if s.err != nil {
			return s.err
		}
	}
	var gone []uint64
	for range s.uint(4) {
		if gone = append(gone, s.uint(8)); s.err != nil {
			return s.err
		}
	}
	until := s.journalPosition()
	for _, number := range gone {
		r.checkpointedUpTo[number] = until
		delete(records, number)
	}
	return s.err
}

// The state versions: for directories that never used compaction, those that did, those that have
// had transactions, and the prefix of each section of a large state.
const (
	stateVersion             = 2
	stateVersionCompaction   = 3
	stateVersionTransactions = 4
	stateVersionIncremental  = 5
)

// journalPosition is a position between journal entries: after the commit sequence, plus a number
// of entries of the next commit.
type journalPosition struct{ sequence, entries uint64 }

func (m journalPosition) covers(o journalPosition) bool {
	return o.sequence < m.sequence || o.sequence == m.sequence && o.entries <= m.entries
}

func (s *stateReader) journalPosition() journalPosition { return journalPosition{s.uint(8), s.uint(4)} }

// The sizes of the parts that the ledger skips, and the layout of a row.
const (
	stateEpochBytes         = 12
	stateCorruptRangeBytes  = 16
	stateProducerBatchBytes = 32
	stateSegmentBytes       = 77
	stateRowBytes           = 61
	rowSegmentOffset        = 32
	rowPositionOffset       = 36
	rowSizeOffset           = 44
	rowEpochOffset          = 48
	rowFlagsOffset          = 60
	logFlagRemote           = 8
	rowFlagGap              = 1
	// Additional fields from stateVersionCompaction on.
	stateCompactionBytes = 20 // per log
	stateRewrittenBytes  = 12 // per segment
	// Additional fields from stateVersionTransactions on.
	stateProducerMarkerBytes = 12 // per producer
	stateOpenTxnBytes        = 16
	stateAbortedTxnBytes     = 32
)

func (s *stateReader) logRecord(version uint64, packed bool) logRecord {
	log := &Log{Topic: s.uuid(), Partition: int32(s.uint(4)), Name: string(s.take(int(s.uint(2))))}
	hasRemote := s.uint(1)&logFlagRemote != 0
	log.Start = int64(s.uint(8))
	if log.LocalStart = log.Start; hasRemote {
		log.LocalStart = int64(s.uint(8))
	}
	log.End = int64(s.uint(8))
	saved := int64(s.uint(8))
	segmentBytes := stateSegmentBytes
	if version >= stateVersionCompaction {
		s.take(stateCompactionBytes)
		segmentBytes += stateRewrittenBytes
	}
	block := s.take(int(s.uint(2)))          // the partial last block of the segment file
	s.take(int(s.uint(4)) * stateEpochBytes) // leader epochs
	s.take(int(s.uint(4)) * stateCorruptRangeBytes)
	s.skipProducers(version, packed)
	segments := s.take(int(s.uint(4)) * segmentBytes)
	rows := s.take(int(s.uint(4)) * stateRowBytes)
	log.addPartialBlockFromState(saved, block, segments, segmentBytes, rows)
	log.addUnsyncedFromState(saved, segments, segmentBytes, rows)
	return logRecord{log, rows}
}

// skipProducers skips a log's producers and transactions.
func (s *stateReader) skipProducers(version uint64, packed bool) {
	if packed {
		s.take(1)
		s.take(int(s.uint(8)))
	} else {
		for n := s.uint(4); n > 0 && s.err == nil; n-- {
			s.take(8 + 2)
			s.take(int(s.uint(1)) * stateProducerBatchBytes)
			if version >= stateVersionTransactions {
				s.take(stateProducerMarkerBytes)
			}
		}
	}
	if version < stateVersionTransactions {
		return
	}
	if packed {
		s.take(8 + 8) // the range of earlier aborted transactions that are kept
	}
	s.take(8)
	s.take(int(s.uint(4)) * stateOpenTxnBytes)
	s.take(int(s.uint(4)) * stateAbortedTxnBytes)
}

// readStateRow reads the batch that a row locates in the journal. A corrupt batch is treated as
// missing.
func (r *journalReader) readStateRow(log *Log, row []byte) error {
	be := binary.BigEndian
	if len(row) < stateRowBytes || row[rowFlagsOffset]&rowFlagGap != 0 {
		return nil
	}
	segment, position, size := be.Uint32(row[rowSegmentOffset:]), int(be.Uint32(row[rowPositionOffset:])), int(be.Uint32(row[rowSizeOffset:]))
	p, ok := r.segment(segment)
	if !ok || position+size > len(p) {
		return nil
	}
	batch := p[position : position+size]
	if end, err := checkBatches(batch, int64(be.Uint64(row))); err != nil || end != int64(be.Uint64(row[8:])) {
		return nil
	}
	var err error
	log.Runs, err = appendRuns(log.Runs, batch)
	return err
}

// stateReader reads big-endian fields. It keeps the first error, and returns zeros after that.
type stateReader struct {
	rest []byte
	err  error
}

var errShortState = errors.New("state is truncated")

func (s *stateReader) take(n int) []byte {
	if n < 0 || n > len(s.rest) {
		s.rest, s.err = nil, errShortState
		return nil
	}
	p := s.rest[:n]
	s.rest = s.rest[n:]
	return p
}

// uint reads an unsigned integer of the given size.
func (s *stateReader) uint(bytes int) (n uint64) {
	for _, b := range s.take(bytes) {
		n = n<<8 | uint64(b)
	}
	return n
}

func (s *stateReader) uuid() (id [16]byte) {
	copy(id[:], s.take(16))
	return id
}
