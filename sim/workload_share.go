package sim

import (
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
)

// Some runs have a share group. Package linearizability checks its delivery guarantees.

// shareWorkload holds the model and the clients of the share group.
type shareWorkload struct {
	model     *client.ShareGroupModel
	admin     *client.ShareAdmin
	consumers []*client.ShareConsumer
}

// startShareGroup starts the plan's share consumers and their admin client.
func (s *simulation) startShareGroup() {
	stopAt := instant(s.Plan.Virtual)
	for i := range s.Plan.Clients {
		for _, p := range s.Plan.Clients[i].ShareConsumers {
			if s.shareGroup == nil {
				s.shareGroup = &shareWorkload{model: client.NewShareGroupModel(s.shareGroupPlan())}
			}
			s.shareGroup.consumers = append(s.shareGroup.consumers, s.Clients[i].StartShareConsumer(s.shareGroup.model, p, stopAt))
		}
	}
	if s.shareGroup != nil {
		s.probeIfReplicated("share-group")
		s.shareGroup.admin = s.machines.StartClient(s.clientOptions(machine.ShareAdminID, 12)).StartShareAdmin(s.shareGroup.model, stopAt)
	}
}

// shareGroupPlan chooses the parameters of the share group.
func (s *simulation) shareGroupPlan() client.ShareGroupPlan {
	choose := func(n, key uint64) uint64 { return s.kernel.Random.Below(n, rng.StreamShareGroups, 1<<32+key) }
	return client.ShareGroupPlan{
		LockDuration: planinfo.ShareLockDuration, SessionTimeout: planinfo.ShareSessionTimeout, MaxDeliveries: int16(s.Config().Int("group.share.delivery.count.limit")), LeaderEpoch: s.localLeaderEpochAt,
		Partitions: 1 + int32(choose(3, 1)), AddsPartition: choose(2, 2) == 0, StartsAtLatest: choose(2, 3) == 0,
		ReadCommitted: choose(2, 4) == 0, ResetsOffsets: choose(2, 5) == 0,
	}
}

// localLeaderEpochAt returns the epoch in which the broker at the address believes that it leads
// the partition.
func (s *simulation) localLeaderEpochAt(p ledger.Partition, address string) (epoch int32, ok bool) {
	for _, b := range s.machines.Brokers {
		if b.Address != address || !b.Up {
			continue
		}
		topic := b.Process.Image().Topics.At(p.Topic)
		if topic == nil {
			return -1, false
		}
		if replica := b.Process.Replicas().Find(topic.ID, p.Index); replica != nil && replica.IsLeader() {
			_, epoch := replica.Leader()
			return int32(epoch), true
		}
	}
	return -1, false
}

// pendingShareGroup describes unfinished work of the share group, or returns "".
func (s *simulation) pendingShareGroup() string {
	if s.shareGroup == nil {
		return ""
	}
	if !s.shareGroup.admin.Done() {
		return s.shareGroup.admin.Pending()
	}
	for _, one := range s.shareGroup.consumers {
		if !one.Done() {
			return one.Pending()
		}
	}
	return ""
}
