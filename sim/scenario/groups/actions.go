package groups

import (
	"time"

	"barnabas/sim/scenario"
)

// This file has the moves that take several steps, or let time pass.

// linger lets time pass in which members only show that they live, mostly by heartbeats. At times one of them is silent.
func (g *group) linger() {
	if g.unit != shortUnit {
		return
	}
	silent, sign := "", g.showLife
	if len(g.members) > 0 && g.OneIn(3) {
		silent = scenario.Pick(g, g.members...).id
	}
	if g.consumer == nil && g.state == stable {
		sign = scenario.Pick(g, g.showLife, g.commitAs, func(m *member) { g.sync(g.syncRequest(m.who)) })
	}
	for range g.Between(1, 5) {
		g.pass(g.now() + g.timeout(2, 6))
		g.stepEach(func(m *member) bool { return m.id != silent && !m.isNew && m.epoch != epochAway }, sign)
	}
	if g.OneIn(3) {
		g.awaitAlarm()
	}
}

func (g *group) showLife(m *member) {
	if m.isClassic() {
		g.beat(m.who, g.generationOf(m.who))
	} else {
		g.heartbeat(m.client, g.heartbeatOf(m.who, m.epoch))
	}
}

func (g *group) commitAs(m *member) {
	r := g.plainCommit(g.topics[1], 1)
	r.MemberId, r.GroupInstanceId, r.GenerationIdOrMemberEpoch = m.id, m.instance, g.generationOf(m.who)
	g.commit(r, scenario.Latest)
}

// awaitAlarm waits until the next time limit ends, or the next two.
func (g *group) awaitAlarm() {
	for range g.Between(1, 2) {
		if _, a := g.nextAlarm(); a != nil && g.unit == shortUnit {
			g.pass(a.at.from)
		}
	}
}

// straggle has rebalances in which members are told late, and then mostly take their time.
func (g *group) straggle() {
	for range 2 {
		g.rebalance()
		g.joinAnew()
		if g.unit == shortUnit {
			g.pass(g.now() + g.timeout(0, 4))
		}
		g.stepEach(func(m *member) bool { return m.join == nil && !g.OneIn(4) }, g.showLife)
	}
	g.awaitAlarm()
}

// age lets a good part of the offsets' retention pass.
func (g *group) age() { g.pass(g.now() + time.Duration(g.Between(5, 40))*time.Second) }

// settleIn has a member of the classic protocol join, and its generation begin.
func (g *group) settleIn() {
	g.joinAnew()
	g.rebalance()
}

// clearOut has all members leave.
func (g *group) clearOut() {
	g.stepEach(func(*member) bool { return true }, func(m *member) { g.leave([]who{m.who}) })
}

// startOver deletes the group while it waits for a client, and makes it again. No time limit of the deleted group may touch the next one.
func (g *group) startOver() {
	g.clearOut()
	g.deleteGroups()
	g.step(func() { g.join(anyClient, g.joinRequest(who{}, g.drawProtocols())) })
	g.clearOut()
	g.deleteGroups()
	g.settleIn()
}

// standStill has the coordinator stand still until all time limits are over. Members had no chance to be heard, so it must give none of them up at once.
func (g *group) standStill() {
	g.Step("the coordinator stands still")
	g.Freeze(g.coordinator())
	for _, a := range g.alarms() {
		g.sleepUntil(a.at.to + margin)
	}
	g.Thaw(g.coordinator())
	g.Sleep(slack)
	g.check(g.groups)
	g.isUnsure = true
}
