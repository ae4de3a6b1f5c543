package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/config"
	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/check"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/precondition"
	"barnabas/sim/internal/checks/restart"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/checks/witness"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/internal/clients/workload"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/report/inspect"
	"barnabas/sim/internal/report/traffic"
	"barnabas/sim/kernel"
	"barnabas/sim/plan"
)

// simulation drives one run: it starts the clients, runs the phases, and tells the checkers and
// the nemesis what happens.
type simulation struct {
	*view.State     // what the checkers see of it
	machines        *machine.Cluster
	nemesis         *nemesis.Nemesis
	checks          *check.Checkers
	restarts        *restart.Checker      // may be nil
	preconditions   *precondition.Checker // may be nil
	peerWire        check.PeerRequests
	causes          *excuse.Table // machines.Causes
	ledger          *ledger.Ledger
	subjects        violation.Subjects // of the violations
	witness         *witness.Witness
	batches         *traffic.BatchRecorder
	outcomes        *ledger.Outcomes // may be nil
	options         Options
	variant         Variant  // with the plan's parameters; zero if there is none
	weakness        Weakness // zero if there is none
	buggifyEnabled  []bool   // indexed like buggifyPoints
	coreProbesHit   []bool   // indexed by simhook.Probe
	buggifyCounts   map[*machine.Broker]buggifyCounts
	hosts           map[*machine.Broker]*hostState
	retention       ledger.Retention         // the retention of the plan's topics
	kernel          *kernel.Kernel           // machines.Kernel
	storeCopy       *storeCopy               // for the rehearsal of a restore; may be nil
	storeChanges    uint64                   // PUTs and DELETEs that took effect
	topicConfigs    client.TopicConfigs      // as altered by clients
	compactedTopic  *workload.CompactedTopic // may be nil
	topicModels     []*workload.TopicModel
	transactions    *transactionWorkload // may be nil
	shareGroup      *shareWorkload       // may be nil
	admins          []*client.Administrator
	ownClients      []*Client                      // the clients of Extensions.Workloads
	partitionStates map[view.LogKey]PartitionState // as last passed to Invariant.Step; nil if there is none
	scenario        *scenarioCluster               // nil unless this simulation runs a scenario
	clientCrashes   []clientCrash                  // those that are still to come
	faultCounts     map[string]uint64
	result          Result
	eventLog        *eventLog         // may be nil
	recorder        *traffic.Timeline // may be nil
	inspector       *inspect.Recorder // may be nil
	recovered       bool              // the cluster has settled after the last fault
	measuring       bool              // the run continues after a violation, for Options.Measure
	aborted         bool              // the run cannot continue
	checkerFailed   bool              // a checker outside the brokers reported a violation
	budget          eventBudget
	pairCoverage    pairCoverage
	commitLatency   commitLatency
}

// newSimulation returns a simulation without machines.
func newSimulation(p *plan.Plan, o Options) *simulation {
	weak := findWeakness(o.Weakness)
	p = weak.weaken(p)
	s := &simulation{
		options: o, weakness: weak, retention: defaultRetention(p), result: Result{Seed: p.Seed},
		faultCounts: make(map[string]uint64), buggifyCounts: make(map[*machine.Broker]buggifyCounts),
		hosts: make(map[*machine.Broker]*hostState),
	}
	s.variant, _ = o.Extensions.FindVariant(p.Variant) // validatePlanOptions has checked it
	s.machines, s.inspector = machine.New(p, observer{s}), o.inspection.nextRecorder()
	s.State, s.kernel, s.causes = s.machines.State, s.machines.Kernel, s.machines.Causes
	s.pairCoverage = newPairCoverage(s.Now)
	s.ledger = ledger.New(s.reportInternalViolation, s.maxWallMillis)
	s.ledger.Subjects = &s.subjects
	s.ledger.RetentionWall = func() int64 {
		return s.machines.WallMillis() + min(s.machines.MaxSharedClockShift, s.checks.Clocks.AgreedError())
	}
	s.ledger.ProducerIDExpiration = planinfo.ProducerIDExpiration(p)
	s.ledger.LogAppendTime, s.ledger.Recompresses = p.Value("log.message.timestamp.type") == "LogAppendTime", !slices.Contains([]string{"", "producer"}, p.Value("compression.type"))
	s.witness, s.batches = witness.New(s.kernel.Now), traffic.NewBatchRecorder(recordedCluster{s})
	// Black-box mode needs the steps of the replication model only for the history.
	givesUpModel := s.variant.givesUp("IllegalReplicationStep") && s.variant.givesUp("ISRNotLinearizable")
	modelsReplication := p.Brokers() > 1 && !givesUpModel && (!o.BlackBox || o.KeepHistory) && !o.skipsReplicationModel
	s.checks = check.New(&check.Env{
		State: s.State, Causes: s.causes, Ledger: s.ledger, Witness: s.witness, Random: s.kernel.Random, IsBlackBox: o.BlackBox,
		Report: s.reportViolation, Trace: s.trace, Probe: s.probe, PollCauses: s.machines.PollCauses, PollPartitions: s.machines.RecordPartitions,
		Subjects: &s.subjects,
	}, modelsReplication)
	s.checks.Storage.IsOff = !checksStorage(p, o)
	s.nemesis = nemesis.New(s.machines, s.checks)
	s.nemesis.CrashesWhenIdle, s.nemesis.KeepsPower = weak.crashIdle, weak.noPowerLoss
	if o.Measure || o.KeepBatches {
		s.outcomes = ledger.NewOutcomes(p, s.elapsed, s.epochAt)
	}
	if checksRestarts(p, o) {
		s.restarts = restart.New(s.machines, s.reportViolation)
	}
	if checksPreconditions(p, o) {
		s.preconditions = precondition.New(s.checks.Env)
	}
	if o.Costs {
		s.commitLatency.last = make(map[view.LogKey]lastAppend)
	}
	if o.hasStepInvariants() {
		s.partitionStates = make(map[view.LogKey]PartitionState)
	}
	s.budget = newEventBudget(p)
	return s
}

// checksStorage reports whether a run checks each disk operation. Runs that test other checks do not,
// nor do loads and large clusters. Neither does a mutant's plan that expects another violation, which
// these checks would preempt.
func checksStorage(p *plan.Plan, o Options) bool {
	expected := expectedOfMutant(p)
	expectsOther := expected != "" && !slices.Contains(check.StorageInvariants, expected)
	return !o.BlackBox && o.Weakness == "" && !expectsOther && p.Load == nil && !o.skipsReplicationModel
}

// expectedOfMutant returns the released name of the invariant that the plan expects its mutant to
// violate, or "".
func expectedOfMutant(p *plan.Plan) string {
	if p.Mutant == "" || p.Expect == "" {
		return ""
	}
	return ReleasedName(p.Expect)
}

// checksRestarts reports whether a run has the restart check. Runs that test other checks or measure
// costs do not, nor do lean plans and large clusters.
func checksRestarts(p *plan.Plan, o Options) bool {
	only := o.onlyInvariant()
	testsOtherChecks := o.BlackBox || o.Weakness != "" || only != "" && only != restart.Invariant
	return !testsOtherChecks && !o.Costs && !p.Lean && !o.skipsReplicationModel
}

// build creates the nodes, starts their processes and schedules the faults.
func (s *simulation) build() {
	o := s.options
	s.coreProbesHit = make([]bool, len(simhook.ProbeNames()))
	for _, name := range buggifyPoints {
		s.buggifyEnabled = append(s.buggifyEnabled, slices.Contains(s.Plan.Chances, name))
	}
	s.machines.Build(s.brokerConfigs())
	s.nemesis.StartBrokers()
	for _, topic := range s.Plan.Topics {
		for index := range planinfo.PartitionsPerTopic(s.Plan) {
			p := ledger.Partition{Topic: topic, Index: index}
			s.ledger.SetRetention(p, s.retention)
			if s.mayExpire(topic) {
				s.witness.MarkExpiring(p)
			}
		}
	}
	s.kernel.OnList = func(n *kernel.Node) {
		if s.machines.BrokerOfNode(n.ID) != nil {
			s.hitCoreProbe(simhook.ProbeStepOfMany)
		}
	}
	s.kernel.Perturb = nondeterminismSources()[o.Nondeterminism]
	s.kernel.AfterStep = func(n *kernel.Node) {
		if b := s.machines.BrokerOfNode(n.ID); b != nil {
			s.checkAfterStep(b)
			s.checks.Audits.CheckIfDue(b.Broker)
			if s.restarts != nil {
				s.restarts.AfterStep(b)
			}
		}
		if s.eventLog != nil {
			s.eventLog.logStep(n)
		}
	}
	s.attachEventLog()
	s.recordBatches()
	s.startRecorder()
	if s.inspector != nil {
		s.inspector.Attach(s.machines)
	}
	for i := range s.Plan.Clients {
		s.Clients = append(s.Clients, s.machines.StartClient(s.plannedClientOptions(&s.Plan.Clients[i])))
		s.startWorkloads(s.Clients[i], &s.Plan.Clients[i])
	}
	s.clientCrashes = clientCrashesOf(s.Plan)
	s.startCompactedTopic()
	s.startBoundedTopic()
	s.startGroupAdmin()
	s.startTopicModels()
	s.startTxnProducers()
	s.startShareGroup()
	s.startSASLUsers()
	s.startAdmins()
	s.startOwnWorkloads()
	s.nemesis.Schedule()
}

// brokerConfigs returns the config of each broker.
func (s *simulation) brokerConfigs() []*config.Settings {
	var own map[int32][]plan.Setting
	if s.scenario != nil {
		own = s.scenario.nodeConfigs
	}
	configs, err := nemesis.LayoutOf(s.Plan).Configs(own)
	if err != nil {
		panic(fmt.Sprintf("seed %d: %v", s.Plan.Seed, err))
	}
	return configs
}

func (s *simulation) offsetRetention() time.Duration {
	return time.Duration(s.Config().Int("offsets.retention.minutes")) * time.Minute
}

// maxWallMillis returns the latest time that any broker's wall clock may have shown.
func (s *simulation) maxWallMillis() int64 { return s.machines.WallMillis() + s.MaxClockShift }

// elapsed returns the virtual time since the run began.
func (s *simulation) elapsed() time.Duration { return time.Duration(s.kernel.Now()) }

// instant converts a time in a plan to a kernel instant.
func instant(at time.Duration) task.Instant { return task.Instant(0).Add(at) }
