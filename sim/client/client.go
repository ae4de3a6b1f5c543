// Package client is the simulator's Kafka client: deterministic, impatient, and speaking real frames.
//
// A Client is a process of the simulated world with a loop of its own. Its producers keep up to five batches in flight on
// one connection and retry on a second one, sometimes before the first has answered; its consumers poll for as long as
// they were told. What happens is told to the ledger, which judges.
//
// What it does not do: it is no library for users. It never gives up an idempotent batch, so that liveness can be judged.
package client

import (
	"maps"
	"time"

	"barnabas/core/compress"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/kernel"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
	"barnabas/sim/witness"
)

// The streams of the client's draws.
const (
	streamBootstrap env.Stream = kernel.StreamWorkload + iota
	streamRetries
	streamBatch
	streamBackOff
	_
	_
	streamReread
	streamTimestampLookup
	streamDelete
	streamRandomFetch
	streamEndOffset
	streamAPIChecker
	streamTimestamp
	streamRacingAdmin
	streamChurnPartition
	streamSequence
	streamSASLUser
)

// Hooks are how the client tells of what it does.
type Hooks struct {
	Ledger    *ledger.Ledger
	Witness   *witness.Witness
	Violate   func(invariant, detail string)         // what a client can see for itself
	Operation func()                                 // a request ended, well or badly
	Acked     func()                                 // a batch was acknowledged
	Changed   func(kind string)                      // an administrator's change took effect
	Made      func()                                 // a topic was made
	Deleted   func(p ledger.Partition, before int64) // a broker has just said that records are gone for good
	Once      bool                                   // nothing is sent twice: a batch without an answer is given up
	Sometimes func(mark string)                      // something worth reaching happened
	Answered  func(request string, code protocol.Error)
	Wall      func() int64                   // the client's own clock, in milliseconds
	Forgetful bool                           // brokers may forget idempotent producers within a run
	MayForget bool                           // … or lose what they remembered of them: with the records, or behind a log start that moved
	Resets    bool                           // … so that nothing protects idempotent producers: a replica that knows none of them may lead
	Full      bool                           // disks may be full for a while
	Trouble   bool                           // disks may fail, so that brokers give up for a while
	Damaged   func() bool                    // stored records may rightly be refused
	Segments  func(ledger.Partition) []int64 // where files of the partition begin
	Setting   func(name string) string       // that brokers were started with, or ""
	Settings  *Settings                      // of topics, as clients changed them
	Asked     func(key, version int16)       // a request of that kind is sent
	// Coordinates names the reign of the broker at that address over the consumer group. ok is false when it does not know yet that it
	// coordinates the group, or not yet that it no longer does.
	Coordinates func(group, address string) (reign int32, ok bool)
	// Stopping says whether the broker at that address was being stopped cleanly at any time since then.
	Stopping func(address string, since task.Instant) bool
	// Commanded says whether the broker at that address has answered a request with an error on command since then.
	Commanded func(address string, since task.Instant) bool
	// Current returns when the broker at that address last knew all that was committed of the metadata, where several decide about them.
	Current func(address string) task.Instant
	// Silent is told of a request to that address that was not answered in time, since it was sent.
	Silent func(address, request string, since task.Instant)
	// Leads says whether the broker at that address leads the partition. A broker that was replaced, and does not know it yet, does not.
	Leads func(p ledger.Partition, address string) bool
	// Reigns names the time for which the broker at that address has led the partition, if it does and knows it.
	Reigns func(p ledger.Partition, address string) (number int32, ok bool)
	// TooFew says whether fewer replicas of the partition were in sync, at any time since then, than min.insync.replicas asks for.
	TooFew func(p ledger.Partition, since task.Instant) bool
	// ShareStateUnconfirmedUntil returns the last time at which the partition with that share state had
	// no leader because no second replica could confirm its log (rule S10), or 0.
	ShareStateUnconfirmedUntil func(key string) task.Instant
	// Causeless says why the broker at the address has no cause to answer a request of that time, about a group or a transactional id, that it
	// does not coordinate it, or can't decide now. "" means that it may have one. It knew all metadata at the other time.
	Causeless func(kind int8, key, address string, code protocol.Error, asked, current task.Instant) (why string)
	// Seated says whether the broker at the address has coordinated a group or a transactional id since that time, and known it.
	Seated func(kind int8, key, address string, since task.Instant) bool
	// ClockSkew returns the largest difference between the errors of brokers' wall clocks so far.
	ClockSkew func() time.Duration
	// Session returns how long brokers wait for a sign of a member that speaks the new protocol.
	Session func() time.Duration
	// Late says whether something may have held up that broker, or what it was sent, within the last so much time.
	Late func(address string, within time.Duration) bool
	// Heard is given each answer, with the request, when that was sent, and when the broker at that address had last known all metadata by then. It
	// returns the refusals in the answer that have no cause.
	Heard func(address string, request, answer protocol.Message, asked, current task.Instant) (without []string)
	// Commands says that requests may fail on command.
	Commands bool
	// Process returns the number of the process that the broker at that address has.
	Process func(address string) uint64
	// Calm says whether nothing has hindered any broker since then.
	Calm func(since task.Instant) bool
	// Writes returns how long a write may take while nothing hinders any broker.
	Writes func() time.Duration
	// Transacts says that some client writes in transactions.
	Transacts bool
}

// Options are one client's plan.
type Options struct {
	ID        uint64
	Brokers   []string // addresses
	Random    env.Random
	Producers []ProducerPlan
	Consumers []ConsumerPlan
	Churns    []ChurnPlan
	Deletions []DeletionPlan
	Members   []MemberPlan
	Inquiries []APICheckerPlan
	Movable   bool // partitions can be moved: there is a controller that does it
	// Apart is how many nodes keep no records: their ids come before those of Brokers.
	Apart        int32
	Rivals       []RacingAdminPlan
	Guests       []ACLUserPlan
	FetchVersion int16
	Linger       time.Duration                      // that a batch waits for others to go with
	Lives        map[ledger.Partition]protocol.UUID // ids of topics that come and go
	Hooks        Hooks
}

// Client is one running client.
type Client struct {
	Producers []*Producer
	Consumers []*Consumer
	Churns    []*Churn
	Members   []*Member
	Threads   []*Thread

	env           env.Env
	options       Options
	conns         map[string]*[2]*Conn
	topics        map[string]*topicMetadata
	churnTopicIDs map[ledger.Partition]protocol.UUID // ids of topics that were made here, and may be deleted
	lastRandomAt  task.Instant                       // when the last draw was made, and how many there were in that moment
	randomCount   uint64
	lingering     map[produceRoute]*pendingProduce // requests that wait for more
	encoder       compress.Encoder
}

// topicMetadata is what the client knows of a topic.
type topicMetadata struct {
	id      protocol.UUID
	leaders map[int32]string // addresses; missing: not known
	epochs  map[int32]int32  // of leaders
}

// RequestTimeout is how long a client waits for an answer beyond what it asked the broker to wait.
const RequestTimeout = 4 * time.Second

// streamsProtocol is how plans call members that are threads of Kafka Streams.
const streamsProtocol = plan.StreamsProtocol

const MaxFrameBytes = 64 << 20

// Start starts the client's tasks on the loop of e.
func Start(e env.Env, o Options) *Client {
	c := &Client{
		env: e, options: o, conns: make(map[string]*[2]*Conn), topics: make(map[string]*topicMetadata),
		churnTopicIDs: make(map[ledger.Partition]protocol.UUID), lingering: make(map[produceRoute]*pendingProduce),
	}
	maps.Copy(c.churnTopicIDs, o.Lives)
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
	for _, plan := range o.Inquiries {
		c.StartAPIChecker(plan)
	}
	for _, plan := range o.Rivals {
		c.StartRacingAdmin(plan)
	}
	for _, plan := range o.Guests {
		c.StartACLUser(plan)
	}
	return c
}

// SharedConn returns one of the two connections to a broker.
func (c *Client) SharedConn(address string, second bool) *Conn {
	pair, ok := c.conns[address]
	if !ok {
		pair = &[2]*Conn{}
		for i := range pair {
			pair[i] = c.NewConn(address, "sim")
		}
		c.conns[address] = pair
	}
	if second {
		return pair[1]
	}
	return pair[0]
}

// randomByTime draws a number below n. Its keys are the moment and how many draws it had before, so that what is gone from the
// plan leaves the draws of later moments as they were.
func (c *Client) randomByTime(n uint64, stream env.Stream) uint64 {
	if now := c.env.Loop.Now(); now != c.lastRandomAt {
		c.lastRandomAt, c.randomCount = now, 0
	}
	c.randomCount++
	return c.options.Random.Below(n, stream, c.options.ID, uint64(c.lastRandomAt), c.randomCount)
}

// Random draws a number below n for something that has its own count of draws, so that it changes no other draw.
func (c *Client) Random(n uint64, stream env.Stream, keys ...uint64) uint64 {
	return c.options.Random.Below(n, stream, append([]uint64{c.options.ID}, keys...)...)
}

// IsStandalone says whether the broker that the client knows decides alone on what there is, so that nothing excuses an answer from before.
func (c *Client) IsStandalone() bool { return len(c.options.Brokers) == 1 && !c.options.Movable }

// BackOff waits a drawn while before trying again.
func (c *Client) BackOff(t *task.Task) {
	t.Sleep(c.env.Loop.Now().Add(time.Duration(10+c.randomByTime(90, streamBackOff)) * time.Millisecond))
}

// Leader returns the address of the partition's leader and the topic's id, asking brokers until one knows.
func (c *Client) Leader(t *task.Task, p ledger.Partition) (string, protocol.UUID) {
	if id, ok := c.churnTopicIDs[p]; ok {
		return c.options.Brokers[0], id // topics come and go in worlds with one broker only
	}
	for {
		if known := c.topics[p.Topic]; known != nil {
			if address, ok := known.leaders[p.Index]; ok {
				return address, known.id
			}
		}
		c.refreshMetadata(t, p.Topic)
		if known := c.topics[p.Topic]; known == nil || known.leaders[p.Index] == "" {
			c.BackOff(t)
		}
	}
}

// ForgetLeader drops what is known of the partition's leader: it turned out to be wrong, or unreachable.
func (c *Client) ForgetLeader(p ledger.Partition, address string) {
	if known := c.topics[p.Topic]; known != nil && known.leaders[p.Index] == address {
		delete(known.leaders, p.Index)
	}
}

// LeaderEpoch returns the leader epoch of the partition as it is known, or -1.
func (c *Client) LeaderEpoch(p ledger.Partition) int32 {
	if known := c.topics[p.Topic]; known != nil && p.Life == 0 {
		if epoch, ok := known.epochs[p.Index]; ok {
			return epoch
		}
	}
	return -1
}

// refreshMetadata asks a drawn broker for the topic's metadata; the topic is made if it is not there.
func (c *Client) refreshMetadata(t *task.Task, name string) {
	address := c.options.Brokers[c.randomByTime(uint64(len(c.options.Brokers)), streamBootstrap)]
	request := protocol.NewMetadataRequest()
	request.Topics = []protocol.MetadataRequestTopic{{Name: protocol.String(name)}}
	request.AllowAutoTopicCreation = true
	reply, err := c.SharedConn(address, true).Send(request, 12, RequestTimeout).Wait(t)
	c.options.Hooks.Operation()
	if err != nil {
		return
	}
	defer reply.Release()
	answer := reply.Message.(*protocol.MetadataResponse)
	addresses := make(map[int32]string)
	for _, b := range answer.Brokers {
		addresses[b.NodeId] = JoinAddress(b.Host, b.Port)
	}
	for i := range answer.Topics {
		row := &answer.Topics[i]
		if row.ErrorCode != protocol.ErrNone || row.Name.Value != name {
			continue
		}
		known := &topicMetadata{id: row.TopicId, leaders: make(map[int32]string), epochs: make(map[int32]int32)}
		for _, p := range row.Partitions {
			if address, ok := addresses[p.LeaderId]; ok {
				known.leaders[p.PartitionIndex], known.epochs[p.PartitionIndex] = address, p.LeaderEpoch
			}
		}
		c.topics[name] = known
	}
}
