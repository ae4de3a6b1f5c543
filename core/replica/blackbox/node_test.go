package blackbox

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core"
	"barnabas/core/api"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// node is a broker process without a controller: its replicas, log directory and request handlers.
// The script writes its metadata.
type node struct {
	env      env.Env
	settings *config.Settings
	image    metadata.Image
	replicas *replica.Manager
	handlers *api.Handlers
}

// openNode starts a node, which listens on the address once it is ready.
func openNode(e env.Env, s *config.Settings, address string, ready func()) *node {
	n := &node{env: e, settings: s}
	e.Loop.Go("start", func(t *task.Task) {
		if err := n.start(t, address); err != nil {
			panic(err)
		}
		ready()
	})
	return n
}

func (n *node) start(t *task.Task, address string) error {
	server := wire.NewServer(n.env, wire.Limits{IdleMax: time.Hour, UnsentBytesMax: 1 << 20}, nil, func(r *wire.Request) { n.handlers.Handle(r) })
	connections := env.ConnOptions{FrameBytesMax: 1 << 20, FramesHeldMax: 64, Inspect: wire.NewInspect(n.env.Work, 1<<20, nil, nil)}
	if _, err := n.env.Network.Listen(address, connections, server.Accept(0)).Wait(t); err != nil {
		return err
	}
	directory, err := storage.Open(t, n.env, core.StorageOptions(core.Options{Settings: n.settings, Dir: "data", ClusterID: "story"}))
	if err != nil {
		return err
	}
	self, image := int32(n.settings.Int("node.id")), func() *metadata.Image { return &n.image }
	n.replicas = replica.NewManager(n.env, directory, n.replicaOptions(self))
	n.handlers = api.NewHandlers(n.env, api.Options{
		Guard: &api.Guard{},
		Self:  self, ClusterID: "story", FetchBytesMax: 1 << 20, FetchSessionsMax: 10, FrameBytesMax: 1 << 20, AddressOf: n.addressOf,
		EndpointOf: func(b *metadata.Broker, _ *wire.Connection) (protocol.BrokerEndpoint, bool) {
			return b.EndPoints[0], true
		},
		Settings: func() *config.Settings { return n.settings },
	}, image, n.replicas, nil)
	server.Serve()
	return nil
}

func (n *node) replicaOptions(self int32) replica.Options {
	s := n.settings
	return replica.Options{
		Self: self, FetchBytesMax: 10 << 20, PartitionBytesMax: s.Int("replica.fetch.max.bytes"), FrameBytesMax: 1 << 20,
		FetchWaitMax: s.Duration("replica.fetch.wait.max.ms"), FetchBackoff: s.Duration("replica.fetch.backoff.ms"),
		RequestTimeout: s.Duration("replica.fetch.wait.max.ms") + 5*time.Second,
		AddressOf:      n.addressOf, IsAlive: func(id int32) bool { b, ok := n.image.Brokers.Get(id); return ok && !b.Fenced },
		MinISROf: func(topic string, _ int) int { return n.settingsOf(topic).Int("min.insync.replicas") },
		LogConfigOf: func(topic string) storage.LogConfig {
			t := n.settingsOf(topic)
			c := storage.LogConfig{
				SegmentBytes: t.Int("segment.bytes"), SegmentAge: t.Duration("segment.ms"), IndexIntervalBytes: t.Int("index.interval.bytes"),
				IndexBytesMax: t.Int("segment.index.bytes"), Delete: slices.Contains(t.List("cleanup.policy"), "delete"),
				RetentionAge: t.Duration("retention.ms"), RetentionBytes: t.Long("retention.bytes"), FileDeleteDelay: t.Duration("file.delete.delay.ms"),
			}
			if t.Has("internal.segment.bytes") {
				c.SegmentBytes = t.Int("internal.segment.bytes")
			}
			return c
		},
		ProduceConfigOf: func(topic string) replica.ProduceConfig {
			t := n.settingsOf(topic)
			return replica.ProduceConfig{
				MessageBytesMax: t.Int("max.message.bytes"), SegmentBytesMax: t.Int("segment.bytes"), BeforeMax: 1 << 60, AfterMax: 1 << 60, AsProduced: true,
			}
		},
		ThrottledReplicasOf: func(string) replica.ThrottledReplicas { return replica.ThrottledReplicas{} },
		LeaderRate:          func() int64 { return 1 << 60 }, FollowerRate: func() int64 { return 1 << 60 },
		RetentionInterval: s.Duration("log.retention.check.interval.ms"), RetentionDelay: s.Duration("log.initial.task.delay.ms"),
		ProducerExpiration: func() time.Duration { return s.Duration("producer.id.expiration.ms") },
		ProducerInterval:   s.Duration("producer.id.expiration.check.interval.ms"),
	}
}

func (n *node) settingsOf(topic string) config.TopicSettings {
	return n.settings.OfTopic(func(name string) (string, bool) { return n.image.Setting(topic, name) })
}

func (n *node) addressOf(id int32) (string, bool) {
	b, ok := n.image.Brokers.Get(id)
	if !ok {
		return "", false
	}
	return fmt.Sprintf("%s:%d", b.EndPoints[0].Host, b.EndPoints[0].Port), true
}

// publish applies a metadata batch. The replicas see the metadata only once this process is
// registered; otherwise it would lead in an epoch of the previous process.
func (n *node) publish(batch []byte, incarnation protocol.UUID) {
	if err := n.image.ApplyBatch(batch); err != nil {
		panic(err)
	}
	if me, ok := n.image.Brokers.Get(int32(n.settings.Int("node.id"))); ok && me.Incarnation == incarnation {
		n.replicas.Apply(&n.image, n.image.TakeChanged())
	}
}
