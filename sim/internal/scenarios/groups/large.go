package groups

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

func largeGroup(r *scenario.Run) {
	g := newHarness(r, 1).groups[0]
	scenario.Pick(r, g.manyPartitions, g.manyOffsets, g.oversizedMembers)()
}

// manyOffsets deletes a topic with more offsets than one decision can remove.
func (g *group) manyOffsets() {
	t := g.topics[0]
	g.createTopic(t, int32(g.Between(60, 130)))
	for _, one := range g.topics[:2] {
		g.step(func() { g.commit(g.adminCommit(one, one.partitions), scenario.Latest) })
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

// oversizedBytes exceeds the group size limit, which here is an eighth of a journal segment, but
// still fits into a batch.
const oversizedBytes = 1<<17 + 1

// oversizedMembers sends a subscription, and then an assignment, that are too large for the group's
// record. The group must reject them and continue.
func (g *group) oversizedMembers() {
	for len(g.members) == 0 {
		g.joinNewMember()
	}
	huge := bytes.Repeat([]byte{7}, oversizedBytes)
	r := g.joinRequest(memberIdentity{}, []protocol.JoinGroupRequestProtocol{{Name: g.protocolName, Metadata: huge}})
	g.Step("a member joins with %d bytes of metadata", oversizedBytes)
	g.Expect(roundTrip[*protocol.JoinGroupResponse](g, anyClient, r, 3), protocol.ErrGroupMaxSizeReached)
	sync := g.syncRequest(g.members[0].memberIdentity)
	sync.Assignments = []protocol.SyncGroupRequestAssignment{{MemberId: g.leader, Assignment: huge}}
	g.step(func() {
		g.Step("the leader sends an assignment of %d bytes", oversizedBytes)
		g.Expect(roundTrip[*protocol.SyncGroupResponse](g, anyClient, sync, scenario.Latest), protocol.ErrUnknownServerError)
		g.prepareRebalance()
	})
	g.rebalance()
	g.commitOversized()
	g.changeCoordinator()
}

func (g *group) commitOversized() {
	const rows = 5
	r := g.adminCommit(g.topics[1], 1)
	row := r.Topics[0].Partitions[0]
	row.CommittedMetadata = protocol.String(strings.Repeat("x", oversizedBytes/rows))
	r.Topics[0].Partitions = slices.Repeat([]protocol.OffsetCommitRequestPartition{row}, rows)
	g.Step("commit offsets with %d bytes of metadata", oversizedBytes)
	g.Expect(roundTrip[*protocol.OffsetCommitResponse](g, anyClient, r, scenario.Latest), protocol.ErrInvalidCommitOffsetSize)
}

// backgroundAssignmentPartitions is the partition count at which a group's assignment is computed
// in the background.
const backgroundAssignmentPartitions = 1000

// manyPartitions joins members while an assignment is pending. Each assignment must cover all of
// them, and come one interval after the previous one.
func (g *group) manyPartitions() {
	t := g.topics[0]
	g.createTopic(t, backgroundAssignmentPartitions)
	first := memberIdentity{"first", protocol.String("east")}
	g.heartbeat(anyClient, g.joinHeartbeat(first, t.name))
	for range 2 {
		planned := g.decidedAt
		g.joinLargeGroup(memberIdentity{id: g.unique("m")}, t)
		switch g.Below(3) {
		case 0:
			g.joinLargeGroup(memberIdentity{id: g.unique("m")}, t)
		case 1:
			g.Expect(roundTrip[*heartbeatResponse](g, anyClient, g.newHeartbeat(first, staticLeaveEpoch), scenario.Latest))
			first.id = g.unique("first")
			g.joinLargeGroup(first, t)
		}
		g.awaitTarget(planned)
	}
}

// joinLargeGroup joins a member while the target assignment may lag behind the group epoch. The
// model records only the subscription.
func (g *group) joinLargeGroup(w memberIdentity, t *topic) {
	g.Step("%s joins a large group", w.id)
	g.Expect(roundTrip[*heartbeatResponse](g, anyClient, g.joinHeartbeat(w, t.name), scenario.Latest))
	m, _ := g.getOrAddMember(w)
	m.topicNames = []string{t.name}
}

func (g *group) awaitTarget(planned timeRange) {
	due := planned.plus(g.durationConfig("group.consumer.assignment.interval.ms"))
	describe := func(when time.Duration, state string) description {
		g.sleepUntil(when)
		d := g.describeConsumer(g.coordinator(), scenario.Latest, g.id)[0]
		scenario.Same(g.Run, "state of the large group", d.GroupState, state)
		return d
	}
	describe(due.from-checkTime, "Assigning")
	d := describe(due.to+checkTime, "Reconciling")
	scenario.Same(g.Run, "assignment epoch", d.AssignmentEpoch, d.GroupEpoch)
	g.adoptTarget(d, true)
	g.decidedAt = timeRange{due.from, g.now()}
}
