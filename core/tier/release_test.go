package tier

import (
	"slices"
	"testing"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/simstore"
)

// disable turns tiering off for a topic whose only replica is broker 1.
func (b *testBroker) disable() {
	b.image.Partition(testTopicID, 0).Replicas = []int32{1}
	b.apply(b.image.DisablingRecord(testTopicID).Message)
	b.config.Tiered, b.config.DeleteOnDisable = false, true
	b.publish()
}

func (b *testBroker) isReleased() bool {
	var heartbeat protocol.BrokerHeartbeatRequest
	b.tier.Report(&heartbeat)
	return len(metadata.DecodeTopicReleases(heartbeat.ReleasedTopics)) > 0
}

func (b *testBroker) startGeneration() {
	for _, r := range b.image.GenerationRecords(testTopicID) {
		b.apply(r.Message)
	}
}

func TestDisablingDeletesTheObjectsOfLocalRecords(t *testing.T) {
	b := newTestBroker(t, 1, func(b *testBroker) { b.config.LocalRetentionBytes = 9 * testBatchBytes })
	b.produce(17)
	b.advance(3 * testInterval)
	if b.disable(); b.isReleased() {
		t.Fatal("the objects are released before the start marker is stored")
	}
	if b.advance(3 * testInterval); !b.isReleased() {
		t.Fatal("the objects are not released")
	}
	b.startGeneration()
	b.advance(testDeleteDelay + 3*testInterval)
	b.wantObjects()
	b.wantStarts(8, 8)
}

// The sweeper finds a deleted topic's names only through its topic object.
func TestMarkerBeforeAnyUploadHasATopicObject(t *testing.T) {
	b := newTestBroker(t, 1, func(b *testBroker) { b.config.CopyDisabled = true })
	b.produce(3)
	b.run(func(*task.Task) { b.partition(0).AdvanceLogStart(2) })
	b.disable()
	b.advance(10 * testInterval)
	_, markers := b.stored(0)
	topics := b.Store.Names(TopicsPrefix(b.tier.options.ClusterID))
	if len(markers) != 1 || len(topics) != 1 {
		t.Errorf("got the markers %v and the topic objects %q, want one of each", markers, topics)
	}
}

func TestReplicaWithRemoteRecordsReleasesNothing(t *testing.T) {
	b := newEvictedBroker(t)
	b.elect(2)
	b.disable()
	if b.advance(time.Minute); b.isReleased() {
		t.Error("the objects are released")
	}
}

func TestLateDeletionSparesTheNextGeneration(t *testing.T) {
	b, old := newUploadedBroker(t)
	b.disable()
	b.startGeneration()
	var held []*simstore.Request
	b.Store.Intercept = func(r *simstore.Request) {
		if r.Op == simstore.OpDelete {
			r.Effect, held = simstore.Hold, append(held, r)
		}
	}
	b.advance(testDeleteDelay + 3*testInterval)
	b.config.Tiered, b.config.LocalRetentionBytes = true, 1
	b.publish()
	b.advance(10 * testInterval)
	b.wantStarts(0, 24)
	b.Store.Intercept = nil
	held[0].Release(simstore.None)
	b.advance(time.Minute)
	b.wantObjects(0, 8, 8, 16, 16, 24)
	if objects, _ := b.stored(0); slices.Contains(objects, old[1]) {
		t.Errorf("an object of the first generation remains: %+v", objects)
	}
}

// A follower bootstraps at the tiered end, and then depends on the objects below it.
func TestTieredEndOmitsObjectsThatMustNotBeUsed(t *testing.T) {
	for name, change := range map[string]func(*testBroker){
		"earlier generation": (*testBroker).startGeneration,
		"unknown writer":     func(b *testBroker) { b.storeWriter(1, 9) },
	} {
		t.Run(name, func(t *testing.T) {
			b, _ := newUploadedBroker(t)
			change(b)
			b.restart()
			b.run(func(task *task.Task) {
				limit := WaitLimit{Deadline: b.tier.after(time.Minute), IsCanceled: func() bool { return false }}
				if end, err := b.tier.AwaitTieredEnd(task, b.partition(0), limit); end != 0 || err != nil {
					t.Errorf("tiered end: got %d, %v, want 0", end, err)
				}
			})
		})
	}
}
