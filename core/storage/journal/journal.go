package journal

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/metric"
)

// Options are the bounds of a journal.
type Options struct {
	Dir            string
	SegmentBytes   int // of a new segment; a multiple of env.BlockBytes. Segments become larger for large entries, see segment_grow.go
	BytesMax       int // of all segments together
	CommitBytesMax int // a commit is sealed at this size; one large entry may exceed it
	BatchBytesMax  int // the largest entry; 0: half a segment
	ArenaBytesMax  int
	ChunkBytes     int
	// Synced: a commit is stable when it is durable (durability=fsync). Otherwise when its write returned
	// (durability=replicated); commits with entries that are always synced are durable first all the same (rule S9).
	Synced bool
	// Existing: there was a journal, so there must be one.
	Existing bool
}

// Timings of the journal.
const (
	witnessDelay = 10 * time.Millisecond  // rule J4
	syncInterval = time.Second            // how long an unsynced commit stays so (rule J6)
	retryDelay   = 100 * time.Millisecond // after ENOSPC and EDQUOT: the same bytes, the same place (rule S5)
)

// Marks tell how far commits are. Both are inclusive sequences.
type Marks struct {
	Written uint64 // the write returned; survives the process
	Durable uint64 // synced; survives a power loss
}

// Journal is an open journal. All methods run on the event loop, and only those that take a task wait.
//
// Invariants: marks.Durable ≤ marks.Written ≤ sequence, and writtenEnd is not beyond position. Once
// failure is set, no further commit is submitted (rule S5).
type Journal struct {
	env              env.Env
	options          Options
	id               identity
	eagerCommitBytes int // env.LimitEagerCommit

	format     uint16 // of the next checkpoint
	generation uint64
	sequence   uint64   // of the last commit that was opened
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
	lastExternalID uint32 // see Beside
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

// OnMarks has f called whenever a mark moved.
func (j *Journal) OnMarks(f func(Marks)) { j.callbacks.onMarks = f }

// OnFailure has f called once, when the journal fails for good.
func (j *Journal) OnFailure(f func(error)) { j.callbacks.onFailure = f }

// OnCapacity has f called when what Room answers may have changed: segments were recycled, or the disk turned out to be full.
func (j *Journal) OnCapacity(f func()) { j.callbacks.onCapacity = f }

// OnShortage has f called whenever the journal lacks space or a descriptor, with the disk's error: for its next segment, or for a write. The same
// is tried again.
func (j *Journal) OnShortage(f func(error)) { j.callbacks.onShortage = f }

// notifyShortage is told of an error after which the same is tried again.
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

// Counts are of commits whose write returned, since the journal was opened.
type Counts struct {
	Bytes int64
	Took  metric.Histogram // a commit's write, with its sync under durability=fsync
}

// Counts returns them.
func (j *Journal) Counts() Counts { return j.counts }

// Marks returns how far commits are.
func (j *Journal) Marks() Marks { return j.marks }

// Failure returns why the journal failed, or nil.
func (j *Journal) Failure() error { return j.failure }

// Distance returns how many bytes there are from one place to another, if all segments are as large as new ones.
func (j *Journal) Distance(from, to Location) int {
	return int(to.Segment-from.Segment)*j.options.SegmentBytes + int(to.Position) - int(from.Position)
}

// Position returns where the next commit goes.
func (j *Journal) Position() Location { return j.position }

// UnwrittenBytes returns how many bytes were appended and are not written yet.
func (j *Journal) UnwrittenBytes() int {
	waitingBytes := max(0, j.Distance(j.writtenEnd, j.position))
	if j.commits.open != nil {
		waitingBytes += j.commits.open.payload
	}
	return waitingBytes
}

// FirstSegment returns the number of the oldest segment in use: places in older ones are gone.
func (j *Journal) FirstSegment() uint32 { return j.files.first }

// segmentBytes returns how much of a segment is written, whether it is there yet or not. Of one that was made under another setting it is
// not more than of new ones, or the rest of a single one might be more than the whole journal may take now; but what the start writes
// anew has to fit.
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

// fail takes the journal offline for good. Nothing in flight is taken back or tried again (rule S5).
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

// Fail takes the journal offline for a reason of its directory's, and for good.
func (j *Journal) Fail(err error) { j.fail(err) }

// ID returns the journal's id.
func (j *Journal) ID() [16]byte { return j.id.journal }

// Generation returns how often the journal was opened, also by this process.
func (j *Journal) Generation() uint64 { return j.generation }

// LastSequence returns the sequence of the commit that took the last entry.
func (j *Journal) LastSequence() uint64 { return j.sequence }
