package group

import (
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// commitTxnOffset commits an offset in a transaction of producer 5.
func (d *fakeHost) commitTxnOffset(topic string) {
	d.decide(func() {
		d.groups.CommitOffsetsInTxn(5, &protocol.TxnOffsetCommitRequest{
			GroupId: "billing", ProducerId: 5, GenerationId: -1,
			Topics: []protocol.TxnOffsetCommitRequestTopic{{Name: topic, Partitions: []protocol.TxnOffsetCommitRequestPartition{{CommittedOffset: 9}}}},
		}, func(*protocol.TxnOffsetCommitResponse, error) {})
	})
}

func TestTheFirstOffsetOfAGroupIsUnstableInItsTransaction(t *testing.T) {
	d := newFakeHost(t)
	d.commitTxnOffset("orders")
	m := &protocol.OffsetFetchRequestGroup{GroupId: "billing", Topics: []protocol.OffsetFetchRequestTopics{{Name: "orders", PartitionIndexes: []int32{0}}}}
	d.decide(func() {
		d.groups.FetchOffsets(m, true, func(a *protocol.OffsetFetchResponseGroup, _ error) {
			if got := a.Topics[0].Partitions[0].ErrorCode; got != protocol.ErrUnstableOffsetCommit {
				t.Errorf("got %s, want %s", got, protocol.ErrUnstableOffsetCommit)
			}
		})
	})
}

func TestAnOffsetThatIsDeletedInItsTransactionStaysDeleted(t *testing.T) {
	d := newFakeHost(t)
	d.topics["returns"] = protocol.UUID{2}
	d.commitOffset("", -1, 7)
	d.commitTxnOffset("returns")
	m := protocoltest.OffsetDelete("billing", "returns", 0)
	d.decide(func() { d.groups.DeleteOffsets(m, func(*protocol.OffsetDeleteResponse, error) {}) })
	if got := committedOffsetIn(d.reload()); got != 7 {
		t.Errorf("offset after a replay: got %d, want 7", got)
	}
}

func TestDeleteGroupsRemovesPendingOffsets(t *testing.T) {
	for _, hasCommitted := range []bool{true, false} {
		d := newFakeHost(t)
		d.topics["returns"] = protocol.UUID{2}
		if hasCommitted {
			d.commitOffset("", -1, 7)
		}
		d.commitTxnOffset("returns")
		d.decide(func() {
			d.groups.Delete("billing", func(row *protocol.DeletableGroupResult, _ error) {
				if row.ErrorCode != protocol.ErrNone {
					t.Errorf("DeleteGroups: %s", row.ErrorCode)
				}
			})
		})
		if err := d.groups.EndTransaction(5, true); err != nil {
			t.Fatal(err)
		}
		if at, replayed := committedOffsetIn(d.groups), committedOffsetIn(d.reload()); at != -1 || replayed != -1 {
			t.Errorf("offset after the commit: got %d, and %d after a replay; want none", at, replayed)
		}
	}
}

// KIP-1251: an earlier member epoch is valid for the partitions that have not moved since. Any
// other partition fails the whole request.
func TestCommitWithEarlierMemberEpoch(t *testing.T) {
	w := newHarness(t)
	w.setPartitions("own", 1)
	w.setPartitions("foreign", 1)
	heartbeat := func(member string, epoch int32, topic string) int32 {
		m := protocol.NewConsumerGroupHeartbeatRequest()
		m.GroupId, m.MemberId, m.MemberEpoch, m.SubscribedTopicNames = groupID, member, epoch, []string{topic}
		w.runStep(func() {
			w.decide(w.groups.ConsumerHeartbeatBytes(Client{}, m), func() {
				w.groups.ConsumerHeartbeat(Client{}, m, func(a *protocol.ConsumerGroupHeartbeatResponse, _ error) { epoch = a.MemberEpoch })
			})
		})
		return epoch
	}
	first := heartbeat("a", 0, "own")
	heartbeat("b", 0, "foreign")
	current := heartbeat("a", first, "own")
	if current <= first {
		t.Fatalf("member epoch: got %d, want more than %d", current, first)
	}
	for _, c := range []struct {
		epoch      int32
		topics     []string
		txn, plain protocol.Error
	}{
		{first, []string{"own"}, protocol.ErrNone, protocol.ErrNone},
		{first, []string{"own", "foreign"}, protocol.ErrIllegalGeneration, protocol.ErrStaleMemberEpoch},
		{first - 1, []string{"own"}, protocol.ErrIllegalGeneration, protocol.ErrStaleMemberEpoch},
		{current + 1, []string{"own"}, protocol.ErrIllegalGeneration, protocol.ErrStaleMemberEpoch},
	} {
		txn := &protocol.TxnOffsetCommitRequest{GroupId: groupID, ProducerId: 5, MemberId: "a", GenerationId: c.epoch}
		plain := &protocol.OffsetCommitRequest{GroupId: groupID, MemberId: "a", GenerationIdOrMemberEpoch: c.epoch, RetentionTimeMs: -1}
		for _, name := range c.topics {
			txn.Topics = append(txn.Topics, protocol.TxnOffsetCommitRequestTopic{
				Name: name, Partitions: make([]protocol.TxnOffsetCommitRequestPartition, 1),
			})
			plain.Topics = append(plain.Topics, protocol.OffsetCommitRequestTopic{
				Name: name, TopicId: w.ID(name), Partitions: make([]protocol.OffsetCommitRequestPartition, 1),
			})
		}
		check := func(request string, got, want protocol.Error) {
			if got != want {
				t.Errorf("%s of %v in epoch %d: got %s, want %s", request, c.topics, c.epoch, got, want)
			}
		}
		w.decide(0, func() {
			w.groups.CommitOffsetsInTxn(5, txn, func(a *protocol.TxnOffsetCommitResponse, _ error) {
				check("TxnOffsetCommit", a.Topics[0].Partitions[0].ErrorCode, c.txn)
			})
		})
		w.decide(0, func() {
			w.groups.CommitOffsetsInTxn(6, txn, func(a *protocol.TxnOffsetCommitResponse, _ error) {
				check("TxnOffsetCommit version 6", a.Topics[0].Partitions[0].ErrorCode, c.plain)
			})
		})
		w.decide(0, func() {
			w.groups.CommitOffsets(9, plain, func(a *protocol.OffsetCommitResponse, _ error) {
				check("OffsetCommit", a.Topics[0].Partitions[0].ErrorCode, c.plain)
			})
		})
	}
}
