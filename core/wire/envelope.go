package wire

import (
	"fmt"
	"strings"

	"barnabas/core/protocol"
	"barnabas/core/security"
)

// A broker forwards a client's request to the controller inside an Envelope (KIP-590), together
// with the client's principal and address.

// forwarded describes the Envelope that a request arrived in.
type forwarded struct {
	header protocol.RequestHeader // the header of the Envelope request
	client security.Client
}

// Client returns the principal and host to authorize the request for: those that an Envelope
// names, or else those of the connection.
func (r *Request) Client() security.Client {
	if r.forwarded != nil {
		return r.forwarded.client
	}
	return r.connection.Client()
}

// Client returns the principal and host of the connection's peer.
func (c *Connection) Client() security.Client {
	host := c.conn.RemoteAddress()
	if i := strings.LastIndexByte(host, ':'); i >= 0 {
		host = strings.Trim(host[:i], "[]")
	}
	return security.Client{Principal: c.principal, Host: host, HasToken: c.sasl != nil && c.sasl.identity != nil && c.sasl.identity.HasToken}
}

// decodeEnvelope decodes the embedded request of an Envelope. It does not recurse.
func (f *Facts) decodeEnvelope(cluster *ClusterSize) {
	if m, ok := f.Message.(*protocol.EnvelopeRequest); ok {
		f.embedded = &Facts{}
		f.embedded.decode(m.RequestData, cluster)
		f.memoryBytes += f.embedded.memoryBytes
	}
}

// Unwrap replaces an Envelope by its embedded request, whose response is wrapped again when it is
// sent. The caller must have authorized the sender to act for other principals. After an error the
// request is still the Envelope, and the error is the code to respond with.
func (r *Request) Unwrap(isForwardable func(protocol.Message) bool) protocol.Error {
	m, embedded := r.Message.(*protocol.EnvelopeRequest), r.Facts.embedded
	client, err := security.DecodeClient(m.RequestPrincipal, m.ClientHostAddress)
	switch {
	case err != nil:
		return protocol.ErrPrincipalDeserializationFailure
	case embedded == nil || embedded.Err != nil || !isForwardable(embedded.Message):
		return protocol.ErrInvalidRequest
	}
	r.forwarded = &forwarded{r.Header, client}
	r.Header, r.Message = embedded.Header, embedded.Message
	return protocol.ErrNone
}

// encodeResponse appends the response frame, wrapped if the request arrived in an Envelope.
func (r *Request) encodeResponse(w *protocol.Writer) error {
	if r.forwarded == nil {
		return protocol.EncodeResponse(w, r.Header.RequestApiVersion, r.Header.CorrelationId, r.response)
	}
	embedded := protocol.NewWriter(nil)
	if err := protocol.EncodeResponse(embedded, r.Header.RequestApiVersion, r.Header.CorrelationId, r.response); err != nil {
		return err
	}
	outer, wrapped := &r.forwarded.header, &protocol.EnvelopeResponse{ResponseData: embedded.Bytes()[sizeBytes:]}
	return protocol.EncodeResponse(w, outer.RequestApiVersion, outer.CorrelationId, wrapped)
}

// WrapRequest returns the Envelope that forwards m, encoded in the given version, for a client.
func WrapRequest(m protocol.Message, version int16, clientID protocol.NullString, client security.Client) (
	*protocol.EnvelopeRequest, error,
) {
	w, header := protocol.NewWriter(nil), protocol.RequestHeader{RequestApiVersion: version, ClientId: clientID}
	if err := protocol.EncodeRequest(w, header, m); err != nil {
		return nil, err
	}
	principal, address, err := client.Encode()
	return &protocol.EnvelopeRequest{
		RequestData: w.Bytes()[sizeBytes:], RequestPrincipal: principal, ClientHostAddress: address,
	}, err
}

// UnwrapResponse returns the response embedded in m. Errors: the code of the Envelope, if the
// request was not executed, or a decoding error.
func UnwrapResponse(m *protocol.EnvelopeResponse, key, version int16) (protocol.Message, error) {
	if m.ErrorCode != protocol.ErrNone {
		return nil, fmt.Errorf("the controller rejected the forwarded request: %w", m.ErrorCode)
	}
	_, embedded, err := protocol.DecodeResponse(protocol.NewReader(m.ResponseData, decodeBudget(m.ResponseData)), key, version)
	return embedded, err
}
