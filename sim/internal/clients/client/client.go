package client

import (
	"maps"
	"time"

	"barnabas/core/compress"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/plan"
)

// Options configures a Client and lists the actors that it starts with.
type Options struct {
	ID          uint64
	Brokers     []string // addresses
	Random      env.Random
	Producers   []ProducerPlan
	Consumers   []ConsumerPlan
	Churns      []ChurnPlan
	Deletions   []DeletionPlan
	Members     []MemberPlan
	CanReassign bool // the cluster has a controller that can reassign partitions
	// ControllerOnlyNodes is the number of nodes that host no partitions. Their IDs precede those
	// of Brokers.
	ControllerOnlyNodes int32
	FetchVersion        int16
	Linger              time.Duration                      // how long a batch waits to share a request with others
	ChurnTopicIDs       map[ledger.Partition]protocol.UUID // IDs of topics that are deleted and recreated
	Hooks               Hooks
}

// Client is a simulated client process.
type Client struct {
	Producers []*Producer
	Consumers []*Consumer
	Churns    []*Churn
	Members   []*Member
	Threads   []*StreamsThread

	env           env.Env
	truncated     map[ledger.Partition]bool // see RewindMembers
	options       Options
	conns         map[string]*[2]*Conn
	topics        map[string]*topicMetadata
	churnTopicIDs map[ledger.Partition]protocol.UUID // IDs of topics that are deleted and recreated, by incarnation
	// time of the last randomByTime call; randomCount counts the calls at that time
	lastRandomAt task.Instant
	randomCount  uint64
	lingering    map[produceRoute]*pendingProduce // produce requests that wait for more batches
	encoder      compress.Encoder

	metadataSources metadataSources
	avoided         string // the broker of the latest timeout, which RandomBroker skips until avoidUntil
	avoidUntil      task.Instant
	downUntil       task.Instant // see Restart
}

// RequestTimeout is how long a client waits for a response, in addition to any wait time in the
// request.
const RequestTimeout = 4 * time.Second

// streamsProtocol is the protocol name that marks a member in a plan as a Kafka Streams thread.
const streamsProtocol = plan.StreamsProtocol

// MaxFrameBytes is the size of the largest response that a client accepts.
const MaxFrameBytes = 64 << 20

// Start starts the client's tasks on the loop of e.
func Start(e env.Env, o Options) *Client {
	c := &Client{
		env: e, options: o, conns: make(map[string]*[2]*Conn), topics: make(map[string]*topicMetadata),
		churnTopicIDs: make(map[ledger.Partition]protocol.UUID), lingering: make(map[produceRoute]*pendingProduce),
	}
	maps.Copy(c.churnTopicIDs, o.ChurnTopicIDs)
	for _, plan := range o.Producers {
		c.Producers = append(c.Producers, c.startProducer(plan, plan.ID))
	}
	for _, plan := range o.Consumers {
		c.Consumers = append(c.Consumers, c.startConsumer(plan))
	}
	for _, plan := range o.Churns {
		c.Churns = append(c.Churns, c.startChurn(plan))
	}
	for _, plan := range o.Deletions {
		c.startDeletion(plan)
	}
	for _, plan := range o.Members {
		if plan.Protocol == streamsProtocol {
			c.Threads = append(c.Threads, c.startStreamsThread(plan))
			continue
		}
		c.Members = append(c.Members, c.startMember(plan))
	}
	return c
}

// IsStandalone reports whether there is a single broker without a separate controller. Its
// responses can never be stale.
func (c *Client) IsStandalone() bool { return len(c.options.Brokers) == 1 && !c.options.CanReassign }

// Env returns the environment of the client's process.
func (c *Client) Env() env.Env { return c.env }

// Options returns the options that the client was started with. Callers must not change them.
func (c *Client) Options() *Options { return &c.options }

// Hooks returns the client's interface to the simulation and its checkers.
func (c *Client) Hooks() *Hooks { return &c.options.Hooks }

// Brokers returns the addresses of the brokers.
func (c *Client) Brokers() []string { return c.options.Brokers }

// Now returns the current virtual time.
func (c *Client) Now() task.Instant { return c.env.Loop.Now() }

// Go starts a task on the client's loop. The name appears in panics.
func (c *Client) Go(name string, run func(t *task.Task)) { c.env.Loop.Go(name, run) }
