package group

import (
	"fmt"
	"testing"
	"time"

	"barnabas/core/protocol"
)

// The tombstones for one group's offsets do not fit into one decision.
func TestAllOffsetsOfADeletedTopicAreRemoved(t *testing.T) {
	d := newFakeHost(t)
	for partition := range int32(200) {
		d.groups.commitOffset(d.groups.getOrCreate("billing"), "orders", partition, offsetAndMetadata{offset: 7, expireTimestamp: -1, topicID: d.topics["orders"]})
	}
	delete(d.topics, "orders")
	d.groups.TopicsDeleted()
	d.advance(time.Second)
	if at, replayed := committedOffsetIn(d.groups), committedOffsetIn(d.reload()); at != -1 || replayed != -1 {
		t.Errorf("committed offset: got %d, and %d after a replay; want none", at, replayed)
	}
}

// The record of an offset with its own retention has no topic ID.
func TestReloadedOffsetDoesNotOutliveItsTopic(t *testing.T) {
	d := newFakeHost(t)
	d.groups.commitOffset(d.groups.getOrCreate("billing"), "orders", 0, offsetAndMetadata{offset: 7, expireTimestamp: 1 << 50, topicID: d.topics["orders"]})
	d.groups = d.reload()
	d.topics["orders"] = protocol.UUID{2}
	if got := d.groups.fetchOffset("billing", "orders", 0, false).CommittedOffset; got != -1 {
		t.Errorf("offset of the re-created topic: got %d, want none", got)
	}
	d.groups.TopicsDeleted()
	d.advance(time.Second)
	if got := committedOffsetIn(d.reload()); got != -1 {
		t.Errorf("offset after another replay: got %d, want none", got)
	}
}

// An offset without a topic ID is replayed whatever became of its topic.
func TestOffsetOfATopicDeletedDuringTheLoadIsDeleted(t *testing.T) {
	d := newFakeHost(t)
	d.groups.commitOffset(d.groups.getOrCreate("billing"), "orders", 0, offsetAndMetadata{offset: 7, expireTimestamp: 1 << 50})
	delete(d.topics, "orders")
	d.groups = d.reload()
	d.groups.Loaded()
	d.advance(time.Second)
	d.topics["orders"] = protocol.UUID{2}
	if got := committedOffsetIn(d.reload()); got != -1 {
		t.Errorf("offset of the re-created topic: got %d, want none", got)
	}
}

// The previous coordinator resigned before its tombstones were replicated.
func TestOffsetOfARecreatedTopicIsDeletedAfterTheLoad(t *testing.T) {
	d := newFakeHost(t)
	d.groups.commitOffset(d.groups.getOrCreate("billing"), "orders", 0, offsetAndMetadata{offset: 7, expireTimestamp: -1, topicID: d.topics["orders"]})
	d.topics["orders"] = protocol.UUID{2}
	d.groups = d.reload()
	d.groups.Loaded()
	d.advance(time.Second)
	if listed := d.groups.List(&protocol.ListGroupsRequest{}, nil); len(listed) != 0 {
		t.Errorf("listed groups: got %v, want none", listed)
	}
}

// The test host fails an operation that appends more bytes than were reserved for it.
func TestEmptyGroupsExpireInBoundedBatches(t *testing.T) {
	w := newHarness(t)
	w.runStep(w.groups.Loaded)
	for i := range 40 {
		m := streamsJoin(wordCount(0))
		m.GroupId = fmt.Sprintf("%0*d", 1+i*800, i)
		w.streamsHeartbeat(m)
		m = protocol.NewStreamsGroupHeartbeatRequest()
		m.GroupId, m.MemberId, m.MemberEpoch = fmt.Sprintf("%0*d", 1+i*800, i), "m", leaveEpoch
		w.streamsHeartbeat(m)
	}
	w.runStep(w.groups.TopicsDeleted)
	if w.advance(time.Second); w.groups.groups.Len() != 40 {
		t.Errorf("empty groups after the deletion of a topic: got %d, want 40", w.groups.groups.Len())
	}
	if w.advance(2 * time.Hour); w.groups.groups.Len() != 0 {
		t.Errorf("empty groups after the retention check: got %d, want 0", w.groups.groups.Len())
	}
}
