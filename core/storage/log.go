package storage

import (
	"errors"
	"fmt"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/internal/logmatch"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/corrupt"
	"barnabas/core/storage/internal/epochs"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/storage/internal/lastblock"
	"barnabas/core/storage/internal/offsets"
	"barnabas/core/storage/internal/producers"
)

// LogNumber identifies a log within its directory. Numbers are never reused (rule J7). Zero means
// no log.
type LogNumber uint64

// Epochs is the read-only view of a log's leader epochs.
type Epochs = epochs.History

// EpochStart is the offset at which a leader epoch begins.
type EpochStart = epochs.Entry

// Log is one replica of a partition.
//
// All methods run on the event loop. A task that waits must afterward check a guard, because
// anything may have happened meanwhile.
type Log struct {
	Number    LogNumber
	TopicID   [16]byte
	Name      string // the name of the partition directory in Kafka's layout
	Partition int32

	alwaysSync         bool // appends are synced before they are acknowledged, whatever the durability config (rule S9)
	isCoordinator      bool // the log of a group, transaction or share coordinator
	isLeading          bool // the last append was a leader's
	hasMultipleReaders bool // several readers are following each other through the log

	directory *Directory
	config    LogConfig

	offsets   offsets.Offsets
	progress  logProgress
	onDurable func()

	version uint64 // see guard

	segments  segmentList
	tail      logTail
	bytes     int64 // total size of all segments
	corrupt   corrupt.Ranges
	lastBlock lastblock.Block
	locks     logLocks

	epochs           epochs.Cache
	producers        producers.State
	countedProducers int32 // the log's part of Directory.producerEntries
	commitIndex      int32 // the log's index in the advances of the newest commit, if it is among them

	// Each of these parts has the methods and the state of one concern.
	writeback  logWriteback
	syncer     logSyncer
	large      largeAppender
	dir        partitionDir
	reads      logReader
	compaction logCompaction
	txnSync    txnSyncer
	flush      flushState
	changes    logChanges
	setAside   *setAsideCopy // nil until the first SetAside
	repair     *logRepairer  // nil until the first call of repairer

	// when the state that recovery loaded was encoded; entries up to then are not replayed
	checkpointedAt journal.Moment

	cleanup *cleanupState // never nil
}

// cleanupState has the hooks with which a log's replica decides its cleanup (rule S28), each of which
// may be nil, and the arrival times.
type cleanupState struct {
	peerCleanup      func() (CleanupLimits, env.Timestamp) // see RestrictCleanup
	enforceRetention func()                                // see retention.Log.Delegate
	arrivals         arrivalList                           // rule S66; checkpoints store them with logProgress
}

// logLocks serialize the tasks that work on a log's files.
//
// Lock order: sync, then files, then partitionDir.syncMutex.
type logLocks struct {
	sync  taskMutex // held to sync the files: a successful sync proves nothing if a concurrent one fails
	files taskMutex // held to write to the files, see lockFiles
}

func newLog(d *Directory, number LogNumber, topicID [16]byte, partition int32, name string) *Log {
	l := &Log{
		Number: number, TopicID: topicID, Partition: partition, Name: name, directory: d, config: defaultConfig(),
		cleanup:    new(cleanupState),
		alwaysSync: isMetadataTopic(topicID), isCoordinator: isCoordinatorLog(name),
	}
	l.progress = logProgress{log: l, epoch: -1, durableEpoch: -1, purgedEnd: unknownPurgedEnd}
	l.writeback.log, l.syncer.log, l.large.log, l.dir.log = l, l, l, l
	l.reads.log, l.compaction.log, l.txnSync.log, l.changes.log = l, l, l, l
	return l
}

// Start returns the log start offset.
func (l *Log) Start() record.Offset { return l.offsets.LogStart() }

// DurableStart returns the log start offset that would survive a crash.
func (l *Log) DurableStart() record.Offset { return l.offsets.DurableStart() }

// End returns the log end offset.
func (l *Log) End() record.Offset { return l.offsets.End() }

// DurableEnd returns the durable end offset. This replica may acknowledge only records below it
// (rule S1).
func (l *Log) DurableEnd() record.Offset { return l.offsets.DurableEnd() }

// Epochs returns the log's leader epochs.
func (l *Log) Epochs() *Epochs { return &l.epochs.History }

// Bytes returns the total size of the log's batches.
func (l *Log) Bytes() int64 { return l.bytes }

// OnDurable registers f to be called when the durable end, the durable start or the durable
// caught-up epoch advances, and when corruption is found.
func (l *Log) OnDurable(f func()) { l.onDurable = f }

// AdvanceHighWatermark records the high watermark, below which no truncation is expected. Batches
// above it stay in the tail.
func (l *Log) AdvanceHighWatermark(offset record.Offset) {
	if offset > l.offsets.HighWatermark() && len(l.tail) > 0 {
		l.markChanged() // the next checkpoint may advance the anchor
	}
	l.offsets.AdvanceHighWatermark(offset)
	l.progress.advanceFloor()
	l.producers.Txns.AdvanceHighWatermark(l.offsets.HighWatermark())
	l.producers.AnchorTxns.AdvanceHighWatermark(l.offsets.HighWatermark())
}

// KnownHighWatermark returns a lower bound of the high watermark. After a crash it may be about a
// second old (rule J21).
func (l *Log) KnownHighWatermark() record.Offset {
	return max(l.offsets.HighWatermark(), l.offsets.Anchor(), l.progress.floor)
}

// AppendAsLeader assigns the next offsets and the leader epoch to the batch, appends a copy of p,
// and returns the base offset, which follows the PendingGap. The caller must have validated the batch
// and its producer. Errors: ErrBusy, ErrStopping, journal.ErrFull, journal.ErrOffline.
func (l *Log) AppendAsLeader(p []byte, h record.Header, epoch record.LeaderEpoch) (record.Offset, error) {
	if err := l.checkLeaderCapacity(len(p), h.Attributes.IsControl()); err != nil {
		return -1, err
	}
	if !l.txnSync.admitsBatch(h.Attributes) {
		return -1, ErrBusy
	}
	assert.That(h.Length == len(p), "a leader appends one batch at a time")
	if epoch > l.epochs.Latest() {
		l.BeginEpoch(epoch)
	}
	l.isLeading = true
	if gap := l.PendingGap(epoch); gap > 0 {
		if err := l.fillGap(l.End()+gap, epoch); err != nil {
			return -1, err
		}
		return l.AppendAsLeader(p, h, epoch) // the gap may have taken the remaining capacity
	}
	h.BaseOffset, h.LeaderEpoch = l.End(), epoch
	record.Patch(l.appendBatch(p, &h, len(p)), h.BaseOffset, epoch)
	return h.BaseOffset, nil
}

// ErrOffsetMismatch is returned by AppendAsFollower for a batch that starts below the log end offset.
var ErrOffsetMismatch = errors.New("the batch does not follow the log end offset")

// AppendAsFollower appends a copy of batches fetched from the leader and returns the new log end
// offset. Each batch must have been validated (rule S8) and must start at the log end offset or
// beyond it (see fillGap). Errors: ErrBusy, journal.ErrFull, journal.ErrOffline, or
// ErrOffsetMismatch.
func (l *Log) AppendAsFollower(p []byte) (record.Offset, error) {
	l.isLeading = false
	for len(p) > 0 {
		h, err := record.ParseHeader(p)
		if err != nil {
			return l.End(), err
		}
		switch {
		case h.BaseOffset > l.End(): // the leader's log was compacted by another program and has offset gaps
			epoch := l.epochs.Latest()
			if epoch < 0 {
				epoch = h.LeaderEpoch
			}
			if err := l.fillGap(h.BaseOffset, epoch); err != nil {
				return l.End(), err
			}
		case h.Count == 0 && h.ProducerID == record.NoProducer && h.BaseOffset < l.End() && l.End() < h.EndOffset():
			// Compaction on the leader replaced several batches with one empty batch, and this log
			// ends inside its range.
			if err := l.fillGap(h.EndOffset(), h.LeaderEpoch); err != nil {
				return l.End(), err
			}
			p = p[h.Length:]
			continue
		}
		if !l.canFollow(h.BaseOffset, h.EndOffset()) {
			return l.End(), fmt.Errorf("%w: got base offset %d, want %d", ErrOffsetMismatch, h.BaseOffset, l.End())
		}
		// a truncation left an empty segment whose base offset is past the batch's
		if h.BaseOffset < l.End() && len(l.segments) > 0 {
			l.restart(byLogStart, l.Start(), -1)
		}
		if err := l.checkCapacity(h.Length, h.Attributes.IsControl()); err != nil {
			return l.End(), err
		}
		if !l.txnSync.admitsBatch(h.Attributes) {
			return l.End(), ErrBusy
		}
		l.appendBatch(p[:h.Length], &h, len(p))
		p = p[h.Length:]
	}
	return l.End(), nil
}

// fillGap appends empty batches up to the given offset, so that this log has no offset gaps. It
// returns the same errors as AppendAsFollower.
func (l *Log) fillGap(to record.Offset, epoch record.LeaderEpoch) error {
	for p := record.AppendEmpty(nil, l.End(), to, epoch); len(p) > 0; {
		h, err := record.ParseHeader(p)
		if err == nil {
			err = l.checkCapacity(h.Length, false)
		}
		if err != nil {
			return err
		}
		l.appendBatch(p[:h.Length], &h, h.Length)
		p = p[h.Length:]
	}
	return nil
}

// rollAndJournal journals a batch, rolling a new segment first if needed.
func (l *Log) rollAndJournal(p []byte, h *record.Header) (journal.Location, []byte) {
	l.large.journalPending()
	startsSegment := l.shouldRoll(h)
	if startsSegment {
		l.roll(h.BaseOffset)
	}
	return l.journalBatch(p, h, startsSegment, l.segments[len(l.segments)-1].size)
}

// journalBatch journals a batch that belongs at the given position of its segment file. A large
// batch gets the same block alignment in the journal as in the file.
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
	needsSync := l.applyFlushPolicy(h) || l.txnSync.needsSync(h)
	if len(p) < minAlignedBatchBytes && (len(p) < minZeroCopyBytes || !d.env.Probe.Chance(simhook.BuggifyAlignBatch)) {
		at, memory = d.journal.Append(e, p, needsSync)
	} else {
		at, memory = d.journal.AppendAligned(e, p, needsSync, int(position%env.BlockBytes))
	}
	if needsSync {
		l.txnSync.sequence = d.journal.LastSequence()
	}
	return at, memory
}

// canFollow reports whether a batch may be appended. It must start at the log end offset, or, in an
// empty log, contain the log start offset, because DeleteRecords can move the start into the middle
// of a batch (KIP-107).
func (l *Log) canFollow(base, end record.Offset) bool {
	return base == l.End() || l.Start() == l.End() && base < l.End() && l.End() < end
}

// addJournaled adds a batch that is in the journal but not yet in a segment file.
func (l *Log) addJournaled(b batchInfo) {
	l.addBatch(b)
	l.directory.addBacklog(l, int(b.bytes))
}

// addBatch adds a batch to the log and begins its leader epoch if that is new. The log must have a
// segment.
func (l *Log) addBatch(b batchInfo) {
	if b.epoch > l.epochs.Latest() {
		l.epochs.Begin(b.epoch, max(b.base, l.LocalStart()))
	}
	// recovery is replaying entries written after a checkpoint that enabled transactions
	if b.attributes.IsTransactional() && !l.directory.txnFormat.inUse {
		l.directory.useTransactionFormat()
	}
	l.dir.exported = false
	l.addToSegment(&b)
	l.producers.Apply(b.producerBatch()) // also for a lost batch, because it was acknowledged
	l.countProducers()
	l.markChanged()
}

// addToSegment appends the batch to the active segment and to the tail.
func (l *Log) addToSegment(b *batchInfo) {
	s := l.segments[len(l.segments)-1]
	b.position = s.size
	if b.maxTimestamp < 0 || l.config.Tiered {
		l.recordWriteTime(s)
	}
	if l.isLeading || l.directory.recovery.active { // a follower gets the times from its leader
		logRetention{l}.recordArrival(b.base, b.maxTimestamp, l.directory.stampTime())
	}
	s.add(b)
	l.checksummer().add(s, b)
	l.indexer().queuePrefix(s, b)
	l.tail = append(l.tail, *b)
	l.bytes += int64(b.bytes)
	l.offsets.Append(b.end)
	l.progress.lastCRC = b.appendedCRC
}

// BeginEpoch records that the leader epoch starts at the log end offset, even if no batch is ever
// written in it (KAFKA-7415).
func (l *Log) BeginEpoch(epoch record.LeaderEpoch) {
	l.epochs.Begin(epoch, l.End())
	assert.Equal(l.epochs.Latest(), epoch, l.Name, "a leader epoch that begins is the latest")
	l.appendEntry(journal.Entry{Kind: journal.EpochStart, End: int64(l.End()), Epoch: int32(epoch)})
}

// Reset empties the log and restarts it at the offset. A follower calls it when the leader's log
// starts at or beyond the follower's end, or when a snapshot replaces the metadata log.
func (l *Log) Reset(start record.Offset) {
	switch {
	case isMetadataTopic(l.TopicID):
		l.restart(bySnapshot, start, -1)
	case start >= l.End():
		l.restart(byLogStart, start, -1)
	default:
		l.restart(byAcceptedLoss, start, -1)
	}
}

// ResetAfter is Reset to a leader's log start offset, which must be above this log's start and at
// least its end. The log remembers the epoch of the leader's last deleted record; -1 means unknown.
func (l *Log) ResetAfter(start record.Offset, lastDeleted record.LeaderEpoch) {
	l.restart(byLogStart, start, lastDeleted)
}

func (l *Log) restart(a authority, start record.Offset, lastDeleted record.LeaderEpoch) {
	l.guardRemoval(a, l.LocalStart(), l.End())
	l.reset(start)
	l.epochs.RestoreBefore(lastDeleted)
	// Earlier releases write an Epoch of 0, and ignore it.
	l.appendEntry(journal.Entry{Kind: journal.Reset, End: int64(start), Epoch: int32(lastDeleted + 1)})
	l.directory.commits.capAtEnd(l)
	l.writeback.setBarrier()
}

// Clear empties the log at its log start offset, and keeps no copy.
func (l *Log) Clear() { l.restart(byAcceptedLoss, l.planner().clearedStart(), -1) }

func (l *Log) reset(start record.Offset) {
	l.large.truncatePending(l.LocalStart())
	l.writeback.setBacklog(0)
	for _, s := range l.segments {
		l.discardSegment(s)
	}
	l.segments, l.tail, l.bytes = nil, nil, 0
	l.offsets.Reset(start)
	l.progress.truncate(start)
	l.progress.revokeEpoch()
	l.progress.purgedEnd, l.progress.lastCRC = unknownPurgedEnd, 0
	l.progress.copiedCleanEnd = logmatch.CleanEnd{}
	l.compaction.cleanEnd, l.compaction.offsetMapEnd, l.compaction.lastPassEnd = start, start, start
	l.lastBlock.Reset()
	l.corrupt = nil
	l.invalidate()
	l.epochs = epochs.Cache{}
	l.producers = producers.State{}
	l.countProducers()
}

// AdvanceStart moves the log start offset forward and deletes the segments entirely below it. start
// must not exceed the durable end.
func (l *Log) AdvanceStart(start record.Offset) {
	if start <= l.Start() {
		return
	}
	assert.AtMost(start, l.DurableEnd(), l.Name, "only durable records are deleted")
	assert.That(start <= l.DurableEnd(), "the log start offset does not exceed the durable end offset")
	l.guardRemoval(byLogStart, l.Start(), start)
	// The pending appends go first. Otherwise their commits would make the new start offset count as
	// durable before the commit with its entry.
	l.large.journalPending()
	l.advanceStart(start)
	l.journalStart(start)
	l.directory.assignTrashSequence(l)
	l.directory.env.Probe.Hit(simhook.ProbeLogStartMoved)
}

// journalStart records a new log start offset in the journal.
func (l *Log) journalStart(start record.Offset) {
	if mutant.On(mutant.StartNotJournalled) {
		return
	}
	l.appendEntry(journal.Entry{Kind: journal.StartMoved, End: int64(start)})
}

func (l *Log) advanceStart(start record.Offset) {
	if l.HasRemote() {
		l.corrupt = l.corrupt.Without(l.Start(), min(start, l.LocalStart()))
	}
	deletesLocal := start > l.LocalStart()
	l.offsets.AdvanceStart(start)
	l.epochs.TruncateStart(start)
	if deletesLocal {
		l.advanceLocalStart(start)
	}
}

// advanceLocalStart deletes the segments and the aborted transactions entirely below the offset.
func (l *Log) advanceLocalStart(start record.Offset) {
	l.offsets.Evict(start)
	l.producers.Txns.AdvanceStart(start)
	l.producers.AnchorTxns.AdvanceStart(start)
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
		l.corrupt = l.corrupt.EndingAfter(l.Start())
		if !l.HasRemote() && len(l.segments) > 0 {
			l.corrupt = l.corrupt.Without(0, l.segments[0].base)
		}
	}
}

// dropTailBelow drops the tail batches of deleted segments and advances the file end past them.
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
	if l.offsets.FileEnd() < from {
		l.offsets.MarkWritten(from)
		l.lastBlock.DropWritten()
		l.writeback.recountBacklog()
	}
	if l.offsets.SyncedEnd() < from {
		l.offsets.MarkSynced(from)
		l.lastBlock.DropSynced()
	}
	l.invalidate()
}

// appendEntry appends an entry without a payload to the journal's open commit, after all earlier
// entries of this log. The commit makes the current log end offset durable. A caller that moves the
// end afterward must register the log with the commit again.
func (l *Log) appendEntry(e journal.Entry) {
	e.Log, e.Flags = uint64(l.Number), e.Flags|journal.FlagRequired
	if mutant.On(mutant.CutWithoutEntering) && e.Kind == journal.Truncate {
		appendBeforePending(l, e)
		return
	}
	l.large.journalPending()
	// followers, DeleteRecords and the deletion of files wait for the sync
	movesStart := e.Kind == journal.StartMoved || e.Kind == journal.Reset || e.Kind == journal.Evicted
	l.directory.journal.Append(e, nil, l.alwaysSync || movesStart)
	l.directory.trackAdvance(l)
}
