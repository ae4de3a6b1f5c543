package client

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/plan"
)

// DeletionPlan configures an administrator that periodically deletes the oldest records of a
// partition.
type DeletionPlan struct {
	plan.Deletion
	Partition ledger.Partition
	StopAt    task.Instant
}

func (c *Client) startDeletion(plan DeletionPlan) {
	c.Hooks().Witness.MarkExpiring(plan.Partition)
	c.Go("delete records", func(t *task.Task) {
		for _, turn := range plan.Requests {
			t.Sleep(task.Instant(0).Add(turn.At))
			if c.Now() >= plan.StopAt {
				return
			}
			c.deleteRecords(t, plan, turn.ID)
		}
	})
}

// deleteRecords sends one DeleteRecords request for some acknowledged records. It does not retry,
// because the deletion need not succeed.
func (c *Client) deleteRecords(t *task.Task, plan DeletionPlan, turn uint64) {
	ledger := c.Hooks().Ledger
	from, end := ledger.Start(plan.Partition), ledger.AckedEnd(plan.Partition)
	if end <= from {
		return
	}
	before := c.RandomOffset(plan.Partition, from+1, end+1, streamDelete, turn)
	all := c.Random(6, streamDelete, turn, 9) == 0 // delete up to the high watermark
	if all {
		before = -1
	}
	address, _ := c.Leader(t, plan.Partition)
	if before > ledger.AckedEnd(plan.Partition) {
		return // a blackout may have lost those records meanwhile
	}
	request := protocoltest.DeleteRecords(plan.Partition.Topic, plan.Partition.Index, before, time.Second)
	ended := func(int64) {}
	if all {
		ended = ledger.RequestDeleteAllRecords(plan.Partition)
	} else {
		ledger.RequestDeleteRecords(plan.Partition, before)
	}
	was, sentAt := c.Leadership(plan.Partition, address), c.Now()
	reply, err := c.SharedConn(address, true).Send(request, 2, RequestTimeout).Wait(t)
	c.Hooks().CountOperation()
	if err != nil {
		c.ForgetLeader(plan.Partition, address)
		return
	}
	defer reply.Release()
	response := reply.Message.(*protocol.DeleteRecordsResponse).Topics[0].Partitions[0]
	c.Hooks().CountResponse("delete-records", response.ErrorCode)
	c.checkNotLeader("delete records", plan.Partition, response.ErrorCode, was, sentAt)
	switch response.ErrorCode {
	case protocol.ErrNone:
		if response.LowWatermark < before {
			c.Hooks().reportf("UnexpectedError", "%s: deleted records below offset %d, but the low watermark is %d",
				plan.Partition, violation.Offset(before), response.LowWatermark)
		}
		if all {
			before = response.LowWatermark
			ended(before)
		}
		// otherwise, as in Kafka, the next leader may still have the records
		if c.Hooks().IsLeader(plan.Partition, address) {
			ledger.ConfirmDeleteRecords(plan.Partition, before)
			c.Hooks().RecordsDeleted(plan.Partition, before)
		}
		c.Hooks().CountChange("DeleteRecords")
	// the deletion may have started before the leader changed
	case protocol.ErrNotLeaderOrFollower, protocol.ErrUnknownTopicOrPartition:
		c.ForgetLeader(plan.Partition, address)
	case protocol.ErrOffsetOutOfRange:
		ended(-1)
		if c.IsStandalone() && !c.Hooks().Corrupted() {
			c.Hooks().reportf("UnexpectedError", "delete records of %s below %d: %v, although all offsets below %d were acknowledged",
				plan.Partition, before, response.ErrorCode, end)
		}
	case protocol.ErrRequestTimedOut, protocol.ErrKafkaStorageError:
		// A timeout, a full disk, or a new leader that does not know the high watermark yet.
	default:
		c.Hooks().reportf("UnexpectedError", "delete records of %s below %d: %v",
			plan.Partition, before, response.ErrorCode)
	}
}
