package core

import (
	"errors"
	"fmt"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// A broker that dies need not be missed for a whole session. Its machine closes its connections, and refuses new ones. So the controller
// becomes suspicious when the connection ends on which a broker's heartbeats came, and dials the broker. Only if that is refused for a while,
// and no heartbeat comes meanwhile, the broker is dead. Anything else proves nothing: a machine that gives no answer may be cut off, and a
// process that takes the connection lives.
//
// A new controller has no connections yet, and the one before may have died together with its broker. So it suspects everybody.
//
// A refused connection is evidence only at an address that is reachable from this node; see failure_detector_probe.go.

const (
	// crashConfirmationTime is how long a broker refuses connections before it counts as dead. One that lives sends a heartbeat at once when it has lost
	// the connection for them.
	crashConfirmationTime = time.Second
	// crashProbeInterval is how long to wait between two looks.
	crashProbeInterval = 100 * time.Millisecond
)

// trackConnection notes on which connection a broker's heartbeats come.
func (s *brokerSessions) trackConnection(id int32, c *wire.Connection) {
	if s.heartbeatConns.At(id) == c {
		return
	}
	s.heartbeatConns.Set(id, c)
	c.OnDisconnect(func() {
		if s.heartbeatConns.At(id) == c {
			s.heartbeatConns.Delete(id)
			s.expectReconnect(id, reconnectGrace)
			s.suspect(id)
		}
	})
}

// suspectAll has a new controller look who is there. One that has just started leaves the others their time: they may be starting, too.
func (s *brokerSessions) suspectAll() {
	if s.broker.env.Loop.Now().Sub(s.broker.startedAt) < s.timeout() {
		return
	}
	for id := range s.broker.controller.Image().Brokers.All {
		s.suspect(id)
	}
}

// suspect looks whether a broker is dead, at most once in a session's time: nothing that goes wrong with this may take a broker out of
// service again and again.
func (s *brokerSessions) suspect(id int32) {
	b := s.broker
	last, was := s.lastSuspected.Get(id)
	if now := b.env.Loop.Now(); id == b.self || !b.quorum.IsLeader() || was && now.Sub(last) < s.timeout() {
		return
	}
	s.lastSuspected.Set(id, b.env.Loop.Now())
	b.env.Loop.Go("look whether a broker lives", func(t *task.Task) {
		if s.isDead(t, id) {
			b.env.Talk.Say(fmt.Sprintf("broker %d is dead: it refuses connections, and sends no heartbeats; others lead its partitions now", id))
			s.fence(id)
		}
	})
}

// isDead returns true when the broker has refused connections for long enough, without a heartbeat.
func (s *brokerSessions) isDead(t *task.Task, id int32) bool {
	b := s.broker
	term, lastHeartbeat, firstRefusal := s.term, s.lastHeartbeat.At(id), b.env.Loop.Now()
	for {
		address, known := s.reachableAddress(id)
		if !known {
			return false
		}
		err := b.probe(t, address)
		broker, registered := b.controller.Image().Brokers.Get(id)
		if !errors.Is(err, env.ErrRefused) || s.term != term || s.lastHeartbeat.At(id) != lastHeartbeat || !registered || broker.Fenced || b.isStopped() {
			return false
		}
		if b.env.Loop.Now().Sub(firstRefusal) >= crashConfirmationTime {
			return true
		}
		t.Sleep(b.env.Loop.Now().Add(crashProbeInterval))
	}
}

// probe opens a connection to address and closes it at once.
func (b *Broker) probe(t *task.Task, address string) error {
	c, err := b.env.Network.Dial(address, env.ConnOptions{FrameBytesMax: 1, FramesHeldMax: 1}, discardHandler{}).Wait(t)
	if err == nil {
		c.Close()
	}
	return err
}

// discardHandler is whom a connection belongs to that only shows that it can be made.
type discardHandler struct{}

func (discardHandler) OnFrame(f *env.Frame) { f.Release() }
func (discardHandler) OnClose(error)        {}
