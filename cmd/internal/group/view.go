package group

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/internal/client"
)

// groupView is the output of "group describe" for one group.
type groupView struct {
	Group       string          `json:"group"`
	State       string          `json:"state"`
	Protocol    string          `json:"protocol"` // classic, consumer, share or streams
	Coordinator int32           `json:"coordinator"`
	Members     count           `json:"members"`
	Lag         count           `json:"lag"`
	Expired     int64           `json:"expired,omitempty"`
	Partitions  []partitionView `json:"partitions"`

	err         error // the request that failed; Lag is unknown, and perhaps Members
	shareLagErr error // why the coordinator of a share group reported no lag

	subscribes   bool                          // the group's members subscribe to whole topics, or once did
	assignees    map[topicPartition][]assignee // several per partition only in a share group
	committed    kadm.OffsetResponses
	shareOffsets kadm.ShareOffsets
}

// partitionView is a group's progress on one partition, and the members assigned to it.
type partitionView struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Committed int64  `json:"committed"` // -1 if there is none
	End       int64  `json:"end"`
	Lag       count  `json:"lag"`
	Expired   int64  `json:"expired,omitempty"` // offsets after Committed that were deleted
	Member    string `json:"member,omitempty"`
	Client    string `json:"client,omitempty"`
	Host      string `json:"host,omitempty"`
}

// assignee is a member that a partition is assigned to.
type assignee struct{ member, client, host string }

func newGroupView(name string) *groupView {
	return &groupView{Group: name, Members: unknown, Lag: unknown, assignees: make(map[topicPartition][]assignee)}
}

// isDescribed reports whether the coordinator has returned the group's state and members.
func (g *groupView) isDescribed() bool { return g.Members != unknown }

// hasOffsets reports whether the group has a position on any partition, so that its lag is defined.
func (g *groupView) hasOffsets() bool {
	return slices.ContainsFunc(g.Partitions, func(p partitionView) bool { return p.Committed >= 0 || g.Protocol != "share" })
}

func (g *groupView) assign(members []client.Member) {
	for _, m := range members {
		for topic, partitions := range m.Assignment {
			for _, n := range partitions {
				key := topicPartition{topic, n}
				g.assignees[key] = append(g.assignees[key], assignee{m.ID, m.Client, m.Host})
			}
		}
	}
}

// describer fills in groupViews. The number of its requests depends on the number of brokers, and
// hardly on the number of groups.
type describer struct {
	session *client.Session
	timeout time.Duration // for each request, so that an unavailable broker affects only its groups
}

// maxBatch is the number of groups or topics that are described within one timeout.
const maxBatch = 1000

func (d describer) context() (context.Context, context.CancelFunc) {
	return context.WithTimeout(d.session.Ctx, d.timeout)
}

// describe fills in the members, offsets and lag of the groups, whose names must be distinct. It
// records failures in the groups that they affect.
func (d describer) describe(groups []*groupView) {
	topics := make(kadm.TopicsSet)
	for batch := range slices.Chunk(groups, maxBatch) {
		d.describeMembers(batch)
		d.fetchCommitted(batch)
		d.fetchShareOffsets(batch)
	}
	for _, g := range groups {
		for topic := range g.partitions() {
			topics[topic] = nil
		}
	}
	logs := d.listLogOffsets(topics.Topics())
	for _, g := range groups {
		if g.err == nil {
			g.computeLag(logs)
		}
	}
}

// describeAfterFailover is describe, which it repeats for the groups whose coordinator or leaders
// are failing over.
func (d describer) describeAfterFailover(groups []*groupView) {
	_, _ = client.RetryAtCoordinator(d.session.Ctx, d.session.Admin, func() (none struct{}, err error) {
		for _, g := range groups {
			protocol := g.Protocol
			*g = *newGroupView(g.Group)
			g.Protocol = protocol
		}
		d.describe(groups)
		var failed []*groupView
		for _, g := range groups {
			if client.IsFailingOver(g.err) {
				failed, err = append(failed, g), g.err
			}
		}
		groups = failed
		return none, err
	})
}

// groupSet holds the groups of one request by name.
type groupSet map[string]*groupView

// selectGroups returns the groups that match, and their names.
func selectGroups(groups []*groupView, match func(*groupView) bool) (set groupSet, names []string) {
	set = make(groupSet)
	for _, g := range groups {
		if match(g) {
			set[g.Group], names = g, append(names, g.Group)
		}
	}
	return set, names
}
