package group

import (
	"slices"

	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// A member that has outlived a recovery may have read records that the cluster no longer has, and
// would continue behind their offsets. So no membership continues in a new history (rule S54). The
// client rejoins, as after a session timeout, and starts from the group's committed offsets.

// oldMembers finds the members of earlier histories during the replay, and then removes them.
type oldMembers struct {
	isListed bool
	groups   []oldGroup // until the replay has ended
	pending  int        // groups whose removal is scheduled
}

// oldGroup is a group as the earlier histories left it.
type oldGroup struct {
	group *group
	typed typedGroup
	memberRemoval
}

// memberRemoval removes those of a group's former members that it still has.
type memberRemoval struct {
	count  func() int
	remove func() // as many as fit into a decision
}

func (o oldGroup) hasMembers() bool { return o.group.typed() == o.typed && o.count() > 0 }

// HasOldMembers reports whether members from before a recovery await their removal, which needs a
// writable log. Until then no request may be served, because it could come from one of them.
func (s *Groups) HasOldMembers() bool { return s.oldMembers.pending > 0 }

// noteBatchEpoch lists the members before the first batch of the current history is replayed.
func (s *Groups) noteBatchEpoch(epoch record.LeaderEpoch) {
	if s.options.FirstEpoch == 0 || s.oldMembers.isListed || epoch < s.options.FirstEpoch {
		return
	}
	s.oldMembers.isListed = true
	for _, g := range s.groups.All {
		if typed := g.typed(); typed.numMembers() > 0 {
			s.oldMembers.groups = append(s.oldMembers.groups, oldGroup{g, typed, typed.removalOfMembers()})
		}
	}
}

// removeOldMembers schedules the removal of the listed members that no later record has removed.
func (s *Groups) removeOldMembers() {
	s.noteBatchEpoch(s.options.FirstEpoch) // the log may have no such batch yet
	for _, old := range s.oldMembers.groups {
		s.scheduleRemoval(old)
	}
	s.oldMembers.groups = nil
}

func (s *Groups) scheduleRemoval(old oldGroup) {
	if !old.hasMembers() {
		return
	}
	s.oldMembers.pending++
	s.host.At(s.host.Now(), func() {
		s.oldMembers.pending--
		if old.hasMembers() { // their sessions may have expired meanwhile
			old.remove()
			s.scheduleRemoval(old)
		}
	})
}

// newMemberRemoval applies remove to those of the present members that remain by then. A member
// that has rejoined with the same ID is another object, and stays.
func newMemberRemoval[M any](members *ordered.Map[string, *M], idOf func(*M) string, remove func([]*M)) memberRemoval {
	var listed []*M
	for _, m := range members.All {
		listed = append(listed, m)
	}
	remaining := func() []*M {
		listed = slices.DeleteFunc(listed, func(m *M) bool { return members.At(idOf(m)) != m })
		return listed
	}
	return memberRemoval{count: func() int { return len(remaining()) }, remove: func() { remove(remaining()) }}
}

func (c *classicGroup) removalOfMembers() memberRemoval {
	return newMemberRemoval(&c.members, func(m *classicMember) string { return m.id }, func(members []*classicMember) {
		for _, m := range members {
			_ = c.leave(protocol.MemberIdentity{MemberId: m.id}) // it fails only for an unknown member
		}
		c.maybeRebalance()
	})
}

// removalOfMembers uses one decision, or the classic members would survive in a downgraded group.
func (c *consumerGroup) removalOfMembers() memberRemoval {
	return newMemberRemoval(&c.members, func(m *consumerMember) string { return m.id },
		func(members []*consumerMember) { c.removeMembers(members...) })
}

func (c *streamsGroup) removalOfMembers() memberRemoval {
	return newMemberRemoval(&c.members, func(m *streamsMember) string { return m.id },
		func(members []*streamsMember) { c.removeMember(members[0]) })
}

// removalOfMembers removes none, because a share consumer holds no position. It can acknowledge only
// records that it has acquired from the running leader.
func (*shareGroup) removalOfMembers() memberRemoval {
	return memberRemoval{count: func() int { return 0 }}
}
