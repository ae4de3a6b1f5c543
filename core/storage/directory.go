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
	Folder    string
	NodeID    int32
	ClusterID string // "": the directory's own, or a new one
	// FindCluster, if not nil, finds the id that a new directory gets if ClusterID is not given; "": a drawn one. It may wait for long.
	FindCluster func(t *task.Task) (string, error)
	Durability  Durability
	Journal     JournalOptions // its Folder and Synced are set here
	// CheckpointBytes is how much journal is written between two checkpoints (journal.checkpoint.bytes).
	CheckpointBytes int
	OpenFilesMax    int // partition files open at once (open.files.max)
	Votes           VoteForms
	// Examine looks at the logs that Apache Kafka left, before anything is changed, and says why they can't be taken over.
	Examine    func(t *task.Task, d *Directory) error
	ScrubBytes int // read a second in search of damage at rest (scrub.bytes.per.second); 0: none
	Compaction CompactionOptions
	LargeBytes int // what comes at once to a log and has so many bytes may go to its file first, see pending.go; 0: nothing
}

// Directory is one open log directory.
type Directory struct {
	Identity  Identity
	Recovered journal.Recovered

	env           env.Env
	options       Options
	journal       *journal.Journal
	logs          ordered.Map[LogNumber, *Log]
	byPartition   map[partitionKey]*Log // the same
	lastLogNumber LogNumber
	flights       []inflightCommit
	landed        []inflightCommit // over: their memory is used again
	woken         []*Log           // in onJournalProgress
	votes         []byte           // the newest quorum state
	epoch         int64            // the newest broker epoch, or -1
	ranUnder      []Durability     // that the recovered journal was written under, in order (rule J17)
	boot          env.File         // nil, or what says under which boot of the machine this process promises
	sameBoot      bool             // the machine has run on since the newest broker epoch began

	registered        bool // this process has a broker epoch
	returnedFromKafka bool // Apache Kafka got the directory from us
	onFailure         func(error)
	onFull            func()
	compactorState
	largeAppendWriter
	txnFormatState

	fillBytes  int // env.LimitFillBytes
	knobs      knobs
	files      fileCache
	evicting   bool // a task syncs and closes files, see freeDescriptors
	readCache  readCache
	trash      trash
	recovering bool
	work       *task.Signal     // a checkpoint is due
	want       error            // what logs could not be filled for when last tried, env.ErrNoSpace or env.ErrTooManyFiles: said once
	wantDue    task.Instant     // when a checkpoint tries whether that is over
	checked    journal.Location // where the journal was at the last checkpoint
	needed     uint32           // the oldest segment that it needs
	marks      journal.Marks    // as of then
	eased      bool             // something that kept logs from being filled is over since
	forced     bool             // fill everything at the next checkpoint
	stopping   bool
	closing    bool   // the tasks have ended: what they would have done later is done now
	tasks      int    // that run
	large      []*Log // have a whole piece to fill, and nobody does
	ageing     ordered.Heap[ageEntry]
	fillers    []*worker
	claimed    []*Log         // are being filled
	pieces     []*writeBuffer // that were filled, to be used again
	lag        int            // bytes that large logs lack, as of the last look
	late       bool           // one of them is, see isLate
	lagging    lagError
	scrubStop  *task.Signal
	awayStop   *task.Signal
	idle       *task.Signal
	picture    *stateSnapshot               // a checkpoint that is being taken
	firstPiece []byte                       // memory for the beginning of the next one
	onYield    func(*logIterator)           // a test's: told when a share ends
	gone       ordered.Map[LogNumber, bool] // while recovering: logs that the checkpoint had no time to write before they were dropped
	goneUntil  journal.Moment               // entries of theirs up to here are nobody's
	roomWaits  []func()                     // of who has more to append than the journal takes now
	entryBody  [producerEntryBytes + 2]byte // of the entry that is being appended: no garbage for each

	folderWaits bool // a checkpoint is due to say that the metadata log's folder is there
}

// Open opens the log directory, or makes one, and recovers what it holds. It may wait long.
// Errors: another process uses the folder (env.ErrLocked); the folder is another broker's, of another cluster or format;
// the journal's.
func Open(t *task.Task, e env.Env, o Options) (*Directory, error) {
	d := &Directory{env: e, options: o, epoch: -1, fillBytes: e.Limits.Of(env.LimitFillBytes)}
	if err := createDataDir(t, e.Disk, o.Folder); err != nil {
		return nil, err
	}
	if _, err := e.Disk.Lock(o.Folder + "/.lock").Wait(t); err != nil {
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
	o.Journal.Folder, o.Journal.Synced = o.Folder, o.Durability == Fsync
	d.files = fileCache{disk: e.Disk, maxOpen: max(o.OpenFilesMax, minOpenFiles)}
	d.readCache = newReadCache(e)
	d.knobs = newKnobs(e.Limits)
	d.work, d.idle, d.trash.wake = task.NewSignal(e.Loop), task.NewSignal(e.Loop), task.NewSignal(e.Loop)
	d.proveDue = task.NewSignal(e.Loop)
	d.scrubStop, d.awayStop, d.compactStop = task.NewSignal(e.Loop), task.NewSignal(e.Loop), task.NewSignal(e.Loop)
	d.recovering = true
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
	d.journal.OnRoom(d.wakeCapacityWaiters)
	d.journal.OnWant(func(err error) {
		if errors.Is(err, env.ErrTooManyFiles) {
			d.freeDescriptors() // those that are only kept open are in its way
		} else {
			d.notifyFull()
		}
	})
	d.journal.OnFailure(func(err error) {
		d.wakeCapacityWaiters()
		d.forgetBoot()
		if d.onFailure != nil {
			d.onFailure(err)
		}
	})
	d.recovering = false
	d.readBootFile(t)
	d.gone = ordered.Map[LogNumber, bool]{}
	for _, l := range d.logs.All {
		l.durableEnd, l.durableStart = l.end, l.start
		l.exposed, l.torn = !l.hasSyncedBlock(), len(l.safe) > 0
	}
	if d.Recovered.Fallback != "" {
		e.Talk.Say(o.Folder + ": " + d.Recovered.Fallback)
	}
	for _, damage := range d.Recovered.Damaged {
		e.Talk.Say("DAMAGED: " + damage)
	}
	if version == exclusiveVersion {
		// Last, for a new directory; and anew, for an old one: a sync of the folder may have failed after it was written.
		if err := writeIdentity(t, e, o.Folder, d.Identity, exclusiveVersion); err != nil {
			return nil, err
		}
	}
	if err := d.takeOwnership(t, left); err != nil {
		return nil, err
	}
	if err := d.resolveFileNames(t); err != nil {
		return nil, err
	}
	d.checked = journal.Location{Segment: d.oldestNeededSegment(t, d.journal.Position())}
	e.Loop.AtStepEnd(d.journal.Flush)
	if err := d.verifyLargeAppends(t); err != nil {
		return nil, err
	}
	d.appendControl(journal.Entry{Kind: journal.Setting, Base: int64(o.Durability)}, nil)
	d.startTask("keep partition logs", d.runCheckpointer)
	if d.acksFromPageCache() {
		d.startTask("sync large appends", d.runLargeAppendSyncer)
	}
	d.startWritebackWorkers(writebackWorkers)
	d.startTask("remove files", d.runTrashCollector)
	d.startTask("scrub", d.scrub)
	d.startTask("look whether the folder is there", d.watchDir)
	if o.Compaction.Enabled {
		d.sieving = make([]filterScratch, e.Work.Places())
		d.startTask("compact logs", d.runCompactor)
	}
	return d, nil
}

// minOpenFiles is the least number of partition files that may be open at once.
const minOpenFiles = 16

// startTask starts one of the directory's tasks. It calls stopped when it ends.
func (d *Directory) startTask(name string, story func(*task.Task)) {
	d.tasks++
	d.env.Loop.Go(name, story)
}

func (d *Directory) stopped() {
	if d.tasks--; d.tasks == 0 {
		d.idle.Raise()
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

// Folder returns the path of the directory, as it was given.
func (d *Directory) Folder() string { return d.options.Folder }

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
	d.picture.logDropped(l)
	if key := (partitionKey{l.TopicID, l.Partition}); d.byPartition[key] == l {
		delete(d.byPartition, key)
	}
	l.invalidate()
	l.lack(0)
	l.discardDir(sequence)
}

// isMetadataTopic says whether the topic id is that of __cluster_metadata, which Kafka reserves.
func isMetadataTopic(id [16]byte) bool {
	metadata := [16]byte{15: 1}
	return id == metadata
}

// QuorumState returns the newest quorum state that was voted, or nil.
func (d *Directory) QuorumState() []byte { return d.votes }

// Vote writes the whole quorum state; done runs when it is durable (rules S9, J8).
func (d *Directory) Vote(state []byte, done func()) {
	d.votes = state
	d.appendControl(journal.Entry{Kind: journal.Vote, Flags: journal.FlagRequired, Body: state}, done)
}

// Opened returns how often the directory was opened, also by this process.
func (d *Directory) Opened() uint64 { return d.journal.Generation() }

// BrokerEpoch returns the newest journalled broker epoch, or -1.
func (d *Directory) BrokerEpoch() int64 { return d.epoch }

// SetBrokerEpoch journals the broker epoch of a confirmed registration (rule S10).
func (d *Directory) SetBrokerEpoch(epoch int64) {
	d.epoch, d.registered = epoch, true
	d.appendControl(journal.Entry{Kind: journal.BrokerEpoch, Flags: journal.FlagRequired, Base: epoch}, nil)
	d.startTask("note the machine's boot", d.writeBootFile)
}

func (d *Directory) appendControl(e journal.Entry, done func()) {
	d.journal.Append(e, nil, true)
	if done != nil {
		f := d.currentCommit()
		f.callbacks = append(f.callbacks, done)
	}
}
