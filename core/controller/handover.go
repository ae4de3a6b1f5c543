package controller

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// A leader that its followers cannot reach asks for a handover (rule S30). It leaves the ISR as a
// fenced leader would, and the usual election follows.

// handoverHoldRounds is how many automatic preferred elections skip a broker after a handover: an
// hour by default. The broker may well be in sync as a follower, and still be unreachable.
const handoverHoldRounds = 12

// handoverHold keeps a broker's process from regaining its leaderships automatically. Holds are not
// recorded in the metadata.
type handoverHold struct {
	brokerEpoch int64
	rounds      int
}

// isHandoverRequest reports whether a row of AlterPartition asks for a handover.
func isHandoverRequest(request *protocol.AlterPartitionRequestPartitionData) bool {
	return request.LeaderRecoveryState == metadata.HandoverRequested && len(request.NewIsr)+len(request.NewIsrWithEpochs) == 0
}

// planHandover returns the change that elects the first eligible replica after the leader, so that
// repeated handovers try each replica. Without one, the leader stays.
func (c *Controller) planHandover(p *metadata.Partition) (*partitionChange, protocol.Error) {
	at := slices.Index(p.Replicas, p.Leader)
	for _, successor := range slices.Concat(p.Replicas[at+1:], p.Replicas[:max(at, 0)]) {
		if !c.isActive(successor) || c.isImpaired(successor) || c.healthOf(p, successor) > c.healthOf(p, p.Leader) {
			continue
		}
		t := c.newPartitionChange(p)
		t.isr = metadata.Except(p.ISR, []int32{p.Leader})
		t.isActive = func(id int32) bool { return id == successor }
		trial := *t // building replaces slices, and never modifies them
		if _, after := trial.build(); after.Leader == successor {
			c.handoverHolds.Set(p.Leader, handoverHold{c.brokerEpoch(p.Leader), handoverHoldRounds})
			return t, protocol.ErrNone
		}
	}
	return nil, protocol.ErrEligibleLeadersNotAvailable
}

// CountHandovers returns how many partitions of an AlterPartition request were handed over.
func CountHandovers(m *protocol.AlterPartitionRequest, response *protocol.AlterPartitionResponse) (n int) {
	for i, topic := range response.Topics {
		for k, row := range topic.Partitions {
			if row.ErrorCode == protocol.ErrNewLeaderElected && isHandoverRequest(&m.Topics[i].Partitions[k]) {
				n++
			}
		}
	}
	return n
}

// RebalanceLeaders runs one round of automatic preferred elections.
func (c *Controller) RebalanceLeaders() []protocol.Record {
	m := protocol.NewElectLeadersRequest()
	m.TopicPartitions = nil // all partitions
	records, _ := c.ElectLeaders(m)
	for _, id := range slices.Clone(c.handoverHolds.Keys()) {
		hold := c.handoverHolds.At(id)
		if hold.rounds == 0 || hold.brokerEpoch != c.brokerEpoch(id) {
			c.handoverHolds.Delete(id)
			continue
		}
		hold.rounds--
		c.handoverHolds.Set(id, hold)
		records = slices.DeleteFunc(records, func(r protocol.Record) bool {
			return r.Message.(*protocol.PartitionChangeRecord).Leader == id
		})
	}
	return records
}
