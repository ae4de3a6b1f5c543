package scenario

import (
	"math"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/simnet"
)

// Who says how a connection shows itself.
type Who struct {
	User     string // as a certificate would tell it, where brokers have an authorizer; "": ANONYMOUS
	ClientID string // "": scenario
	LogsIn   bool   // the connection goes to the listener that asks who clients are
}

// Conn is a connection to a broker. It is made when needed, and again after it ended. Answers come in the order of the requests.
type Conn struct {
	*wire.Peer
	Broker int32
	run    *Run
}

// maxFrameBytes is more than any answer to a scenario has.
const maxFrameBytes = 64 << 20

// Connect returns a new connection, for the task of r.
func (r *Run) Connect(broker int32, who Who) *Conn {
	e, address := r.env, r.Address(broker)
	e.Network = userNetwork{e.Network, who.User}
	if who.LogsIn {
		address = r.UsersAddress(broker)
	}
	if who.ClientID == "" {
		who.ClientID = "scenario"
	}
	c := &Conn{Peer: wire.NewPeer(e, address, who.ClientID, maxFrameBytes), Broker: broker, run: r}
	r.conns = append(r.conns, c)
	return c
}

// To returns the usual connection of this task to a broker.
func (r *Run) To(broker int32) *Conn {
	for _, c := range r.defaultConns {
		if c.Broker == broker && c.run == r {
			return c
		}
	}
	c := r.Connect(broker, Who{})
	r.defaultConns = append(r.defaultConns, c)
	return c
}

// Any returns the usual connection to a drawn broker that serves.
func (r *Run) Any() *Conn { return r.To(Pick(r, r.Serving()...)) }

// closeConns closes all connections to a broker whose process is gone. After a power loss nobody would tell them.
func (r *Run) closeConns(broker int32) {
	for _, c := range r.conns {
		if c.Broker == broker {
			c.Close()
		}
	}
}

// userNetwork is how a scenario dials: as a user that brokers know by name, if it has one.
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

// copyingHandler copies each answer out of the network's memory, so that a scenario may keep any part of it.
type copyingHandler struct{ env.ConnHandler }

func (c copyingHandler) OnFrame(f *env.Frame) {
	own := &env.Frame{Bytes: slices.Clone(f.Bytes)}
	f.Release()
	c.ConnHandler.OnFrame(own)
}

// Latest stands for the greatest version that a request has.
const Latest = math.MaxInt16

// Version draws a version of the request, from least to most as far as it has these.
func (r *Run) Version(request protocol.Message, least, most int16) int16 {
	api, _ := protocol.APIByKey(request.APIKey())
	most = min(most, api.Max)
	return int16(r.Between(int(min(max(least, api.Min), most)), int(most)))
}

// Sent is a request that is on its way.
type Sent struct {
	run      *Run
	api      string
	version  int16
	arrived  *task.Signal
	response protocol.Message
	err      error
	At       task.Instant // when it was sent
	Ended    task.Instant // when the answer came, or the connection ended; 0: not yet
}

// Send sends a request, and does not wait for the answer.
func (c *Conn) Send(request protocol.Message, version int16) *Sent {
	r := c.run
	api, _ := protocol.APIByKey(request.APIKey())
	s := &Sent{run: r, api: api.Name, version: min(version, api.Max), arrived: task.NewSignal(r.env.Loop), At: r.Now()}
	r.Asked(request, s.version)
	c.Peer.Send(request, s.version, time.Hour).Then(func(reply *wire.Reply, err error) {
		if s.Ended, s.err = r.Now(), err; err == nil {
			s.response = reply.Message
			r.checkAgainstFranz(request, s.response, s.version)
		}
		s.arrived.Raise()
	})
	return s
}

// responseTimeout is longer than any request of a scenario waits.
const responseTimeout = 90 * time.Second

// Wait returns the answer, or why the connection ended without one.
func (s *Sent) Wait() (protocol.Message, error) {
	for deadline := s.run.Now().Add(responseTimeout); s.Ended == 0; s.arrived.Wait(s.run.task, deadline) {
		if s.run.Now() >= deadline {
			s.run.Missing("%s has no answer after %v", s.api, responseTimeout)
		}
	}
	return s.response, s.err
}

// Answer returns the answer, and reports it if there is none.
func Answer[T protocol.Message](s *Sent) T {
	response, err := s.Wait()
	if err != nil {
		s.run.Wrong("%s in version %d has no answer: %v", s.api, s.version, err)
	}
	return response.(T)
}

// Ask sends a request and returns its answer.
func Ask[T protocol.Message](c *Conn, request protocol.Message, version int16) T {
	return Answer[T](c.Send(request, version))
}
