package simdisk

import (
	"maps"
	"slices"
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/kernel"
)

// Machine is the disk of one simulated machine. It outlives processes.
type Machine struct {
	// OnFault, if set, is called when a fault takes effect, with the fault's ID, such as "D1" for a
	// slow disk.
	OnFault func(kind string)
	// DropsFakeSynced, if set, is called when a failed sync is about to drop a block that a fake sync
	// has reported as durable. If it returns false, the block stays dirty.
	DropsFakeSynced func() bool
	// AllowsFailure, if set, is called when a rule is about to fail an operation. If it returns false,
	// the operation succeeds. mayDropWrites means that the failure may lose earlier, unsynced writes.
	AllowsFailure func(mayDropWrites bool) bool
	// OnCrash, if set, is called when a rule crashes the process or the machine. It must call
	// ProcessDied or PowerLost and kill the node, which is also the default behavior.
	OnCrash func(Crash)
	// OnProgress, if set, is called when an operation is submitted, completes, or is interrupted by a
	// crash.
	OnProgress func(Progress)
	// Intercept, if set, is called on the stack that submits an operation, and returns its extra
	// latency. A fault that it injects already applies to that operation.
	Intercept func(kind Kind, path string) time.Duration
	// Counters over the machine's lifetime.
	Operations, Syncs, BytesWritten, BytesRead uint64

	// IsMeasured makes the disk suit a measurement instead of a search for bugs. It saves the CPU time of
	// detecting misused buffers. A power loss drops all unsynced data, as is usual within Linux's
	// writeback delay, and buffered writes wait for the file system's journal, as on ext4.
	// Set it before the first operation.
	IsMeasured bool

	// Wall, if set, is the clock for file modification times.
	Wall func() env.Timestamp

	kernel   *kernel.Kernel
	node     *kernel.Node
	id       uint64
	profile  Profile
	device   device
	boots    int    // number of power losses
	location string // see SetLocation

	root         *inode
	createCounts map[string]uint64 // creations per path; keeps a file's key independent of other files
	pathSeqs     map[string]uint64 // number of operations per path
	// ownsMaps is false while the two maps above are shared with a clone and must not be modified.
	ownsMaps        bool
	dirChanges      []dirChange // unsynced directory changes, oldest first
	visitGeneration uint64      // incremented by each traversal of all inodes
	clock           uint64      // logical clock that stamps versions and directory changes
	usedBytes       int64

	disks        []*Disk // the current incarnation's views
	locks        []*inode
	pending      []*operation // sorted by due time; those before pendingHead have been applied
	pendingHead  int
	issued       uint64
	maxCompleted uint64 // highest number of any applied operation

	slowUntil   task.Instant
	hungUntil   task.Instant
	slowFactor  int64
	slowCounted bool

	faultCounts       map[string]uint64 // faults that took effect, by ID
	rules             []*Injection
	injected          uint64 // number of rules ever injected
	fullUntil         task.Instant
	fullBytes         int64 // space limit until fullUntil
	corruptionCount   uint64
	recentWrites      [4]DirectWrite // latest successful direct writes, newest first
	lostNames         []Corruption
	misdirectedWrites []misdirectedWrite
	hasCleanChanges   bool // some dirChanges are marked clean

	siteCounts map[Site]uint64 // non-nil while sites are recorded
	sites      []Site

	exhaustive bool   // keep all unsynced versions; set by Explore
	onApplied  func() // called after each operation is applied

	freePages   [len(pageSizeClasses)][]*page // by size class
	freeOps     []*operation
	freeBuffers []*buffer // left by dead processes
}

// New returns an empty disk for the node's processes.
func New(k *kernel.Kernel, node *kernel.Node, profile Profile) *Machine {
	m := &Machine{profile: profile, createCounts: map[string]uint64{}, pathSeqs: map[string]uint64{}, ownsMaps: true}
	m.root = m.newDir("")
	m.Attach(k, node)
	return m
}

// Attach attaches the machine to a node, possibly of another kernel. No process may be using the
// machine.
func (m *Machine) Attach(k *kernel.Kernel, node *kernel.Node) {
	assert.That(m.inFlight() == 0, "a machine with in-flight operations is not reattached")
	m.kernel, m.node, m.id = k, node, uint64(node.ID)
}

// Disk returns the view of a process of the given incarnation. Two views of one incarnation act as
// two processes: they share files, but not locks or buffers.
func (m *Machine) Disk(incarnation int) *Disk {
	assert.That(m.node.Alive() && incarnation == m.node.Incarnation(), "only a live process gets a disk")
	if len(m.disks) > 0 && m.disks[0].incarnation != incarnation {
		m.ProcessDied() // the previous process's death was not reported
	}
	d := &Disk{machine: m, incarnation: incarnation, loop: m.node.Loop()}
	d.buffers.machine = m
	m.disks = append(m.disks, d)
	return d
}

// unshareMaps copies the maps that are shared with a clone. Call it before modifying them.
func (m *Machine) unshareMaps() {
	if !m.ownsMaps {
		m.createCounts, m.pathSeqs, m.ownsMaps = maps.Clone(m.createCounts), maps.Clone(m.pathSeqs), true
	}
}

// Profile returns the disk's speed and strictness.
func (m *Machine) Profile() Profile { return m.profile }

// SetCapacity sets the disk's capacity; 0 means unlimited (fault D7).
func (m *Machine) SetCapacity(bytes int64) { m.profile.Capacity = bytes }

// Used returns the space that files occupy, rounded up to blocks and including holes.
func (m *Machine) Used() int64 {
	m.applyCompleted()
	return m.usedBytes
}

// SlowDown multiplies the latency of operations submitted before until by factor (fault D1).
func (m *Machine) SlowDown(until task.Instant, factor int64) {
	m.slowUntil, m.slowFactor, m.slowCounted = until, max(factor, 1), false
}

// Hang delays the operations that are submitted before until, so that none completes earlier.
func (m *Machine) Hang(until task.Instant) { m.hungUntil = until }

// countSlowdown counts a slowdown once, when it first delays an operation.
func (m *Machine) countSlowdown() {
	if !m.slowCounted {
		m.slowCounted = true
		m.countFault("D1")
	}
}

// FaultCount returns how often the fault with the given ID took effect on the machine.
func (m *Machine) FaultCount(fault string) uint64 { return m.faultCounts[fault] }

func (m *Machine) countFault(kind string) {
	if m.faultCounts == nil {
		m.faultCounts = map[string]uint64{}
	}
	m.faultCounts[kind]++
	if m.OnFault != nil {
		m.OnFault(kind)
	}
}

// InFlight returns the number of in-flight operations. Crashing a busy disk tests more than
// crashing an idle one.
func (m *Machine) InFlight() int {
	m.applyCompleted()
	return m.inFlight()
}

func (m *Machine) inFlight() int { return len(m.pending) - m.pendingHead }

// BusyUntil returns when the operations that are in flight will have completed, or 0 if there is none.
func (m *Machine) BusyUntil() task.Instant {
	if m.inFlight() == 0 {
		return 0
	}
	return m.pending[len(m.pending)-1].due
}

// submit schedules an operation to be applied and delivered to the process at its due time.
func (m *Machine) submit(o *operation) {
	var delay time.Duration
	if m.Intercept != nil {
		delay = m.Intercept(o.kind, o.name())
	}
	m.issued++
	m.Operations++
	o.number = m.issued
	o.submitClock = m.clock
	if m.siteCounts != nil {
		m.recordSite(o)
	}
	if len(m.rules) > 0 {
		o.fault = m.matchRule(o)
	}
	now := m.kernel.Now()
	submit := (*device).submit
	if m.IsMeasured {
		submit = (*device).submitWithJournal
	}
	o.due = max(now.Add(m.latency(o)), submit(&m.device, o, now)).Add(delay)
	if o.fault != nil {
		o.due = o.due.Add(o.fault.Longer)
	}
	m.pending = append(m.pending, o)
	for i := len(m.pending) - 1; i > m.pendingHead && m.pending[i-1].due > o.due; i-- {
		m.pending[i-1], m.pending[i] = m.pending[i], m.pending[i-1]
	}
	m.reportProgress(o, Submitted)
	if o.fault != nil && o.fault.Effect.Crashes() {
		m.scheduleCrash(o)
		return
	}
	m.node.Deliver(o.due, kernel.KindDisk, true, o.digestPayload(), o)
}

// applyCompleted applies the operations that are due, in completion order.
func (m *Machine) applyCompleted() {
	if m.kernel == nil {
		return
	}
	now := m.kernel.Now()
	for m.pendingHead < len(m.pending) && m.pending[m.pendingHead].due <= now {
		// An operation that a crash will interrupt stays in flight, but others that are due at the
		// same instant may be delivered before that crash.
		due := m.pending[m.pendingHead:]
		i := slices.IndexFunc(due, func(o *operation) bool { return o.fault == nil || o.fault.Effect != CrashDuring })
		if i < 0 || due[i].due > now {
			break
		}
		o := due[i]
		copy(due[1:], due[:i])
		m.pending[m.pendingHead] = nil
		m.pendingHead++
		if o.number < m.maxCompleted {
			m.countFault("D11")
		}
		m.maxCompleted = max(m.maxCompleted, o.number)
		m.apply(o)
		if m.onApplied != nil {
			m.onApplied()
		}
	}
	if m.pendingHead == len(m.pending) {
		m.pending, m.pendingHead = m.pending[:0], 0
	} else if m.pendingHead > 64 {
		m.pending = append(m.pending[:0], m.pending[m.pendingHead:]...)
		m.pendingHead = 0
	}
}

func roundUpToBlock(size int64) int64 { return (size + env.BlockBytes - 1) &^ (env.BlockBytes - 1) }
