package group

import (
	"context"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/client"
)

// The describe requests are sent without kadm, which discards a whole response if one group in it
// is denied.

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
		set.fail(names, client.ErrNotInResponse)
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
	return err != nil && !kerr.IsRetriable(err) && !client.IsUnavailable(err) && !client.IsDenied(err)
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
	for _, shard := range d.session.RequestSharded(ctx, &kmsg.ShareGroupDescribeRequest{GroupIDs: names}) {
		if shard.Err != nil {
			set.fail(shard.Req.(*kmsg.ShareGroupDescribeRequest).GroupIDs, shard.Err)
			continue
		}
		for _, r := range shard.Resp.(*kmsg.ShareGroupDescribeResponse).Groups {
			if g := set.record(r.GroupID, r.ErrorCode, r.GroupState, shard.Meta.NodeID, len(r.Members)); g != nil {
				g.subscribes = false // the coordinator lists all of a share group's partitions
				g.assign(client.ShareMembers(&r))
			}
		}
	}
}

func (d describer) describeConsumer(ctx context.Context, set groupSet, names []string) {
	for _, shard := range d.session.RequestSharded(ctx, &kmsg.ConsumerGroupDescribeRequest{Groups: names}) {
		if shard.Err != nil {
			set.fail(shard.Req.(*kmsg.ConsumerGroupDescribeRequest).Groups, shard.Err)
			continue
		}
		for _, r := range shard.Resp.(*kmsg.ConsumerGroupDescribeResponse).Groups {
			if g := set.record(r.Group, r.ErrorCode, r.State, shard.Meta.NodeID, len(r.Members)); g != nil {
				g.assign(client.ConsumerMembers(&r))
			}
		}
	}
}

func (d describer) describeClassic(ctx context.Context, set groupSet, names []string) {
	for _, shard := range d.session.RequestSharded(ctx, &kmsg.DescribeGroupsRequest{Groups: names}) {
		if shard.Err != nil {
			set.fail(shard.Req.(*kmsg.DescribeGroupsRequest).Groups, shard.Err)
			continue
		}
		for _, r := range shard.Resp.(*kmsg.DescribeGroupsResponse).Groups {
			if r.ErrorCode == 0 && r.State == "Dead" { // how older API versions report an unknown group
				r.ErrorCode = kerr.GroupIDNotFound.Code
			}
			if g := set.record(r.Group, r.ErrorCode, r.State, shard.Meta.NodeID, len(r.Members)); g != nil {
				g.subscribes = r.ProtocolType == "consumer"
				g.assign(client.ClassicMembers(&r))
			}
		}
	}
}

// describeStreams finds the coordinators itself, because franz-go does not route this request.
func (d describer) describeStreams(ctx context.Context, set groupSet, names []string) {
	byCoordinator := make(map[int32][]string)
	coordinators := d.session.Admin.FindGroupCoordinators(ctx, names...)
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
			response, err := (&kmsg.StreamsGroupDescribeRequest{Groups: names}).RequestWith(ctx, d.session.Broker(int(coordinator)))
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				set.fail(names, err)
				return
			}
			for _, r := range response.Groups {
				if g := set.record(r.Group, r.ErrorCode, r.State, coordinator, len(r.Members)); g != nil {
					g.assign(client.StreamsMembers(&r))
				}
			}
		})
	}
	requests.Wait()
}
