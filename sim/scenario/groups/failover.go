package groups

import (
	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// A coordinator must tell nobody of a decision that its followers lack: the next coordinator may not know of it.

func failover(r *scenario.Run) {
	g := newStage(r, 1).groups[0]
	for _, passage := range scenario.Shuffled(r, []func(){g.withoutFollowers, g.cutOff, g.replaceTopicUnseen}) {
		g.clearOut()
		g.step(func() { g.commit(g.plainCommit(g.topics[1], g.topics[1].partitions), scenario.Latest) })
		passage()
		g.pass(0, g)
		g.checkOffsets()
		g.settleIn()
		g.commitSome()
	}
	g.changeCoordinator()
}

// sendUnsafe sends a request that changes the group, and behind it requests that would show the change.
func (g *group) sendUnsafe(change protocol.Message) (calls []*call) {
	calls = append(calls, g.post(anyClient, change, scenario.Latest))
	for _, r := range []protocol.Message{
		&protocol.OffsetFetchRequest{Groups: []question{g.askingAll()}},
		&protocol.DescribeGroupsRequest{Groups: []string{g.id}},
		&protocol.ConsumerGroupDescribeRequest{GroupIds: []string{g.id}},
	} {
		calls = append(calls, g.send(g.coordinator(), anyClient, r, scenario.Latest))
	}
	return calls
}

// withoutFollowers has a commit wait for followers that stand still. It fails after offsets.commit.timeout.ms, and counts when they are back.
func (g *group) withoutFollowers() {
	g.Step("a follower of the coordinator stands still")
	id, r, timeout := g.follower(), g.plainCommit(g.topics[1], 1), g.duration("offsets.commit.timeout.ms")
	for id == g.Controller() {
		id = g.follower()
	}
	g.Freeze(id)
	for _, c := range g.sendUnsafe(r) {
		g.refused(c, protocol.ErrCoordinatorNotAvailable)
		if waited := c.Ended.Sub(c.At); waited < timeout || waited > timeout+slack {
			g.Wrong("a request is refused after %v, and offsets.commit.timeout.ms is %v", waited, timeout)
		}
	}
	g.Thaw(id)
	g.Calm()
	g.commitOne(r, nil, named{g.topics[1].name, 0}, r.Topics[0].Partitions[0])
}

// cutOff has a coordinator decide while it reaches no other broker. Nothing of that counts, also when it is the coordinator again.
func (g *group) cutOff() {
	old, t := g.coordinator(), g.topics[1]
	change := scenario.Pick[protocol.Message](g, g.plainCommit(t, 1), g.entry(who{id: "unheard"}, t.name), &protocol.DeleteGroupsRequest{GroupsNames: []string{g.id}},
		&protocol.OffsetDeleteRequest{GroupId: g.id, Topics: []protocol.OffsetDeleteRequestTopic{{Name: t.name, Partitions: []protocol.OffsetDeleteRequestPartition{{}}}}})
	g.Step("the coordinator is cut off, and gets %T", change)
	g.across(func() {
		g.Cut(old)
		g.Sleep(arrival)
		for _, c := range g.sendUnsafe(change) {
			g.Expect(scenario.Answer[protocol.Message](c.Sent), protocol.ErrCoordinatorNotAvailable, protocol.ErrNotCoordinator)
		}
		g.Settle()
		g.Mend()
		g.Calm()
	})
	g.commitSome()
	g.across(func() { g.Lead(offsetsTopic, g.partition(), old) })
}

// replaceTopicUnseen deletes a topic and makes another of its name while the group has no coordinator. The offsets in the log are not of the new one.
func (g *group) replaceTopicUnseen() {
	if g.coordinator() == g.Controller() {
		g.across(func() { g.Lead(offsetsTopic, g.partition(), g.follower()) })
	}
	t, other := g.topics[1], g.topics[2]
	g.step(func() { g.commit(g.plainCommit(other, 1), scenario.Latest) }) // so the group stays in any case
	g.across(func() {
		id, partitions := g.coordinator(), t.partitions
		g.Kill(id)
		g.deleteTopic(t)
		g.makeTopic(t, partitions)
		g.Start(id)
		g.Calm()
	})
	g.fetchSome()
}
