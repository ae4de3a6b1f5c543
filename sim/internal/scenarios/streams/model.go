package streams

// The model of a group tracks its topology and members: their metadata, epochs, owned and revoking
// tasks, and deadlines. The exact target assignment is unspecified, so the model reads it from
// StreamsGroupDescribe and checks its properties (target.go). The target determines every heartbeat
// response.

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/scenario"
)

type group struct {
	*scenario.Run
	members                []*member
	topology               *topology
	standbyReplicas        int
	initialDelay           time.Duration // streams.initial.rebalance.delay.ms
	epoch, assignmentEpoch int32
	inputsSignature        string // the topics and the number of standbys at that group epoch
	isDelayed              bool
	isReady                bool // the topics were valid at the last heartbeat
	isShuttingDown         bool // a member has requested an application shutdown
	joined, restartsLeft   int
}

type member struct {
	id, process, rack, tag string
	port                   uint16 // port of the member's endpoint; 0 if it has none
	topologyEpoch          int32
	rebalanceTimeout       time.Duration

	epoch, previousEpoch       int32
	assigned, revoking, target taskSet
	assignmentEpochs           map[assignedTask]int32 // the member epoch in which each task was assigned
	// when its session was last renewed, and when it was told to revoke tasks
	lastHeartbeat, revokedAt window

	endpointEpoch int32
	endpoints     []string // as last received
}

// window bounds the time of an event, as a client sees it.
type window struct{ from, to task.Instant }

func (m *member) owned() taskSet { return m.assigned.with(m.revoking...) }

func (m *member) newHeartbeat() *protocol.StreamsGroupHeartbeatRequest {
	request := protocol.NewStreamsGroupHeartbeatRequest()
	request.GroupId, request.MemberId, request.MemberEpoch, request.EndpointInformationEpoch = applicationID, m.id, m.epoch, m.endpointEpoch
	return request
}

// send sends a heartbeat that must succeed, and compares the response and the group with the model.
// has holds the owned tasks, if the heartbeat reports any.
func (g *group) send(m *member, request *protocol.StreamsGroupHeartbeatRequest, has taskSet, changes bool) {
	start, had := g.Now(), m.assigned
	response := sendToCoordinator[*protocol.StreamsGroupHeartbeatResponse](g.Run, applicationID, request)
	g.Expect(response)
	m.lastHeartbeat = window{start, g.Now()}
	row := g.observeEpochs(changes)
	epoch, revoking := m.epoch, m.revoking
	g.reconcile(m, request.ActiveTasks != nil, has)
	if isRetry := request.MemberEpoch > 0 && request.MemberEpoch != epoch; !isRetry &&
		(!slices.Equal(had, m.assigned) || !slices.Equal(revoking, m.revoking)) {
		m.previousEpoch = epoch // the member has confirmed this member epoch
	}
	scenario.Same(g.Run, "member ID and epoch", []any{response.MemberId, response.MemberEpoch}, []any{m.id, m.epoch})
	if response.ActiveTasks != nil || request.MemberEpoch != m.epoch || !slices.Equal(had, m.assigned) {
		if response.ActiveTasks == nil || response.StandbyTasks == nil || response.WarmupTasks == nil {
			g.Wrong("the response to %s omits lists of tasks: %s", m.id, violation.Mismatches("active", response.ActiveTasks != nil, true,
				"standby", response.StandbyTasks != nil, true, "warmup", response.WarmupTasks != nil, true))
		}
		scenario.Same(g.Run, "tasks of "+m.id, taskSetOf(response.ActiveTasks, response.StandbyTasks), m.assigned)
	}
	scenario.Same(g.Run, "heartbeat interval", response.HeartbeatIntervalMs, 5000)
	g.checkStatuses(m, response)
	g.checkEndpoints(m, response)
	g.checkDescription(row)
}

// observeEpochs reads the epochs and the target assignment after an event that makes the
// coordinator check the topics. The epoch must increase if and only if something changed.
func (g *group) observeEpochs(changes bool) protocol.StreamsGroupDescribeDescribedGroup {
	row, known := describeGroup(g.Run, applicationID), fmt.Sprint(g.standbyReplicas)
	scenario.Same(g.Run, "StreamsGroupDescribe error", row.ErrorCode, protocol.ErrNone)
	for _, s := range g.topology.Subtopologies {
		for _, name := range s.SourceTopics {
			if count := partitionsOf(g.Run, name); count > 0 {
				known += fmt.Sprint(" ", g.TopicID(name), count)
			}
		}
	}
	if changes = changes || known != g.inputsSignature; row.GroupEpoch < g.epoch || changes != (row.GroupEpoch > g.epoch) {
		g.Wrong("the group epoch went from %d to %d, want an increase: %t", g.epoch, row.GroupEpoch, changes)
	}
	if len(g.members) > 0 && g.isDelayed == (row.AssignmentEpoch == row.GroupEpoch) {
		g.Wrong("got group epoch %d and assignment epoch %d, in the initial delay: %t", row.GroupEpoch, row.AssignmentEpoch, g.isDelayed)
	}
	if row.AssignmentEpoch != g.assignmentEpoch && !g.isDelayed {
		g.adoptTarget(row)
	}
	g.epoch, g.assignmentEpoch, g.inputsSignature = row.GroupEpoch, row.AssignmentEpoch, known
	g.isReady = configureTopology(g.Run, g.topology).statuses == nil
	return row
}

// reconcile makes a member revoke the tasks that are not in its target. It then advances to the
// assignment epoch and receives the released tasks.
func (g *group) reconcile(m *member, reports bool, has taskSet) {
	stillHas := func(s taskSet) bool { return len(s) > 0 && (!reports || slices.ContainsFunc(s, has.has)) }
	toRevoke := m.assigned.difference(m.target)
	m.assigned = m.assigned.difference(toRevoke)
	switch {
	case stillHas(m.revoking):
		m.revoking = m.revoking.with(toRevoke...)
	case stillHas(toRevoke):
		m.revoking, m.revokedAt = toRevoke, m.lastHeartbeat
	default:
		if m.revoking = nil; m.epoch != max(g.assignmentEpoch, 1) {
			m.epoch, m.previousEpoch = max(g.assignmentEpoch, 1), m.epoch
		}
		for _, d := range m.target.difference(m.assigned) {
			if g.isReleased(m, d) {
				m.assigned, m.assignmentEpochs[d] = m.assigned.with(d), m.epoch
			}
		}
	}
}

// isReleased reports whether a member may take a task. A task has one active owner at a time, and
// at most one owner per process in any role.
func (g *group) isReleased(m *member, d assignedTask) bool {
	return !slices.ContainsFunc(g.members, func(other *member) bool {
		holds := other.owned()
		return other != m && (!d.isStandby && holds.has(d) || other.process == m.process && (holds.has(d.active()) || holds.has(d.standby())))
	})
}

func (g *group) checkStatuses(m *member, response *protocol.StreamsGroupHeartbeatResponse) {
	want, got := configureTopology(g.Run, g.topology).statuses, statusesIn(response)
	for code, holds := range []bool{staleTopology: m.topologyEpoch < g.topology.Epoch, shutdownApplication: g.isShuttingDown, assignmentDelayed: g.isDelayed} {
		if holds {
			want = append(want, int8(code))
		}
	}
	slices.Sort(want)
	slices.Sort(got)
	if scenario.Same(g.Run, "statuses of "+m.id, got, want); response.Status == nil {
		g.Wrong("the status list is null, so the member would keep its previous statuses")
	}
}

// checkEndpoints requires that a member knows each partition's endpoint, from this response or an
// earlier one.
func (g *group) checkEndpoints(m *member, response *protocol.StreamsGroupHeartbeatResponse) {
	if m.endpointEpoch = response.EndpointInformationEpoch; response.PartitionsByUserEndpoint != nil {
		m.endpoints = nil
	}
	for _, e := range response.PartitionsByUserEndpoint {
		for role, rows := range [][]protocol.StreamsGroupHeartbeatTopicPartition{e.ActivePartitions, e.StandbyPartitions} {
			for _, row := range rows {
				for _, partition := range row.Partitions {
					m.endpoints = append(m.endpoints, fmt.Sprintf("%s:%d=%v", e.UserEndpoint.Host, e.UserEndpoint.Port, assignedTask{row.Topic, partition, role == 1}))
				}
			}
		}
	}
	if configureTopology(g.Run, g.topology).statuses == nil {
		scenario.Same(g.Run, "endpoints that "+m.id+" knows", slices.Sorted(slices.Values(m.endpoints)), g.endpoints())
	}
}

func (g *group) endpoints() (all []string) {
	for _, m := range g.members {
		for _, d := range m.assigned {
			for _, topic := range g.topicsOf(d) {
				if m.port > 0 && d.partition < partitionsOf(g.Run, topic) {
					all = append(all, fmt.Sprintf("%s:%d=%v", m.process, m.port, assignedTask{topic, d.partition, d.isStandby}))
				}
			}
		}
	}
	slices.Sort(all)
	return all
}

// topicsOf returns the topics that a task consumes.
func (g *group) topicsOf(d assignedTask) []string {
	for _, s := range g.topology.Subtopologies {
		if s.SubtopologyId == d.subtopology {
			return s.SourceTopics
		}
	}
	return nil
}

// state returns Kafka's name for the group's state.
func (g *group) state() string {
	switch {
	case len(g.members) == 0:
		return "Empty"
	case !g.isReady:
		return "NotReady"
	case g.epoch > g.assignmentEpoch:
		return "Assigning"
	case slices.ContainsFunc(g.members, func(m *member) bool {
		return m.epoch != g.assignmentEpoch || len(m.revoking) > 0 || !slices.Equal(m.assigned, m.target)
	}):
		return "Reconciling"
	}
	return "Stable"
}

func (g *group) checkDescription(row protocol.StreamsGroupDescribeDescribedGroup) {
	scenario.Same(g.Run, "group state, epochs and size", []any{row.GroupState, row.GroupEpoch, row.AssignmentEpoch, len(row.Members)},
		[]any{g.state(), g.epoch, g.assignmentEpoch, len(g.members)})
	checkTopology(g.Run, row.Topology, g.topology)
	for _, m := range g.members {
		got, port, tag := g.describedMember(row, m), uint16(0), ""
		if got.UserEndpoint != nil {
			port = got.UserEndpoint.Port
		}
		for _, t := range got.ClientTags {
			tag += t.Value
		}
		scenario.Same(g.Run, "member "+m.id, []any{got.MemberEpoch, got.ProcessId, got.RackId.Value, tag, port, got.TopologyEpoch, got.ClientId},
			[]any{m.epoch, m.process, m.rack, m.tag, m.port, m.topologyEpoch, "scenario"})
		scenario.Same(g.Run, "described tasks of "+m.id, taskSetOf(got.Assignment.ActiveTasks, got.Assignment.StandbyTasks), m.assigned)
		scenario.Same(g.Run, "target assignment of "+m.id, taskSetOf(got.TargetAssignment.ActiveTasks, got.TargetAssignment.StandbyTasks), m.target)
	}
}

func (g *group) describedMember(row protocol.StreamsGroupDescribeDescribedGroup, m *member) protocol.StreamsGroupDescribeMember {
	at := slices.IndexFunc(row.Members, func(d protocol.StreamsGroupDescribeMember) bool { return d.MemberId == m.id })
	if at < 0 {
		g.Wrong("%s is not in the group", m.id)
	}
	return row.Members[at]
}
