package blackbox

import (
	"testing"
	"time"

	"barnabas/core"
	"barnabas/core/config"
	"barnabas/core/coordinator"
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
	"barnabas/sim/simworld"
)

// batchCounter is a state machine that counts the batches that it replays.
type batchCounter struct{ batches int }

func (m *batchCounter) Replay([]byte) error { m.batches++; return nil }
func (*batchCounter) Loaded()               {}
func (*batchCounter) MaxDecisionBytes() int { return 0 }
func (*batchCounter) Resigned(error)        {}

const partitions int32 = 2

var topicID = protocol.UUID{1}

// node is a single broker's storage, replicas and coordinator.
type node struct {
	t           *testing.T
	machine     *simworld.Machine
	env         env.Env
	replicas    *replica.Manager
	coordinator *coordinator.Coordinator[*batchCounter]
}

func (n *node) advance(d time.Duration) { n.machine.Kernel.Run(n.machine.Kernel.Now().Add(d)) }

// start starts a process, which leads all partitions. Its read cache holds only one range.
func (n *node) start() {
	settings, _, err := config.Parse([]config.Pair{
		{Name: "journal.segment.bytes", Value: "262144"},
		{Name: "journal.max.bytes", Value: "2097152"},
		{Name: "journal.checkpoint.bytes", Value: "262144"},
		{Name: "message.max.bytes", Value: "16384"},
		{Name: "journal.commit.max.bytes", Value: "32768"},
	})
	if err != nil {
		n.t.Fatal(err)
	}
	n.env = n.machine.Start()
	n.env.Knobs = make(simhook.Knobs, simhook.KnobColdCache+1)
	n.env.Knobs[simhook.KnobColdCache] = 1
	e := n.env
	e.Log = event.Func(func(line string) { n.t.Errorf("the coordinator logged: %s", line) })
	n.coordinator = coordinator.New(e, coordinator.Options[*batchCounter]{
		Topic: "t", CommitTimeout: time.Second, MaxBatchBytes: 16384,
		New: func(*coordinator.Shard[*batchCounter]) *batchCounter { return &batchCounter{} },
	})
	n.env.Loop.Go("open", func(t *task.Task) {
		directory, err := storage.Open(t, n.env, core.StorageOptions(core.Options{Settings: settings, Dir: "data"}))
		if err != nil {
			n.t.Error(err)
			return
		}
		n.replicas = replica.NewManager(n.env, directory, replica.Options{
			Self: 1, LagMax: time.Hour, RetentionInterval: time.Hour, RetentionDelay: time.Hour, ProducerInterval: time.Hour,
			BrokerEpochOf: func(int32) int64 { return 7 }, IsAlive: func(int32) bool { return true },
			MinISROf:            func(string, int) int { return 1 },
			LogConfigOf:         func(string) storage.LogConfig { return storage.LogConfig{SegmentBytes: 1 << 20} },
			ProduceConfigOf:     func(string) replica.ProduceConfig { return replica.ProduceConfig{} },
			ThrottledReplicasOf: func(string) replica.ThrottledReplicas { return replica.ThrottledReplicas{} },
		})
		n.replicas.OnLeaderChange(n.coordinator.LeaderChanged)
		n.replicas.Apply(n.image(), []protocol.UUID{topicID})
	})
	n.advance(time.Second)
}

// stop stops the process cleanly, so that the next one finds the batches only in partition logs.
func (n *node) stop() {
	n.machine.Do(func() {
		n.env.Loop.Go("close", func(t *task.Task) {
			if err := n.replicas.Directory().Close(t); err != nil {
				n.t.Error(err)
			}
		})
	})
	n.advance(time.Second)
	n.machine.Crash(false)
}

// image returns metadata in which broker 1 is the only replica of each partition.
func (n *node) image() *metadata.Image {
	records := []protocol.Message{&protocol.TopicRecord{Name: "t", TopicId: topicID}}
	for id := range partitions {
		p := protocol.NewPartitionRecord()
		p.TopicId, p.PartitionId, p.Leader, p.Replicas, p.Isr = topicID, id, 1, []int32{1}, []int32{1}
		records = append(records, p)
	}
	image := &metadata.Image{}
	for _, m := range records {
		if err := image.Apply(protocol.Record{Message: m}, 0); err != nil {
			n.t.Error(err)
		}
	}
	return image
}

// fill appends batches of 1,000 bytes to every partition.
func (n *node) fill(batches int) {
	b := record.NewBuilder(nil, 0, 0)
	b.Append(0, nil, make([]byte, 1000))
	batch := b.Finish(0)
	h, _ := record.ParseHeader(batch)
	for range batches {
		n.machine.Do(func() {
			for id := range partitions {
				if _, err := n.replicas.Find(topicID, id).Append(batch, h, replica.AcksAll); err != nil {
					n.t.Error(err)
				}
			}
		})
		n.advance(5 * time.Millisecond)
	}
}

// Loading a batch does not pin it. If the reads of two shards complete in one step, the second can
// evict the first from the read cache before its shard resumes. That is no error.
func TestLoadRereadsAnEvictedBatch(t *testing.T) {
	const batches = 3
	n := &node{t: t, machine: simworld.New(env.NewRandom(3, 4)).Add(simdisk.Plain(simdisk.Ordered))}
	n.machine.Node.CostBase = time.Millisecond // steps outlast reads, so reads complete together
	n.start()
	n.fill(batches)
	n.stop()
	n.start()
	for id := range partitions {
		if s, err := n.coordinator.Find(id); err != nil {
			t.Errorf("partition %d: %v", id, err)
		} else if got := s.Machine().batches; got != batches {
			t.Errorf("replayed batches of partition %d: got %d, want %d", id, got, batches)
		}
	}
}
