package controller

import (
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/task"
)

// A leader that its followers cannot reach asks for a handover (rule S30). It leaves the ISR as a
// fenced leader would, and the usual election follows.

// After a handover, a broker regains no leaderships automatically for handoverHoldTime, or for
// handoverHoldRounds calls of RebalanceLeaders. It may well be in sync as a follower, and still be
// unreachable.
const (
	handoverHoldTime   = time.Hour
	handoverHoldRounds = 12
)

// handoverHold keeps a broker's process from regaining its leaderships automatically. Holds are not
// recorded in the metadata.
type handoverHold struct {
	brokerEpoch int64
	rounds      int
	until       task.Instant // 0 until isHeldAfterHandover has seen the hold
}

// isHeldAfterHandover reports whether the broker's hold applies. Its time starts at the first call.
func (c *Controller) isHeldAfterHandover(broker int32, now task.Instant) bool {
	hold, ok := c.handoverHolds.Get(broker)
	if !ok || hold.brokerEpoch != c.brokerEpoch(broker) {
		return false
	}
	if hold.until == 0 {
		hold.until = now.Add(handoverHoldTime)
		c.handoverHolds.Set(broker, hold)
	}
	return now < hold.until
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
		trial.skipsVariant = true
		if _, after := trial.build(); after.Leader == successor {
			c.handoverHolds.Set(p.Leader, handoverHold{brokerEpoch: c.brokerEpoch(p.Leader), rounds: handoverHoldRounds})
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

// IsHeldAfterHandover reports whether the controller remembers a handover by the broker (rule S30).
func (c *Controller) IsHeldAfterHandover(broker int32) bool {
	_, isHeld := c.handoverHolds.Get(broker)
	return isHeld
}
