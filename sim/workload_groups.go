package sim

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/client"
	"barnabas/sim/internal/rng"
	"barnabas/sim/ledger"
)

// offsetsTopic is the internal topic that stores consumer groups.
var offsetsTopic = protocol.ConsumerOffsets.String()

// coordinatorEpochAt reports whether the broker at the address is the group's coordinator, and
// returns a number that changes with each coordinator change.
func (s *simulation) coordinatorEpochAt(group, address string) (reign int32, ok bool) {
	image := s.committedImage()
	if image == nil {
		return int32(s.brokers[0].starts), s.brokers[0].up
	}
	t := image.Topics.At(offsetsTopic)
	if t == nil {
		return 0, false
	}
	p := t.Partitions.At(coordinatorPartition(group, t.Partitions.Len()))
	if s.leaderReplica(p) == nil || s.zombieOf(p.Leader) != nil {
		return 0, false
	}
	return p.LeaderEpoch, s.addressOf(s.broker(p.Leader)) == address
}

// coordinatorPartition returns the partition of an internal topic that stores the key. It uses
// Java's String.hashCode, assuming ASCII.
func coordinatorPartition(group string, partitions int) int32 {
	hash := int32(0)
	for _, c := range []byte(group) {
		hash = 31*hash + int32(c)
	}
	return int32(max(int64(hash), -int64(hash)) % int64(partitions))
}

// startGroupAdmin starts a client that administers consumer groups, in half of the runs that have
// any.
func (s *simulation) startGroupAdmin() {
	if len(s.plan.Groups()) == 0 || s.kernel.Random.OneIn(2, rng.StreamGroupOperator) {
		return
	}
	operated := client.GroupAdminPlan{Topic: s.plan.Topics[0], StopAt: task.Instant(0).Add(s.plan.Virtual)}
	for _, name := range s.plan.Groups() {
		if parts := s.partitionsWithRetainedOffsets(name); parts != nil {
			operated.Watched = append(operated.Watched, client.WatchedGroup{Group: name, Partitions: parts})
		}
	}
	s.startClient(s.clientOptions(groupAdminID, 13)).StartGroupAdmin(operated)
}

// partitionsWithRetainedOffsets returns the partitions that a group consumes, or nil if its offsets
// may expire.
func (s *simulation) partitionsWithRetainedOffsets(group string) (parts []ledger.Partition) {
	for _, m := range s.groupMembers() {
		if m.Group() == group {
			if !m.KeepsOffsets() {
				return nil
			}
			parts = m.SubscribedPartitions()
		}
	}
	return parts
}

// groupMembers returns the members of all consumer groups.
func (s *simulation) groupMembers() (all []*client.Member) {
	for _, c := range s.clients {
		all = append(all, c.Members...)
	}
	return all
}

// pendingGroups describes a group that is not stable or has not consumed everything, or returns "".
func (s *simulation) pendingGroups() string {
	members := s.groupMembers()
	for _, name := range s.plan.Groups() {
		generations := make(map[int32]bool)
		owned := make(map[ledger.Partition]bool)
		var reads []ledger.Partition
		for _, m := range members {
			if m.Group() != name {
				continue
			}
			if reason := m.Pending(); reason != "" {
				return reason
			}
			reads = m.SubscribedPartitions()
			generations[m.Generation()] = true
			for _, p := range m.OwnedPartitions() {
				owned[p] = true
			}
		}
		if len(generations) > 1 {
			return fmt.Sprintf("the members of group %s are in %d different generations", name, len(generations))
		}
		if !s.topicExists(reads[0].Topic) {
			continue // no producer has auto-created the topic
		}
		for _, p := range reads {
			if !owned[p] {
				return fmt.Sprintf("%s is not assigned to any member of group %s", p, name)
			}
		}
	}
	return ""
}

// topicExists reports whether any broker that is up knows the topic.
func (s *simulation) topicExists(topic string) bool {
	for _, b := range s.brokers {
		if b.up && b.process.Image().Topics.At(topic) != nil {
			return true
		}
	}
	return false
}
