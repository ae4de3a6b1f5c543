package groups

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

func large(r *scenario.Run) {
	g := newStage(r, 1).groups[0]
	scenario.Pick(r, g.manyPartitions, g.manyOffsets, g.manyBytes)()
}

// manyOffsets has more offsets go with their topic than one decision removes.
func (g *group) manyOffsets() {
	t := g.topics[0]
	g.makeTopic(t, int32(g.Between(60, 130)))
	for _, one := range g.topics[:2] {
		g.step(func() { g.commit(g.plainCommit(one, one.partitions), scenario.Latest) })
	}
	g.changeCoordinator()
	if g.OneIn(3) {
		g.deleteGroups()
	} else {
		g.deleteTopic(t)
	}
	g.checkOffsets()
	g.changeCoordinator()
}

// tooMuch is more than a group may bring along, which is an eighth of a segment of the journal here. A batch still takes it.
const tooMuch = 1<<17 + 1

// manyBytes has a member, and then a leader, bring more than fits into the group's record. The group must go on without that.
func (g *group) manyBytes() {
	for len(g.members) == 0 {
		g.joinAnew()
	}
	huge := bytes.Repeat([]byte{7}, tooMuch)
	r := g.joinRequest(who{}, []protocol.JoinGroupRequestProtocol{{Name: g.chosen, Metadata: huge}})
	g.Step("a member brings %d bytes", tooMuch)
	g.Expect(ask[*protocol.JoinGroupResponse](g, anyClient, r, 3), protocol.ErrGroupMaxSizeReached)
	sync := g.syncRequest(g.members[0].who)
	sync.Assignments = []protocol.SyncGroupRequestAssignment{{MemberId: g.leader, Assignment: huge}}
	g.step(func() {
		g.Step("the leader assigns %d bytes", tooMuch)
		g.Expect(ask[*protocol.SyncGroupResponse](g, anyClient, sync, scenario.Latest), protocol.ErrUnknownServerError)
		g.prepare()
	})
	g.rebalance()
	g.commitTooMuch()
	g.changeCoordinator()
}

func (g *group) commitTooMuch() {
	const rows = 5
	r := g.plainCommit(g.topics[1], 1)
	row := r.Topics[0].Partitions[0]
	row.CommittedMetadata = protocol.String(strings.Repeat("x", tooMuch/rows))
	r.Topics[0].Partitions = slices.Repeat([]protocol.OffsetCommitRequestPartition{row}, rows)
	g.Step("a commit brings %d bytes", tooMuch)
	g.Expect(ask[*protocol.OffsetCommitResponse](g, anyClient, r, scenario.Latest), protocol.ErrInvalidCommitOffsetSize)
}

// plannedFrom is how many partitions a group needs for its targets to be made apart from its heartbeats.
const plannedFrom = 1000

// manyPartitions has members come while a target is due. Each time the group must get one for all of them, one interval after the former.
func (g *group) manyPartitions() {
	t := g.topics[0]
	g.makeTopic(t, plannedFrom)
	first := who{"first", protocol.String("east")}
	g.heartbeat(anyClient, g.entry(first, t.name))
	for range 2 {
		planned := g.at
		g.arrive(who{id: g.unique("m")}, t)
		switch g.Below(3) {
		case 0:
			g.arrive(who{id: g.unique("m")}, t)
		case 1:
			g.Expect(ask[*heartbeatAnswer](g, anyClient, g.heartbeatOf(first, epochAway), scenario.Latest))
			first.id = g.unique("first")
			g.arrive(first, t)
		}
		g.awaitTarget(planned)
	}
}

// arrive has a member join while the target may be behind the group's epoch. The model only notes who reads what.
func (g *group) arrive(w who, t *topic) {
	g.Step("%s joins a large group", w.id)
	g.Expect(ask[*heartbeatAnswer](g, anyClient, g.entry(w, t.name), scenario.Latest))
	m, _ := g.seat(w)
	m.names = []string{t.name}
}

func (g *group) awaitTarget(planned span) {
	due := planned.plus(g.duration("group.consumer.assignment.interval.ms"))
	describe := func(when time.Duration, state string) description {
		g.sleepUntil(when)
		d := g.describeConsumer(g.coordinator(), scenario.Latest, g.id)[0]
		scenario.Same(g.Run, "the state of the large group", d.GroupState, state)
		return d
	}
	describe(due.from-slack, "Assigning")
	d := describe(due.to+slack, "Reconciling")
	scenario.Same(g.Run, "the epoch of the target", d.AssignmentEpoch, d.GroupEpoch)
	g.takeTarget(d, true)
	g.at = span{due.from, g.now()}
}
