package wire

import (
	"fmt"
	"strconv"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// This file has both sides of the check that a connection has reached the right node (rule T8).

const (
	anyNode = -1

	taggedRequestHeaderVersion  = 2
	taggedResponseHeaderVersion = 1
)

// ExpectNode names the node that the following requests are for, or any node if id is -1. If the
// address leads to another node, they fail with an error that matches ErrUnsent and
// REBOOTSTRAP_REQUIRED, and the next request resolves the address again.
func (p *Peer) ExpectNode(id int32) {
	if id != p.node {
		p.node, p.hasNamedNode = id, false
	}
}

// recipientFor returns the recipient for a request's header, or "" if it needs none.
func (p *Peer) recipientFor(m protocol.Message, version int16) string {
	if p.isRelayed {
		return relayPrefix + strconv.Itoa(int(p.node))
	}
	if mutant.On(mutant.WrongNodeKept) {
		return ""
	}
	if p.node == anyNode || p.hasNamedNode || !hasTaggedHeader(m, version) {
		return ""
	}
	return strconv.Itoa(int(p.node))
}

func hasTaggedHeader(m protocol.Message, version int16) bool {
	api, _ := protocol.APIByKey(m.APIKey())
	return api.RequestHeaderVersion(version) >= taggedRequestHeaderVersion
}

// CheckRecipient reports whether the node self may handle the request. If the request is for another
// node, it tells the sender and closes the connection, so that no later request takes effect either.
// Clients name no recipient.
func (r *Request) CheckRecipient(self int32) bool {
	if r.Header.Recipient == "" {
		return true
	}
	if mutant.On(mutant.WrongRecipientServed) {
		return true
	}
	id := strconv.Itoa(int(self))
	if r.Header.Recipient == id {
		return true
	}
	if c := r.connection; !c.closed {
		c.send() // the responses to earlier requests must come first
		c.conn.Send(wrongNodeFrame(r.Header.CorrelationId, id), nil)
	}
	r.CloseConnection(fmt.Errorf("the request is for node %.16q, but this is node %d", r.Header.Recipient, self))
	return false
}

// wrongNodeFrame returns a response without a body, which suits every API.
func wrongNodeFrame(correlationID int32, self string) [][]byte {
	size, w := protocol.NewWriter(nil), protocol.NewWriter(nil)
	header := protocol.ResponseHeader{CorrelationId: correlationID, WrongNode: self}
	header.Encode(w, taggedResponseHeaderVersion)
	size.Int32(int32(len(w.Bytes())))
	return [][]byte{size.Bytes(), w.Bytes()}
}

// wrongNodeError is the ID of the node that was reached instead.
type wrongNodeError int

func (e wrongNodeError) Error() string { return fmt.Sprintf("the address leads to node %d", int(e)) }
func (e wrongNodeError) Unwrap() error { return protocol.ErrRebootstrapRequired }

// checkWrongNode returns an error if the frame is the wrongNodeFrame for this request.
func (q *inFlightRequest) checkWrongNode(frame []byte) error {
	if !q.namesNode {
		return nil
	}
	var header protocol.ResponseHeader
	r := protocol.NewReader(frame, decodeBudget(frame))
	header.Decode(r, taggedResponseHeaderVersion)
	id, err := strconv.Atoi(header.WrongNode)
	if err == nil && r.Done() == nil && header.CorrelationId == q.correlationID {
		return unsentError{wrongNodeError(id)}
	}
	return nil
}
