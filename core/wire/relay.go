package wire

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
)

// This file lets a broker reach another through a third one (rule T13).

const (
	// relayPrefix precedes the node ID in the Recipient of every request that is to be relayed. Release
	// 0.7 takes such a request for one that has reached the wrong node.
	relayPrefix = "relay "
	// relayTimeout exceeds every sender's timeout, at which the sender closes the connection.
	relayTimeout = 2 * time.Minute
	// verifiesTransactionsSince is the first AddPartitionsToTxn version that only brokers send.
	verifiesTransactionsSince = 4
)

// RelayThrough makes the peer connect to the broker at the address, which passes the requests on to
// the expected node. Call it before the first Send. The connection keeps its number among those to
// the expected node, which therefore fences abandoned requests across both routes (rule T11).
func (p *Peer) RelayThrough(address string) { p.address, p.isRelayed = address, true }

// isRelayable reports whether the request is a probe, or one of those that rule T10 batches.
func (r *Request) isRelayable() bool {
	switch r.Header.RequestApiKey {
	case protocol.KeyApiVersions, protocol.KeyWriteTxnMarkers, protocol.KeyInitializeShareGroupState,
		protocol.KeyReadShareGroupState, protocol.KeyWriteShareGroupState, protocol.KeyDeleteShareGroupState,
		protocol.KeyReadShareGroupStateSummary:
		return true
	case protocol.KeyAddPartitionsToTxn:
		return r.Header.RequestApiVersion >= verifiesTransactionsSince
	}
	return false
}

// Relay reports whether the request is to be relayed, and if so completes it. Its client must be
// allowed to act as a broker; see Server.SetReplicaCheck.
func (r *Request) Relay(e env.Env, addressOf func(broker int32) (string, bool)) bool {
	recipient, isRelayed := strings.CutPrefix(r.Header.Recipient, relayPrefix)
	if !isRelayed {
		return false
	}
	c := r.connection
	id, err := strconv.ParseInt(recipient, 10, 32)
	address, isKnown := addressOf(int32(id))
	hasRecipient := err == nil && isKnown && (c.relay == nil || c.relay.node == int32(id))
	if !hasRecipient || !r.isRelayable() || !c.server.isFromBroker(r) {
		r.CloseConnection(fmt.Errorf("the request of %s cannot be relayed to broker %.16q", r.RemoteAddress(), recipient))
		return true
	}
	// The two connections begin and end together, because the sender's fence describes them as one.
	if c.relay == nil {
		c.relay = NewPeer(e, address, strings.Clone(r.Header.ClientId.Value), FetchResponseBytesMax, c.server.observer)
		c.relay.ExpectNode(int32(id))
		c.relay.OnLost(c.endRelay)
	}
	c.relay.send(r.Message, r.Header.RequestApiVersion, relayTimeout, &r.Header).Then(func(reply *Reply, err error) {
		if err != nil {
			c.endRelay()
			r.CloseConnection(err)
			return
		}
		r.Respond(reply.Message, reply.Release)
	})
	return true
}

// endRelay closes the sender's connection without a log line, since the sender logs its failures.
func (c *Connection) endRelay() {
	if !c.closed {
		c.disconnect()
	}
}

// isFromBroker reports whether the request's client is known to be allowed to act as a broker.
func (s *Server) isFromBroker(r *Request) bool {
	return !r.connection.awaitsLogin() && s.backlog.mayReplicate != nil && s.backlog.mayReplicate(r)
}

// awaitsLogin reports whether the client has yet to authenticate. It can already send ApiVersions.
func (c *Connection) awaitsLogin() bool { return c.sasl != nil && c.sasl.identity == nil }
