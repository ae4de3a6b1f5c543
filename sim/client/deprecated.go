package client

import (
	"barnabas/core/task"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// This file keeps former exported names compiling.

// Deprecated: Use TransferLeadership.
func (c *Client) Lead(p ledger.Partition, replicas []int32) { c.TransferLeadership(p, replicas) }

// Deprecated: Use Reassign.
func (c *Client) Move(p ledger.Partition, replicas []int32) { c.Reassign(p, replicas) }

// Deprecated: Use ReadFinalState.
func (c *Client) ReadLeft(s *TxnState, done func()) { c.ReadFinalState(s, done) }

// Deprecated: Use StartShareAdmin.
func (c *Client) StartForeman(q *ShareGroupModel, stopAt task.Instant) *ShareAdmin {
	return c.StartShareAdmin(q, stopAt)
}

// Deprecated: Use StartGroupAdmin.
func (c *Client) StartOperator(plan GroupAdminPlan) { c.StartGroupAdmin(plan) }

// Deprecated: Use StartTxnProducer.
func (c *Client) StartTransactor(s *TxnState, p TxnProducerPlan, segmentBytes string) *TxnProducer {
	return c.StartTxnProducer(s, p, segmentBytes)
}

// Deprecated: Use StartShareConsumer.
func (c *Client) StartWorker(q *ShareGroupModel, p plan.Worker, stopAt task.Instant) *ShareConsumer {
	return c.StartShareConsumer(q, p, stopAt)
}

// Deprecated: Use FirstOffset.
func (c *Consumer) From() int64 { return c.FirstOffset() }

// Deprecated: Use FinalChecksDone.
func (c *Consumer) LookedUp() bool { return c.FinalChecksDone() }

// Deprecated: Use Stopped.
func (c *Consumer) Over() bool { return c.Stopped() }

// Deprecated: Use ShareAdmin.
type Foreman = ShareAdmin

// Deprecated: Use OwnedPartitions.
func (m *Member) Owns() (all []ledger.Partition) { return m.OwnedPartitions() }

// Deprecated: Use RecordsRead.
func (m *Member) Read() int64 { return m.RecordsRead() }

// Deprecated: Use SubscribedPartitions.
func (m *Member) Reads() (all []ledger.Partition) { return m.SubscribedPartitions() }

// Deprecated: Use NewShareGroupModel.
func NewQueue(p ShareGroupPlan) *ShareGroupModel { return NewShareGroupModel(p) }

// Deprecated: Use NewTxnState.
func NewTransacting(partitions int32) *TxnState { return NewTxnState(partitions) }

// Deprecated: Use GroupAdminPlan.
type OperatorPlan = GroupAdminPlan

// Deprecated: Use ShareGroupModel.
type Queue = ShareGroupModel

// Deprecated: Use ShareGroupPlan.
type QueuePlan = ShareGroupPlan

// Deprecated: Use ShareTopic.
const QueueTopic = ShareTopic

// Deprecated: Use TopicConfigs.
type Settings = TopicConfigs

// Deprecated: Use StaleEndpoint.
func (s *StreamsThread) Misled(other *StreamsThread) string { return s.StaleEndpoint(other) }

// Deprecated: Use StreamsThread.
type Thread = StreamsThread

// Deprecated: Use TxnState.
type Transacting = TxnState

// Deprecated: Use TxnProducer.
type Transactor = TxnProducer

// Deprecated: Use TxnProducerPlan.
type TransactorPlan = TxnProducerPlan

// Deprecated: Use AllPartitions.
func (s *TxnState) Parts() (all []ledger.Partition) { return s.AllPartitions() }

// Deprecated: Use WatchedGroup.
type Watched = WatchedGroup

// Deprecated: Use ShareConsumer.
type Worker = ShareConsumer
