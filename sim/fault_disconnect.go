package sim

import (
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// injectDisconnect injects plan.Disconnect. checkLeaks finds the memory that the broker fails to
// release afterwards.
func (s *simulation) injectDisconnect(b *broker, f *plan.Fault) {
	if !b.Up || !s.Plan.Keeps(int(b.ID)) {
		return
	}
	var partitions []ledger.Partition
	for _, topic := range s.Plan.Topics {
		for index := range planinfo.PartitionsPerTopic(s.Plan) {
			partitions = append(partitions, ledger.Partition{Topic: topic, Index: index})
		}
	}
	s.countFault("Disconnect")
	s.helperClient(stalledClientID, 0).FetchAndDisconnect(b.Address, partitions, int(f.Number), f.For)
}
