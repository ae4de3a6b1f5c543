package streams

// The scenario here has one member bring a drawn topology. Topics come, grow and go, and the member must always hear what the layout says.

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// solo is an application with one member, which gives up at once what it is told to.
type solo struct {
	*scenario.Run
	topology *topology
	epoch    int32
	has      taskSet
}

func sources() []string { return []string{"in0", "in1", "in2"} }

func topologies(r *scenario.Run) {
	for _, name := range sources() {
		if !r.OneIn(6) {
			r.MakeTopic(name, int32(r.Between(1, 3)))
		}
	}
	a := &solo{Run: r, topology: drawTopology(r)}
	for range 3 {
		a.refuseJoin()
	}
	a.send(joinRequest(application, "one", a.topology))
	a.run()
	for range 2 {
		if l := layoutOf(r, a.topology); r.OneIn(2) && len(l.internal) > 0 {
			r.Step("an internal topic is deleted")
			r.DeleteTopic(scenario.Pick(r, l.internal...).Name)
		} else if name := scenario.Pick(r, sources()...); partitionsOf(r, name) > 0 {
			r.Step("%s grows", name)
			r.GrowTopic(name, partitionsOf(r, name)+1)
		}
		if r.OneIn(3) {
			r.Shake(r.Coordinator(scenario.OfGroup, application))
		}
		a.run()
	}
	switch r.Below(6) {
	case 0, 1:
		impossibleTopic(r)
	case 2:
		manyTasks(r)
	}
}

// drawTopology draws subtopologies, each of which may read what earlier ones write. Their names are in another order.
func drawTopology(r *scenario.Run) *topology {
	t, names := &topology{Epoch: int32(r.Below(3))}, scenario.Shuffled(r, []string{"0", "1", "2", "3"})
	for _, id := range names[:r.Between(1, 4)] {
		s := subtopology{SubtopologyId: id}
		for k := range r.Below(3) * min(len(t.Subtopologies), 1) {
			s.RepartitionSourceTopics = append(s.RepartitionSourceTopics, drawRepartition(r, t, fmt.Sprintf("app-%s-%d-repartition", id, k)))
		}
		if len(s.RepartitionSourceTopics) == 0 || r.OneIn(3) {
			s.SourceTopics = scenario.Shuffled(r, sources())[:r.Between(1, 2)]
		}
		if r.OneIn(2) {
			s.StateChangelogTopics = []topicInfo{drawInternal(r, "app-"+id+"-changelog")}
		}
		if len(s.SourceTopics)+len(s.RepartitionSourceTopics) > 1 && !r.OneIn(3) {
			s.CopartitionGroups = []protocol.StreamsGroupHeartbeatCopartitionGroup{{
				SourceTopics: drawIndexes(r, len(s.SourceTopics)), RepartitionSourceTopics: drawIndexes(r, len(s.RepartitionSourceTopics)),
			}}
		}
		t.Subtopologies = append(t.Subtopologies, s)
	}
	return t
}

func drawIndexes(r *scenario.Run, count int) (some []int16) {
	for i := range int16(count) {
		if !r.OneIn(5) {
			some = append(some, i)
		}
	}
	return some
}

func drawInternal(r *scenario.Run, name string) topicInfo {
	topic := topicInfo{Name: name, ReplicationFactor: int16(r.Between(0, len(r.Brokers())))}
	if r.OneIn(2) {
		topic.TopicConfigs = []protocol.StreamsGroupHeartbeatKeyValue{{Key: "retention.ms", Value: fmt.Sprint(r.Between(1, 9) * 1e6)}}
	}
	return topic
}

// drawRepartition draws a repartition topic, and has some subtopologies write to it.
func drawRepartition(r *scenario.Run, t *topology, name string) topicInfo {
	topic, isFixed := drawInternal(r, name), r.OneIn(4)
	for i, at := 0, r.Below(len(t.Subtopologies)); i < len(t.Subtopologies); i++ {
		if s := &t.Subtopologies[i]; i == len(t.Subtopologies)-1 && at%2 == 0 || i == at {
			s.RepartitionSinkTopics = append(s.RepartitionSinkTopics, name)
		}
	}
	if isFixed {
		topic.Partitions = int32(r.Between(1, 3))
	}
	return topic
}

func (a *solo) send(request *protocol.StreamsGroupHeartbeatRequest) *protocol.StreamsGroupHeartbeatResponse {
	answer := ask[*protocol.StreamsGroupHeartbeatResponse](a.Run, request.GroupId, request)
	a.Expect(answer)
	if a.epoch = answer.MemberEpoch; answer.ActiveTasks != nil {
		a.has = setOf(answer.ActiveTasks, answer.StandbyTasks)
	}
	return answer
}

func (a *solo) beat(group, id string) *protocol.StreamsGroupHeartbeatResponse {
	request := protocol.NewStreamsGroupHeartbeatRequest()
	request.GroupId, request.MemberId, request.MemberEpoch = group, id, a.epoch
	a.has.report(request)
	return a.send(request)
}

// run mends what keeps the application from running, one thing after the other. Some topologies can't be mended.
func (a *solo) run() {
	for range 4 {
		a.Sleep(100 * time.Millisecond) // for the topics that are being made
		a.Settle()
		l := layoutOf(a.Run, a.topology)
		a.Step("the layout is %+v of %+v", l, a.topology)
		scenario.Same(a.Run, "the statuses", statusesIn(a.beat(application, "one")), l.statuses)
		if slices.Contains(l.statuses, missingInternal) {
			a.awaitInternal(l)
			continue
		}
		a.beat(application, "one")
		scenario.Same(a.Run, "the tasks", a.has, l.tasks)
		row, state := describeGroup(a.Run, application), "NotReady"
		if l.statuses == nil {
			state = "Stable"
		}
		scenario.Same(a.Run, "the state of the group", row.GroupState, state)
		if judgeTopology(a.Run, row.Topology, a.topology); l.statuses == nil {
			return
		}
		a.mend(l)
	}
}

// awaitInternal waits for the internal topics, which must be made as the topology says.
func (a *solo) awaitInternal(l layout) {
	for _, want := range l.internal {
		a.Within(5*time.Second, func() string {
			if partitionsOf(a.Run, want.Name) == 0 {
				return want.Name + " is not made"
			}
			return ""
		})
		replicas, retention := int(want.ReplicationFactor), ""
		if replicas == 0 {
			replicas = len(a.Brokers())
		}
		for _, setting := range want.TopicConfigs {
			retention = setting.Value
		}
		got, _ := a.Image().Setting(want.Name, "retention.ms")
		scenario.Same(a.Run, "the partitions, replicas and retention of "+want.Name,
			[]any{partitionsOf(a.Run, want.Name), len(a.Partition(want.Name, 0).Replicas), got}, []any{want.Partitions, replicas, retention})
	}
}

// mend makes the missing sources, deletes the internal topics of a wrong size, or gives all sources the same size.
func (a *solo) mend(l layout) {
	a.Sleep(100 * time.Millisecond)
	var most int32
	for _, name := range sources() {
		most = max(most, partitionsOf(a.Run, name))
	}
	for _, name := range sources() {
		if has := partitionsOf(a.Run, name); has == 0 {
			a.MakeTopic(name, int32(a.Between(1, 3)))
		} else if has < most && l.internal == nil && l.statuses[0] == wrongPartitions {
			a.GrowTopic(name, most)
		}
	}
	for _, topic := range l.internal {
		if has := partitionsOf(a.Run, topic.Name); has > 0 && has != topic.Partitions {
			a.DeleteTopic(topic.Name)
		}
	}
}

// refuseJoin sends a first heartbeat with one mistake. No group may come of it.
func (a *solo) refuseJoin() {
	t := &topology{Subtopologies: []subtopology{{SubtopologyId: "0", SourceTopics: []string{"in0"}}}}
	request, s := joinRequest(application, "one", t), &t.Subtopologies[0]
	ofTopology := []func(){
		func() {
			t.Subtopologies = append(t.Subtopologies, subtopology{SubtopologyId: "1", SourceTopics: sources()}, *s)
		},
		func() { s.SourceTopics = scenario.Pick(a, nil, []string{"a b"}, []string{"__consumer_offsets"}) },
		func() { s.RepartitionSourceTopics = []topicInfo{{Name: "unwritten"}} },
		func() { s.StateChangelogTopics = []topicInfo{{Name: "log", Partitions: 1}} },
		func() { s.StateChangelogTopics = []topicInfo{{Name: scenario.Pick(a, "a b", "__consumer_offsets")}} },
		func() { s.RepartitionSourceTopics = []topicInfo{{Name: scenario.Pick(a, "", "__transaction_state")}} },
		func() {
			s.CopartitionGroups = []protocol.StreamsGroupHeartbeatCopartitionGroup{{SourceTopics: []int16{scenario.Pick[int16](a, -1, 1)}}}
		},
		func() {
			s.CopartitionGroups = []protocol.StreamsGroupHeartbeatCopartitionGroup{{RepartitionSourceTopics: []int16{0}}}
		},
	}
	ofRequest := []func(){
		func() { s.SourceTopicRegex = []string{"in.*"} },
		func() { request.MemberId = "" },
		func() { request.InstanceId = protocol.String("static") },
		func() { request.RackId = protocol.String("") },
		func() { request.RebalanceTimeoutMs = -1 },
		func() { request.Topology = nil },
		func() { request.MemberEpoch = scenario.Pick[int32](a, -2, 1) },
		func() { request.ActiveTasks = nil },
		func() { taskSet{{"0", 0, a.OneIn(2)}}.report(request) },
		func() { request.WarmupTasks = []taskIDs{{SubtopologyId: "0"}} },
	}
	mistakes, code := ofRequest, protocol.ErrInvalidRequest
	if a.OneIn(2) {
		mistakes, code = ofTopology, protocol.ErrStreamsInvalidTopology
	}
	scenario.Pick(a, mistakes...)()
	a.Step("a member joins with %+v of %+v", request, t)
	a.Expect(ask[*protocol.StreamsGroupHeartbeatResponse](a.Run, application, request), code)
	scenario.Same(a.Run, "the answer for a group that nobody has joined", describeGroup(a.Run, application).ErrorCode, protocol.ErrGroupIdNotFound)
}

// impossibleTopic needs a topic with more replicas than there are brokers. The status must say so, until the application comes with fewer.
func impossibleTopic(r *scenario.Run) {
	const group, changelog = "greedy", "greedy-changelog"
	r.MakeTopic(group, 1)
	a := &solo{Run: r, topology: &topology{Subtopologies: []subtopology{{
		SubtopologyId: "0", SourceTopics: []string{group}, StateChangelogTopics: []topicInfo{{Name: changelog, ReplicationFactor: 9}},
	}}}}
	a.send(joinRequest(group, "one", a.topology))
	r.Within(5*time.Second, func() string {
		if told := a.beat(group, "one").Status; len(told) != 1 || strings.Count(told[0].StatusDetail, changelog) < 2 {
			return fmt.Sprintf("the status does not say why a topic can't be made: %+v", told)
		}
		return ""
	})
	r.Sleep(100 * time.Millisecond)
	a.topology.Subtopologies[0].StateChangelogTopics[0].ReplicationFactor = 1
	a.send(joinRequest(group, "one", a.topology))
	a.awaitInternal(layoutOf(r, a.topology))
}

// manyTasks has so many tasks that the coordinator divides them apart from its loop. Members come meanwhile, and all must get their part.
func manyTasks(r *scenario.Run) {
	const group, partitions, subtopologies = "large", 12, 84
	r.MakeTopic(group, partitions)
	t := &topology{}
	for i := range subtopologies {
		t.Subtopologies = append(t.Subtopologies, subtopology{SubtopologyId: fmt.Sprint(i), SourceTopics: []string{group}})
	}
	var all []*solo
	for i := range r.Between(2, 4) {
		all = append(all, &solo{Run: r})
		all[i].send(joinRequest(group, fmt.Sprint(i), t))
		r.Sleep(scenario.Pick(r, 0, 0, 299*time.Millisecond))
	}
	r.Sleep(time.Second)
	row := describeGroup(r, group)
	scenario.Same(r, "the epoch of the target", row.AssignmentEpoch, row.GroupEpoch)
	var has taskSet
	for round := range 3 {
		for i, a := range all {
			if a.beat(group, fmt.Sprint(i)); round == 2 {
				scenario.Same(r, "the number of a member's tasks", len(a.has), partitions*subtopologies/len(all))
				has = has.with(a.has...)
			}
		}
	}
	scenario.Same(r, "the tasks of all members", has, layoutOf(r, t).tasks)
}
