package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/net/fault"
	"barnabas/sim/kernel"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

const dataDir = "data"

// broker is one broker's place in the world: its machine stays, its processes come and go.
type broker struct {
	sim                   *simulation
	id                    int32
	host                  *simworld.Machine
	node                  *kernel.Node     // of the host
	disk                  *simdisk.Machine // the host's disk
	config                *config.Settings
	runningConfig         *config.Settings  // of the present process
	listeners             []config.Listener // of the present process
	process               *core.Broker
	up                    bool          // ready, in the present process
	formatted             bool          // it was ready once: there is a log directory
	hasNewDisk            bool          // its disk was replaced, and it was not ready since
	directoryID           protocol.UUID // the id of its data folder, as it was last seen; only where brokers elect their controller
	diskLostInEpoch       int64         // the broker epoch in which it lost its disk while it was in sync; 0: in none
	failure               error
	starts                uint64
	upSince               task.Instant // when the present process was ready, or the last one
	buggifyCounts         [env.NumBuggifyPoints]uint64
	observed              observedState
	diskAtStart           ledger.DiskContents // what the disk held when the present process started
	lostPower             bool                // the last process ended with the power
	lostAckedData         bool                // the power took what was acknowledged and not synced (durability=replicated)
	clockShift            int64               // of its wall clock, in milliseconds
	diskFaults            diskFaultState      // that its disk made
	pausedUntil           task.Instant        // until when it stood still last
	isZombie              bool                // another machine has taken its place
	stopping              bool                // the present process is being stopped cleanly
	stoppedAt             task.Instant        // when the last process that was being stopped cleanly ended
	targetedCrash         *plan.Fault         // the last crash that was aimed at it
	crashAfterTruncation  *plan.Fault         // that its next cut below what files have belongs to
	crashAfterCreateTopic *plan.Fault         // that happens when a topic is made
	failGroupLoad         *plan.Fault         // that happens when it reads consumer groups back from its disk
	liveReader            *ledger.Reader      // of what a process reads
	durableReader         *ledger.Reader      // of what survives for sure
	requestFaults         fault.Set           // faults of requests
	lastInjectedErrorAt   task.Instant        // when it last refused one because of these
	activity              brokerActivity      // when a fault takes effect
	injectedDisconnects   int                 // connections that these are to end, and whose clients have not heard of it
	auditSchedule         auditSchedule
	commitTracker         ledger.CommitTracker // of the present process

	journalWrites []journalWrite // oldest first
}

func newBroker(s *simulation, id int32, configs *config.Settings) *broker {
	host := s.world.Add(s.plan.Disks[id-1])
	b := &broker{
		sim: s, id: id, host: host, node: host.Node, disk: host.Disk, config: configs,
		liveReader: ledger.NewReader(), durableReader: ledger.NewReader(),
	}
	b.observed.durableEnds, b.observed.ledEpochs = make(map[logKey]record.Offset), make(map[logKey]ledEpoch)
	b.observed.logNumbers = make(map[logKey]storage.LogNumber)
	b.disk.Counted, b.disk.OnCrash = b.onDiskFault, b.onTargetedCrash
	b.disk.Told = b.onDiskProgress
	b.node.Crashed = func(cause any, stack string) { s.reportPanic(fmt.Sprintf("broker %d", b.id), cause, stack) }
	s.registerNode(b)
	return b
}

// start starts a process on the machine as it is.
func (b *broker) start() {
	s := b.sim
	if b.isZombie {
		return
	}
	switch {
	case b.starts == 0:
	case b.lostPower:
		s.probe("start-after-power-loss")
	default:
		s.probe("start-after-kill")
	}
	b.starts++
	b.up, b.failure, b.runningConfig = false, nil, b.config
	b.diskAtStart = b.readDisk()
	b.checkDisk()
	e := b.host.Start()
	e.Loop.KeepTasks(4) // as a host does: the world's end kills them all
	e.Clock, e.Probe, e.Talk, e.Limits = brokerClock{b, e.Loop}, brokerProbe{b}, brokerLogger{b}, s.plan.EnvLimits()
	b.observed.resetForNewProcess()
	b.commitTracker = ledger.CommitTracker{}
	b.diskFaults.resetForNewProcess()
	o := core.Options{
		Settings: b.config, Dir: dataDir,
		Listeners: b.standaloneListeners(),
		// A simulated token is the name of its user, and is always valid.
		CheckToken: func(_, token string) (string, time.Duration, error) { return token, time.Hour, nil },
	}
	if s.plan.Has(plan.Command, b.id) {
		o.Faults = requestFaultInjector{b.requestFaults.Of(b.id), b}
	}
	if s.cluster != nil {
		o.Listeners = b.config.Listeners()
		o.OnCommitted = func(batch []byte) { s.cluster.onMetadataCommitted(b, batch) }
	}
	if b.config.HasAuthorizer() { // clients may show who they are, as with certificates
		o.Listeners = slices.Clone(o.Listeners)
		for i := range o.Listeners {
			if o.Listeners[i].Protocol != config.SASLPlaintext {
				o.Listeners[i].Protocol = config.TLS
			}
		}
	}
	b.listeners, b.process = o.Listeners, core.Open(e, o)
	b.process.Ready().Then(func(_ core.Started, err error) { b.onReady(err) })
}

func (b *broker) onReady(err error) {
	if err != nil {
		if !b.handleFatalError(err) {
			b.sim.reportViolation("BrokerStarts", fmt.Sprintf("broker %d: %v", b.id, err))
			b.restartAfterFailure()
		}
		return
	}
	b.up, b.formatted, b.hasNewDisk, b.diskFaults.failedStarts = true, true, false, 0
	b.upSince = b.sim.kernel.Now()
	if b.sim.cluster == nil { // else that was done when the log directory was open: others have been heard since
		b.checkRecovery()
	}
}

// onDiskFault counts a fault of the broker's disk.
func (b *broker) onDiskFault(kind string) {
	if kind == "D5" || kind == "D6" {
		b.markFaultActive(pairDiskError, b.sim.kernel.Now())
	}
	b.sim.countFault(kind)
}

// crash ends the process: kill -9, or with the power.
func (b *broker) crash(power bool) {
	b.sim.cluster.killClone()
	if b.sim.recorder != nil && b.process != nil {
		b.recordCrash(power)
	}
	if (b.diskFaults.corrupted || b.diskFaults.lostSyncedData) && b.sim.cluster != nil && b.isRepaired() {
		b.diskFaults.corrupted, b.diskFaults.lostSyncedData = false, false
	}
	switch {
	case power:
		b.markFaultActive(pairPowerLoss, b.sim.kernel.Now())
	case !b.stopping:
		b.markFaultActive(pairKill, b.sim.kernel.Now())
	}
	b.host.Crash(power)
	if power {
		b.lostAckedData = b.lostAckedData || b.config.String("durability") == "replicated" || b.hasFalseSyncs()
		b.diskFaults.lostSyncedData = b.diskFaults.lostSyncedData || b.hasFalseSyncs()
		for _, i := range b.diskFaults.falseSyncs {
			i.End()
		}
		b.diskFaults.falseSyncs = nil
	}
	if b.stopping {
		b.stopping, b.stoppedAt = false, b.sim.kernel.Now()
	}
	b.up = false
	b.process = nil
	b.lostPower = power
	if b.sim.brokersDown() == len(b.sim.brokers) {
		b.sim.probe("all-brokers-down")
	}
}
