package tier

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/assert"
	"barnabas/core/controller"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
	"barnabas/sim/simstore"
	"barnabas/sim/simworld"
)

const (
	testInterval    = time.Second
	testDeleteDelay = 10 * time.Second
	testBatchBytes  = 1000
)

var testTopicID = protocol.UUID{1, 2, 3}

// testBroker is broker 1 with its replicas and tiered storage, but without a controller or a
// network. The test writes its metadata. A segment has 4 batches, and an object at most 8.
type testBroker struct {
	*simworld.Machine
	t        *testing.T
	limits   simhook.Knobs
	config   storage.LogConfig
	copyRate int64
	image    metadata.Image
	epoch    int32
	lines    []string

	controller       *controller.Controller
	isControllerDown bool

	env      env.Env
	replicas *replica.Manager
	tier     *Manager
}

func newTestBroker(t *testing.T, partitions int, adjust ...func(*testBroker)) *testBroker {
	return newTestBrokerIn(t, simworld.New(env.NewRandom(3, 4)), partitions, adjust...)
}

func newTestBrokerIn(t *testing.T, w *simworld.World, partitions int, adjust ...func(*testBroker)) *testBroker {
	t.Cleanup(w.Kernel.End)
	b := &testBroker{
		Machine: w.Add(simdisk.Plain(simdisk.Ordered)), t: t, limits: make(simhook.Knobs, len(simhook.AllKnobs())), copyRate: 1 << 62,
		config: storage.LogConfig{
			SegmentBytes: 4 * testBatchBytes, SegmentAge: 1000 * time.Hour, IndexIntervalBytes: 4096, IndexBytesMax: 1 << 20,
			Delete: true, RetentionAge: -1, RetentionBytes: -1, Tiered: true, LocalRetentionAge: -1, LocalRetentionBytes: 1,
		},
	}
	b.limits[simhook.KnobObjectBytes], b.limits[simhook.KnobChunkBytes] = 8*testBatchBytes, 3*testBatchBytes
	b.controller = controller.New(env.NewRandom(1, 2), controller.Options{})
	for _, f := range adjust {
		f(b)
	}
	b.apply(&protocol.RegisterBrokerRecord{BrokerId: 1}, &protocol.TopicRecord{Name: "orders", TopicId: testTopicID})
	for id := range int32(partitions) {
		b.apply(&protocol.PartitionRecord{TopicId: testTopicID, PartitionId: id, Replicas: []int32{1, 2}, Isr: []int32{1}, Leader: -1})
	}
	b.start()
	return b
}

func (b *testBroker) logLine(line string) {
	if strings.HasPrefix(line, "tiered storage") {
		b.lines = append(b.lines, line)
	}
}

func (b *testBroker) Fail(err error) { b.t.Errorf("the broker failed: %v", err) }

// start starts a process, which becomes the leader of all partitions.
func (b *testBroker) start() {
	b.env = b.Start()
	b.env.Knobs, b.env.Store = b.limits, b.Store.Client(b.Node, 1)
	b.env.Log, b.env.Fail = event.Func(b.logLine), b.Fail
	b.run(func(t *task.Task) {
		d, err := storage.Open(t, b.env, storage.Options{
			Dir: "data", NodeID: 1, ClusterID: "cluster", CheckpointBytes: 64 << 20, OpenFilesMax: 100,
			Journal: storage.JournalOptions{
				SegmentBytes: 4 << 20, BytesMax: 256 << 20, CommitBytesMax: 1 << 20, ArenaBytesMax: 8 << 20, ChunkBytes: 2 << 20,
			},
			QuorumStateCodec: storage.QuorumStateCodec{ToFile: func([]byte) (storage.QuorumState, error) { return storage.QuorumState{}, nil }},
		})
		if err != nil {
			panic(err)
		}
		expiration := func() time.Duration { return 24 * time.Hour }
		b.replicas = replica.NewManager(b.env, d, replica.Options{
			Self: 1, FetchBackoff: time.Hour, AddressOf: func(int32) (string, bool) { return "", false },
			IsAlive: func(id int32) bool { return b.image.Brokers.At(id) != nil }, BrokerEpochOf: func(int32) int64 { return 0 },
			MinISROf: func(string, int) int { return 1 }, LogConfigOf: func(string) storage.LogConfig { return b.config },
			ProduceConfigOf:   func(string) replica.ProduceConfig { return replica.ProduceConfig{} },
			RetentionInterval: time.Minute, RetentionDelay: time.Minute, ProducerInterval: time.Hour, ProducerExpiration: expiration,
		})
		b.tier = NewManager(b.env, b.replicas, Options{
			Self: 1, ClusterID: "cluster", Image: func() *metadata.Image { return &b.image }, Interval: testInterval,
			DeleteDelay: testDeleteDelay, CopyRate: func() int64 { return b.copyRate }, ProducerExpiration: expiration,
			Incarnation: func() protocol.UUID { return b.image.Brokers.At(1).Incarnation }, Heartbeat: b.heartbeat,
		})
	})
	b.elect(1)
}

// heartbeat lets a controller with the same metadata handle the manager's report.
func (b *testBroker) heartbeat(_ func() bool, done func()) {
	b.env.Loop.At(b.env.Loop.Now().Add(time.Millisecond), func() {
		if !b.isControllerDown {
			m := &protocol.BrokerHeartbeatRequest{BrokerId: 1}
			b.tier.Report(m)
			b.controller.ResetTo(&b.image)
			for _, r := range b.controller.ReportTiering(m) {
				b.apply(r.Message)
			}
		}
		done()
	})
}

func (b *testBroker) restart() {
	b.Crash(false)
	b.start()
}

// run runs a task to its end.
func (b *testBroker) run(body func(*task.Task)) {
	b.t.Helper()
	done := false
	b.Do(func() { b.env.Loop.Go("test", func(t *task.Task) { body(t); done = true }) })
	for deadline := b.Kernel.Now().Add(time.Hour); !done; b.Kernel.Run(min(b.Kernel.Next(), deadline)) {
		if b.Kernel.Now() >= deadline {
			b.t.Fatal("the task did not end")
		}
	}
}

// advance lets time pass, and then audits the manager.
func (b *testBroker) advance(d time.Duration) {
	b.t.Helper()
	b.Kernel.Run(b.Kernel.Now().Add(d))
	var audit assert.Audit
	if b.tier.Audit(&audit); len(audit.Found) > 0 {
		b.t.Fatal(audit.Found)
	}
}

func (b *testBroker) apply(records ...protocol.Message) {
	for _, m := range records {
		if err := b.image.Apply(protocol.Record{Message: m}, b.image.End); err != nil {
			b.t.Fatal(err)
		}
		b.image.End++
	}
}

// publish makes the replicas follow the image and b.config.
func (b *testBroker) publish() {
	b.run(func(*task.Task) { b.replicas.Apply(&b.image, []protocol.UUID{testTopicID}) })
}

// elect starts the next leader epoch in all partitions.
func (b *testBroker) elect(leader int32) {
	b.epoch++
	if topic := b.image.Topic(testTopicID); topic != nil {
		for _, p := range topic.Partitions.All {
			p.Leader, p.LeaderEpoch = leader, b.epoch
		}
	}
	b.publish()
}

func (b *testBroker) partition(id int32) *replica.Partition { return b.replicas.Find(testTopicID, id) }

func (b *testBroker) log() *storage.Log { return b.partition(0).Log }

// newBatch returns a batch of about the size, with one record whose value repeats the byte.
func newBatch(size int, timestamp int64, fill byte, attributes record.Attributes) []byte {
	builder := record.NewBuilder(nil, attributes, 0)
	if attributes.IsTransactional() {
		builder.SetProducer(7, 0, 0)
	}
	builder.Append(timestamp, nil, bytes.Repeat([]byte{fill}, size-record.HeaderBytes-9))
	return builder.Finish(0)
}

func (b *testBroker) wall() int64 { return int64(b.env.Clock.Wall()) }

// append appends the batches and waits until they are committed.
func (b *testBroker) append(partition int32, batches ...[]byte) {
	b.t.Helper()
	p := b.partition(partition)
	b.run(func(t *task.Task) {
		for _, batch := range batches {
			for errors.Is(p.Log.CheckCapacity(len(batch)), storage.ErrBusy) {
				t.Sleep(t.Loop().Now().Add(time.Millisecond))
			}
			h, err := record.Check(batch)
			if err == nil {
				_, err = p.Log.AppendAsLeader(batch, h, record.LeaderEpoch(b.epoch))
			}
			if err != nil {
				panic(err)
			}
			for p.HighWatermark() < p.Log.End() {
				t.Sleep(t.Loop().Now().Add(time.Millisecond))
			}
		}
	})
}

// produce appends n batches of one record to partition 0.
func (b *testBroker) produce(n int) {
	b.append(0, slices.Repeat([][]byte{newBatch(testBatchBytes, b.wall(), 'a', 0)}, n)...)
}

func (b *testBroker) deleteRecords(to record.Offset) {
	b.run(func(*task.Task) {
		if _, err := b.partition(0).DeleteRecords(to); err != nil {
			panic(err)
		}
	})
}

func testPrefix(partition int32) string { return PartitionPrefix("cluster", testTopicID, partition) }

// stored returns the objects and markers of a partition.
func (b *testBroker) stored(partition int32) (objects []Object, markers []StartMarker) {
	for _, name := range b.Store.Names(testPrefix(partition)) {
		content, _ := b.Store.Read(name)
		name = strings.TrimPrefix(name, testPrefix(partition))
		if o, ok := ParseObject(name, int64(len(content))); ok {
			objects = append(objects, o)
		} else if k, ok := ParseStartMarker(name); ok {
			markers = append(markers, k)
		} else {
			b.t.Fatalf("the name %q is invalid", name)
		}
	}
	return objects, markers
}

// trailerOf verifies an object of partition 0 and returns its trailer.
func (b *testBroker) trailerOf(o Object) *Trailer {
	b.t.Helper()
	content, _ := b.Store.Read(testPrefix(0) + o.Name())
	return verifiedTrailer(b.t, o, content)
}

func verifiedTrailer(t *testing.T, o Object, content []byte) *Trailer {
	t.Helper()
	trailer, err := DecodeTrailer(o, content[o.BatchBytes:])
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range trailer.Chunks {
		p, next := content[c.Position:c.Position+c.Bytes], c.Base
		if !c.Verify(p) {
			t.Fatalf("chunk %+v has a wrong checksum", c)
		}
		for len(p) > 0 {
			h, err := record.Check(p)
			if err != nil || h.BaseOffset != next || h.LeaderEpoch != o.Epoch {
				t.Fatalf("batch at offset %d of %s: got %+v, %v", next, o.Name(), h, err)
			}
			p, next = p[h.Length:], h.EndOffset()
		}
		if next != c.End {
			t.Fatalf("end of chunk %+v: got %d", c, next)
		}
	}
	return trailer
}

// wantObjects checks partition 0's objects, given as pairs of base and end offset.
func (b *testBroker) wantObjects(want ...record.Offset) {
	b.t.Helper()
	objects, _ := b.stored(0)
	var got []record.Offset
	for _, o := range objects {
		b.trailerOf(o)
		got = append(got, o.Base, o.End)
	}
	if !slices.Equal(got, want) {
		b.t.Fatalf("bounds of the objects: got %v, want %v; log: %q", got, want, b.lines)
	}
}

func (b *testBroker) wantStarts(start, localStart record.Offset) {
	b.t.Helper()
	if l := b.log(); l.Start() != start || l.LocalStart() != localStart {
		b.t.Fatalf("log start and local start: got %d and %d, want %d and %d; log: %q",
			l.Start(), l.LocalStart(), start, localStart, b.lines)
	}
}

func (b *testBroker) wantLines(parts ...string) {
	b.t.Helper()
	if !slices.EqualFunc(b.lines, parts, strings.Contains) {
		b.t.Fatalf("log: got %q, want lines with %q", b.lines, parts)
	}
}

// countRequests counts the requests that concern partitions, from now on.
func (b *testBroker) countRequests() *[simstore.NumOps]int {
	var counts [simstore.NumOps]int
	b.Store.Intercept = func(r *simstore.Request) {
		if !strings.HasPrefix(r.Name, TopicsPrefix("cluster")) && !strings.HasPrefix(r.Name, WritersPrefix("cluster")) {
			counts[r.Op]++
		}
	}
	return &counts
}
