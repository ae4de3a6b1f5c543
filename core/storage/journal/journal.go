package journal

import (
	"errors"
	"fmt"
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/metric"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/record"
	"barnabas/core/task"
)

// Options are the bounds of a journal.
type Options struct {
	Folder         string
	SegmentBytes   int // of a new segment; a multiple of env.BlockBytes. Segments become larger for large entries, see grow.go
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

// ErrFull is returned when data may not enter the journal until somebody makes room on the disk (rule J14).
var ErrFull = errors.New("the journal is full")

// ErrBusy is returned when data may not enter the journal yet: partition logs have to catch up, and OnRoom tells when.
var ErrBusy = errors.New("the journal is full until partition logs have caught up")

// ErrOffline is returned when the journal failed: its directory is offline until a restart (rules S5, S14).
var ErrOffline = errors.New("the log directory is offline")

// Marks tell how far commits are. Both are inclusive sequences.
type Marks struct {
	Written uint64 // the write returned; survives the process
	Durable uint64 // synced; survives a power loss
}

// Journal is an open journal. All its methods run on the loop; none waits but those that take a task.
type Journal struct {
	env     env.Env
	options Options
	id      identity

	syncBytes        int // env.LimitUnsyncedJournal
	eagerCommitBytes int // env.LimitEagerCommit

	format       uint16 // of the next checkpoint
	generation   uint64
	sequence     uint64     // of the last commit opened
	hash         uint64     // of the last commit sealed
	table        []byte     // of the last commit sealed
	segments     []*segment // in use, by number without gaps; the first is number first
	first        uint32
	spares       []*segment       // recycled: whole files that wait for a new number
	preparing    uint32           // the segment that is being made; 0: none
	onPrepare    func(*task.Task) // runPrepareSegment
	starved      error            // why there is no next segment, as long as that is so
	replenishing bool             // a spare is being made
	growth       growth
	closed       bool
	position     Location // where the next commit goes
	writtenEnd   Location // the end of the last commit whose write returned, and all before it: files can be read up to here

	open     *commit
	queue    ordered.Queue[*commit] // sealed and not yet submitted
	inFlight ordered.Queue[*commit] // submitted, in order
	kept     []*commit              // over, to be used again
	marks    Marks
	dirty    []*segment // hold written bytes that are not synced
	syncing  bool
	unsynced int    // bytes written since the last sync began
	syncTo   uint64 // the last written commit that counts only when durable (rule S9)

	arena           *arena
	lastExternalID  uint32     // see Beside
	reservedBytes   int        // bytes that may still have to enter
	successor       task.Timer // rule J4
	witnessed       uint64     // the commit that gets one when it fires
	onSuccessorDue  func()     // succeed
	movedAt         task.Instant
	syncTimer       *task.Timer
	moved           func(Marks)
	failed          func(error)
	roomMoved       func()
	wants           func(error)
	failure         error
	lastTable       bool   // whether the last sealed commit holds entries
	lastFull        uint64 // the last sealed one that does
	declared        uint64 // what the last sealed one declares durable
	checkpointFiles checkpointFiles
	lastCheckpoint  checkpoint // the newest, without its state
	waits           []durableWaiter
	unfinished      []string // names of segments whose making was cut off, or that new ones can't be made of
	resuming        bool     // what the start found is being written anew
	unproven        uint64   // the last commit that the start found and does not know to be durable; 0: none
	cautious        bool     // redo would begin before those yet
	proven          uint64   // the commit before them, then
	counts          Counts
}

// OnMarks has f called whenever a mark moved.
func (j *Journal) OnMarks(f func(Marks)) { j.moved = f }

// OnFailure has f called once, when the journal fails for good.
func (j *Journal) OnFailure(f func(error)) { j.failed = f }

// OnRoom has f called when what Room answers may have changed: segments were recycled, or the disk turned out to be full.
func (j *Journal) OnRoom(f func()) { j.roomMoved = f }

// OnWant has f called whenever the journal lacks space or a descriptor, with the disk's error: for its next segment, or for a write. The same
// is tried again.
func (j *Journal) OnWant(f func(error)) { j.wants = f }

// notifyShortage is told of an error after which the same is tried again.
func (j *Journal) notifyShortage(err error) {
	if j.wants != nil {
		j.wants(err)
	}
}

func (j *Journal) notifyCapacity() {
	if j.roomMoved != nil {
		j.roomMoved()
	}
}

// Counts are of commits whose write returned, since the journal was opened.
type Counts struct {
	Bytes int64
	Took  metric.Histogram // a commit's write, with its sync under durability=fsync
}

// Counts returns them.
func (j *Journal) Counts() Counts { return j.counts }

// BytesMax returns how much the journal may take.
func (j *Journal) BytesMax() int { return j.options.BytesMax }

// Marks returns how far commits are.
func (j *Journal) Marks() Marks { return j.marks }

// Failure returns why the journal failed, or nil.
func (j *Journal) Failure() error { return j.failure }

// BytesUsed returns how much of BytesMax is taken.
func (j *Journal) BytesUsed() int {
	used := j.Distance(Location{Segment: j.first}, j.position)
	for n := j.first; n <= j.growth.lastOldSegment && n < j.position.Segment; n++ { // of those from before segments grew
		used -= j.options.SegmentBytes - j.segmentBytes(n)
	}
	return used
}

// Distance returns how many bytes there are from one place to another, if all segments are as large as new ones.
func (j *Journal) Distance(from, to Location) int {
	return int(to.Segment-from.Segment)*j.options.SegmentBytes + int(to.Position) - int(from.Position)
}

// Position returns where the next commit goes.
func (j *Journal) Position() Location { return j.position }

// Waiting returns how many bytes were appended and are not written yet.
func (j *Journal) Waiting() int {
	waits := max(0, j.Distance(j.writtenEnd, j.position))
	if j.open != nil {
		waits += j.open.payload
	}
	return waits
}

// First returns the number of the oldest segment in use: places in older ones are gone.
func (j *Journal) First() uint32 { return j.first }

// exceedsLimit says whether a segment would exceed the bound.
func (j *Journal) exceedsLimit(number uint32) bool {
	return int(number-j.first+1)*j.options.SegmentBytes > j.options.BytesMax
}

// Room says whether size bytes of data may enter: the last sixteenth is for control entries (rule J14), and so is all that is
// left when the disk has no room for the next segment. Control entries themselves never wait, and exceed the bound if they must: a full
// journal is freed by a checkpoint, which waits for the commits before it.
func (j *Journal) Room(size int) error { return j.checkCapacity(size, j.options.BytesMax/16) }

// RoomForOffsets is Room for the offsets that groups commit: they may go on in half of what is kept for control entries, so that
// consumers go on while producers wait.
func (j *Journal) RoomForOffsets(size int) error { return j.checkCapacity(size, j.options.BytesMax/32) }

// checkCapacity says whether size bytes may enter, and leave so many free.
func (j *Journal) checkCapacity(size, kept int) error {
	if j.failure != nil {
		return fmt.Errorf("%w: %w", ErrOffline, j.failure)
	}
	if j.starved != nil {
		j.env.Probe.Sometimes(env.MarkJournalFull)
		return fmt.Errorf("%w: it has no next segment, since %s: %w", ErrFull, Advice(j.starved), j.starved)
	}
	if !j.Holds(size) {
		return j.startGrowth(size)
	}
	limit := j.options.BytesMax - kept
	// A large entry may leave the rest of its segment unused.
	if j.BytesUsed()+2*(size+j.reservedBytes)+env.BlockBytes > limit {
		j.env.Probe.Sometimes(env.MarkJournalFull)
		return fmt.Errorf("%w: %d of journal.max.bytes=%d are in use and not yet in partition logs; is the disk slow?",
			ErrBusy, j.BytesUsed(), j.options.BytesMax)
	}
	return nil
}

// Append adds an entry to the open commit and returns where its payload stands and the memory that holds it, which the
// caller may still patch in this step. mustSync is for entries that count only when durable (rule S9).
// Requires: Room said yes for data.
func (j *Journal) Append(e Entry, payload []byte, mustSync bool) (Location, []byte) {
	j.checkKind(e.Kind)
	return j.append(e, payload, mustSync, j.openFor(e.size(), len(payload)))
}

// AppendWithin is Append of a payload that begins so many bytes behind the beginning of a block: if it does so in another file
// too, its whole blocks can be written there from here. What is left before it is zeros.
func (j *Journal) AppendWithin(e Entry, payload []byte, mustSync bool, within int) (Location, []byte) {
	c := j.openFor(e.size(), len(payload)+env.BlockBytes)
	at := c.start + HeaderBytes + c.payload
	gap := (within - at) & (env.BlockBytes - 1)
	clear(c.chunk.memory[at : at+gap])
	c.payload += gap
	return j.append(e, payload, mustSync, c)
}

func (j *Journal) append(e Entry, payload []byte, mustSync bool, c *commit) (Location, []byte) {
	at := c.start + HeaderBytes + c.payload
	memory := c.chunk.memory[at : at+len(payload)]
	copy(memory, payload)
	e.Position, e.Bytes = uint32(HeaderBytes+c.payload), uint32(len(payload))
	if e.Kind == Append && len(payload) >= minChecksumReuseBytes {
		c.checksummed = append(c.checksummed, span{c.payload, c.payload + len(payload)})
		j.env.Probe.Sometimes(env.MarkBatchSummed)
	}
	c.payload += len(payload)
	c.table = e.append(c.table)
	c.entries++
	c.mustSync = c.mustSync || mustSync
	c.chunk.used = uint32(at + len(payload))
	// Sealing takes checksums, so it waits until the caller has patched the memory: the next entry, or the step's end.
	return Location{c.at.Segment, c.at.Position + e.Position}, memory
}

// openFor returns the open commit with room for one more entry, after sealing one that has none.
func (j *Journal) openFor(entry, payload int) *commit {
	if c := j.open; c != nil {
		if j.fits(c, entry+payload) && !j.tableTooLong(c, entry) && !(c.entries > 0 && j.env.Probe.Chance(env.SiteCommitTiny)) {
			return c
		}
		j.seal()
	}
	need := roundUp(HeaderBytes + payload + entry + len(j.table) + env.BlockBytes)
	for int(j.position.Position)+need > j.segmentBytes(j.position.Segment) {
		if j.position.Position == segmentHeaderBytes {
			assert.That(j.position.Segment <= j.growth.lastOldSegment && payload > 0, "an entry fits into a segment")
			j.openFor(0, 0) // the segment is from before they grew; the chain of commits goes through it
			j.seal()
			need = roundUp(HeaderBytes + payload + entry + len(j.table) + env.BlockBytes)
		}
		j.position = Location{j.position.Segment + 1, segmentHeaderBytes}
		j.env.Probe.Sometimes(env.MarkJournalRolled)
	}
	j.sequence++
	c := j.newCommit()
	c.at, c.header.sequence = j.position, j.sequence
	c.chunk, c.start = j.memoryFor(need)
	j.open = c
	return c
}

// tableTooLong says whether one more entry would make the commit's table long: the next commit has a copy of it, and a large batch beside that.
func (j *Journal) tableTooLong(c *commit, entry int) bool {
	return c.entries > 0 && entry > longEntryBytes && len(c.table)+entry > j.options.SegmentBytes/8
}

// longEntryBytes is more than what an entry of a small append has.
const longEntryBytes = 256

// fits says whether the open commit can take so many more bytes without outgrowing its bound, its chunk or its segment.
func (j *Journal) fits(c *commit, more int) bool {
	bytes := c.bytes(len(j.table))
	with := bytes + more + env.BlockBytes
	return bytes < j.options.CommitBytesMax && c.start+with <= len(c.chunk.memory) &&
		int(c.at.Position)+with <= j.segmentBytes(c.at.Segment)
}

// memoryFor returns the memory that mirrors the journal's position: the rest of the newest chunk, or a new one.
func (j *Journal) memoryFor(need int) (*chunk, int) {
	at := j.position
	if c := j.arena.newest; c != nil && c.segment == at.Segment && c.base+c.used == at.Position { // a gap would pass for memory of the file
		start := int(at.Position - c.base)
		if start+need <= len(c.memory) {
			c.pins++
			return c, start
		}
	}
	// Memory for more than the rest of the segment would never be used, and count all the same.
	size := min(max(j.options.ChunkBytes, need), max(j.segmentBytes(at.Segment)-int(at.Position), need))
	return j.arena.add(at.Segment, at.Position, size), 0
}

// seal closes the open commit and queues it.
func (j *Journal) seal() {
	c := j.open
	j.open = nil
	memory := c.chunk.memory
	end := c.start + HeaderBytes + c.payload
	end += copy(memory[end:], c.table)
	end += copy(memory[end:], j.table)
	total := roundUp(end - c.start)
	clear(memory[end : c.start+total])
	c.chunk.used = uint32(c.start + total)

	payload := memory[c.start+HeaderBytes : c.start+HeaderBytes+c.payload]
	c.header = commitHeader{
		journalID: j.id.journal, flags: c.header.flags, generation: j.generation, sequence: c.header.sequence,
		at: c.at, total: uint32(total), payload: uint32(c.payload), table: uint32(len(c.table)),
		previousTable: uint32(len(j.table)), previousHash: j.hash, knownDurable: j.declarableDurable(),
		payloadSum: c.payloadSum(payload), tableSum: record.Checksum(c.table), previousSum: record.Checksum(j.table),
	}
	j.hash = c.header.encode(memory[c.start:])
	j.table, c.table, j.lastTable = c.table, j.table, c.entries > 0
	if j.declared = c.header.knownDurable; j.lastTable {
		j.lastFull = c.header.sequence
	}
	j.position.Position += uint32(total)
	if c.entries > 1 {
		j.env.Probe.Sometimes(env.MarkCommitGrouped)
	}
	j.queue.Push(c)
}

// declarableDurable returns the highest commit that a commit may declare durable, and with it all before. As long as redo would begin
// before what the start found and does not know to be durable, that is the commit before: a power loss may take those, and leave
// what was written behind them.
func (j *Journal) declarableDurable() uint64 {
	if j.cautious {
		return min(j.proven, j.marks.Durable)
	}
	return j.marks.Durable
}

// Flush lets what was appended leave, at the end of a step: one commit while none is in flight, more only when large.
// Everything else waits for the one in flight and goes in one write after it.
func (j *Journal) Flush() {
	if j.failure != nil || j.closed {
		return
	}
	if j.env.Probe.Chance(env.SiteArenaDrop) {
		j.arena.shrink(0)
	}
	if c := j.open; c != nil {
		busy := j.inFlight.Len() + j.queue.Len()
		large := busy == 1 && c.payload >= j.eagerCommitBytes
		if busy == 0 || large || j.env.Probe.Chance(env.SiteCommitEarly) {
			j.seal()
		}
	}
	j.submit()
}

// submit starts the writes of queued commits whose segment is ready.
func (j *Journal) submit() {
	for j.queue.Len() > 0 && j.failure == nil {
		c := j.queue.First()
		s := j.segment(c.at.Segment)
		if s == nil {
			j.prepareSegment(c.at.Segment)
			return
		}
		j.inFlight.Push(j.queue.Pop())
		c.submittedAt, c.segment = j.env.Loop.Now(), s
		j.write(c)
		if !j.exceedsLimit(c.at.Segment + 1) {
			j.prepareSegment(c.at.Segment + 1)
		}
	}
}

func (j *Journal) segment(number uint32) *segment {
	if number < j.first || int(number-j.first) >= len(j.segments) {
		return nil
	}
	return j.segments[number-j.first]
}

// segmentBytes returns how much of a segment is written, whether it is there yet or not. Of one that was made under another setting it is
// not more than of new ones, or the rest of a single one might be more than the whole journal may take now; but what the start writes
// anew has to fit.
func (j *Journal) segmentBytes(number uint32) int {
	s := j.segment(number)
	switch {
	case s == nil && number <= j.growth.lastOldSegment:
		return j.growth.oldSegmentBytes
	case s == nil:
		return j.options.SegmentBytes
	case j.resuming:
		return int(s.bytes)
	default:
		return min(int(s.bytes), j.options.SegmentBytes)
	}
}

// write writes a commit, in the way the setting asks.
func (j *Journal) write(c *commit) {
	p := c.chunk.memory[c.start : c.start+int(c.header.total)]
	if j.options.Synced {
		c.result = c.segment.file.WriteSync(p, int64(c.at.Position))
	} else {
		c.result = c.segment.file.WriteCached(p, int64(c.at.Position))
	}
	if mutant.On(mutant.AckBeforeSync) {
		sequence := c.header.sequence
		j.env.Loop.Later(func() { j.advanceMarks(Marks{sequence, sequence}) })
	}
	c.result.Then(c.onWritten)
}

func (j *Journal) onWritten(c *commit, err error) {
	c.result.Release()
	if j.failure != nil {
		return
	}
	if retryable(err) {
		j.notifyShortage(err)
		j.env.Loop.At(j.env.Loop.Now().Add(retryDelay), func() {
			if j.failure == nil {
				j.write(c)
			}
		})
		return
	}
	if mutant.On(mutant.SyncErrorIgnored) {
		err = nil
	}
	if err != nil {
		j.fail(err)
		return
	}
	c.written = true
	j.counts.Bytes += int64(c.header.total)
	j.counts.Took.Observe(j.env.Loop.Now().Sub(c.submittedAt))
	if !j.options.Synced {
		j.markDirty(c.segment)
		j.unsynced += int(c.header.total)
	}
	marks := j.marks
	for j.inFlight.Len() > 0 && j.inFlight.First().written {
		first := j.inFlight.Pop()
		j.arena.unpin(first.chunk)
		marks.Written = first.header.sequence
		j.writtenEnd = Location{first.at.Segment, first.at.Position + first.header.total}
		if j.options.Synced {
			marks.Durable = first.header.sequence
		}
		if first.mustSync {
			j.syncTo = max(j.syncTo, first.header.sequence)
		}
		j.keep(first)
	}
	j.advanceMarks(marks)
	if !j.options.Synced {
		j.scheduleSync()
	}
	j.Flush()
}

func (j *Journal) advanceMarks(m Marks) {
	m.Written, m.Durable = max(m.Written, j.marks.Written), max(m.Durable, j.marks.Durable)
	if m == j.marks {
		return
	}
	j.marks, j.movedAt = m, j.env.Loop.Now()
	j.env.Probe.Sometimes(env.MarkCommitStable)
	j.scheduleWitness()
	j.wakeDurableWaiters()
	if j.moved != nil {
		j.moved(m)
	}
}

// scheduleWitness gives the last commit an empty successor if nothing else follows it soon (rule J4).
func (j *Journal) scheduleWitness() {
	if mutant.On(mutant.LastCommitUnwitnessed) {
		return
	}
	busy := j.marks.Written < j.sequence || j.open != nil
	if j.successor.IsSet() || !j.needsWitness() || busy || j.failure != nil || j.closed {
		return
	}
	j.witnessed = j.sequence
	j.env.Loop.Arm(&j.successor, j.movedAt.Add(witnessDelay), j.onSuccessorDue)
}

// needsWitness says whether an empty commit would have something to tell: that the last one was there, or under
// durability=replicated, where the sync comes later, that it is durable. Else damage to it would pass for a tear, and take what lies
// behind it along.
func (j *Journal) needsWitness() bool {
	return j.lastTable || !j.options.Synced && j.declared < j.lastFull && j.declarableDurable() >= j.lastFull
}

func (j *Journal) writeWitness() {
	if j.sequence == j.witnessed && j.failure == nil && !j.closed {
		j.openFor(0, 0)
		j.seal()
		j.submit()
	} else {
		j.scheduleWitness()
	}
}

// fail takes the journal offline for good. Nothing in flight is taken back or tried again (rule S5).
func (j *Journal) fail(err error) {
	if j.failure != nil {
		return
	}
	j.failure = err
	j.wakeDurableWaiters()
	if j.failed != nil {
		j.failed(err)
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
