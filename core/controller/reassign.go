package controller

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// A partition moves to other brokers in two changes. The first one adds the new replicas to the old ones, and notes which are new and
// which shall leave. The new ones copy the log from the leader and come to be in sync, as any replica that was away does. The change
// that puts the last of them in sync is the second one: with it the old ones leave. So at any time everybody in sync has all that is
// committed, and a move that takes long, or is given up, loses nothing.
//
// Without those that are added a partition's replicas are what they were before the move. Without those that leave they are what is
// asked for. A replica that one move was adding and the next one does not want is both.

// AlterPartitionReassignments has partitions moved to other replicas, or ends moves that are under way.
func (c *Controller) AlterPartitionReassignments(
	m *protocol.AlterPartitionReassignmentsRequest,
) (records []protocol.Record, response *protocol.AlterPartitionReassignmentsResponse) {
	response = protocol.NewAlterPartitionReassignmentsResponse()
	response.AllowReplicationFactorChange = m.AllowReplicationFactorChange
	named := make(map[*metadata.Partition]bool)
	for _, request := range m.Topics {
		topic := protocol.ReassignableTopicResponse{Name: request.Name}
		for _, wanted := range request.Partitions {
			row := protocol.ReassignablePartitionResponse{PartitionIndex: wanted.PartitionIndex}
			p, t, err := c.planReassignment(request.Name, &wanted, m.AllowReplicationFactorChange)
			if err == nil && named[p] {
				err = apiErrorf(protocol.ErrInvalidRequest, "%s-%d is named twice in this request: the first time counts", request.Name, p.ID)
			}
			if err != nil {
				row.ErrorCode, row.ErrorMessage = err.code, protocol.String(err.Error())
			} else {
				named[p] = true
				change, _ := t.build()
				records = append(records, change...)
			}
			topic.Partitions = append(topic.Partitions, row)
		}
		response.Responses = append(response.Responses, topic)
	}
	return records, response
}

// planReassignment returns a partition, and how it shall be to become what is asked for.
func (c *Controller) planReassignment(topic string, wanted *protocol.ReassignablePartition, factorMayChange bool) (*metadata.Partition, *partitionChange, *apiError) {
	known, ok := c.image.Topics.Get(topic)
	if !ok {
		return nil, nil, apiErrorf(protocol.ErrUnknownTopicOrPartition, "there is no topic %q", topic)
	}
	p := known.Partitions.At(wanted.PartitionIndex)
	if p == nil {
		return nil, nil, apiErrorf(protocol.ErrUnknownTopicOrPartition, "topic %q has no partition %d", topic, wanted.PartitionIndex)
	}
	if wanted.Replicas == nil {
		t, err := c.cancelReassignment(p)
		return p, t, err
	}
	if err := c.checkReassignment(p, wanted.Replicas, factorMayChange); err != nil {
		return nil, nil, err
	}
	t := c.newPartitionChange(p)
	t.removing = metadata.Except(p.Replicas, wanted.Replicas)
	t.replicas = slices.Concat(wanted.Replicas, t.removing)
	t.adding = metadata.Except(t.replicas, p.Before())
	if mutant.On(mutant.CopyTakenForOld) {
		t.adding = metadata.Except(t.replicas, p.Replicas)
	}
	return p, t, nil
}

// checkReassignment says why a partition can't be moved to these replicas. Brokers that are away may be among them: the move ends when they
// have come back.
func (c *Controller) checkReassignment(p *metadata.Partition, replicas []int32, factorMayChange bool) *apiError {
	if len(replicas) == 0 {
		return apiErrorf(protocol.ErrInvalidReplicaAssignment, "%s-%d needs at least one replica", p.Topic, p.ID)
	}
	for k, id := range replicas {
		if _, ok := c.image.Brokers.Get(id); !ok {
			return apiErrorf(protocol.ErrInvalidReplicaAssignment, "%s-%d: there is no broker %d", p.Topic, p.ID, id)
		}
		if slices.Contains(replicas[:k], id) {
			return apiErrorf(protocol.ErrInvalidReplicaAssignment, "%s-%d: broker %d is named twice", p.Topic, p.ID, id)
		}
	}
	if factor := len(p.Target()); !factorMayChange && len(replicas) != factor {
		return apiErrorf(protocol.ErrInvalidReplicationFactor, "%s-%d has %d replicas, and would have %d", p.Topic, p.ID, factor, len(replicas))
	}
	return nil
}

// cancelReassignment gives a partition the replicas that it had before its move. They are in the order in which the move left them.
func (c *Controller) cancelReassignment(p *metadata.Partition) (*partitionChange, *apiError) {
	if !p.IsMoving() {
		return nil, apiErrorf(protocol.ErrNoReassignmentInProgress, "%s-%d is not being moved", p.Topic, p.ID)
	}
	before := p.Before()
	if len(p.ISR) > 0 && len(metadata.Except(p.ISR, p.Adding)) == 0 {
		return nil, apiErrorf(protocol.ErrInvalidReplicaAssignment,
			"%s-%d can't go back at once: only %d is in sync, which came with the move; move it to %d instead, which waits until they are", p.Topic, p.ID, p.ISR, before)
	}
	t := c.newPartitionChange(p)
	t.replicas, t.removing = slices.Concat(before, p.Adding), p.Adding
	return t, nil
}

// maybeCompleteReassignment ends the move of a partition when the replicas that it adds are in sync. Others that stay may be away meanwhile, or nobody
// could be moved from a broker that is gone. There are three exceptions, in which the old ones are still needed:
//
//   - The partition gets fewer replicas than it had. Then those that stay are in sync before others leave, as in Kafka.
//   - Fewer would stay in sync than there are now, and fewer than min.insync.replicas. Records were acknowledged because so many
//     brokers have them. Kafka would end the move.
//   - One that stays in sync may have died, with its disk, before the controller missed it (AwaitAllHeartbeats). Kafka would end the move here, too.
func (t *partitionChange) maybeCompleteReassignment() {
	if len(t.adding)+len(t.removing) == 0 {
		return
	}
	if mutant.On(mutant.MovedUncopied) {
		t.isr = t.replicas
	}
	stay, isr := metadata.Except(t.replicas, t.removing), metadata.Except(t.isr, t.removing)
	if len(isr) == 0 || !containsAll(isr, metadata.Except(t.adding, t.removing)) || len(t.adding) < len(t.removing) && !containsAll(isr, stay) {
		return
	}
	if len(isr) < len(t.isr) && len(isr) < min(t.controller.minISR(t.current.Topic), len(stay)) {
		return
	}
	if len(isr) < len(t.isr) && slices.ContainsFunc(isr, t.controller.awaitedBrokers.At) {
		return
	}
	if slices.ContainsFunc(isr, t.isUnverified) { // the replicas that leave may have the only complete logs
		return
	}
	t.replicas, t.isr, t.adding, t.removing = stay, isr, nil, nil
}

// AwaitAllHeartbeats has moves wait for a sign of life of the brokers that keep the partition, before others delete what they have of it. A broker counts
// as in sync for a while after it died. The caller calls this when moves are asked for, and when it begins to decide.
func (c *Controller) AwaitAllHeartbeats() {
	for id := range c.image.Brokers.All {
		c.awaitedBrokers.Set(id, true)
	}
}

// OnHeartbeat is told of a heartbeat. It says whether moves may have waited for that.
func (c *Controller) OnHeartbeat(broker int32) bool {
	waited := c.awaitedBrokers.At(broker)
	c.awaitedBrokers.Delete(broker)
	return waited
}

// CompleteReassignments ends moves that nothing holds up any more, though no replica has come to be in sync since: a broker may have been heard of, or
// a topic's min.insync.replicas be lower now.
func (c *Controller) CompleteReassignments() (records []protocol.Record) {
	for _, topic := range c.image.Topics.All {
		for _, p := range topic.Partitions.All {
			if p.IsMoving() {
				change, _ := c.newPartitionChange(p).build()
				records = append(records, change...)
			}
		}
	}
	return records
}
