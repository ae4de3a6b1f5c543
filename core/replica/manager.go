package replica

import (
	"slices"
	"strconv"
	"time"

	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// Options bound replication; they are Kafka's settings of these names.
type Options struct {
	Self              int32
	FetchBytesMax     int           // replica.fetch.response.max.bytes
	PartitionBytesMax int           // replica.fetch.max.bytes
	FetchWaitMax      time.Duration // replica.fetch.wait.max.ms
	FetchBackoff      time.Duration // replica.fetch.backoff.ms
	RequestTimeout    time.Duration
	AddressOf         func(broker int32) (string, bool)
	FrameBytesMax     int
	// BrokerEpochOf returns the broker epoch of a registered broker, or -1; this one's is that of its present process.
	BrokerEpochOf func(broker int32) int64
	// AlterPartition asks the controller to change in-sync replicas; nil: they are others' business. Its answer always comes.
	AlterPartition func(*protocol.AlterPartitionRequest, func(*protocol.AlterPartitionResponse))
	LagMax         time.Duration // replica.lag.time.max.ms
	// IsAlive says whether the broker is registered and not fenced.
	IsAlive func(broker int32) bool
	// MinISROf returns a topic's min.insync.replicas.
	MinISROf func(topic string) int
	// LogConfigOf returns the settings of a topic's logs.
	LogConfigOf         func(topic string) storage.LogConfig
	ProduceConfigOf     func(topic string) ProduceConfig // for produced batches
	ThrottledReplicasOf func(topic string) ThrottledReplicas
	LeaderRate          func() int64         // leader.replication.throttled.rate
	FollowerRate        func() int64         // follower.replication.throttled.rate
	RetentionInterval   time.Duration        // log.retention.check.interval.ms
	RetentionDelay      time.Duration        // log.initial.task.delay.ms
	ProducerExpiration  func() time.Duration // producer.id.expiration.ms
	ProducerInterval    time.Duration        // producer.id.expiration.check.interval.ms
}

// OnLeaderChange has f called for every replica here that has another leader or another leader epoch, or was dropped. For a replica
// that leads on in a later epoch it is called too: what was built on the epoch before does not count any more.
func (m *Manager) OnLeaderChange(f func(*Partition)) { m.onLeaderChange = f }

func (m *Manager) notifyLeaderChange(p *Partition) {
	if m.onLeaderChange != nil {
		m.onLeaderChange(p)
	}
}

// Key names a partition.
type Key struct {
	Topic     protocol.UUID
	Partition int32
}

// Manager holds the replicas of a broker and applies the image to them.
type Manager struct {
	env            env.Env
	options        Options
	self           int32
	directory      *storage.Directory
	partitions     map[Key]*Partition
	byNumber       ordered.Map[storage.LogNumber, *Partition]
	fetchers       ordered.Map[int32, *fetcher]
	appendedInStep []*Partition
	notifying      bool                                       // who waits, of what has grown
	afterNotify    []func()                                   // due after that
	deleting       ordered.Map[storage.LogNumber, *Partition] // may have waits for their low watermark
	stopped        bool
	traffic        ordered.Map[string, *Traffic] // by topic and id
	changeLog      changeLog
	isrChanges     isrChanges

	backpressure backpressure

	unverified    []*Partition // have unverified replicas, as of the last Apply
	dataLosses    int64
	leaderQuota   replicationQuota // of slowed partitions that lead here, together
	followerQuota replicationQuota // of those that follow
	// onLeaderChange, if not nil, is told of partitions whose leader or epoch changed.
	onLeaderChange func(*Partition)
}

// NewManager returns a manager for the directory's logs. It leads and follows nothing before Apply.
func NewManager(e env.Env, directory *storage.Directory, o Options) *Manager {
	m := &Manager{
		env: e, options: o, self: o.Self, directory: directory, partitions: make(map[Key]*Partition),
	}
	m.changeLog.manager, m.isrChanges.manager = m, m
	m.backpressure = backpressure{manager: m, catchUps: make(map[int32]catchUp)}
	m.leaderQuota.rate, m.followerQuota.rate = o.LeaderRate, o.FollowerRate
	e.Loop.AtStepEnd(m.wakeAppendWatchers)
	m.startBackgroundTasks()
	return m
}

// Directory returns the log directory the replicas are in.
func (m *Manager) Directory() *storage.Directory { return m.directory }

// Find returns the replica here, or nil.
func (m *Manager) Find(topic protocol.UUID, partition int32) *Partition {
	return m.partitions[Key{topic, partition}]
}

// Len returns how many replicas are here.
func (m *Manager) Len() int { return m.byNumber.Len() }

// Next returns the replica whose log has the next number after this one, or nil: for who lets others work in between.
func (m *Manager) Next(after storage.LogNumber) *Partition {
	numbers := m.byNumber.Keys()
	i, _ := slices.BinarySearch(numbers, after+1)
	if i == len(numbers) {
		return nil
	}
	return m.byNumber.At(numbers[i])
}

// Numbers returns the numbers of the logs of the replicas here, ascending.
func (m *Manager) Numbers() []storage.LogNumber { return slices.Clone(m.byNumber.Keys()) }

// ByNumber returns the replica with this log, or nil.
func (m *Manager) ByNumber(n storage.LogNumber) *Partition { return m.byNumber.At(n) }

// All walks the replicas here by the number of their logs.
func (m *Manager) All(yield func(*Partition) bool) {
	for _, p := range m.byNumber.All {
		if !yield(p) {
			return
		}
	}
}

// AfterNotifications has f called when all who wait were told of what is happening now: a fetch that is told of one partition after another looks
// once.
func (m *Manager) AfterNotifications(f func()) {
	if m.notifying {
		m.afterNotify = append(m.afterNotify, f)
	} else {
		m.env.Loop.Later(f)
	}
}

// wakeAppendWatchers wakes the fetches of followers, once a step for all that was appended.
func (m *Manager) wakeAppendWatchers() {
	m.notifying = true
	for i, p := range m.appendedInStep {
		p.appendedInStep = false
		m.appendedInStep[i] = nil
		p.appendWatchers.wakeWithProbe(m.env.Probe, env.ProbeFetchWokenByAppend)
	}
	m.appendedInStep = m.appendedInStep[:0]
	m.notifying = false
	for i, f := range m.afterNotify {
		m.afterNotify[i] = nil
		f()
	}
	m.afterNotify = m.afterNotify[:0]
}

// Apply makes the replicas of the topics what the image says: made, dropped, leading or following. After Stop it does nothing: a
// directory that is being closed takes no entries, and the next start finds what the image says by then. Requests go by the image, so
// a topic that is gone is not served meanwhile.
func (m *Manager) Apply(image *metadata.Image, topics []protocol.UUID) {
	if m.stopped {
		return
	}
	for _, id := range topics {
		t := image.Topic(id)
		if t == nil {
			m.dropTopic(id)
			continue
		}
		minISR, config, rules := m.options.MinISROf(t.Name), m.options.LogConfigOf(t.Name), m.options.ProduceConfigOf(t.Name)
		slowed := ThrottledReplicas{}
		if m.options.ThrottledReplicasOf != nil {
			slowed = m.options.ThrottledReplicasOf(t.Name)
		}
		for _, partition := range t.Partitions.All {
			if p := m.applyPartition(partition, minISR, config, rules); p != nil {
				p.setThrottle(slowed)
			}
		}
	}
	m.recheckDeleteWaits()
	m.maybeVerifyAllISRs()
}

func (m *Manager) applyPartition(partition *metadata.Partition, minISR int, config storage.LogConfig, rules ProduceConfig) *Partition {
	key := Key{partition.TopicID, partition.ID}
	p := m.partitions[key]
	if !slices.Contains(partition.Replicas, m.self) {
		if p != nil { // whoever is in sync has all that is committed, and this broker is not needed any more
			m.changeLog.addRemoved(p, partition.Replicas)
			m.drop(p)
		}
		return nil
	}
	if mutant.On(mutant.RulesOfOpenLogsStay) && p != nil {
		rules = p.Rules
	}
	if p == nil {
		p = m.open(key, partition.Topic)
	}
	p.Log.Configure(config)
	p.Rules = rules
	p.applyMetadata(partition, minISR)
	return p
}

// open finds or makes the partition's log.
func (m *Manager) open(key Key, topic string) *Partition {
	log := m.directory.Find(key.Topic, key.Partition)
	if log == nil {
		log = m.directory.Create(key.Topic, key.Partition, topic+"-"+strconv.Itoa(int(key.Partition)))
	}
	p := &Partition{
		Topic: topic, ID: key.Partition, Log: log, manager: m, traffic: m.trafficOf(topic, key.Topic), leader: metadata.NoLeader, epoch: -1, highWatermark: log.Start(),
	}
	log.OnDurable(p.onDurable)
	log.RetainTombstonesFrom(p.minReplicaEnd)
	m.partitions[key] = p
	m.byNumber.Set(log.Number, p)
	return p
}

func (m *Manager) dropTopic(id protocol.UUID) {
	var gone []*Partition
	for _, p := range m.byNumber.All {
		if p.Log.TopicID == id {
			gone = append(gone, p)
		}
	}
	for _, p := range gone {
		m.drop(p)
		m.dropTraffic(p.Topic, id)
	}
}

func (m *Manager) drop(p *Partition) {
	delete(m.partitions, Key{p.Log.TopicID, p.ID})
	m.byNumber.Delete(p.Log.Number)
	p.stopFollowing()
	p.role = roleNone
	if p.durableWaits.hasWaits() || p.commitWaits.hasWaits() {
		m.env.Probe.Sometimes(env.ProbeProduceLostTopic)
	}
	p.durableWaits.failAll(protocol.ErrNotLeaderOrFollower)
	p.commitWaits.failAll(protocol.ErrNotLeaderOrFollower)
	p.deleteWaits.failAll(protocol.ErrUnknownTopicOrPartition)
	m.deleting.Delete(p.Log.Number)
	m.directory.Drop(p.Log)
	p.visibilityWatchers.wakeWithProbe(m.env.Probe, env.ProbeFetchWokenByDeletion)
	p.appendWatchers.wake()
	m.notifyLeaderChange(p)
}

// DropStrays drops logs of topics that the image does not know, and of partitions that were moved to other brokers. Requires: the image
// holds everything that was committed when this broker started.
func (m *Manager) DropStrays(image *metadata.Image) {
	var strays []*storage.Log
	for _, l := range m.directory.Logs().All {
		if l.TopicID == protocol.MetadataTopicID() {
			continue
		}
		p := image.Partition(l.TopicID, l.Partition)
		if p != nil && slices.Contains(p.Replicas, m.self) {
			continue
		}
		if strays = append(strays, l); p != nil {
			m.changeLog.addRemoved(&Partition{Log: l}, p.Replicas)
		}
	}
	if mutant.On(mutant.StraysStay) {
		return
	}
	for _, l := range strays {
		m.directory.Drop(l)
	}
}

// Fail answers everything that waits: the log directory is offline.
func (m *Manager) Fail() {
	m.Stop()
	for _, p := range m.byNumber.All {
		p.durableWaits.failAll(protocol.ErrKafkaStorageError)
		p.commitWaits.failAll(protocol.ErrKafkaStorageError)
		p.deleteWaits.failAll(protocol.ErrKafkaStorageError)
	}
}

// after returns the instant d from now.
func (m *Manager) after(d time.Duration) task.Instant { return m.env.Loop.Now().Add(d) }
