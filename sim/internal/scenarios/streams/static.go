package streams

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// A static member keeps its tasks while it restarts, and the other members notice nothing.

const (
	staticLeaveEpoch  = -2
	missingClientTags = 6
	staticSource      = "input"
)

// staticMember is a member with an instance ID that reports the tasks it was last assigned.
type staticMember struct {
	r            *scenario.Run
	id, instance string
	epoch        int32
	active       []protocol.StreamsGroupHeartbeatRequestTaskIds
}

func staticTopology() *topology {
	return &topology{Subtopologies: []protocol.StreamsGroupHeartbeatSubtopology{{SubtopologyId: "0", SourceTopics: []string{staticSource}}}}
}

func (m *staticMember) request() *protocol.StreamsGroupHeartbeatRequest {
	request := joinRequest(applicationID, m.id, staticTopology())
	request.InstanceId, request.ProcessId, request.MemberEpoch = protocol.String(m.instance), protocol.String(m.instance), m.epoch
	if m.epoch != 0 {
		request.Topology, request.ActiveTasks = nil, append(request.ActiveTasks, m.active...)
	}
	return request
}

func (m *staticMember) send(request *protocol.StreamsGroupHeartbeatRequest, want protocol.Error) *protocol.StreamsGroupHeartbeatResponse {
	m.r.Step("member %s of instance %s sends a heartbeat in epoch %d", m.id, m.instance, request.MemberEpoch)
	response := sendToCoordinator[*protocol.StreamsGroupHeartbeatResponse](m.r, applicationID, request)
	if m.r.Expect(response, want); want != protocol.ErrNone {
		return response
	}
	if m.epoch = response.MemberEpoch; response.ActiveTasks != nil {
		m.active = nil
		for _, t := range response.ActiveTasks {
			m.active = append(m.active, protocol.StreamsGroupHeartbeatRequestTaskIds(t))
		}
	}
	return response
}

func (m *staticMember) heartbeat() []int8 { return statusesIn(m.send(m.request(), protocol.ErrNone)) }

func (m *staticMember) leave() {
	request := m.request()
	request.MemberEpoch = staticLeaveEpoch
	m.send(request, protocol.ErrNone)
}

// successor returns the member as which the instance joins after a restart.
func (m *staticMember) successor() *staticMember {
	return &staticMember{r: m.r, id: m.id + "+", instance: m.instance}
}

// awaitStable sends heartbeats until the group is stable, and each of its tasks has one owner.
func awaitStable(r *scenario.Run, members ...*staticMember) {
	r.Within(scenario.RecoveryTimeout, func() string {
		var owned []int32
		for _, m := range members {
			m.heartbeat()
			for _, t := range m.active {
				owned = append(owned, t.Partitions...)
			}
		}
		slices.Sort(owned)
		scenario.Same(r, "tasks without repetitions", slices.Compact(slices.Clone(owned)), owned)
		if state := describeGroup(r, applicationID).GroupState; state != "Stable" || len(owned) != int(partitionsOf(r, staticSource)) {
			return fmt.Sprintf("the group is %s, and its members own the tasks %v", state, owned)
		}
		return ""
	})
}

func staticMembers(r *scenario.Run) {
	r.MakeTopic(staticSource, int32(r.Between(2, 5)))
	a, b := &staticMember{r: r, id: "a", instance: "first"}, &staticMember{r: r, id: "b", instance: "second"}
	awaitStable(r, a, b)
	checkTaskOffsets(a)
	checkClientTags(a)
	for range 3 {
		a, b = b, restartInstance(a, b)
	}
	a, b = shutDown(a, b)
	awaitStable(r, a, b)

	r.Step("an instance returns in another process")
	a.leave()
	a = a.successor()
	moved := a.request()
	moved.ProcessId = protocol.String("elsewhere")
	a.send(moved, protocol.ErrNone)
	awaitStable(r, a, b)

	r.Step("an instance does not return")
	a.leave()
	for left := r.Now(); r.Now().Sub(left) < sessionTimeout; r.Sleep(time.Second) {
		b.heartbeat()
	}
	awaitStable(r, b)
	a.epoch = 1
	a.send(a.request(), protocol.ErrUnknownMemberId)
}

// restartInstance replaces the member old, and returns its successor.
func restartInstance(old, other *staticMember) *staticMember {
	r, next, zombie := old.r, old.successor(), *old
	next.send(next.request(), protocol.ErrUnreleasedInstanceId)
	old.leave()
	if len(r.Nodes()) == 1 && r.OneIn(3) {
		r.Restart(1)
	}
	impostor := &staticMember{r: r, id: other.id, instance: old.instance}
	impostor.send(impostor.request(), protocol.ErrInvalidRequest)
	before := *other
	next.heartbeat()
	other.heartbeat()
	scenario.Same(r, "epoch and tasks of the successor", fmt.Sprint(next.epoch, next.active), fmt.Sprint(zombie.epoch, zombie.active))
	scenario.Same(r, "the other member", *other, before)
	zombie.send(zombie.request(), protocol.ErrFencedInstanceId)
	return next
}

// shutDown requests a shutdown of the application, which lasts until all members have stopped. It returns
// their successors.
func shutDown(a, b *staticMember) (_, _ *staticMember) {
	request := a.request()
	request.ShutdownApplication = true
	a.send(request, protocol.ErrNone)
	a.leave()
	scenario.Same(a.r, "statuses during a shutdown", b.heartbeat(), []int8{shutdownApplication})
	b.leave()
	a, b = a.successor(), b.successor()
	scenario.Same(a.r, "statuses after a shutdown", a.heartbeat(), nil)
	return a, b
}

// checkTaskOffsets reports offsets. The description has those of existing tasks, until they are reported again.
func checkTaskOffsets(m *staticMember) {
	type reported = protocol.StreamsGroupHeartbeatTaskOffset
	type described = protocol.StreamsGroupDescribeTaskOffset
	request := m.request()
	request.TaskOffsets = scenario.Shuffled(m.r, []reported{
		{SubtopologyId: "0", Offset: 5},
		{SubtopologyId: "0", Partition: 1, Offset: 6},
		{SubtopologyId: "0", Partition: partitionsOf(m.r, staticSource)},
		{SubtopologyId: "unknown"},
	})
	request.TaskEndOffsets = slices.Repeat([]reported{{SubtopologyId: "0", Offset: 9}}, 2)
	m.send(request, protocol.ErrNone)
	m.heartbeat()
	members := describeGroup(m.r, applicationID).Members
	got := members[slices.IndexFunc(members, func(d protocol.StreamsGroupDescribeMember) bool { return d.MemberId == m.id })]
	scenario.Same(m.r, "task offsets", got.TaskOffsets, []described{{SubtopologyId: "0", Offset: 5}, {SubtopologyId: "0", Partition: 1, Offset: 6}})
	scenario.Same(m.r, "task end offsets", got.TaskEndOffsets, []described{{SubtopologyId: "0", Offset: 9}})
}

func checkClientTags(m *staticMember) {
	const tags = "streams.rack.aware.assignment.tags"
	m.r.Set(scenario.GroupSettings, applicationID, tags, "zone")
	scenario.Same(m.r, "statuses without a required tag", m.heartbeat(), []int8{missingClientTags})
	m.r.Set(scenario.GroupSettings, applicationID, tags, "")
}
