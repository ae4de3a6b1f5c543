package sim

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/client"
	"barnabas/sim/internal/check"
	"barnabas/sim/internal/excuse"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
	"barnabas/sim/internal/traffic"
	"barnabas/sim/internal/view"
	"barnabas/sim/internal/workload/admin"
	"barnabas/sim/kernel"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
	"barnabas/sim/simnet"
	"barnabas/sim/simstore"
	"barnabas/sim/simworld"
	"barnabas/sim/story"
	"barnabas/sim/witness"
)

// simulation drives one run: it starts the brokers and clients, injects the faults, and tells the
// checkers what happens.
type simulation struct {
	*view.State         // what the checkers see of it
	checks              *check.Checkers
	causes              *excuse.Table
	ledger              *ledger.Ledger
	witness             *witness.Witness
	batches             *traffic.BatchRecorder
	options             Options
	weakness            Weakness // zero if there is none
	buggifyEnabled      [env.NumBuggifyPoints]bool
	retention           ledger.Retention // the retention of the plan's topics
	world               *simworld.World
	kernel              *kernel.Kernel             // world.Kernel
	network             *simnet.Network            // world.Network
	otherStores         map[string]*simstore.Store // of nodes with a URL of their own; their objects count as no copy
	storeCopy           *storeCopy                 // for the rehearsal of a restore; may be nil
	storeChanges        uint64                     // PUTs and DELETEs that took effect
	cluster             *cluster                   // nil in a single-broker run
	operator            operator
	brokers             []*broker // as in State.Brokers
	zombies             []*broker // as in State.Zombies
	cloneCount          int       // clones started so far
	brokersByNode       []*broker // indexed by node ID; includes zombies
	clientNodes         []*kernel.Node
	clientHosts         []*simworld.Machine     // the machines of all clients
	helperClients       map[uint64]helperClient // by client ID
	topicConfigs        client.TopicConfigs     // as altered by clients
	compactedTopic      *admin.CompactedTopic   // may be nil
	topicModels         []*admin.TopicModel
	transactions        *transactionWorkload // may be nil
	shareGroup          *shareWorkload       // may be nil
	admins              []*client.Administrator
	ownClients          []*Client                      // the clients of Extensions.Workloads
	partitionStates     map[view.LogKey]PartitionState // as last passed to Invariant.Step; nil if there is none
	scenario            *scenarioCluster               // nil unless this simulation runs a scenario
	crashAtProbe        *plan.Fault                    // a crash that waits for a coverage probe, or nil
	waitingFaults       []*plan.Fault                  // faults that wait for a state, oldest first
	lastTargetedCrash   task.Instant
	reorderedReplicas   map[ledger.Partition][][]int32 // as requested by leadership transfers
	replacedUncleanlyAt map[string]task.Instant        // by client address; see lastLossAt
	faultCounts         map[string]uint64
	partitions          []*networkPartition
	result              Result
	eventLog            *eventLog       // may be nil
	recorder            *story.Recorder // may be nil
	recovered           bool            // the cluster has settled after the last fault
	measuring           bool            // the run continues after a violation, for Options.Measure
	aborted             bool            // the run cannot continue
	checkerFailed       bool            // a checker outside the brokers reported a violation
	startRejected       bool            // the only broker no longer starts on its corrupt disk, which ends the run
	minClockShift       int64           // the smallest wall clock error so far; zero or negative
	maxSharedClockShift int64           // MaxClockShift without the operator's mistakes, which affect one node at a time
	imageBuffer         *view.ImageBuffer
	budget              eventBudget
	pairCoverage        pairCoverage
	commitLatency       commitLatency
}

// imageBuffers keeps the buffers, which grow to many megabytes, for later runs.
var imageBuffers = sync.Pool{New: func() any { return new(view.ImageBuffer) }}

// newSimulation returns a simulation without machines.
func newSimulation(p *plan.Plan, o Options) *simulation {
	weak := findWeakness(o.Weakness)
	p = weak.weaken(p)
	simulated := simworld.New(rng.ForSeed(p.Seed))
	s := &simulation{
		State:   &view.State{Plan: p, Now: simulated.Kernel.Now, StoredNames: simulated.Store.Names},
		options: o, weakness: weak, world: simulated, kernel: simulated.Kernel, network: simulated.Network, retention: defaultRetention(p),
		faultCounts: make(map[string]uint64), result: Result{Seed: p.Seed}, pairCoverage: newPairCoverage(),
		otherStores: make(map[string]*simstore.Store), helperClients: make(map[uint64]helperClient),
		replacedUncleanlyAt: make(map[string]task.Instant), imageBuffer: imageBuffers.Get().(*view.ImageBuffer),
	}
	s.ledger = ledger.New(s.reportInternalViolation, s.maxWallMillis)
	s.ledger.RetentionWall = func() int64 { return s.wallMillis() + s.maxSharedClockShift }
	s.ledger.ProducerIDExpiration = planinfo.ProducerIDExpiration(p)
	s.ledger.LogAppendTime, s.ledger.Recompresses = p.Value("log.message.timestamp.type") == "LogAppendTime", !slices.Contains([]string{"", "producer"}, p.Value("compression.type"))
	s.causes = excuse.New(s.kernel.Now, func(id int32) bool { return s.cluster != nil && s.cluster.isRecentVoter(s.broker(id)) })
	s.witness, s.batches = witness.New(s.kernel.Now), traffic.NewBatchRecorder(recordedCluster{s})
	// The replication model has no variants, and black-box mode needs its steps only for the history.
	modelsReplication := p.Brokers() > 1 && p.Variant == "" && (!o.LedgerOff || o.KeepHistory) && !o.skipsReplicationModel
	s.checks = check.New(&check.Env{
		State: s.State, Causes: s.causes, Ledger: s.ledger, Witness: s.witness, Random: s.kernel.Random, IsBlackBox: o.LedgerOff,
		Report: s.reportViolation, Trace: s.trace, Probe: s.probe, PollCauses: s.pollCauses, PollPartitions: s.recordPartitions,
	}, modelsReplication)
	if o.Costs {
		s.commitLatency.last = make(map[view.LogKey]lastAppend)
	}
	if o.hasStepInvariants() {
		s.partitionStates = make(map[view.LogKey]PartitionState)
	}
	s.budget = newEventBudget(p)
	return s
}

// build creates the nodes, starts their processes and schedules the faults.
func (s *simulation) build() {
	o := s.options
	s.network.SetFaults(s.Plan.Network)
	s.network.OnFault, s.network.OnDelay = s.countFault, s.recordDelay
	configs := s.brokerConfigs()
	for site := range env.NumBuggifyPoints {
		s.buggifyEnabled[site] = slices.Contains(s.Plan.Chances, env.BuggifyPoint(site).String())
	}
	if s.Plan.Brokers() > 1 {
		s.cluster = newCluster(s)
	}
	for i := range s.Plan.Brokers() {
		s.brokers = append(s.brokers, newBroker(s, int32(i+1), configs[i]))
		s.Brokers = append(s.Brokers, s.brokers[i].Broker)
		s.network.Name(s.brokers[i].node, simworld.HostName(i+1))
	}
	if s.Plan.Has(plan.Grow, 0) && s.cluster != nil {
		s.cluster.startStandalone()
	}
	for _, b := range s.brokers {
		if s.cluster == nil || s.cluster.startsAtBoot(b) {
			b.start()
		}
	}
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
		if s.brokerOfNode(n.ID) != nil {
			s.result.Seen[env.ProbeStepOfMany] = true
		}
	}
	s.kernel.Perturb = nondeterminismSources()[o.Plant]
	s.kernel.AfterStep = func(n *kernel.Node) {
		if b := s.brokerOfNode(n.ID); b != nil {
			b.checkAfterStep()
			s.checks.Audits.CheckIfDue(b.Broker)
		}
		if s.eventLog != nil {
			s.eventLog.logStep(n)
		}
	}
	s.attachEventLog()
	s.recordBatches()
	s.startRecorder()
	for i := range s.Plan.Clients {
		s.Clients = append(s.Clients, s.startClient(s.plannedClientOptions(&s.Plan.Clients[i])))
		s.startWorkloads(s.Clients[i], &s.Plan.Clients[i])
	}
	s.startCompactedTopic()
	s.startGroupAdmin()
	s.startTopicModels()
	s.startTxnProducers()
	s.startShareGroup()
	s.startSASLUsers()
	s.startAdmins()
	s.startOwnWorkloads()
	s.scheduleFaults()
}

// brokerConfigs returns the config of each broker.
func (s *simulation) brokerConfigs() []*config.Settings {
	var own map[int32][]plan.Setting
	if s.scenario != nil {
		own = s.scenario.nodeConfigs
	}
	configs, err := parseBrokerConfigs(s.Plan, own)
	if err != nil {
		panic(fmt.Sprintf("seed %d: %v", s.Plan.Seed, err))
	}
	return configs
}

func (s *simulation) broker(id int32) *broker {
	if id < 1 || int(id) > len(s.brokers) {
		return nil
	}
	return s.brokers[id-1]
}

// wallMillis returns the time of an accurate wall clock, in milliseconds.
func (s *simulation) wallMillis() int64 { return wallEpochMillis + int64(s.kernel.Now()/1e6) }

func (s *simulation) offsetRetention() time.Duration {
	return time.Duration(s.Config().Int("offsets.retention.minutes")) * time.Minute
}

// maxWallMillis returns the latest time that any broker's wall clock may have shown.
func (s *simulation) maxWallMillis() int64 { return s.wallMillis() + s.MaxClockShift }

// brokerOfNode returns the broker that runs on the node, or nil for other nodes.
func (s *simulation) brokerOfNode(node int) *broker {
	if node < len(s.brokersByNode) {
		return s.brokersByNode[node]
	}
	return nil
}

// registerNode records which node the broker runs on.
func (s *simulation) registerNode(b *broker) {
	for len(s.brokersByNode) <= b.node.ID {
		s.brokersByNode = append(s.brokersByNode, nil)
	}
	s.brokersByNode[b.node.ID] = b
}

func (s *simulation) brokersDown() (n int) {
	for _, b := range s.brokers {
		if !b.node.Alive() {
			n++
		}
	}
	return n
}

// elapsed returns the virtual time since the run began.
func (s *simulation) elapsed() time.Duration { return time.Duration(s.kernel.Now()) }

// instant converts a time in a plan to a kernel instant.
func instant(at time.Duration) task.Instant { return task.Instant(0).Add(at) }
