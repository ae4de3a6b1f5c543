package queues

// The actions in this file set a group's start offsets. Consumers use share sessions without
// joining, so the group is empty unless an action joins a member.

import (
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
)

func offsets(r *scenario.Run) {
	w := newHarness(r, r.Between(1, 2), r.Between(1, 2))
	for _, g := range w.groups {
		g.setLockDuration(r, longLock)
		w.changeAutoOffsetReset(g)
	}
	for range r.Between(2, 8) {
		w.write()
	}
	of := func(do func(*group)) func() { return func() { do(scenario.Pick(w, w.groups...)) } }
	w.randomWalk(r.Between(40, 70), action{5, of(w.alterOffsets)}, action{3, of(w.deleteOffsets)}, action{1, of(w.deleteGroup)}, action{2, of(w.changeAutoOffsetReset)},
		action{3, of(func(g *group) { w.join(g, scenario.Some(w, w.topics())) })}, action{1, of(w.alterNonEmptyGroup)},
		action{2, w.deleteRecords}, action{2, w.growTopic}, action{1, w.recreateTopic})
}

func (w *harness) topics() (names []string) {
	for _, p := range w.partitions {
		if p.index == 0 {
			names = append(names, p.topic)
		}
	}
	return names
}

func (w *harness) sharePartitionsIn(g *group, topic string) []*sharePartition {
	return slices.DeleteFunc(w.sharePartitionsOf(g), func(q *sharePartition) bool { return q.topic != topic })
}

func hasStates(sharePartitions []*sharePartition) bool {
	return slices.ContainsFunc(sharePartitions, func(q *sharePartition) bool { return q.startState != uninitialized })
}

func (w *harness) changeAutoOffsetReset(g *group) {
	g.autoOffsetReset = scenario.Pick(w, "earliest", "latest", "by_duration:PT1H", "by_duration:PT3H")
	g.setConfig(w.Run, "share.auto.offset.reset", g.autoOffsetReset)
}

// joinGroup joins a member and waits until it is assigned the given number of partitions. It
// returns a function that makes the member leave.
func joinGroup(r *scenario.Run, group string, topics []string, partitions int) (leave func()) {
	request := protocoltest.ShareGroupHeartbeat(group, "visitor", 0, topics...)
	r.Within(scenario.RecoveryTimeout, func() string {
		response := sendToGroupCoordinator[*protocol.ShareGroupHeartbeatResponse](r, group, request)
		r.Expect(response)
		request.MemberEpoch = response.MemberEpoch
		return diff("number of assigned partitions", len(assignedPartitions(response.Assignment)), partitions)
	})
	return func() {
		request.MemberEpoch = leaveEpoch
		r.Expect(sendToGroupCoordinator[*protocol.ShareGroupHeartbeatResponse](r, group, request))
	}
}

// join makes a member join and leave, which initializes all partitions of its topics. A new
// partition of a known topic starts at its first record.
func (w *harness) join(g *group, topics []string) {
	w.Step("a member of %s subscribes to %v", g.name, topics)
	count := 0
	for _, topic := range topics {
		sharePartitions, start := w.sharePartitionsIn(g, topic), int64(-1)
		if count += len(sharePartitions); hasStates(sharePartitions) {
			start = 0
		}
		for _, q := range sharePartitions {
			if q.startState == uninitialized {
				q.resetTo(start)
			}
		}
	}
	joinGroup(w.Run, g.name, topics, count)()
}

// resolveStart makes the leader choose the start offset, if it has not done so yet.
func (w *harness) resolveStart(q *sharePartition) {
	if q.startState != startUnresolved || w.isAmbiguous {
		return
	}
	start := q.end()
	back := map[string]time.Duration{"earliest": 24 * time.Hour, "by_duration:PT1H": time.Hour, "by_duration:PT3H": 3 * time.Hour}[q.group.autoOffsetReset]
	for offset := q.end() - 1; offset >= q.start && back > 0; offset-- {
		if q.entries[offset].time >= w.Wall()-back.Milliseconds() {
			start = offset
		}
	}
	q.resetTo(start)
	s := w.openSession(q.group, scenario.Pick(w, "ann", "bob"), q.leader(w.Run), []*sharePartition{q})
	if len(q.acquiredBy(s)) > 0 && readPersisted(w.Run, q).StartOffset < 0 {
		w.Wrong("%v delivered records before its start offset was persisted", q)
	}
	w.awaitPersisted(q)
}

// alterOffsets resets the start offsets of some partitions, and also names some that do not exist.
func (w *harness) alterOffsets(g *group) {
	request, want := &protocol.AlterShareGroupOffsetsRequest{GroupId: g.name}, make(map[topicPartition]protocol.Error)
	var changes []func()
	var reset []*sharePartition
	for _, topic := range scenario.Some(w, w.topics()) {
		sharePartitions, row := w.sharePartitionsIn(g, topic), protocol.AlterShareGroupOffsetsRequestTopic{TopicName: topic}
		if !hasStates(sharePartitions) {
			for _, q := range sharePartitions {
				q.resetTo(-1)
			}
		}
		for _, q := range scenario.Some(w, sharePartitions) {
			start := int64(w.Between(-1, int(q.end())))
			row.Partitions = append(row.Partitions, protocol.AlterShareGroupOffsetsRequestPartition{PartitionIndex: q.index, StartOffset: start})
			want[topicPartition{q.id, q.index}], changes = protocol.ErrNone, append(changes, w.prepareReset(q, start))
			reset = append(reset, q)
		}
		if beyond := int32(len(sharePartitions)); w.OneIn(4) {
			row.Partitions = scenario.Shuffled(w, append(row.Partitions, protocol.AlterShareGroupOffsetsRequestPartition{PartitionIndex: beyond}))
			want[topicPartition{sharePartitions[0].id, beyond}] = protocol.ErrUnknownTopicOrPartition
		}
		request.Topics = append(request.Topics, row)
	}
	// Only a holder's acknowledgement tells the leader of a reset while sessions stay open, and
	// closing the sessions of one share partition may have removed the last holder of another.
	for range reset {
		for _, q := range reset {
			if s, _ := q.anyHolder(); s == nil {
				w.closeSessionsOf(q)
			}
		}
	}
	w.Step("alter the offsets of %s: %+v", g.name, request.Topics)
	got := make(map[topicPartition]protocol.Error)
	for _, t := range sendToGroupCoordinator[*protocol.AlterShareGroupOffsetsResponse](w.Run, g.name, request).Responses {
		for _, row := range t.Partitions {
			got[topicPartition{t.TopicId, row.PartitionIndex}] = row.ErrorCode
		}
	}
	scenario.Same(w.Run, "AlterShareGroupOffsets errors", got, want)
	for _, change := range changes {
		change()
	}
	w.awaitPersisted(scenario.Pick(w, w.sharePartitionsOf(g)...))
}

// prepareReset closes a share partition's sessions, and returns a function that applies the reset
// to the model. Sometimes the sessions stay open, in which case acknowledgements of records from
// before the reset must fail.
func (w *harness) prepareReset(q *sharePartition, start int64) (follow func()) {
	if s, _ := q.anyHolder(); s == nil || start < 0 || w.OneIn(3) {
		w.closeSessionsOf(q)
	}
	return func() {
		s, offset := q.anyHolder()
		if s != nil {
			late := acksOf(q, offset, offset, accept)
			late.wantErrors = []protocol.Error{protocol.ErrNotLeaderOrFollower, protocol.ErrFencedStateEpoch, protocol.ErrInvalidRecordState}
			w.acknowledge(s, []partitionAcks{late}, false)
		}
		q.resetTo(start)
	}
}

// dropStates closes the sessions of share partitions whose state is about to be deleted.
func (w *harness) dropStates(sharePartitions []*sharePartition) {
	for _, q := range sharePartitions {
		w.closeSessionsOf(q)
	}
	w.awaitAllPersisted()
	for _, q := range sharePartitions {
		q.records, q.startState = nil, uninitialized
	}
}

// deleteOffsets deletes the group's state for some topics. A group without any state may be
// removed, so a member then joins it.
func (w *harness) deleteOffsets(g *group) {
	request, want, got := &protocol.DeleteShareGroupOffsetsRequest{GroupId: g.name}, make(map[string]protocol.Error), make(map[string]protocol.Error)
	var dropped []*sharePartition
	for _, topic := range scenario.Some(w, append(w.topics(), "unknown")) {
		request.Topics, want[topic] = append(request.Topics, protocol.DeleteShareGroupOffsetsRequestTopic{TopicName: topic}), protocol.ErrNone
		if !hasStates(w.sharePartitionsIn(g, topic)) {
			want[topic] = protocol.ErrUnknownTopicOrPartition
		}
		dropped = append(dropped, w.sharePartitionsIn(g, topic)...)
	}
	w.dropStates(dropped)
	w.Step("delete the offsets of %s in %+v", g.name, request.Topics)
	for _, row := range sendToGroupCoordinator[*protocol.DeleteShareGroupOffsetsResponse](w.Run, g.name, request).Responses {
		got[row.TopicName] = row.ErrorCode
	}
	scenario.Same(w.Run, "DeleteShareGroupOffsets errors", got, want)
	w.checkDropped(g, dropped)
}

func (w *harness) deleteGroup(g *group) {
	w.dropStates(w.sharePartitionsOf(g))
	w.Step("delete group %s", g.name)
	w.Expect(sendToGroupCoordinator[*protocol.DeleteGroupsResponse](w.Run, g.name, &protocol.DeleteGroupsRequest{GroupsNames: []string{g.name}}))
	request := &protocol.ShareGroupDescribeRequest{GroupIds: []string{g.name}}
	w.Expect(sendToGroupCoordinator[*protocol.ShareGroupDescribeResponse](w.Run, g.name, request), protocol.ErrGroupIdNotFound)
	if w.OneIn(2) {
		w.alterOffsets(g) // creates the group again
		return
	}
	w.checkDropped(g, w.sharePartitionsOf(g))
}

func (w *harness) checkDropped(g *group, dropped []*sharePartition) {
	for _, q := range dropped {
		if reason := readPersisted(w.Run, q).diff(q); reason != "" {
			w.Wrong("%v: %s", q, reason)
		}
	}
	w.keepAlive(g)
}

// keepAlive joins a member to a group without state, which its coordinator might otherwise remove.
func (w *harness) keepAlive(g *group) {
	if !hasStates(w.sharePartitionsOf(g)) {
		w.join(g, scenario.Some(w, w.topics()))
	}
}

// alterNonEmptyGroup requests changes while the group has a member.
func (w *harness) alterNonEmptyGroup(g *group) {
	q := scenario.Pick(w, w.sharePartitionsOf(g)...)
	leave := joinGroup(w.Run, g.name, []string{"unknown"}, 0)
	request := scenario.Pick[protocol.Message](w, &protocol.DeleteGroupsRequest{GroupsNames: []string{g.name}},
		&protocol.DeleteShareGroupOffsetsRequest{GroupId: g.name, Topics: []protocol.DeleteShareGroupOffsetsRequestTopic{{TopicName: q.topic}}},
		protocoltest.AlterShareGroupOffset(g.name, q.topic, q.index, 0))
	w.Step("send %T while %s has a member", request, g.name)
	w.Expect(sendToGroupCoordinator[protocol.Message](w.Run, g.name, request), protocol.ErrNonEmptyGroup)
	leave()
	w.awaitPersisted(q)
}

// growTopic adds a partition, and writes to it before any group knows of it.
func (w *harness) growTopic() {
	of := scenario.Pick(w, w.partitions...)
	p := &partition{topic: of.topic, id: of.id, index: int32(len(w.sharePartitionsIn(w.groups[0], of.topic)))}
	w.Step("add partition %v", p)
	w.GrowTopic(p.topic, p.index+1)
	w.addPartitions(p)
	p.write(w.Run, 2, 0)
}

// recreateTopic deletes a topic while it is being consumed, and creates another with the same name.
func (w *harness) recreateTopic() {
	name := scenario.Pick(w, w.topics()...)
	w.Step("delete and recreate topic %s", name)
	w.DeleteTopic(name)
	for _, p := range w.partitions {
		p.isDeleted = p.topic == name
	}
	w.partitions = slices.DeleteFunc(w.partitions, func(p *partition) bool { return p.isDeleted })
	w.sharePartitions = slices.DeleteFunc(w.sharePartitions, func(q *sharePartition) bool { return q.isDeleted })
	w.addPartitions(createTopic(w.Run, name, w.Between(1, 2))...)
	for _, g := range w.groups {
		w.keepAlive(g)
	}
}
