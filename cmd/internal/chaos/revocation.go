package chaos

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/client"
)

// groupMembers has the members of each group, by its name.
type groupMembers map[string][]client.Member

// listMembers describes the groups whose members own partitions, which excludes share groups. A group
// that cannot be described has no members, so an error can only leave a rebalance untested.
func listMembers(s *client.Session) groupMembers {
	all := make(groupMembers)
	listed, _ := s.Admin.ListGroups(s.Ctx)
	for name := range listed {
		// Each request fails for a group of another protocol.
		names := []string{name}
		if response, err := (&kmsg.DescribeGroupsRequest{Groups: names}).RequestWith(s.Ctx, s.Client); err == nil {
			for _, g := range response.Groups {
				all[name] = append(all[name], client.ClassicMembers(&g)...)
			}
		}
		if response, err := (&kmsg.ConsumerGroupDescribeRequest{Groups: names}).RequestWith(s.Ctx, s.Client); err == nil {
			for _, g := range response.Groups {
				all[name] = append(all[name], client.ConsumerMembers(&g)...)
			}
		}
		if response, err := (&kmsg.StreamsGroupDescribeRequest{Groups: names}).RequestWith(s.Ctx, s.Client); err == nil {
			for _, g := range response.Groups {
				all[name] = append(all[name], client.StreamsMembers(&g)...)
			}
		}
	}
	return all
}

// hasRevocation reports whether a partition has moved away from a member that is still in its group.
// The new owner must be known, because a group shows no assignments during a rebalance.
func hasRevocation(before, after groupMembers) bool {
	for name, members := range after {
		for _, old := range before[name] {
			isSame := func(m client.Member) bool { return m.ID == old.ID }
			hasTakenOver := func(m client.Member) bool { return m.ID != old.ID && sharePartition(m, old) }
			if slices.ContainsFunc(members, isSame) && slices.ContainsFunc(members, hasTakenOver) {
				return true
			}
		}
	}
	return false
}

func sharePartition(a, b client.Member) bool {
	for topic, partitions := range a.Assignment {
		if slices.ContainsFunc(partitions, func(p int32) bool { return slices.Contains(b.Assignment[topic], p) }) {
			return true
		}
	}
	return false
}
