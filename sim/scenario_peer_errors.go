package sim

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"reflect"
	"slices"

	"barnabas/core/api"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/excuse"
	"barnabas/sim/internal/machine"
	"barnabas/sim/internal/nemesis"
	"barnabas/sim/internal/rng"
	"barnabas/sim/scenario"
)

// peerErrors fails requests between nodes with retriable errors (scenario.Setup.PeerErrors). It
// works on the connections, so it covers every API and listener. The receiver gets an ApiVersions
// request instead, which keeps the responses in order, and the sender gets the error.
type peerErrors struct {
	sim   *simulation
	specs *api.Specs
	codes []protocol.Error
	oneIn uint64 // 0 while no request fails
	draws uint64
	// queued has the errors for the next requests of queuedKey.
	queued    []protocol.Error
	queuedKey int16
}

func newPeerErrors(s *simulation) *peerErrors {
	return &peerErrors{sim: s, specs: api.NewSpecs(), codes: scenario.RetriableErrors()}
}

// FailPeerRequests implements scenario.Injector.
func (c *scenarioCluster) FailPeerRequests(oneIn int) { c.peerErrors.oneIn = uint64(oneIn) }

// RejectPeerRequests implements scenario.Injector.
func (c *scenarioCluster) RejectPeerRequests(key int16, codes []protocol.Error) {
	c.peerErrors.queuedKey, c.peerErrors.queued = key, codes
}

// nextError returns the error for a request, or ErrNone if it is delivered.
func (p *peerErrors) nextError(key int16) (code protocol.Error) {
	switch {
	case len(p.queued) > 0 && key == p.queuedKey:
		code, p.queued = p.queued[0], p.queued[1:]
	case p.oneIn > 0 && p.below(p.oneIn) == 0:
		code = p.codes[p.below(uint64(len(p.codes)))]
	}
	return code
}

func (p *peerErrors) below(n uint64) uint64 {
	p.draws++
	return p.sim.kernel.Random.Below(n, rng.StreamPeerErrors, p.draws)
}

// reject returns a response with the error. The APIs of the metadata quorum have no Spec.
func (p *peerErrors) reject(request protocol.Message, code protocol.Error) protocol.Message {
	p.sim.trace(func() string { return fmt.Sprintf("%T fails with %v", request, code) })
	if spec := p.specs.Of(request); spec != nil {
		return spec.Reject(request, code)
	}
	response := protocol.NewResponse(request.APIKey())
	reflect.ValueOf(response).Elem().FieldByName("ErrorCode").Set(reflect.ValueOf(code))
	return response
}

// peerErrorNetwork is a node's network while peerErrors exists.
type peerErrorNetwork struct {
	env.Network
	loop   *task.Loop
	errors *peerErrors
	broker *machine.Broker
}

// Dial implements env.Network.
func (n peerErrorNetwork) Dial(address string, options env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	c := &peerErrorConn{ConnHandler: handler, errors: n.errors, sender: n.broker, responses: make(map[int32][]byte)}
	dialed := task.NewPending[env.Conn](n.loop)
	n.Network.Dial(address, options, c).Then(func(conn env.Conn, err error) {
		if c.Conn = conn; err != nil {
			dialed.Complete(nil, err)
		} else {
			dialed.Complete(c, nil)
		}
	})
	return dialed
}

// peerErrorConn is a connection of a peerErrorNetwork, and its handler.
type peerErrorConn struct {
	env.Conn
	env.ConnHandler
	errors    *peerErrors
	sender    *machine.Broker
	responses map[int32][]byte // the error responses to deliver, by correlation ID
}

// Send implements env.Conn. The parts are one request with its length prefix.
func (c *peerErrorConn) Send(parts [][]byte, sent func()) {
	frame := slices.Concat(parts...)
	if code := c.errors.nextError(int16(binary.BigEndian.Uint16(frame[4:]))); code != protocol.ErrNone {
		parts = [][]byte{c.replaceRequest(frame, code)}
	}
	c.Conn.Send(parts, sent)
}

// replaceRequest prepares the error response, and returns the request to send instead.
func (c *peerErrorConn) replaceRequest(frame []byte, code protocol.Error) []byte {
	r := protocol.NewReader(frame[4:], nemesis.RewriteBudget)
	h, err := protocol.DecodeRequestHeader(r)
	if err != nil {
		panic(err)
	}
	request, response, substitute := protocol.NewRequest(h.RequestApiKey), protocol.NewWriter(nil), protocol.NewWriter(nil)
	request.Decode(r, h.RequestApiVersion)
	err = cmp.Or(r.Done(), protocol.EncodeResponse(response, h.RequestApiVersion, h.CorrelationId, c.errors.reject(request, code)))
	h.RequestApiKey, h.RequestApiVersion = protocol.KeyApiVersions, 0
	if err = cmp.Or(err, protocol.EncodeRequest(substitute, h, protocol.NewRequest(protocol.KeyApiVersions))); err != nil {
		panic(err)
	}
	c.responses[h.CorrelationId] = response.Bytes()[4:]
	return substitute.Bytes()
}

// OnFrame implements env.ConnHandler.
func (c *peerErrorConn) OnFrame(f *env.Frame) {
	id := int32(binary.BigEndian.Uint32(f.Bytes))
	if response, ok := c.responses[id]; ok {
		delete(c.responses, id)
		c.sender.RecordCause(excuse.InjectedError, c.errors.sim.kernel.Now())
		f.Release()
		f = &env.Frame{Bytes: response}
	}
	c.ConnHandler.OnFrame(f)
}
