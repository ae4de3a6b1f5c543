package client

import (
	"slices"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/ledger"
)

// streamReassign is of the draws about partitions that an administrator moves, or has led by others.
const streamReassign env.Stream = env.StreamSimulator + 330

// TransferLeadership has an administrator let another replica lead the partition: the last of the replicas becomes the preferred leader, and is elected.
// What stays without an answer is not tried again.
func (c *Client) TransferLeadership(p ledger.Partition, replicas []int32) {
	last := len(replicas) - 1
	order := append([]int32{replicas[last]}, replicas[:last]...)
	c.Go("move a leader", func(t *task.Task) {
		if !c.sendAdminRequest(t, reassignmentRequest(p, order), 0) {
			return
		}
		elect := protocol.NewElectLeadersRequest()
		elect.TimeoutMs = 1000
		elect.TopicPartitions = []protocol.ElectLeadersTopicPartitions{{Topic: p.Topic, Partitions: []int32{p.Index}}}
		if c.sendAdminRequest(t, elect, 1) {
			c.Hooks().Probe("leader-moved-without-need")
		}
	})
}

// maxReassignAttempts is how many brokers are asked for a move, one after the other.
const maxReassignAttempts = 10

// Reassign has an administrator move the partition to these brokers.
func (c *Client) Reassign(p ledger.Partition, replicas []int32) {
	c.Go("move a partition", func(t *task.Task) {
		for range maxReassignAttempts {
			if c.sendAdminRequest(t, reassignmentRequest(p, replicas), 0) {
				return
			}
			c.BackOff(t)
		}
	})
}

func reassignmentRequest(p ledger.Partition, replicas []int32) *protocol.AlterPartitionReassignmentsRequest {
	move := protocol.NewAlterPartitionReassignmentsRequest()
	move.TimeoutMs = 1000
	move.Topics = []protocol.ReassignableTopic{{Name: p.Topic, Partitions: []protocol.ReassignablePartition{{PartitionIndex: p.Index, Replicas: slices.Clone(replicas)}}}}
	return move
}

// sendAdminRequest sends a request to any broker, which asks the controller, and says whether it was done.
func (c *Client) sendAdminRequest(t *task.Task, request protocol.Message, version int16) bool {
	address := c.Brokers()[c.randomByTime(uint64(len(c.Brokers())), streamReassign)]
	reply, err := c.SharedConn(address, true).Send(request, version, RequestTimeout).Wait(t)
	c.Hooks().CountOperation()
	if err != nil {
		return false
	}
	defer reply.Release()
	switch response := reply.Message.(type) {
	case *protocol.AlterPartitionReassignmentsResponse:
		return response.ErrorCode == protocol.ErrNone && response.Responses[0].Partitions[0].ErrorCode == protocol.ErrNone
	case *protocol.ElectLeadersResponse:
		return response.ErrorCode == protocol.ErrNone
	}
	return false
}
