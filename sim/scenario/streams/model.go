package streams

// The model of a group knows its topology and its members: what each has said of itself, its epochs, the tasks that it has and has to give up,
// and when it is given up. The target is free, so the model reads it from StreamsGroupDescribe, and judges its properties (target.go). From the
// target follows each answer to a heartbeat.

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/scenario"
)

type group struct {
	*scenario.Run
	members            []*member
	topology           *topology
	standbys           int
	delay              time.Duration // streams.initial.rebalance.delay.ms
	epoch, targetEpoch int32
	known              string // the topics and the number of standbys, as of that epoch
	isDelayed          bool
	isReady            bool // the topics were in order at the last heartbeat
	isStopping         bool // a member has asked all to end
	joined, shakes     int
}

type member struct {
	id, process, rack, tag string
	port                   uint16 // of its endpoint; 0: it has none
	topologyEpoch          int32
	patience               time.Duration // its rebalance timeout

	epoch, previous            int32
	assigned, revoking, target taskSet
	since                      map[duty]int32 // the epoch in which it got each task
	seen, told                 window         // when its session began anew, and when it was told to give up tasks

	endpointEpoch int32
	endpoints     []string // as it was told last
}

// window is when something happened, as far as a client can know.
type window struct{ from, to task.Instant }

func (m *member) holds() taskSet { return m.assigned.with(m.revoking...) }

func (m *member) heartbeat() *protocol.StreamsGroupHeartbeatRequest {
	request := protocol.NewStreamsGroupHeartbeatRequest()
	request.GroupId, request.MemberId, request.MemberEpoch, request.EndpointInformationEpoch = application, m.id, m.epoch, m.endpointEpoch
	return request
}

// send sends a heartbeat that must go well, and compares the answer and the group with the model. If the heartbeat reports tasks, it reports has.
func (g *group) send(m *member, request *protocol.StreamsGroupHeartbeatRequest, has taskSet, changes bool) {
	began, had := g.Now(), m.assigned
	answer := ask[*protocol.StreamsGroupHeartbeatResponse](g.Run, application, request)
	g.Expect(answer)
	m.seen = window{began, g.Now()}
	row := g.follow(changes)
	epoch, revoking := m.epoch, m.revoking
	g.reconcile(m, request.ActiveTasks != nil, has)
	if isRetry := request.MemberEpoch > 0 && request.MemberEpoch != epoch; !isRetry &&
		(!slices.Equal(had, m.assigned) || !slices.Equal(revoking, m.revoking)) {
		m.previous = epoch // the member has shown that it knows this epoch
	}
	scenario.Same(g.Run, "the id and epoch of a member", []any{answer.MemberId, answer.MemberEpoch}, []any{m.id, m.epoch})
	if answer.ActiveTasks != nil || request.MemberEpoch != m.epoch || !slices.Equal(had, m.assigned) {
		if answer.ActiveTasks == nil || answer.StandbyTasks == nil || answer.WarmupTasks == nil {
			g.Wrong("%s is not told all lists of its tasks %v: %+v", m.id, m.assigned, answer)
		}
		scenario.Same(g.Run, "the tasks of "+m.id, setOf(answer.ActiveTasks, answer.StandbyTasks), m.assigned)
	}
	scenario.Same(g.Run, "the heartbeat interval", answer.HeartbeatIntervalMs, 5000)
	g.judgeStatuses(m, answer)
	g.judgeEndpoints(m, answer)
	g.judgeDescribed(row)
}

// follow reads the epochs and the target after something that has the coordinator look at the topics. The epoch grows if, and only if,
// something has changed.
func (g *group) follow(changes bool) protocol.StreamsGroupDescribeDescribedGroup {
	row, known := describeGroup(g.Run, application), fmt.Sprint(g.standbys)
	scenario.Same(g.Run, "the error of the described group", row.ErrorCode, protocol.ErrNone)
	for _, s := range g.topology.Subtopologies {
		for _, name := range s.SourceTopics {
			if count := partitionsOf(g.Run, name); count > 0 {
				known += fmt.Sprint(" ", g.TopicID(name), count)
			}
		}
	}
	if changes = changes || known != g.known; row.GroupEpoch < g.epoch || changes != (row.GroupEpoch > g.epoch) {
		g.Wrong("the group comes from epoch %d to %d, and something has changed: %t", g.epoch, row.GroupEpoch, changes)
	}
	if len(g.members) > 0 && g.isDelayed == (row.AssignmentEpoch == row.GroupEpoch) {
		g.Wrong("the group in epoch %d has a target of epoch %d, and waits for more members: %t", row.GroupEpoch, row.AssignmentEpoch, g.isDelayed)
	}
	if row.AssignmentEpoch != g.targetEpoch && !g.isDelayed {
		g.takeTarget(row)
	}
	g.epoch, g.targetEpoch, g.known = row.GroupEpoch, row.AssignmentEpoch, known
	g.isReady = layoutOf(g.Run, g.topology).statuses == nil
	return row
}

// reconcile has a member first give up what the target takes from it. Then it comes to the target's epoch, and gets what is free.
func (g *group) reconcile(m *member, reports bool, has taskSet) {
	stillHas := func(s taskSet) bool { return len(s) > 0 && (!reports || slices.ContainsFunc(s, has.has)) }
	loses := m.assigned.without(m.target)
	m.assigned = m.assigned.without(loses)
	switch {
	case stillHas(m.revoking):
		m.revoking = m.revoking.with(loses...)
	case stillHas(loses):
		m.revoking, m.told = loses, m.seen
	default:
		if m.revoking = nil; m.epoch != max(g.targetEpoch, 1) {
			m.epoch, m.previous = max(g.targetEpoch, 1), m.epoch
		}
		for _, d := range m.target.without(m.assigned) {
			if g.isFree(m, d) {
				m.assigned, m.since[d] = m.assigned.with(d), m.epoch
			}
		}
	}
}

// isFree says whether a member may get a task. One member works on it at a time, and one thread of a process has it in any role.
func (g *group) isFree(m *member, d duty) bool {
	return !slices.ContainsFunc(g.members, func(other *member) bool {
		holds := other.holds()
		return other != m && (!d.isStandby && holds.has(d) || other.process == m.process && (holds.has(d.active()) || holds.has(d.standby())))
	})
}

func (g *group) judgeStatuses(m *member, answer *protocol.StreamsGroupHeartbeatResponse) {
	want, got := layoutOf(g.Run, g.topology).statuses, statusesIn(answer)
	for code, holds := range []bool{staleTopology: m.topologyEpoch < g.topology.Epoch, shutdown: g.isStopping, assignmentDelayed: g.isDelayed} {
		if holds {
			want = append(want, int8(code))
		}
	}
	slices.Sort(want)
	slices.Sort(got)
	if scenario.Same(g.Run, "the statuses of "+m.id, got, want); answer.Status == nil {
		g.Wrong("the list of statuses is null, so the member keeps those that it was told before")
	}
}

// judgeEndpoints requires that a member knows at which endpoint each partition is, from this answer or from an earlier one.
func (g *group) judgeEndpoints(m *member, answer *protocol.StreamsGroupHeartbeatResponse) {
	if m.endpointEpoch = answer.EndpointInformationEpoch; answer.PartitionsByUserEndpoint != nil {
		m.endpoints = nil
	}
	for _, e := range answer.PartitionsByUserEndpoint {
		for role, rows := range [][]protocol.StreamsGroupHeartbeatTopicPartition{e.ActivePartitions, e.StandbyPartitions} {
			for _, row := range rows {
				for _, partition := range row.Partitions {
					m.endpoints = append(m.endpoints, fmt.Sprintf("%s:%d=%v", e.UserEndpoint.Host, e.UserEndpoint.Port, duty{row.Topic, partition, role == 1}))
				}
			}
		}
	}
	if layoutOf(g.Run, g.topology).statuses == nil {
		scenario.Same(g.Run, "the endpoints that "+m.id+" knows", slices.Sorted(slices.Values(m.endpoints)), g.endpoints())
	}
}

func (g *group) endpoints() (all []string) {
	for _, m := range g.members {
		for _, d := range m.assigned {
			for _, topic := range g.topicsOf(d) {
				if m.port > 0 && d.partition < partitionsOf(g.Run, topic) {
					all = append(all, fmt.Sprintf("%s:%d=%v", m.process, m.port, duty{topic, d.partition, d.isStandby}))
				}
			}
		}
	}
	slices.Sort(all)
	return all
}

// topicsOf returns the topics that a task reads.
func (g *group) topicsOf(d duty) []string {
	for _, s := range g.topology.Subtopologies {
		if s.SubtopologyId == d.subtopology {
			return s.SourceTopics
		}
	}
	return nil
}

// state returns Kafka's name of where the group stands.
func (g *group) state() string {
	switch {
	case len(g.members) == 0:
		return "Empty"
	case !g.isReady:
		return "NotReady"
	case g.epoch > g.targetEpoch:
		return "Assigning"
	case slices.ContainsFunc(g.members, func(m *member) bool {
		return m.epoch != g.targetEpoch || len(m.revoking) > 0 || !slices.Equal(m.assigned, m.target)
	}):
		return "Reconciling"
	}
	return "Stable"
}

func (g *group) judgeDescribed(row protocol.StreamsGroupDescribeDescribedGroup) {
	scenario.Same(g.Run, "the state, epochs and size of the group", []any{row.GroupState, row.GroupEpoch, row.AssignmentEpoch, len(row.Members)},
		[]any{g.state(), g.epoch, g.targetEpoch, len(g.members)})
	judgeTopology(g.Run, row.Topology, g.topology)
	for _, m := range g.members {
		got, port, tag := g.described(row, m), uint16(0), ""
		if got.UserEndpoint != nil {
			port = got.UserEndpoint.Port
		}
		for _, t := range got.ClientTags {
			tag += t.Value
		}
		scenario.Same(g.Run, "member "+m.id, []any{got.MemberEpoch, got.ProcessId, got.RackId.Value, tag, port, got.TopologyEpoch, got.ClientId},
			[]any{m.epoch, m.process, m.rack, m.tag, m.port, m.topologyEpoch, "scenario"})
		scenario.Same(g.Run, "the described tasks of "+m.id, setOf(got.Assignment.ActiveTasks, got.Assignment.StandbyTasks), m.assigned)
		scenario.Same(g.Run, "the target of "+m.id, setOf(got.TargetAssignment.ActiveTasks, got.TargetAssignment.StandbyTasks), m.target)
	}
}

func (g *group) described(row protocol.StreamsGroupDescribeDescribedGroup, m *member) protocol.StreamsGroupDescribeMember {
	at := slices.IndexFunc(row.Members, func(d protocol.StreamsGroupDescribeMember) bool { return d.MemberId == m.id })
	if at < 0 {
		g.Wrong("%s is not in the group", m.id)
	}
	return row.Members[at]
}
