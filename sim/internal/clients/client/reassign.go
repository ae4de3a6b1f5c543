package client

import (
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
)

// streamReassign is the random stream for reassignments, leadership transfers and voter changes.
const streamReassign env.Stream = env.StreamSimulator + 330

// TransferLeadership starts a task that makes the last of replicas the preferred leader and then
// triggers a preferred election. Failed requests are not retried.
func (c *Client) TransferLeadership(p ledger.Partition, replicas []int32) {
	last := len(replicas) - 1
	order := append([]int32{replicas[last]}, replicas[:last]...)
	c.Go("move a leader", func(t *task.Task) {
		if !c.MayReassign(p, order) || !c.sendAdminRequest(t, reassignmentRequest(p, order), 0) {
			return
		}
		if c.sendAdminRequest(t, protocoltest.ElectLeader(protocoltest.Preferred, p.Topic, p.Index, time.Second), 1) {
			c.Hooks().Probe("leader-moved-without-need")
		}
	})
}

// ElectUnclean starts a task that requests one unclean election.
func (c *Client) ElectUnclean(p ledger.Partition) {
	elect := protocoltest.ElectLeader(protocoltest.Unclean, p.Topic, p.Index, time.Second)
	c.Go("elect unclean", func(t *task.Task) { c.sendAdminRequest(t, elect, 1) })
}

// UnregisterBroker starts a task that sends one UnregisterBroker request.
func (c *Client) UnregisterBroker(id int32) {
	c.Go("unregister a broker", func(t *task.Task) { c.sendAdminRequest(t, &protocol.UnregisterBrokerRequest{BrokerId: id}, 0) })
}

// AlterConfigs starts a task that sends the request once.
func (c *Client) AlterConfigs(m *protocol.IncrementalAlterConfigsRequest) {
	c.Go("alter configs", func(t *task.Task) { c.sendAdminRequest(t, m, 1) })
}

// maxReassignAttempts is the number of attempts to start a reassignment.
const maxReassignAttempts = 10

// Reassign starts a task that reassigns the partition to replicas.
func (c *Client) Reassign(p ledger.Partition, replicas []int32) {
	c.Go("move a partition", func(t *task.Task) {
		for range maxReassignAttempts {
			if !c.MayReassign(p, replicas) || c.sendAdminRequest(t, reassignmentRequest(p, replicas), 0) {
				return
			}
			c.BackOff(t)
		}
	})
}

// MayReassign reports whether the fault budget allows a request to reassign the partition now.
func (c *Client) MayReassign(p ledger.Partition, replicas []int32) bool {
	vetoes := c.Hooks().VetoesReassignment
	return vetoes == nil || !vetoes(p, replicas)
}

func reassignmentRequest(p ledger.Partition, replicas []int32) *protocol.AlterPartitionReassignmentsRequest {
	return protocoltest.Reassign(p.Topic, p.Index, slices.Clone(replicas), time.Second)
}

// sendAdminRequest sends a request to a random broker, which forwards it to the controller, and
// reports whether it succeeded.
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
