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
	"barnabas/sim/kernel"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// A follower fetches again only when its logs are durable. If a partition is reassigned away during
// that wait, the others must still be fetched.
func TestAPartitionThatLeavesDoesNotStopTheOthers(t *testing.T) {
	machine := simworld.New(env.NewRandom(3, 4)).Add(simdisk.Plain(simdisk.Ordered))
	e := machine.Start()
	s := settings(map[string]string{"journal.segment.bytes": "65536", "message.max.bytes": "16384", "journal.commit.max.bytes": "16384"})
	asked := 0 // connection attempts of the fetcher
	var replicas *replica.Manager
	e.Loop.Go("open", func(task *task.Task) {
		directory, err := storage.Open(task, e, core.StorageOptions(core.Options{Settings: s, Dir: "data"}))
		if err != nil {
			t.Error(err)
			return
		}
		replicas = replica.NewManager(e, directory, replica.Options{
			Self: 1, LagMax: time.Hour, RetentionInterval: time.Hour, RetentionDelay: time.Hour, ProducerInterval: time.Hour, FetchBackoff: time.Second,
			MinISROf:        func(string, int) int { return 1 },
			LogConfigOf:     func(string) storage.LogConfig { return storage.LogConfig{SegmentBytes: 1 << 20} },
			ProduceConfigOf: func(string) replica.ProduceConfig { return replica.ProduceConfig{} },
			AddressOf: func(int32) (string, bool) {
				asked++
				return "", false
			},
		})
	})
	in := func(f func(), then time.Duration) {
		machine.Node.Deliver(machine.Kernel.Now(), kernel.KindControl, false, 0, kernel.Call(f))
		machine.Kernel.Run(machine.Kernel.Now().Add(then))
	}
	in(func() {}, 100*time.Millisecond)
	topic := protocol.UUID{1}
	var image metadata.Image
	place := func(partition int32, on ...int32) {
		r := protocol.NewPartitionRecord()
		r.TopicId, r.PartitionId, r.Leader, r.Replicas, r.Isr = topic, partition, 2, on, []int32{2}
		if err := image.Apply(protocol.Record{Message: r}, 0); err != nil {
			t.Fatal(err)
		}
	}
	if err := image.Apply(protocol.Record{Message: &protocol.TopicRecord{Name: "t", TopicId: topic}}, 0); err != nil {
		t.Fatal(err)
	}
	place(0, 1, 2)
	in(func() { replicas.Apply(&image, []protocol.UUID{topic}) }, 100*time.Millisecond)
	in(func() {
		b := record.NewBuilder(nil, 0, 0)
		b.Append(0, nil, []byte("value"))
		if _, err := replicas.Find(topic, 0).Log.AppendAsFollower(b.Finish(0)); err != nil {
			t.Error(err)
		}
		place(1, 1, 2)
		replicas.Apply(&image, []protocol.UUID{topic})
	}, time.Microsecond)
	if l := replicas.Find(topic, 0).Log; l.DurableEnd() == l.End() {
		t.Fatal("the log is already durable, so the test is vacuous")
	}
	place(0, 2, 3)
	before := asked
	in(func() { replicas.Apply(&image, []protocol.UUID{topic}) }, time.Minute)
	if asked < before+10 {
		t.Errorf("the other partition was fetched only %d times in a minute", asked-before)
	}
}
