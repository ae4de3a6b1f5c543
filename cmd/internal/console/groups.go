package console

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/client"
)

// groupList is a sample of all groups and their members.
type groupList struct {
	groups     []*group // sorted by name
	isComplete bool     // every broker listed its groups
	warnings   warnings
}

type group struct {
	name        string
	protocol    string // classic, consumer, share or streams
	state       string
	coordinator int32
	subscribes  bool // its members consume whole topics, or once did

	isDescribed bool            // the fields below are known
	epoch       int32           // 0 for a classic group
	members     []client.Member // sorted by ID
}

const (
	stateEmpty  = "Empty"
	stateStable = "Stable"
)

func (l *groupList) group(name string) *group {
	if i, found := slices.BinarySearchFunc(l.groups, name, func(g *group, name string) int { return cmp.Compare(g.name, name) }); found {
		return l.groups[i]
	}
	return nil
}

func (g *group) isRebalancing() bool {
	return slices.Contains([]string{"PreparingRebalance", "CompletingRebalance", "Assigning", "Reconciling"}, g.state)
}

func (g *group) hasSameAssignment(other *group) bool {
	return g.epoch == other.epoch && slices.EqualFunc(g.members, other.members, func(a, b client.Member) bool {
		return a.ID == b.ID && maps.EqualFunc(a.Assignment, b.Assignment, slices.Equal)
	})
}

// groupsPace is the number of groups and members that are described per interval.
const groupsPace = 150

func (c *console) loadGroups(previous *groupList) (*groupList, time.Duration) {
	t := c.topology.get()
	l := &groupList{}
	l.warnings.checkCoordinators(t, client.GroupsTopic)
	responses := 0
	gather(c, t, &l.warnings, func(*broker) kmsg.Request {
		return kmsg.NewPtrListGroupsRequest()
	}, func(b *broker, response *kmsg.ListGroupsResponse) {
		if l.warnings.check("groups", response.ErrorCode) {
			responses++
		}
		for _, g := range response.Groups {
			protocol := cmp.Or(strings.ToLower(g.GroupType), "classic")
			l.groups = append(l.groups, &group{
				name: g.Group, protocol: protocol, state: g.GroupState, coordinator: b.ID, isDescribed: g.GroupState == stateEmpty,
				subscribes: protocol == "consumer" || protocol == "streams" || g.ProtocolType == "consumer",
			})
		}
	})
	l.isComplete = t.err == nil && l.warnings == nil && responses == len(t.addresses())
	slices.SortFunc(l.groups, func(a, b *group) int { return cmp.Compare(a.name, b.name) })
	// Two brokers may list a group while its coordinator moves.
	l.groups = slices.CompactFunc(l.groups, func(a, b *group) bool { return a.name == b.name })
	c.describeGroups(t, l)
	if previous != nil {
		c.events.addGroupChanges(previous, l)
	}
	items := len(l.groups)
	for _, g := range l.groups {
		items += len(g.members)
	}
	return l, c.pace(items, groupsPace)
}
