package core

import (
	"errors"
	"fmt"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// The controller can detect a crashed broker before its session expires, because the broker's host
// closes its connections and refuses new ones. When a heartbeat connection closes, the controller
// suspects the broker and dials it. The broker is declared dead only if connections are refused for
// crashConfirmationTime and no heartbeat arrives. Other outcomes prove nothing: a host that does
// not respond may be partitioned, and a process that accepts the connection is alive.
//
// A new controller has no heartbeat connections yet, and its predecessor may have crashed together
// with a colocated broker. So it suspects all brokers.
//
// A refused connection is evidence only at an address that is reachable from this node; see
// failure_detector_probe.go.

const (
	// crashConfirmationTime is how long a broker must refuse connections to be declared dead. A
	// live broker sends a heartbeat as soon as it loses its heartbeat connection.
	crashConfirmationTime = time.Second
	// crashProbeInterval is the delay between two dials.
	crashProbeInterval = 100 * time.Millisecond
)

// trackConnection records a broker's heartbeat connection, and suspects the broker when it closes.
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

// suspectAll probes all brokers after a controller failover. A node that has just started skips
// this, because the others may still be starting too.
func (s *brokerSessions) suspectAll() {
	if s.broker.env.Loop.Now().Sub(s.broker.startedAt) < s.timeout() {
		return
	}
	for id := range s.broker.controller.Image().Brokers.All {
		s.suspect(id)
	}
}

// suspect checks whether a broker has crashed, and fences it if so. It runs at most once per
// session timeout, so that false positives cannot fence a broker repeatedly.
func (s *brokerSessions) suspect(id int32) {
	b := s.broker
	last, was := s.lastSuspected.Get(id)
	if now := b.env.Loop.Now(); id == b.self || !b.quorum.IsLeader() || was && now.Sub(last) < s.timeout() {
		return
	}
	s.lastSuspected.Set(id, b.env.Loop.Now())
	b.env.Loop.Go("look whether a broker lives", func(t *task.Task) {
		if s.isDead(t, id) {
			b.env.Talk.Say(fmt.Sprintf("broker %d refuses connections and sends no heartbeats: fencing it and moving "+
				"its leaderships", id))
			s.fence(id)
		}
	})
}

// isDead reports whether the broker refuses connections for crashConfirmationTime without sending a
// heartbeat.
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

// discardHandler is the handler of a probe connection, which carries no traffic.
type discardHandler struct{}

func (discardHandler) OnFrame(f *env.Frame) { f.Release() }
func (discardHandler) OnClose(error)        {}
