package core

import (
	"barnabas/core/metadata"
	"barnabas/core/task"
)

// A dedicated controller does not know which of a broker's listeners it can reach: one may be
// advertised for clients only, and a firewall may reject all of them. So it probes each
// registration while the broker is unfenced, and later treats a refused connection as a crash only
// at the address that accepted the probe. Standby controllers probe too, so that failover is still
// fast right after an election. If no address accepts, only the session timeout fences the broker.

// reachability is the result of probing one broker registration.
type reachability struct {
	epoch   int64  // broker epoch of the registration
	address string // empty until a probe succeeds
}

// reachableAddress returns the address at which a refused connection indicates that the broker has
// crashed. A node that is a broker itself uses the inter-broker listener, which replication needs.
func (s *brokerSessions) reachableAddress(id int32) (address string, known bool) {
	b := s.broker
	if b.options.Settings.IsBroker() {
		return b.interBrokerAddress(id)
	}
	r := s.reachable[id]
	return r.address, r.address != "" && r.epoch == b.brokerEpoch(id)
}

// probeBrokers starts a probe for each unfenced broker whose registration has none yet.
func (s *brokerSessions) probeBrokers() {
	b := s.broker
	if b.options.Settings.IsBroker() {
		return
	}
	for id, broker := range b.image.Brokers.All {
		if r, ok := s.reachable[id]; !broker.Fenced && (!ok || r.epoch != broker.Epoch) {
			s.reachable[id] = reachability{epoch: broker.Epoch}
			b.env.Loop.Go("probe a broker's listeners", func(t *task.Task) { s.probeListeners(t, broker) })
		}
	}
}

// probeListeners tries the broker's listeners once per session timeout, until one accepts or the
// broker is fenced or registers again.
func (s *brokerSessions) probeListeners(t *task.Task, broker *metadata.Broker) {
	b := s.broker
	isCurrent := func() bool { return b.brokerEpoch(broker.ID) == broker.Epoch && !b.isStopped() }
	for isCurrent() {
		if b.image.Brokers.At(broker.ID).Fenced {
			delete(s.reachable, broker.ID) // probed again when it is unfenced
			return
		}
		for _, e := range broker.EndPoints {
			address := joinAddress(e.Host, int32(e.Port))
			if b.probe(t, address) == nil && isCurrent() {
				s.reachable[broker.ID] = reachability{broker.Epoch, address}
				return
			}
		}
		t.Sleep(b.env.Loop.Now().Add(s.timeout()))
	}
}
