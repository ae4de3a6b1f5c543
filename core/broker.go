package core

import (
	"fmt"

	"barnabas/core/api"
	"barnabas/core/config"
	"barnabas/core/controller"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/internal/adaptive"
	"barnabas/core/internal/backlog"
	"barnabas/core/internal/clientstate"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/quorum"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/tier"
	"barnabas/core/wire"
)

// Broker is one running node: a broker, a controller, or both.
type Broker struct {
	env           env.Env // dials the inter-broker listener of other brokers
	controllerEnv env.Env // dials the controller listener of other nodes
	options       Options
	aclDryRun     *aclDryRun // nil if ACLs are enforced
	self          int32

	guard           *api.Guard // authorizes against the committed metadata
	controllerGuard *api.Guard // authorizes what the controller decides, see latestImage
	auditLog        *auditLog

	lastErrors        map[string]env.Timestamp // see errorRecorder
	requestErrors     map[RequestError]int64
	rejections        ordered.Map[int32, *rejectionStreak] // by RequestError.id
	controllerMetrics ControllerMetrics
	backlogs          backlog.Tracker
	reassignments     reassignmentProgress

	listeners  []listener
	specs      *api.Specs
	server     *wire.Server
	handlers   requestHandlers
	directory  *storage.Directory
	replicas   *replica.Manager
	tier       *tier.Manager
	controller *controller.Controller
	quorum     *quorum.Quorum
	image      metadata.Image // the committed metadata
	// of image as of its TopicsEnd sizedAt, for the limits on requests
	clusterSize wire.ClusterSize
	sizedAt     record.Offset
	// the static config with dynamic overrides applied
	config              *config.Settings
	bootstrapRecords    []protocol.Record // written when the data directory was formatted
	sessions            brokerSessions    // used while this node is the active controller
	copied              copiedController  // likewise
	tokenExpiry         task.Timer        // see scheduleTokenExpiry
	epoch               int64             // the broker epoch, or -1 before registration
	controllerServer    *wire.Server      // serves the controller listeners
	controllerListeners []env.Listener
	controllerListenErr error // why a controller listener could not be opened
	// controllerServer was started for cluster discovery
	servesEarly     bool
	repairsMetadata bool // the start has had to wait for a repair of the metadata
	reachedSelf     bool // a discovery request arrived back at this node
	// starts its own cluster despite controller.quorum.bootstrap.servers
	isStandalone  bool
	earlyRequests []*wire.Request // wait for the quorum to open
	// connections to other nodes' controllers, by address
	controllerPeers   [channelCount]ordered.Map[string, *wire.Peer]
	controllerTimeout adaptive.Timeout // of channelIdempotent
	retiredPeers      []retiredPeer
	controllerCalls   [channelCount]int // in progress
	clientState       *clientstate.Budget
	heartbeatNow      *task.Signal
	health            brokerHealth
	startupBlocker    func() string // describes what startup is waiting for; nil if nothing
	startedAt         task.Instant
	lastRun           *lastRun      // nil if the data directory has no record of the previous run
	stopsOnACLs       bool          // the start was accepted without a consent to ignore ACLs
	hasCaughtUp       bool          // the image has reached what was committed when this node joined the quorum
	ranUntil          env.Timestamp // see newestTimestamp
	uptime            *env.UptimeClock
	imageWaiters      []*imageWaiter // callbacks that wait for a condition on the metadata image; see whenImage
	isRegistered      bool           // leadership is applied only after registration (rule S6)
	incarnation       protocol.UUID
	ready             *task.Pending[Started]
	isServing         bool // client requests are accepted
	failure           error
	stopped           *task.Pending[task.Done] // nil before Stop
}

// Started describes a broker that has started.
type Started struct {
	Addresses   []string // addresses of the client and inter-broker listeners
	Controllers []string // addresses of the controller listeners
	Recovery    string   // one-line summary of the data directory's recovery
	Durability  string
	ClusterID   string
}

// Open starts a broker on the event loop and returns immediately. Ready reports the outcome.
func Open(e env.Env, o Options) *Broker {
	if o.LogLevels == nil {
		o.LogLevels = event.NewLevels(nil)
	}
	lastErrors := make(map[string]env.Timestamp)
	e.Log = &errorRecorder{event.Filter{Levels: o.LogLevels, To: e.Log}, e.Clock, lastErrors}
	var interBroker config.Listener
	if len(o.Listeners) > 0 {
		interBroker = o.Listeners[o.Settings.InterBroker()]
	}
	controllers := o.Settings.ControllerListener()
	b := &Broker{
		env:           wire.WithSASL(withDialListener(e, interBroker.Name), clientLogin(o.Settings.Login(interBroker, config.InterBrokerMechanism))),
		controllerEnv: wire.WithSASL(withDialListener(e, controllers.Name), clientLogin(o.Settings.Login(controllers, config.ControllerMechanism))),
		options:       o, config: o.Settings, self: int32(o.Settings.Int("node.id")), ready: task.NewPending[Started](e.Loop),
		specs: api.NewSpecs(), incarnation: e.Random.UUID(env.StreamIncarnationID), epoch: -1, heartbeatNow: task.NewSignal(e.Loop),
		startedAt: e.Loop.Now(), lastErrors: lastErrors, requestErrors: make(map[RequestError]int64),
	}
	b.clientState = b.newClientStateBudget()
	b.fenceAbandonedRequests()
	b.env, b.controllerEnv = wire.WithClusterID(b.env, b.clusterID), wire.WithClusterID(b.controllerEnv, b.clusterID)
	b.sessions.init(b)
	b.controllerTimeout.Base = idempotentRequestTimeout
	b.auditLog = &auditLog{env: e}
	b.health.broker, b.health.monitor.Timeout = b, b.sessions.timeout()
	b.health.slowDisk.broker, b.health.slowDisk.detector.SessionTimeout = b, b.sessions.timeout()
	e.Loop.Go("start", func(t *task.Task) {
		started, err := b.start(t)
		if mutant.On(mutant.StartErrorVague) && err != nil {
			err = protocol.ErrKafkaStorageError
		}
		b.ready.Complete(started, err)
	})
	return b
}

// Ready completes when the broker accepts produce requests, or with the error that prevented its
// start.
func (b *Broker) Ready() *task.Pending[Started] { return b.ready }

// Image returns the committed metadata that this broker has applied. The caller must not modify it.
func (b *Broker) Image() *metadata.Image { return &b.image }

// Replicas returns the replica manager, or nil before the data directory is open.
func (b *Broker) Replicas() *replica.Manager { return b.replicas }

// Settings returns the effective config.
func (b *Broker) Settings() *config.Settings { return b.config }

// Tier returns the tiered storage manager, or nil before the data directory is open.
func (b *Broker) Tier() *tier.Manager { return b.tier }

// Directory returns the data directory, or nil before it is open.
func (b *Broker) Directory() *storage.Directory { return b.directory }

// IsHeldAfterHandover reports whether this node's controller returns no leaderships to the broker,
// because the broker has handed some over (rule S30).
func (b *Broker) IsHeldAfterHandover(broker int32) bool {
	return b.controller != nil && b.controller.IsHeldAfterHandover(broker)
}

// Quorum returns this node's member of the metadata quorum, or nil before it is open.
func (b *Broker) Quorum() *quorum.Quorum { return b.quorum }

// ControllerVisits returns how many partitions this node's controller has visited in its scans.
func (b *Broker) ControllerVisits() uint64 {
	if b.controller == nil {
		return 0
	}
	return b.controller.Visits()
}

// Failure returns why the broker stopped serving, or nil.
func (b *Broker) Failure() error { return b.failure }

func (b *Broker) start(t *task.Task) (Started, error) {
	// This comes first, because everything else reads the configs.
	if err := b.loadLastRun(t); err != nil {
		return Started{}, err
	}
	b.guard, b.controllerGuard = b.newGuard(b.Image), b.newGuard(b.latestImage)
	b.server = wire.NewServer(b.env, wire.Limits{
		IdleMax:        b.options.Settings.Duration("connections.max.idle.ms"),
		UnsentBytesMax: b.options.Settings.Long("queued.max.response.bytes"),
	}, b.options.WireObserver, func(r *wire.Request) {
		if b.admitCluster(r) && !r.Relay(b.env, b.interBrokerAddress) && r.CheckRecipient(b.self) {
			b.handlers.Handle(r)
		}
	})
	b.server.SetReplicaCheck(b.guard.MayReplicate)
	if err := b.listen(t); err != nil {
		return Started{}, err
	}
	var err error
	options := StorageOptions(b.options)
	if err := b.listenForNodes(t); err != nil {
		return Started{}, err
	}
	options.FindCluster, options.ValidateImport = b.discoverClusterID, b.checkTakeover
	if b.directory, err = storage.Open(t, b.env, options); err != nil {
		return Started{}, err
	}
	b.startUptimeClock()
	b.directory.OnFailure(b.fail)
	b.directory.OnFull(b.health.onDiskFull)
	b.replicas = replica.NewManager(b.env, b.directory, b.replicaOptions())
	b.tier = tier.NewManager(b.env, b.replicas, b.tierOptions())
	if err := b.joinCluster(t); err != nil {
		return Started{}, adviseAfterIOError(err)
	}
	b.warnIgnoredRestrictions()
	b.handlers = api.NewHandlers(b.env, apiOptions(b), b.Image, b.replicas, controllerClient{b})
	b.server.OnRespond(b.handlers.HasRequestQuotas, func(r *wire.Request) {
		rejection := b.countErrors(r)
		b.auditResponse(r)
		b.handlers.OnRespond(r, rejection)
	})
	b.server.Serve()
	b.isServing = true
	return b.startupSummary(), nil
}

func (b *Broker) startupSummary() Started {
	s := Started{Durability: durability(b.options.Settings).String(), ClusterID: b.directory.Identity.ClusterID}
	for _, l := range b.listeners {
		s.Addresses = append(s.Addresses, l.socket.Address())
	}
	for _, l := range b.controllerListeners {
		s.Controllers = append(s.Controllers, l.Address())
	}
	r := b.directory.Recovered
	switch {
	case b.directory.IsRebuilt:
		s.Recovery = "journal rebuilt from the partition logs"
	case r.Fresh:
		s.Recovery = "new log directory"
	case r.Clean:
		s.Recovery = fmt.Sprintf("after a clean stop: %d commits replayed", r.Commits)
	default:
		s.Recovery = fmt.Sprintf("after a crash: %d commits replayed, torn tail dropped: %t", r.Commits, r.TornTail)
	}
	return s
}

// fail stops serving after the broker's only data directory has gone offline (rules S5, S14).
func (b *Broker) fail(err error) {
	b.failure = err
	if b.handlers != nil {
		b.handlers.Stop()
	}
	if b.replicas != nil {
		b.replicas.Fail()
		b.tier.Stop()
	}
	if b.quorum != nil {
		b.quorum.Fail(err)
	}
	b.env.Fail(fmt.Errorf("the log directory %s is offline: %w", b.options.Dir, err))
}

// Stop shuts the broker down cleanly: it hands over leadership, closes the listeners and makes all
// appended data durable. Further calls complete together with the first.
func (b *Broker) Stop() *task.Pending[task.Done] {
	done := task.NewPending[task.Done](b.env.Loop)
	if b.stopped != nil {
		b.stopped.Then(done.Complete)
		return done
	}
	b.stopped = done
	b.env.Loop.Go("stop", func(t *task.Task) {
		b.controlledShutdown(t)
		for _, l := range b.listeners {
			l.socket.Close()
		}
		for _, l := range b.controllerListeners {
			l.Close()
		}
		var err error
		if b.handlers != nil {
			b.handlers.Stop()
		}
		if b.replicas != nil {
			b.replicas.Stop()
			b.tier.Stop()
		}
		if b.quorum != nil {
			b.quorum.Stop()
		}
		if b.directory != nil {
			err = b.directory.Close(t)
		}
		if mutant.On(mutant.ShutdownHangs) {
			return
		}
		done.Complete(task.Done{}, err)
	})
	return done
}

// Hash feeds the broker's state to add in a fixed order, so that the simulator can check that two
// runs of a seed end in the same state.
func (b *Broker) Hash(add func(uint64)) {
	add(uint64(b.image.End))
	if b.directory != nil {
		b.directory.Hash(add)
	}
	if b.replicas == nil {
		return
	}
	b.tier.Hash(add)
	for p := range b.replicas.All {
		leader, epoch := p.Leader()
		add(uint64(leader)<<32 | uint64(uint32(epoch)))
		add(uint64(p.HighWatermark()))
	}
}

// isStopped reports whether the broker is shutting down or has failed.
func (b *Broker) isStopped() bool { return b.stopped != nil || b.failure != nil }
