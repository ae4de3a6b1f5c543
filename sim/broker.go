package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/task"
	"barnabas/net/fault"
	"barnabas/sim/internal/check"
	"barnabas/sim/internal/view"
	"barnabas/sim/kernel"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// broker is the simulator's state for one broker. Its machine and disk outlive its processes.
type broker struct {
	*view.Broker          // what the checkers see of it
	sim                   *simulation
	host                  *simworld.Machine
	node                  *kernel.Node      // the host's node
	disk                  *simdisk.Machine  // the host's disk
	listeners             []config.Listener // the listeners of the current process
	process               *core.Broker      // as in Broker.Process
	formatted             bool              // the broker has been ready before, so its log directory exists
	failure               error
	buggifyCounts         [env.NumBuggifyPoints]uint64
	lostPower             bool  // the previous process ended in a power loss
	clockShift            int64 // wall clock error, in milliseconds
	diskFaults            diskFaultState
	pausedUntil           task.Instant // when the latest pause ends
	isDowngraded          bool         // its next process is of the previous release
	runsPreviousRelease   bool         // the current one is
	addressChanges        int          // how often plan.Readdress has moved it
	probeHitAt            [env.NumCoverageProbes]task.Instant
	targetedCrash         *plan.Fault // the latest crash that was armed on a disk operation
	crashAfterTruncation  *plan.Fault // fires at the next truncation of data that is already in files
	crashAfterCreateTopic *plan.Fault // fires when the next topic is created
	failGroupLoad         *plan.Fault // fires when it next loads consumer groups from disk
	requestFaults         fault.Set
	polledStarts          uint64           // Starts, when causes were last polled
	activity              brokerActivity   // for feature-fault pair coverage
	disconnectedAt        task.Instant     // when a request fault last closed a connection
	journalWrites         []journalWrite   // in flight, oldest first
	mistake               *mistake         // in the environment of the latest process; may be nil
	unmounted             *simdisk.Machine // as in Broker.Unmounted
}

func newBroker(s *simulation, id int32, configs *config.Settings) *broker {
	host := s.world.Add(s.Plan.Disks[id-1])
	b := &broker{sim: s, host: host, node: host.Node, disk: host.Disk, Broker: &view.Broker{
		ID: id, Address: fmt.Sprintf("%s:%d", s.network.HostOf(host.Node), simworld.BrokerPort), Config: configs,
		Disk: host.Disk, Buffer: s.imageBuffer, Alive: host.Node.Alive,
		HeldFrames: func() int {
			_, frames := s.network.HeldResources(host.Node)
			return frames
		},
	}}
	b.disk.Counted, b.disk.OnCrash = b.onDiskFault, b.onTargetedCrash
	b.disk.Told, b.disk.DropsFakeSynced = b.onDiskProgress, b.dropsFakeSynced
	if s.Plan.Compound && s.isReplicated() {
		b.disk.AllowsFailure = b.allowsDiskFailure
	}
	b.node.Crashed = func(cause any, stack string) { s.reportPanic(fmt.Sprintf("broker %d", b.ID), cause, stack) }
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
	if b.IsZombie || s.operator.holdsNodes {
		return
	}
	switch {
	case b.Starts == 0:
	case b.lostPower:
		s.probe("start-after-power-loss")
	default:
		s.probe("start-after-kill")
	}
	b.Starts++
	s.causes.Count("BrokerFailed", b.HasIntactDisk() && !b.RecoverablyCorrupted)
	b.Up, b.failure, b.RunningConfig = false, nil, b.Config
	b.applyEnvironment()
	b.acceptUndeclaredCorruption()
	s.checks.Recovery.CheckDisk(b.Broker, b.survivesPowerLoss())
	e := b.host.Start()
	e.Loop.KeepTasks(4) // as in production; ending the run kills the pooled tasks
	e.Clock, e.Probe, e.Talk, e.Limits = brokerClock{b, e.Loop}, brokerProbe{b}, brokerLogger{b}, s.Plan.EnvLimits()
	if b.Config.HasTieredStorage() {
		e.Store = s.storeClient(b.node, b.ID)
	}
	if b.runsPreviousRelease = b.isDowngraded; s.Plan.Has(plan.Downgrade, 0) {
		e.Network = mixedNetwork{e.Network, e.Loop, b}
	}
	if c := s.scenario; c != nil && c.peerErrors != nil {
		e.Network = peerErrorNetwork{e.Network, e.Loop, c.peerErrors, b}
	}
	s.checks.OnStart(b.Broker)
	b.RemovedFiles, b.journalWrites = nil, nil // a crash may have left writes unreported
	b.diskFaults.resetForNewProcess()
	o := core.Options{
		Settings: b.RunningConfig, Dir: view.DataDir, OnCommitted: b.onMetadataCommitted, OnAppend: s.checks.Copies.OnAppend,
		Listeners: b.standaloneListeners(),
		// A simulated token is the name of its user, and is always valid.
		CheckToken: func(_, token string) (string, time.Duration, error) { return token, time.Hour, nil },
	}
	if s.Plan.Has(plan.Command, b.ID) {
		o.Faults = requestFaultInjector{b.requestFaults.Of(b.ID), b}
	}
	if s.cluster != nil {
		o.Listeners = b.clusterListeners()
	}
	if r := s.checks.Replication; r != nil {
		o.ReplicaObserver, o.OnLogComparison = r.ObserverOf(b.Broker), r.RecordComparison
	}
	b.applyVariant(&o)
	if b.Config.HasAuthorizer() { // TLS listeners let clients present a principal
		o.Listeners = slices.Clone(o.Listeners)
		for i := range o.Listeners {
			if o.Listeners[i].Protocol != config.SASLPlaintext {
				o.Listeners[i].Protocol = config.TLS
			}
		}
	}
	if b.mistake != nil && b.mistake.foundsCluster {
		b.startInOtherCluster(e, o)
		return
	}
	b.listeners, b.process = o.Listeners, core.Open(e, o)
	b.Process = b.process
	b.process.Ready().Then(func(_ core.Started, err error) { b.onReady(err) })
}

func (b *broker) onReady(err error) {
	if err != nil {
		if !b.handleFatalError(err) {
			b.sim.reportViolation("BrokerStarts", fmt.Sprintf("broker %d: %v", b.ID, err))
			b.restartAfterFailure()
		}
		return
	}
	b.Up, b.formatted, b.HasNewDisk, b.diskFaults.failedStarts = true, true, false, 0
	b.UpSince = b.sim.kernel.Now()
	if b.sim.cluster == nil { // in a cluster, recovery was checked before replication could change the logs
		b.sim.checks.Recovery.Check(b.Broker)
	}
}

// checkAfterStep runs the checks that follow each step of the broker.
func (b *broker) checkAfterStep() {
	if !b.HasReplicas() {
		return
	}
	if b.sim.cluster != nil {
		b.DirectoryID = b.process.Directory().Identity.Directory
	}
	b.sim.checks.AfterStep(b.Broker, b.onReplicaChange)
}

func (b *broker) onReplicaChange(p *replica.Partition, was *check.Replica) {
	s := b.sim
	if _, epoch := p.Leader(); s.cluster != nil && p.IsLeader() && epoch != was.Epoch {
		s.cluster.onBecameLeader(b)
	}
	b.checkOwnInvariantsOfReplica(view.KeyOfLog(p.Log))
	if s.commitLatency.last != nil {
		s.recordCommitLatency(view.KeyOfLog(p.Log), p, was)
	}
}

func (b *broker) onMetadataCommitted(batch []byte) {
	if s := b.sim; s.cluster != nil {
		s.cluster.onMetadataCommitted(b, batch)
	} else {
		s.checks.History.OnCommitted(b.Broker, batch)
	}
	b.sim.checks.Leaks.OnCommitted(b.Broker, batch)
}

func (b *broker) onDiskProgress(p simdisk.Progress) {
	b.trackJournalLatency(p)
	b.sim.checks.Copies.OnDiskProgress(b.Broker, p)
	b.sim.checks.Recovery.OnDiskProgress(b.Broker, p)
}

// durableMetadataEnd returns the durable end of the broker's metadata log, or its last known value.
func (b *broker) durableMetadataEnd() record.Offset {
	return b.sim.checks.Replicas.DurableEnd(b.Broker, view.MetadataKey)
}

// onDiskFault counts a disk fault that took effect.
func (b *broker) onDiskFault(kind string) {
	if kind == "D5" || kind == "D6" {
		b.markFaultActive(pairDiskError, b.sim.kernel.Now())
	}
	if kind == "D7" && b.sim.cluster != nil && !b.sim.Healed {
		b.sim.probeIfReplicated("disk-full")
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
	if !b.HasIntactDisk() && b.sim.cluster != nil && isRepaired(b.Broker) && !b.sim.HasDamagedDirectory(b.Broker) {
		clearCorruption(b.Broker)
	}
	switch {
	case power:
		b.markFaultActive(pairPowerLoss, b.sim.kernel.Now())
	case !b.Stopping:
		b.markFaultActive(pairKill, b.sim.kernel.Now())
	}
	b.accountForFailedSync()
	b.host.Crash(power)
	if power {
		b.LostAckedData = b.LostAckedData || b.Config.String("durability") == "replicated" || b.hasFalseSyncs()
		if c := b.sim.cluster; c != nil && !b.survivesPowerLoss() {
			b.LostAckedDataInEpoch = c.RegisteredEpoch(b.ID)
		}
		b.LostSyncedData = b.LostSyncedData || b.hasFalseSyncs()
		for _, i := range b.diskFaults.falseSyncs {
			i.End()
		}
		b.diskFaults.falseSyncs = nil
	}
	if b.Stopping {
		b.Stopping, b.StoppedAt = false, b.sim.kernel.Now()
	}
	if b.sim.HasDamagedDirectory(b.Broker) {
		b.sim.checks.Replicas.ForgetDurableEnds(b.Broker)
	}
	b.Up, b.process, b.Process, b.lostPower = false, nil, nil, power
	if b.sim.brokersDown() == len(b.sim.brokers) {
		b.sim.probe("all-brokers-down")
	}
}
