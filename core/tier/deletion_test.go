package tier

import (
	"slices"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/sim/simstore"
)

// newEvictedBroker returns a leader with the offsets 0 to 23 in three objects, and offset 24 on disk.
func newEvictedBroker(t *testing.T) *testBroker {
	b := newTestBroker(t, 1)
	b.produce(25)
	b.advance(3 * testInterval)
	b.wantStarts(0, 24)
	return b
}

func (b *testBroker) wantMarkers(want ...StartMarker) {
	b.t.Helper()
	if _, got := b.stored(0); !slices.Equal(got, want) {
		b.t.Fatalf("markers: got %v, want %v", got, want)
	}
}

// reportFollowerLimits lets broker 2 report its cleanup limits in the current leader epoch.
func (b *testBroker) reportFollowerLimits(retention time.Duration) {
	b.apply(&protocol.RegisterBrokerRecord{BrokerId: 2})
	limits := protocol.FetchFollowerCleanup{RetentionMs: retention.Milliseconds()}
	b.run(func(*task.Task) { b.partition(0).ExchangeCleanup(2, &protocol.FetchPartition{Cleanup: limits}) })
}

func TestRemoteRetentionWaitsForTheFollower(t *testing.T) {
	b := newEvictedBroker(t)
	b.reportFollowerLimits(10 * time.Minute)
	b.config.RetentionAge = time.Second
	b.publish()
	b.advance(9 * time.Minute)
	b.wantStarts(0, 24)
	b.advance(3 * time.Minute)
	b.wantStarts(25, 25)
}

func TestRetentionBySizeCountsEachOffsetOnce(t *testing.T) {
	b := newTestBroker(t, 1, func(b *testBroker) { b.config.LocalRetentionBytes = 9 * testBatchBytes })
	b.reportFollowerLimits(0)
	b.produce(33)
	b.advance(3 * testInterval)
	b.wantObjects(0, 8, 8, 16, 16, 24, 24, 32)
	b.wantStarts(0, 24)
	for _, c := range []struct {
		bytes int64
		start record.Offset
	}{{25*testBatchBytes + 1, 0}, {25 * testBatchBytes, 8}, {9 * testBatchBytes, 24}} {
		b.config.RetentionBytes = c.bytes
		b.publish()
		b.advance(2 * testInterval)
		b.wantStarts(c.start, 24)
	}
}

// The next leader may lack the uncommitted records, and would then have less than retention.bytes.
func TestRetentionBySizeIgnoresUncommittedRecords(t *testing.T) {
	b := newEvictedBroker(t)
	change := protocol.NewPartitionChangeRecord()
	change.TopicId, change.PartitionId, change.Isr = testTopicID, 0, []int32{1, 2} // broker 2 never fetches
	b.reportFollowerLimits(0)
	b.apply(change)
	b.config.RetentionBytes = 26 * testBatchBytes
	b.publish()
	b.run(func(*task.Task) {
		batch := newBatch(testBatchBytes, b.wall(), 'a', 0)
		h, _ := record.Check(batch)
		for range 16 {
			if _, err := b.log().AppendAsLeader(batch, h, record.LeaderEpoch(b.epoch)); err != nil {
				t.Error(err)
			}
		}
	})
	b.advance(3 * testInterval)
	b.wantStarts(0, 24)
}

func TestRetentionByTimeOnAQuietPartition(t *testing.T) {
	b := newTestBroker(t, 1, func(b *testBroker) { b.config.RetentionAge = 10 * time.Minute })
	b.reportFollowerLimits(0)
	b.produce(8)
	b.advance(time.Minute)
	b.produce(9)
	b.advance(3 * time.Minute)
	requests := b.countRequests()
	b.advance(6*time.Minute - 2*testInterval)
	b.wantStarts(0, 16)
	if *requests != [simstore.NumOps]int{} {
		t.Errorf("requests before the expiry: got %v, want none", *requests)
	}
	b.advance(5 * testInterval)
	b.wantStarts(4, 16) // the next object also has newer records
	b.restart()
	b.reportFollowerLimits(0)
	b.advance(time.Minute)
	b.wantStarts(17, 17) // local retention has taken over
}

func TestFollowerDoesNotExpireRemoteRecords(t *testing.T) {
	b := newEvictedBroker(t)
	b.config.RetentionAge = time.Second
	b.elect(2)
	b.advance(3 * time.Minute)
	b.wantStarts(0, 24)
}

func TestRetentionStopsAtAMissingObject(t *testing.T) {
	b := newEvictedBroker(t)
	objects, _ := b.stored(0)
	b.Store.Remove(testPrefix(0) + objects[1].Name())
	b.restart()
	b.run(func(*task.Task) { b.tier.LoadStatus(b.partition(0)) })
	b.advance(2 * simhook.KnobCatalogIdleTime.DefaultDuration())
	b.reportFollowerLimits(0)
	b.config.RetentionAge = time.Second
	b.publish()
	b.advance(10 * time.Second)
	b.wantStarts(8, 24)
	b.wantLines("offset 8")
	b.deleteRecords(16)
	b.advance(10 * testInterval)
	b.wantStarts(24, 24)
}

func TestDeletionFollowsLowWatermarkMarkerAndDelay(t *testing.T) {
	b := newEvictedBroker(t)
	b.apply(&protocol.RegisterBrokerRecord{BrokerId: 2})
	b.deleteRecords(10)
	b.advance(time.Minute)
	b.wantMarkers()

	b.Store.Intercept = func(r *simstore.Request) {
		if r.Op == simstore.OpPut {
			r.Effect = simstore.Down
		}
	}
	b.run(func(*task.Task) { b.partition(0).FollowerFetched(2, 25, 10) })
	b.advance(time.Minute)
	b.wantObjects(0, 8, 8, 16, 16, 24)

	b.Store.Intercept = nil
	for _, markers := b.stored(0); len(markers) == 0; _, markers = b.stored(0) {
		b.advance(testInterval)
	}
	b.wantMarkers(StartMarker{10, 1})
	b.advance(testDeleteDelay - 2*testInterval)
	b.wantObjects(0, 8, 8, 16, 16, 24)
	b.advance(4 * testInterval)
	b.wantObjects(8, 16, 16, 24)

	b.deleteRecords(25)
	b.run(func(*task.Task) { b.partition(0).FollowerFetched(2, 25, 25) })
	b.advance(testDeleteDelay + 3*testInterval)
	b.wantObjects()
	b.wantMarkers(StartMarker{25, 1})
}

func TestNewLeaderDeletesWhatItsPredecessorLeft(t *testing.T) {
	b := newEvictedBroker(t)
	b.deleteRecords(25)
	b.advance(10 * time.Millisecond)
	b.restart()
	b.advance(testDeleteDelay + (settleIntervals+3)*testInterval)
	b.wantObjects()
	b.advance(lateWriteWindow + testDeleteDelay)
	requests := b.countRequests()
	b.advance(10 * time.Minute)
	if *requests != [simstore.NumOps]int{} {
		t.Errorf("requests after the deletion: got %v, want none", *requests)
	}
}

func TestLateAndUnlistedObjectsAreDeleted(t *testing.T) {
	b := newEvictedBroker(t)
	name := b.Store.Names(testPrefix(0))[0]
	content, _ := b.Store.Read(name)
	b.deleteRecords(24)
	b.advance(2 * testInterval)
	b.Store.Intercept = func(r *simstore.Request) { r.Effect, r.Delay = simstore.Stale, simstore.MaxDelay }
	b.run(func(t *task.Task) { _, _ = b.tier.loadCatalog(t, b.partition(0), true) })
	b.Store.Intercept = nil
	b.advance(testDeleteDelay + 2*testInterval)
	b.wantObjects()

	b.advance(time.Minute)
	b.Store.Write(name, content)
	b.advance(lateWriteWindow)
	b.wantObjects()
}

func TestMarkerSparesLaterEpochs(t *testing.T) {
	b := newTestBroker(t, 1)
	b.produce(6)
	b.elect(1)
	b.produce(11)
	b.advance(3 * testInterval)
	b.wantObjects(0, 6, 6, 14, 14, 16)
	b.Store.Write(testPrefix(0)+StartMarker{16, 1}.Name(), nil) // from a history that epoch 2 has replaced
	b.elect(1)
	b.produce(4)
	b.advance(time.Minute)
	b.wantStarts(6, 20)
	b.wantObjects(6, 14, 14, 16, 16, 17, 17, 20)
}

func TestMarkersOfALostFutureAreIgnored(t *testing.T) {
	b := newTestBroker(t, 1)
	for _, k := range []StartMarker{{100, 1}, {100, 2}} {
		b.Store.Write(testPrefix(0)+k.Name(), nil)
	}
	b.produce(9)
	b.advance(time.Minute)
	b.wantStarts(0, 8)
	b.wantObjects(0, 8)
}

func TestDeposedLeaderSparesItsSuccessorsObjects(t *testing.T) {
	b := newEvictedBroker(t)
	successors := Object{Base: 2, End: 5, Epoch: 2, BatchBytes: 100}
	b.Store.Write(testPrefix(0)+successors.Name(), make([]byte, 200))
	b.deleteRecords(24)
	b.advance(2 * lateWriteWindow)
	if objects, _ := b.stored(0); len(objects) != 1 || objects[0].Epoch != 2 {
		t.Errorf("objects: got %+v, want only that of leader epoch 2", objects)
	}
}

func TestDisableAndEnableAgain(t *testing.T) {
	b := newTestBroker(t, 1, func(b *testBroker) { b.config.LocalRetentionBytes = 9 * testBatchBytes })
	b.produce(17)
	b.advance(3 * testInterval)
	b.config.Tiered, b.config.DeleteOnDisable = false, true
	b.publish()
	b.advance(3 * testInterval)
	b.wantStarts(8, 8)

	b.config.Tiered, b.config.LocalRetentionBytes = true, 1
	b.publish()
	b.produce(4)
	b.advance(time.Minute)
	b.wantStarts(8, 20)
	b.wantObjects(8, 16, 16, 20)
}

func TestReassignmentKeepsObjects(t *testing.T) {
	b := newEvictedBroker(t)
	b.image.Partition(testTopicID, 0).Replicas = []int32{2}
	b.elect(2)
	b.advance(5 * time.Minute)
	b.wantObjects(0, 8, 8, 16, 16, 24)
	if got := b.tier.states.Len(); got > 0 {
		t.Errorf("states: got %d, want none", got)
	}
}

func TestSweepDeletesTheObjectsOfADeletedTopic(t *testing.T) {
	b := newEvictedBroker(t)
	name := b.Store.Names(testPrefix(0))[0]
	b.apply(&protocol.RemoveTopicRecord{TopicId: testTopicID}, b.image.DeletionRecords(testTopicID)[0].Message)
	b.publish()
	b.advance(testDeleteDelay)
	b.wantObjects(0, 8, 8, 16, 16, 24)
	b.advance((settleIntervals + 3) * testInterval)
	b.wantObjects()

	b.advance(time.Minute)
	b.Store.Write(name, nil)
	b.advance(2 * time.Minute)
	b.wantObjects()
	b.wantLines(`topic "orders" was deleted`)

	requests := b.countRequests()
	b.advance(2 * topicObjectAge)
	if names := b.Store.Names(""); len(names) > 0 || requests[simstore.OpList] > 15 {
		t.Errorf("got the names %q after %d listings, want none after at most 15", names, requests[simstore.OpList])
	}
}

func TestSweepKeepsWhatMayBeInUse(t *testing.T) {
	b := newTestBroker(t, 0)
	newer, corrupt := Topic{ID: protocol.UUID{8}, ImageEnd: b.image.End + 1}, Topic{ID: protocol.UUID{9}}
	for _, topic := range []Topic{newer, corrupt} {
		b.Store.Write(TopicsPrefix("cluster")+topic.ID.String(), topic.Encode())
		b.Store.Write(PartitionPrefix("cluster", topic.ID, 0)+"object", nil)
	}
	b.Store.Corrupt(TopicsPrefix("cluster")+corrupt.ID.String(), 20)
	b.advance(5 * time.Minute)
	if names := b.Store.Names(""); len(names) != 4 {
		t.Errorf("names: got %q, want all 4", names)
	}
	b.wantLines("checksum")
}

func TestSweepKeepsATopicWhoseDeletionWasNotRecorded(t *testing.T) {
	b := newTestBroker(t, 0)
	lost := Topic{ID: protocol.UUID{8}, ImageEnd: 1, Name: "lost"}
	b.Store.Write(TopicsPrefix("cluster")+lost.ID.String(), lost.Encode())
	b.Store.Write(PartitionPrefix("cluster", lost.ID, 0)+"object", nil)
	b.advance(5 * time.Minute)
	if names := b.Store.Names(""); len(names) != 2 {
		t.Errorf("names: got %q, want both", names)
	}
	b.wantLines("barnabas restore")
}

func TestLaterLeaderDoesNotRepeatTheDisabling(t *testing.T) {
	b := newEvictedBroker(t)
	b.elect(2)
	b.config.Tiered, b.config.DeleteOnDisable = false, true
	b.publish()
	b.elect(1)
	b.advance(time.Minute)
	b.wantStarts(0, 24)
	b.restart()
	b.advance(time.Minute)
	b.wantStarts(0, 24)
	b.wantObjects(0, 8, 8, 16, 16, 24)
}

func TestOnlyDisablingGivesUpRemoteRecords(t *testing.T) {
	b := newEvictedBroker(t)
	b.reportFollowerLimits(0)
	b.config.Tiered, b.config.TieringSuspended, b.config.Compact, b.config.DeleteOnDisable = false, true, true, true
	b.publish()
	b.advance(time.Minute)
	b.wantStarts(0, 24)
	b.config.TieringSuspended = false
	b.publish()
	b.wantStarts(24, 24)
}

func TestObjectsAreDeletedDespiteLeaderChanges(t *testing.T) {
	for name, leads := range map[string]time.Duration{"shorter than the delay": testDeleteDelay * 4 / 5, "too short to list": 2 * testInterval} {
		t.Run(name, func(t *testing.T) {
			b := newEvictedBroker(t)
			b.deleteRecords(16)
			b.advance(2 * testInterval)
			b.restart()
			for range maxUnlistedIntervals {
				b.advance(leads)
				b.elect(2)
				b.advance(2 * simhook.KnobCatalogIdleTime.DefaultDuration())
				b.elect(1)
			}
			b.wantObjects(16, 24)
		})
	}
}
