package txn

import (
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/task"
)

// maxTrackedConnections bounds the memory of a transaction, and the rejections of its EndTxn.
const maxTrackedConnections = 16

// currentConnections are those that cannot hold an EndTxn of an earlier transaction (rule S35).
type currentConnections struct {
	since task.Instant // when the coordinator began tracking; later connections are current
	ids   []uint64     // the connections that have had a request of the transaction since then
}

// add reports whether it added the connection, which it does once and only within the limit.
func (c *currentConnections) add(id uint64) bool {
	if len(c.ids) == maxTrackedConnections || slices.Contains(c.ids, id) {
		return false
	}
	c.ids = append(c.ids, id)
	return true
}

// ongoingOf returns the producer's open transaction, or nil.
func (s *Transactions) ongoingOf(id string, producer int64, epoch int16) *transaction {
	if t, err := s.validateProducer(id, producer, epoch); err == nil && t.state == ongoing {
		return t
	}
	return nil
}

// TrackConnection records the connection on which the producer itself has requested AddPartitions.
// Call it after AddPartitions, in the same decision.
func (s *Transactions) TrackConnection(id string, producer int64, epoch int16, connection uint64) {
	t := s.ongoingOf(id, producer, epoch)
	if t == nil {
		return
	}
	if t.connections == nil {
		t.connections = &currentConnections{since: s.host.Now()}
	}
	t.connections.add(connection)
}

// RequireRetry reports whether an EndTxn must be rejected because it may belong to an earlier
// transaction of the same producer epoch. If so, it records the connection, so that a retry passes.
// handshake is when the client opened the connection with ApiVersions.
func (s *Transactions) RequireRetry(m *protocol.EndTxnRequest, connection uint64, handshake task.Instant) bool {
	if mutant.On(mutant.LateEndAccepted) {
		return false
	}
	t := s.ongoingOf(m.TransactionalId, m.ProducerId, m.ProducerEpoch)
	if t == nil || t.connections == nil || handshake > t.connections.since {
		return false
	}
	return t.connections.add(connection)
}
