package blackbox

import (
	"testing"
	"time"

	"barnabas/core"
	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// wideLeader is broker 1, which leads all partitions of a topic. The test plays its follower,
// broker 2, and the controller.
type wideLeader struct {
	t          *testing.T
	machine    *simworld.Machine
	loop       *task.Loop
	replicas   *replica.Manager
	altered    []*protocol.AlterPartitionRequest
	paused     int // number of paused producers
	batchBytes int // bytes charged per batch
}

const (
	fetchBytes = 1000 // replica.fetch.max.bytes
	lagMax     = 40 * time.Second
)

func newWideLeader(t *testing.T, partitions int32, isr []int32, slowed replica.ThrottledReplicas) *wideLeader {
	t.Helper()
	l := &wideLeader{t: t, batchBytes: fetchBytes, machine: simworld.New(env.NewRandom(3, 4)).Add(simdisk.Plain(simdisk.Ordered))}
	e := l.machine.Start()
	l.loop = e.Loop
	s := settings(map[string]string{"journal.segment.bytes": "2097152", "message.max.bytes": "16384"})
	e.Loop.Go("open", func(task *task.Task) {
		directory, err := storage.Open(task, e, core.StorageOptions(core.Options{Settings: s, Dir: "data"}))
		if err != nil {
			t.Error(err)
			return
		}
		l.replicas = replica.NewManager(e, directory, replica.Options{
			Self: 1, LagMax: lagMax, RetentionInterval: time.Hour, RetentionDelay: time.Hour, ProducerInterval: time.Hour,
			PartitionBytesMax: fetchBytes, FetchBytesMax: 10 << 20, FrameBytesMax: 100 << 20,
			BrokerEpochOf: func(int32) int64 { return 7 }, IsAlive: func(int32) bool { return true },
			MinISROf:            func(string, int) int { return 1 },
			LogConfigOf:         func(string) storage.LogConfig { return storage.LogConfig{SegmentBytes: 1 << 20} },
			ProduceConfigOf:     func(string) replica.ProduceConfig { return replica.ProduceConfig{} },
			ThrottledReplicasOf: func(string) replica.ThrottledReplicas { return slowed },
			AlterPartition: func(m *protocol.AlterPartitionRequest, done func(*protocol.AlterPartitionResponse)) {
				l.altered = append(l.altered, m)
				e.Loop.Later(func() { done(protocol.NewAlterPartitionResponse()) })
			},
		})
	})
	l.advance(time.Second)
	var image metadata.Image
	records := []protocol.Message{&protocol.TopicRecord{Name: "t", TopicId: protocol.UUID{1}}}
	for id := range partitions {
		p := protocol.NewPartitionRecord()
		p.TopicId, p.PartitionId, p.Leader, p.Replicas, p.Isr = protocol.UUID{1}, id, 1, []int32{1, 2}, isr
		records = append(records, p)
	}
	for _, m := range records {
		if err := image.Apply(protocol.Record{Message: m}, 0); err != nil {
			t.Fatal(err)
		}
	}
	l.inStep(func() { l.replicas.Apply(&image, []protocol.UUID{{1}}) })
	return l
}

func (l *wideLeader) advance(d time.Duration) { l.machine.Kernel.Run(l.machine.Kernel.Now().Add(d)) }

func (l *wideLeader) inStep(f func()) {
	l.machine.Do(f)
	l.advance(10 * time.Millisecond)
}

// produce appends batches to partition 0, each from its own acks=all producer.
func (l *wideLeader) produce(batches int, timeout time.Duration) {
	b := record.NewBuilder(nil, 0, 0)
	b.Append(0, nil, []byte("value"))
	batch := b.Finish(0)
	h, _ := record.ParseHeader(batch)
	l.inStep(func() {
		p := l.replicas.Find(protocol.UUID{1}, 0)
		for range batches {
			if _, err := p.Append(batch, h, replica.AcksAll); err != nil {
				l.t.Error(err)
			}
			if p.Charge(l.batchBytes) {
				l.paused++
				p.AwaitFollowers(l.machine.Kernel.Now().Add(timeout), func() { l.paused-- })
			}
		}
	})
}

// fetch has the follower fetch one batch of partition 0 from each of the offsets.
func (l *wideLeader) fetch(offsets ...record.Offset) {
	for _, offset := range offsets {
		l.inStep(func() {
			p := l.replicas.Find(protocol.UUID{1}, 0)
			p.FollowerFetched(2, offset, 0)
			if offset < p.Log.End() {
				p.CountReplicated(2, l.batchBytes)
			}
		})
	}
}

func (l *wideLeader) wantPaused(when string, want int) {
	l.t.Helper()
	if l.paused != want {
		l.t.Errorf("paused producers %s: got %d, want %d", when, l.paused, want)
	}
}

func TestInSyncFollowerPausesProducers(t *testing.T) {
	l := newWideLeader(t, 1, []int32{1, 2}, replica.ThrottledReplicas{})
	l.fetch(0)
	l.produce(2, time.Hour)
	l.wantPaused("within the window", 0)
	l.produce(1, time.Hour)
	l.wantPaused("beyond the window", 1)
	l.fetch(0, 1)
	l.wantPaused("after a fetch", 0)

	l.produce(1, time.Second)
	l.wantPaused("before the request's timeout", 1)
	l.advance(1100 * time.Millisecond)
	l.wantPaused("after the request's timeout", 0)

	l.produce(1, time.Hour)
	l.advance(lagMax / 4)
	l.produce(10, time.Hour)
	l.wantPaused("by a stalled follower", 0)
}

// A backlog within the backpressure window is drained too if the follower never reaches the log
// end.
func TestLateFollowerPausesProducers(t *testing.T) {
	l := newWideLeader(t, 1, []int32{1, 2}, replica.ThrottledReplicas{})
	l.batchBytes = fetchBytes / 10
	l.fetch(0)
	l.produce(3, time.Hour)
	next := record.Offset(0)
	for ; next < 20 && l.paused == 0; next++ {
		l.fetch(next)
		l.advance(time.Second)
		if next > 0 {
			l.produce(1, time.Hour)
		}
	}
	if next != 10 {
		t.Errorf("producers are paused after %d s, want a quarter of %v", next, lagMax)
	}
	l.fetch(next, next+1, next+2)
	l.wantPaused("after the follower has caught up", 0)
}

func TestLaggingFollowerGainsOnProducers(t *testing.T) {
	l := newWideLeader(t, 1, []int32{1}, replica.ThrottledReplicas{})
	l.produce(100, time.Hour)
	l.wantPaused("by a dead follower", 0)
	l.fetch(0, 1)
	l.produce(3, time.Hour)
	l.fetch(2)
	l.wantPaused("after one batch was fetched for one too many", 1)
	l.fetch(3)
	l.wantPaused("after two were", 0)

	l.produce(1, time.Hour)
	for range 11 {
		l.fetch(3)
		l.advance(100 * time.Millisecond)
	}
	l.wantPaused("by a follower that stores nothing", 0)
	l.advance(time.Second)
	l.fetch(4)
	l.produce(10, time.Hour)
	l.wantPaused("by a follower that takes over a second for a fetch", 0)
}

// A follower that waits for a slow read of the leader has not stalled.
func TestProducersWaitWhileTheLeaderReadsForAFollower(t *testing.T) {
	l := newWideLeader(t, 1, []int32{1}, replica.ThrottledReplicas{})
	l.produce(100, time.Hour)
	startRead := func() (read *task.Pending[task.Done]) {
		l.inStep(func() {
			p := l.replicas.Find(protocol.UUID{1}, 0)
			read = task.NewPending[task.Done](l.loop)
			p.FollowerFetched(2, 0, 0)
			p.FollowerAwaitsRead(2, read)
			p.FollowerAwaitsRead(2, read) // the follower's next fetch finds the same read pending
		})
		return read
	}

	read := startRead()
	l.advance(3 * time.Second)
	l.produce(3, time.Hour)
	l.wantPaused("during the read", 1)
	l.inStep(func() { read.Complete(task.Done{}, nil) })
	l.advance(time.Second)
	l.wantPaused("by a follower that does not fetch after the read", 0)

	startRead()
	l.produce(1, time.Hour)
	l.wantPaused("during a second read", 1)
	l.advance(lagMax/4 + time.Second)
	l.wantPaused("by a read that never ends", 0)
}

func TestThrottledFollowerPausesNoProducer(t *testing.T) {
	of := func(broker int32) func(_, _ int32) bool { return func(_, id int32) bool { return id == broker } }
	for _, slowed := range []replica.ThrottledReplicas{{Leaders: of(1)}, {Followers: of(2)}} {
		l := newWideLeader(t, 1, []int32{1}, slowed)
		l.produce(100, time.Hour)
		l.fetch(0, 1)
		l.produce(10, time.Hour)
		l.wantPaused("by a throttled follower", 0)
	}
}

// The controller accepts 10,000 elements in one request, and each of these partitions takes three.
func TestAlterPartitionFitsTheRealLimit(t *testing.T) {
	const partitions = 3400
	l := newWideLeader(t, partitions, []int32{1}, replica.ThrottledReplicas{})
	l.inStep(func() {
		for p := range l.replicas.All {
			if err := p.CheckFollower(2, 7); err != nil {
				t.Error(err)
			}
			p.FollowerFetched(2, 0, 0)
		}
	})
	asked := 0
	for _, m := range l.altered {
		w := protocol.NewWriter(nil)
		if err := protocol.EncodeRequest(w, protocol.RequestHeader{RequestApiVersion: 3}, m); err != nil {
			t.Fatal(err)
		}
		if err := wire.NewInspect(env.InlineWorkers{}, 0, nil, nil)(w.Bytes()[4:], nil).(*wire.Facts).Err; err != nil {
			t.Error(err)
		}
		asked += len(m.Topics[0].Partitions)
	}
	if asked != partitions {
		t.Errorf("partitions in the first round: got %d, want %d", asked, partitions)
	}
}
