package diskformat

import (
	"errors"
	"fmt"
)

// State is the state in a checkpoint.
type State struct {
	Logs map[uint64]*LogState // by log number
	// Moments says up to where the state includes the entries of each log, or of a deleted one.
	Moments map[uint64]Moment
}

// LogState is one log of a State.
type LogState struct {
	Topic     [16]byte
	Partition int32
	Name      string

	Start, LocalStart, End int64
	SyncedEnd              int64  // the segment files are durable below it
	Floor                  int64  // a lower bound of the high watermark
	LastBlock              []byte // the bytes before SyncedEnd in its block, or none

	HasEitherName bool // a clean shutdown may have given rewritten files Kafka's names
	IsCorrupt     bool // it has corrupt ranges
	Segments      []Segment
	Tail          []Row // the batches from SyncedEnd on, and some earlier ones
}

// Segment is a segment of a partition log.
type Segment struct {
	Base, End         int64
	Size              int64
	Generation        uint32
	HasGenerationName bool
	MayHaveGaps       bool

	IndexEntries uint32 // of the offset index; only checkpoints have it
	IndexSum     uint32 // their CRC-32C, inverted if they are only a prefix of the index
}

// FileName returns the name of the segment's file in its partition directory.
func (s *Segment) FileName() string {
	if s.HasGenerationName {
		return fmt.Sprintf("%020d.log.%d", s.Base, s.Generation)
	}
	return fmt.Sprintf("%020d.log", s.Base)
}

// Row locates a batch in the journal and in its segment file.
type Row struct {
	Base, End       int64
	JournalSegment  uint32 // 0 if the batch is only in its file
	JournalPosition uint32 // or the CRC of an unsynced batch that is only in its file
	Position, Size  int64
	Epoch           int32
	Attributes      Attributes
	IsLost          bool
}

// SyncedSize returns how many bytes of the segment's file precede the synced end.
func (l *LogState) SyncedSize(s *Segment) int64 {
	if s.End <= l.SyncedEnd {
		return s.Size
	}
	for _, row := range l.Tail {
		if row.End > l.SyncedEnd && s.Base < l.SyncedEnd {
			return row.Position
		}
	}
	return 0
}

// The state versions: for directories that never used compaction, those that did, those that have
// had transactions, and the prefix of each section of a large state.
const (
	versionBase         = 2
	versionCompaction   = 3
	versionTransactions = 4
	versionIncremental  = 5
)

// ParseState parses a checkpoint's state, which the result aliases. It fails if the state is
// truncated or has an unknown version.
func ParseState(p []byte) (State, error) {
	r, s := &reader{rest: p}, State{make(map[uint64]*LogState), make(map[uint64]Moment)}
	for more := len(p) > 0; more; {
		version := r.uint(2)
		isPacked := version == versionIncremental
		if isPacked {
			version = r.uint(2)
		}
		if version < versionBase || version > versionTransactions {
			return s, fmt.Errorf("unsupported state version %d", version)
		}
		s.readSection(r, version, isPacked)
		more = isPacked && len(r.rest) > 0
	}
	return s, r.err
}

// readSection reads a whole state, or one section of an incremental state. The section replaces its
// logs and removes the deleted ones.
func (s *State) readSection(r *reader, version uint64, isPacked bool) {
	r.take(8 + 8 + 1)      // last log number, broker epoch, durability
	r.take(int(r.uint(4))) // quorum state
	for n := r.uint(4); n > 0 && r.err == nil; n-- {
		number := r.uint(8)
		s.Moments[number] = r.moment()
		s.Logs[number] = r.log(version, isPacked)
	}
	for n := r.uint(4); n > 0 && r.err == nil; n-- { // files and directories that await deletion
		r.take(8)
		r.take(int(r.uint(2)))
		r.take(int(r.uint(2)))
		r.take(1)
	}
	deleted := &reader{rest: r.take(8 * int(r.uint(4)))}
	for until := r.moment(); len(deleted.rest) > 0; {
		number := deleted.uint(8)
		s.Moments[number] = until
		delete(s.Logs, number)
	}
}

// The sizes of a state's parts.
const (
	epochBytes          = 12
	corruptRangeBytes   = 16
	compactionBytes     = 20 // per log, from versionCompaction on
	segmentTimesBytes   = 40
	producerBatchBytes  = 32
	producerMarkerBytes = 12 // from versionTransactions on
	openTxnBytes        = 16
	abortedTxnBytes     = 32
	rowBytes            = 61
)

func (r *reader) log(version uint64, isPacked bool) *LogState {
	const flagEitherName, flagRemote = 4, 8
	l := &LogState{}
	copy(l.Topic[:], r.take(16))
	l.Partition, l.Name = int32(r.uint32()), string(r.take(int(r.uint(2))))
	flags := r.uint(1)
	l.HasEitherName, l.Start = flags&flagEitherName != 0, r.int64()
	if l.LocalStart = l.Start; flags&flagRemote != 0 {
		l.LocalStart = r.int64()
	}
	l.End, l.SyncedEnd = r.int64(), r.int64()
	if version >= versionCompaction {
		r.take(compactionBytes)
	}
	l.LastBlock = r.take(int(r.uint(2)))
	l.Floor = floorIn(r.take(int(r.uint(4)) * epochBytes))
	l.IsCorrupt = len(r.take(int(r.uint(4))*corruptRangeBytes)) > 0
	r.skipProducers(version, isPacked)
	for n := r.uint(4); n > 0 && r.err == nil; n-- {
		l.Segments = append(l.Segments, r.segment(version))
	}
	l.Tail = r.rows(int(r.uint(4)))
	return l
}

// floorIn returns the floor, which is stored among the leader epochs as epoch -1 with a start below -1.
func floorIn(epochs []byte) int64 {
	for ; len(epochs) > 0; epochs = epochs[epochBytes:] {
		if start := int64(be.Uint64(epochs[4:])); int32(be.Uint32(epochs)) == -1 && start < -1 {
			return -2 - start
		}
	}
	return 0
}

func (r *reader) segment(version uint64) Segment {
	const flagGaps, flagGenerationName = 4, 8
	s := Segment{Base: r.int64(), End: r.int64(), Size: int64(r.uint32())}
	flags := r.uint(1)
	s.MayHaveGaps, s.HasGenerationName = flags&flagGaps != 0, flags&flagGenerationName != 0
	r.take(segmentTimesBytes)
	s.IndexEntries, _, s.IndexSum, _ = r.uint32(), r.uint32(), r.uint32(), r.uint32()
	if version >= versionCompaction {
		s.Generation = r.uint32()
		r.take(8)
	}
	return s
}

func (r *reader) rows(count int) []Row {
	p := r.take(count * rowBytes)
	rows := make([]Row, 0, len(p)/rowBytes)
	for ; len(p) > 0; p = p[rowBytes:] {
		rows = append(rows, Row{
			Base: int64(be.Uint64(p)), End: int64(be.Uint64(p[8:])), JournalSegment: be.Uint32(p[32:]), JournalPosition: be.Uint32(p[36:]),
			Position: int64(be.Uint32(p[40:])), Size: int64(be.Uint32(p[44:])), Epoch: int32(be.Uint32(p[48:])),
			Attributes: Attributes(be.Uint16(p[58:])), IsLost: p[60]&1 != 0,
		})
	}
	return rows
}

// skipProducers skips a log's producers and transactions.
func (r *reader) skipProducers(version uint64, isPacked bool) {
	if isPacked {
		r.take(1)
		r.take(int(r.uint(8)))
	} else {
		for n := r.uint(4); n > 0 && r.err == nil; n-- {
			r.take(8 + 2)
			r.take(int(r.uint(1)) * producerBatchBytes)
			if version >= versionTransactions {
				r.take(producerMarkerBytes)
			}
		}
	}
	if version < versionTransactions {
		return
	}
	if isPacked {
		r.take(8 + 8) // the range of earlier aborted transactions that are kept
	}
	r.take(8)
	r.take(int(r.uint(4)) * openTxnBytes)
	r.take(int(r.uint(4)) * abortedTxnBytes)
}

// reader reads big-endian fields. It keeps the first error, and returns zeros after that.
type reader struct {
	rest []byte
	err  error
}

var errShort = errors.New("state or entry is truncated")

func (r *reader) take(n int) []byte {
	if n < 0 || n > len(r.rest) {
		r.rest, r.err = nil, errShort
		return nil
	}
	p := r.rest[:n]
	r.rest = r.rest[n:]
	return p
}

// uint reads an unsigned integer of the given size.
func (r *reader) uint(bytes int) (n uint64) {
	for _, b := range r.take(bytes) {
		n = n<<8 | uint64(b)
	}
	return n
}

func (r *reader) int64() int64   { return int64(r.uint(8)) }
func (r *reader) uint32() uint32 { return uint32(r.uint(4)) }
func (r *reader) moment() Moment { return Moment{r.uint(8), r.uint(4)} }
