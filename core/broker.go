// Package core is the broker: it opens, wires and runs everything below it.
//
// A Broker is one process's worth of state on one loop. Its start is a story: listen, open the log directory and recover,
// take part in the metadata quorum and learn what is committed, register with the controller, and only then lead. Everything it knows of the
// outside comes through env, so the same code runs on a machine and in the simulator.
package core

import (
	"fmt"

	"barnabas/core/api"
	"barnabas/core/config"
	"barnabas/core/controller"
	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/quorum"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// Broker is one running broker.
type Broker struct {
	env           env.Env // whose connections go to the listeners that other brokers have for each other
	controllerEnv env.Env // … that nodes have for controllers
	options       Options
	aclDryRun     *aclDryRun // of the rules; nil: they count
	self          int32

	guard           *api.Guard // authorizes against the committed metadata
	controllerGuard *api.Guard // authorizes what the controller decides, see latestImage
	auditLog        *auditLog

	listeners           []listener
	specs               *api.Specs // of all requests
	server              *wire.Server
	handlers            *api.Handlers
	directory           *storage.Directory
	replicas            *replica.Manager
	controller          *controller.Controller
	quorum              *quorum.Quorum
	image               metadata.Image                                // what is committed
	config              *config.Settings                              // those it was started with, and on top what the image says
	bootstrapRecords    []protocol.Record                             // that the log directory was formatted with
	sessions            brokerSessions                                // of all brokers, while the controller here decides
	epoch               int64                                         // of this broker's registration; -1 before
	controllerServer    *wire.Server                                  // takes the requests of other nodes
	controllerListeners []env.Listener                                // where it does
	controllerListenErr error                                         // why it does not
	servesEarly         bool                                          // it does since before the folder was there
	reachedSelf         bool                                          // a question that it asked another node came to itself
	isStandalone        bool                                          // it begins a cluster of its own, whatever controller.quorum.bootstrap.servers names
	earlyRequests       []*wire.Request                               // that wait for the quorum to be open
	controllerPeers     [channelCount]ordered.Map[string, *wire.Peer] // the ways to controllers of other nodes, by address
	heartbeatNow        *task.Signal
	startupBlocker      func() string  // says for whom the start waits; nil: for nobody
	fullUntil           task.Instant   // until then this broker counts as one without room
	startedAt           task.Instant   // when this process was
	imageWaiters        []*imageWaiter // waits for the image
	isRegistered        bool           // registered: leadership is applied (rule S6)
	incarnation         protocol.UUID
	ready               *task.Pending[Started]
	isServing           bool // produce is accepted
	failure             error
	stopped             *task.Pending[task.Done] // nil before Stop
}

// Started says what came up.
type Started struct {
	Addresses   []string // that are listened on, for clients
	Controllers []string // … and for other nodes
	Recovery    string   // what the log directory's recovery found, in a line
	Durability  string
	ClusterID   string
}

// Open starts a broker on the loop. It returns at once; Ready tells how it went.
func Open(e env.Env, o Options) *Broker {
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
		startedAt: e.Loop.Now(),
	}
	b.sessions.broker, b.auditLog = b, &auditLog{env: e}
	b.guard, b.controllerGuard = b.newGuard(b.Image), b.newGuard(b.latestImage)
	e.Loop.Go("start", func(t *task.Task) {
		started, err := b.start(t)
		b.ready.Complete(started, err)
	})
	return b
}

// Ready completes when produce would be accepted, or with why the broker could not start.
func (b *Broker) Ready() *task.Pending[Started] { return b.ready }

// Image returns the committed metadata this broker knows. It must not be changed.
func (b *Broker) Image() *metadata.Image { return &b.image }

// Replicas returns the broker's replicas; nil before its log directory is open.
func (b *Broker) Replicas() *replica.Manager { return b.replicas }

// Directory returns the broker's log directory; nil before it is open.
func (b *Broker) Directory() *storage.Directory { return b.directory }

// Quorum returns the broker's part in the metadata quorum; nil before that is open.
func (b *Broker) Quorum() *quorum.Quorum { return b.quorum }

// Failure returns why the broker stopped serving, or nil.
func (b *Broker) Failure() error { return b.failure }

func (b *Broker) start(t *task.Task) (Started, error) {
	b.server = wire.NewServer(b.env, wire.Limits{
		IdleMax:        b.options.Settings.Duration("connections.max.idle.ms"),
		UnsentBytesMax: b.options.Settings.Long("queued.max.response.bytes"),
	}, func(r *wire.Request) { b.handlers.Handle(r) })
	if err := b.listen(t); err != nil {
		return Started{}, err
	}
	var err error
	options := StorageOptions(b.options)
	if err := b.listenForNodes(t); err != nil {
		return Started{}, err
	}
	options.FindCluster = b.discoverClusterID
	if b.directory, err = storage.Open(t, b.env, options); err != nil {
		return Started{}, err
	}
	b.directory.OnFailure(b.fail)
	b.directory.OnFull(b.onDiskFull)
	b.replicas = replica.NewManager(b.env, b.directory, b.replicaOptions())
	if err := b.joinCluster(t); err != nil {
		return Started{}, err
	}
	b.warnIgnoredRestrictions()
	b.handlers = api.NewHandlers(b.env, b.apiOptions(), b.Image, b.replicas, controllerClient{b})
	b.server.OnRespond(b.handlers.HasRequestQuotas, b.handlers.OnRespond)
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
	case r.Fresh:
		s.Recovery = "new log directory"
	case r.Clean:
		s.Recovery = fmt.Sprintf("after a clean stop: %d commits redone", r.Commits)
	default:
		s.Recovery = fmt.Sprintf("after a crash: %d commits redone, unfinished tail dropped: %t", r.Commits, r.TornTail)
	}
	return s
}

// fail takes the broker out of service: its only log directory is offline (rules S5, S14).
func (b *Broker) fail(err error) {
	b.failure = err
	if b.handlers != nil {
		b.handlers.Stop()
	}
	if b.replicas != nil {
		b.replicas.Fail()
	}
	if b.quorum != nil {
		b.quorum.Fail(err)
	}
	b.env.Talk.Fail(fmt.Errorf("the log directory %s is offline: %w", b.options.Dir, err))
}

// Stop ends the broker cleanly: no more connections, and everything appended is durable.
// Who asks again is told when the first stop has ended.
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
		}
		if b.quorum != nil {
			b.quorum.Stop()
		}
		if b.directory != nil {
			err = b.directory.Close(t)
		}
		done.Complete(task.Done{}, err)
	})
	return done
}

// Hash feeds the broker's state to add, in a fixed order: two runs of one seed end in the same state.
func (b *Broker) Hash(add func(uint64)) {
	add(uint64(b.image.End))
	if b.directory != nil {
		b.directory.Hash(add)
	}
	if b.replicas == nil {
		return
	}
	for p := range b.replicas.All {
		leader, epoch := p.Leader()
		add(uint64(leader)<<32 | uint64(uint32(epoch)))
		add(uint64(p.HighWatermark()))
	}
}

// isStopped says whether this process serves nobody any more.
func (b *Broker) isStopped() bool { return b.stopped != nil || b.failure != nil }
