package controller

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// A reassignment takes two changes. The first adds the new replicas to the old ones, and records
// which are being added and removed. The new replicas then catch up with the leader and join the
// ISR, like any lagging replica. The change that adds the last of them to the ISR also removes the
// old ones. Every ISR member thus has all committed records at all times, and a slow or canceled
// reassignment loses nothing.
//
// The replicas without the adding ones are the original assignment, and the replicas without the
// removing ones are the target. A replica that one reassignment was adding and the next one omits
// is in both lists.

// AlterPartitionReassignments starts or cancels reassignments.
func (c *Controller) AlterPartitionReassignments(
	m *protocol.AlterPartitionReassignmentsRequest,
) (records []protocol.Record, response *protocol.AlterPartitionReassignmentsResponse) {
	response = protocol.NewAlterPartitionReassignmentsResponse()
	response.AllowReplicationFactorChange = m.AllowReplicationFactorChange
	named := make(map[*metadata.Partition]bool)
	for _, request := range m.Topics {
		topic := protocol.ReassignableTopicResponse{Name: request.Name}
		first, factor := len(records), 0 // the lowest that the request changes a partition to
		for _, wanted := range request.Partitions {
			row := protocol.ReassignablePartitionResponse{PartitionIndex: wanted.PartitionIndex}
			p, t, err := c.planReassignment(request.Name, &wanted, m.AllowReplicationFactorChange)
			if err == nil && named[p] {
				err = apiErrorf(protocol.ErrInvalidRequest, "%s-%d appears twice in the request; only the first entry applies", request.Name, p.ID)
			}
			if err != nil {
				row.ErrorCode, row.ErrorMessage = err.code, protocol.String(err.Error())
			} else {
				named[p] = true
				change, _ := t.build()
				records = append(records, change...)
				if n := len(wanted.Replicas); n > 0 && n != len(p.Target()) && (factor == 0 || n < factor) {
					factor = n
				}
			}
			topic.Partitions = append(topic.Partitions, row)
		}
		if factor > 0 { // the goal comes first, so that no prefix of the records lets the topic grow again
			records = slices.Insert(records, first, c.reassignmentGoalRecords(c.image.Topics.At(request.Name), factor)...)
		}
		response.Responses = append(response.Responses, topic)
	}
	return records, response
}

// planReassignment returns a partition and the change that starts or cancels its reassignment.
func (c *Controller) planReassignment(topic string, wanted *protocol.ReassignablePartition, factorMayChange bool) (*metadata.Partition, *partitionChange, *apiError) {
	known, ok := c.image.Topics.Get(topic)
	if !ok {
		return nil, nil, apiErrorf(protocol.ErrUnknownTopicOrPartition, "topic %q does not exist", topic)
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

// checkReassignment validates the target replicas of a reassignment. They may include fenced
// brokers; the reassignment then completes when those return.
func (c *Controller) checkReassignment(p *metadata.Partition, replicas []int32, factorMayChange bool) *apiError {
	if len(replicas) == 0 {
		return apiErrorf(protocol.ErrInvalidReplicaAssignment, "%s-%d needs at least one replica", p.Topic, p.ID)
	}
	for k, id := range replicas {
		if _, ok := c.image.Brokers.Get(id); !ok {
			return apiErrorf(protocol.ErrInvalidReplicaAssignment, "%s-%d: broker %d is not registered", p.Topic, p.ID, id)
		}
		if slices.Contains(replicas[:k], id) {
			return apiErrorf(protocol.ErrInvalidReplicaAssignment, "%s-%d: broker %d is listed twice", p.Topic, p.ID, id)
		}
	}
	if factor := len(p.Target()); !factorMayChange && len(replicas) != factor {
		return apiErrorf(protocol.ErrInvalidReplicationFactor, "%s-%d: the replication factor would change from %d to %d, which the request does not allow", p.Topic, p.ID, factor, len(replicas))
	}
	return c.checkNotCordoned(int(p.ID), metadata.Except(replicas, p.Replicas))
}

// cancelReassignment restores a partition's original replicas, in the order that the reassignment
// left them in.
func (c *Controller) cancelReassignment(p *metadata.Partition) (*partitionChange, *apiError) {
	if !p.IsMoving() {
		return nil, apiErrorf(protocol.ErrNoReassignmentInProgress, "%s-%d is not being reassigned", p.Topic, p.ID)
	}
	before := p.Before()
	if len(p.ISR) > 0 && len(metadata.Except(p.ISR, p.Adding)) == 0 {
		return nil, apiErrorf(protocol.ErrInvalidReplicaAssignment,
			"cannot cancel the reassignment of %s-%d: the ISR %d has only new replicas; reassign it to %d instead, which waits until those are in sync", p.Topic, p.ID, p.ISR, before)
	}
	t := c.newPartitionChange(p)
	t.replicas, t.removing = slices.Concat(before, p.Adding), p.Adding
	return t, nil
}

// maybeCompleteReassignment completes a reassignment once the adding replicas are in the ISR. Other
// target replicas may be offline, or else replicas could not be moved off a dead broker. In three
// cases the old replicas are still needed:
//
//   - The replication factor decreases. As in Kafka, the remaining replicas must be in sync before
//     the others leave.
//   - The ISR would shrink, to below min.insync.replicas. Records were acknowledged on the basis of
//     that many copies. Kafka would complete the reassignment.
//   - A complete replica would be removed, while a remaining ISR member may have died and lost its
//     disk without the controller having noticed yet (see AwaitAllHeartbeats). Kafka would complete
//     the reassignment here too.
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
	if len(isr) < len(t.isr) && len(isr) < t.controller.minISR(t.current.Topic, len(stay)) {
		return
	}
	if slices.ContainsFunc(t.removing, t.hasCompleteLog) && slices.ContainsFunc(isr, t.controller.awaitedBrokers.At) {
		return
	}
	if slices.ContainsFunc(isr, t.isUnverified) { // the removing replicas may have the only complete logs
		return
	}
	if len(t.removing) > 0 && t.controller.allAwaitRepair(t.current, isr) {
		return
	}
	t.replicas, t.isr, t.adding, t.removing = stay, isr, nil, nil
}

// hasCompleteLog reports whether the replica is in the ISR or ELR, before or after this change.
func (t *partitionChange) hasCompleteLog(id int32) bool {
	return slices.Contains(t.isr, id) || t.current.IsInISR(id) || slices.Contains(t.elr, id)
}

// AwaitAllHeartbeats makes reassignments wait for a heartbeat from the brokers that keep the
// partition before other brokers delete their replicas, because a dead broker stays in the ISR for
// a while. It must be called when reassignments are requested, and when the controller becomes
// active.
func (c *Controller) AwaitAllHeartbeats() {
	if mutant.On(mutant.ReassignedWithoutHeartbeats) {
		return
	}
	for id := range c.image.Brokers.All {
		c.awaitedBrokers.Set(id, true)
	}
}

// OnHeartbeat records a broker's heartbeat, and reports whether reassignments may have been waiting
// for it.
func (c *Controller) OnHeartbeat(broker int32) bool {
	waited := c.awaitedBrokers.At(broker)
	c.awaitedBrokers.Delete(broker)
	return waited
}

// CompleteReassignments completes the reassignments that became unblocked without an ISR change,
// because a heartbeat arrived or min.insync.replicas was lowered.
func (c *Controller) CompleteReassignments() (records []protocol.Record) {
	for _, p := range c.reassigningPartitions() {
		change, _ := c.newPartitionChange(p).build()
		records = append(records, change...)
	}
	return records
}
