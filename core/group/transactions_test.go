package group

import (
	"testing"

	"barnabas/core/protocol"
)

// stageOffset has producer 5 commit an offset of the group in its transaction.
func (d *desk) stageOffset(topic string) {
	d.step(func() {
		d.groups.CommitWithin(&protocol.TxnOffsetCommitRequest{
			GroupId: "billing", ProducerId: 5, GenerationId: -1,
			Topics: []protocol.TxnOffsetCommitRequestTopic{{Name: topic, Partitions: []protocol.TxnOffsetCommitRequestPartition{{CommittedOffset: 9}}}},
		}, func(*protocol.TxnOffsetCommitResponse, error) {})
	})
}

func TestTheFirstOffsetOfAGroupIsUnstableInItsTransaction(t *testing.T) {
	d := newDesk(t)
	d.stageOffset("orders")
	m := &protocol.OffsetFetchRequestGroup{GroupId: "billing", Topics: []protocol.OffsetFetchRequestTopics{{Name: "orders", PartitionIndexes: []int32{0}}}}
	d.step(func() {
		d.groups.FetchOffsets(m, true, func(a *protocol.OffsetFetchResponseGroup, _ error) {
			if got := a.Topics[0].Partitions[0].ErrorCode; got != protocol.ErrUnstableOffsetCommit {
				t.Errorf("%s, want %s", got, protocol.ErrUnstableOffsetCommit)
			}
		})
	})
}

func TestAnOffsetThatIsDeletedInItsTransactionStaysDeleted(t *testing.T) {
	d := newDesk(t)
	d.topics["returns"] = protocol.UUID{2}
	d.commitOffset("", -1, 7)
	d.stageOffset("returns")
	m := &protocol.OffsetDeleteRequest{GroupId: "billing", Topics: []protocol.OffsetDeleteRequestTopic{
		{Name: "returns", Partitions: []protocol.OffsetDeleteRequestPartition{{}}},
	}}
	d.step(func() { d.groups.DeleteOffsets(m, func(*protocol.OffsetDeleteResponse, error) {}) })
	if got := committedIn(d.again()); got != 7 {
		t.Errorf("the records end with offset %d, want 7", got)
	}
}
