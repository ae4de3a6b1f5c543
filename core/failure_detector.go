package core

import (
	"errors"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/raft"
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
// with a colocated broker. So it suspects all brokers. A standby controller suspects the quorum
// leader's broker as soon as the leader refuses its fetches, so that the confirmation overlaps with
// the election.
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

// suspicion is a check in progress of whether a broker has crashed. A heartbeat ends it.
type suspicion struct {
	raisedAt      task.Instant // the latest reason for it
	refusingSince task.Instant // when the current series of refusals began, or task.Never
}

// verdict records that a broker's process was declared dead.
type verdict struct {
	epoch int64 // broker epoch of the process
	at    task.Instant
}

// trackConnection records a broker's heartbeat connection, and suspects the broker when it closes.
func (s *brokerSessions) trackConnection(id int32, c *wire.Connection) {
	if s.heartbeatConns[id] == c {
		return
	}
	s.heartbeatConns[id] = c
	c.OnDisconnect(func() {
		if s.heartbeatConns[id] == c {
			delete(s.heartbeatConns, id)
			s.expectReconnect(id, reconnectGrace)
			if s.broker.quorum.IsLeader() {
				s.suspect(id)
			}
		}
	})
}

// suspectAll probes all brokers after a controller failover. A node that has just started skips
// this, because the others may still be starting too. A dedicated controller need not: it probes
// only brokers that have accepted a connection from it before.
func (s *brokerSessions) suspectAll() {
	b := s.broker
	if b.options.Settings.IsBroker() && b.env.Loop.Now().Sub(b.startedAt) < s.timeout() {
		return
	}
	for id := range b.controller.Image().Brokers.All {
		s.suspect(id)
	}
}

// suspect checks whether a broker has crashed, and fences it if so and if this node is the active
// controller by then.
func (s *brokerSessions) suspect(id int32) {
	b := s.broker
	now := b.env.Loop.Now()
	if c := s.suspicions.At(id); c != nil {
		c.raisedAt = now
		return
	}
	if !s.canSuspect(id) {
		return
	}
	c := &suspicion{raisedAt: now, refusingSince: task.Never}
	s.suspicions.Set(id, c)
	b.env.Loop.Go("probe a suspected broker", func(t *task.Task) {
		if s.isDead(t, id, c) {
			s.verdicts[id] = verdict{b.latestImage().Brokers.At(id).Epoch, b.env.Loop.Now()}
			event.ControllerBrokerUnreachable.Logf(b.env.Log,
				"broker %d refuses connections and sends no heartbeats: fencing it and moving "+
					"its leaderships", id)
			s.fence(id)
		}
		if s.suspicions.At(id) == c {
			s.suspicions.Delete(id)
		}
	})
}

// canSuspect reports whether this node is or may become the active controller, and may then fence
// the broker. A process that was declared dead and turned out to be alive is exempt for a session
// timeout, so that false positives cannot fence it repeatedly. A restarted broker is not.
func (s *brokerSessions) canSuspect(id int32) bool {
	b := s.broker
	broker, isRegistered := b.latestImage().Brokers.Get(id)
	if !isRegistered || broker.Fenced || id == b.self || b.isStopped() {
		return false
	}
	if v, ok := s.verdicts[id]; ok && v.epoch == broker.Epoch && b.env.Loop.Now().Sub(v.at) < s.timeout() {
		return false
	}
	if b.quorum.IsLeader() {
		return !s.fencing.At(id)
	}
	leader := b.quorum.Leader()
	return !b.quorum.IsObserver() && (leader == id || leader == b.self || leader == raft.NoVoter)
}

// isDead reports whether the broker has refused connections for crashConfirmationTime without
// sending a heartbeat. One dial that is not refused does not clear the broker, because an exiting
// process may close its heartbeat connection before its listener.
func (s *brokerSessions) isDead(t *task.Task, id int32, c *suspicion) bool {
	b := s.broker
	for ; s.suspicions.At(id) == c; t.Sleep(b.env.Loop.Now().Add(crashProbeInterval)) {
		address, known := s.reachableAddress(id)
		if !known {
			return false
		}
		isRefused := errors.Is(b.probe(t, address), env.ErrRefused)
		now := b.env.Loop.Now()
		switch age := now.Sub(c.raisedAt); {
		case s.suspicions.At(id) != c || !s.canSuspect(id) || age >= s.timeout():
			return false
		case isRefused:
			c.refusingSince = min(c.refusingSince, now)
			if b.quorum.IsLeader() && now.Sub(c.refusingSince) >= crashConfirmationTime {
				return true
			}
		case age >= crashConfirmationTime:
			return false
		default:
			c.refusingSince = task.Never
		}
	}
	return false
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

func (discardHandler) OnMemoryPressure() {}
