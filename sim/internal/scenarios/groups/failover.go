package groups

import (
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
)

// A coordinator must not expose state that its followers lack, because the next coordinator may not
// have it.

func failover(r *scenario.Run) {
	g := newHarness(r, 1).groups[0]
	for _, testCase := range scenario.Shuffled(r, []func(){g.stallFollower, g.isolateCoordinator, g.recreateTopicDuringFailover}) {
		g.leaveAll()
		g.step(func() { g.commit(g.adminCommit(g.topics[1], g.topics[1].partitions), scenario.Latest) })
		testCase()
		g.advanceTo(0, g)
		g.checkOffsets()
		g.joinAndRebalance()
		g.commitSome()
	}
	g.changeCoordinator()
}

// sendUncommitted sends a request that changes the group, followed by requests that would expose
// the change.
func (g *group) sendUncommitted(change protocol.Message) (calls []*call) {
	calls = append(calls, g.sendDeferred(anyClient, change, scenario.Latest))
	for _, r := range []protocol.Message{
		&protocol.OffsetFetchRequest{Groups: []offsetQuery{g.allOffsetsQuery()}},
		&protocol.DescribeGroupsRequest{Groups: []string{g.id}},
		&protocol.ConsumerGroupDescribeRequest{GroupIds: []string{g.id}},
	} {
		calls = append(calls, g.send(g.coordinator(), anyClient, r, scenario.Latest))
	}
	return calls
}

// stallFollower pauses the followers during a commit. The commit fails after
// offsets.commit.timeout.ms, but takes effect when they resume.
func (g *group) stallFollower() {
	g.Step("pause a follower of the coordinator")
	id, r, timeout := g.randomFollower(), g.adminCommit(g.topics[1], 1), g.durationConfig("offsets.commit.timeout.ms")
	for id == g.Controller() {
		id = g.randomFollower()
	}
	g.Freeze(id)
	for _, c := range g.sendUncommitted(r) {
		g.expectError(c, protocol.ErrCoordinatorNotAvailable)
		if waited := c.Ended.Sub(c.At); waited < timeout || waited > timeout+checkTime {
			g.Wrong("a request failed after %v, but offsets.commit.timeout.ms is %v", waited, timeout)
		}
	}
	g.Thaw(id)
	g.Calm()
	g.commitOne(r, nil, namedPartition{g.topics[1].name, 0}, r.Topics[0].Partitions[0])
}

// isolateCoordinator sends requests to a coordinator that is isolated from the other brokers. None
// may take effect, even if it becomes the coordinator again.
func (g *group) isolateCoordinator() {
	old, t := g.coordinator(), g.topics[1]
	change := scenario.Pick[protocol.Message](g, g.adminCommit(t, 1), g.joinHeartbeat(memberIdentity{id: "unheard"}, t.name),
		&protocol.DeleteGroupsRequest{GroupsNames: []string{g.id}}, protocoltest.OffsetDelete(g.id, t.name, 0))
	g.Step("isolate the coordinator, and send it %T", change)
	g.withFailover(func() {
		g.Cut(old)
		g.Sleep(decisionTime)
		for _, c := range g.sendUncommitted(change) {
			g.Expect(scenario.Await[protocol.Message](c.Sent), protocol.ErrCoordinatorNotAvailable, protocol.ErrNotCoordinator)
		}
		g.Settle()
		g.Mend()
		g.Calm()
	})
	g.commitSome()
	g.withFailover(func() { g.ElectLeader(offsetsTopic, g.partition(), old) })
}

// recreateTopicDuringFailover deletes and recreates a topic while the group has no coordinator. The
// offsets in the log must not apply to the new topic.
func (g *group) recreateTopicDuringFailover() {
	if g.coordinator() == g.Controller() {
		g.withFailover(func() { g.ElectLeader(offsetsTopic, g.partition(), g.randomFollower()) })
	}
	t, other := g.topics[1], g.topics[2]
	g.step(func() { g.commit(g.adminCommit(other, 1), scenario.Latest) }) // keeps the group from being deleted
	g.withFailover(func() {
		id, partitions := g.coordinator(), t.partitions
		g.Kill(id)
		g.deleteTopic(t)
		g.createTopic(t, partitions)
		g.Start(id)
		g.Calm()
	})
	g.fetchSome()
}
