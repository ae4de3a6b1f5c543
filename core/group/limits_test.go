package group

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// joinWithMetadata joins with metadata of the given size.
func (d *fakeHost) joinWithMetadata(id string, bytes int) *joinResult {
	j := &joinResult{}
	m := protocoltest.JoinGroup("billing", id, 10*time.Second, 30*time.Second, "range", make([]byte, bytes))
	d.decide(func() {
		d.groups.JoinGroup(Client{ID: "test"}, 9, m, func(a *protocol.JoinGroupResponse, _ error) { j.response = a })
	})
	return j
}

// A member that rejoins is not counted twice against the size limit, which comes from the topic's
// config.
func TestALargeMemberJoinsAgain(t *testing.T) {
	d := newFakeHost(t)
	id := d.joinWithMetadata("", 600_000).response.MemberId
	for generation := int32(1); generation < 4; generation++ {
		j := d.joinWithMetadata(id, 600_000)
		d.advance(2 * time.Second)
		if j.response == nil || j.response.ErrorCode != protocol.ErrNone || j.response.GenerationId != generation {
			t.Fatalf("generation %d: %+v", generation, j.response)
		}
		d.sync(id, generation)
	}
	if code := d.joinWithMetadata("", 600_000).response.ErrorCode; code != protocol.ErrGroupMaxSizeReached {
		t.Errorf("join of a second large member: got %s", code)
	}
	d.groups.options.Config.MaxGroupBytes = func() int { return 2 << 20 }
	if code := d.joinWithMetadata("", 600_000).response.ErrorCode; code != protocol.ErrMemberIdRequired {
		t.Errorf("join of a second large member with a higher limit: got %s", code)
	}
}

// Kafka measures offset metadata in Java characters, not in bytes.
func TestMetadataOfOffsetsIsCountedInCharacters(t *testing.T) {
	d := newFakeHost(t)
	for _, c := range []struct {
		text string
		want protocol.Error
	}{
		{strings.Repeat("ü", 100), protocol.ErrNone},
		{strings.Repeat("ü", 101), protocol.ErrOffsetMetadataTooLarge},
		{strings.Repeat("😀", 50), protocol.ErrNone},
		{strings.Repeat("😀", 51), protocol.ErrOffsetMetadataTooLarge},
	} {
		var code protocol.Error
		d.decide(func() {
			row := protocol.OffsetCommitRequestPartition{CommittedMetadata: protocol.String(c.text)}
			m := protocoltest.OffsetCommit("billing", "orders", row)
			m.Topics[0].TopicId = protocol.UUID{1}
			d.groups.CommitOffsets(9, m, func(a *protocol.OffsetCommitResponse, _ error) { code = a.Topics[0].Partitions[0].ErrorCode })
		})
		if code != c.want {
			t.Errorf("%d bytes of metadata: got %s, want %s", len(c.text), code, c.want)
		}
	}
}

// A wrong wall clock deletes no committed offsets, however many expiration rounds it lasts.
func TestAWrongClockTakesNoOffsets(t *testing.T) {
	d := newFakeHost(t)
	d.commitOffset("", -1, 7)
	d.wall += env.Timestamp(10 * 365 * 24 * time.Hour / time.Millisecond)
	for range 5 {
		if d.advance(11 * time.Minute); committedOffsetIn(d.groups) != 7 {
			t.Fatal("the offset expired early")
		}
	}
	if d.advance(2 * time.Hour); committedOffsetIn(d.groups) != -1 {
		t.Error("the offset did not expire, although it is old by both clocks")
	}
}

// Each unknown member and partition gets its own error.
func TestUnknownMembersAndPartitionsAreNamed(t *testing.T) {
	d := newFakeHost(t)
	d.decide(func() {
		d.groups.LeaveGroup(&protocol.LeaveGroupRequest{GroupId: "none", Members: []protocol.MemberIdentity{{MemberId: "a"}, {MemberId: "b"}}},
			func(a *protocol.LeaveGroupResponse, _ error) {
				if a.ErrorCode != protocol.ErrNone || len(a.Members) != 2 || a.Members[1].MemberId != "b" || a.Members[1].ErrorCode != protocol.ErrUnknownMemberId {
					t.Errorf("LeaveGroup for an unknown group: got %+v", a)
				}
			})
	})
	d.commitOffset("", -1, 7)
	d.decide(func() {
		d.groups.DeleteOffsets(&protocol.OffsetDeleteRequest{GroupId: "billing", Topics: []protocol.OffsetDeleteRequestTopic{
			{Name: "orders", Partitions: []protocol.OffsetDeleteRequestPartition{{}, {PartitionIndex: 1}, {PartitionIndex: -1}}},
			{Name: "gone", Partitions: []protocol.OffsetDeleteRequestPartition{{}}},
		}}, func(a *protocol.OffsetDeleteResponse, _ error) {
			for i, want := range []protocol.Error{protocol.ErrNone, protocol.ErrUnknownTopicOrPartition, protocol.ErrUnknownTopicOrPartition} {
				if got := a.Topics[0].Partitions[i].ErrorCode; got != want {
					t.Errorf("partition %d of orders: got %s, want %s", i, got, want)
				}
			}
			if got := a.Topics[1].Partitions[0].ErrorCode; got != protocol.ErrUnknownTopicOrPartition {
				t.Errorf("unknown topic: got %s", got)
			}
		})
	})
}

// A member ID is derived from the instance ID or the client ID, which may have the maximum length.
func TestLongestInstanceID(t *testing.T) {
	d := newFakeHost(t)
	j := d.join("", strings.Repeat("i", math.MaxInt16))
	d.advance(2 * time.Second)
	if code := d.sync(j.response.MemberId, 1).ErrorCode; code != protocol.ErrNone {
		t.Errorf("SyncGroup: %s", code)
	}
	if d.reload().groups.At("billing").classic.members.At(j.response.MemberId) == nil {
		t.Error("the member is missing after a replay")
	}
}

func TestMembersThatJoinTogetherAreAssignedTogether(t *testing.T) {
	w := newHarness(t)
	w.setPartitions("orders", 500)
	for i := range 100 {
		m := protocoltest.JoinConsumerGroup(groupID, fmt.Sprint(i), time.Minute, "orders")
		w.decide(1<<20, func() {
			w.groups.ConsumerHeartbeat(Client{}, m, func(*protocol.ConsumerGroupHeartbeatResponse, error) {})
		})
	}
	c := w.groups.groups.At(groupID).asConsumer()
	inline := c.assignmentEpoch
	for range 3 {
		w.advance(time.Second)
	}
	if inline > 2*inlineWorkFactor || c.assignmentEpoch != c.epoch {
		t.Errorf("assignment epoch: got %d at once and %d later, at group epoch %d", inline, c.assignmentEpoch, c.epoch)
	}
}
