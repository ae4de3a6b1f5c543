package core

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"barnabas/core/api"
	"barnabas/core/compress"
	"barnabas/core/config"
	"barnabas/core/controller"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/group"
	"barnabas/core/internal/history"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/quorum"
	"barnabas/core/quota"
	"barnabas/core/replica"
	"barnabas/core/security"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// Options configures a Broker.
type Options struct {
	Settings  *config.Settings
	Listeners []config.Listener // for clients and other brokers
	Host      string            // advertised for wildcard listeners without an advertised address
	Dir       string            // the data directory
	ClusterID string            // if empty, the directory's ID is used or a new one is generated
	// OpenFilesMax, if not 0, caps open.files.max at what the process can open.
	OpenFilesMax int
	// SkipControlledShutdown is for clusters whose brokers all stop together. With controlled
	// shutdown the last broker would end up as the only in-sync replica, and after a restart no
	// partition could be led without it.
	SkipControlledShutdown bool
	// Authorizer, if not nil, authorizes clients and other nodes in place of the configured
	// authorizer.
	Authorizer api.Authorizer
	// CheckToken validates an OAUTHBEARER token for a listener, and returns its user and remaining
	// lifetime. Workers call it concurrently. If it is nil, all tokens are rejected.
	CheckToken func(listener, token string) (user string, lasts time.Duration, err error)
	// AcceptGSSAPI starts a Kerberos authentication on a listener. It is called on the event loop,
	// and its result on workers. If it is nil, all tickets are rejected.
	AcceptGSSAPI func(listener string) security.GSSAPIStep
	// Faults, if not nil, injects faults into client requests.
	Faults api.Faults
	// LogLevels decide which events Env.Log receives, and clients can change them. A host sets them
	// to filter its own events too. Nil starts all loggers at Info.
	LogLevels *event.Levels
	// OnSettings, if not nil, is called on the event loop with the effective config whenever
	// dynamic configs change. It serves configs that apply outside core, such as those of
	// listeners.
	OnSettings func(*config.Settings)
	// OnConnectionQuotas, if not nil, is the same for the result of
	// metadata.Auxiliary.TakeConnectionQuotas, which the network enforces.
	OnConnectionQuotas func(rates map[string]int)
	// VerifySettings, if not nil, reports why the config that AlterConfigs would produce cannot
	// take effect outside core. It runs on a worker.
	VerifySettings func(*config.Settings) error
	// DiskSpace, if not nil, returns the size of the data directory's file system and its usable
	// space, for DescribeLogDirs. It runs on a worker.
	DiskSpace func() (total, usable int64)
	// OnCommitted, if not nil, is called on the event loop with each committed metadata batch. It
	// is a hook for external checkers.
	OnCommitted func(batch []byte)
	// ReplicaObserver, if not nil, is the same for the steps of the replicas.
	ReplicaObserver replica.Observer
	// OnAppend, if not nil, is the same for the batches that leaders append.
	OnAppend replica.AppendObserver
	// OnLogComparison, if not nil, is the same for the log comparisons of the controller.
	OnLogComparison controller.ComparisonObserver
	// ControllerObserver, if not nil, is the same for the controller's requests and decisions.
	ControllerObserver ControllerObserver
	// WireObserver, if not nil, is the same for the messages on all connections.
	WireObserver wire.Observer
	// OnCoordinatorLoaded, if not nil, is the same for the end of each replay of a coordinator's log.
	OnCoordinatorLoaded func(*replica.Partition)
	// OnMemberRemoved, if not nil, is the same for the members that groups are about to remove.
	OnMemberRemoved func(group, member string)
	// The variants replace decisions of the standard protocol. Only the simulator sets them.
	LeaderVariant     replica.Variant
	ControllerVariant controller.Variant
	AssignorVariant   group.AssignorVariant
}

func durability(s *config.Settings) storage.Durability {
	if mutant.On(mutant.DurabilityIgnored) {
		return storage.Replicated
	}
	if s.String("durability") == "replicated" {
		return storage.Replicated
	}
	return storage.Fsync
}

// StorageOptions returns the options with which a broker opens its data directory.
func StorageOptions(o Options) storage.Options {
	s := o.Settings
	files := s.Int("open.files.max")
	if o.OpenFilesMax > 0 {
		files = min(files, o.OpenFilesMax)
	}
	return storage.Options{
		Dir: o.Dir, NodeID: int32(s.Int("node.id")), ClusterID: o.ClusterID, Durability: durability(s),
		Journal: storage.JournalOptions{
			SegmentBytes: s.Int("journal.segment.bytes"), BytesMax: int(s.Long("journal.max.bytes")), BatchBytesMax: s.MessageBytesMax(),
			CommitBytesMax: s.Int("journal.commit.max.bytes"), ArenaBytesMax: int(s.Long("arena.max.bytes")),
			ChunkBytes: s.Int("arena.chunk.bytes"), DiskSpace: o.DiskSpace,
		},
		CheckpointBytes: int(s.Long("journal.checkpoint.bytes")), OpenFilesMax: files,
		QuorumStateCodec: storage.QuorumStateCodec{ToFile: quorum.QuorumStateOf, FromFile: quorum.EncodeQuorumState},
		ValidateImport: func(t *task.Task, d *storage.Directory) error {
			_, err := CheckTakeover(t, d, s)
			return err
		},
		RebuildMetadata: rebuildMetadata,
		ScrubBytes:      int(s.Long("scrub.bytes.per.second")), LargeAppendBytes: s.Int("large.append.bytes"),
		Compaction: compactionOptions(s), QuarantineBytes: s.Long("quarantine.max.bytes"),
	}
}

func compactionOptions(s *config.Settings) storage.CompactionOptions {
	return storage.CompactionOptions{
		Enabled: s.Bool("log.cleaner.enable"), Backoff: s.Duration("log.cleaner.backoff.ms"),
		KeyBytes: int(s.Long("log.cleaner.dedupe.buffer.size")), BytesPerSecond: s.Amount("log.cleaner.io.max.bytes.per.second"),
	}
}

// durabilityGuarantee describes what an acks=all acknowledgement guarantees on this disk.
func durabilityGuarantee(d storage.Durability, disk env.DiskDescription) string {
	on := fmt.Sprintf("%s, %s, %s", disk.FileSystem, disk.Backend, disk.Write)
	switch {
	case !disk.Durable:
		return "nothing survives a power loss, since the data directory is in memory (" + on + ")"
	case d == storage.Fsync:
		return "acknowledged records are synced to disk (" + on + ")"
	default:
		return "acknowledged records are written, not synced: a power loss of all in-sync replicas loses some (" + on + ")"
	}
}

// logConfig translates a topic's config for its logs.
func logConfig(topic string, t config.TopicSettings) storage.LogConfig {
	c := storage.LogConfig{
		SegmentBytes: t.Int("segment.bytes"), SegmentAge: t.Duration("segment.ms"), SegmentJitter: t.Duration("segment.jitter.ms"),
		IndexIntervalBytes: t.Int("index.interval.bytes"), IndexBytesMax: t.Int("segment.index.bytes"),
		Delete:       slices.Contains(t.List("cleanup.policy"), "delete"),
		RetentionAge: t.Duration("retention.ms"), RetentionBytes: t.Long("retention.bytes"),
		IsDefaultRetention: !t.IsExplicit("retention.ms"), FileDeleteDelay: t.Duration("file.delete.delay.ms"),
		Compact: slices.Contains(t.List("cleanup.policy"), "compact"), DirtyMillionths: t.Millionths("min.cleanable.dirty.ratio"),
		CompactionLag: t.Duration("min.compaction.lag.ms"), CompactionDue: t.Duration("max.compaction.lag.ms"),
		DeleteRetention: t.Duration("delete.retention.ms"),
	}
	if t.Has("internal.segment.bytes") {
		c.SegmentBytes = t.Int("internal.segment.bytes")
	}
	if n := t.Long("flush.messages"); n < math.MaxInt64 {
		c.FlushRecords = n
	}
	if c.FlushDelay = t.Duration("flush.ms"); c.FlushDelay == 0 {
		c.FlushRecords = 1
	}
	if mutant.On(mutant.FlushMessagesIgnored) {
		c.FlushRecords = 0
	}
	if mutant.On(mutant.FlushDelayIgnored) {
		c.FlushDelay = 0
	}
	if mutant.On(mutant.CompactedTopicExpires) {
		c.Delete = true
	}
	if mutant.On(mutant.RetentionCapped) {
		c.RetentionAge = min(c.RetentionAge, 24*time.Hour)
	}
	if mutant.On(mutant.CompactionLagIgnored) {
		c.CompactionLag = 0
	}
	setTieredConfig(&c, topic, t)
	return c
}

// replicaLogConfig is logConfig with the retention of the topic's coordinator, if it has one.
func (b *Broker) replicaLogConfig(topic string) storage.LogConfig {
	c := logConfig(topic, b.topicConfig(topic))
	switch topic {
	case protocol.ConsumerOffsets.String():
		c.StateRetention = offsetsRetention(b.options.Settings)
	case protocol.TransactionState.String():
		c.StateRetention = b.options.Settings.Duration("transactional.id.expiration.ms")
	}
	return c
}

// checkTopicConfigs logs each config of a topic that this broker would reject. Such a config was
// stored by Kafka, by another release, or under a different broker config.
func (b *Broker) checkTopicConfigs(t *metadata.Topic) {
	if t == nil {
		return
	}
	configs, ok := b.image.Configs.Get(metadata.ResourceOf(metadata.ResourceTopic, t.Name))
	if !ok {
		return
	}
	for name, text := range configs.Values.All {
		if err := config.ValidateTopicConfig(name, text); err != nil {
			event.BrokerTopicConfigIgnored.Logf(b.env.Log, "warning: topic %s: %v; the config is ignored", t.Name, err)
		} else if err := b.options.Settings.ValidateTopicConfig(name, text); err != nil {
			event.BrokerTopicConfigLimited.Logf(b.env.Log, "topic %s: %v; larger batches are rejected", t.Name, err)
		}
	}
}

// warnTieredTopics logs the tiered topics if this broker has no object store.
func (b *Broker) warnTieredTopics() {
	if b.env.Store != nil {
		return
	}
	log := event.NewBatch(b.env.Log)
	for name := range b.image.Topics.All {
		if text, _ := b.image.Setting(name, "remote.storage.enable"); strings.EqualFold(text, "true") {
			event.BrokerObjectStoreMissing.Logf(log, "warning: topic %s has remote.storage.enable=true, but this broker "+
				"has no object store, so it neither uploads nor serves remote records: "+
				"set remote.log.storage.system.enable=true and remote.log.storage.url", name)
		}
	}
	log.End()
}

// throttledReplicas returns the topic's replicas that are subject to replication throttling.
func throttledReplicas(t config.TopicSettings) replica.ThrottledReplicas {
	return replica.ThrottledReplicas{
		Leaders: t.Replicas("leader.replication.throttled.replicas"), Followers: t.Replicas("follower.replication.throttled.replicas"),
	}
}

// batchRules translates a topic's config for the produce path.
func batchRules(t config.TopicSettings) replica.ProduceConfig {
	r := replica.ProduceConfig{
		MessageBytesMax: t.Int("max.message.bytes"), SegmentBytesMax: t.Int("segment.bytes"),
		RecordBytesMax: t.Int("max.decompressed.message.bytes"),
		KeyRequired:    slices.Contains(t.List("cleanup.policy"), "compact"),
		LogAppendTime:  t.String("message.timestamp.type") == "LogAppendTime",
		BeforeMax:      t.Milliseconds("message.timestamp.before.max.ms"), AfterMax: t.Milliseconds("message.timestamp.after.max.ms"),
	}
	if mutant.On(mutant.OldTimestampAccepted) {
		r.BeforeMax = math.MaxInt64
	}
	if mutant.On(mutant.AppendTimeIgnored) {
		r.LogAppendTime = false
	}
	codec, ok := compress.ByName(t.String("compression.type"))
	if !ok {
		r.AsProduced = true
		return r
	}
	r.Codec = codec
	if level := "compression." + codec.String() + ".level"; codec != compress.None && codec != compress.Snappy {
		r.Level = t.Int(level)
	}
	return r
}

// replicaFetchGrace is added to replica.fetch.wait.max.ms to get a follower's request timeout. It
// is short so that a half-open connection cannot stall replication for long.
const replicaFetchGrace = 5 * time.Second

// quotaWindow returns the window over which client rates are averaged.
func quotaWindow(s *config.Settings, prefix string) quota.Window {
	return quota.Window{
		Count: s.Int(prefix + "quota.window.num"), Size: time.Duration(s.Int(prefix+"quota.window.size.seconds")) * time.Second,
	}
}

func (b *Broker) replicaOptions() replica.Options {
	s := b.options.Settings
	return replica.Options{
		// Fetch responses are usually no larger than requests, which bounds the memory for frames.
		Self: b.self, FetchBytesMax: min(b.env.Knobs.Of(simhook.KnobReplicaFetch), s.Int("socket.request.max.bytes")/2),
		PartitionBytesMax: s.Int("replica.fetch.max.bytes"), FetchWaitMax: s.Duration("replica.fetch.wait.max.ms"),
		FetchBackoff: s.Duration("replica.fetch.backoff.ms"), RequestTimeout: s.Duration("replica.fetch.wait.max.ms") + replicaFetchGrace,
		FrameBytesMax: s.Int("socket.request.max.bytes"),
		AddressOf:     b.interBrokerAddress,
		IsAlive: func(id int32) bool {
			broker, ok := b.image.Brokers.Get(id)
			return ok && !broker.Fenced && !broker.Stopping
		},
		HasTopicConfig: func(topic, name string) bool {
			_, isSet := b.image.Setting(topic, name)
			return isSet
		},
		MinISROf:            b.minISROf,
		LogConfigOf:         b.replicaLogConfig,
		ProduceConfigOf:     func(topic string) replica.ProduceConfig { return batchRules(b.topicConfig(topic)) },
		ThrottledReplicasOf: func(topic string) replica.ThrottledReplicas { return throttledReplicas(b.topicConfig(topic)) },
		LeaderRate:          func() int64 { return b.config.Long("leader.replication.throttled.rate") },
		FollowerRate:        func() int64 { return b.config.Long("follower.replication.throttled.rate") },
		RetentionInterval:   s.Duration("log.retention.check.interval.ms"), RetentionDelay: s.Duration("log.initial.task.delay.ms"),
		ProducerExpiration: func() time.Duration { return b.config.Duration("producer.id.expiration.ms") },
		ProducerEntriesMax: func() int64 { return b.config.Long("producer.state.max.entries") },
		Budget:             b.clientState,
		ProducerInterval:   s.Duration("producer.id.expiration.check.interval.ms"),
		BrokerEpochOf:      b.brokerEpoch, LagMax: s.Duration("replica.lag.time.max.ms"),
		IsCleanupHeld:    func() bool { return history.CleanupHold.IsSet(&b.image) },
		HasSessionLapsed: b.health.hasSessionLapsed,
		Observer:         b.options.ReplicaObserver,
		OnAppend:         b.options.OnAppend,
		WireObserver:     b.options.WireObserver,
		Variant:          b.options.LeaderVariant,
		AlterPartition:   controllerSender[*protocol.AlterPartitionRequest, *protocol.AlterPartitionResponse](b),
	}
}

func apiOptions(b *Broker) api.Options {
	s := b.options.Settings
	return api.Options{
		LogLevels: b.options.LogLevels, KRaftVersion: b.kraftVersion, MayBeFenced: b.health.mayBeFenced, Health: &b.health.state,
		Self: b.self, Guard: b.guard, HasACLs: b.options.Settings.HasAuthorizer(), Faults: b.options.Faults, Epoch: func() int64 { return b.epoch }, ClusterID: b.directory.Identity.ClusterID, AutoCreateTopics: s.Bool("auto.create.topics.enable"),
		NumPartitions:    int32(s.Int("num.partitions")),
		FetchSessionsMax: s.Int("max.incremental.fetch.session.cache.slots"),
		FetchBytesMax:    s.Int("fetch.max.bytes"), EndpointOf: b.endpointForClient, IsRemotePlaintext: b.isRemotePlaintext,
		QuotaWindow: quotaWindow(s, ""), MutationWindow: quotaWindow(s, "controller."),
		FollowerFetching: s.String("replica.selector.class") == config.RackAwareSelector,
		Groups:           groupOptions(b), Transactions: transactionOptions(b), Shares: shareOptions(b),
		AddressOf: b.interBrokerAddress, FrameBytesMax: s.Int("socket.request.max.bytes"),
		Tier: b.tier, VerifySettings: b.options.VerifySettings, DiskSpace: b.options.DiskSpace, Blocked: b.Blocked,
		WireObserver: b.options.WireObserver, OnCoordinatorLoaded: b.options.OnCoordinatorLoaded,
		OnMemberRemoved: b.options.OnMemberRemoved,
		Budget:          b.clientState, Conditions: b.describeConditions,
		Settings: func() *config.Settings { return b.config }, DurabilityGuarantee: durabilityGuarantee(durability(s), b.env.Disk.Describe()),
	}
}
