package api

import (
	"errors"
	"fmt"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/internal/clientstate"
	"barnabas/core/internal/clienttable"
	"barnabas/core/internal/health"
	"barnabas/core/metadata"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/quota"
	"barnabas/core/replica"
	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/core/tier"
	"barnabas/core/wire"
)

// Options configures the Handlers.
type Options struct {
	// LogLevels holds the levels of the broker's loggers. If it is nil, changing them has no effect.
	LogLevels *event.Levels
	// MayBeFenced reports whether other brokers may have taken over this broker's partitions, because
	// its session was not renewed. It may be nil.
	MayBeFenced func() bool
	// Health, if not nil, is the broker's current state.
	Health *health.State
	// IsDeposed reports whether this broker is fenced although its image still shows its leaderships.
	// It may be nil.
	IsDeposed        func() bool
	KRaftVersion     func() int16 // the current level of kraft.version
	Self             int32
	Epoch            func() int64 // this process's broker epoch
	ClusterID        string
	AutoCreateTopics bool
	NumPartitions    int32
	FetchBytesMax    int
	FetchSessionsMax int
	FollowerFetching bool // redirect consumers to a follower in their rack (replica.selector.class)
	// EndpointOf returns a broker's endpoint on the listener of the connection, if the broker has
	// that listener.
	EndpointOf func(*metadata.Broker, *wire.Connection) (at protocol.BrokerEndpoint, has bool)
	// IsRemotePlaintext reports whether a connection is unencrypted and comes from another host. If
	// nil, none does.
	IsRemotePlaintext func(*wire.Connection) bool
	// Settings returns the broker's effective config. Topics may override it.
	Settings func() *config.Settings
	// VerifySettings, if not nil, reports why an altered config cannot take effect. It runs on a
	// worker.
	VerifySettings func(*config.Settings) error
	Groups         GroupOptions

	Shares ShareOptions

	Transactions TransactionOptions
	// AddressOf returns another broker's inter-broker address.
	AddressOf     func(broker int32) (string, bool)
	FrameBytesMax int
	// Guard authorizes requests against the committed metadata.
	Guard *Guard
	// HasACLs is set if Guard uses ACLs, which clients can then describe and change.
	HasACLs bool
	// Tier serves the offsets below the logs' local start offsets.
	Tier *tier.Manager
	// Faults, if not nil, injects faults into client requests.
	Faults Faults
	// QuotaWindow is the window over which client rates are averaged. MutationWindow is the same
	// for controller_mutation_rate.
	QuotaWindow, MutationWindow quota.Window
	// DurabilityGuarantee describes what an acknowledged produce guarantees, given the durability
	// config and the disk.
	DurabilityGuarantee string
	// DiskSpace, if not nil, returns the size of the data directory's file system and its usable
	// space. It runs on a worker.
	DiskSpace func() (total, usable int64)
	// Blocked, if not nil, returns the states in which the broker waits to protect data.
	Blocked func(*task.Task) []protocol.DescribeLogDirsBlocked
	// Conditions, if not nil, returns what else an operator should know of.
	Conditions func(*task.Task) []protocol.DescribeLogDirsCondition
	Budget     *clientstate.Budget // the broker's memory for client state; may be nil

	// The observers are those of core.Options. Each may be nil.
	WireObserver        wire.Observer
	OnCoordinatorLoaded func(*replica.Partition)
	OnMemberRemoved     func(group, member string)
}

// Handlers serves the client requests of one broker.
type Handlers struct {
	*Guard
	env           env.Env
	options       Options
	specs         *Specs
	image         func() *metadata.Image
	metadataCache metadataCache
	replicas      *replica.Manager
	controller    Controller
	producerIDs   producerIDBlock
	backpressure  backpressureQueue
	producePool   producePool
	produceErrors ordered.Map[protocol.Error, int64]
	fetchSessions *fetchSessionCache
	slicer        timeSlicer
	// maxColdReads is how many partitions one fetch loads from disk concurrently; see coldReadLimit.
	maxColdReads     int
	readGate         batchGate // for lookups by timestamp, the loads of share fetches, and compareRetry
	deadLetterGate   batchGate
	groups           *groupCoordinator
	transactions     *txnCoordinator
	shareCoordinator *shareCoordinator
	sharePartitions  sharePartitionManager
	shareSessions    shareSessionCache
	quotas           *quotaManager
	clients          clienttable.Table
	scratch          []workerScratch                  // one per worker
	nextRejectionLog ordered.Map[int16, task.Instant] // by API key; see logRejection
}

// NewHandlers creates the handlers, and starts coordinators for the internal partitions that the
// broker already leads.
func NewHandlers(e env.Env, o Options, image func() *metadata.Image, replicas *replica.Manager, c Controller) *Handlers {
	if o.LogLevels == nil {
		o.LogLevels = event.NewLevels(nil)
	}
	h := &Handlers{
		Guard: o.Guard, env: e, options: o, image: image, replicas: replicas, controller: c,
		slicer: timeSlicer{env: e, budget: e.Knobs.Of(simhook.KnobPartitionsPerStep)}, maxColdReads: e.Knobs.Of(simhook.KnobColdReads),
		backpressure: backpressureQueue{directory: replicas.Directory(), probe: e.Probe},
		scratch:      make([]workerScratch, e.Work.Slots()),
	}
	h.readGate = batchGate{slicer: &h.slicer, free: h.maxColdReads}
	h.deadLetterGate = h.readGate
	h.clients.HasTopic = func(name string) bool { return image().Topics.At(name) != nil }
	h.specs, h.quotas = newSpecs(h), newQuotaManager(h)
	h.fetchSessions = newFetchSessionCache(e, &h.slicer, replicas, o.FetchSessionsMax)
	h.groups, h.transactions, h.shareCoordinator = newGroupCoordinator(h), newTxnCoordinator(h), newShareCoordinator(h)
	h.sharePartitions.handlers, h.shareSessions.maxSessions = h, o.Shares.SessionsMax
	h.fetchSessions.budget, h.shareSessions.budget = o.Budget, o.Budget
	o.Budget.Register(clientstate.FetchSessions, h.fetchSessions.memoryBytes)
	o.Budget.Register(clientstate.ShareSessions, h.shareSessions.memoryBytes)
	leaderChanged := func(p *replica.Partition) {
		h.groups.LeaderChanged(p)
		h.transactions.LeaderChanged(p)
		h.transactions.hanging.leaderChanged(p)
		h.shareCoordinator.LeaderChanged(p)
		h.sharePartitions.LeaderChanged(p)
	}
	replicas.OnLeaderChange(leaderChanged)
	for p := range replicas.All {
		leaderChanged(p)
	}
	return h
}

// Stop closes the share partitions and resigns all coordinators.
func (h *Handlers) Stop() {
	h.sharePartitions.Stop()
	h.shareCoordinator.Stop()
	h.groups.Stop()
	h.transactions.Stop()
	h.transactions.hold.end()
	h.transactions.hanging.stopped = true
}

// ProduceErrors returns the number of failed produce partitions by error code. The caller must not
// modify it.
func (h *Handlers) ProduceErrors() *ordered.Map[protocol.Error, int64] { return &h.produceErrors }

// Handle serves one request. The response may be sent later.
func (h *Handlers) Handle(r *wire.Request) {
	if event.APIRequest.Enabled(h.env.Log) {
		api, _ := protocol.APIByKey(r.Header.RequestApiKey)
		event.APIRequest.Logf(h.env.Log, "%s v%d from %s, principal %.256q, client ID %.256q",
			api.Name, r.Header.RequestApiVersion, r.RemoteAddress(), r.Client().Principal.String(), r.Header.ClientId.Value)
	}
	if h.options.Faults == nil || !h.injectFault(r) {
		h.dispatch(r)
	}
}

// OnRespond accounts for a completed request before its response is sent. rejection is an error of the
// response that healthy clients do not get, or ErrNone.
func (h *Handlers) OnRespond(r *wire.Request, rejection protocol.Error) {
	h.chargeRequestQuota(r) // first, because the table counts the throttle time
	h.recordClient(r, rejection)
}

// dispatch runs the request's handler, time-sliced if the request is large.
func (h *Handlers) dispatch(r *wire.Request) {
	if !h.needsSlicing(r) {
		h.handle(nil, r)
		return
	}
	r.EncodeOffLoop()
	h.slicer.start(func(t *task.Task) { h.handle(t, r) })
}

// handle checks the request's cluster operation and calls its handler. t is non-nil if the request
// is time-sliced.
func (h *Handlers) handle(t *task.Task, r *wire.Request) {
	row := h.specs[r.Header.RequestApiKey]
	if row == nil || row.serve == nil {
		r.CloseConnection(fmt.Errorf("no handler for API key %d", r.Header.RequestApiKey))
		return
	}
	if row.clusterOperation != 0 && !h.AllowsCluster(r, row.clusterOperation) {
		h.reject(r, protocol.ErrClusterAuthorizationFailed)
		return
	}
	row.serve(t, r)
}

// reject sends an error response for a request that had no effect.
func (h *Handlers) reject(r *wire.Request, err error) {
	if m, ok := r.Message.(*protocol.ProduceRequest); ok && replica.Acks(m.Acks) == replica.AcksNone {
		r.CloseConnection(fmt.Errorf("produce with acks=0: %w", err))
		return
	}
	row := h.specs.Of(r.Message)
	row.Respond(r, row.reject(r.Message, err))
}

// errorCode returns the Kafka error code wrapped in err, or UNKNOWN_SERVER_ERROR, and the error
// message.
func errorCode(err error) (protocol.Error, protocol.NullString) {
	if err == nil {
		return protocol.ErrNone, protocol.NullString{}
	}
	var code protocol.Error
	if !errors.As(err, &code) {
		code = protocol.ErrUnknownServerError
	}
	return code, protocol.String(err.Error())
}

// errorFromCode is the inverse of errorCode, for responses from other brokers.
func errorFromCode(code protocol.Error, text protocol.NullString) error {
	switch {
	case code == protocol.ErrNone:
		return nil
	case text.Value == "":
		return code
	}
	return fmt.Errorf("%w: %s", code, text.Value)
}

// findReplica authorizes the operation and returns this broker's replica of the partition. The
// topic is identified by id if that is set, otherwise by name.
func (h *Handlers) findReplica(r *wire.Request, o Operation, name string, id protocol.UUID, partition int32) (*replica.Partition, error) {
	known, err := h.lookupPartition(r, o, name, id, partition)
	if err != nil {
		return nil, err
	}
	p := h.replicas.Find(known.TopicID, partition)
	if p == nil {
		return nil, protocol.ErrNotLeaderOrFollower
	}
	return p, nil
}

// lookupPartition authorizes the operation and returns the partition's metadata. The topic is
// identified by id if that is set, otherwise by name.
func (h *Handlers) lookupPartition(r *wire.Request, o Operation, name string, id protocol.UUID, partition int32) (*metadata.Partition, error) {
	image := h.image()
	var t *metadata.Topic
	if !id.IsZero() {
		if t = image.Topic(id); t == nil {
			return nil, protocol.ErrUnknownTopicId
		}
		name = t.Name
	}
	if err := h.checkPartition(r, o, name, partition); err != nil {
		return nil, err
	}
	if t == nil {
		if t = image.Topics.At(name); t == nil {
			return nil, protocol.ErrUnknownTopicOrPartition
		}
	}
	p, ok := t.Partitions.Get(partition)
	if !ok {
		return nil, protocol.ErrUnknownTopicOrPartition
	}
	isDeposed := h.health().IsDeposed || h.options.IsDeposed != nil && h.options.IsDeposed()
	isWrite := r == nil && o == OperationClusterAction || o == OperationWrite || o == OperationDelete
	if isDeposed || isWrite && h.yieldsWrites(r, p) {
		h.redirect(r)
		return nil, protocol.ErrNotLeaderOrFollower // and no leader hint, which could name this broker
	}
	return p, nil
}

// fanOut starts n asynchronous operations and calls finish when all have completed.
func fanOut(n int, finish func(), begin func(i int, done func())) {
	left := n + 1
	done := func() {
		if left--; left == 0 {
			finish()
		}
	}
	for i := range n {
		begin(i, done)
	}
	done()
}

func (h *Handlers) partitionExists(topic string, partition int32) bool {
	t := h.image().Topics.At(topic)
	if t == nil {
		return false
	}
	_, known := t.Partitions.Get(partition)
	return known
}
