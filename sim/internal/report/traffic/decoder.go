// Package traffic reassembles and decodes the requests and responses on a simulated network, for
// the event log, the failure page and the history of batches. It only reads deliveries, so it does
// not affect a run.
package traffic

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/kernel"
	"barnabas/sim/page"
)

// decodeBudget bounds the memory for decoding one message.
const decodeBudget = 64 << 20

// Call is a request and, once it has arrived, its response.
type Call struct {
	Client, Server int          // the node IDs of the side that dialed and the side that accepted
	ArrivedAt      task.Instant // when the last byte of the request reached the server
	Header         protocol.RequestHeader
	Name           string // such as "Fetch", or "Envelope(CreateTopics)"
	Request        string // the fields of the request
	Response       string // the fields of the response
	State          State
	Subject        page.Subject // of the request and the response together
	// Message is the decoded request or response that has just arrived, or nil. It aliases the
	// frame, so it is valid only during the decoder's callback.
	Message protocol.Message

	forwarded   *protocol.RequestHeader // of the request in an Envelope
	sequence    int                     // the order of arrival
	sender      *kernel.Node
	incarnation int // of the sender's process

	// For a BatchRecorder.
	wantsResponse bool
	partitions    []requested
}

// State is the progress of a call.
type State uint8

// The states of a call. A response that was in flight can still arrive after Disconnected.
const (
	Waiting      State = iota // the request has arrived
	OneWay                    // the request has arrived, and expects no response
	Responded                 // the response has arrived
	Disconnected              // the connection has closed without a response
)

// Decoder follows all connections of one simulation.
type Decoder struct {
	// TopicName, if set, resolves topic IDs that no message has paired with a name. It returns ""
	// for an unknown ID.
	TopicName func(protocol.UUID) string

	// only, if set, has the keys of the requests to decode. Responses are then decoded only if the
	// call wants them, and nothing is formatted.
	only []int16

	onChange   func(*Call)
	partial    map[uint64][]byte  // the incomplete frame, by sending connection end
	calls      map[uint64][]*Call // the calls without a response, by connection
	topicNames map[protocol.UUID]string
	arrived    int
}

// NewDecoder returns a decoder that calls onChange whenever a call enters a state.
func NewDecoder(onChange func(*Call)) *Decoder {
	return &Decoder{
		onChange: onChange, partial: make(map[uint64][]byte), calls: make(map[uint64][]*Call),
		topicNames: map[protocol.UUID]string{protocol.MetadataTopicID(): "__cluster_metadata"},
	}
}

// stream is a delivery of bytes on a connection.
type stream interface {
	Stream() (from *kernel.Node, end uint64, bytes []byte)
}

// Sender returns the node that sent a delivery of bytes, or nil for any other delivery.
func Sender(in task.Input) (from *kernel.Node) {
	if in, ok := in.(stream); ok {
		from, _, _ = in.Stream()
	}
	return from
}

// Observe takes every delivery of the kernel, in order.
func (d *Decoder) Observe(e kernel.Event, in task.Input) {
	switch in := in.(type) {
	case interface{ ClosedEnd() uint64 }:
		d.onClose(in.ClosedEnd() >> 1)
	case stream:
		from, end, rest := in.Stream()
		partial, isContinued := d.partial[end]
		if isContinued {
			rest = append(partial, rest...)
		}
		for len(rest) >= 4 && uint64(len(rest)-4) >= uint64(binary.BigEndian.Uint32(rest)) {
			size := 4 + int(binary.BigEndian.Uint32(rest))
			if end&1 == 0 {
				d.onRequest(e, from, end>>1, rest[4:size])
			} else {
				d.onResponse(end>>1, rest[4:size])
			}
			rest = rest[size:]
		}
		switch {
		case len(rest) == 0:
			delete(d.partial, end)
		case isContinued:
			d.partial[end] = rest
		default:
			d.partial[end] = slices.Clone(rest)
		}
		if e.Kind == kernel.KindConnection { // end of stream
			d.onClose(end >> 1)
		}
	}
}

// Pending returns the calls for which a live process still waits, oldest first.
func (d *Decoder) Pending() (pending []*Call) {
	for _, calls := range d.calls {
		for _, c := range calls {
			if c.State == Waiting && c.sender.Incarnation() == c.incarnation {
				pending = append(pending, c)
			}
		}
	}
	slices.SortFunc(pending, func(a, b *Call) int { return cmp.Compare(a.sequence, b.sequence) })
	return pending
}

func (d *Decoder) onRequest(e kernel.Event, from *kernel.Node, connection uint64, frame []byte) {
	d.arrived++
	c := &Call{
		Client: from.ID, Server: int(e.Node), ArrivedAt: e.At,
		sequence: d.arrived, sender: from, incarnation: from.Incarnation(),
	}
	var m protocol.Message
	c.Header, m = d.decodeRequest(c, frame)
	switch m := m.(type) {
	case *protocol.EnvelopeRequest:
		inner, _ := d.decodeRequest(c, m.RequestData)
		c.forwarded, c.Name = &inner, "Envelope("+c.Name+")"
	case *protocol.ProduceRequest:
		if m.Acks == 0 {
			c.State = OneWay
		}
	}
	if c.State == Waiting {
		d.calls[connection] = append(d.calls[connection], c)
	}
	d.notify(c, m)
}

func (d *Decoder) notify(c *Call, m protocol.Message) {
	c.Message = m
	d.onChange(c)
	c.Message = nil
}

// decodeRequest sets the call's name and request. The message is nil if the frame is malformed.
func (d *Decoder) decodeRequest(c *Call, frame []byte) (protocol.RequestHeader, protocol.Message) {
	r := protocol.NewReader(frame, decodeBudget)
	header, err := protocol.DecodeRequestHeader(r)
	if d.only != nil && (err != nil || !slices.Contains(d.only, header.RequestApiKey)) {
		return header, nil
	}
	c.Name = "unknown request"
	if api, known := protocol.APIByKey(header.RequestApiKey); known && len(frame) >= 8 {
		c.Name, c.Subject.Requests = api.Name, append(c.Subject.Requests, api.Name)
	}
	if err == nil {
		m := protocol.NewRequest(header.RequestApiKey)
		m.Decode(r, header.RequestApiVersion)
		if err = r.Done(); err == nil {
			if d.only == nil {
				c.Request = d.format(m, &c.Subject)
			}
			return header, m
		}
	}
	c.Request = describeUndecodable(frame, err)
	return header, nil
}

// onResponse matches a response to its request. A frame without a known correlation ID, such as a
// raw SASL token, responds to the connection's oldest request.
func (d *Decoder) onResponse(connection uint64, frame []byte) {
	calls := d.calls[connection]
	if len(calls) == 0 {
		return
	}
	at := max(0, slices.IndexFunc(calls, func(c *Call) bool {
		return len(frame) >= 4 && c.Header.CorrelationId == int32(binary.BigEndian.Uint32(frame))
	}))
	c := calls[at]
	d.calls[connection] = slices.Delete(calls, at, at+1)
	m := d.decodeResponse(c, &c.Header, frame)
	if envelope, ok := m.(*protocol.EnvelopeResponse); ok && c.forwarded != nil && len(envelope.ResponseData) > 0 {
		d.decodeResponse(c, c.forwarded, envelope.ResponseData)
	}
	c.State = Responded
	d.notify(c, m)
}

func (d *Decoder) decodeResponse(c *Call, h *protocol.RequestHeader, frame []byte) protocol.Message {
	if d.only != nil && !c.wantsResponse {
		return nil
	}
	_, m, err := protocol.DecodeResponse(protocol.NewReader(frame, decodeBudget), h.RequestApiKey, h.RequestApiVersion)
	if err != nil && h.RequestApiKey == protocol.KeyApiVersions { // UNSUPPORTED_VERSION comes in version 0
		_, m, err = protocol.DecodeResponse(protocol.NewReader(frame, decodeBudget), h.RequestApiKey, 0)
	}
	if err != nil {
		c.Response = describeUndecodable(frame, err)
		return nil
	}
	if d.only == nil {
		c.Response = d.format(m, &c.Subject)
	}
	return m
}

func (d *Decoder) onClose(connection uint64) {
	for _, c := range d.calls[connection] {
		if c.State == Waiting {
			c.State = Disconnected
			d.onChange(c)
		}
	}
}

func describeUndecodable(frame []byte, err error) string {
	return fmt.Sprintf("%d bytes that cannot be decoded: %v", len(frame), err)
}
