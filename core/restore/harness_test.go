package restore_test

import (
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/restore"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/tier"
	"barnabas/sim/simdisk"
	"barnabas/sim/simstore"
	"barnabas/sim/simworld"
)

const cluster = "lost"

var ordersID = protocol.UUID{1}

// fixture is a simulated machine, and a store with the topic object of "orders".
type fixture struct {
	*testing.T
	machine *simworld.Machine
	store   *simstore.Store
	env     env.Env
	logs    []string
}

func newFixture(t *testing.T) *fixture {
	world := simworld.New(env.NewRandom(1, 9))
	f := &fixture{T: t, machine: world.Add(simdisk.Plain(simdisk.PosixMin)), store: world.Store}
	f.start()
	f.putTopic(tier.Topic{ID: ordersID, Name: "orders", Partitions: 1, ImageEnd: 500})
	return f
}

func (f *fixture) start() {
	f.env = f.machine.Start()
	f.env.Store = f.store.Client(f.machine.Node, 1)
	f.env.Log, f.env.Fail = event.Func(f.logLine), f.Fail
}

func (f *fixture) logLine(line string) { f.logs = append(f.logs, line) }
func (f *fixture) Fail(reason error)   { f.Errorf("the process failed: %v", reason) }

func (f *fixture) wait(what string, until func() bool) {
	f.Helper()
	k := f.machine.Kernel
	f.machine.Node.Poke()
	for limit := k.Now().Add(time.Minute); !until(); k.Run(k.Now().Add(10 * time.Millisecond)) {
		if k.Now() > limit {
			f.Fatalf("%s: timed out; log: %q", what, f.logs)
		}
	}
}

func (f *fixture) run(do func(t *task.Task) error) (err error) {
	f.Helper()
	isDone := false
	f.env.Loop.Go("test", func(t *task.Task) { err, isDone = do(t), true })
	f.wait("the task", func() bool { return isDone })
	return err
}

func (f *fixture) read() (plan *restore.Plan) {
	f.Helper()
	if err := f.run(func(t *task.Task) (err error) {
		plan, err = restore.Read(t, f.env, cluster)
		return err
	}); err != nil {
		f.Fatal(err)
	}
	return plan
}

func (f *fixture) putTopic(topic tier.Topic) string {
	name := tier.TopicsPrefix(cluster) + topic.ID.String()
	f.store.Write(name, topic.Encode())
	return name
}

func (f *fixture) putMarker(offset record.Offset, epoch record.LeaderEpoch) {
	f.store.Write(tier.PartitionPrefix(cluster, ordersID, 0)+tier.StartMarker{Offset: offset, Epoch: epoch}.Name(), nil)
}

// history is a partition's log, with one record per batch.
type history struct {
	*fixture
	topic     protocol.UUID
	partition int32
	start     record.Offset
	value     string // follows "value" in the next records
	batches   [][]byte
	aborted   []storage.AbortedTransaction
}

func (f *fixture) history() *history { return &history{fixture: f, topic: ordersID} }

// add appends records. Each has its offset as its timestamp.
func (h *history) add(epoch record.LeaderEpoch, count int) *history {
	for range count {
		h.addBatch(record.NewBuilder(nil, 0, epoch))
	}
	return h
}

// begin appends the first record of a transaction.
func (h *history) begin(epoch record.LeaderEpoch, producer int64) {
	b := record.NewBuilder(nil, record.TransactionalBatch, epoch)
	b.SetProducer(producer, 3, 0)
	h.addBatch(b)
}

func (h *history) addBatch(b *record.Builder) {
	b.Append(int64(len(h.batches)), nil, []byte("value"+h.value))
	h.batches = append(h.batches, b.Finish(record.Offset(len(h.batches))))
}

// upload stores an object between each two consecutive bounds, and returns their names.
func (h *history) upload(bounds ...record.Offset) (names []string) {
	for i, end := range bounds[1:] {
		o, snapshot := tier.Object{Base: bounds[i], End: end, MaxTimestamp: int64(end) - 1}, storage.NewSnapshot(0)
		var data []byte
		for _, batch := range h.batches[:end] {
			header, _ := record.ParseHeader(batch)
			if snapshot.Apply(batch, &header); header.BaseOffset >= o.Base {
				data, o.Epoch = append(data, batch...), header.LeaderEpoch
			}
		}
		snapshot.Trim(h.start, 0, time.Hour)
		trailer := tier.Trailer{
			TopicID: h.topic, Partition: h.partition, Aborted: h.aborted, Snapshot: snapshot.AppendTo(nil),
			Chunks: []tier.Chunk{{Base: o.Base, MaxTimestamp: o.MaxTimestamp, CRC: record.Checksum(data)}},
		}
		encoded := trailer.AppendTo(nil)
		o.BatchBytes, o.TrailerCRC = int64(len(data)), record.Checksum(encoded)
		names = append(names, tier.PartitionPrefix(cluster, h.topic, h.partition)+o.Name())
		h.store.Write(names[i], append(data, encoded...))
	}
	return names
}

func (f *fixture) corruptEnd(name string) string {
	content, _ := f.store.Read(name)
	f.store.Corrupt(name, len(content)-1)
	return name
}
