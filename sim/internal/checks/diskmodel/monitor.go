// Package diskmodel follows the disk operations of one broker process, and checks each before it
// takes effect. A step that comes too early is thus found without the crash that would punish it.
//
// A Monitor replays the checkpoints and commits that the process writes, and so knows what a recovery
// would need: which bytes of which segment files, and which journal segments. It has two models, one
// after all submitted commits and one after the durable ones. All checks follow from one invariant:
// whatever either model needs is durable on the simulated disk.
//
//   - A checkpoint or an entry that begins to rely on a file is compared with its durable bytes
//     (verify.go).
//   - A write, truncation, rename or removal must spare what the durable model needs (destruction.go).
//   - A checkpoint must equal the replay of the previous one (checkpoints.go), and each commit must
//     continue the chain (commits.go).
//   - Records leave a log only for a reason (compaction.go, set_aside.go).
//   - A log's durable offsets are no higher than the models' (durable_offsets.go).
//
// The models begin with the first checkpoint that the process's own commits continue, so the first
// part of a recovery is not checked. On a damaged disk, and in a log that has had a read error or a
// corrupt range, only the order of the operations is checked, and no file's contents.
package diskmodel

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/diskformat"
	"barnabas/sim/simdisk"
)

// Breach is a kind of finding.
type Breach uint8

// The breaches.
const (
	NotDurable   Breach = iota // a checkpoint or an entry relies on data that is not durable
	Destroyed                  // an operation destroys what a recovery would need
	Inconsistent               // commits and checkpoints do not fit together
	Overdue                    // a commit still lacks its sync or its witness
	Compacted                  // compaction removes or changes a record without a reason
	NotSetAside                // records are truncated without a copy
)

// Disk has the methods of simdisk.Machine that a Monitor needs. They do not affect the run.
type Disk interface {
	PeekFile(path string, durable bool) *io.SectionReader
	PeekFiles() []string
}

// Options connect a Monitor.
type Options struct {
	Disk   Disk
	Dir    string // the data directory
	Now    func() task.Instant
	Report func(b Breach, detail string)
	// HasFalseSyncs reports whether the disk has faked a sync since its last power loss.
	HasFalseSyncs func() bool
	// MayWaiveCopies means that quarantine.max.bytes is so low that an operator may have to waive a copy.
	MayWaiveCopies bool
	// DamagedCopies names the quarantine files that a fault has hit, so that only their names can be checked.
	DamagedCopies []string
	// IsReplicated means that the process has durability=replicated.
	IsReplicated bool
	// BacklogAge is the time within which the writeback of a batch must begin.
	BacklogAge time.Duration
	// OnEntry is called for each entry of a log when its commit is submitted, before it applies.
	OnEntry func(l *Log, e *diskformat.Entry)
}

// Monitor checks the disk operations of one process.
type Monitor struct {
	Options
	submitted, durable *model // nil until a checkpoint is known to be current

	journal            journalState
	checkpoints        checkpointState
	backlogs           backlogs
	inFlight           map[uint64]bool // by operation number
	files              map[uint64]*logFiles
	damagedDirs        map[string]bool // the partition directories whose contents are not checked
	isDamaged          bool            // no contents are checked
	hasLackedSpace     bool
	hasFailedOperation bool // with an error that may delay writeback
	hasChangedLog      bool
	buffer             []byte
}

// New returns the Monitor of a process that is about to start.
func New(o Options) *Monitor {
	return &Monitor{
		Options: o, inFlight: make(map[uint64]bool), files: make(map[uint64]*logFiles), damagedDirs: make(map[string]bool),
		journal:  journalState{written: make(map[uint64]*writtenLog), replacedAt: make(map[string]uint64)},
		backlogs: backlogs{oldest: make(map[string]backlog), idleSince: o.Now()},
	}
}

// IsActive reports whether the Monitor has its models.
func (m *Monitor) IsActive() bool { return m.durable != nil }

func (m *Monitor) reportf(b Breach, format string, arguments ...any) {
	m.Report(b, fmt.Sprintf(format, arguments...))
}

// OnProgress must be called for each stage of each disk operation of the process.
func (m *Monitor) OnProgress(p simdisk.Progress) {
	name := strings.TrimPrefix(p.Path, m.Dir+"/")
	m.backlogs.idleTime, m.backlogs.idleSince = m.idleTime(), m.Now()
	if p.Stage == simdisk.Submitted {
		m.inFlight[p.Number] = true
		m.onSubmitted(name, &p)
		return
	}
	delete(m.inFlight, p.Number)
	switch {
	case p.Stage != simdisk.Done:
	case p.Err != nil:
		m.onFailed(name, &p)
	case isJournalSegment(name):
		m.onJournalDone(&p)
	case isCheckpoint(name) && p.Kind == simdisk.OpSync:
		m.onCheckpointSynced()
	}
}

func (m *Monitor) onSubmitted(name string, p *simdisk.Progress) {
	isWrite := p.Kind == simdisk.OpWriteAt || p.Kind == simdisk.OpWriteSync
	switch {
	case isJournalSegment(name) && isWrite:
		m.onJournalWrite(p)
	case isJournalSegment(name) && p.Kind == simdisk.OpSync:
		m.journal.onJournalSync(p)
	case isJournalSegment(name) && (p.Kind == simdisk.OpRename || p.Kind == simdisk.OpRemove):
		m.checkJournalReuse(name)
	case isCheckpoint(name) && isWrite:
		m.checkCheckpointOverwrite(name, p)
	case isCheckpoint(name) && p.Kind == simdisk.OpSync:
		m.onCheckpointWritten(name)
	case !m.IsActive():
	case isWrite && name == commitMarkFile:
		m.checkCommitMark(p.Memory)
	case isWrite && strings.HasPrefix(name, identityFile):
		m.checkHandover(p.Memory)
	case isWrite:
		dir, _, _ := strings.Cut(name, "/")
		delete(m.backlogs.oldest, dir)
		m.checkOverwrite(name, p.Offset, p.Memory)
	case p.Kind == simdisk.OpTruncate:
		m.checkTruncation(name, p.Offset)
	case p.Kind == simdisk.OpRename || p.Kind == simdisk.OpRemove:
		m.checkRemoval(name, p.Kind)
	}
}

// onFailed notes the errors after which the rules allow more.
func (m *Monitor) onFailed(name string, p *simdisk.Progress) {
	m.hasLackedSpace = m.hasLackedSpace || errors.Is(p.Err, env.ErrNoSpace)
	isExpected := errors.Is(p.Err, env.ErrNotExist) || errors.Is(p.Err, env.ErrExist)
	m.hasFailedOperation = m.hasFailedOperation || !isExpected
	switch dir, _, isInDir := strings.Cut(name, "/"); {
	case isJournalSegment(name):
		m.journal.hasFailed = m.journal.hasFailed || !isExpected
	case errors.Is(p.Err, env.ErrNoSpace) || errors.Is(p.Err, env.ErrTooManyFiles):
		m.checkpoints.mayLackMark = m.checkpoints.mayLackMark || name == commitMarkFile || name == m.Dir
	case isInDir && p.Kind == simdisk.OpReadAt:
		m.damagedDirs[dir] = true // the broker may replace unreadable bytes with zeros
	}
}

// Exempt ends the checks of the contents of a partition directory.
func (m *Monitor) Exempt(dir string) { m.damagedDirs[dir] = true }

// ExemptAll must be called before the next operation once a fault has damaged the disk or faked a sync.
func (m *Monitor) ExemptAll() { m.isDamaged = true }

func (m *Monitor) isIntact(dir string) bool { return !m.isDamaged && !m.damagedDirs[dir] }

func isJournalSegment(name string) bool {
	return strings.HasSuffix(name, ".segment") && strings.HasPrefix(name, "journal-")
}

func isCheckpoint(name string) bool {
	return name == "journal-0.checkpoint" || name == "journal-1.checkpoint"
}

// version selects the contents of a file.
type version bool

const (
	live    version = false // what a process would read
	durable version = true  // what a power loss would leave
)

// open returns a file of the data directory, or nil.
func (m *Monitor) open(name string, v version) *io.SectionReader {
	return m.Disk.PeekFile(m.Dir+"/"+name, bool(v))
}

// read returns as much of [from, to) as the file has, which may be nil. The next call reuses the memory.
func (m *Monitor) read(file *io.SectionReader, from, to int64) []byte {
	if file == nil || min(to, file.Size()) <= from {
		return nil
	}
	size := int(min(to, file.Size()) - from)
	if size > len(m.buffer) {
		m.buffer = make([]byte, 2*size)
	}
	n, _ := file.ReadAt(m.buffer[:size], from)
	return m.buffer[:n]
}
