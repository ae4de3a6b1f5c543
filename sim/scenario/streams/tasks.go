package streams

// The steps of the walk over one group. group.go has its model.

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// margin is more than a heartbeat takes, with the look at the group after it.
const margin = 200 * time.Millisecond

func tasks(r *scenario.Run) {
	g := &group{Run: r, shakes: 2}
	for _, name := range sources() {
		r.MakeTopic(name, int32(r.Between(1, 4)))
	}
	if g.changeStandbys(); r.OneIn(3) {
		g.delay = time.Duration(r.Between(1000, 2000)) * time.Millisecond
		r.Set(scenario.GroupSettings, application, "streams.initial.rebalance.delay.ms", millis(g.delay))
	}
	of := func(do func(*member)) func() { return func() { do(scenario.Pick(g, g.members...)) } }
	steps := slices.Concat(slices.Repeat([]func(){of(g.beat)}, 10), slices.Repeat([]func(){g.join, of(g.commit)}, 4),
		slices.Repeat([]func(){of(g.leave), of(g.misuse), of(g.missAnswer), g.converge, g.changeTopic}, 2),
		[]func(){of(g.rejoin), of(g.change), of(g.outwait), g.shake, g.changeStandbys, g.restart})
	for range r.Between(50, 80) {
		if len(g.members) == 0 {
			g.begin()
		}
		g.tend(nil, 2*time.Second)
		scenario.Pick(r, steps...)()
	}
	g.converge()
}

// drawSources returns a topology whose subtopologies read source topics alone.
func (g *group) drawSources(epoch int32) *topology {
	t, names := &topology{Epoch: epoch}, scenario.Shuffled(g, sources())
	for _, id := range scenario.Some(g, []string{"0", "1"}) {
		n := min(len(names), scenario.Pick(g, 1, 1, 2))
		s := subtopology{SubtopologyId: id, SourceTopics: names[:n]}
		if n == 1 { // it is stateful, and its source topic is its changelog, so that the two grow together
			s.StateChangelogTopics = []topicInfo{{Name: names[0]}}
		}
		t.Subtopologies, names = append(t.Subtopologies, s), names[n:]
	}
	return t
}

// begin has the first members join, with any topology. The group waits for more members as long as its setting says.
func (g *group) begin() {
	if describeGroup(g.Run, application).ErrorCode != protocol.ErrNone { // the coordinator may forget an empty group
		g.epoch, g.targetEpoch = 0, 0
	}
	if g.topology == nil || g.OneIn(2) {
		g.topology = g.drawSources(int32(g.Between(1, 3)))
	}
	g.isDelayed, g.isStopping = g.delay > 0, false
	g.joinWith(g.topology)
	if first := g.members[0].seen; g.isDelayed {
		g.Sleep(g.delay / 2)
		g.join()
		g.Sleep(first.from.Add(g.delay - margin).Sub(g.Now()))
		g.beat(g.members[0])
		g.Sleep(first.to.Add(g.delay + margin).Sub(g.Now()))
		g.isDelayed = false
		g.judgeDescribed(g.follow(false))
	}
}

// join has a member join. It may have an older topology, or another one that the group refuses.
func (g *group) join() {
	t, code := g.topology, protocol.ErrNone
	switch {
	case len(g.members) == membersMost:
		code = protocol.ErrGroupMaxSizeReached
	case g.OneIn(8):
		t = g.drawSources(g.topology.Epoch - 1)
	case g.OneIn(8):
		t, code = &topology{Epoch: t.Epoch + int32(g.Below(2)), Subtopologies: []subtopology{{SubtopologyId: "9", SourceTopics: sources()}}}, protocol.ErrInvalidRequest
	}
	if code == protocol.ErrNone {
		g.joinWith(t)
		return
	}
	g.Step("a member can't join with %+v", t)
	g.Expect(ask[*protocol.StreamsGroupHeartbeatResponse](g.Run, application, joinRequest(application, "refused", t)), code)
}

func (g *group) joinWith(t *topology) {
	g.joined++
	m := &member{
		id: fmt.Sprintf("m%d-%d", g.Below(10), g.joined), process: fmt.Sprint("p", g.Below(4)), port: uint16(g.Below(2) * (8000 + g.joined)),
		topologyEpoch: t.Epoch, patience: time.Duration(g.Between(8000, 9000)) * time.Millisecond, since: make(map[duty]int32),
	}
	g.Step("%s of %s joins with %+v", m.id, m.process, t)
	g.members = append(g.members, m)
	g.send(m, g.joining(m, t), nil, true)
}

// joining returns the first heartbeat of a member. The order of subtopologies means nothing.
func (g *group) joining(m *member, t *topology) *protocol.StreamsGroupHeartbeatRequest {
	request := joinRequest(application, m.id, &topology{Epoch: t.Epoch, Subtopologies: scenario.Shuffled(g, t.Subtopologies)})
	request.ProcessId, request.RebalanceTimeoutMs, m.endpoints = protocol.String(m.process), int32(m.patience.Milliseconds()), nil
	if m.port > 0 {
		request.UserEndpoint = &protocol.StreamsGroupHeartbeatRequestEndpoint{Host: m.process, Port: m.port}
	}
	return request
}

// rejoin has a member give up all tasks, and join again. If it is alone, it may bring the next topology.
func (g *group) rejoin(m *member) {
	if len(g.members) == 1 && g.OneIn(2) {
		g.topology = g.drawSources(g.topology.Epoch + 1)
	}
	g.Step("%s joins again with %+v", m.id, g.topology)
	changes := m.topologyEpoch != g.topology.Epoch
	m.topologyEpoch = g.topology.Epoch
	g.send(m, g.joining(m, g.topology), nil, changes)
}

// beat has a member send a heartbeat. It reports nothing, or that it has given up none, one or all of the tasks that it should.
func (g *group) beat(m *member) {
	if g.OneIn(3) {
		g.Step("%s reports nothing", m.id)
		g.send(m, m.heartbeat(), nil, false)
		return
	}
	g.report(m, m.epoch, scenario.Pick(g, m.assigned, m.assigned, m.holds(), m.assigned.with(m.revoking[min(len(m.revoking), 1):]...)))
}

func (g *group) report(m *member, epoch int32, has taskSet) {
	g.Step("%s reports %v in epoch %d", m.id, has, epoch)
	request := m.heartbeat()
	request.MemberEpoch = epoch
	has.report(request)
	g.send(m, request, has, false)
}

// missAnswer has a member speak in the epoch before its present one. That is right as long as it has no task that it should not have.
func (g *group) missAnswer(m *member) {
	if m.previous > 0 {
		g.report(m, m.previous, m.assigned.where(func(duty) bool { return g.OneIn(2) }))
	}
}

// tend has all members but one give up what they should, if they were told or seen so long ago.
func (g *group) tend(but *member, age time.Duration) {
	for _, m := range g.members {
		if m != but && (g.Now().Sub(m.seen.from) >= age || len(m.revoking) > 0 && g.Now().Sub(m.told.from) >= age) {
			g.report(m, m.epoch, m.assigned)
		}
	}
}

// converge has all members do as they are told. Three rounds must be enough.
func (g *group) converge() {
	for range 3 {
		g.tend(nil, 0)
	}
	if state := g.state(); state == "Reconciling" {
		g.Wrong("the members have given up what they should, and the group is still %s", state)
	}
	if len(g.members) > 0 {
		scenario.Same(g.Run, "the listed groups", ask[*protocol.ListGroupsResponse](g.Run, application, protocol.NewListGroupsRequest()).Groups,
			[]protocol.ListedGroup{{GroupId: application, ProtocolType: "streams", GroupState: g.state(), GroupType: "streams"}})
	}
}

// change has a member name another rack or tag, or ask the whole application to end.
func (g *group) change(m *member) {
	request, before := m.heartbeat(), m.rack+m.tag
	switch g.Below(3) {
	case 0:
		m.rack = scenario.Pick(g, "east", "west")
		request.RackId = protocol.String(m.rack)
	case 1:
		m.tag = scenario.Pick(g, "x", "y")
		request.ClientTags = []protocol.StreamsGroupHeartbeatKeyValue{{Key: "zone", Value: m.tag}}
	case 2:
		request.ShutdownApplication, g.isStopping = true, true
	}
	g.Step("%s sends %+v", m.id, request)
	g.send(m, request, nil, m.rack+m.tag != before)
}

// leave has a member leave. At times it asks the whole application to end with it.
func (g *group) leave(m *member) {
	request := m.heartbeat()
	request.MemberEpoch, request.ShutdownApplication = leavingEpoch, g.OneIn(5)
	g.Step("%s leaves, and asks all to end: %t", m.id, request.ShutdownApplication)
	answer := ask[*protocol.StreamsGroupHeartbeatResponse](g.Run, application, request)
	g.Expect(answer)
	scenario.Same(g.Run, "the epoch of a member that has left", answer.MemberEpoch, leavingEpoch)
	g.isStopping = g.isStopping || request.ShutdownApplication
	g.remove(m)
}

func (g *group) remove(m *member) {
	g.members = slices.DeleteFunc(g.members, func(other *member) bool { return other == m })
	g.Expect(ask[*protocol.StreamsGroupHeartbeatResponse](g.Run, application, m.heartbeat()), protocol.ErrUnknownMemberId)
	g.epoch++ // the next heartbeat computes the target
	g.judgeDescribed(describeGroup(g.Run, application))
}

// restart has all members leave. The group may be deleted then, and nothing of it may come back.
func (g *group) restart() {
	deletion := &protocol.DeleteGroupsRequest{GroupsNames: []string{application}}
	g.Expect(ask[*protocol.DeleteGroupsResponse](g.Run, application, deletion), protocol.ErrNonEmptyGroup)
	for len(g.members) > 0 {
		g.leave(g.members[0])
	}
	if g.OneIn(2) {
		g.Expect(ask[*protocol.DeleteGroupsResponse](g.Run, application, deletion))
		if g.OneIn(3) {
			g.Shake(g.Coordinator(scenario.OfGroup, application))
		}
		scenario.Same(g.Run, "the answer for a deleted group", describeGroup(g.Run, application).ErrorCode, protocol.ErrGroupIdNotFound)
	}
}

// misuse sends a heartbeat that must be refused, and change nothing.
func (g *group) misuse(m *member) {
	request, code, all := m.heartbeat(), protocol.ErrFencedMemberEpoch, layoutOf(g.Run, g.topology).tasks
	m.assigned.report(request)
	switch foreign, way := all.without(m.assigned), g.Below(5); {
	case way == 0 && m.previous > 1:
		request.MemberEpoch = m.previous - 1
	case way == 1 && m.previous > 0 && m.previous < m.epoch:
		request.MemberEpoch, request.ActiveTasks, request.StandbyTasks, request.WarmupTasks = m.previous, nil, nil, nil
	case way == 2 && m.previous > 0 && m.previous < m.epoch && len(foreign) > 0:
		request.MemberEpoch = m.previous
		m.assigned.with(foreign[0]).report(request)
	case way == 3 && len(all) > 0:
		last := all[len(all)-1]
		taskSet{scenario.Pick(g, duty{"9", 0, false}, duty{last.subtopology, last.partition + 1, g.OneIn(2)})}.report(request)
		code = protocol.ErrInvalidRequest
	default:
		request.MemberEpoch++
	}
	g.Step("%s in epoch %d sends %+v", m.id, m.epoch, request)
	g.Expect(ask[*protocol.StreamsGroupHeartbeatResponse](g.Run, application, request), code)
	g.judgeDescribed(describeGroup(g.Run, application))
}

// changeTopic grows a source topic or deletes it. One that comes back is no smaller, so the tasks that members report still exist.
func (g *group) changeTopic() {
	name := scenario.Pick(g, sources()...)
	count := partitionsOf(g.Run, name)
	g.Step("topic %s changes", name)
	if !g.OneIn(3) {
		g.GrowTopic(name, count+1)
		return
	}
	g.DeleteTopic(name)
	for range g.Below(4) {
		g.beat(scenario.Pick(g, g.members...))
	}
	g.MakeTopic(name, count)
	g.beat(scenario.Pick(g, g.members...))
}

func (g *group) changeStandbys() {
	g.standbys = g.Below(3)
	g.Step("the group has %d standbys", g.standbys)
	g.Set(scenario.GroupSettings, application, "streams.num.standby.replicas", fmt.Sprint(g.standbys))
}

// shake has the coordinator read its log again. The group must be the same, and all times begin anew. The wish to end is in memory alone.
func (g *group) shake() {
	if g.shakes--; g.shakes < 0 {
		return
	}
	began := g.Now()
	g.Step("shake the coordinator")
	g.Shake(g.Coordinator(scenario.OfGroup, application))
	g.judgeDescribed(describeGroup(g.Run, application))
	for _, m := range g.members {
		m.seen, m.told = window{began, g.Now()}, window{began, g.Now()}
	}
	if g.isStopping = false; g.OneIn(3) {
		g.outwait(scenario.Pick(g, g.members...))
	}
}

// outwait has a member keep the tasks that it should give up, or else be silent. It must stay for its timeout, and no longer.
func (g *group) outwait(m *member) {
	if at := slices.IndexFunc(g.members, func(m *member) bool { return len(m.revoking) > 0 }); at >= 0 {
		m = g.members[at]
	}
	since, timeout := m.seen, session
	if len(m.revoking) > 0 {
		since, timeout = m.told, m.patience
	}
	for last := since.from.Add(timeout - margin); g.Now() < last; {
		if len(m.revoking) > 0 {
			g.report(m, m.epoch, m.holds())
		}
		g.tend(m, 0)
		g.tend(m, 0)
		g.Step("%s lets its timeout of %v pass", m.id, timeout)
		g.Sleep(min(4*time.Second, last.Sub(g.Now())))
	}
	g.judgeDescribed(describeGroup(g.Run, application))
	g.Sleep(since.to.Add(timeout + margin).Sub(g.Now()))
	g.remove(m)
}
