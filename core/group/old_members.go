package group

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/record"
)

// A member that has outlived a recovery may have read records that the cluster no longer has, and
// would continue behind their offsets. So no membership continues in a new history (rule S54). The
// client rejoins, as after a session timeout, and starts from the group's committed offsets.

// oldMembers finds the members of earlier histories during the replay.
type oldMembers struct {
	isListed bool
	groups   []oldGroup
}

// oldGroup is a group as the earlier histories left it.
type oldGroup struct {
	group    *group
	typed    typedGroup
	removals []func()
}

// noteBatchEpoch lists the members before the first batch of the current history is replayed.
func (s *Groups) noteBatchEpoch(epoch record.LeaderEpoch) {
	if s.options.FirstEpoch == 0 || s.oldMembers.isListed || epoch < s.options.FirstEpoch {
		return
	}
	s.oldMembers.isListed = true
	for _, g := range s.groups.All {
		if typed := g.typed(); typed.numMembers() > 0 {
			s.oldMembers.groups = append(s.oldMembers.groups, oldGroup{g, typed, typed.memberRemovals()})
		}
	}
}

// removeOldMembers schedules the removal of the listed members. Later records may have removed
// them already, and a member that has rejoined with the same ID is another object.
func (s *Groups) removeOldMembers() {
	s.noteBatchEpoch(s.options.FirstEpoch) // the log may have no such batch yet
	for _, old := range s.oldMembers.groups {
		for _, remove := range old.removals {
			s.host.At(s.host.Now(), func() {
				if old.group.typed() == old.typed {
					remove()
				}
			})
		}
	}
	s.oldMembers = oldMembers{}
}

func (c *classicGroup) memberRemovals() []func() {
	var members []*classicMember
	for _, m := range c.members.All {
		members = append(members, m)
	}
	return []func(){func() {
		before := c.members.Len()
		for _, m := range members {
			if c.members.At(m.id) == m {
				_ = c.leave(protocol.MemberIdentity{MemberId: m.id}) // it fails only for an unknown member
			}
		}
		if c.members.Len() < before {
			c.maybeRebalance()
		}
	}}
}

// memberRemovals uses one decision, or the classic members would survive in a downgraded group.
func (c *consumerGroup) memberRemovals() []func() {
	var members []*consumerMember
	for _, m := range c.members.All {
		members = append(members, m)
	}
	return []func(){func() {
		c.removeMembers(slices.DeleteFunc(members, func(m *consumerMember) bool { return c.members.At(m.id) != m })...)
	}}
}

func (c *streamsGroup) memberRemovals() (removals []func()) {
	for _, m := range c.members.All {
		removals = append(removals, func() {
			if c.members.At(m.id) == m {
				c.removeMember(m)
			}
		})
	}
	return removals
}

// memberRemovals returns none, because a share consumer holds no position. It can acknowledge only
// records that it has acquired from the running leader.
func (*shareGroup) memberRemovals() []func() { return nil }
