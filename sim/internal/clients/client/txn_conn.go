package client

import (
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// txnConn is the only connection of a producer without KIP-890 to one broker. As in Kafka's clients, it
// begins with a handshake, and is replaced after a timeout.
type txnConn struct {
	*Conn
	hasHandshake bool
	// trustedAt is when the producer sent a request after which the coordinator has no reason to suspect
	// this connection (rule S35), or 0.
	trustedAt task.Instant
}

// send sends a request of the producer and waits for the response. second chooses among the shared
// connections, which a producer with KIP-890 uses.
func (a *TxnProducer) send(
	t *task.Task, address string, second bool, request protocol.Message, version int16,
) (reply *wire.Reply, err error) {
	if a.plan.UsesV2 {
		return a.client.SharedConn(address, second).Send(request, version, RequestTimeout).Wait(t)
	}
	if a.conns == nil {
		a.conns = make(map[string]*txnConn)
	}
	c := a.conns[address]
	if c == nil {
		c = &txnConn{Conn: a.client.NewConn(address, "sim")}
		c.peer.OnLost(func() { c.hasHandshake = false })
		a.conns[address] = c
	}
	if !c.hasHandshake {
		handshake := protocol.NewApiVersionsRequest()
		handshake.ClientSoftwareName, handshake.ClientSoftwareVersion = "sim", "1"
		c.hasHandshake, c.trustedAt = true, 0
		if reply, err = c.Send(handshake, 3, RequestTimeout).Wait(t); err == nil {
			reply.Release()
		}
	}
	if err == nil {
		reply, err = c.Send(request, version, RequestTimeout).Wait(t)
	}
	if err != nil {
		c.hasHandshake = false
	}
	return reply, err
}

// isRejectedAsLate reports whether rule S35 explains the transaction coordinator's response to a request.
// The coordinator may reject one request on a connection that it has not yet accepted in its term.
func (a *TxnProducer) isRejectedAsLate(key int16, at coordinatorRef, code protocol.Error, sentAt task.Instant) bool {
	c, hooks := a.conns[at.address], a.client.Hooks()
	if c == nil || key != protocol.KeyAddPartitionsToTxn && key != protocol.KeyAddOffsetsToTxn && key != protocol.KeyEndTxn {
		return false
	}
	isTrusted := c.trustedAt > 0 && hooks.CoordinatorSince(at.kind, at.key, at.address, c.trustedAt)
	isLate := code == protocol.ErrCoordinatorLoadInProgress && !isTrusted &&
		hooks.UnjustifiedCoordinatorError(at.kind, at.key, at.address, code, sentAt, at.metadataAt) != ""
	if isLate || code == protocol.ErrNone {
		c.trustedAt = sentAt
	}
	return isLate
}
