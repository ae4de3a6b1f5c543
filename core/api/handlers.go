package api

import (
	"errors"
	"fmt"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/quota"
	"barnabas/core/replica"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// Options are the settings the handlers look at; names are those of the settings.
type Options struct {
	KRaftVersion     func() int16 // the level of that feature
	Self             int32
	Epoch            func() int64 // this process's, by its registration
	ClusterID        string
	AutoCreateTopics bool
	NumPartitions    int32
	FetchBytesMax    int
	FetchSessionsMax int
	FollowerFetching bool // consumers may read from followers, and are sent to those in their rack (replica.selector.class)
	// EndpointOf returns where a client reaches a broker, if that has the listener on which the client came in.
	EndpointOf func(*metadata.Broker, *wire.Connection) (at protocol.BrokerEndpoint, has bool)
	// IsRemotePlaintext says whether what the client sends comes from another machine, and not encrypted. Nil: no client's does.
	IsRemotePlaintext func(*wire.Connection) bool
	// Settings returns those of the broker that are in force; topics may have their own.
	Settings func() *config.Settings
	// VerifySettings, if not nil, reports why altered settings cannot take effect. Workers call it.
	VerifySettings func(*config.Settings) error
	Groups         GroupOptions

	Shares ShareOptions

	Transactions TransactionOptions
	// AddressOf returns where this broker reaches another one.
	AddressOf     func(broker int32) (string, bool)
	FrameBytesMax int
	// Guard authorizes requests against the committed metadata.
	Guard *Guard
	// HasACLs says that it goes by ACLs, which clients can ask for and change.
	HasACLs bool
	// Faults has requests of clients fail on command; nil: none does.
	Faults Faults
	// QuotaWindow is over which time a client's rate is an average, and MutationWindow the same for partitions that it makes and deletes.
	QuotaWindow, MutationWindow quota.Window
	// DurabilityGuarantee says what is durable when produce is answered, with this durability on this disk.
	DurabilityGuarantee string
}

// Handlers answer the requests of one broker.
type Handlers struct {
	*Guard
	env           env.Env
	options       Options
	specs         *Specs
	image         func() *metadata.Image
	replicas      *replica.Manager
	controller    Controller
	producerIDs   producerIDBlock
	backpressure  backpressureQueue
	producePool   producePool
	produceErrors ordered.Map[protocol.Error, int64]
	fetchSessions *fetchSessionCache
	slicer        timeSlicer
	// maxColdReads is how many partitions are loaded at once for one fetch.
	maxColdReads     int
	groups           *groupCoordinator
	transactions     *txnCoordinator
	shareCoordinator *shareCoordinator
	sharePartitions  sharePartitionManager
	shareSessions    shareSessionCache
	quotas           *quotaManager
	scratch          []workerScratch // by place of env.Work
}

// NewHandlers returns handlers over the broker's parts.
func NewHandlers(e env.Env, o Options, image func() *metadata.Image, replicas *replica.Manager, c Controller) *Handlers {
	h := &Handlers{
		Guard: o.Guard, env: e, options: o, image: image, replicas: replicas, controller: c,
		slicer: timeSlicer{env: e, budget: e.Limits.Of(env.LimitPartitionsPerStep)}, maxColdReads: e.Limits.Of(env.LimitColdReads),
		backpressure: backpressureQueue{directory: replicas.Directory(), probe: e.Probe},
		scratch:      make([]workerScratch, e.Work.Places()),
	}
	h.specs, h.quotas = newSpecs(h), newQuotaManager(h)
	h.fetchSessions = newFetchSessionCache(e, &h.slicer, replicas, o.FetchSessionsMax)
	h.groups, h.transactions, h.shareCoordinator = newGroupCoordinator(h), newTxnCoordinator(h), newShareCoordinator(h)
	h.sharePartitions.handlers, h.shareSessions.maxSessions = h, o.Shares.SessionsMax
	leaderChanged := func(p *replica.Partition) {
		h.groups.LeaderChanged(p)
		h.transactions.LeaderChanged(p)
		h.shareCoordinator.LeaderChanged(p)
		h.sharePartitions.LeaderChanged(p)
	}
	replicas.OnLeaderChange(leaderChanged)
	for p := range replicas.All {
		leaderChanged(p)
	}
	return h
}

// Stop hands groups and transactions over: this broker coordinates none any more.
func (h *Handlers) Stop() {
	h.sharePartitions.Stop()
	h.shareCoordinator.Stop()
	h.groups.Stop()
	h.transactions.Stop()
	h.transactions.hanging.stopped = true
}

// ProduceErrors returns how many partitions of produce requests were answered with which error. It must not be changed.
func (h *Handlers) ProduceErrors() *ordered.Map[protocol.Error, int64] { return &h.produceErrors }

// Handle answers one request, now or later.
func (h *Handlers) Handle(r *wire.Request) {
	if h.options.Faults == nil || !h.injectFault(r) {
		h.dispatch(r)
	}
}

// dispatch begins the work that the request asks for.
func (h *Handlers) dispatch(r *wire.Request) {
	if !h.needsSlicing(r) {
		h.handle(nil, r)
		return
	}
	r.EncodeOffLoop()
	h.slicer.start(func(t *task.Task) { h.handle(t, r) })
}

// handle does that. With a task, the request takes turns.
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

// reject answers a request of which nothing was done.
func (h *Handlers) reject(r *wire.Request, err error) {
	if m, ok := r.Message.(*protocol.ProduceRequest); ok && replica.Acks(m.Acks) == replica.AcksNone {
		r.CloseConnection(fmt.Errorf("produce with acks=0: %w", err))
		return
	}
	row := h.specs.Of(r.Message)
	row.Respond(r, row.reject(r.Message, err))
}

// errorCode returns the protocol's code in err, or UNKNOWN_SERVER_ERROR, and the text that says more.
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

// errorFromCode is the other way round: it returns what another broker has said.
func errorFromCode(code protocol.Error, text protocol.NullString) error {
	switch {
	case code == protocol.ErrNone:
		return nil
	case text.Value == "":
		return code
	}
	return fmt.Errorf("%w: %s", code, text.Value)
}

// findReplica returns the replica that a client means by name or, where the version has ids, by id, if the client may do that to the topic.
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

// lookupPartition returns what the metadata say of the partition that a client means, if the client may do that to the topic.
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
	return p, nil
}

// fanOut begins n things, and calls finish when all are done.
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

// partitionExists says whether there is such a partition.
func (h *Handlers) partitionExists(topic string, partition int32) bool {
	t := h.image().Topics.At(topic)
	if t == nil {
		return false
	}
	_, known := t.Partitions.Get(partition)
	return known
}
