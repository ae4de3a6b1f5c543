package sim

import (
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// injectDisconnect injects plan.Disconnect. checkLeaks finds the memory that the broker fails to
// release afterwards.
func (s *simulation) injectDisconnect(b *broker, f *plan.Fault) {
	if !b.up || !s.plan.Keeps(int(b.id)) {
		return
	}
	if s.stalledClient == nil {
		s.stalledClient = s.startClient(s.clientOptions(stalledClientID, 0))
		s.stalledClientNode = s.clientNodes[len(s.clientNodes)-1]
	}
	var partitions []ledger.Partition
	for _, topic := range s.plan.Topics {
		for index := range partitionsPerTopic(s.plan) {
			partitions = append(partitions, ledger.Partition{Topic: topic, Index: index})
		}
	}
	s.countFault("Disconnect")
	s.stalledClientNode.Poke()
	s.stalledClient.FetchAndDisconnect(s.addressOf(b), partitions, int(f.Number), f.For)
}
