package blackbox

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/kernel"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// cluster is a set of simulated brokers with one partition. The test script writes its metadata.
type cluster struct {
	*simworld.World
	verbose   bool // include the brokers' partition log lines in the output
	brokers   []*broker
	client    *simworld.Machine
	env       env.Env // the client's environment
	log       [][]byte
	image     metadata.Image
	topic     protocol.UUID
	sent      int      // produce requests so far, used to name them
	events    []string // since the last command
	violation string   // the violated invariant, if any
}

// broker is one machine and its process.
type broker struct {
	cluster           *cluster
	id                int32
	machine           *simworld.Machine
	settings          *config.Settings
	process           *node
	incarnations      int // processes started so far
	ready             bool
	metadataArrival   task.Instant  // when the newest metadata arrives
	lastHighWatermark record.Offset // within one process and leader epoch
	epoch             record.LeaderEpoch
}

const topicName = "t"

// rebuiltEpoch is the first epoch after the rebuild command, which may lose committed records.
const rebuiltEpoch = 1_000_000

// newCluster starts count brokers as the in-sync replicas of a leaderless partition.
func newCluster(count int, minISR string, topic map[string]string) *cluster {
	c := &cluster{World: simworld.New(env.NewRandom(7, 7)), topic: protocol.UUID{1, 2, 3}}
	c.Network.DialTimeout = 50 * time.Millisecond
	var all []int32
	for i := range count {
		b := &broker{cluster: c, id: int32(i + 1), machine: c.Add(simdisk.Plain(simdisk.Ordered))}
		b.settings = settings(map[string]string{
			"node.id": fmt.Sprint(b.id), "journal.segment.bytes": "65536", "message.max.bytes": "16384", "journal.commit.max.bytes": "16384",
			"journal.max.bytes": "2097152", "arena.max.bytes": "1048576", "arena.chunk.bytes": "65536",
			"replica.fetch.backoff.ms": "20", "replica.fetch.wait.max.ms": "500", "log.retention.check.interval.ms": "1000",
			"producer.id.expiration.ms": "60000", "producer.id.expiration.check.interval.ms": "1000",
		})
		c.brokers = append(c.brokers, b)
		all = append(all, b.id)
	}
	c.client = c.Add(simdisk.Plain(simdisk.Ordered))
	c.env = c.client.Start()
	c.Kernel.AfterStep = c.checkInvariants
	partition := protocol.NewPartitionRecord()
	partition.TopicId, partition.PartitionId, partition.Leader, partition.LeaderEpoch = c.topic, 0, metadata.NoLeader, 0
	partition.PartitionEpoch, partition.Replicas, partition.Isr = 0, all, all
	c.append(
		protocol.Record{Message: &protocol.TopicRecord{Name: topicName, TopicId: c.topic}},
		protocol.Record{Message: partition},
		protocol.Record{Message: &protocol.ConfigRecord{
			ResourceType: metadata.ResourceTopic, ResourceName: topicName,
			Name: "min.insync.replicas", Value: protocol.String(minISR),
		}},
	)
	for _, name := range slices.Sorted(maps.Keys(topic)) {
		c.append(protocol.Record{Message: &protocol.ConfigRecord{
			ResourceType: metadata.ResourceTopic, ResourceName: topicName, Name: name, Value: protocol.String(topic[name]),
		}})
	}
	for _, b := range c.brokers {
		b.start()
	}
	return c
}

func settings(values map[string]string) *config.Settings {
	var pairs []config.Pair
	for name, value := range values {
		pairs = append(pairs, config.Pair{Name: name, Value: value})
	}
	s, _, err := config.Parse(pairs)
	if err != nil {
		panic(err)
	}
	return s
}

func (c *cluster) advance(d time.Duration) { c.Kernel.Run(c.Kernel.Now().Add(d)) }

func (c *cluster) logEvent(format string, args ...any) {
	c.events = append(c.events, fmt.Sprintf(format, args...))
}

// append writes one metadata batch and publishes it to all running brokers.
func (c *cluster) append(records ...protocol.Record) {
	b := record.NewBuilder(nil, 0, 1)
	for _, r := range records {
		value, err := protocol.AppendRecord(nil, r)
		if err != nil {
			panic(err)
		}
		b.Append(0, nil, value)
	}
	batch := b.Finish(c.image.End)
	if err := c.image.ApplyBatch(batch); err != nil {
		panic(err)
	}
	c.log = append(c.log, batch)
	for _, b := range c.brokers {
		if b.ready {
			b.publish(batch)
		}
	}
}

func (c *cluster) partition() *metadata.Partition { return c.image.Partition(c.topic, 0) }

// change sets the partition's leader (unless it is -2) and its ISR (unless it is nil).
func (c *cluster) change(leader int32, isr []int32) {
	change := protocol.NewPartitionChangeRecord()
	change.TopicId, change.PartitionId, change.Leader, change.Isr = c.topic, 0, leader, isr
	c.append(protocol.Record{Message: change, Version: 1})
}

// start starts and registers a process, which ends the previous process's leadership.
func (b *broker) start() {
	e := b.machine.Start()
	e.HasDenseOffsets = true // replicas must also agree if offsets are reused, as under a leader of 0.9
	e.Clock, e.Probe = clock{e.Loop}, probe{b}
	e.Log, e.Fail = event.Func(logger{b}.logLine), logger{b}.Fail
	b.incarnations++
	b.process = openNode(e, b.settings, b.address(), b.register)
}

// incarnation returns the ID of the current process.
func (b *broker) incarnation() protocol.UUID { return protocol.UUID{byte(b.id), byte(b.incarnations)} }

func (b *broker) register() {
	c := b.cluster
	if c.partition().Leader == b.id {
		c.change(metadata.NoLeader, nil)
	}
	r := protocol.NewRegisterBrokerRecord()
	r.BrokerId, r.IncarnationId, r.BrokerEpoch, r.Fenced = b.id, b.incarnation(), int64(c.image.End), false
	r.EndPoints = []protocol.BrokerEndpoint{{Name: "PLAINTEXT", Host: c.Network.HostOf(b.machine.Node), Port: 9092}}
	c.append(protocol.Record{Message: r, Version: 3})
	b.ready = true
	for _, batch := range c.log {
		b.publish(batch)
	}
}

func (b *broker) publish(batch []byte) {
	process, incarnation := b.process, b.incarnation()
	b.metadataArrival = max(b.metadataArrival, b.cluster.Kernel.Now()) + 1 // keeps batches in order
	b.machine.Node.Deliver(b.metadataArrival, kernel.KindControl, false, 0, kernel.Call(func() {
		process.publish(batch, incarnation)
	}))
}

// crash kills the process. With power set, unsynced data is lost too.
func (b *broker) crash(power bool) {
	durable := b.machine.Disk.Snapshot()
	if b.machine.Crash(power); power {
		b.machine.Disk.Restore(durable) // a power loss alone keeps unsynced data at random
	}
	b.ready, b.process = false, nil
}

func (b *broker) address() string { return b.cluster.Network.HostOf(b.machine.Node) + ":9092" }

func (b *broker) partition() *replica.Partition {
	if b.process == nil || b.process.replicas == nil {
		return nil
	}
	return b.process.replicas.Find(b.cluster.topic, 0)
}

// checkInvariants checks the order of a replica's offsets after each step of its broker.
func (c *cluster) checkInvariants(n *kernel.Node) {
	if n == c.client.Node {
		return
	}
	b := c.brokers[n.ID]
	p := b.partition()
	if p == nil {
		b.lastHighWatermark, b.epoch = 0, -1
		return
	}
	_, epoch := p.Leader()
	high := p.HighWatermark()
	dropsLostHistory := epoch >= rebuiltEpoch && !p.IsLeader() && p.Log.End() < b.lastHighWatermark
	switch l := p.Log; {
	case l.Start() > l.DurableEnd(), l.DurableEnd() > l.End(), high > l.DurableEnd():
		c.violation = fmt.Sprintf("broker %d: start %d, high watermark %d, stable end %d, end %d",
			b.id, l.Start(), high, l.DurableEnd(), l.End())
	case epoch == b.epoch && high < b.lastHighWatermark && !dropsLostHistory:
		c.violation = fmt.Sprintf("broker %d: the high watermark fell from %d to %d in epoch %d", b.id, b.lastHighWatermark, high, epoch)
	}
	b.lastHighWatermark, b.epoch = high, epoch
}

// send sends a request on a new connection, so that requests do not block each other.
func (c *cluster) send(to int32, m protocol.Message, version int16, done func(protocol.Message, error)) {
	address := c.brokers[to-1].address()
	c.client.Node.Deliver(c.Kernel.Now(), kernel.KindControl, false, 0, kernel.Call(func() {
		peer := wire.NewPeer(c.env, address, "story", 1<<20, nil)
		peer.Send(m, version, time.Minute).Then(func(r *wire.Reply, err error) {
			if err != nil {
				done(nil, err)
				return
			}
			done(r.Message, nil)
			r.Release()
			peer.Close()
		})
	}))
}

// probe reports truncations, which some scripts expect in their output.
type probe struct{ b *broker }

func (p probe) Chance(simhook.BuggifyPoint) bool { return false }

func (p probe) Hit(m simhook.Probe) {
	if m == simhook.ProbeFollowerTruncated {
		p.b.cluster.logEvent("%d cuts its log", p.b.id)
	}
}

type logger struct{ b *broker }

func (t logger) logLine(line string) {
	if strings.HasPrefix(line, "partitions ") && !t.b.cluster.verbose {
		return
	}
	t.b.cluster.logEvent("%d says: %s", t.b.id, strings.ReplaceAll(line, t.b.address(), "here"))
}

func (t logger) Fail(reason error) { t.b.cluster.logEvent("%d fails: %v", t.b.id, reason) }

// clock starts at 0, like the timestamps in the scripts.
type clock struct{ loop *task.Loop }

func (c clock) Wall() env.Timestamp { return env.Timestamp(c.loop.Now() / 1e6) }

// values returns the record values of the batches, in order.
func values(batches []byte) (all []string) {
	for len(batches) > 0 {
		h, err := record.Check(batches)
		if err != nil {
			panic(err)
		}
		if err := record.Walk(batches[record.HeaderBytes:h.Length], h.Count, func(r *record.Record) error {
			all = append(all, string(r.Value))
			return nil
		}); err != nil {
			panic(err)
		}
		batches = batches[h.Length:]
	}
	return slices.Clip(all)
}

func (c *cluster) after(d time.Duration) task.Instant { return c.Kernel.Now().Add(d) }
