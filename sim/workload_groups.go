package sim

import (
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/generate/rng"
)

// startGroupAdmin starts a client that administers consumer groups, in half of the runs that have
// any.
func (s *simulation) startGroupAdmin() {
	if len(s.Plan.Groups()) == 0 || s.kernel.Random.OneIn(2, rng.StreamGroupOperator) {
		return
	}
	operated := client.GroupAdminPlan{Topic: s.Plan.Topics[0], StopAt: instant(s.Plan.Virtual)}
	for _, name := range s.Plan.Groups() {
		if parts := s.partitionsWithRetainedOffsets(name); parts != nil {
			operated.Watched = append(operated.Watched, client.WatchedGroup{Group: name, Partitions: parts})
		}
	}
	s.machines.StartClient(s.clientOptions(machine.GroupAdminID, 13)).StartGroupAdmin(operated)
}

// partitionsWithRetainedOffsets returns the partitions that a group consumes, or nil if its offsets
// may expire.
func (s *simulation) partitionsWithRetainedOffsets(group string) (parts []ledger.Partition) {
	for _, m := range s.MembersOf(group) {
		if !m.KeepsOffsets() {
			return nil
		}
		parts = m.SubscribedPartitions()
	}
	return parts
}
