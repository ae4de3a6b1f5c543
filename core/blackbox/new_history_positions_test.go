package blackbox

import (
	"fmt"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/internal/history"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
)

// newClusterWithCoordinators returns three brokers whose internal topics have one partition.
func newClusterWithCoordinators(t *testing.T) *cluster {
	c := newCluster(t, 1, 3, config.Pair{Name: "offsets.topic.num.partitions", Value: "1"},
		config.Pair{Name: "transaction.state.log.num.partitions", Value: "1"})
	c.awaitAllReady()
	for _, kind := range []int8{0, 1} {
		c.request(c.nodes[0], &protocol.FindCoordinatorRequest{KeyType: kind, CoordinatorKeys: []string{"g"}})
	}
	c.advance(5 * time.Second)
	return c
}

// commitPosition commits for the group "g", without being a member.
func (c *cluster) commitPosition(topic string, offset int64, epoch int32) protocol.Error {
	m := protocoltest.OffsetCommit("g", topic, protocol.OffsetCommitRequestPartition{CommittedOffset: offset, CommittedLeaderEpoch: epoch})
	m.GenerationIdOrMemberEpoch = -1
	return scenario.Code(c.requestVersion(c.leader("__consumer_offsets"), 9092, m, 9))
}

func (c *cluster) commitPositionInTxn(topic string, offset int64, epoch int32) protocol.Error {
	given := c.request(c.leader("__transaction_state"), protocoltest.InitProducerID(fmt.Sprint(topic, offset, epoch), time.Minute))
	producer := given.(*protocol.InitProducerIdResponse)
	return scenario.Code(c.requestVersion(c.leader("__consumer_offsets"), 9092, &protocol.TxnOffsetCommitRequest{
		TransactionalId: fmt.Sprint(topic, offset, epoch), ProducerId: producer.ProducerId, ProducerEpoch: producer.ProducerEpoch,
		GroupId: "g", GenerationId: -1,
		Topics: []protocol.TxnOffsetCommitRequestTopic{{Name: topic, Partitions: []protocol.TxnOffsetCommitRequestPartition{
			{CommittedOffset: offset, CommittedLeaderEpoch: epoch},
		}}},
	}, 5))
}

// Each log has three records of the old history and five of the new one. One of the topics is led
// by the group's coordinator.
func TestNoPositionOfALostHistoryIsCommitted(t *testing.T) {
	c := newClusterWithCoordinators(t)
	topics := []string{"t1", "t2", "t3"}
	for i, topic := range topics {
		c.createAssigned(topic, int32(i+1))
		c.produceAll(topic, 0, 3)
	}
	if code := c.commitPosition("t1", 999, 77); code != protocol.ErrNone {
		t.Fatalf("without a recovery, any position must be accepted: got %v", code)
	}
	c.recoverAll()
	c.advance(5 * time.Second)
	for _, topic := range topics {
		c.produceAll(topic, 3, 8)
	}
	const old, none = 0, -1
	expect := func(isConfirmed bool) {
		for _, topic := range topics {
			current := c.leader(topic).partition(topic).LeaderEpoch
			for _, test := range []struct {
				offset                            int64
				epoch                             int32
				isAccepted, isAcceptedIfConfirmed bool
			}{
				{2, old, true, true},
				{3, old, true, true},
				{3, old + 1, true, true}, // an epoch without records
				{8, current, true, true},
				{2, none, true, true},
				{3, none, true, true},
				{4, none, false, true},
				{8, none, false, true},
				{4, old, false, true},
				{2, current - 1000, false, true}, // of another recovery
				{4, current + 1000, false, true},
				{9, old, false, false},
				{9, none, false, false},
			} {
				want, wantInTxn := protocol.ErrOffsetOutOfRange, protocol.ErrUnknownMemberId
				if test.isAccepted || isConfirmed && test.isAcceptedIfConfirmed {
					want, wantInTxn = protocol.ErrNone, protocol.ErrNone
				}
				if test.epoch == none && test.offset <= 8 { // the producer is of the new history
					wantInTxn = protocol.ErrNone
				}
				if got := c.commitPosition(topic, test.offset, test.epoch); got != want {
					t.Errorf("%s, confirmed %t, %+v: got %v, want %v", topic, isConfirmed, test, got, want)
				}
				if isConfirmed {
					continue
				}
				if got := c.commitPositionInTxn(topic, test.offset, test.epoch); got != wantInTxn {
					t.Errorf("%s, in a transaction, %+v: got %v, want %v", topic, test, got, wantInTxn)
				}
			}
		}
	}
	expect(false)
	c.release(history.CleanupHold)
	c.advance(time.Second)
	expect(true)
}

func TestCommitWaitsForTheLeaderOnlyUntilARecoveryIsConfirmed(t *testing.T) {
	c := newClusterWithCoordinators(t)
	c.createAssigned("t", 3)
	c.produceAll("t", 0, 3)
	c.recoverAll()
	c.advance(5 * time.Second)
	c.stop(c.nodes[2])
	c.nodes[2].crash(false)
	c.advance(5 * time.Second)
	if got := c.commitPosition("t", 2, 0); got != protocol.ErrCoordinatorLoadInProgress {
		t.Errorf("unconfirmed: got %v, want COORDINATOR_LOAD_IN_PROGRESS", got)
	}
	c.release(history.CleanupHold)
	c.advance(time.Second)
	if got := c.commitPosition("t", 2, 0); got != protocol.ErrNone {
		t.Errorf("confirmed: got %v, want no error", got)
	}
}

// The coordinator cannot remove the member while its partition is below min.insync.replicas.
func TestOldMemberIsNotServedBeforeItsRemoval(t *testing.T) {
	c := newClusterWithCoordinators(t)
	c.createAssigned("t", 1)
	c.alterConfig(topicResource, "__consumer_offsets", "min.insync.replicas", "3")
	join := protocoltest.JoinConsumerGroup("g", "member", time.Minute, "t")
	joined := c.request(c.leader("__consumer_offsets"), join).(*protocol.ConsumerGroupHeartbeatResponse)
	if joined.ErrorCode != protocol.ErrNone {
		t.Fatal(joined.ErrorCode)
	}
	heartbeat := func() protocol.Error {
		return scenario.Code(c.request(c.leader("__consumer_offsets"), protocoltest.ConsumerGroupHeartbeat("g", "member", joined.MemberEpoch)))
	}
	for _, n := range c.nodes {
		n.crash(false)
	}
	c.nodes[2].machine = c.Add(disk)
	c.nodes[0].recoverQuorum()
	for _, n := range c.nodes {
		n.start()
	}
	c.wait("two brokers are ready", func() bool { return c.nodes[0].ready && c.nodes[1].ready })
	for range 2000 {
		switch heartbeat() {
		case protocol.ErrNone:
			t.Fatal("a member of the old history has been served")
		case protocol.ErrUnknownMemberId:
			return
		}
		c.advance(5 * time.Millisecond)
	}
	t.Error("the member has not been removed")
}
