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
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// leader is the only ISR member of a partition, with a pending request to add broker 2.
type leader struct {
	machine          *simworld.Machine
	replicas         *replica.Manager
	partition        *replica.Partition
	respond          func(*protocol.AlterPartitionResponse)
	requestedISRSize int // in the last AlterPartition request
	fenced           bool
	restarts         int64 // added to the broker epochs
	livenessChecks   int   // calls of Options.IsAlive
	image            metadata.Image
}

func newLeader(t *testing.T) *leader {
	t.Helper()
	l := &leader{machine: simworld.New(env.NewRandom(3, 4)).Add(simdisk.Plain(simdisk.Ordered))}
	e := l.machine.Start()
	s := settings(map[string]string{"journal.segment.bytes": "65536", "message.max.bytes": "16384", "journal.commit.max.bytes": "16384"})
	e.Loop.Go("open", func(task *task.Task) {
		directory, err := storage.Open(task, e, core.StorageOptions(core.Options{Settings: s, Dir: "data"}))
		if err != nil {
			t.Error(err)
			return
		}
		l.replicas = replica.NewManager(e, directory, replica.Options{
			Self: 1, LagMax: time.Hour, RetentionInterval: 24 * time.Hour, RetentionDelay: 24 * time.Hour, ProducerInterval: 24 * time.Hour,
			BrokerEpochOf: func(int32) int64 { return 7 + l.restarts }, MinISROf: func(string, int) int { return 1 },
			IsAlive: func(int32) bool {
				l.livenessChecks++
				return !l.fenced
			},
			LogConfigOf:     func(string) storage.LogConfig { return storage.LogConfig{SegmentBytes: 1 << 20} },
			ProduceConfigOf: func(string) replica.ProduceConfig { return replica.ProduceConfig{} },

			ProducerExpiration: func() time.Duration { return time.Hour },
			AlterPartition: func(m *protocol.AlterPartitionRequest, done func(*protocol.AlterPartitionResponse)) {
				l.respond, l.requestedISRSize = done, len(m.Topics[0].Partitions[0].NewIsrWithEpochs)
			},
		})
	})
	l.inStep(func() {})
	topic := protocol.UUID{1}
	image := &l.image
	partition := protocol.NewPartitionRecord()
	partition.TopicId, partition.PartitionId, partition.Leader, partition.Replicas, partition.Isr = topic, 0, 1, []int32{1, 2}, []int32{1}
	for _, m := range []protocol.Message{&protocol.TopicRecord{Name: "t", TopicId: topic}, partition} {
		if err := image.Apply(protocol.Record{Message: m}, 0); err != nil {
			t.Fatal(err)
		}
	}
	l.inStep(func() {
		l.replicas.Apply(image, []protocol.UUID{topic})
		l.partition = l.replicas.Find(topic, 0)
		if err := l.partition.CheckFollower(2, 7); err != nil {
			t.Error(err)
		}
		l.partition.FollowerFetched(2, 0, 0)
	})
	if l.respond == nil {
		t.Fatal("no AlterPartition request was sent")
	}
	return l
}

// inStep runs f within a step of the broker, and then advances time.
func (l *leader) inStep(f func()) {
	l.machine.Do(f)
	l.machine.Kernel.Run(l.machine.Kernel.Now().Add(100 * time.Millisecond))
}

// Once a leader has asked to add a replica, nothing is committed without it, whatever the response.
// An earlier attempt may have been accepted, or may be later.
func TestARefusalThatMayBeAnAgreement(t *testing.T) {
	for _, code := range []protocol.Error{
		protocol.ErrIneligibleReplica,    // the replica may be eligible again when a delayed attempt arrives
		protocol.ErrNewLeaderElected,     // the change completed a reassignment that removed this broker
		protocol.ErrInvalidUpdateVersion, // a retry of a request whose response was lost
		protocol.ErrFencedLeaderEpoch,
		protocol.ErrInvalidRequest,
		protocol.ErrUnknownTopicOrPartition,
		protocol.ErrUnknownTopicId,
		protocol.ErrNotController,
		protocol.ErrNone,
	} {
		l := newLeader(t)
		answer := protocol.NewAlterPartitionResponse()
		answer.Topics = []protocol.AlterPartitionResponseTopicData{{
			TopicId: protocol.UUID{1}, Partitions: []protocol.AlterPartitionResponsePartitionData{{ErrorCode: code}},
		}}
		l.inStep(func() { l.respond(answer) })
		b := record.NewBuilder(nil, 0, 0)
		b.Append(0, nil, []byte("value"))
		batch := b.Finish(0)
		h, err := record.Check(batch)
		if err != nil {
			t.Fatal(err)
		}
		l.inStep(func() {
			if _, err := l.partition.Append(batch, h, replica.AcksAll); err != nil {
				t.Error(err)
			}
		})
		if high, durable := l.partition.HighWatermark(), l.partition.Log.DurableEnd(); high != 0 || durable != 1 {
			t.Errorf("%s: high watermark %d and durable end offset %d, want 0 and 1", code, high, durable)
		}
	}
}

// A follower that has stopped fetching does not rejoin the ISR on its old offset. It would leave
// and rejoin forever.
func TestUnresponsiveFollowerDoesNotJoin(t *testing.T) {
	for _, silent := range []bool{false, true} {
		l := newLeader(t)
		first := l.respond
		l.machine.Kernel.Run(l.machine.Kernel.Now().Add(2 * time.Hour))
		l.requestedISRSize = 0
		l.inStep(func() {
			if !silent {
				l.partition.FollowerFetched(2, 0, 0)
			}
			answer := protocol.NewAlterPartitionResponse()
			answer.Topics = []protocol.AlterPartitionResponseTopicData{{
				TopicId: protocol.UUID{1}, Partitions: []protocol.AlterPartitionResponsePartitionData{{ErrorCode: protocol.ErrIneligibleReplica}},
			}}
			first(answer)
		})
		l.machine.Kernel.Run(l.machine.Kernel.Now().Add(time.Second))
		if asked := l.requestedISRSize == 2; asked == silent {
			t.Errorf("follower unresponsive: %t; ISR expansion requested: %t", silent, asked)
		}
	}
}

// A fenced replica is removed from the ISR even if it is caught up. Otherwise it would block all
// other removals.
func TestAFencedReplicaDoesNotStayInSync(t *testing.T) {
	for _, fenced := range []bool{false, true} {
		l := newLeader(t)
		change := protocol.NewPartitionChangeRecord()
		change.TopicId, change.PartitionId, change.Isr = protocol.UUID{1}, 0, []int32{1, 2}
		if err := l.image.Apply(protocol.Record{Message: change, Version: 1}, 1); err != nil {
			t.Fatal(err)
		}
		l.inStep(func() {
			l.respond(protocol.NewAlterPartitionResponse())
			l.replicas.Apply(&l.image, []protocol.UUID{{1}})
		})
		l.fenced, l.requestedISRSize = fenced, 0
		for range 4 {
			l.machine.Kernel.Run(l.machine.Kernel.Now().Add(10 * time.Minute))
			l.inStep(func() { l.partition.FollowerFetched(2, 0, 0) })
		}
		if left := l.requestedISRSize == 1; left != fenced {
			t.Errorf("fenced %t: the requested ISR has %d replicas", fenced, l.requestedISRSize)
		}
	}
}

// A restarted broker is briefly fenced and may stay in the ISR. If it became leader, it would serve
// the deleted records again.
func TestDeletedRecordsAreNotGoneWhileAFencedReplicaInSyncHasThem(t *testing.T) {
	l := newLeader(t)
	topic := protocol.UUID{1}
	change := protocol.NewPartitionChangeRecord()
	change.TopicId, change.PartitionId, change.Isr = topic, 0, []int32{1, 2}
	if err := l.image.Apply(protocol.Record{Message: change}, 1); err != nil {
		t.Fatal(err)
	}
	l.fenced = true
	l.inStep(func() { l.replicas.Apply(&l.image, []protocol.UUID{topic}) })
	l.inStep(func() { l.partition.FollowerFetched(2, 0, -1) })
	if low := l.partition.LowWatermark(); low != -1 {
		t.Errorf("the low watermark is %d before broker 2 has reported its log start offset", low)
	}
}

// A new incarnation may have an empty disk, and its first fetch may be out of range. The previous
// incarnation's offset must not count for it.
func TestANewProcessDoesNotJoinForWhatTheFormerOneHad(t *testing.T) {
	l := newLeader(t)
	refusal := protocol.NewAlterPartitionResponse()
	refusal.Topics = []protocol.AlterPartitionResponseTopicData{{
		TopicId: protocol.UUID{1}, Partitions: []protocol.AlterPartitionResponsePartitionData{{ErrorCode: protocol.ErrIneligibleReplica}},
	}}
	l.fenced = true
	l.inStep(func() { l.respond(refusal) })
	l.inStep(func() {
		if l.partition.CheckFollower(2, 9) == nil {
			t.Error("the leader accepts a broker epoch that the metadata does not have")
		}
		l.restarts++
		if err := l.partition.CheckFollower(2, 8); err != nil {
			t.Error(err)
		}
	})
	if _, end := l.partition.FollowerOffsets(2); end != -1 {
		t.Errorf("the leader credits the new incarnation of broker 2 with offset %d", end)
	}
}

// A restart makes all of a broker's replicas unverified, and verifies them again, in many metadata
// batches. Only a change of a broker may revisit all of them.
func TestUnverifiedReplicasAreRevisitedOnlyIfABrokerChanges(t *testing.T) {
	for _, count := range []int{10, 100} {
		l, topic := newLeader(t), protocol.UUID{1}
		apply := func(m protocol.Message) (livenessChecks int) {
			if err := l.image.Apply(protocol.Record{Message: m}, 1); err != nil {
				t.Fatal(err)
			}
			l.livenessChecks = 0
			l.inStep(func() { l.replicas.ApplyChanges(&l.image, l.image.TakeChanges()) })
			return l.livenessChecks
		}
		l.fenced = true
		for id := int32(1); id <= int32(count); id++ {
			apply(&protocol.PartitionRecord{
				TopicId: topic, PartitionId: id, Leader: 1, Replicas: []int32{1, 2}, Isr: []int32{1, 2},
				Directories: []protocol.UUID{{7}, metadata.UnverifiedDirectory()},
			})
			l.inStep(func() { l.replicas.Find(topic, id).FollowerFetched(2, 0, 0) })
		}
		if got := apply(&protocol.NoOpRecord{}); got != 0 {
			t.Errorf("%d partitions, an unrelated batch: got %d checks, want 0", count, got)
		}
		if got := apply(&protocol.RegisterBrokerRecord{BrokerId: 2, BrokerEpoch: 7}); got != count {
			t.Errorf("%d partitions, a registration: got %d checks, want %[1]d", count, got)
		}
	}
}
