package journal

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/metric"
)

// Options configures a journal.
type Options struct {
	Dir string
	// size of a new segment, a multiple of env.BlockBytes; grows for large entries, see
	// segment_grow.go
	SegmentBytes   int
	BytesMax       int // total size of all segments
	CommitBytesMax int // a commit is sealed at this size; one large entry may exceed it
	BatchBytesMax  int // the largest entry; 0 means half a segment
	ArenaBytesMax  int
	ChunkBytes     int
	// Synced acknowledges a commit once it is durable (durability=fsync). Otherwise a commit is
	// acknowledged once its write returns (durability=replicated), unless it holds an entry that
	// must always be synced (rule S9).
	Synced bool
	// Existing makes Open fail if it finds no journal.
	Existing bool
	// IsExported means that a clean stop has left all records in the partition logs.
	IsExported bool
	// AdmitsUnallocated lets data queue for segments that do not exist yet, as control entries do. It
	// gives up rule J14 on a full disk, and is for tests that append several segments in one step.
	AdmitsUnallocated bool
	// DiskSpace, if not nil, returns the size of the file system and its usable bytes, which are
	// negative if unknown. It is called off the loop.
	DiskSpace func() (total, usable int64)
}

// Journal timings.
const (
	witnessDelay = 10 * time.Millisecond  // rule J4
	syncInterval = time.Second            // the longest that a commit stays unsynced (rule J6)
	retryDelay   = 100 * time.Millisecond // after ENOSPC or EDQUOT, before repeating the same write (rule S5)
)

// Marks holds the journal's progress as inclusive commit sequences.
type Marks struct {
	Written uint64 // the write returned; survives a process crash
	Durable uint64 // synced; survives a power loss
}

// Journal is an open journal. All methods run on the event loop, and only those that take a task
// wait.
//
// Invariants: marks.Durable ≤ marks.Written ≤ sequence, and writtenEnd is not beyond position. Once
// failure is set, no further commit is submitted (rule S5).
type Journal struct {
	env              env.Env
	options          Options
	id               identity
	eagerCommitBytes int // simhook.KnobEagerCommit

	format     uint16 // format version of the next checkpoint
	generation uint64
	sequence   uint64   // sequence number of the last commit that was opened
	position   Location // where the next commit goes
	writtenEnd Location // the end of the commits whose writes have all returned: files can be read up to here
	marks      Marks
	failure    error
	closed     bool

	commits commitPipeline
	sealed  sealedCommit
	witness witnessState
	syncer  syncer
	files   segmentFiles
	growth  growth
	startup startupState

	arena          *arena
	lastExternalID uint32 // the last ID that AllocateExternal assigned
	reservedBytes  int    // for large appends that may still have to be journaled

	checkpointFiles checkpointFiles
	lastCheckpoint  checkpoint // without its state

	callbacks callbacks
	counts    Counts
}

// sealedCommit describes the last commit that was sealed. The next commit repeats its hash and its
// table, which links the commits into a chain (rule J2).
type sealedCommit struct {
	hash         uint64
	table        []byte
	hasEntries   bool
	knownDurable uint64 // the sequence that it declares durable
	lastNonEmpty uint64 // the sequence of the last sealed commit that has entries
}

// callbacks are the functions that the journal's owner has registered. Each may be nil.
type callbacks struct {
	onMarks    func(Marks)
	onFailure  func(error)
	onCapacity func()
	onShortage func(error)
}

// OnMarks registers f to be called whenever a mark advances.
func (j *Journal) OnMarks(f func(Marks)) { j.callbacks.onMarks = f }

// OnFailure registers f to be called once, when the journal fails permanently.
func (j *Journal) OnFailure(f func(error)) { j.callbacks.onFailure = f }

// OnCapacity registers f to be called when the result of CheckCapacity may have changed, because
// segments were created or recycled, or the disk is full.
func (j *Journal) OnCapacity(f func()) { j.callbacks.onCapacity = f }

// OnShortage registers f to be called with the error whenever creating a segment or writing a
// commit runs out of disk space or file descriptors. The operation is retried.
func (j *Journal) OnShortage(f func(error)) { j.callbacks.onShortage = f }

// notifyShortage reports an error that will be retried.
func (c *callbacks) notifyShortage(err error) {
	if c.onShortage != nil {
		c.onShortage(err)
	}
}

func (c *callbacks) notifyCapacity() {
	if c.onCapacity != nil {
		c.onCapacity()
	}
}

// Counts holds statistics of the commits written since the journal was opened.
type Counts struct {
	Bytes           int64
	CheckpointBytes int64            // written to the checkpoint files, including preallocation
	Took            metric.Histogram // write latency, including the sync under durability=fsync
}

// Counts returns the commit statistics.
func (j *Journal) Counts() Counts {
	counts := j.counts
	counts.CheckpointBytes = j.checkpointFiles.written
	return counts
}

// Marks returns the written and durable sequences.
func (j *Journal) Marks() Marks { return j.marks }

// Failure returns the error that failed the journal, or nil.
func (j *Journal) Failure() error { return j.failure }

// Distance returns the number of bytes between two locations, assuming that all segments have the
// current segment size.
func (j *Journal) Distance(from, to Location) int {
	return int(to.Segment-from.Segment)*j.options.SegmentBytes + int(to.Position) - int(from.Position)
}

// Position returns the location of the next commit.
func (j *Journal) Position() Location { return j.position }

// UnwrittenBytes returns the number of bytes appended but not yet written.
func (j *Journal) UnwrittenBytes() int {
	waitingBytes := max(0, j.Distance(j.writtenEnd, j.position))
	if j.commits.open != nil {
		waitingBytes += j.commits.open.payload
	}
	return waitingBytes
}

// FirstSegment returns the number of the oldest segment in use. Locations in older segments are
// invalid.
func (j *Journal) FirstSegment() uint32 { return j.files.first }

// segmentBytes returns the usable size of a segment, whether or not it exists yet. A segment
// created under another configuration is limited to the current segment size, because its remainder
// alone might exceed the journal's size limit. The exception is that the batches which recovery
// rewrites must fit.
func (j *Journal) segmentBytes(number uint32) int {
	s := j.files.segment(number)
	switch {
	case s == nil && number <= j.growth.lastOldSegment:
		return j.growth.oldSegmentBytes
	case s == nil:
		return j.options.SegmentBytes
	case j.startup.resuming:
		return int(s.bytes)
	default:
		return min(int(s.bytes), j.options.SegmentBytes)
	}
}

// fail takes the journal offline permanently. Writes in flight are neither undone nor retried (rule
// S5).
func (j *Journal) fail(err error) {
	if j.failure != nil {
		return
	}
	j.failure = err
	j.wakeDurableWaiters()
	if j.callbacks.onFailure != nil {
		j.callbacks.onFailure(err)
	}
}

// Fail takes the journal offline permanently because its directory has failed.
func (j *Journal) Fail(err error) { j.fail(err) }

// ID returns the journal's ID.
func (j *Journal) ID() [16]byte { return j.id.journal }

// Generation returns the number of times the journal has been opened, including this time.
func (j *Journal) Generation() uint64 { return j.generation }

// LastSequence returns the sequence of the commit that holds the latest entry.
func (j *Journal) LastSequence() uint64 { return j.sequence }
