package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/internal/adaptive"
	"barnabas/core/internal/damage"
	"barnabas/core/internal/ioclass"
	"barnabas/core/ordered"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/iosched"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// Durability is what an acknowledgement waits for.
type Durability uint8

// The values of the durability config.
const (
	Fsync      Durability = iota // acknowledge a batch when it would survive a power loss
	Replicated                   // acknowledge a batch when it would survive a process crash, as in Kafka
)

func (d Durability) String() string { return [...]string{"fsync", "replicated"}[d] }

// JournalOptions are the size limits of a directory's journal.
type JournalOptions = journal.Options

// Options configure a Directory.
type Options struct {
	Dir       string
	NodeID    int32
	ClusterID string // if empty, the directory's own or a new one
	// FindCluster, if not nil, returns the cluster ID for a new directory when ClusterID is empty.
	// If it returns "", a random ID is generated. It may block for a long time.
	FindCluster func(t *task.Task) (string, error)
	Durability  Durability
	Journal     JournalOptions // Open sets its Dir and Synced
	// CheckpointBytes is the journal volume between two checkpoints (journal.checkpoint.bytes).
	CheckpointBytes  int
	OpenFilesMax     int // the limit on open segment files (open.files.max)
	QuorumStateCodec QuorumStateCodec
	// ValidateImport checks the logs that Apache Kafka left, and returns an error if they cannot be
	// imported. It runs before the first write, and must read records with Log.ScanImported.
	ValidateImport func(t *task.Task, d *Directory) error
	// RebuildMetadata adapts the metadata to the loss of the journal, as the last step of a rebuild
	// (rebuild.go). It requires ValidateImport. If it is nil, no journal is rebuilt.
	RebuildMetadata  func(t *task.Task, e env.Env, d *Directory) error
	ScrubBytes       int // the scrubber's read rate (scrub.bytes.per.second); 0 disables it
	Compaction       CompactionOptions
	LargeAppendBytes int // appends of at least this size may bypass the journal (see large_append.go); 0 disables that
	// QuarantineBytes limits the committed records that are set aside (quarantine.max.bytes); 0 is no limit.
	QuarantineBytes int64
}

// Directory is one open log directory: a journal, the logs that share it, and their background
// tasks. All methods run on the event loop.
type Directory struct {
	Identity  Identity
	Recovered journal.Recovered
	IsRebuilt bool // Open has replaced a journal that was damaged or lost (rule J40)
	// HasUnevenLogs is set if that rebuild may not have brought all logs to the same commit.
	HasUnevenLogs bool

	env     env.Env
	options Options
	knobs   knobs
	journal *journal.Journal

	scheduler *iosched.Scheduler // also env.Disk

	stampClock func() env.Timestamp // see StampWith; may be nil
	uptime     *env.UptimeClock     // see MeasureUptimeWith; may be nil

	logs            ordered.Map[LogNumber, *Log]
	byPartition     map[partitionKey]*Log  // the logs, indexed by partition
	byName          map[string][]LogNumber // by dirKey, ascending; only the first has the partition directory
	lastLogNumber   LogNumber
	producerEntries int // the sum of the logs' countedProducers

	journalRechecks ordered.Map[LogNumber, *task.Pending[task.Done]] // the running calls of recheckJournaled

	changedFloors []*Log // if not empty, a timer for journalFloors is set

	node         nodeState
	commits      commitTracker
	backpressure backpressureState
	writeback    writebackScheduler
	pacers       pacers
	deferred     deferredSync
	checksums    checksumFiles
	large        largeAppendWriter
	cachePolicy  cachePolicy
	checkpointer checkpointerState
	backlogTimer backlogTimer
	commitMark   commitMark
	changes      changeTracker
	compactor    compactorState
	txnFormat    txnFormatState
	recovery     recoveryState
	rebuild      *rebuilder // nil unless Open is rebuilding the journal
	files        fileCache
	readCache    readCache
	repairBlocks taskMutex // held while repairBlocksFile is in use
	verifying    taskMutex // held while logMatcher.Verify reads a log
	trash        trash
	quarantine   quarantineState
	tasks        taskGroup

	repairTimeout adaptive.Timeout // for each wait of a repair for local work

	failingSegments ordered.Map[uint32, task.Instant] // journal segments with read errors; see readFromJournal

	returnedFromKafka bool // the directory was ours before Apache Kafka last used it
	stopping          bool // Close has begun
	closing           bool // the tasks have ended, and Close does what they would have done later
	onFailure         func(error)
	onYield           func(*logIterator) // test hook: called whenever an iterator yields

	entryBody [producerEntryBytes + 2]byte // reused for each append, to avoid an allocation
}

// taskGroup counts the background tasks of a directory, so that Close can wait for them.
//
// Invariant: whatever increments running calls done exactly once.
type taskGroup struct {
	running        int
	idle           *task.Signal // raised when running drops to zero
	wakeScrubber   *task.Signal
	wakeDirWatcher *task.Signal
	wakeRunSaver   *task.Signal
}

// Open opens or creates a log directory and recovers its logs. It may take a long time.
//
// It fails with env.ErrLocked if another process uses the directory. It also fails if the directory
// belongs to another broker or cluster, has an unknown format, or its journal cannot be opened.
func Open(t *task.Task, e env.Env, o Options) (*Directory, error) {
	d, err := openAndRecover(t, e, o)
	if err == nil && d.IsRebuilt {
		err = d.endRebuild(t)
	}
	return d, adviseAfterDamage(err)
}

func openAndRecover(t *task.Task, e env.Env, o Options) (*Directory, error) {
	scheduler := iosched.New(e)
	e.Disk = scheduler
	d := &Directory{env: e, scheduler: scheduler, options: o, node: nodeState{brokerEpoch: -1}}
	d.writeback.writeBytes = e.Knobs.Of(simhook.KnobWritebackBytes)
	if err := createDataDir(t, e.Disk, o.Dir); err != nil {
		return nil, err
	}
	// The lock precedes all reads, because even recovery writes, and would corrupt the directory of a
	// running broker.
	if _, err := e.Disk.Lock(o.Dir + "/.lock").Wait(t); err != nil {
		return nil, err
	}
	d.trash.foldsCase = e.Disk.Describe().IsCaseInsensitive
	id, version, fresh, err := openIdentity(t, e, o)
	if err != nil {
		return nil, damage.Mark(damage.Identity, err)
	}
	d.Identity = id
	// The owner decides whether the journal is current. Replaying it after Kafka has used the directory
	// would undo Kafka's writes.
	left, err := d.readOwnership(t, version)
	if err != nil {
		return nil, err
	}
	o.Journal.Dir, o.Journal.Synced = o.Dir, o.Durability == Fsync
	d.files = fileCache{disk: e.Disk, maxOpen: max(o.OpenFilesMax, minOpenFiles)}
	d.readCache = newReadCache(e)
	d.knobs, d.repairTimeout.Base = newKnobs(e.Knobs), repairWaitMax
	d.checkpointer.wake, d.tasks.idle, d.trash.wake = task.NewSignal(e.Loop), task.NewSignal(e.Loop), task.NewSignal(e.Loop)
	d.large.wakeSyncer = task.NewSignal(e.Loop)
	d.tasks.wakeScrubber, d.tasks.wakeDirWatcher = task.NewSignal(e.Loop), task.NewSignal(e.Loop)
	d.compactor.wake, d.tasks.wakeRunSaver = task.NewSignal(e.Loop), task.NewSignal(e.Loop)
	d.quarantine.wake = task.NewSignal(e.Loop)
	// An interrupted repair is completed before anything reads a segment. An import or a rebuild would take
	// its torn blocks for lost batches.
	if err := d.restoreSavedBlocks(t); err != nil {
		return nil, err
	}
	if err := d.loadQuarantine(t); err != nil {
		return nil, err
	}
	if err := d.readLocationFile(t); err != nil {
		return nil, err
	}
	d.recovery.active = true
	if err := d.openJournal(t, o.Journal, &left, fresh); err != nil {
		return nil, err
	}
	// The callbacks are set after the replay, because they act on logs whose state is complete.
	d.files.onFailure = d.journal.Fail
	d.journal.OnMarks(d.onJournalProgress)
	d.journal.OnCapacity(d.wakeCapacityWaiters)
	d.journal.OnShortage(func(err error) {
		if errors.Is(err, env.ErrTooManyFiles) {
			d.freeDescriptors() // idle cached files hold descriptors that the journal needs
		} else {
			d.expireTails()
			d.notifyFull()
		}
	})
	d.journal.OnFailure(func(err error) {
		d.wakeCapacityWaiters()
		d.clearBootFile()
		if d.onFailure != nil {
			d.onFailure(err)
		}
	})
	d.recovery.active = false
	d.readBootFile(t)
	d.recovery.droppedLogs = ordered.Map[LogNumber, bool]{}
	for _, l := range d.logs.All {
		l.markChanged()
		if err := l.offsets.Open(&l.Name); err != nil {
			return nil, fmt.Errorf("%w: %w", errInconsistentJournal, err)
		}
		l.progress.durableEpoch = l.progress.epoch
		l.lastBlock.Open(l.syncer.syncedPosition())
		if !left.shared && !d.Recovered.Fresh {
			l.dir.pendingSearch = new(taskMutex)
		}
	}
	if d.Recovered.Fallback != "" {
		event.StorageCheckpointFallback.Logf(e.Log, "%s: %s", o.Dir, d.Recovered.Fallback)
	}
	for _, commit := range d.Recovered.Damaged {
		event.StorageJournalDamaged.With(o.Dir).Logf(e.Log, "DAMAGED: %s", commit)
	}
	// Kafka must be locked out before the first append or change of a segment, or it could start without
	// what only the journal has (rule K1). The journal exists by now, so no crash leaves an identity without one.
	if version == exclusiveVersion {
		// A new directory gets its identity last. An existing one has it rewritten, because the
		// directory sync after the last write may have failed.
		if err := writeIdentity(t, e, o.Dir, d.Identity, exclusiveVersion); err != nil {
			return nil, err
		}
	}
	if err := d.takeOwnership(t, left); err != nil {
		return nil, err
	}
	// From here on, segment files are opened, so their names must be known.
	if err := d.resolveFileNames(t); err != nil {
		return nil, err
	}
	d.checkpointer.position = journal.Location{Segment: d.oldestNeededSegment(t, d.journal.Position())}
	e.Loop.AtStepEnd(d.journal.Flush)
	// This can truncate logs, so it needs a journal that commits. It precedes the background tasks,
	// because a sync or a checkpoint would declare the unverified batches durable (rule J13).
	if err := d.verifyLargeAppends(t); err != nil {
		return nil, err
	}
	d.appendControl(journal.Entry{Kind: journal.DurabilityMode, Base: int64(o.Durability)}, nil)
	d.startTask(ioclass.Checkpoint, "keep partition logs", d.runCheckpointer)
	if d.acksFromPageCache() {
		d.startTask(ioclass.Checkpoint, "sync large appends", d.runLargeAppendSyncer)
	}
	d.writeback.isStarted = true
	d.wakeWritebackWorkers()
	d.startTask(ioclass.Repair, "clean the quarantine", d.runQuarantineCleaner)
	d.startTask(ioclass.Checkpoint, "collect trash", d.runTrashCollector)
	d.startTask(ioclass.Scrub, "scrub", d.scrub)
	d.startTask(ioclass.Scrub, "look whether the folder is there", d.watchDir)
	if o.Compaction.Enabled {
		d.startTask(ioclass.Compaction, "compact logs", d.runCompactor)
	}
	return d, nil
}

// openJournal replays the journal. It creates one for a new directory, and after a rebuild or an import.
func (d *Directory) openJournal(t *task.Task, o JournalOptions, left *ownership, isNew bool) error {
	names, err := d.env.Disk.List(d.options.Dir).Wait(t)
	if err != nil {
		return err
	}
	if err := d.beginRebuild(t, names, *left); err != nil {
		return err
	}
	if d.IsRebuilt {
		left.signature = "" // it names the replaced journal
	} else if left.leftByKafka() {
		if err := d.importFromKafka(t, *left); err != nil {
			return d.explainImportError(err, *left, names)
		}
	}
	o.Existing, o.IsExported = !isNew && !left.leftByKafka() && !d.IsRebuilt, left.signature != ""
	left.hasLeftover = !left.shared && slices.Contains(names, segment.CleanShutdownFile)
	if slices.Contains(names, CommitMarkFile) {
		if err := d.loadCommitMark(t, o.Existing); err != nil {
			return err
		}
	}
	d.journal, d.Recovered, err = journal.Open(t, d.env, o, d.Identity.Directory, replayer{d})
	if err != nil || o.Existing || isNew {
		return err
	}
	// A copy of the replaced journal must be rejected from now on, not only after the first checkpoint.
	// After a crash before this write, the next start repeats the import or the rebuild.
	return d.advanceCommitMark(t, 0)
}

// minOpenFiles is the lower bound of Options.OpenFilesMax.
const minOpenFiles = 16

// startTask starts a background task, which must call tasks.done when it ends.
func (d *Directory) startTask(class ioclass.Class, name string, fn func(*task.Task)) {
	d.tasks.running++
	ioclass.Go(d.env.Loop, class, name, fn)
}

func (g *taskGroup) done() {
	if g.running--; g.running == 0 {
		g.idle.Raise()
	}
}

// OnFailure registers f to be called once, when the directory goes offline permanently. If it
// already is offline, f is called immediately.
func (d *Directory) OnFailure(f func(error)) {
	d.onFailure = f
	if err := d.Failure(); err != nil {
		f(err)
	}
}

// Failure returns why the directory is offline, or nil.
func (d *Directory) Failure() error { return d.journal.Failure() }

// IOCounts describes the use of the directory's device.
func (d *Directory) IOCounts() ioclass.Counts { return d.scheduler.Counts() }

// Path returns the path of the directory, as it was given.
func (d *Directory) Path() string { return d.options.Dir }

// Logs returns the logs by number.
func (d *Directory) Logs() *ordered.Map[LogNumber, *Log] { return &d.logs }

// Find returns the log of the partition, or nil.
func (d *Directory) Find(topicID [16]byte, partition int32) *Log {
	return d.byPartition[partitionKey{topicID, partition}]
}

// addLog registers a log with the directory.
func (d *Directory) addLog(l *Log) {
	d.logs.Set(l.Number, l)
	l.markChanged()
	if d.byPartition == nil {
		d.byPartition, d.byName = make(map[partitionKey]*Log), make(map[string][]LogNumber)
	}
	if name := d.trash.dirKey(l.Name); !slices.Contains(d.byName[name], l.Number) {
		d.byName[name] = append(d.byName[name], l.Number)
	}
	d.byPartition[partitionKey{l.TopicID, l.Partition}] = l
}

// partitionKey identifies a partition.
type partitionKey struct {
	topic     [16]byte
	partition int32
}

// Create creates a log. name is the name of its partition directory, which is created at the first
// writeback.
func (d *Directory) Create(topicID [16]byte, partition int32, name string) *Log {
	d.lastLogNumber++
	l := newLog(d, d.lastLogNumber, topicID, partition, name)
	l.dir.isNew = true
	_ = l.offsets.Open(&l.Name) // an empty log is in order
	d.addLog(l)
	body := make([]byte, 0, 20+len(name))
	body = append(body, topicID[:]...)
	body = binary.BigEndian.AppendUint32(body, uint32(partition))
	body = append(body, name...)
	d.journal.Append(journal.Entry{
		Kind: journal.Create, Flags: journal.FlagRequired, Log: uint64(l.Number), Body: body,
	}, nil, l.alwaysSync)
	d.trackAdvance(l)
	return l
}

// Drop deletes the log. Its number is never reused, and its files are removed in the background.
func (d *Directory) Drop(l *Log) { d.drop(l, byDeletion, false) }

func (d *Directory) drop(l *Log, a authority, keepsDir bool) {
	assert.That(!l.isDropped(), "a log is dropped only once")
	l.guardRemoval(a, l.LocalStart(), l.End())
	l.appendEntry(journal.Entry{Kind: journal.Drop, Base: int64(flagIf(keepsDir, dropKeepsDir))})
	d.removeLog(l, pendingSequence, keepsDir)
	d.assignTrashSequence(l)
	l.onDurable = nil
}

// unregisterLog is the inverse of addLog.
func (d *Directory) unregisterLog(l *Log) {
	d.logs.Delete(l.Number)
	if key := (partitionKey{l.TopicID, l.Partition}); d.byPartition[key] == l {
		delete(d.byPartition, key)
	}
	name := d.trash.dirKey(l.Name)
	d.byName[name] = slices.DeleteFunc(d.byName[name], func(n LogNumber) bool { return n == l.Number })
	if len(d.byName[name]) == 0 {
		delete(d.byName, name)
	}
	d.producerEntries -= int(l.countedProducers)
	l.changes.setStateSize(stateSize{})
}

// removeLog unregisters the log and moves its partition directory to the trash.
func (d *Directory) removeLog(l *Log, sequence uint64, keepsDir bool) {
	d.unregisterLog(l)
	d.checkpointer.snapshot.logDropped(l)
	d.changes.dropped = append(d.changes.dropped, l.Number)
	l.invalidate()
	l.writeback.setBacklog(0)
	l.dir.discard(sequence, keepsDir)
}

// isMetadataTopic reports whether id is the topic ID that Kafka reserves for __cluster_metadata.
func isMetadataTopic(id [16]byte) bool {
	metadata := [16]byte{15: 1}
	return id == metadata
}

// OpenCount returns how many times the directory has been opened, including by this process.
func (d *Directory) OpenCount() uint64 { return d.journal.Generation() }

// isDone reports whether the directory is closing or has failed, so that no new work may start.
func (d *Directory) isDone() bool { return d.stopping || d.journal.Failure() != nil }

// mustYieldToClose reports whether Close is waiting for the background tasks, which must then end
// without finishing their work.
func (d *Directory) mustYieldToClose() bool { return d.stopping && !d.closing }
