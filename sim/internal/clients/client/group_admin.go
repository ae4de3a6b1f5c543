package client

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/violation"
)

// streamGroupAdmin is the random stream of the group administrator.
const streamGroupAdmin env.Stream = env.StreamSimulator + 280

// GroupAdminPlan configures the group administrator.
type GroupAdminPlan struct {
	Topic   string // the administrator's own groups subscribe to this topic and commit for partition 0
	Watched []WatchedGroup
	StopAt  task.Instant
}

// WatchedGroup is a group of other clients whose committed offsets the administrator observes.
type WatchedGroup struct {
	Group      string
	Partitions []ledger.Partition
}

// groupAdmin creates groups one after another, joins each as its only member, inspects it and
// deletes it. No other client uses these groups, so every response is predictable. It also fetches
// the offsets of other groups, as monitoring tools do.
//
// A request with an unknown outcome may take effect at any later time, so the administrator
// abandons that group and continues with a new one.
type groupAdmin struct {
	client          *Client
	plan            GroupAdminPlan
	task            *task.Task
	witnessID       uint32
	group           string
	groupCount      uint64
	coordinator     string
	randomCount     uint64
	sessionDeadline task.Instant // when its session as a member may expire
}

// StartGroupAdmin starts a task that exercises the group administration APIs.
func (c *Client) StartGroupAdmin(plan GroupAdminPlan) {
	o := &groupAdmin{client: c, plan: plan, witnessID: c.Hooks().Witness.AddClient()}
	c.Go("operate groups", o.run)
}

func (o *groupAdmin) run(t *task.Task) {
	o.task = t
	for o.client.Now() < o.plan.StopAt {
		o.groupCount++
		o.group, o.coordinator, o.sessionDeadline = fmt.Sprintf("operated-%d", o.groupCount), "", task.Never
		if o.runLifecycle() {
			o.client.Hooks().Probe("group-operated")
		}
		for range 1 + o.random(8) {
			for _, w := range o.plan.Watched {
				o.observeOffsets(w)
			}
			t.Sleep(o.client.Now().Add(time.Duration(o.random(uint64(300 * time.Millisecond)))))
		}
	}
}

func (o *groupAdmin) random(n uint64) uint64 {
	o.randomCount++
	return o.client.Random(n, streamGroupAdmin, o.groupCount, o.randomCount)
}

// runLifecycle takes a group from creation to deletion. It returns false if it stopped early
// because an outcome was unknown.
func (o *groupAdmin) runLifecycle() bool {
	none := expectedGroup{state: "Dead"}
	if !o.checkState(none) || !o.deleteGroup(protocol.ErrGroupIdNotFound) || !o.deleteOffset(protocol.ErrGroupIdNotFound, protocol.ErrNone) {
		return false
	}
	offset := arbitraryOffset
	if !o.commit(offset) || !o.checkOffset(o.group, offset) || !o.checkState(expectedGroup{state: "Empty"}) {
		return false
	}
	join := o.joinClassic
	if o.random(2) == 0 {
		join = o.joinConsumer
	}
	member, ok := join()
	if !ok || !o.checkState(expectedGroup{state: "Stable", member: member, consumerProtocol: member.epoch > 0}) ||
		!o.deleteGroup(protocol.ErrNonEmptyGroup) || !o.deleteOffset(protocol.ErrNone, protocol.ErrGroupSubscribedToTopic) || !o.checkOffset(o.group, offset) {
		return false
	}
	return o.leave(member) && o.checkState(expectedGroup{state: "Empty", consumerProtocol: member.epoch > 0}) && o.checkOffset(o.group, offset) &&
		o.deleteOffset(protocol.ErrNone, protocol.ErrNone) && o.checkOffset(o.group, -1) &&
		o.commit(arbitraryOffset) && o.deleteGroup(protocol.ErrNone) && o.checkOffset(o.group, -1) && o.checkState(none)
}

// arbitraryOffset is an offset that the coordinator must accept, even beyond the log end offset.
const arbitraryOffset int64 = 7

// expectedGroup is the expected state of the administrator's group.
type expectedGroup struct {
	state            string // Kafka's state name; "Dead" if the group does not exist
	consumerProtocol bool   // the group uses the consumer protocol (KIP-848)
	member           *soleMember
}

// soleMember is the administrator's membership in its own group.
type soleMember struct {
	id         string
	epoch      int32 // consumer protocol only
	assignment []byte
}

// checkState checks the group's state with ListGroups, DescribeGroups and ConsumerGroupDescribe.
func (o *groupAdmin) checkState(v expectedGroup) bool {
	return o.checkListGroups(v) && o.checkDescribeGroups(v) && o.checkConsumerGroupDescribe(v)
}

func (o *groupAdmin) checkListGroups(v expectedGroup) (ok bool) {
	request := protocol.NewListGroupsRequest()
	version := int16(o.random(6))
	if filter := o.random(3); filter == 0 && version >= 4 {
		request.StatesFilter = []string{v.state}
	} else if filter == 1 && version >= 5 {
		request.TypesFilter = []string{groupType(v)}
	}
	address, sentAt := o.findCoordinator(), o.client.Now()
	queryCoordinator(o, request, version, func(m *protocol.ListGroupsResponse) {
		if ok = o.expect("list", m.ErrorCode, protocol.ErrNone); !ok {
			return
		}
		at := slices.IndexFunc(m.Groups, func(g protocol.ListedGroup) bool { return g.GroupId == o.group })
		switch {
		case at < 0 && o.client.Hooks().Stopping(address, sentAt): // a stopping broker may have unloaded its groups
			ok = false
		case (at >= 0) != (v.state != "Dead"):
			o.failf("ListGroups: listed is %t, but the expected state is %s", at >= 0, v.state)
		case at >= 0 && version >= 4 && m.Groups[at].GroupState != v.state:
			o.failf("ListGroups: %s", violation.Mismatches("state", m.Groups[at].GroupState, v.state))
		case at >= 0 && version >= 5 && m.Groups[at].GroupType != groupType(v):
			o.failf("ListGroups: %s", violation.Mismatches("type", m.Groups[at].GroupType, groupType(v)))
		}
	})
	return ok
}

func groupType(v expectedGroup) string {
	if v.consumerProtocol {
		return "consumer"
	}
	return "classic"
}

func (o *groupAdmin) checkDescribeGroups(v expectedGroup) (ok bool) {
	request := &protocol.DescribeGroupsRequest{Groups: []string{o.group}}
	version := int16(o.random(7))
	queryCoordinator(o, request, version, func(m *protocol.DescribeGroupsResponse) {
		row, want, state := &m.Groups[0], protocol.ErrNone, v.state
		if v.consumerProtocol {
			state = "Dead" // DescribeGroups does not see consumer-protocol groups
		}
		if state == "Dead" && version >= 6 {
			want = protocol.ErrGroupIdNotFound
		}
		if ok = o.expect("describe", row.ErrorCode, want); !ok {
			return
		}
		members := 0
		if v.member != nil && !v.consumerProtocol {
			members = 1
		}
		if row.GroupState != state || len(row.Members) != members {
			o.failf("DescribeGroups: got state %s with %d members, want %s with %d",
				row.GroupState, len(row.Members), state, members)
		} else if members > 0 && (row.Members[0].MemberId != v.member.id || string(row.Members[0].MemberAssignment) != string(v.member.assignment)) {
			o.failf("DescribeGroups member: %s",
				violation.Mismatches("ID", row.Members[0].MemberId, v.member.id, "assignment", row.Members[0].MemberAssignment, v.member.assignment))
		}
	})
	return ok
}

func (o *groupAdmin) checkConsumerGroupDescribe(v expectedGroup) (ok bool) {
	request := &protocol.ConsumerGroupDescribeRequest{GroupIds: []string{o.group}}
	queryCoordinator(o, request, int16(o.random(2)), func(m *protocol.ConsumerGroupDescribeResponse) {
		row, want := &m.Groups[0], protocol.ErrNone
		if !v.consumerProtocol {
			want = protocol.ErrGroupIdNotFound
		}
		if ok = o.expect("describe consumer group", row.ErrorCode, want); !ok || !v.consumerProtocol {
			return
		}
		switch {
		case row.GroupState != v.state || (len(row.Members) == 1) != (v.member != nil) || row.GroupEpoch != row.AssignmentEpoch && v.member != nil:
			o.failf("ConsumerGroupDescribe: %s", violation.Mismatches("state", row.GroupState, v.state,
				"has one member", len(row.Members) == 1, v.member != nil, "has a stale assignment", v.member != nil && row.AssignmentEpoch != row.GroupEpoch, false))
		case v.member != nil && (row.Members[0].MemberId != v.member.id || row.Members[0].MemberEpoch != v.member.epoch):
			o.failf("ConsumerGroupDescribe member: %s",
				violation.Mismatches("ID", row.Members[0].MemberId, v.member.id, "epoch", row.Members[0].MemberEpoch, v.member.epoch))
		}
	})
	return ok
}

// deleteGroup sends DeleteGroups and expects the code want.
func (o *groupAdmin) deleteGroup(want protocol.Error) (ok bool) {
	request := &protocol.DeleteGroupsRequest{GroupsNames: []string{o.group}}
	queryCoordinator(o, request, int16(o.random(3)), func(m *protocol.DeleteGroupsResponse) { ok = o.expect("delete", m.Results[0].ErrorCode, want) })
	return ok
}

// deleteOffset sends OffsetDelete and expects the given codes for the group and for the partition.
func (o *groupAdmin) deleteOffset(group, partition protocol.Error) (ok bool) {
	queryCoordinator(o, protocoltest.OffsetDelete(o.group, o.plan.Topic, 0), 0, func(m *protocol.OffsetDeleteResponse) {
		if ok = o.expect("delete offset", m.ErrorCode, group); ok && group == protocol.ErrNone {
			ok = o.expect("delete offset", m.Topics[0].Partitions[0].ErrorCode, partition)
		}
	})
	return ok
}

// commit commits an offset for a group without members.
func (o *groupAdmin) commit(offset int64) (ok bool) {
	row := protocol.NewOffsetCommitRequestPartition()
	row.CommittedOffset = offset
	queryCoordinator(o, protocoltest.OffsetCommit(o.group, o.plan.Topic, row), 7, func(m *protocol.OffsetCommitResponse) {
		ok = o.expect("commit", m.Topics[0].Partitions[0].ErrorCode, protocol.ErrNone)
	})
	return ok
}

// checkOffset checks the group's committed offset. An offset of -1 means that there is none.
func (o *groupAdmin) checkOffset(group string, offset int64) (ok bool) {
	rows := o.fetchOffsets(group, []ledger.Partition{{Topic: o.plan.Topic}})
	if rows != nil && rows[0].offset != offset {
		o.failf("committed offset: got %d, want %d", rows[0].offset, offset)
	}
	return rows != nil
}

// fetchOffsets fetches a group's committed offsets as a non-member.
func (o *groupAdmin) fetchOffsets(group string, parts []ledger.Partition) (got []committedOffset) {
	var indexes []int32
	for _, p := range parts {
		indexes = append(indexes, p.Index)
	}
	queryCoordinator(o, protocoltest.OffsetFetch(group, parts[0].Topic, indexes...), 7, func(m *protocol.OffsetFetchResponse) {
		if !o.expect("fetch offsets", m.ErrorCode, protocol.ErrNone) {
			return
		}
		for _, row := range m.Topics[0].Partitions {
			got = append(got, committedOffset{row.CommittedOffset, strings.Clone(row.Metadata.Value)})
		}
	})
	return got
}

// observeOffsets fetches the committed offsets of another group and records them in the witness.
func (o *groupAdmin) observeOffsets(w WatchedGroup) {
	group := o.group
	o.group, o.coordinator, o.sessionDeadline = w.Group, "", task.Never
	defer func() { o.group, o.coordinator = group, "" }()
	o.findCoordinator()
	calledAt := o.client.Now()
	for i, got := range o.fetchOffsets(w.Group, w.Partitions) {
		o.client.Hooks().Witness.Register(linearizability.Get, o.witnessID, calledAt, offsetRegisterKey(w.Group, w.Partitions[i]), offsetValue(got.offset, got.metadata), linearizability.OK)
	}
}

// joinClassic joins the group as its only member, using the classic protocol and a session timeout
// longer than any run.
func (o *groupAdmin) joinClassic() (*soleMember, bool) {
	subscription := protocol.NewConsumerProtocolSubscription()
	subscription.Topics = []string{o.plan.Topic}
	metadata, err := protocol.AppendVersioned(nil, subscription, 0)
	if err != nil {
		panic(err)
	}
	const timeout = 5 * time.Minute
	request := protocoltest.JoinGroup(o.group, "", timeout, timeout, assignorName, metadata)
	m, generation, ok := &soleMember{assignment: []byte(fmt.Sprint("part ", o.groupCount))}, int32(0), false
	queryCoordinator(o, request, 2, func(response *protocol.JoinGroupResponse) {
		ok = o.expect("join", response.ErrorCode, protocol.ErrNone)
		m.id, generation = strings.Clone(response.MemberId), response.GenerationId
	})
	if !ok {
		return nil, false
	}
	sync := &protocol.SyncGroupRequest{GroupId: o.group, GenerationId: generation, MemberId: m.id}
	sync.Assignments = []protocol.SyncGroupRequestAssignment{{MemberId: m.id, Assignment: m.assignment}}
	ok = false
	queryCoordinator(o, sync, 0, func(response *protocol.SyncGroupResponse) {
		if ok = o.expect("sync", response.ErrorCode, protocol.ErrNone); ok && string(response.Assignment) != string(m.assignment) {
			o.failf("assignment of the only member: got %q, want %q", response.Assignment, m.assignment)
		}
	})
	return m, ok
}

// minSessionTimeout is a lower bound on the session timeout of the consumer protocol. The
// administrator sends no heartbeats, so it stops checking after this time.
const minSessionTimeout = 2 * time.Second

// joinConsumer joins the group as its only member with the consumer protocol, in which the broker
// sets the session timeout.
func (o *groupAdmin) joinConsumer() (*soleMember, bool) {
	m, ok := &soleMember{id: "operator of " + o.group}, false
	request := protocoltest.JoinConsumerGroup(o.group, m.id, time.Minute, o.plan.Topic)
	o.findCoordinator()
	o.sessionDeadline = o.client.Now().Add(minSessionTimeout)
	queryCoordinator(o, request, 1, func(response *protocol.ConsumerGroupHeartbeatResponse) {
		ok = o.expect("join", response.ErrorCode, protocol.ErrNone)
		m.epoch = response.MemberEpoch
	})
	return m, ok
}

func (o *groupAdmin) leave(m *soleMember) (ok bool) {
	if m.epoch > 0 {
		request := protocoltest.ConsumerGroupHeartbeat(o.group, m.id, leaveEpoch)
		queryCoordinator(o, request, 1, func(response *protocol.ConsumerGroupHeartbeatResponse) {
			ok = o.expect("leave", response.ErrorCode, protocol.ErrNone)
		})
		o.sessionDeadline = task.Never
		return ok
	}
	request := &protocol.LeaveGroupRequest{GroupId: o.group, MemberId: m.id}
	queryCoordinator(o, request, 2, func(response *protocol.LeaveGroupResponse) {
		ok = o.expect("leave", response.ErrorCode, protocol.ErrNone)
	})
	return ok
}

// findCoordinator returns the address of the group's coordinator, retrying until the lookup
// succeeds.
func (o *groupAdmin) findCoordinator() string {
	for o.coordinator == "" {
		brokers := o.client.Brokers()
		request := &protocol.FindCoordinatorRequest{Key: o.group}
		reply, err := o.client.SharedConn(brokers[o.random(uint64(len(brokers)))], true).Send(request, 2, RequestTimeout).Wait(o.task)
		o.client.Hooks().CountOperation()
		if err == nil {
			if response := reply.Message.(*protocol.FindCoordinatorResponse); response.ErrorCode == protocol.ErrNone {
				o.coordinator = JoinAddress(response.Host, response.Port)
			}
			reply.Release()
		}
		if o.coordinator == "" {
			o.client.BackOff(o.task)
		}
	}
	return o.coordinator
}

// groupAdminTimeout is longer than a new group's initial rebalance delay.
const groupAdminTimeout = RequestTimeout + 4*time.Second

// queryCoordinator sends a request to the group's coordinator. It calls check only if that broker
// was the coordinator, and knew it, during the whole request.
func queryCoordinator[T protocol.Message](o *groupAdmin, request protocol.Message, version int16, check func(T)) {
	address := o.findCoordinator()
	term := o.client.coordinatorTerm(o.group, address)
	reply, err := o.client.SharedConn(address, false).Send(request, version, groupAdminTimeout).Wait(o.task)
	o.client.Hooks().CountOperation()
	if err != nil {
		return
	}
	defer reply.Release()
	if term.isCurrent(o.client) && o.client.Now() < o.sessionDeadline {
		check(reply.Message.(T))
	}
}

// expect reports whether code equals want. A retriable code leaves the outcome unknown; any other
// is a violation.
func (o *groupAdmin) expect(what string, code, want protocol.Error) bool {
	switch code {
	case want:
		return true
	case protocol.ErrNotCoordinator, protocol.ErrCoordinatorNotAvailable, protocol.ErrCoordinatorLoadInProgress, protocol.ErrUnknownTopicOrPartition:
		return false
	}
	o.failf("%s: got %v, want %v", what, code, want)
	return false
}

func (o *groupAdmin) failf(format string, args ...any) {
	o.client.Hooks().reportf("WrongAnswer", "group %s (used by one admin client only): %s",
		violation.Group(o.group), fmt.Sprintf(format, args...))
}
