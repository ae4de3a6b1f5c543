package streams

// In the scenario in this file, one member submits a random topology. While topics are created,
// expanded and deleted, its responses must always match the configured topology.

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// singleMemberApp is an application with one member, which revokes tasks immediately.
type singleMemberApp struct {
	run      *scenario.Run
	topology *topology
	epoch    int32
	assigned taskSet
}

func sourceTopics() []string { return []string{"in0", "in1", "in2"} }

func topologies(r *scenario.Run) {
	for _, name := range sourceTopics() {
		if !r.OneIn(6) {
			r.MakeTopic(name, int32(r.Between(1, 3)))
		}
	}
	a := &singleMemberApp{run: r, topology: randomTopology(r)}
	for range 3 {
		a.sendInvalidJoin()
	}
	a.send(joinRequest(applicationID, "one", a.topology))
	a.runUntilStable()
	for range 2 {
		if l := configureTopology(r, a.topology); r.OneIn(2) && len(l.internal) > 0 {
			r.Step("delete an internal topic")
			r.DeleteTopic(scenario.Pick(r, l.internal...).Name)
		} else if name := scenario.Pick(r, sourceTopics()...); partitionsOf(r, name) > 0 {
			r.Step("expand %s", name)
			r.GrowTopic(name, partitionsOf(r, name)+1)
		}
		if r.OneIn(3) {
			r.DiscardState(r.Coordinator(scenario.GroupCoordinator, applicationID))
		}
		a.runUntilStable()
	}
	switch r.Below(6) {
	case 0, 1:
		uncreatableTopic(r)
	case 2:
		manyTasks(r)
	}
}

// randomTopology returns random subtopologies, each of which may consume the output of earlier
// ones. Their names are not in that order.
func randomTopology(r *scenario.Run) *topology {
	t, names := &topology{Epoch: int32(r.Below(3))}, scenario.Shuffled(r, []string{"0", "1", "2", "3"})
	for _, id := range names[:r.Between(1, 4)] {
		s := subtopology{SubtopologyId: id}
		for k := range r.Below(3) * min(len(t.Subtopologies), 1) {
			s.RepartitionSourceTopics = append(s.RepartitionSourceTopics, randomRepartitionTopic(r, t, fmt.Sprintf("app-%s-%d-repartition", id, k)))
		}
		if len(s.RepartitionSourceTopics) == 0 || r.OneIn(3) {
			s.SourceTopics = scenario.Shuffled(r, sourceTopics())[:r.Between(1, 2)]
		}
		if r.OneIn(2) {
			s.StateChangelogTopics = []topicInfo{randomInternalTopic(r, "app-"+id+"-changelog")}
		}
		if len(s.SourceTopics)+len(s.RepartitionSourceTopics) > 1 && !r.OneIn(3) {
			s.CopartitionGroups = []protocol.StreamsGroupHeartbeatCopartitionGroup{{
				SourceTopics: randomIndexes(r, len(s.SourceTopics)), RepartitionSourceTopics: randomIndexes(r, len(s.RepartitionSourceTopics)),
			}}
		}
		t.Subtopologies = append(t.Subtopologies, s)
	}
	return t
}

func randomIndexes(r *scenario.Run, count int) (some []int16) {
	for i := range int16(count) {
		if !r.OneIn(5) {
			some = append(some, i)
		}
	}
	return some
}

func randomInternalTopic(r *scenario.Run, name string) topicInfo {
	topic := topicInfo{Name: name, ReplicationFactor: int16(r.Between(0, len(r.Brokers())))}
	if r.OneIn(2) {
		topic.TopicConfigs = []protocol.StreamsGroupHeartbeatKeyValue{{Key: "retention.ms", Value: fmt.Sprint(r.Between(1, 9) * 1e6)}}
	}
	return topic
}

// randomRepartitionTopic returns a random repartition topic, and makes some subtopologies write to
// it.
func randomRepartitionTopic(r *scenario.Run, t *topology, name string) topicInfo {
	topic, isFixed := randomInternalTopic(r, name), r.OneIn(4)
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

func (a *singleMemberApp) send(request *protocol.StreamsGroupHeartbeatRequest) *protocol.StreamsGroupHeartbeatResponse {
	response := sendToCoordinator[*protocol.StreamsGroupHeartbeatResponse](a.run, request.GroupId, request)
	a.run.Expect(response)
	if a.epoch = response.MemberEpoch; response.ActiveTasks != nil {
		a.assigned = taskSetOf(response.ActiveTasks, response.StandbyTasks)
	}
	return response
}

func (a *singleMemberApp) heartbeat(group, id string) *protocol.StreamsGroupHeartbeatResponse {
	request := protocol.NewStreamsGroupHeartbeatRequest()
	request.GroupId, request.MemberId, request.MemberEpoch = group, id, a.epoch
	a.assigned.setOwnedTasks(request)
	return a.send(request)
}

// runUntilStable fixes whatever blocks the application, one problem at a time. Some topologies
// cannot be fixed.
func (a *singleMemberApp) runUntilStable() {
	for range 4 {
		a.run.Sleep(100 * time.Millisecond) // for the topics being created
		a.run.Settle()
		l := configureTopology(a.run, a.topology)
		a.run.Step("expect the configuration %+v for topology %+v", l, a.topology)
		scenario.Same(a.run, "statuses", statusesIn(a.heartbeat(applicationID, "one")), l.statuses)
		if slices.Contains(l.statuses, missingInternalTopics) {
			a.awaitInternal(l)
			continue
		}
		a.heartbeat(applicationID, "one")
		scenario.Same(a.run, "tasks", a.assigned, l.tasks)
		row, state := describeGroup(a.run, applicationID), "NotReady"
		if l.statuses == nil {
			state = "Stable"
		}
		scenario.Same(a.run, "group state", row.GroupState, state)
		if checkTopology(a.run, row.Topology, a.topology); l.statuses == nil {
			return
		}
		a.repairTopics(l)
	}
}

// awaitInternal waits for the internal topics, which must be created as the topology specifies.
func (a *singleMemberApp) awaitInternal(l configuredTopology) {
	for _, want := range l.internal {
		a.run.Within(5*time.Second, func() string {
			if partitionsOf(a.run, want.Name) == 0 {
				return want.Name + " has not been created"
			}
			return ""
		})
		replicas, retention := int(want.ReplicationFactor), ""
		if replicas == 0 {
			replicas = len(a.run.Brokers())
		}
		for _, configName := range want.TopicConfigs {
			retention = configName.Value
		}
		got, _ := a.run.Image().Setting(want.Name, "retention.ms")
		scenario.Same(a.run, "partitions, replicas and retention of "+want.Name,
			[]any{partitionsOf(a.run, want.Name), len(a.run.Partition(want.Name, 0).Replicas), got}, []any{want.Partitions, replicas, retention})
	}
}

// repairTopics creates the missing source topics, deletes internal topics with a wrong partition
// count, or gives all source topics the same count.
func (a *singleMemberApp) repairTopics(l configuredTopology) {
	a.run.Sleep(100 * time.Millisecond)
	var highest int32
	for _, name := range sourceTopics() {
		highest = max(highest, partitionsOf(a.run, name))
	}
	for _, name := range sourceTopics() {
		if has := partitionsOf(a.run, name); has == 0 {
			a.run.MakeTopic(name, int32(a.run.Between(1, 3)))
		} else if has < highest && l.internal == nil && l.statuses[0] == incorrectlyPartitionedTopics {
			a.run.GrowTopic(name, highest)
		}
	}
	for _, topic := range l.internal {
		if has := partitionsOf(a.run, topic.Name); has > 0 && has != topic.Partitions {
			a.run.DeleteTopic(topic.Name)
		}
	}
}

// sendInvalidJoin sends a first heartbeat with one error. It must not create a group.
func (a *singleMemberApp) sendInvalidJoin() {
	t := &topology{Subtopologies: []subtopology{{SubtopologyId: "0", SourceTopics: []string{"in0"}}}}
	request, s := joinRequest(applicationID, "one", t), &t.Subtopologies[0]
	ofTopology := []func(){
		func() {
			t.Subtopologies = append(t.Subtopologies, subtopology{SubtopologyId: "1", SourceTopics: sourceTopics()}, *s)
		},
		func() { s.SourceTopics = scenario.Pick(a.run, nil, []string{"a b"}, []string{"__consumer_offsets"}) },
		func() { s.RepartitionSourceTopics = []topicInfo{{Name: "unwritten"}} },
		func() { s.StateChangelogTopics = []topicInfo{{Name: "log", Partitions: 1}} },
		func() {
			s.StateChangelogTopics = []topicInfo{{Name: scenario.Pick(a.run, "a b", "__consumer_offsets")}}
		},
		func() {
			s.RepartitionSourceTopics = []topicInfo{{Name: scenario.Pick(a.run, "", "__transaction_state")}}
		},
		func() {
			s.CopartitionGroups = []protocol.StreamsGroupHeartbeatCopartitionGroup{{SourceTopics: []int16{scenario.Pick[int16](a.run, -1, 1)}}}
		},
		func() {
			s.CopartitionGroups = []protocol.StreamsGroupHeartbeatCopartitionGroup{{RepartitionSourceTopics: []int16{0}}}
		},
	}
	ofRequest := []func(){
		func() { s.SourceTopicRegex = []string{"in.*"} },
		func() { request.MemberId = "" },
		func() { request.InstanceId = protocol.String("") },
		func() { request.RackId = protocol.String("") },
		func() { request.RebalanceTimeoutMs = -1 },
		func() { request.Topology = nil },
		func() { request.MemberEpoch = scenario.Pick[int32](a.run, -2, 1) },
		func() { request.ActiveTasks = nil },
		func() { taskSet{{"0", 0, a.run.OneIn(2)}}.setOwnedTasks(request) },
		func() { request.WarmupTasks = []taskIDs{{SubtopologyId: "0"}} },
	}
	mutations, code := ofRequest, protocol.ErrInvalidRequest
	if a.run.OneIn(2) {
		mutations, code = ofTopology, protocol.ErrStreamsInvalidTopology
	}
	scenario.Pick(a.run, mutations...)()
	a.run.Step("a member joins with request %+v and topology %+v", request, t)
	a.run.Expect(sendToCoordinator[*protocol.StreamsGroupHeartbeatResponse](a.run, applicationID, request), code)
	scenario.Same(a.run, "error for a group that no member has joined", describeGroup(a.run, applicationID).ErrorCode, protocol.ErrGroupIdNotFound)
}

// uncreatableTopic requests a topic with more replicas than there are brokers. The status must
// report that until the application requests fewer.
func uncreatableTopic(r *scenario.Run) {
	const group, changelog = "greedy", "greedy-changelog"
	r.MakeTopic(group, 1)
	a := &singleMemberApp{run: r, topology: &topology{Subtopologies: []subtopology{{
		SubtopologyId: "0", SourceTopics: []string{group}, StateChangelogTopics: []topicInfo{{Name: changelog, ReplicationFactor: 9}},
	}}}}
	a.send(joinRequest(group, "one", a.topology))
	r.Within(5*time.Second, func() string {
		if statuses := a.heartbeat(group, "one").Status; len(statuses) != 1 || strings.Count(statuses[0].StatusDetail, changelog) < 2 {
			return fmt.Sprintf("the status does not say why a topic cannot be created: %+v", statuses)
		}
		return ""
	})
	r.Sleep(100 * time.Millisecond)
	a.topology.Subtopologies[0].StateChangelogTopics[0].ReplicationFactor = 1
	a.send(joinRequest(group, "one", a.topology))
	a.awaitInternal(configureTopology(r, a.topology))
}

// manyTasks has enough tasks for a background assignment. Members join meanwhile, and all must get
// their share.
func manyTasks(r *scenario.Run) {
	const group, partitions, subtopologies = "large", 12, 84
	r.MakeTopic(group, partitions)
	t := &topology{}
	for i := range subtopologies {
		t.Subtopologies = append(t.Subtopologies, subtopology{SubtopologyId: fmt.Sprint(i), SourceTopics: []string{group}})
	}
	var all []*singleMemberApp
	for i := range r.Between(2, 4) {
		all = append(all, &singleMemberApp{run: r})
		all[i].send(joinRequest(group, fmt.Sprint(i), t))
		r.Sleep(scenario.Pick(r, 0, 0, 299*time.Millisecond))
	}
	r.Sleep(time.Second)
	row := describeGroup(r, group)
	scenario.Same(r, "assignment epoch", row.AssignmentEpoch, row.GroupEpoch)
	var has taskSet
	for round := range 3 {
		for i, a := range all {
			if a.heartbeat(group, fmt.Sprint(i)); round == 2 {
				scenario.Same(r, "number of a member's tasks", len(a.assigned), partitions*subtopologies/len(all))
				has = has.with(a.assigned...)
			}
		}
	}
	scenario.Same(r, "tasks of all members", has, configureTopology(r, t).tasks)
}
