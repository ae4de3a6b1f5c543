package queues

// The model in this file tracks the members of one share group: their metadata, epochs, assignments
// and session deadlines. The exact assignment is unspecified, so only its properties are checked.

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
)

const (
	groupName    = "crew"
	maxGroupSize = 10
	leaveEpoch   = -1
)

type member struct {
	id, rack             string
	topics               []string
	epoch, previousEpoch int32
	assigned             []topicPartition
	lastHeartbeat        window // when its session was last renewed
}

type membershipModel struct {
	*scenario.Run
	members                           []*member
	sessionTimeout, heartbeatInterval time.Duration
	epoch                             int32 // the group epoch in the last description
	joined, restartsLeft              int
	hasDeletedTopic                   bool // since the coordinator last loaded its log
	everSubscribed                    []string
}

func membersSetup(d *scenario.Draws) scenario.Setup {
	return baseSetup(d).With("group.share.max.size", strconv.Itoa(maxGroupSize), "group.share.min.session.timeout.ms", "1000",
		"group.share.session.timeout.ms", "12000", "group.share.min.heartbeat.interval.ms", "100", "group.share.heartbeat.interval.ms", "700")
}

func members(r *scenario.Run) {
	c := &membershipModel{Run: r, sessionTimeout: 12 * time.Second, heartbeatInterval: 700 * time.Millisecond, restartsLeft: 2}
	if r.OneIn(2) {
		c.sessionTimeout, c.heartbeatInterval = randomDuration(r, 9000, 11000), randomDuration(r, 200, 600)
		r.Set(scenario.GroupSettings, groupName, "share.session.timeout.ms", millis(c.sessionTimeout))
		r.Set(scenario.GroupSettings, groupName, "share.heartbeat.interval.ms", millis(c.heartbeatInterval))
	}
	r.MakeTopic("a", int32(r.Between(1, 6)))
	r.MakeTopic("b", int32(r.Between(1, 3)))
	of := func(do func(*member)) func() { return func() { do(scenario.Pick(c, c.members...)) } }
	steps := []action{
		{6, c.join},
		{3, of(c.leave)},
		{3, of(c.changeMember)},
		{4, of(c.heartbeat)},
		{3, of(c.sendInvalidRequest)},
		{3, c.changeTopic},
		{4, c.converge},
		{2, c.disruptCoordinator},
		{1, of(c.expireSession)},
		{2, c.checkStickiness},
		{r.Below(2), c.fillGroup},
	}
	for range r.Between(20, 30) {
		if len(c.members) == 0 {
			c.join()
		}
		c.heartbeatAll(nil, 2*time.Second)
		randomAction(r, steps)()
		c.describe()
	}
	c.converge()
}

func (c *membershipModel) randomTopics() []string {
	if len(c.members) > 0 && !c.OneIn(3) {
		return c.members[0].topics
	}
	return slices.Sorted(slices.Values(scenario.Some(c, []string{"a", "b", "c"})))
}

func (c *membershipModel) roundTrip(request *protocol.ShareGroupHeartbeatRequest) *protocol.ShareGroupHeartbeatResponse {
	return sendToGroupCoordinator[*protocol.ShareGroupHeartbeatResponse](c.Run, groupName, request)
}

// send sends a heartbeat that must succeed, and applies the response to the model.
func (c *membershipModel) send(m *member, request *protocol.ShareGroupHeartbeatRequest) {
	request.GroupId, request.MemberId, m.lastHeartbeat.from = groupName, m.id, c.Now()
	c.everSubscribed = append(c.everSubscribed, request.SubscribedTopicNames...)
	response := c.roundTrip(request)
	c.Expect(response)
	scenario.Same(c.Run, "member ID and heartbeat interval", []any{response.MemberId.Value, int64(response.HeartbeatIntervalMs)},
		[]any{m.id, c.heartbeatInterval.Milliseconds()})
	if response.MemberEpoch < max(m.epoch, c.epoch, 1) {
		c.Wrong("%s went from epoch %d to %d, but the group epoch was %d", m.id, m.epoch, response.MemberEpoch, c.epoch)
	}
	if m.lastHeartbeat.to = c.Now(); response.MemberEpoch != m.epoch {
		m.epoch, m.previousEpoch = response.MemberEpoch, m.epoch
	}
	if response.Assignment != nil {
		m.assigned = assignedPartitions(response.Assignment)
	} else if request.SubscribedTopicNames != nil {
		c.Wrong("%s sent its subscription, but the response omits its assignment", m.id)
	}
	for _, p := range m.assigned {
		if !slices.Contains(c.partitionsOf(m.topics), p) {
			c.Wrong("%s subscribes to %v, but is assigned %v", m.id, m.topics, p)
		}
	}
}

func (c *membershipModel) heartbeat(m *member) {
	c.send(m, &protocol.ShareGroupHeartbeatRequest{MemberEpoch: m.epoch})
}

// heartbeatAll sends a heartbeat for every member, except one, whose last heartbeat is older than
// age.
func (c *membershipModel) heartbeatAll(except *member, age time.Duration) {
	for _, m := range c.members {
		if m != except && c.Now().Sub(m.lastHeartbeat.from) >= age {
			c.heartbeat(m)
		}
	}
}

func (c *membershipModel) join() { c.joinWith(c.randomTopics()) }

func (c *membershipModel) joinWith(topics []string) {
	c.joined++
	m := &member{id: fmt.Sprintf("m%d-%d", c.Below(10), c.joined), topics: topics, rack: scenario.Pick(c, "", "east")}
	c.Step("%s joins with topics %v", m.id, m.topics)
	request := &protocol.ShareGroupHeartbeatRequest{
		GroupId: groupName, MemberId: m.id, SubscribedTopicNames: scenario.Shuffled(c, topics), RackId: protocol.NullString{Value: m.rack, Valid: m.rack != ""},
	}
	if len(c.members) == maxGroupSize {
		c.Expect(c.roundTrip(request), protocol.ErrGroupMaxSizeReached)
		return
	}
	if c.epoch++; len(c.members) == 0 { // the coordinator may have removed an empty group
		c.epoch = 0
	}
	c.send(m, request)
	c.members = append(c.members, m)
}

// fillGroup joins members until one is rejected. Existing members can still rejoin.
func (c *membershipModel) fillGroup() {
	for range maxGroupSize + 1 - len(c.members) {
		c.join()
	}
	c.send(c.members[0], &protocol.ShareGroupHeartbeatRequest{SubscribedTopicNames: c.members[0].topics})
	for len(c.members) > 4 {
		c.leave(scenario.Pick(c, c.members...))
	}
}

func (c *membershipModel) leave(m *member) {
	c.Step("%s leaves", m.id)
	response := c.roundTrip(protocoltest.ShareGroupHeartbeat(groupName, m.id, leaveEpoch))
	c.Expect(response)
	scenario.Same(c.Run, "member epoch after leaving", response.MemberEpoch, leaveEpoch)
	c.remove(m)
}

func (c *membershipModel) remove(m *member) {
	c.members, c.epoch = slices.DeleteFunc(c.members, func(other *member) bool { return other == m }), c.epoch+1
	c.Expect(c.roundTrip(protocoltest.ShareGroupHeartbeat(groupName, m.id, m.epoch)), protocol.ErrUnknownMemberId)
}

// changeMember changes a member's subscription or rack. It may rejoin to do so, or use its previous
// epoch.
func (c *membershipModel) changeMember(m *member) {
	request := &protocol.ShareGroupHeartbeatRequest{MemberEpoch: scenario.Pick(c, m.epoch, m.epoch, m.previousEpoch, 0)}
	if request.MemberEpoch == 0 || c.OneIn(2) {
		topics := c.randomTopics()
		if request.SubscribedTopicNames = scenario.Shuffled(c, topics); !slices.Equal(topics, m.topics) {
			m.topics, c.epoch = topics, c.epoch+1
		}
	} else {
		m.rack = scenario.Pick(c, "north", "south")
		request.RackId = protocol.String(m.rack)
	}
	c.Step("%s in epoch %d sends %+v", m.id, m.epoch, request)
	c.send(m, request)
}

// sendInvalidRequest sends a request that must be rejected and change nothing.
func (c *membershipModel) sendInvalidRequest(m *member) {
	request, code := protocoltest.ShareGroupHeartbeat(groupName, m.id, m.epoch), protocol.ErrInvalidRequest
	var sent protocol.Message = request
	switch c.Below(7) {
	case 0, 1:
		if request.MemberEpoch, code = m.epoch+1, protocol.ErrFencedMemberEpoch; m.previousEpoch > 1 && c.OneIn(2) {
			request.MemberEpoch = m.previousEpoch - 1
		}
	case 2:
		request.MemberEpoch = scenario.Pick[int32](c, 0, -2)
	case 3:
		request.RackId = protocol.String("")
	case 4:
		request.MemberId = ""
	case 5:
		sent, code = protocoltest.JoinConsumerGroup(groupName, "stranger", time.Second, m.topics...), protocol.ErrGroupIdNotFound
	case 6:
		sent, code = &protocol.OffsetCommitRequest{GroupId: groupName, GenerationIdOrMemberEpoch: -1, Topics: []protocol.OffsetCommitRequestTopic{{
			TopicId: c.TopicID("a"), Partitions: []protocol.OffsetCommitRequestPartition{{}},
		}}}, protocol.ErrGroupIdNotFound
	}
	c.Step("%s in epoch %d sends %+v", m.id, m.epoch, sent)
	c.Expect(sendToGroupCoordinator[protocol.Message](c.Run, groupName, sent), code)
}

// changeTopic creates, expands or deletes a topic. Topic a is never deleted.
func (c *membershipModel) changeTopic() {
	name := scenario.Pick(c, "a", "b", "c")
	c.Step("change topic %s", name)
	switch count := int32(len(c.partitionsOf([]string{name}))); {
	case count == 0:
		c.MakeTopic(name, int32(c.Between(1, 3)))
	case name != "a" && c.OneIn(2):
		c.DeleteTopic(name)
		c.hasDeletedTopic = true
	default:
		c.GrowTopic(name, count+1)
	}
}

// hasAbandonedTopic reports whether some topic has lost all of its subscribers.
func (c *membershipModel) hasAbandonedTopic() bool {
	return slices.ContainsFunc(c.everSubscribed, func(topic string) bool {
		return !slices.ContainsFunc(c.members, func(m *member) bool { return slices.Contains(m.topics, topic) })
	})
}

// disruptCoordinator makes the coordinator reload its log. The group must be unchanged, and every
// session restarts.
func (c *membershipModel) disruptCoordinator() {
	if c.restartsLeft--; c.restartsLeft < 0 {
		return
	}
	c.converge()
	before := c.describe()
	// The initialization of an abandoned topic may have ended since the last heartbeat.
	for c.hasAbandonedTopic() && len(c.members) > 0 && c.members[0].epoch < before.AssignmentEpoch {
		c.converge()
		before = c.describe()
	}
	start := c.Now()
	c.Step("disrupt the coordinator")
	c.DiscardState(c.Coordinator(scenario.GroupCoordinator, groupName))
	after := c.describe()
	for _, m := range c.members {
		m.lastHeartbeat = window{start, c.Now()}
	}
	mayBumpEpoch := c.hasDeletedTopic // the new coordinator may be the first to notice the deletion
	c.hasDeletedTopic = false
	if mayBumpEpoch && after.GroupEpoch > before.GroupEpoch {
		c.converge()
		return
	}
	if c.hasAbandonedTopic() && after.GroupEpoch > before.GroupEpoch {
		// Its share partitions may still have been initializing, which ends with a new group epoch.
		scenario.Same(c.Run, "members after a coordinator change", after.Members, before.Members)
		c.converge()
		return
	}
	scenario.Same(c.Run, "group after a coordinator change", after, before)
	if c.OneIn(3) {
		c.expireSession(scenario.Pick(c, c.members...))
		return
	}
	c.heartbeatAll(nil, 0)
	scenario.Same(c.Run, "group after heartbeats without changes", c.describe(), before)
}

// expireSession stops a member's heartbeats. It must stay for exactly its session timeout.
func (c *membershipModel) expireSession(m *member) {
	c.Step("%s stops sending heartbeats", m.id)
	due := m.lastHeartbeat.after(c.sessionTimeout)
	for c.Now() < due.from.Add(-maxWakeDelay) {
		c.heartbeatAll(m, 0)
		c.Sleep(min(4*time.Second, max(0, due.from.Sub(c.Now())-maxWakeDelay)))
	}
	c.describe()
	c.heartbeatAll(m, 0)
	c.Sleep(due.to.Sub(c.Now()) + responseTime)
	c.remove(m)
}

// describe compares ShareGroupDescribe and ListGroups with the model.
func (c *membershipModel) describe() protocol.ShareGroupDescribeDescribedGroup {
	row := sendToGroupCoordinator[*protocol.ShareGroupDescribeResponse](c.Run, groupName, &protocol.ShareGroupDescribeRequest{GroupIds: []string{groupName}}).Groups[0]
	state := "Stable"
	if len(c.members) == 0 {
		state = "Empty"
	}
	scenario.Same(c.Run, "group error, state and size", []any{row.ErrorCode, row.GroupState, len(row.Members)},
		[]any{protocol.ErrNone, state, len(c.members)})
	if row.GroupEpoch < c.epoch || len(c.members) > 0 && row.AssignmentEpoch != row.GroupEpoch {
		c.Wrong("got group epoch %d and assignment epoch %d, want both equal and at least %d", row.GroupEpoch, row.AssignmentEpoch, c.epoch)
	}
	c.epoch = row.GroupEpoch
	for _, got := range row.Members {
		at := slices.IndexFunc(c.members, func(m *member) bool { return m.id == got.MemberId })
		if at < 0 {
			c.Wrong("%s is still in the group", got.MemberId)
		}
		m := c.members[at]
		scenario.Same(c.Run, "member "+m.id,
			[]any{got.MemberEpoch, got.RackId.Value, got.ClientId, got.SubscribedTopicNames, c.existing(describedPartitions(got.Assignment))},
			[]any{m.epoch, m.rack, "scenario", m.topics, c.existing(m.assigned)})
	}
	listed := sendToGroupCoordinator[*protocol.ListGroupsResponse](c.Run, groupName, &protocol.ListGroupsRequest{TypesFilter: []string{"share"}})
	scenario.Same(c.Run, "listed groups", listed.Groups, []protocol.ListedGroup{{GroupId: groupName, ProtocolType: "share", GroupState: state, GroupType: "share"}})
	return row
}
