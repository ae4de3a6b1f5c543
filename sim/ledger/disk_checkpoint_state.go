package ledger

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// readState takes over the logs that the checkpoint describes, in the layout that the documentation of the log directory's
// state gives. Of the batches that were not synced into a log's files then, it says where in the journal they are.
// Errors: a state of another version; a row where there is no such batch.
func (r *journalReader) readState() error {
	if len(r.checkpoint.state) == 0 {
		return nil
	}
	s := &stateReader{rest: r.checkpoint.state}
	version := s.uint(2)
	if version < stateVersion || version > stateVersionTransactions {
		return fmt.Errorf("its state has version %d, which the ledger does not read", version)
	}
	s.take(8 + 8 + 1)      // last log number, broker epoch, durability
	s.take(int(s.uint(4))) // quorum state
	for range s.uint(4) {
		if err := r.readLogState(s, version); err != nil {
			return err
		}
	}
	for range s.uint(4) { // wastes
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
	}
	return s.err
}

// The versions of the state: of directories in which nothing was ever compacted, of others, and of those that have had transactions.
const (
	stateVersion             = 2
	stateVersionCompaction   = 3
	stateVersionTransactions = 4
)

// journalPosition is a place among entries: behind a commit, and so many entries of the next one.
type journalPosition struct{ sequence, entries uint64 }

func (m journalPosition) covers(o journalPosition) bool {
	return o.sequence < m.sequence || o.sequence == m.sequence && o.entries <= m.entries
}

func (s *stateReader) journalPosition() journalPosition { return journalPosition{s.uint(8), s.uint(4)} }

// The sizes of what the ledger passes over, and of a row.
const (
	stateEpochBytes         = 12
	stateCorruptRangeBytes  = 16
	stateProducerBatchBytes = 32
	stateSegmentBytes       = 77
	stateRowBytes           = 61
	rowSegmentOffset        = 32
	rowPositionOffset       = 36
	rowSizeOffset           = 44
	rowFlagsOffset          = 60
	rowFlagGap              = 1
	// What directories with compacted logs have besides.
	stateCompactionBytes = 20 // of a log
	stateRewrittenBytes  = 12 // of a segment
	// … and with transactions.
	stateProducerMarkerBytes = 12 // of a producer
	stateOpenTxnBytes        = 16
	stateAbortedTxnBytes     = 32
)

func (r *journalReader) readLogState(s *stateReader, version uint64) error {
	number := s.uint(8)
	r.checkpointedUpTo[number] = s.journalPosition()
	log := &Log{Topic: s.uuid(), Partition: int32(s.uint(4)), Name: string(s.take(int(s.uint(2))))}
	s.take(1) // flags
	log.Start, log.End = int64(s.uint(8)), int64(s.uint(8))
	saved := int64(s.uint(8))
	segmentBytes := stateSegmentBytes
	if version >= stateVersionCompaction {
		s.take(stateCompactionBytes)
		segmentBytes += stateRewrittenBytes
	}
	block := s.take(int(s.uint(2)))          // what a file has after its last whole block
	s.take(int(s.uint(4)) * stateEpochBytes) // leader epochs
	s.take(int(s.uint(4)) * stateCorruptRangeBytes)
	for range s.uint(4) { // producers
		s.take(8 + 2)
		s.take(int(s.uint(1)) * stateProducerBatchBytes)
		if version >= stateVersionTransactions {
			s.take(stateProducerMarkerBytes)
		}
		if s.err != nil {
			return s.err
		}
	}
	if version >= stateVersionTransactions {
		s.take(8)
		s.take(int(s.uint(4)) * stateOpenTxnBytes)
		s.take(int(s.uint(4)) * stateAbortedTxnBytes)
	}
	segments := s.take(int(s.uint(4)) * segmentBytes)
	r.logs[number] = log
	rows := s.take(int(s.uint(4)) * stateRowBytes)
	log.addPartialBlockFromState(saved, block, segments, segmentBytes, rows)
	log.addUnsyncedFromState(saved, segments, segmentBytes, rows)
	for ; len(rows) > 0; rows = rows[stateRowBytes:] {
		if err := r.readStateRow(log, rows[:stateRowBytes]); err != nil {
			return fmt.Errorf("log %d (%s): %w", number, log.Name, err)
		}
		if s.err != nil {
			return s.err
		}
	}
	return s.err
}

// readStateRow reads a batch where the checkpoint says it is. One that is damaged is not there.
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

// stateReader reads numbers. The first error stays, and everything after it is zero.
type stateReader struct {
	rest []byte
	err  error
}

var errShortState = errors.New("its state is too short")

func (s *stateReader) take(n int) []byte {
	if n < 0 || n > len(s.rest) {
		s.rest, s.err = nil, errShortState
		return nil
	}
	p := s.rest[:n]
	s.rest = s.rest[n:]
	return p
}

// uint reads a number of so many bytes.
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
