package core

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// A copy of a data directory has the same IDs as the original, so its registration looks like a
// restart. The controller tells them apart by whether the registered process is still running (rule
// S18). It does not wait for the session to expire if that process has lost its heartbeat
// connection and the new one has the same endpoints, so a restart after kill -9 stays fast.

const (
	// reconnectGrace is how long a running broker may take to replace a closed heartbeat
	// connection.
	reconnectGrace = 200 * time.Millisecond
	// controllerDiscoveryGrace is how long a running broker may take to find a new controller.
	controllerDiscoveryGrace = time.Second
	// duplicateTimeout is how long a copy waits before it exits, as Kafka's brokers do by default.
	duplicateTimeout = time.Minute
)

// expectReconnect gives a broker without a heartbeat connection time to open one.
func (s *brokerSessions) expectReconnect(id int32, within time.Duration) {
	s.reconnectBy.Set(id, s.broker.env.Loop.Now().Add(within))
}

// isDuplicate reports whether another process that is registered with the same ID may still be
// running.
func (s *brokerSessions) isDuplicate(m *protocol.BrokerRegistrationRequest) bool {
	if mutant.On(mutant.CloneEvictsBroker) {
		return false
	}
	b, id := s.broker, m.BrokerId
	old, known := b.controller.Image().Brokers.Get(id)
	switch {
	case !known || m.IncarnationId == old.Incarnation || m.IncarnationId == b.incarnation:
		return false
	case m.Shutdown == metadata.ShutdownUnreported:
		return false
	case m.Shutdown == metadata.ShutdownClean && m.PreviousBrokerEpoch == old.Epoch:
		return false // the registered process itself closed this directory
	case id == b.self:
		return true
	case !s.isAlive(id):
		return false
	case s.heartbeatConns[id] != nil:
		return true
	case old.Fenced:
		return false
	}
	return hasMoved(old, m) || b.env.Loop.Now() < s.reconnectBy.At(id)
}

// hasMoved reports whether a broker registers other endpoints than the known ones, if there are any.
func hasMoved(old *metadata.Broker, m *protocol.BrokerRegistrationRequest) bool {
	isSame := func(e protocol.BrokerEndpoint, l protocol.BrokerRegistrationListener) bool {
		return e == protocol.BrokerEndpoint(l)
	}
	return old != nil && len(old.EndPoints) > 0 && !slices.EqualFunc(old.EndPoints, m.Listeners, isSame)
}

// mayReachOriginal reports whether the whole cluster may be a copy, whose metadata would lead the
// registering broker and its clients to the original's brokers (rule S52). That ends within a
// session timeout, when each other broker has sent this controller a heartbeat or is fenced.
func (s *brokerSessions) mayReachOriginal(m *protocol.BrokerRegistrationRequest) bool {
	b := s.broker
	brokers := &b.controller.Image().Brokers
	if !hasMoved(brokers.At(m.BrokerId), m) {
		return false
	}
	for id, other := range brokers.All {
		_, hasHeartbeat := s.metadataOffsets.Get(id)
		willResolve := s.isMonitored(id) || b.options.Settings.IsBroker()
		if id != m.BrokerId && !other.Fenced && !hasHeartbeat && willResolve {
			return true
		}
	}
	return false
}

// awaitDuplicate is called for each registration that was rejected as a duplicate, with the time
// since the first. A copy must not wait forever: it would take over at the original's next restart.
func (b *Broker) awaitDuplicate(waited time.Duration, announced *bool) error {
	registered, ok := b.image.Brokers.Get(b.self)
	if ok && waited >= duplicateTimeout && slices.Contains(registered.LogDirs, b.directory.Identity.Directory) {
		return fmt.Errorf("another broker with node.id=%d is running, and %s is a copy of its data directory: %w",
			b.self, b.options.Dir, protocol.ErrDuplicateBrokerRegistration)
	}
	if !*announced && waited > controllerDiscoveryGrace { // a normal restart can wait about that long
		*announced = true
		event.BrokerDuplicateID.Logf(b.env.Log,
			"another broker with node.id=%d is registered: waiting for its session to expire", b.self)
	}
	return nil
}
