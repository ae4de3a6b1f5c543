package sim

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"barnabas/core/api"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/client"
	"barnabas/sim/internal/excuse"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
	"barnabas/sim/internal/workload/admin"
	"barnabas/sim/kernel"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
	"barnabas/sim/simnet"
	"barnabas/sim/simworld"
	"barnabas/sim/story"
	"barnabas/sim/witness"
)

// simulation is the state of one run.
type simulation struct {
	options            Options
	weakness           Weakness // zero if there is none
	plan               *plan.Plan
	buggifyEnabled     [env.NumBuggifyPoints]bool
	retention          ledger.Retention // the retention of the plan's topics
	world              *simworld.World
	kernel             *kernel.Kernel  // world.Kernel
	network            *simnet.Network // world.Network
	cluster            *cluster        // nil in a single-broker run
	brokers            []*broker
	zombies            []*broker // brokers that another machine has replaced
	cloneCount         int       // clones started so far
	brokersByNode      []*broker // indexed by node ID; includes zombies
	clients            []*client.Client
	clientNodes        []*kernel.Node
	clientHosts        []*simworld.Machine // the machines of all clients
	topicConfigs       client.TopicConfigs // as altered by clients
	finalReader        *client.Client
	compactedTopic     *admin.CompactedTopic // may be nil
	topicModels        []*admin.TopicModel
	transactions       *transactionWorkload // may be nil
	shareGroup         *shareWorkload       // may be nil
	admins             []*client.Administrator
	ownClients         []*Client                 // the clients of Extensions.Workloads
	partitionStates    map[logKey]PartitionState // as last passed to Invariant.Step; nil if there is none
	scenario           *scenarioCluster          // nil unless this simulation runs a scenario
	crashAtProbe       *plan.Fault               // a crash that waits for a coverage probe, or nil
	waitingFaults      []*plan.Fault             // faults that wait for a state, oldest first
	lastBlackout       task.Instant              // when a blackout last may have lost records, or 0
	lastTargetedCrash  task.Instant
	stalledClient      *client.Client // started by the first plan.Disconnect
	stalledClientNode  *kernel.Node
	ledger             *ledger.Ledger
	copies             *copyChecker
	witness            *witness.Witness
	replication        *replicationRecorder // may be nil
	tiering            *tieringChecker      // nil if no broker has an object store
	committed          map[logKey]commitPoint
	reorderedReplicas  map[ledger.Partition][][]int32 // as requested by leadership transfers
	faultCounts        map[string]uint64
	partitions         []*networkPartition
	result             Result
	eventLog           *eventLog       // may be nil
	recorder           *story.Recorder // may be nil
	healed             bool
	healedAt           task.Instant // when healExcept last ran
	recovered          bool         // the cluster has settled after the last fault
	measuring          bool         // the run continues after a violation, for Options.Measure
	aborted            bool         // the run cannot continue
	checkerFailed      bool         // a checker outside the brokers reported a violation
	startRejected      bool         // the only broker no longer starts on its corrupt disk, which ends the run
	maxClockShift      int64        // the largest wall clock error so far, in milliseconds
	minClockShift      int64        // the smallest one; zero or negative
	imageBuffer        *imageBuffer
	budget             eventBudget
	readProgress       int64        // the sum of all reader positions at the last check
	readProgressAt     task.Instant // when readProgress last changed
	progress           progressTracker
	causes             *excuse.Table
	racingAdminHistory []linearizability.TopicRequest
	pairCoverage       pairCoverage
	commitLatency      commitLatency
	apiTable           *api.Specs // the APIs that brokers serve
	errorWalkers       map[reflect.Type]errorWalker
}

// newSimulation returns a simulation without machines.
func newSimulation(p *plan.Plan, o Options) *simulation {
	weak := findWeakness(o.Weakness)
	p = weak.weaken(p)
	simulated := simworld.New(rng.ForSeed(p.Seed))
	s := &simulation{
		options: o, weakness: weak, plan: p, world: simulated, kernel: simulated.Kernel, network: simulated.Network, retention: defaultRetention(p),
		committed: make(map[logKey]commitPoint), faultCounts: make(map[string]uint64), result: Result{Seed: p.Seed}, pairCoverage: newPairCoverage(),
		apiTable: api.NewSpecs(), imageBuffer: imageBuffers.Get().(*imageBuffer), errorWalkers: make(map[reflect.Type]errorWalker),
	}
	s.ledger = ledger.New(s.reportInternalViolation, s.maxWallMillis)
	s.ledger.ProducerIDExpiration = planinfo.ProducerIDExpiration(p)
	s.ledger.LogAppendTime, s.ledger.Recompresses = p.Value("log.message.timestamp.type") == "LogAppendTime", !slices.Contains([]string{"", "producer"}, p.Value("compression.type"))
	s.causes = excuse.New(s.kernel.Now, func(id int32) bool { return s.cluster != nil && s.cluster.isRecentVoter(s.broker(id)) })
	s.copies = newCopyChecker(s)
	s.witness = witness.New(s.kernel.Now)
	if o.Costs {
		s.commitLatency.last = make(map[logKey]lastAppend)
	}
	if o.hasStepInvariants() {
		s.partitionStates = make(map[logKey]PartitionState)
	}
	s.budget = newEventBudget(p)
	return s
}

// build creates the nodes, starts their processes and schedules the faults.
func (s *simulation) build() {
	o := s.options
	s.network.SetFaults(s.plan.Network)
	s.network.OnFault, s.network.OnDelay = s.countFault, s.recordDelay
	configs := s.brokerConfigs()
	for site := range env.NumBuggifyPoints {
		s.buggifyEnabled[site] = slices.Contains(s.plan.Chances, env.BuggifyPoint(site).String())
	}
	if s.plan.Brokers() > 1 {
		s.cluster = newCluster(s)
	}
	s.replication = newReplicationRecorder(s)
	for i := range s.plan.Brokers() {
		s.brokers = append(s.brokers, newBroker(s, int32(i+1), configs[i]))
		s.network.Name(s.brokers[i].node, simworld.HostName(i+1))
	}
	if s.plan.Has(plan.Grow, 0) && s.cluster != nil {
		s.cluster.startStandalone()
	}
	for _, b := range s.brokers {
		if s.cluster == nil || s.cluster.startsAtBoot(b) {
			b.start()
		}
	}
	for _, topic := range s.plan.Topics {
		for index := range partitionsPerTopic(s.plan) {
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
			b.auditIfDue()
		}
		if s.eventLog != nil {
			s.eventLog.logStep(n)
		}
	}
	s.attachEventLog()
	s.startRecorder()
	for i := range s.plan.Clients {
		s.clients = append(s.clients, s.startClient(s.plannedClientOptions(&s.plan.Clients[i])))
		s.startWorkloads(s.clients[i], &s.plan.Clients[i])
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
	configs, err := parseBrokerConfigs(s.plan, own)
	if err != nil {
		panic(fmt.Sprintf("seed %d: %v", s.plan.Seed, err))
	}
	return configs
}

func (s *simulation) broker(id int32) *broker {
	if id < 1 || int(id) > len(s.brokers) {
		return nil
	}
	return s.brokers[id-1]
}

func (s *simulation) brokerIDs() (all []int32) {
	for _, b := range s.brokers {
		all = append(all, b.id)
	}
	return all
}

// wallMillis returns the time of an accurate wall clock, in milliseconds.
func (s *simulation) wallMillis() int64 { return wallEpochMillis + int64(s.kernel.Now()/1e6) }

func (s *simulation) offsetRetention() time.Duration {
	return time.Duration(s.brokers[0].config.Int("offsets.retention.minutes")) * time.Minute
}

// maxWallMillis returns the latest time that any broker's wall clock may have shown.
func (s *simulation) maxWallMillis() int64 { return s.wallMillis() + s.maxClockShift }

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

var brokerPortSuffix = fmt.Sprintf(":%d", simworld.BrokerPort)

func (s *simulation) addressOf(b *broker) string {
	return s.network.HostOf(b.node) + brokerPortSuffix
}

// brokerAt returns the broker with the given client address.
func (s *simulation) brokerAt(address string) *broker {
	for _, b := range s.brokers {
		if s.addressOf(b) == address {
			return b
		}
	}
	panic("a client used an address that is not a broker's: " + address)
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

// committedImage returns the committed metadata, or nil in a single-broker run.
func (s *simulation) committedImage() *metadata.Image {
	if s.cluster == nil {
		return nil
	}
	return &s.cluster.image
}

// instant converts a time in a plan to a kernel instant.
func instant(at time.Duration) task.Instant { return task.Instant(0).Add(at) }
