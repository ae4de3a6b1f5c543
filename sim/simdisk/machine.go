package simdisk

import (
	"maps"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/kernel"
)

// Machine is the disk of one machine of the world. It stays when processes die.
type Machine struct {
	// Counted, if set, is called when a fault took effect, with the row of the fault matrix: "D1" to "D13".
	Counted func(kind string)
	// OnCrash, if set, ends the process, or all of the machine, when a rule says so: it calls ProcessDied or PowerLost and
	// kills the node. Without it the machine does just that.
	OnCrash func(Crash)
	// Told, if set, is called when an operation begins, is done, or is met by a crash.
	Told func(Progress)
	// Statistics of the whole life of the machine.
	Operations, Syncs, BytesWritten, BytesRead uint64

	// Wall, if not nil, is the clock that files get their times from.
	Wall func() env.Timestamp

	kernel  *kernel.Kernel
	node    *kernel.Node
	id      uint64
	profile Profile
	boots   int // how often the power was lost

	root         *inode
	createCounts map[string]uint64 // how often a path was created, so that a file's key does not depend on other files
	pathSeqs     map[string]uint64 // operations on each path
	// ownsMaps is false when a clone has the two maps too, and neither may change them.
	ownsMaps        bool
	dirChanges      []dirChange // of names, not yet stable, in the order they were made
	visitGeneration uint64      // counts visits of all inodes
	clock           uint64      // counts effects; versions and changes carry it
	usedBytes       int64

	disks        []*Disk // of the present incarnation
	locks        []*inode
	pending      []*operation // in progress, by due time; those before pendingHead are settled
	pendingHead  int
	issued       uint64
	maxCompleted uint64 // the highest number among settled operations

	slowUntil   task.Instant
	slowFactor  int64
	slowCounted bool

	faultCounts       map[string]uint64 // faults that took effect
	rules             []*Injection
	injected          uint64 // rules, ever
	fullUntil         task.Instant
	fullBytes         int64 // that may be used until then
	corruptionCount   uint64
	recentWrites      [4]DirectWrite // the last direct writes that succeeded, the newest first
	lostNames         []Corruption
	misdirectedWrites []misdirectedWrite
	hasCleanChanges   bool // some changes of names are marked clean

	siteCounts map[Site]uint64 // if sites are noted
	sites      []Site

	exhaustive bool   // no history is bounded
	onApplied  func() // called after each operation that took effect

	freePages   [len(pageSizeClasses)][]*page // free
	freeOps     []*operation                  // free
	freeBuffers []*buffer                     // of dead incarnations, free
}

// New returns an empty disk for the node's processes.
func New(k *kernel.Kernel, node *kernel.Node, profile Profile) *Machine {
	m := &Machine{profile: profile, createCounts: map[string]uint64{}, pathSeqs: map[string]uint64{}, ownsMaps: true}
	m.root = m.newDir("")
	m.Attach(k, node)
	return m
}

// Attach gives the machine to another node, which may be of another world. Requires: no process uses it.
func (m *Machine) Attach(k *kernel.Kernel, node *kernel.Node) {
	assert.That(m.inFlight() == 0, "a machine in use stays where it is")
	m.kernel, m.node, m.id = k, node, uint64(node.ID)
}

// Disk returns the disk as a process of the incarnation sees it. Two of one incarnation are two processes of the
// machine: they share files, not locks or buffers.
func (m *Machine) Disk(incarnation int) *Disk {
	assert.That(m.node.Alive() && incarnation == m.node.Incarnation(), "only a living process has a disk")
	if len(m.disks) > 0 && m.disks[0].incarnation != incarnation {
		m.ProcessDied() // nobody said how the last one ended
	}
	d := &Disk{machine: m, incarnation: incarnation, loop: m.node.Loop()}
	d.buffers.machine = m
	m.disks = append(m.disks, d)
	return d
}

// unshareMaps copies the maps that a clone has too. Call it before every change of them.
func (m *Machine) unshareMaps() {
	if !m.ownsMaps {
		m.createCounts, m.pathSeqs, m.ownsMaps = maps.Clone(m.createCounts), maps.Clone(m.pathSeqs), true
	}
}

// Profile returns how fast and strict the disk is.
func (m *Machine) Profile() Profile { return m.profile }

// SetCapacity changes what fits; 0 is no bound (fault D7).
func (m *Machine) SetCapacity(bytes int64) { m.profile.Capacity = bytes }

// Used returns the bytes files take, in whole blocks, holes included.
func (m *Machine) Used() int64 {
	m.applyCompleted()
	return m.usedBytes
}

// SlowDown makes operations submitted before until so many times slower (fault D1).
func (m *Machine) SlowDown(until task.Instant, factor int64) {
	m.slowUntil, m.slowFactor, m.slowCounted = until, max(factor, 1), false
}

// countSlowdown counts a window once, when it first slowed something.
func (m *Machine) countSlowdown() {
	if !m.slowCounted {
		m.slowCounted = true
		m.countFault("D1")
	}
}

// FaultCount returns how often a fault took effect on the machine, by its row of the fault matrix.
func (m *Machine) FaultCount(fault string) uint64 { return m.faultCounts[fault] }

func (m *Machine) countFault(kind string) {
	if m.faultCounts == nil {
		m.faultCounts = map[string]uint64{}
	}
	m.faultCounts[kind]++
	if m.Counted != nil {
		m.Counted(kind)
	}
}

// InFlight returns how many operations are in progress: a crash now is worth more than a crash of an idle disk.
func (m *Machine) InFlight() int {
	m.applyCompleted()
	return m.inFlight()
}

func (m *Machine) inFlight() int { return len(m.pending) - m.pendingHead }

// submit starts an operation: it will be settled at its due time, and the process told.
func (m *Machine) submit(o *operation) {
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
	o.due = now.Add(m.latency(o))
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

// applyCompleted lets what the device has done by now take effect, in the order it was done.
func (m *Machine) applyCompleted() {
	if m.kernel == nil {
		return
	}
	now := m.kernel.Now()
	for m.pendingHead < len(m.pending) && m.pending[m.pendingHead].due <= now {
		o := m.pending[m.pendingHead]
		if o.fault != nil && o.fault.Effect == CrashDuring {
			break
		}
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

// roundUpToBlock rounds up to whole blocks.
func roundUpToBlock(size int64) int64 { return (size + env.BlockBytes - 1) &^ (env.BlockBytes - 1) }
