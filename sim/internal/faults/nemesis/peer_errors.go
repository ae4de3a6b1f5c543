package nemesis

import (
	"cmp"
	"encoding/binary"
	"reflect"
	"slices"
	"time"

	"barnabas/core/api"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/scenario"
)

// PeerErrors fails some of the broker's requests to other nodes with retriable errors.
type PeerErrors struct {
	Header
	For   time.Duration
	OneIn uint64 `plan:"Number"`
}

// Effect implements Fault.
func (f *PeerErrors) Effect() Effect {
	return Effect{Harm: budget.MayFence, Disrupts: excuse.OtherFault, For: f.For, Needs: SeveralBrokers}
}

func (f *PeerErrors) describe() (lane, text string) {
	return f.ofBroker("gets errors for 1 in %d requests to other nodes for %v", f.OneIn, f.For)
}

func (f *PeerErrors) inject(n *Nemesis, b *machine.Broker) {
	n.probeDisruption(b)
	n.PeerRequests.faults[b] = f
}

// PeerRequests fails requests between nodes, for PeerErrors and for scenarios. It works on the
// connections, so it covers every API and listener. The receiver gets an ApiVersions request
// instead, which keeps the responses in order, and the sender gets the error.
type PeerRequests struct {
	// OneIn applies to all nodes. It is 0 while no request fails.
	OneIn uint64
	// Queued has the errors for the next requests of QueuedKey.
	Queued    []protocol.Error
	QueuedKey int16

	cluster *machine.Cluster
	specs   *api.Specs
	codes   []protocol.Error
	faults  map[*machine.Broker]*PeerErrors // the latest of each sender
	draws   uint64
}

// InterceptPeerRequests sets n.PeerRequests. It must be called before any process starts.
func (n *Nemesis) InterceptPeerRequests() {
	n.PeerRequests = &PeerRequests{
		cluster: n.Cluster, specs: api.NewSpecs(), codes: scenario.RetriableErrors(),
		faults: make(map[*machine.Broker]*PeerErrors),
	}
}

// heal ends all faults of the type PeerErrors. The receiver may be nil.
func (p *PeerRequests) heal() {
	if p != nil {
		clear(p.faults)
	}
}

// nextError returns the error for a request, or ErrNone if it is delivered.
func (p *PeerRequests) nextError(sender *machine.Broker, key int16) (code protocol.Error) {
	oneIn, codes := p.OneIn, p.codes
	if f := p.faults[sender]; f != nil && p.cluster.Now() < task.Instant(f.At+f.For) {
		oneIn, codes = f.OneIn, p.codesUnderWorkloads(key)
	}
	switch {
	case key == protocol.KeySaslHandshake || key == protocol.KeySaslAuthenticate: // no substitute is legal
	case len(p.Queued) > 0 && key == p.QueuedKey:
		code, p.Queued = p.Queued[0], p.Queued[1:]
	case oneIn > 0 && p.below(oneIn) == 0:
		code = codes[p.below(uint64(len(codes)))]
	}
	return code
}

// codesUnderWorkloads returns the errors of PeerErrors for an API. A broker passes the errors of some
// APIs on to its client, which accepts only those that a controller or a coordinator can return.
func (p *PeerRequests) codesUnderWorkloads(key int16) []protocol.Error {
	switch key {
	case protocol.KeyEnvelope:
		return []protocol.Error{protocol.ErrNotController, protocol.ErrRequestTimedOut}
	case protocol.KeyAddPartitionsToTxn, protocol.KeyInitializeShareGroupState, protocol.KeyReadShareGroupState,
		protocol.KeyWriteShareGroupState, protocol.KeyDeleteShareGroupState, protocol.KeyReadShareGroupStateSummary:
		return []protocol.Error{
			protocol.ErrNotCoordinator, protocol.ErrCoordinatorNotAvailable, protocol.ErrCoordinatorLoadInProgress,
		}
	}
	return p.codes
}

func (p *PeerRequests) below(n uint64) uint64 {
	p.draws++
	return p.cluster.Kernel.Random.Below(n, rng.StreamPeerErrors, p.draws)
}

// reject returns a response with the error. The APIs of the metadata quorum have no Spec.
func (p *PeerRequests) reject(request protocol.Message, code protocol.Error) protocol.Message {
	p.cluster.CountFault("PeerError")
	p.cluster.Tracef("%T fails with %v", request, code)
	if spec := p.specs.Of(request); spec != nil {
		return spec.Reject(request, code)
	}
	response := protocol.NewResponse(request.APIKey())
	reflect.ValueOf(response).Elem().FieldByName("ErrorCode").Set(reflect.ValueOf(code))
	return response
}

// peerErrorNetwork is a node's network while PeerRequests exists.
type peerErrorNetwork struct {
	env.Network
	loop   *task.Loop
	errors *PeerRequests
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
	errors    *PeerRequests
	sender    *machine.Broker
	responses map[int32][]byte // the error responses to deliver, by correlation ID
}

// Send implements env.Conn. The parts are one request with its length prefix.
func (c *peerErrorConn) Send(parts [][]byte, sent func()) {
	frame := slices.Concat(parts...)
	if code := c.errors.nextError(c.sender, int16(binary.BigEndian.Uint16(frame[4:]))); code != protocol.ErrNone {
		parts = [][]byte{c.replaceRequest(frame, code)}
	}
	c.Conn.Send(parts, sent)
}

// replaceRequest prepares the error response, and returns the request to send instead.
func (c *peerErrorConn) replaceRequest(frame []byte, code protocol.Error) []byte {
	r := protocol.NewReader(frame[4:], rewriteBudget)
	h, err := protocol.DecodeRequestHeader(r)
	if err != nil {
		panic(err)
	}
	request, response, substitute := protocol.NewRequest(h.RequestApiKey), protocol.NewWriter(nil), protocol.NewWriter(nil)
	request.Decode(r, h.RequestApiVersion)
	err = cmp.Or(r.Done(), protocol.EncodeResponse(response, h.RequestApiVersion, h.CorrelationId, c.errors.reject(request, code)))
	h.RequestApiKey, h.RequestApiVersion = protocol.KeyApiVersions, 0
	if h.Connections != "" { // it is sent only once, and needs a header with tagged fields
		h.RequestApiVersion = 3
	}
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
		c.sender.RecordCause(excuse.InjectedError, c.errors.cluster.Now())
		f.Release()
		f = &env.Frame{Bytes: response}
	}
	c.ConnHandler.OnFrame(f)
}
