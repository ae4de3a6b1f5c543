package core

import (
	"time"

	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// heartbeatRelease is the value of BrokerHeartbeatRequest.Release: the minor number of the last release
// that has changed the requests between nodes.
const heartbeatRelease = 10

const oldBrokerLogInterval = time.Minute

// rejectsRelease reports whether the heartbeat is from a release before 0.9, and logs that. The
// controller rejects such heartbeats, so the broker is or becomes fenced: it leads nothing and joins no
// ISR. Release 0.9 states no number, but always sends SafetyConfigs.
func (s *brokerSessions) rejectsRelease(m *protocol.BrokerHeartbeatRequest) bool {
	b := s.broker
	registered := b.controller.Image().Brokers.At(m.BrokerId)
	isCurrentProcess := registered != nil && registered.Epoch == m.BrokerEpoch
	if m.Release != 0 || m.SafetyConfigs != "" || !isCurrentProcess {
		return false
	}
	if now := b.env.Loop.Now(); now >= s.nextOldBrokerLog.At(m.BrokerId) {
		s.nextOldBrokerLog.Set(m.BrokerId, now.Add(oldBrokerLogInterval))
		event.NetworkPeerTooOld.Logf(b.env.Log, "node %d %v", m.BrokerId, wire.ErrOldRelease)
	}
	return true
}
