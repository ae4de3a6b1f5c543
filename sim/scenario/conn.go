package scenario

import (
	"fmt"
	"math"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/simnet"
	"barnabas/sim/simworld"
)

// Identity is the identity of a connection.
type Identity struct {
	User     string // the TLS principal, if brokers have an authorizer; "" means ANONYMOUS
	ClientID string // "" means "scenario"
	UsesSASL bool   // connect to the SASL listener
	// UsesControllerListener connects to the controller listener of a voter in a cluster.
	UsesControllerListener bool
}

// Conn is a connection to a broker. It connects and reconnects on demand. Responses arrive in
// request order.
type Conn struct {
	*wire.Peer
	Broker int32
	run    *Run
}

// maxFrameBytes exceeds the size of any response in a scenario.
const maxFrameBytes = 64 << 20

// Connect returns a new connection for r's task. If Leader found no broker, it reports a violation.
func (r *Run) Connect(broker int32, who Identity) *Conn {
	if broker == metadata.NoLeader {
		r.Missing("the partition has no leader")
	}
	e, address := r.env, r.Address(broker)
	e.Network = userNetwork{e.Network, who.User}
	if who.UsesSASL {
		address = r.UsersAddress(broker)
	}
	if who.UsesControllerListener {
		address = fmt.Sprintf("%s:%d", simworld.HostName(int(broker)), simworld.ControllerPort)
	}
	if who.ClientID == "" {
		who.ClientID = "scenario"
	}
	c := &Conn{Peer: wire.NewPeer(e, address, who.ClientID, maxFrameBytes, nil), Broker: broker, run: r}
	r.conns = append(r.conns, c)
	return c
}

// To returns this task's default connection to a broker.
func (r *Run) To(broker int32) *Conn {
	for _, c := range r.defaultConns {
		if c.Broker == broker && c.run == r {
			return c
		}
	}
	c := r.Connect(broker, Identity{})
	r.defaultConns = append(r.defaultConns, c)
	return c
}

// Any returns the default connection to a random serving broker.
func (r *Run) Any() *Conn { return r.To(Pick(r, r.Serving()...)) }

// closeConns closes all connections to a broker whose process has ended. After a power loss they
// would otherwise stay half-open.
func (r *Run) closeConns(broker int32) {
	for _, c := range r.conns {
		if c.Broker == broker {
			c.Close()
		}
	}
}

// userNetwork dials with the connection's principal, if it has one.
type userNetwork struct {
	env.Network
	user string
}

func (n userNetwork) Dial(address string, options env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	if n.user != "" {
		options.Listener = simnet.ListenerForSubject(n.user)
	}
	return n.Network.Dial(address, options, copyingHandler{handler})
}

// copyingHandler copies each response out of the network's buffers, so that a scenario may retain
// any part of it.
type copyingHandler struct{ env.ConnHandler }

func (c copyingHandler) OnFrame(f *env.Frame) {
	own := &env.Frame{Bytes: slices.Clone(f.Bytes)}
	f.Release()
	c.ConnHandler.OnFrame(own)
}

// Latest selects the highest version of an API.
const Latest = math.MaxInt16

// Version returns a random version of the request from least to most, clamped to the supported
// range.
func (r *Run) Version(request protocol.Message, least, most int16) int16 {
	api, _ := protocol.APIByKey(request.APIKey())
	most = min(most, api.Max)
	return int16(r.Between(int(min(max(least, api.Min), most)), int(most)))
}

// Sent is a request in flight.
type Sent struct {
	run      *Run
	api      string
	version  int16
	arrived  *task.Signal
	response protocol.Message
	err      error
	At       task.Instant // when it was sent
	Ended    task.Instant // when the response arrived or the connection ended; 0 until then
}

// Send sends a request without waiting for the response.
func (c *Conn) Send(request protocol.Message, version int16) *Sent {
	r := c.run
	api, _ := protocol.APIByKey(request.APIKey())
	s := &Sent{run: r, api: api.Name, version: min(version, api.Max), arrived: task.NewSignal(r.env.Loop), At: r.Now()}
	r.OnRequest(request, s.version)
	c.Peer.Send(request, s.version, time.Hour).Then(func(reply *wire.Reply, err error) {
		if s.Ended, s.err = r.Now(), err; err == nil {
			s.response = reply.Message
			r.checkAgainstFranz(request, s.response, s.version)
		}
		s.arrived.Raise()
	})
	return s
}

// responseTimeout exceeds the longest wait of any request in a scenario.
const responseTimeout = 90 * time.Second

// Wait returns the response, or the error that ended the connection.
func (s *Sent) Wait() (protocol.Message, error) {
	for deadline := s.run.Now().Add(responseTimeout); s.Ended == 0; s.arrived.Wait(s.run.task, deadline) {
		if s.run.Now() >= deadline {
			s.run.Missing("no response to %s after %v", s.api, responseTimeout)
		}
	}
	return s.response, s.err
}

// Await waits for the response, and reports a violation if there is none.
func Await[T protocol.Message](s *Sent) T {
	response, err := s.Wait()
	if err != nil {
		s.run.Wrong("no response to %s v%d: %v", s.api, s.version, err)
	}
	return response.(T)
}

// Call sends a request and returns its response.
func Call[T protocol.Message](c *Conn, request protocol.Message, version int16) T {
	return Await[T](c.Send(request, version))
}
