package groups

import (
	"time"

	"barnabas/sim/scenario"
)

// This file has the actions that take several steps or let time pass.

// idle lets time pass while members only keep their sessions alive, mostly with heartbeats.
// Sometimes one member is unresponsive.
func (g *group) idle() {
	if g.unit != shortUnit {
		return
	}
	silent, sign := "", g.keepAlive
	if len(g.members) > 0 && g.OneIn(3) {
		silent = scenario.Pick(g, g.members...).id
	}
	if g.consumer == nil && g.state == stable {
		sign = scenario.Pick(g, g.keepAlive, g.commitAs, func(m *member) { g.sync(g.syncRequest(m.memberIdentity)) })
	}
	for range g.Between(1, 5) {
		g.advanceTo(g.now() + g.randomTimeout(2, 6))
		g.stepEach(func(m *member) bool { return m.id != silent && !m.isNew && m.epoch != staticLeaveEpoch }, sign)
	}
	if g.OneIn(3) {
		g.awaitDeadline()
	}
}

func (g *group) keepAlive(m *member) {
	if m.isClassic() {
		g.classicHeartbeat(m.memberIdentity, g.generationOf(m.memberIdentity))
	} else {
		g.heartbeat(m.client, g.newHeartbeat(m.memberIdentity, m.epoch))
	}
}

func (g *group) commitAs(m *member) {
	r := g.adminCommit(g.topics[1], 1)
	r.MemberId, r.GroupInstanceId, r.GenerationIdOrMemberEpoch = m.id, m.instanceID, g.generationOf(m.memberIdentity)
	g.commit(r, scenario.Latest)
}

// awaitDeadline waits until the next one or two deadlines expire.
func (g *group) awaitDeadline() {
	for range g.Between(1, 2) {
		if _, a := g.nextDeadline(); a != nil && g.unit == shortUnit {
			g.advanceTo(a.at.from)
		}
	}
}

// slowRebalance runs rebalances in which members are notified late, and most then rejoin slowly.
func (g *group) slowRebalance() {
	for range 2 {
		g.rebalance()
		g.joinNewMember()
		if g.unit == shortUnit {
			g.advanceTo(g.now() + g.randomTimeout(0, 4))
		}
		g.stepEach(func(m *member) bool { return m.awaitingJoin == nil && !g.OneIn(4) }, g.keepAlive)
	}
	g.awaitDeadline()
}

// ageOffsets lets a large part of the offset retention pass.
func (g *group) ageOffsets() { g.advanceTo(g.now() + time.Duration(g.Between(5, 40))*time.Second) }

// joinAndRebalance joins a classic member and completes the rebalance.
func (g *group) joinAndRebalance() {
	g.joinNewMember()
	g.rebalance()
}

// leaveAll makes all members leave.
func (g *group) leaveAll() {
	g.stepEach(func(*member) bool { return true }, func(m *member) { g.leave([]memberIdentity{m.memberIdentity}) })
}

// deleteAndRecreate deletes the group while it has a pending member, and creates it again. No timer
// of the deleted group may affect the new one.
func (g *group) deleteAndRecreate() {
	g.leaveAll()
	g.deleteGroups()
	g.step(func() { g.join(anyClient, g.joinRequest(memberIdentity{}, g.randomProtocols())) })
	g.leaveAll()
	g.deleteGroups()
	g.joinAndRebalance()
}

// stallCoordinator pauses the coordinator past all deadlines. It could not receive heartbeats, so
// it must not expire any member as soon as it resumes.
func (g *group) stallCoordinator() {
	g.Step("pause the coordinator")
	g.Freeze(g.coordinator())
	for _, a := range g.deadlines() {
		g.sleepUntil(a.at.to + stepTime)
	}
	g.Thaw(g.coordinator())
	g.Sleep(checkTime)
	g.checkGroups(g.groups)
	g.isAmbiguous = true
}
