package queues

// The model here knows the members of one share group: what each has said of itself, its epochs, the partitions that it was told, and when its
// session ends. Who gets which partition is free, so assignments are judged by their properties.

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

const (
	crewName     = "crew"
	crewMost     = 10
	leavingEpoch = -1
)

type member struct {
	id, rack        string
	topics          []string
	epoch, previous int32
	assigned        []place
	seen            window // when its session began anew
}

type crew struct {
	*scenario.Run
	members            []*member
	session, heartbeat time.Duration
	epoch              int32 // of the group, as it was described last
	joined, shakes     int
}

func forMembers(d *scenario.Draws) scenario.Setup {
	return cluster(d).With("group.share.max.size", strconv.Itoa(crewMost), "group.share.min.session.timeout.ms", "1000",
		"group.share.session.timeout.ms", "12000", "group.share.min.heartbeat.interval.ms", "100", "group.share.heartbeat.interval.ms", "700")
}

func members(r *scenario.Run) {
	c := &crew{Run: r, session: 12 * time.Second, heartbeat: 700 * time.Millisecond, shakes: 2}
	if r.OneIn(2) {
		c.session, c.heartbeat = drawSpan(r, 9000, 11000), drawSpan(r, 200, 600)
		r.Set(scenario.GroupSettings, crewName, "share.session.timeout.ms", millis(c.session))
		r.Set(scenario.GroupSettings, crewName, "share.heartbeat.interval.ms", millis(c.heartbeat))
	}
	r.MakeTopic("a", int32(r.Between(1, 6)))
	r.MakeTopic("b", int32(r.Between(1, 3)))
	of := func(do func(*member)) func() { return func() { do(scenario.Pick(c, c.members...)) } }
	steps := []step{
		{6, c.join},
		{3, of(c.leave)},
		{3, of(c.change)},
		{4, of(c.beat)},
		{3, of(c.misuse)},
		{3, c.changeTopic},
		{4, c.converge},
		{2, c.shake},
		{1, of(c.silence)},
		{2, c.judgeStickiness},
		{r.Below(2), c.fill},
	}
	for range r.Between(20, 30) {
		if len(c.members) == 0 {
			c.join()
		}
		c.tend(nil, 2*time.Second)
		drawStep(r, steps)()
		c.describe()
	}
	c.converge()
}

func (c *crew) drawTopics() []string {
	if len(c.members) > 0 && !c.OneIn(3) {
		return c.members[0].topics
	}
	return slices.Sorted(slices.Values(scenario.Some(c, []string{"a", "b", "c"})))
}

func (c *crew) ask(request *protocol.ShareGroupHeartbeatRequest) *protocol.ShareGroupHeartbeatResponse {
	return askGroup[*protocol.ShareGroupHeartbeatResponse](c.Run, crewName, request)
}

// send sends a heartbeat that must go well, and takes over what the answer says.
func (c *crew) send(m *member, request *protocol.ShareGroupHeartbeatRequest) {
	request.GroupId, request.MemberId, m.seen.from = crewName, m.id, c.Now()
	answer := c.ask(request)
	c.Expect(answer)
	scenario.Same(c.Run, "the member id and the heartbeat interval", []any{answer.MemberId.Value, int64(answer.HeartbeatIntervalMs)},
		[]any{m.id, c.heartbeat.Milliseconds()})
	if answer.MemberEpoch < max(m.epoch, c.epoch, 1) {
		c.Wrong("%s comes from epoch %d to %d, and the group was in %d", m.id, m.epoch, answer.MemberEpoch, c.epoch)
	}
	if m.seen.to = c.Now(); answer.MemberEpoch != m.epoch {
		m.epoch, m.previous = answer.MemberEpoch, m.epoch
	}
	if answer.Assignment != nil {
		m.assigned = placesIn(answer.Assignment)
	} else if request.SubscribedTopicNames != nil {
		c.Wrong("%s says what it reads, and is not told its partitions", m.id)
	}
	for _, p := range m.assigned {
		if !slices.Contains(c.placesOf(m.topics), p) {
			c.Wrong("%s reads %v, and is assigned %v", m.id, m.topics, p)
		}
	}
}

func (c *crew) beat(m *member) { c.send(m, &protocol.ShareGroupHeartbeatRequest{MemberEpoch: m.epoch}) }

// tend has all members but one send a heartbeat, if their last one is older than this.
func (c *crew) tend(but *member, age time.Duration) {
	for _, m := range c.members {
		if m != but && c.Now().Sub(m.seen.from) >= age {
			c.beat(m)
		}
	}
}

func (c *crew) join() { c.joinWith(c.drawTopics()) }

func (c *crew) joinWith(topics []string) {
	c.joined++
	m := &member{id: fmt.Sprintf("m%d-%d", c.Below(10), c.joined), topics: topics, rack: scenario.Pick(c, "", "east")}
	c.Step("%s joins, and reads %v", m.id, m.topics)
	request := &protocol.ShareGroupHeartbeatRequest{
		GroupId: crewName, MemberId: m.id, SubscribedTopicNames: scenario.Shuffled(c, topics), RackId: protocol.NullString{Value: m.rack, Valid: m.rack != ""},
	}
	if len(c.members) == crewMost {
		c.Expect(c.ask(request), protocol.ErrGroupMaxSizeReached)
		return
	}
	if c.epoch++; len(c.members) == 0 { // the coordinator may have forgotten an empty group
		c.epoch = 0
	}
	c.send(m, request)
	c.members = append(c.members, m)
}

// fill has members join until one is refused. Those that are there may still join again.
func (c *crew) fill() {
	for range crewMost + 1 - len(c.members) {
		c.join()
	}
	c.send(c.members[0], &protocol.ShareGroupHeartbeatRequest{SubscribedTopicNames: c.members[0].topics})
	for len(c.members) > 4 {
		c.leave(scenario.Pick(c, c.members...))
	}
}

func (c *crew) leave(m *member) {
	c.Step("%s leaves", m.id)
	answer := c.ask(&protocol.ShareGroupHeartbeatRequest{GroupId: crewName, MemberId: m.id, MemberEpoch: leavingEpoch})
	c.Expect(answer)
	scenario.Same(c.Run, "the epoch of a member that has left", answer.MemberEpoch, leavingEpoch)
	c.remove(m)
}

func (c *crew) remove(m *member) {
	c.members, c.epoch = slices.DeleteFunc(c.members, func(other *member) bool { return other == m }), c.epoch+1
	c.Expect(c.ask(&protocol.ShareGroupHeartbeatRequest{GroupId: crewName, MemberId: m.id, MemberEpoch: m.epoch}), protocol.ErrUnknownMemberId)
}

// change has a member read other topics or name another rack. It may join again for that, or have missed its last epoch.
func (c *crew) change(m *member) {
	request := &protocol.ShareGroupHeartbeatRequest{MemberEpoch: scenario.Pick(c, m.epoch, m.epoch, m.previous, 0)}
	if request.MemberEpoch == 0 || c.OneIn(2) {
		topics := c.drawTopics()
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

// misuse sends a request that must be refused, and change nothing.
func (c *crew) misuse(m *member) {
	request, code := &protocol.ShareGroupHeartbeatRequest{GroupId: crewName, MemberId: m.id, MemberEpoch: m.epoch}, protocol.ErrInvalidRequest
	var sent protocol.Message = request
	switch c.Below(7) {
	case 0, 1:
		if request.MemberEpoch, code = m.epoch+1, protocol.ErrFencedMemberEpoch; m.previous > 1 && c.OneIn(2) {
			request.MemberEpoch = m.previous - 1
		}
	case 2:
		request.MemberEpoch = scenario.Pick[int32](c, 0, -2)
	case 3:
		request.RackId = protocol.String("")
	case 4:
		request.MemberId = ""
	case 5:
		join := protocol.NewConsumerGroupHeartbeatRequest()
		join.GroupId, join.MemberId, join.RebalanceTimeoutMs, join.SubscribedTopicNames = crewName, "stranger", 1000, m.topics
		join.TopicPartitions = []protocol.ConsumerGroupHeartbeatRequestTopicPartitions{}
		sent, code = join, protocol.ErrGroupIdNotFound
	case 6:
		sent, code = &protocol.OffsetCommitRequest{GroupId: crewName, GenerationIdOrMemberEpoch: -1, Topics: []protocol.OffsetCommitRequestTopic{{
			TopicId: c.TopicID("a"), Partitions: []protocol.OffsetCommitRequestPartition{{}},
		}}}, protocol.ErrGroupIdNotFound
	}
	c.Step("%s in epoch %d sends %+v", m.id, m.epoch, sent)
	c.Expect(askGroup[protocol.Message](c.Run, crewName, sent), code)
}

// changeTopic makes, grows or deletes a topic. Topic a stays.
func (c *crew) changeTopic() {
	name := scenario.Pick(c, "a", "b", "c")
	c.Step("topic %s changes", name)
	switch count := int32(len(c.placesOf([]string{name}))); {
	case count == 0:
		c.MakeTopic(name, int32(c.Between(1, 3)))
	case name != "a" && c.OneIn(2):
		c.DeleteTopic(name)
	default:
		c.GrowTopic(name, count+1)
	}
}

// shake has the coordinator read its log again. The group must be the same, and each session begins anew.
func (c *crew) shake() {
	if c.shakes--; c.shakes < 0 {
		return
	}
	c.converge()
	before, began := c.describe(), c.Now()
	c.Step("shake the coordinator")
	c.Shake(c.Coordinator(scenario.OfGroup, crewName))
	after := c.describe()
	for _, m := range c.members {
		m.seen = window{began, c.Now()}
	}
	if after.GroupEpoch > before.GroupEpoch { // the new coordinator may be the first to notice that a topic is gone
		c.converge()
		return
	}
	scenario.Same(c.Run, "the group after a change of its coordinator", after, before)
	if c.OneIn(3) {
		c.silence(scenario.Pick(c, c.members...))
		return
	}
	c.tend(nil, 0)
	scenario.Same(c.Run, "the group after heartbeats that bring nothing new", c.describe(), before)
}

// silence has a member send nothing. It must stay for its session timeout, and no longer.
func (c *crew) silence(m *member) {
	c.Step("%s is silent", m.id)
	due := m.seen.after(c.session)
	for c.Now() < due.from.Add(-wakeTime) {
		c.tend(m, 0)
		c.Sleep(min(4*time.Second, max(0, due.from.Sub(c.Now())-wakeTime)))
	}
	c.describe()
	c.tend(m, 0)
	c.Sleep(due.to.Sub(c.Now()) + margin)
	c.remove(m)
}

// describe compares what ShareGroupDescribe and ListGroups say with the model.
func (c *crew) describe() protocol.ShareGroupDescribeDescribedGroup {
	row := askGroup[*protocol.ShareGroupDescribeResponse](c.Run, crewName, &protocol.ShareGroupDescribeRequest{GroupIds: []string{crewName}}).Groups[0]
	state := "Stable"
	if len(c.members) == 0 {
		state = "Empty"
	}
	scenario.Same(c.Run, "the error, state and size of the group", []any{row.ErrorCode, row.GroupState, len(row.Members)},
		[]any{protocol.ErrNone, state, len(c.members)})
	if row.GroupEpoch < c.epoch || len(c.members) > 0 && row.AssignmentEpoch != row.GroupEpoch {
		c.Wrong("the group is in epoch %d with an assignment of epoch %d, and must have come to %d", row.GroupEpoch, row.AssignmentEpoch, c.epoch)
	}
	c.epoch = row.GroupEpoch
	for _, got := range row.Members {
		at := slices.IndexFunc(c.members, func(m *member) bool { return m.id == got.MemberId })
		if at < 0 {
			c.Wrong("%s is still in the group", got.MemberId)
		}
		m := c.members[at]
		scenario.Same(c.Run, "member "+m.id,
			[]any{got.MemberEpoch, got.RackId.Value, got.ClientId, got.SubscribedTopicNames, c.existing(describedPlaces(got.Assignment))},
			[]any{m.epoch, m.rack, "scenario", m.topics, c.existing(m.assigned)})
	}
	listed := askGroup[*protocol.ListGroupsResponse](c.Run, crewName, &protocol.ListGroupsRequest{TypesFilter: []string{"share"}})
	scenario.Same(c.Run, "the listed groups", listed.Groups, []protocol.ListedGroup{{GroupId: crewName, ProtocolType: "share", GroupState: state, GroupType: "share"}})
	return row
}
