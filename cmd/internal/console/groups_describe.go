package console

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/client"
)

// describeGroups fills in the members of the groups that are not described yet. Each protocol has
// its own request.
func (c *console) describeGroups(t *topology, l *groupList) {
	request := func(protocol string, build func(names []string) kmsg.Request) func(*broker) kmsg.Request {
		return func(b *broker) kmsg.Request {
			var names []string
			for _, g := range l.groups {
				if g.coordinator == b.ID && g.protocol == protocol && !g.isDescribed {
					names = append(names, g.name)
				}
			}
			if names == nil {
				return nil
			}
			return build(names)
		}
	}
	gather(c, t, &l.warnings, request("classic", func(names []string) kmsg.Request {
		return &kmsg.DescribeGroupsRequest{Groups: names}
	}), l.mergeClassic)
	gather(c, t, &l.warnings, request("consumer", func(names []string) kmsg.Request {
		return &kmsg.ConsumerGroupDescribeRequest{Groups: names}
	}), l.mergeConsumer)
	gather(c, t, &l.warnings, request("share", func(names []string) kmsg.Request {
		return &kmsg.ShareGroupDescribeRequest{GroupIDs: names}
	}), l.mergeShare)
	gather(c, t, &l.warnings, request("streams", func(names []string) kmsg.Request {
		return &kmsg.StreamsGroupDescribeRequest{Groups: names}
	}), l.mergeStreams)
}

// setDescription records the result of describing a group.
func (l *groupList) setDescription(name string, code int16, state string, epoch int32, members []client.Member) {
	g := l.group(name)
	if g == nil || code == kerr.GroupIDNotFound.Code || !l.warnings.check("members of a group", code) {
		return
	}
	slices.SortFunc(members, func(a, b client.Member) int { return cmp.Compare(a.ID, b.ID) })
	for _, m := range members {
		for _, partitions := range m.Assignment {
			slices.Sort(partitions)
		}
	}
	g.isDescribed, g.state, g.epoch, g.members = true, state, epoch, members
}

func (l *groupList) mergeClassic(_ *broker, response *kmsg.DescribeGroupsResponse) {
	for _, g := range response.Groups {
		l.setDescription(g.Group, g.ErrorCode, g.State, 0, client.ClassicMembers(&g))
	}
}

func (l *groupList) mergeConsumer(_ *broker, response *kmsg.ConsumerGroupDescribeResponse) {
	for _, g := range response.Groups {
		l.setDescription(g.Group, g.ErrorCode, g.State, g.Epoch, client.ConsumerMembers(&g))
	}
}

func (l *groupList) mergeShare(_ *broker, response *kmsg.ShareGroupDescribeResponse) {
	for _, g := range response.Groups {
		l.setDescription(g.GroupID, g.ErrorCode, g.GroupState, g.GroupEpoch, client.ShareMembers(&g))
	}
}

func (l *groupList) mergeStreams(_ *broker, response *kmsg.StreamsGroupDescribeResponse) {
	for _, g := range response.Groups {
		l.setDescription(g.Group, g.ErrorCode, g.State, g.Epoch, client.StreamsMembers(&g))
	}
}
