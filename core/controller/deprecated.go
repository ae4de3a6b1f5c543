package controller

import (
	"barnabas/core/protocol"
)

// This file keeps former exported names compiling.

// Deprecated: Use AwaitAllHeartbeats.
func (c *Controller) AwaitAll() { c.AwaitAllHeartbeats() }

// Deprecated: Use CompleteReassignments.
func (c *Controller) CompleteMoves() (records []protocol.Record) { return c.CompleteReassignments() }

// Deprecated: Use FenceChunk.
func (c *Controller) FencePiece(id int32, limit int) (records []protocol.Record, all bool) {
	return c.FenceChunk(id, limit)
}

// Deprecated: Use MoveLeadersOffFullDisks.
func (c *Controller) GiveWay() (records []protocol.Record) { return c.MoveLeadersOffFullDisks() }

// Deprecated: Use OnHeartbeat.
func (c *Controller) Heard(broker int32) bool { return c.OnHeartbeat(broker) }

// Deprecated: Use IsDiskFull.
func (c *Controller) IsFull(broker int32) bool { return c.IsDiskFull(broker) }

// Deprecated: Use LeaderCount.
func (c *Controller) Leads(id int32) (led int) { return c.LeaderCount(id) }

// Deprecated: Use DescribeDataLoss.
func (c *Controller) Losses(records []protocol.Record) (lines []string) {
	return c.DescribeDataLoss(records)
}

// Deprecated: Use SetDiskFull.
func (c *Controller) SetFull(broker int32, full bool) bool { return c.SetDiskFull(broker, full) }

// Deprecated: Use BrokerLoad.
type Place = BrokerLoad

// Deprecated: Use Assign.
func (p *Placement) New(factor int) []int32 { return p.Assign(factor) }

// Deprecated: Use Rebalance.
func (p *Placement) Spread(now [][]int32, factor int) [][]int32 { return p.Rebalance(now, factor) }

// Deprecated: Use IncarnationID.
func ProcessID(opened uint64, random protocol.UUID) (id protocol.UUID) {
	return IncarnationID(opened, random)
}
