// Package disaster injects destructive faults without a budget, and checks the recovery against what
// is left on the disks.
//
// A disaster starts a second cluster on copies of a finished run's disks, so the run's models need
// not forget records. It has these steps:
//
//  1. Clients write plain, compacted and transactional records, while nodes restart and backups are
//     taken (workload.go). Apache Kafka may compact a single broker's log meanwhile (kafka.go).
//  2. With writes in flight, any set of nodes stops, crashes or loses power. Their files are damaged,
//     or their disks are lost, restored or copied. Or the whole cluster returns to a backup (damage.go).
//     The files are decoded as by dump-log (dump.go).
//  3. The disks are searched for intact copies of the acknowledged records (copies.go).
//  4. The operator does what the nodes advise until nothing is blocked, while more power losses may
//     follow (operator.go).
//  5. Each record of which a copy remained must be readable or set aside, the replicas must agree, and
//     partitions and coordinators must accept writes (verify.go).
//  6. The producers of step 1 continue, and the checks are repeated (old_producers.go).
//
// In steps 1, 2 and 4, disk operations may fail, or end their process (disk_errors.go).
//
// A directory in which no node can start counts as set aside if the node tells the operator to keep it.
// A single broker must start from its partition logs instead, with the exceptions in beyondRebuild.
//
// A run that has ended because a broker waits for the operator gets steps 3 to 5 first.
package disaster

import (
	"fmt"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/check"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// Origin is the run that a disaster follows.
type Origin struct {
	*machine.Cluster
	Layout machine.Layout
	Checks *check.Checkers
	// NodeConfigs are the configs of single nodes that the plan lacks.
	NodeConfigs map[int32][]plan.Setting
	// AwaitsOperator means that the run has ended without its final read.
	AwaitsOperator bool
}

// disaster is the state of one disaster. Its methods run outside the kernel, unless they take a task.
type disaster struct {
	*scenario.Draws
	origin    Origin
	world     *simworld.World
	nodes     []*node
	client    *simworld.Machine // runs the workload and the operator's requests
	clientEnv env.Env
	knobs     plan.Plan // has only Limits
	wallStart int64
	clusterID string
	hasFailed bool

	parser       *ledger.Copies
	required     map[recordID]requirement
	newest       map[logKey]int64 // the highest offset at which each key was appended
	retired      recordSet        // the records in the directories that the operator has moved aside
	values       int              // written so far
	isWriting    bool
	powerCuts    []task.Instant // those that are still to come, ascending
	waitingSince task.Instant   // when the operator last restarted a node
	sites        siteFaults

	countsOnlySynced bool // only records with a synced copy are required, so power losses may follow
	isUndamaged      bool // no fault has corrupted a file before the strike

	apps          applications
	hasNewHistory bool // the operator has confirmed a new history since the workload began

	intendedCleanup map[string][]string // the cleanupConfigs before the damage
}

// maxEvents ends a disaster in which a node spins.
const maxEvents = 20_000_000

// Run runs one disaster and returns its digest. It changes nothing in the origin's cluster.
func Run(o Origin, random env.Random) (digest uint64) {
	d := &disaster{
		Draws: scenario.NewDraws(random), origin: o, world: simworld.New(random), wallStart: o.WallMillis() + o.MaxSharedClockShift,
		parser: ledger.NewCopies(nil, nil, nil), required: make(map[recordID]requirement), newest: make(map[logKey]int64),
		retired: make(recordSet),
		apps:    applications{issuedIDs: make(map[int64]bool), mayCommit: make(map[scenario.Producer]bool)},
	}
	defer d.world.Kernel.End()
	d.world.Kernel.EventsMax = maxEvents
	d.copyCluster()
	d.client = d.world.Add(simdisk.Plain(simdisk.Ordered))
	d.client.Node.Crashed = d.onPanic("the operator")
	d.clientEnv = d.client.Start()
	d.play()
	return d.world.Kernel.Digest()
}

func (d *disaster) play() {
	if d.origin.AwaitsOperator {
		d.origin.Probe("disaster-took-over")
		d.requireAcknowledgedInOrigin()
	}
	d.verify(d.recoverCluster())
	if d.hasFailed {
		return
	}
	d.hasNewHistory = false
	d.runWorkload()
	if d.hasFailed {
		return
	}
	needsNewHistory := false
	if d.OneIn(6) {
		needsNewHistory = d.restoreCluster()
	} else {
		d.strike()
		d.releaseDestroyed()
	}
	d.beginSiteFaults()
	d.recoverCluster()
	d.endSiteFaults()
	d.verify(d.recoverCluster())
	if needsNewHistory && !d.hasNewHistory {
		d.reportOldHistoryf("the cluster continues its history on copies of a backup (rule S64)")
	}
	d.continueApplications()
	d.checkWrites()
	d.origin.Probe("disaster-recovered")
}

func (d *disaster) now() task.Instant { return d.world.Kernel.Now() }

// Wall implements env.Clock for all nodes.
func (d *disaster) Wall() env.Timestamp { return env.Timestamp(d.wallStart + int64(d.now()/1e6)) }

func (d *disaster) sleep(span time.Duration) {
	if d.hasFailed {
		return
	}
	d.world.Kernel.Run(d.now().Add(span))
	if d.world.Kernel.Exhausted() {
		d.reportf("RecoveryStalled", "the nodes have used %d events", maxEvents)
	}
}

// await reports whether the condition has become true within the timeout.
func (d *disaster) await(timeout time.Duration, isDone func() bool) bool {
	for deadline := d.now().Add(timeout); !isDone(); d.sleep(time.Millisecond) {
		if d.hasFailed || d.now() >= deadline {
			return false
		}
	}
	return true
}

// do runs a task in the machine's process, and reports whether it has ended within a minute.
func (d *disaster) do(m *simworld.Machine, f func(*task.Task)) bool {
	if d.hasFailed {
		return false
	}
	isDone := false
	m.Node.Loop().Go("disaster", func(t *task.Task) {
		f(t)
		isDone = true
	})
	m.Node.Poke()
	return d.await(time.Minute, func() bool { return isDone })
}

func (d *disaster) tracef(format string, arguments ...any) {
	d.origin.Trace(func() string {
		return fmt.Sprintf("disaster at %.3fs: %s", time.Duration(d.now()).Seconds(), fmt.Sprintf(format, arguments...))
	})
}

// reportf reports the first violation, which ends the disaster.
func (d *disaster) reportf(invariant, format string, arguments ...any) {
	if !d.hasFailed && !d.origin.Checks.IsBlackBox { // the requirements come from the disks
		d.origin.Checks.Report(invariant, fmt.Sprintf(format, arguments...))
	}
	d.hasFailed = true
}

// reportOldHistoryf is reportf for OldHistoryContinued.
func (d *disaster) reportOldHistoryf(format string, arguments ...any) {
	if !d.hasFailed {
		d.origin.Checks.ReportOldHistoryf(format, arguments...)
	}
	d.hasFailed = true
}

func (d *disaster) onPanic(who string) func(cause any, stack string) {
	return func(cause any, stack string) {
		d.hasFailed = true
		d.origin.Panicked(who+" in a disaster", cause, stack)
	}
}
