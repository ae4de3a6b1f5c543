package streams

// This file has the actions of the random walk over one group. The model is in model.go.

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// stepTime is an upper bound on a heartbeat and the check that follows it.
const stepTime = 200 * time.Millisecond

func tasks(r *scenario.Run) {
	g := &group{Run: r, restartsLeft: 2}
	for _, name := range sourceTopics() {
		r.MakeTopic(name, int32(r.Between(1, 4)))
	}
	if g.changeStandbys(); r.OneIn(3) {
		g.initialDelay = time.Duration(r.Between(1000, 2000)) * time.Millisecond
		r.Set(scenario.GroupSettings, applicationID, "streams.initial.rebalance.delay.ms", millis(g.initialDelay))
	}
	of := func(do func(*member)) func() { return func() { do(scenario.Pick(g, g.members...)) } }
	steps := slices.Concat(slices.Repeat([]func(){of(g.heartbeat)}, 10), slices.Repeat([]func(){g.join, of(g.commit)}, 4),
		slices.Repeat([]func(){of(g.leave), of(g.sendInvalidHeartbeat), of(g.retryInPreviousEpoch), g.converge, g.changeTopic}, 2),
		[]func(){of(g.rejoin), of(g.changeMember), of(g.expireMember), g.disruptCoordinator, g.changeStandbys, g.restartApplication})
	for range r.Between(50, 80) {
		if len(g.members) == 0 {
			g.joinFirstMembers()
		}
		g.heartbeatAll(nil, 2*time.Second)
		scenario.Pick(r, steps...)()
	}
	g.converge()
}

// randomSourceTopology returns a topology whose subtopologies consume only source topics.
func (g *group) randomSourceTopology(epoch int32) *topology {
	t, names := &topology{Epoch: epoch}, scenario.Shuffled(g, sourceTopics())
	for _, id := range scenario.Some(g, []string{"0", "1"}) {
		n := min(len(names), scenario.Pick(g, 1, 1, 2))
		s := subtopology{SubtopologyId: id, SourceTopics: names[:n]}
		if n == 1 { // the subtopology is stateful, and its source topic is its changelog, so that the two grow together
			s.StateChangelogTopics = []topicInfo{{Name: names[0]}}
		}
		t.Subtopologies, names = append(t.Subtopologies, s), names[n:]
	}
	return t
}

// joinFirstMembers joins the first members, with any topology. The group waits for more members for
// its initial rebalance delay.
func (g *group) joinFirstMembers() {
	if describeGroup(g.Run, applicationID).ErrorCode != protocol.ErrNone { // the coordinator may remove an empty group
		g.epoch, g.assignmentEpoch = 0, 0
	}
	if g.topology == nil || g.OneIn(2) {
		g.topology = g.randomSourceTopology(int32(g.Between(1, 3)))
	}
	g.isDelayed, g.isShuttingDown = g.initialDelay > 0, false
	g.joinWith(g.topology)
	if first := g.members[0].lastHeartbeat; g.isDelayed {
		// The delay may have started long before the first response, which waits for replication.
		g.Sleep(min(g.initialDelay/2, first.from.Add(g.initialDelay-2*stepTime).Sub(g.Now())))
		g.join()
		g.Sleep(first.from.Add(g.initialDelay - stepTime).Sub(g.Now()))
		g.heartbeat(g.members[0])
		g.Sleep(first.to.Add(g.initialDelay + stepTime).Sub(g.Now()))
		g.isDelayed = false
		g.checkDescription(g.observeEpochs(false))
	}
}

// join joins a member. It may have an older topology, or a different one that the group rejects.
func (g *group) join() {
	t, code := g.topology, protocol.ErrNone
	switch {
	case len(g.members) == maxGroupSize:
		code = protocol.ErrGroupMaxSizeReached
	case g.OneIn(8):
		t = g.randomSourceTopology(g.topology.Epoch - 1)
	case g.OneIn(8):
		t, code = &topology{Epoch: t.Epoch + int32(g.Below(2)), Subtopologies: []subtopology{{SubtopologyId: "9", SourceTopics: sourceTopics()}}}, protocol.ErrInvalidRequest
	}
	if code == protocol.ErrNone {
		g.joinWith(t)
		return
	}
	g.Step("a member tries to join with the incompatible topology %+v", t)
	g.Expect(sendToCoordinator[*protocol.StreamsGroupHeartbeatResponse](g.Run, applicationID, joinRequest(applicationID, "refused", t)), code)
}

func (g *group) joinWith(t *topology) {
	g.joined++
	m := &member{
		id: fmt.Sprintf("m%d-%d", g.Below(10), g.joined), process: fmt.Sprint("p", g.Below(4)), port: uint16(g.Below(2) * (8000 + g.joined)),
		topologyEpoch: t.Epoch, rebalanceTimeout: time.Duration(g.Between(8000, 9000)) * time.Millisecond, assignmentEpochs: make(map[assignedTask]int32),
	}
	g.Step("%s of %s joins with %+v", m.id, m.process, t)
	g.members = append(g.members, m)
	g.send(m, g.joinHeartbeat(m, t), nil, true)
}

// joinHeartbeat returns a member's first heartbeat. The order of subtopologies is irrelevant.
func (g *group) joinHeartbeat(m *member, t *topology) *protocol.StreamsGroupHeartbeatRequest {
	request := joinRequest(applicationID, m.id, &topology{Epoch: t.Epoch, Subtopologies: scenario.Shuffled(g, t.Subtopologies)})
	request.ProcessId, request.RebalanceTimeoutMs, m.endpoints = protocol.String(m.process), int32(m.rebalanceTimeout.Milliseconds()), nil
	if m.port > 0 {
		request.UserEndpoint = &protocol.StreamsGroupHeartbeatRequestEndpoint{Host: m.process, Port: m.port}
	}
	return request
}

// rejoin makes a member abandon its tasks and rejoin. If it is the only member, it may submit the
// next topology.
func (g *group) rejoin(m *member) {
	if len(g.members) == 1 && g.OneIn(2) {
		g.topology = g.randomSourceTopology(g.topology.Epoch + 1)
	}
	g.Step("%s rejoins with %+v", m.id, g.topology)
	changes := m.topologyEpoch != g.topology.Epoch
	m.topologyEpoch = g.topology.Epoch
	g.send(m, g.joinHeartbeat(m, g.topology), nil, changes)
}

// heartbeat sends a member's heartbeat. It reports no tasks, or that it has revoked none, one or
// all of those pending revocation.
func (g *group) heartbeat(m *member) {
	if g.OneIn(3) {
		g.Step("%s sends a heartbeat without tasks", m.id)
		g.send(m, m.newHeartbeat(), nil, false)
		return
	}
	g.reportTasks(m, m.epoch, scenario.Pick(g, m.assigned, m.assigned, m.owned(), m.assigned.with(m.revoking[min(len(m.revoking), 1):]...)))
}

func (g *group) reportTasks(m *member, epoch int32, has taskSet) {
	g.Step("%s reports %v in epoch %d", m.id, has, epoch)
	request := m.newHeartbeat()
	request.MemberEpoch = epoch
	has.setOwnedTasks(request)
	g.send(m, request, has, false)
}

// retryInPreviousEpoch sends a heartbeat with the member's previous epoch, which is valid if it
// owns a subset of its assignment.
func (g *group) retryInPreviousEpoch(m *member) {
	if m.previousEpoch > 0 {
		g.reportTasks(m, m.previousEpoch, m.assigned.filter(func(assignedTask) bool { return g.OneIn(2) }))
	}
}

// heartbeatAll makes every member, except one, complete its revocations if its last heartbeat or
// revocation is older than age.
func (g *group) heartbeatAll(except *member, age time.Duration) {
	for _, m := range g.members {
		if m != except && (g.Now().Sub(m.lastHeartbeat.from) >= age || len(m.revoking) > 0 && g.Now().Sub(m.revokedAt.from) >= age) {
			g.reportTasks(m, m.epoch, m.assigned)
		}
	}
}

// converge makes all members follow their assignments. Three rounds must suffice.
func (g *group) converge() {
	for range 3 {
		g.heartbeatAll(nil, 0)
	}
	if state := g.state(); state == "Reconciling" {
		g.Wrong("all revocations are complete, but the group is still %s", state)
	}
	if len(g.members) > 0 {
		scenario.Same(g.Run, "listed groups", sendToCoordinator[*protocol.ListGroupsResponse](g.Run, applicationID, protocol.NewListGroupsRequest()).Groups,
			[]protocol.ListedGroup{{GroupId: applicationID, ProtocolType: "streams", GroupState: g.state(), GroupType: "streams"}})
	}
}

// changeMember changes a member's rack or tags, or requests an application shutdown.
func (g *group) changeMember(m *member) {
	request, before := m.newHeartbeat(), m.rack+m.tag
	switch g.Below(3) {
	case 0:
		m.rack = scenario.Pick(g, "east", "west")
		request.RackId = protocol.String(m.rack)
	case 1:
		m.tag = scenario.Pick(g, "x", "y")
		request.ClientTags = []protocol.StreamsGroupHeartbeatKeyValue{{Key: "zone", Value: m.tag}}
	case 2:
		request.ShutdownApplication, g.isShuttingDown = true, true
	}
	g.Step("%s sends %+v", m.id, request)
	g.send(m, request, nil, m.rack+m.tag != before)
}

// leave makes a member leave, sometimes with a request to shut the application down.
func (g *group) leave(m *member) {
	request := m.newHeartbeat()
	request.MemberEpoch, request.ShutdownApplication = leaveEpoch, g.OneIn(5)
	g.Step("%s leaves, shutdown requested: %t", m.id, request.ShutdownApplication)
	response := sendToCoordinator[*protocol.StreamsGroupHeartbeatResponse](g.Run, applicationID, request)
	g.Expect(response)
	scenario.Same(g.Run, "member epoch after leaving", response.MemberEpoch, leaveEpoch)
	g.isShuttingDown = g.isShuttingDown || request.ShutdownApplication
	g.remove(m)
}

func (g *group) remove(m *member) {
	g.members = slices.DeleteFunc(g.members, func(other *member) bool { return other == m })
	g.Expect(sendToCoordinator[*protocol.StreamsGroupHeartbeatResponse](g.Run, applicationID, m.newHeartbeat()), protocol.ErrUnknownMemberId)
	g.epoch++ // the next heartbeat computes the target
	if len(g.members) == 0 {
		g.assignmentEpoch = g.epoch
	}
	g.checkDescription(describeGroup(g.Run, applicationID))
}

// restartApplication makes all members leave. The group may then be deleted, and none of its state
// may reappear.
func (g *group) restartApplication() {
	deletion := &protocol.DeleteGroupsRequest{GroupsNames: []string{applicationID}}
	g.Expect(sendToCoordinator[*protocol.DeleteGroupsResponse](g.Run, applicationID, deletion), protocol.ErrNonEmptyGroup)
	for len(g.members) > 0 {
		g.leave(g.members[0])
	}
	if g.OneIn(2) {
		g.Expect(sendToCoordinator[*protocol.DeleteGroupsResponse](g.Run, applicationID, deletion))
		if g.OneIn(3) {
			g.DiscardState(g.Coordinator(scenario.GroupCoordinator, applicationID))
		}
		scenario.Same(g.Run, "error for a deleted group", describeGroup(g.Run, applicationID).ErrorCode, protocol.ErrGroupIdNotFound)
	}
}

// sendInvalidHeartbeat sends a heartbeat that must be rejected and change nothing.
func (g *group) sendInvalidHeartbeat(m *member) {
	request, code, all := m.newHeartbeat(), protocol.ErrFencedMemberEpoch, configureTopology(g.Run, g.topology).tasks
	m.assigned.setOwnedTasks(request)
	switch foreign, way := all.difference(m.assigned), g.Below(5); {
	case way == 0 && m.previousEpoch > 1:
		request.MemberEpoch = m.previousEpoch - 1
	case way == 1 && m.previousEpoch > 0 && m.previousEpoch < m.epoch:
		request.MemberEpoch, request.ActiveTasks, request.StandbyTasks, request.WarmupTasks = m.previousEpoch, nil, nil, nil
	case way == 2 && m.previousEpoch > 0 && m.previousEpoch < m.epoch && len(foreign) > 0:
		request.MemberEpoch = m.previousEpoch
		m.assigned.with(foreign[0]).setOwnedTasks(request)
	case way == 3 && len(all) > 0:
		last := all[len(all)-1]
		taskSet{scenario.Pick(g, assignedTask{"9", 0, false}, assignedTask{last.subtopology, last.partition + 1, g.OneIn(2)})}.setOwnedTasks(request)
		code = protocol.ErrInvalidRequest
	default:
		request.MemberEpoch++
	}
	g.Step("%s in epoch %d sends %+v", m.id, m.epoch, request)
	g.Expect(sendToCoordinator[*protocol.StreamsGroupHeartbeatResponse](g.Run, applicationID, request), code)
	g.checkDescription(describeGroup(g.Run, applicationID))
}

// changeTopic expands or deletes a source topic. A recreated topic is no smaller, so the tasks that
// members report still exist.
func (g *group) changeTopic() {
	name := scenario.Pick(g, sourceTopics()...)
	count := partitionsOf(g.Run, name)
	g.Step("change topic %s", name)
	if !g.OneIn(3) {
		g.GrowTopic(name, count+1)
		return
	}
	g.DeleteTopic(name)
	for range g.Below(4) {
		g.heartbeat(scenario.Pick(g, g.members...))
	}
	g.MakeTopic(name, count)
	g.heartbeat(scenario.Pick(g, g.members...))
}

func (g *group) changeStandbys() {
	g.standbyReplicas = g.Below(3)
	g.Step("set the number of standby replicas to %d", g.standbyReplicas)
	g.Set(scenario.GroupSettings, applicationID, "streams.num.standby.replicas", fmt.Sprint(g.standbyReplicas))
}

// disruptCoordinator makes the coordinator reload its log. The group must be unchanged, and all
// timers restart. A shutdown request is not persisted.
func (g *group) disruptCoordinator() {
	if g.restartsLeft--; g.restartsLeft < 0 {
		return
	}
	start := g.Now()
	g.Step("disrupt the coordinator")
	g.DiscardState(g.Coordinator(scenario.GroupCoordinator, applicationID))
	g.checkDescription(describeGroup(g.Run, applicationID))
	for _, m := range g.members {
		m.lastHeartbeat, m.revokedAt = window{start, g.Now()}, window{start, g.Now()}
	}
	if g.isShuttingDown = false; g.OneIn(3) {
		g.expireMember(scenario.Pick(g, g.members...))
	}
}

// expireMember makes a member ignore its revocations, or stop sending heartbeats. It must stay for
// exactly its timeout.
func (g *group) expireMember(m *member) {
	if at := slices.IndexFunc(g.members, func(m *member) bool { return len(m.revoking) > 0 }); at >= 0 {
		m = g.members[at]
	}
	since, timeout := m.lastHeartbeat, sessionTimeout
	if len(m.revoking) > 0 {
		since, timeout = m.revokedAt, m.rebalanceTimeout
	}
	for last := since.from.Add(timeout - stepTime); g.Now() < last; {
		if len(m.revoking) > 0 {
			g.reportTasks(m, m.epoch, m.owned())
		}
		g.heartbeatAll(m, 0)
		g.heartbeatAll(m, 0)
		g.Step("%s lets its timeout of %v expire", m.id, timeout)
		g.Sleep(min(4*time.Second, last.Sub(g.Now())))
	}
	g.checkDescription(describeGroup(g.Run, applicationID))
	g.Sleep(since.to.Add(timeout + stepTime).Sub(g.Now()))
	g.remove(m)
}
