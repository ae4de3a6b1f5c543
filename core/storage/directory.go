package storage

import (
	"encoding/binary"
	"errors"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/ordered"
	"barnabas/core/storage/journal"
	"barnabas/core/task"
)

// Durability is what an acknowledgement waits for.
type Durability uint8

// The two settings.
const (
	Fsync      Durability = iota // a batch counts when it survives a power loss
	Replicated                   // a batch counts when it survives the process, as in Kafka
)

func (d Durability) String() string { return [...]string{"fsync", "replicated"}[d] }

// JournalOptions are the bounds of a directory's journal.
type JournalOptions = journal.Options

// Options are what a directory needs to know.
type Options struct {
	Dir       string
	NodeID    int32
	ClusterID string // "": the directory's own, or a new one
	// FindCluster, if not nil, finds the id that a new directory gets if ClusterID is not given; "": a drawn one. It may wait for long.
	FindCluster func(t *task.Task) (string, error)
	Durability  Durability
	Journal     JournalOptions // its Folder and Synced are set here
	// CheckpointBytes is how much journal is written between two checkpoints (journal.checkpoint.bytes).
	CheckpointBytes  int
	OpenFilesMax     int // partition files open at once (open.files.max)
	QuorumStateCodec QuorumStateCodec
	// ValidateImport looks at the logs that Apache Kafka left, before anything is changed, and says why they can't be taken over.
	ValidateImport   func(t *task.Task, d *Directory) error
	ScrubBytes       int // read a second in search of damage at rest (scrub.bytes.per.second); 0: none
	Compaction       CompactionOptions
	LargeAppendBytes int // what comes at once to a log and has so many bytes may go to its file first, see large_append.go; 0: nothing
}

// Directory is one open log directory: a journal, the logs that share it, and their background tasks.
// All methods run on the event loop.
type Directory struct {
	Identity  Identity
	Recovered journal.Recovered

	env     env.Env
	options Options
	knobs   knobs
	journal *journal.Journal

	logs          ordered.Map[LogNumber, *Log]
	byPartition   map[partitionKey]*Log // the same logs
	lastLogNumber LogNumber

	node         nodeState
	commits      commitTracker
	backpressure backpressureState
	writeback    writebackScheduler
	large        largeAppendWriter
	checkpointer checkpointerState
	compactor    compactorState
	txnFormat    txnFormatState
	recovery     recoveryState
	files        fileCache
	readCache    readCache
	trash        trash
	tasks        taskGroup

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
}

// Open opens the log directory, or makes one, and recovers what it holds. It may wait long.
// Errors: another process uses the folder (env.ErrLocked); the folder is another broker's, of another cluster or format;
// the journal's.
func Open(t *task.Task, e env.Env, o Options) (*Directory, error) {
	d := &Directory{env: e, options: o, node: nodeState{brokerEpoch: -1}}
	d.writeback.writeBytes = e.Limits.Of(env.LimitWritebackBytes)
	if err := createDataDir(t, e.Disk, o.Dir); err != nil {
		return nil, err
	}
	if _, err := e.Disk.Lock(o.Dir + "/.lock").Wait(t); err != nil {
		return nil, err
	}
	id, version, fresh, err := openIdentity(t, e, o)
	if err != nil {
		return nil, err
	}
	d.Identity = id
	left, err := d.readOwnership(t, version)
	if err != nil {
		return nil, err
	}
	o.Journal.Dir, o.Journal.Synced = o.Dir, o.Durability == Fsync
	d.files = fileCache{disk: e.Disk, maxOpen: max(o.OpenFilesMax, minOpenFiles)}
	d.readCache = newReadCache(e)
	d.knobs = newKnobs(e.Limits)
	d.checkpointer.wake, d.tasks.idle, d.trash.wake = task.NewSignal(e.Loop), task.NewSignal(e.Loop), task.NewSignal(e.Loop)
	d.large.wakeSyncer = task.NewSignal(e.Loop)
	d.tasks.wakeScrubber, d.tasks.wakeDirWatcher = task.NewSignal(e.Loop), task.NewSignal(e.Loop)
	d.compactor.wake = task.NewSignal(e.Loop)
	d.recovery.active = true
	if left.leftByKafka() {
		if err := d.importFromKafka(t, left); err != nil {
			return nil, err
		}
	}
	o.Journal.Existing = !fresh && !left.leftByKafka()
	d.journal, d.Recovered, err = journal.Open(t, e, o.Journal, d.Identity.Directory, replayer{d})
	if err != nil {
		return nil, err
	}
	d.files.onFailure = d.journal.Fail
	d.journal.OnMarks(d.onJournalProgress)
	d.journal.OnCapacity(d.wakeCapacityWaiters)
	d.journal.OnShortage(func(err error) {
		if errors.Is(err, env.ErrTooManyFiles) {
			d.freeDescriptors() // those that are only kept open are in its way
		} else {
			d.backpressure.notifyFull()
		}
	})
	d.journal.OnFailure(func(err error) {
		d.wakeCapacityWaiters()
		d.node.clearBootFile()
		if d.onFailure != nil {
			d.onFailure(err)
		}
	})
	d.recovery.active = false
	d.readBootFile(t)
	d.recovery.droppedLogs = ordered.Map[LogNumber, bool]{}
	for _, l := range d.logs.All {
		l.durableEnd, l.durableStart = l.end, l.start
		l.lastBlock.blocksLargeAppends, l.lastBlock.maybeTorn = !l.hasSyncedBlock(), len(l.lastBlock.synced) > 0
	}
	if d.Recovered.Fallback != "" {
		e.Talk.Say(o.Dir + ": " + d.Recovered.Fallback)
	}
	for _, damage := range d.Recovered.Damaged {
		e.Talk.Say("DAMAGED: " + damage)
	}
	if version == exclusiveVersion {
		// Last, for a new directory; and anew, for an old one: a sync of the folder may have failed after it was written.
		if err := writeIdentity(t, e, o.Dir, d.Identity, exclusiveVersion); err != nil {
			return nil, err
		}
	}
	if err := d.takeOwnership(t, left); err != nil {
		return nil, err
	}
	if err := d.resolveFileNames(t); err != nil {
		return nil, err
	}
	d.checkpointer.position = journal.Location{Segment: d.oldestNeededSegment(t, d.journal.Position())}
	e.Loop.AtStepEnd(d.journal.Flush)
	if err := d.verifyLargeAppends(t); err != nil {
		return nil, err
	}
	d.appendControl(journal.Entry{Kind: journal.DurabilityMode, Base: int64(o.Durability)}, nil)
	d.startTask("keep partition logs", d.runCheckpointer)
	if d.acksFromPageCache() {
		d.startTask("sync large appends", d.runLargeAppendSyncer)
	}
	d.startWritebackWorkers(writebackWorkers)
	d.startTask("remove files", d.runTrashCollector)
	d.startTask("scrub", d.scrub)
	d.startTask("look whether the folder is there", d.watchDir)
	if o.Compaction.Enabled {
		d.compactor.scratch = make([]filterScratch, e.Work.Places())
		d.startTask("compact logs", d.runCompactor)
	}
	return d, nil
}

// minOpenFiles is the least number of partition files that may be open at once.
const minOpenFiles = 16

// startTask starts one of the directory's tasks. It calls stopped when it ends.
func (d *Directory) startTask(name string, fn func(*task.Task)) {
	d.tasks.running++
	d.env.Loop.Go(name, fn)
}

func (g *taskGroup) done() {
	if g.running--; g.running == 0 {
		g.idle.Raise()
	}
}

// OnFailure has f called once, when the directory goes offline for good: at once if it did while it was opened.
func (d *Directory) OnFailure(f func(error)) {
	d.onFailure = f
	if err := d.Failure(); err != nil {
		f(err)
	}
}

// Failure returns why the directory is offline, or nil.
func (d *Directory) Failure() error { return d.journal.Failure() }

// Path returns the path of the directory, as it was given.
func (d *Directory) Path() string { return d.options.Dir }

// Logs returns the logs by number.
func (d *Directory) Logs() *ordered.Map[LogNumber, *Log] { return &d.logs }

// Find returns the log of the partition, or nil.
func (d *Directory) Find(topicID [16]byte, partition int32) *Log {
	return d.byPartition[partitionKey{topicID, partition}]
}

// addLog makes the log one of the directory's.
func (d *Directory) addLog(l *Log) {
	d.logs.Set(l.Number, l)
	if d.byPartition == nil {
		d.byPartition = make(map[partitionKey]*Log)
	}
	d.byPartition[partitionKey{l.TopicID, l.Partition}] = l
}

// partitionKey names a partition.
type partitionKey struct {
	topic     [16]byte
	partition int32
}

// Create makes a log. synced is for logs that are durable before they count, whatever the setting (rule S9).
func (d *Directory) Create(topicID [16]byte, partition int32, name string) *Log {
	d.lastLogNumber++
	l := newLog(d, d.lastLogNumber, topicID, partition, name)
	d.addLog(l)
	body := make([]byte, 0, 20+len(name))
	body = append(body, topicID[:]...)
	body = binary.BigEndian.AppendUint32(body, uint32(partition))
	l.journalCreate(append(body, name...))
	return l
}

func (l *Log) journalCreate(body []byte) {
	l.directory.journal.Append(journal.Entry{
		Kind: journal.Create, Flags: journal.FlagRequired, Log: uint64(l.Number), Body: body,
	}, nil, l.alwaysSync)
	l.directory.trackAdvance(l)
}

// Drop ends the log: its number is never used again, and its space is dead.
func (d *Directory) Drop(l *Log) {
	assert.That(d.logs.At(l.Number) == l, "a log is dropped once")
	l.appendEntry(journal.Entry{Kind: journal.Drop})
	d.removeLog(l, pendingSequence)
	d.assignTrashSequence(l)
	l.onDurable = nil
}

// removeLog takes the log out of the directory and its folder to the trash.
func (d *Directory) removeLog(l *Log, sequence uint64) {
	d.logs.Delete(l.Number)
	d.checkpointer.snapshot.logDropped(l)
	if key := (partitionKey{l.TopicID, l.Partition}); d.byPartition[key] == l {
		delete(d.byPartition, key)
	}
	l.invalidate()
	l.writeback.setBacklog(0)
	l.discardDir(sequence)
}

// isMetadataTopic says whether the topic id is that of __cluster_metadata, which Kafka reserves.
func isMetadataTopic(id [16]byte) bool {
	metadata := [16]byte{15: 1}
	return id == metadata
}

// OpenCount returns how often the directory was opened, also by this process.
func (d *Directory) OpenCount() uint64 { return d.journal.Generation() }

// isDone says whether nothing is begun any more.
func (d *Directory) isDone() bool { return d.stopping || d.journal.Failure() != nil }

// mustYieldToClose says that a task must end, whatever is left to do.
func (d *Directory) mustYieldToClose() bool { return d.stopping && !d.closing }
