package group

import (
	"context"
	"errors"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/barnabas/internal/client"
)

// The describe requests are sent without kadm, which discards a whole response if one group in it
// is denied.

var errNotInResponse = errors.New("missing from the broker's response")

// describeMembers fills in each group's state and assignment. Each group protocol has its own
// describe request, so it tries them in turn for a group whose Protocol is not yet set.
func (d describer) describeMembers(groups []*groupView) {
	for _, g := range groups {
		g.err = kerr.GroupIDNotFound
	}
	for _, protocol := range []struct {
		name     string
		describe func(context.Context, groupSet, []string)
	}{
		{"share", d.describeShare}, {"consumer", d.describeConsumer}, {"streams", d.describeStreams}, {"classic", d.describeClassic},
	} {
		set, names := selectGroups(groups, func(g *groupView) bool {
			return mayHaveOtherProtocol(g.err) && (g.Protocol == "" || g.Protocol == protocol.name)
		})
		if len(names) == 0 {
			continue
		}
		set.fail(names, errNotInResponse)
		ctx, cancel := d.context()
		protocol.describe(ctx, set, names)
		cancel()
		for _, g := range set {
			if g.isDescribed() {
				g.Protocol = protocol.name
			}
		}
	}
}

// mayHaveOtherProtocol reports whether a describe request may have failed because it was the wrong
// one for the group or the broker. After other errors, the next request would report that the group
// does not exist.
func mayHaveOtherProtocol(err error) bool {
	return err != nil && !kerr.IsRetriable(err) && !client.IsUnavailable(err) &&
		!errors.Is(err, kerr.GroupAuthorizationFailed) && !errors.Is(err, kerr.TopicAuthorizationFailed)
}

func (set groupSet) fail(names []string, err error) {
	for _, name := range names {
		set[name].err = err
	}
}

// record stores one result of a describe response. It returns the group, or nil if the result is an
// error.
func (set groupSet) record(name string, code int16, state string, coordinator int32, members int) *groupView {
	g := set[name]
	if g == nil {
		return nil
	}
	if g.err = kerr.ErrorForCode(code); g.err != nil {
		return nil
	}
	g.State, g.Coordinator, g.Members, g.subscribes = state, coordinator, count(members), true
	return g
}

func (d describer) describeShare(ctx context.Context, set groupSet, names []string) {
	for _, shard := range d.RequestSharded(ctx, &kmsg.ShareGroupDescribeRequest{GroupIDs: names}) {
		if shard.Err != nil {
			set.fail(shard.Req.(*kmsg.ShareGroupDescribeRequest).GroupIDs, shard.Err)
			continue
		}
		for _, r := range shard.Resp.(*kmsg.ShareGroupDescribeResponse).Groups {
			if g := set.record(r.GroupID, r.ErrorCode, r.GroupState, shard.Meta.NodeID, len(r.Members)); g != nil {
				g.subscribes = false // the coordinator lists all of a share group's partitions
				for _, m := range r.Members {
					for _, t := range m.Assignment.TopicPartitions {
						g.assign(t.Topic, t.Partitions, m.MemberID, m.ClientID, m.ClientHost)
					}
				}
			}
		}
	}
}

func (d describer) describeConsumer(ctx context.Context, set groupSet, names []string) {
	for _, shard := range d.RequestSharded(ctx, &kmsg.ConsumerGroupDescribeRequest{Groups: names}) {
		if shard.Err != nil {
			set.fail(shard.Req.(*kmsg.ConsumerGroupDescribeRequest).Groups, shard.Err)
			continue
		}
		for _, r := range shard.Resp.(*kmsg.ConsumerGroupDescribeResponse).Groups {
			if g := set.record(r.Group, r.ErrorCode, r.State, shard.Meta.NodeID, len(r.Members)); g != nil {
				for _, m := range r.Members {
					for _, t := range m.Assignment.TopicPartitions {
						g.assign(t.Topic, t.Partitions, m.MemberID, m.ClientID, m.ClientHost)
					}
				}
			}
		}
	}
}

func (d describer) describeClassic(ctx context.Context, set groupSet, names []string) {
	for _, shard := range d.RequestSharded(ctx, &kmsg.DescribeGroupsRequest{Groups: names}) {
		if shard.Err != nil {
			set.fail(shard.Req.(*kmsg.DescribeGroupsRequest).Groups, shard.Err)
			continue
		}
		for _, r := range shard.Resp.(*kmsg.DescribeGroupsResponse).Groups {
			if r.ErrorCode == 0 && r.State == "Dead" { // how older API versions report an unknown group
				r.ErrorCode = kerr.GroupIDNotFound.Code
			}
			if g := set.record(r.Group, r.ErrorCode, r.State, shard.Meta.NodeID, len(r.Members)); g != nil {
				g.assignClassic(&r)
			}
		}
	}
}

// assignClassic decodes the assignment of a classic group of consumers. Other protocol types, such
// as Kafka Connect's, assign no partitions.
func (g *groupView) assignClassic(r *kmsg.DescribeGroupsResponseGroup) {
	if g.subscribes = r.ProtocolType == "consumer"; !g.subscribes {
		return
	}
	for _, m := range r.Members {
		var assignment kmsg.ConsumerMemberAssignment
		_ = assignment.ReadFrom(m.MemberAssignment) // empty during a rebalance
		for _, t := range assignment.Topics {
			g.assign(t.Topic, t.Partitions, m.MemberID, m.ClientID, m.ClientHost)
		}
	}
}

// describeStreams finds the coordinators itself, because franz-go does not route this request.
func (d describer) describeStreams(ctx context.Context, set groupSet, names []string) {
	byCoordinator := make(map[int32][]string)
	coordinators := d.Admin.FindGroupCoordinators(ctx, names...)
	for _, name := range names {
		if c, found := coordinators[name]; c.Err != nil {
			set[name].err = c.Err
		} else if found {
			byCoordinator[c.NodeID] = append(byCoordinator[c.NodeID], name)
		}
	}
	var requests sync.WaitGroup
	var mu sync.Mutex // guards the groups
	for coordinator, names := range byCoordinator {
		requests.Go(func() {
			response, err := (&kmsg.StreamsGroupDescribeRequest{Groups: names}).RequestWith(ctx, d.Broker(int(coordinator)))
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				set.fail(names, err)
				return
			}
			for _, r := range response.Groups {
				if g := set.record(r.Group, r.ErrorCode, r.State, coordinator, len(r.Members)); g != nil {
					g.assignStreams(&r)
				}
			}
		})
	}
	requests.Wait()
}

// assignStreams derives the assignment from the active tasks. Task n reads partition n of every
// source topic of its subtopology.
func (g *groupView) assignStreams(r *kmsg.StreamsGroupDescribeResponseGroup) {
	if r.Topology == nil {
		return
	}
	topics := make(map[string][]string)
	for _, subtopology := range r.Topology.Subtopologies {
		id := subtopology.SubtopologyID
		topics[id] = append(topics[id], subtopology.SourceTopics...)
		for _, t := range subtopology.RepartitionSourceTopics {
			topics[id] = append(topics[id], t.Topic)
		}
	}
	for _, m := range r.Members {
		for _, task := range m.Assignment.ActiveTasks {
			for _, topic := range topics[task.SubtopologyID] {
				g.assign(topic, task.Partitions, m.MemberID, m.ClientID, m.ClientHost)
			}
		}
	}
}
