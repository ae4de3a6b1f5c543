package storage

import (
	"errors"
	"fmt"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage/internal/epochs"
	"barnabas/core/storage/internal/producers"
	"barnabas/core/storage/journal"
)

// LogNumber names a log within its directory. It is never reused (rule J7); 0 is no log.
type LogNumber uint64

// Epochs is the read-only view of a log's leader epochs.
type Epochs = epochs.History

// EpochStart is the offset at which a leader epoch begins.
type EpochStart = epochs.Entry

// Log is one replica of a partition.
//
// Invariants: start ≤ end and durableEnd ≤ end, as Audit checks. All methods run on the event
// loop. A task that waits must afterwards check that version is unchanged and that the log is still
// in its directory, because anything may have happened meanwhile.
type Log struct {
	Number    LogNumber
	TopicID   [16]byte
	Partition int32
	Name      string // of its partition directory in Kafka's layout

	directory  *Directory
	config     LogConfig
	alwaysSync bool // appends are synced before they are acknowledged, whatever the durability config (rule S9)

	start         record.Offset // the log start offset
	end           record.Offset // the log end offset
	durableStart  record.Offset // the log start offset that a crash would leave
	durableEnd    record.Offset // batches below it may be acknowledged (rule S1)
	highWatermark record.Offset // no truncation below it is expected
	onDurable     func()

	// version is incremented whenever batches are removed or moved: by truncation, retention,
	// compaction or deletion. Work that began under an older version is obsolete.
	version uint64

	segments segmentList
	tail     logTail
	bytes    int64 // of all segments
	gaps     offsetGaps
	corrupt  corruptRanges

	epochs    epochs.Cache
	producers producers.State // as of end
	anchor    tailAnchor

	writeback  writebackState
	lastBlock  lastBlock
	large      largeAppendState
	dir        partitionDir
	locks      logLocks
	reads      readState
	compaction compactionState
	txnSync    txnSyncState

	commitIndex    int            // the log's index in the advances of the newest commit, if it is among them
	checkpointedAt journal.Moment // of the state that recovery loaded: entries up to it are not replayed
}

// logLocks serialize the tasks that work on a log's files.
//
// Lock order: sync, then files, then dirSync.
type logLocks struct {
	sync    taskMutex // held to sync the files: a successful sync proves nothing if a concurrent one fails
	files   taskMutex // held to write to the files, see lockFiles
	dirSync taskMutex // held to sync the partition directory
}

func newLog(d *Directory, number LogNumber, topicID [16]byte, partition int32, name string) *Log {
	return &Log{
		Number: number, TopicID: topicID, Partition: partition, Name: name, directory: d, config: defaultConfig(),
		alwaysSync: isMetadataTopic(topicID),
	}
}

// Start returns the log start offset.
func (l *Log) Start() record.Offset { return l.start }

// DurableStart returns the log start offset that a crash leaves in force.
func (l *Log) DurableStart() record.Offset { return l.durableStart }

// End returns the log end offset: what was appended.
func (l *Log) End() record.Offset { return l.end }

// DurableEnd returns the end of what this replica may promise (rule S1).
func (l *Log) DurableEnd() record.Offset { return l.durableEnd }

// Epochs returns the log's leader epochs.
func (l *Log) Epochs() *Epochs { return &l.epochs.History }

// Bytes returns the size of the log's batches.
func (l *Log) Bytes() int64 { return l.bytes }

// OnDurable has f called whenever the stable end, or the stable start, moved forward, and when something turned out to be damaged.
func (l *Log) OnDurable(f func()) { l.onDurable = f }

// AdvanceHighWatermark says that no truncation below the offset is expected any more: the high watermark. Batches above it are kept at hand.
func (l *Log) AdvanceHighWatermark(offset record.Offset) {
	l.highWatermark = max(l.highWatermark, offset)
	l.producers.Txns.AdvanceHighWatermark(l.highWatermark)
}

// KnownHighWatermark returns an offset that the high watermark had reached: in this process, or by the last checkpoint.
func (l *Log) KnownHighWatermark() record.Offset { return max(l.highWatermark, l.anchor.offset) }

// AppendAsLeader gives the batch the next offsets and the epoch, appends it, and returns its base offset. p is copied.
// Errors: ErrBusy, ErrStopping, journal.ErrFull, journal.ErrOffline. Requires: the batch was checked, and its producer too.
func (l *Log) AppendAsLeader(p []byte, h record.Header, epoch record.LeaderEpoch) (record.Offset, error) {
	if err := l.checkLeaderCapacity(len(p)); err != nil {
		return -1, err
	}
	if !l.admitsBatch(h.Attributes) {
		return -1, ErrBusy
	}
	assert.That(h.Length == len(p), "a leader appends one batch at a time")
	h.BaseOffset, h.LeaderEpoch = l.end, epoch
	if epoch > l.epochs.Latest() {
		l.BeginEpoch(epoch)
	}
	record.Patch(l.appendBatch(p, &h, len(p)), h.BaseOffset, epoch)
	return h.BaseOffset, nil
}

// AppendAsFollower appends batches as the leader sent them and returns the new end. Each must begin where the log ends, or beyond
// it (see bridge), and have been checked (rule S8). p is copied. Errors: ErrBusy, journal.ErrFull,
// journal.ErrOffline, a gap.
func (l *Log) AppendAsFollower(p []byte) (record.Offset, error) {
	for len(p) > 0 {
		h, err := record.ParseHeader(p)
		if err != nil {
			return l.end, err
		}
		switch {
		case h.BaseOffset > l.end: // another program has compacted the leader's log, which sends what is left of it
			epoch := l.epochs.Latest()
			if epoch < 0 {
				epoch = h.LeaderEpoch
			}
			if err := l.fillGap(h.BaseOffset, epoch); err != nil {
				return l.end, err
			}
		case h.Count == 0 && h.ProducerID == record.NoProducer && h.BaseOffset < l.end && l.end < h.EndOffset():
			// The leader's compaction has put one empty batch in the place of several, and this log ends among those.
			if err := l.fillGap(h.EndOffset(), h.LeaderEpoch); err != nil {
				return l.end, err
			}
			p = p[h.Length:]
			continue
		}
		if !l.canFollow(h.BaseOffset, h.EndOffset()) {
			return l.end, fmt.Errorf("batch at offset %d does not follow the log's end %d", h.BaseOffset, l.end)
		}
		if h.BaseOffset < l.end && len(l.segments) > 0 { // a cut has left an empty segment, which begins behind this batch's first offset
			l.Reset(l.start)
		}
		if err := l.checkCapacity(h.Length); err != nil {
			return l.end, err
		}
		if !l.admitsBatch(h.Attributes) {
			return l.end, ErrBusy
		}
		l.appendBatch(p[:h.Length], &h, len(p))
		p = p[h.Length:]
	}
	return l.end, nil
}

// fillGap appends empty batches up to an offset, so that this log has no gaps of its own. Errors: as of AppendAsFollower.
func (l *Log) fillGap(to record.Offset, epoch record.LeaderEpoch) error {
	for p := record.AppendEmpty(nil, l.end, to, epoch); len(p) > 0; {
		h, err := record.ParseHeader(p)
		if err == nil {
			err = l.checkCapacity(h.Length)
		}
		if err != nil {
			return err
		}
		l.appendBatch(p[:h.Length], &h, h.Length)
		p = p[h.Length:]
	}
	return nil
}

// rollAndJournal journals a batch, and begins a segment with it if it must.
func (l *Log) rollAndJournal(p []byte, h *record.Header) (journal.Location, []byte) {
	l.journalPending()
	startsSegment := l.shouldRoll(h)
	if startsSegment {
		l.roll(h.BaseOffset)
	}
	return l.journalBatch(p, h, startsSegment, l.segments[len(l.segments)-1].size)
}

// journalBatch journals a batch that will stand at a position of its file. A large one begins within a block as it will there.
func (l *Log) journalBatch(
	p []byte, h *record.Header, startsSegment bool, position uint32,
) (at journal.Location, memory []byte) {
	d := l.directory
	e := journal.Entry{
		Kind: journal.Append, Flags: journal.FlagRequired, Log: uint64(l.Number),
		Base: int64(h.BaseOffset), End: int64(h.EndOffset()), Epoch: int32(h.LeaderEpoch),
	}
	if h.ProducerID != record.NoProducer {
		b := newBatchInfo(p, h, journal.Location{})
		e.Body = encodeProducer(d.entryBody[:0], &b)
	}
	if startsSegment {
		e.Flags |= journal.FlagStartsSegment
	}
	needsSync := l.needsSync(h)
	if len(p) < minAlignedBatchBytes && (len(p) < minZeroCopyBytes || !d.env.Probe.Chance(env.BuggifyAlignBatch)) {
		at, memory = d.journal.Append(e, p, needsSync)
	} else {
		at, memory = d.journal.AppendAligned(e, p, needsSync, int(position%env.BlockBytes))
	}
	if needsSync {
		l.txnSync.sequence = d.journal.LastSequence()
	}
	return at, memory
}

// canFollow says whether a batch may be appended: it begins where the log ends, or it is the first of an empty log and holds the
// start, because records were deleted up to the middle of it (KIP-107).
func (l *Log) canFollow(base, end record.Offset) bool {
	return base == l.end || l.start == l.end && base < l.end && l.end < end
}

// addJournaled makes a batch part of the log that its files lack.
func (l *Log) addJournaled(b batchInfo) {
	l.addBatch(b)
	l.directory.addBacklog(l, int(b.bytes))
}

// addBatch makes a batch part of the log. Its epoch starts with it if it is new. Requires: there is a segment.
func (l *Log) addBatch(b batchInfo) {
	if b.epoch > l.epochs.Latest() {
		l.epochs.Begin(b.epoch, max(b.base, l.start))
	}
	if b.attributes.IsTransactional() && !l.directory.txnFormat.inUse { // a start redoes what came behind a checkpoint that allowed it
		l.directory.useTransactionFormat()
	}
	l.dir.exported = false
	l.addToSegment(&b)
	l.producers.Apply(b.producerBatch()) // also of a gap: it was acknowledged
}

// addToSegment puts the batch at the end of the last segment and of the tail.
func (l *Log) addToSegment(b *batchInfo) {
	s := l.segments[len(l.segments)-1]
	b.position = s.size
	if b.maxTimestamp < 0 {
		l.recordWriteTime(s)
	}
	s.add(b)
	l.tail = append(l.tail, *b)
	l.bytes += int64(b.bytes)
	l.end = b.end
}

// BeginEpoch notes that the epoch starts at the log's end, also when it never writes anything (KAFKA-7415).
func (l *Log) BeginEpoch(epoch record.LeaderEpoch) {
	l.epochs.Begin(epoch, l.end)
	l.appendEntry(journal.Entry{Kind: journal.EpochStart, End: int64(l.end), Epoch: int32(epoch)})
}

// Reset empties the log and has it start at the offset (a follower whose leader's log begins beyond our end).
func (l *Log) Reset(start record.Offset) {
	l.reset(start)
	l.appendEntry(journal.Entry{Kind: journal.Reset, End: int64(start)})
	l.directory.commits.capAtEnd(l)
	l.setWriteBarrier()
}

func (l *Log) reset(start record.Offset) {
	l.truncatePending(l.start)
	l.writeback.setBacklog(0)
	for _, s := range l.segments {
		l.discardSegment(s)
	}
	l.segments, l.tail, l.bytes = nil, nil, 0
	l.start, l.end, l.durableEnd = start, start, start
	l.durableStart = min(l.durableStart, start)
	l.writeback.fileEnd, l.writeback.syncedEnd, l.anchor.offset = start, start, start
	l.highWatermark = min(l.highWatermark, start)
	l.compaction.cleanEnd, l.compaction.offsetMapEnd, l.compaction.lastPassEnd = start, start, start
	l.lastBlock = lastBlock{}
	l.corrupt = nil
	l.invalidate()
	l.epochs = epochs.Cache{}
	l.producers, l.anchor.producers = producers.State{}, producers.State{}
}

// AdvanceStart has the log start at the offset; what lies wholly below it is gone. Requires: start ≤ stable end.
func (l *Log) AdvanceStart(start record.Offset) {
	if start <= l.start {
		return
	}
	assert.That(start <= l.durableEnd, "the log start does not pass the stable end")
	l.advanceStart(start)
	l.journalStart(start)
	l.directory.assignTrashSequence(l)
	l.directory.env.Probe.Sometimes(env.ProbeLogStartMoved)
}

// journalStart records a new log start offset in the journal.
func (l *Log) journalStart(start record.Offset) {
	if mutant.On(mutant.StartNotJournalled) {
		return
	}
	l.appendEntry(journal.Entry{Kind: journal.StartMoved, End: int64(start)})
}

func (l *Log) advanceStart(start record.Offset) {
	l.start = start
	l.epochs.TruncateStart(start)
	l.producers.Txns.AdvanceStart(start)
	l.anchor.producers.Txns.AdvanceStart(start)
	if mutant.On(mutant.RedoAfterRetention) && l.directory.recovery.active {
		return
	}
	kept := 0
	for kept < len(l.segments) && l.segments[kept].end <= start {
		l.discardSegment(l.segments[kept])
		kept++
	}
	if kept > 0 {
		l.segments = append([]*logSegment(nil), l.segments[kept:]...)
		l.dropTailBelow(start)
		l.corrupt.dropBelow(start)
	}
}

// dropTailBelow forgets the rows of segments that are gone, and has the files count as written up to there.
func (l *Log) dropTailBelow(start record.Offset) {
	from := start
	if len(l.segments) > 0 {
		from = min(start, l.segments[0].base)
	}
	l.advanceAnchor(from, len(l.tail))
	n := 0
	for n < len(l.tail) && l.tail[n].end <= from {
		n++
	}
	l.tail = l.tail[n:]
	if l.writeback.fileEnd < from {
		l.writeback.fileEnd, l.lastBlock.written = from, nil
	}
	if l.writeback.syncedEnd < from {
		l.writeback.syncedEnd, l.lastBlock.synced, l.lastBlock.blocksWriteback = from, nil, false
	}
	l.invalidate()
}

// invalidate has everything that was begun on the log before not count any more.
func (l *Log) invalidate() {
	l.dir.exported, l.gaps = false, nil
	l.version++
	l.directory.readCache.invalidate(l.Number)
}

// appendEntry appends an entry of this log, without a payload, to the journal's open commit, behind everything that happened to the log before.
// The commit makes stable what the log's end is now; who moves the end after this touches the log again.
func (l *Log) appendEntry(e journal.Entry) {
	e.Log, e.Flags = uint64(l.Number), e.Flags|journal.FlagRequired
	if mutant.On(mutant.CutWithoutEntering) && e.Kind == journal.Truncate {
		l.directory.journal.Append(e, nil, l.alwaysSync)
		l.directory.trackAdvance(l)
		return
	}
	l.journalPending()
	l.directory.journal.Append(e, nil, l.alwaysSync)
	l.directory.trackAdvance(l)
}

// errStale ends what was begun before the log was cut, emptied or dropped.
var errStale = errors.New("the log was changed meanwhile")

// ignoreStale returns nil for errStale: what was begun does not count, and that is all.
func ignoreStale(err error) error {
	if errors.Is(err, errStale) || errors.Is(err, journal.ErrRecycled) {
		return nil
	}
	return err
}
