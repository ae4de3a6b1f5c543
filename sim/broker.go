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

// broker is the simulator's state for one broker. Its machine and disk outlive its processes.
type broker struct {
	sim                   *simulation
	id                    int32
	host                  *simworld.Machine
	node                  *kernel.Node     // the host's node
	disk                  *simdisk.Machine // the host's disk
	config                *config.Settings
	runningConfig         *config.Settings  // the config of the current process
	listeners             []config.Listener // the listeners of the current process
	process               *core.Broker
	up                    bool          // the current process is ready
	formatted             bool          // the broker has been ready before, so its log directory exists
	lostDirectory         protocol.UUID // the directory ID of its last replaced disk
	lostMetadataEnd       record.Offset // the durable end of the metadata log on that disk
	hasNewDisk            bool          // the broker's disk was replaced, and it has not been ready since
	directoryID           protocol.UUID // last observed directory ID; only set in multi-broker runs
	diskLostInEpoch       int64         // broker epoch in which it lost its disk, or 0
	failure               error
	starts                uint64
	upSince               task.Instant // when the latest process became ready
	buggifyCounts         [env.NumBuggifyPoints]uint64
	observed              observedState
	diskAtStart           ledger.DiskContents // disk contents when the current process started
	lostPower             bool                // the previous process ended in a power loss
	lostAckedData         bool                // a fault dropped acknowledged data, as durability=replicated allows
	lostAckedDataInEpoch  int64               // the registered broker epoch when a power loss last did so, or 0
	clockShift            int64               // wall clock error, in milliseconds
	diskFaults            diskFaultState
	pausedUntil           task.Instant // when the latest pause ends
	addressChanges        int          // how often plan.Readdress has moved it
	probeHitAt            [env.NumCoverageProbes]task.Instant
	isZombie              bool           // another machine has replaced it
	stopping              bool           // the current process is shutting down cleanly
	stoppedAt             task.Instant   // when the latest clean shutdown ended
	targetedCrash         *plan.Fault    // the latest crash that was armed on a disk operation
	crashAfterTruncation  *plan.Fault    // fires at the next truncation of data that is already in files
	crashAfterCreateTopic *plan.Fault    // fires when the next topic is created
	failGroupLoad         *plan.Fault    // fires when it next loads consumer groups from disk
	liveReader            *ledger.Reader // reads the disk as a process sees it
	durableReader         *ledger.Reader // reads only what is guaranteed to survive a power loss
	requestFaults         fault.Set
	polledStarts          uint64         // starts, when causes were last polled
	activity              brokerActivity // for feature-fault pair coverage
	injectedDisconnects   int            // connections closed by request faults that clients have yet to notice
	disconnectedAt        task.Instant   // when a request fault last closed a connection
	auditSchedule         auditSchedule
	commitTracker         ledger.CommitTracker // journal commits of the current process

	journalWrites []journalWrite // in flight, oldest first

	removedTopics [][16]byte // see trackRemovedTopics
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
	b.disk.Told, b.disk.DropsFakeSynced = b.onDiskProgress, b.dropsFakeSynced
	b.node.Crashed = func(cause any, stack string) { s.reportPanic(fmt.Sprintf("broker %d", b.id), cause, stack) }
	transmit := b.node.EndOfStep
	b.node.EndOfStep = func() {
		b.fireWaitingFault()
		transmit()
	}
	s.registerNode(b)
	return b
}

// start starts a process on the machine's current disk.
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
	s.causes.Count("BrokerFailed", !b.diskFaults.corrupted && !b.diskFaults.recoverablyCorrupted && !b.diskFaults.lostSyncedData)
	b.up, b.failure, b.runningConfig = false, nil, b.config
	b.acceptUndeclaredCorruption()
	b.diskAtStart = b.readDisk()
	b.checkDisk()
	e := b.host.Start()
	e.Loop.KeepTasks(4) // as in production; ending the run kills the pooled tasks
	e.Clock, e.Probe, e.Talk, e.Limits = brokerClock{b, e.Loop}, brokerProbe{b}, brokerLogger{b}, s.plan.EnvLimits()
	if b.config.HasTieredStorage() {
		e.Store = s.storeClient(b.node, b.id)
	}
	b.observed.resetForNewProcess()
	b.commitTracker, b.journalWrites = ledger.CommitTracker{}, nil // a crash may have left writes unreported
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
		o.Listeners = b.clusterListeners()
		o.OnCommitted = func(batch []byte) { s.cluster.onMetadataCommitted(b, batch) }
	} else {
		o.OnCommitted = b.witnessTopicRecords
	}
	o.OnCommitted, o.OnAppend = b.trackRemovedTopics(o.OnCommitted), s.copies.onAppend
	if s.replication != nil {
		o.ReplicaObserver, o.OnLogComparison = replicaObserver{b}, s.replication.recordComparison
	}
	b.applyVariant(&o)
	if b.config.HasAuthorizer() { // TLS listeners let clients present a principal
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
	if b.sim.cluster == nil { // in a cluster, recovery was checked before replication could change the logs
		b.checkRecovery()
	}
}

// onDiskFault counts a disk fault that took effect.
func (b *broker) onDiskFault(kind string) {
	if kind == "D5" || kind == "D6" {
		b.markFaultActive(pairDiskError, b.sim.kernel.Now())
	}
	b.recordDiskFault(kind)
	b.sim.countFault(kind)
}

// crash kills the process. If power is set, the machine also loses power.
func (b *broker) crash(power bool) {
	b.sim.cluster.killClone()
	if b.sim.tracesFaults() && b.process != nil {
		b.recordCrash(power)
	}
	if (b.diskFaults.corrupted || b.diskFaults.lostSyncedData) && b.sim.cluster != nil && b.isRepaired() && !b.hasDamagedDirectory() {
		b.diskFaults.clearCorruption()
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
		if c := b.sim.cluster; c != nil && !b.survivesPowerLoss() {
			b.lostAckedDataInEpoch = c.registeredEpoch(b)
		}
		b.diskFaults.lostSyncedData = b.diskFaults.lostSyncedData || b.hasFalseSyncs()
		for _, i := range b.diskFaults.falseSyncs {
			i.End()
		}
		b.diskFaults.falseSyncs = nil
	}
	if b.stopping {
		b.stopping, b.stoppedAt = false, b.sim.kernel.Now()
	}
	if b.hasDamagedDirectory() {
		b.forgetDurableEnds()
	}
	b.up = false
	b.process = nil
	b.lostPower = power
	if b.sim.brokersDown() == len(b.sim.brokers) {
		b.sim.probe("all-brokers-down")
	}
}
