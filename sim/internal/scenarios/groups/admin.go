package groups

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// Admin requests name several groups. A broker handles those that it coordinates, and returns
// NOT_COORDINATOR for the others.

// withRandomOthers returns this group and some others, in random order.
func (g *group) withRandomOthers() (groups []*group, ids []string) {
	for _, o := range scenario.Shuffled(g, g.groups) {
		if o == g || g.OneIn(2) {
			groups, ids = append(groups, o), append(ids, o.id)
		}
	}
	return groups, ids
}

func (g *group) describeGroups() {
	g.step(func() {
		groups, ids := g.withRandomOthers()
		broker, version, newVersion := g.coordinator(), int16(g.Below(groupNotFoundVersion+1)), int16(g.Below(2))
		g.Step("describe %q", ids)
		classics, consumers := g.describeClassic(broker, version, ids...), g.describeConsumer(broker, newVersion, ids...)
		for i, o := range groups {
			switch {
			case o.id == "":
				scenario.Same(g.Run, "error for an empty group ID", consumers[i].ErrorCode, protocol.ErrInvalidGroupId)
			case o.coordinator() != broker:
				scenario.Same(g.Run, "description of a group with another coordinator", []any{classics[i].GroupId, classics[i].ErrorCode, consumers[i].GroupId, consumers[i].ErrorCode},
					[]any{o.id, protocol.ErrNotCoordinator, o.id, protocol.ErrNotCoordinator})
			default:
				o.checkClassicDescription(classics[i], version)
				o.checkConsumerDescription(consumers[i], newVersion)
			}
		}
	})
}

// deleteMessagesVersion is the first version of DeleteGroups with error messages.
const deleteMessagesVersion = 3

func (g *group) deleteGroups() {
	g.step(func() {
		groups, ids := g.withRandomOthers()
		r := &protocol.DeleteGroupsRequest{GroupsNames: ids}
		g.Step("delete groups %q", ids)
		version := g.Version(r, 0, scenario.Latest)
		response := roundTrip[*protocol.DeleteGroupsResponse](g, anyClient, r, version)
		for i := range response.Results {
			row := &response.Results[i]
			scenario.Same(g.Run, "DeleteGroups has an error message", row.ErrorMessage.Value != "",
				row.ErrorCode != protocol.ErrNone && version >= deleteMessagesVersion)
			row.ErrorMessage = protocol.NullString{}
		}
		var want []protocol.DeletableGroupResult
		for _, o := range groups {
			row := protocol.DeletableGroupResult{GroupId: o.id}
			switch {
			case o.coordinator() != g.coordinator():
				row.ErrorCode = protocol.ErrNotCoordinator
			case !o.exists():
				row.ErrorCode = protocol.ErrGroupIdNotFound
			case len(o.members) > 0:
				row.ErrorCode = protocol.ErrNonEmptyGroup
			default:
				o.reset()
			}
			want = append(want, row)
		}
		scenario.Same(g.Run, "DeleteGroups response", response.Results, want)
		g.checkOffsets()
	})
}

// The first versions of ListGroups with group states, and with group types.
const listStatesVersion, listTypesVersion = 4, 5

func (g *group) listGroups() {
	g.step(func() {
		r := &protocol.ListGroupsRequest{}
		version := g.Version(r, scenario.Pick[int16](g, 0, listStatesVersion), scenario.Latest)
		if g.OneIn(2) {
			r.StatesFilter = ifVersion(version, listStatesVersion, scenario.Some(g, []string{"empty", "Stable", "RECONCILING", "PreparingRebalance", "Stab"}))
		}
		if g.OneIn(2) {
			r.TypesFilter = ifVersion(version, listTypesVersion, scenario.Some(g, []string{"classic", "Consumer", "share"}))
		}
		g.Step("ListGroups v%d: %+v", version, *r)
		for _, broker := range g.Brokers() {
			g.checkList(broker, r, version, scenario.Call[*protocol.ListGroupsResponse](g.To(broker), r, version))
		}
	})
}

func (s *harness) checkList(broker int32, r *protocol.ListGroupsRequest, version int16, response *protocol.ListGroupsResponse) {
	passes := func(filter []string, name string) bool {
		return len(filter) == 0 || slices.ContainsFunc(filter, func(f string) bool { return strings.EqualFold(f, name) })
	}
	s.Expect(response)
	var got, want []string
	for _, row := range response.Groups {
		got = append(got, fmt.Sprint(row))
	}
	for _, g := range s.groups {
		protocolType, state, kind := g.protocolType, g.state.String(), "classic"
		if g.consumer != nil {
			protocolType, state, kind = consumerProtocolType, g.consumerState(), "consumer"
		}
		if g.exists() && g.coordinator() == broker && passes(r.StatesFilter, state) && passes(r.TypesFilter, kind) {
			want = append(want, fmt.Sprint(protocol.ListedGroup{
				GroupId: g.id, ProtocolType: protocolType, GroupState: ifVersion(version, listStatesVersion, state), GroupType: ifVersion(version, listTypesVersion, kind),
			}))
		}
	}
	s.expectSameSet(fmt.Sprintf("groups listed by broker %d", broker), got, want)
}

// sendToWrongCoordinator sends each kind of group request to a broker that is not the coordinator.
func (g *group) sendToWrongCoordinator() {
	t := scenario.Pick(g, g.topics...)
	if len(g.Brokers()) == 1 || g.id == "" || !t.exists() {
		return
	}
	g.step(func() {
		g.Step("%s: send requests to a broker that is not the coordinator", g.id)
		broker := g.randomFollower()
		for _, r := range g.mutatingRequests(t) {
			g.Expect(scenario.Call[protocol.Message](g.To(broker), r, g.Version(r, 0, scenario.Latest)), protocol.ErrNotCoordinator)
		}
		g.fetch(broker)
	})
}

// mutatingRequests returns a request of each kind that would change the group.
func (g *group) mutatingRequests(t *topic) []protocol.Message {
	w := memberIdentity{id: g.randomNonMember().id}
	return []protocol.Message{
		g.joinRequest(memberIdentity{}, g.randomProtocols()),
		&protocol.SyncGroupRequest{GroupId: g.id, MemberId: w.id},
		&protocol.HeartbeatRequest{GroupId: g.id, MemberId: w.id},
		&protocol.LeaveGroupRequest{GroupId: g.id},
		g.joinHeartbeat(w, t.name),
		g.adminCommit(t, 1),
		&protocol.OffsetDeleteRequest{GroupId: g.id},
		&protocol.DeleteGroupsRequest{GroupsNames: []string{g.id}},
	}
}
