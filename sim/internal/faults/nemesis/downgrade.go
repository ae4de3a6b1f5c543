package nemesis

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/extension"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/plan"
	"barnabas/sim/simworld"
)

// Downgrade restarts the broker as an earlier release, and after For as the current one.
//
// A node of that release neither sends nor reads the tagged fields that were added to requests between
// nodes since. The fault drops those fields on all connections of a node, so both ends take their paths
// for mixed releases. The node still runs the current code.
type Downgrade struct {
	Header
	Down, For time.Duration
	Release   string `plan:"Subkind"` // "" means the oldest that runs beside the current one
}

// Effect implements Fault.
func (f *Downgrade) Effect() Effect {
	return Effect{
		Harm:     budget.MixesReleases | budget.EndsProcess,
		Disrupts: excuse.OtherFault, For: f.For, Needs: SeveralBrokers,
	}
}

func (f *Downgrade) inject(n *Nemesis, _ *machine.Broker) {
	release, _ := extension.ParseRelease(f.Release)
	if release.Before(extension.Oldest()) {
		release = extension.Oldest()
	}
	f.restart(n, &release)
	n.After(f.For, func() { f.restart(n, nil) })
}

// DescribeObsolete returns a sentence for each fault that does not run as the plan says, because it
// names a release that no longer runs beside the current one.
func DescribeObsolete(p *plan.Plan) (sentences []string) {
	for _, encoded := range p.Faults {
		f, isDowngrade := Decode(encoded).(*Downgrade)
		if !isDowngrade {
			continue
		}
		if r, ok := extension.ParseRelease(f.Release); ok && r.Before(extension.Oldest()) {
			sentences = append(sentences, fmt.Sprintf("fault %d names release %v, which no longer runs beside this one, "+
				"so it has imitated %v; name that release in the plan", f.ID, r, extension.Oldest()))
		}
	}
	return sentences
}

func (f *Downgrade) restart(n *Nemesis, release *extension.Release) {
	if n.Healed {
		return
	}
	b := n.Broker(f.Broker)
	n.states[b].nextRelease = release
	if !b.Stopping {
		n.Stop(b, f.ID, Restart{Down: f.Down})
	}
}

// mixedNetwork is a node's network in a plan with a Downgrade. The side that dials rewrites both
// directions.
type mixedNetwork struct {
	env.Network
	loop    *task.Loop
	nemesis *Nemesis
	broker  *machine.Broker
}

// Dial implements env.Network.
func (n mixedNetwork) Dial(address string, options env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	c := &mixedConn{handler: handler, events: n.nemesis.Events, from: n.nemesis.states[n.broker]}
	c.inFlight = make(map[int32]rewrittenRequest)
	host, _, _ := strings.Cut(address, ":")
	for _, b := range n.nemesis.Brokers {
		if host == simworld.HostName(int(b.ID)) || strings.HasPrefix(b.Address, host+":") {
			c.to = n.nemesis.states[b]
		}
	}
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

// mixedConn is a connection of a mixedNetwork, and its handler.
type mixedConn struct {
	env.Conn
	handler  env.ConnHandler
	events   machine.Events
	from, to *brokerState
	inFlight map[int32]rewrittenRequest // by correlation ID
}

// rewrittenRequest has what it takes to rewrite the response too.
type rewrittenRequest struct {
	key, version int16
	release      extension.Release
}

// rewriteBudget bounds the memory for decoding one message.
const rewriteBudget = 64 << 20

// Send implements env.Conn. The parts are one request with its length prefix.
func (c *mixedConn) Send(parts [][]byte, sent func()) {
	release := c.from.release
	if other := c.to.release; release == nil || other != nil && other.Before(*release) {
		release = other
	}
	if release != nil {
		parts = [][]byte{c.rewriteRequest(slices.Concat(parts...), *release)}
	}
	c.Conn.Send(parts, sent)
}

func (c *mixedConn) rewriteRequest(frame []byte, release extension.Release) []byte {
	r, w := protocol.NewReader(frame[4:], rewriteBudget), protocol.NewWriter(nil)
	h, err := protocol.DecodeRequestHeader(r)
	if err != nil {
		panic(err)
	}
	c.inFlight[h.CorrelationId] = rewrittenRequest{h.RequestApiKey, h.RequestApiVersion, release}
	m := protocol.NewRequest(h.RequestApiKey)
	m.Decode(r, h.RequestApiVersion)
	release.Drop(&h)
	release.Drop(m)
	if err := cmp.Or(r.Done(), protocol.EncodeRequest(w, h, m)); err != nil {
		panic(err)
	}
	if !bytes.Equal(w.Bytes(), frame) {
		c.events.Probe("previous-release-fields-dropped")
	}
	return w.Bytes()
}

// OnFrame implements env.ConnHandler.
func (c *mixedConn) OnFrame(f *env.Frame) {
	id := int32(binary.BigEndian.Uint32(f.Bytes))
	request, ok := c.inFlight[id]
	if !ok {
		c.handler.OnFrame(f)
		return
	}
	delete(c.inFlight, id)
	c.handler.OnFrame(&env.Frame{Bytes: request.rewriteResponse(f.Bytes), Free: func(*env.Frame) { f.Release() }})
}

// rewriteResponse takes and returns a frame without its length prefix.
func (q rewrittenRequest) rewriteResponse(frame []byte) []byte {
	if isWrongNodeResponse(frame) { // only a release that knows this field provokes it
		return frame
	}
	api, _ := protocol.APIByKey(q.key)
	r, w := protocol.NewReader(frame, rewriteBudget), protocol.NewWriter(nil)
	var h protocol.ResponseHeader
	h.Decode(r, api.ResponseHeaderVersion(q.version))
	m := protocol.NewResponse(q.key)
	m.Decode(r, q.version)
	q.release.Drop(&h)
	q.release.Drop(m)
	h.Encode(w, api.ResponseHeaderVersion(q.version))
	m.Encode(w, q.version)
	if err := cmp.Or(r.Done(), w.Err()); err != nil {
		panic(err)
	}
	return w.Bytes()
}

// isWrongNodeResponse reports whether the frame says that the request has reached another node. Such
// a response has no body, and a header with tagged fields even if its API has none, as ApiVersions.
func isWrongNodeResponse(frame []byte) bool {
	const taggedHeaderVersion = 1
	var h protocol.ResponseHeader
	r := protocol.NewReader(frame, rewriteBudget)
	h.Decode(r, taggedHeaderVersion)
	return h.WrongNode != "" && r.Done() == nil
}

// OnClose implements env.ConnHandler.
func (c *mixedConn) OnClose(err error) { c.handler.OnClose(err) }

func (c *mixedConn) OnMemoryPressure() { c.handler.OnMemoryPressure() }
