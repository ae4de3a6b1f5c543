package queues

// The steps here decide where a group begins. Members read in sessions alone, so the group is empty unless a step has one join.

import (
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

func offsets(r *scenario.Run) {
	w := newWalk(r, r.Between(1, 2), r.Between(1, 2))
	for _, g := range w.groups {
		g.setLock(r, longLock)
		w.changeReset(g)
	}
	for range r.Between(2, 8) {
		w.write()
	}
	of := func(do func(*group)) func() { return func() { do(scenario.Pick(w, w.groups...)) } }
	w.play(r.Between(40, 70), step{5, of(w.alter)}, step{3, of(w.deleteOffsets)}, step{1, of(w.deleteGroup)}, step{2, of(w.changeReset)},
		step{3, of(func(g *group) { w.join(g, scenario.Some(w, w.topics())) })}, step{1, of(w.refuseChanges)},
		step{2, w.deleteRecords}, step{2, w.growTopic}, step{1, w.replaceTopic})
}

func (w *walk) topics() (names []string) {
	for _, p := range w.partitions {
		if p.index == 0 {
			names = append(names, p.topic)
		}
	}
	return names
}

func (w *walk) queuesIn(g *group, topic string) []*queue {
	return slices.DeleteFunc(w.queuesOf(g), func(q *queue) bool { return q.topic != topic })
}

func hasStates(queues []*queue) bool {
	return slices.ContainsFunc(queues, func(q *queue) bool { return q.standing != absent })
}

func (w *walk) changeReset(g *group) {
	g.reset = scenario.Pick(w, "earliest", "latest", "by_duration:PT1H", "by_duration:PT3H")
	g.set(w.Run, "share.auto.offset.reset", g.reset)
}

// enter has a member join a group, and waits until it is assigned so many partitions. It returns what has the member leave.
func enter(r *scenario.Run, group string, topics []string, partitions int) (leave func()) {
	request := &protocol.ShareGroupHeartbeatRequest{GroupId: group, MemberId: "visitor", SubscribedTopicNames: topics}
	r.Within(scenario.Patience, func() string {
		answer := askGroup[*protocol.ShareGroupHeartbeatResponse](r, group, request)
		r.Expect(answer)
		request.MemberEpoch = answer.MemberEpoch
		return differs("the number of assigned partitions", len(placesIn(answer.Assignment)), partitions)
	})
	return func() {
		request.MemberEpoch = leavingEpoch
		r.Expect(askGroup[*protocol.ShareGroupHeartbeatResponse](r, group, request))
	}
}

// join has a member come and go, which gives all partitions of its topics a state. A new partition of a known topic is read from its beginning.
func (w *walk) join(g *group, topics []string) {
	w.Step("a member of %s reads %v", g.name, topics)
	count := 0
	for _, topic := range topics {
		queues, start := w.queuesIn(g, topic), int64(-1)
		if count += len(queues); hasStates(queues) {
			start = 0
		}
		for _, q := range queues {
			if q.standing == absent {
				q.begin(start)
			}
		}
	}
	enter(w.Run, g.name, topics, count)()
}

// place has the leader decide where a group begins, if it has yet to.
func (w *walk) place(q *queue) {
	if q.standing != unplaced || w.isLost {
		return
	}
	start := q.end()
	back := map[string]time.Duration{"earliest": 24 * time.Hour, "by_duration:PT1H": time.Hour, "by_duration:PT3H": 3 * time.Hour}[q.group.reset]
	for offset := q.end() - 1; offset >= q.start && back > 0; offset-- {
		if q.entries[offset].time >= w.Wall()-back.Milliseconds() {
			start = offset
		}
	}
	q.begin(start)
	s := w.open(q.group, scenario.Pick(w, "ann", "bob"), q.leader(w.Run), []*queue{q})
	if len(q.held(s)) > 0 && readStored(w.Run, q).StartOffset < 0 {
		w.Wrong("%v gives out records before its start is written", q)
	}
	w.compare(q)
}

// alter has the group begin elsewhere in some partitions, and names some that do not exist.
func (w *walk) alter(g *group) {
	request, want := &protocol.AlterShareGroupOffsetsRequest{GroupId: g.name}, make(map[place]protocol.Error)
	var changes []func()
	for _, topic := range scenario.Some(w, w.topics()) {
		queues, row := w.queuesIn(g, topic), protocol.AlterShareGroupOffsetsRequestTopic{TopicName: topic}
		if !hasStates(queues) {
			for _, q := range queues {
				q.begin(-1)
			}
		}
		for _, q := range scenario.Some(w, queues) {
			start := int64(w.Between(-1, int(q.end())))
			row.Partitions = append(row.Partitions, protocol.AlterShareGroupOffsetsRequestPartition{PartitionIndex: q.index, StartOffset: start})
			want[place{q.id, q.index}], changes = protocol.ErrNone, append(changes, w.prepareReset(q, start))
		}
		if beyond := int32(len(queues)); w.OneIn(4) {
			row.Partitions = scenario.Shuffled(w, append(row.Partitions, protocol.AlterShareGroupOffsetsRequestPartition{PartitionIndex: beyond}))
			want[place{queues[0].id, beyond}] = protocol.ErrUnknownTopicOrPartition
		}
		request.Topics = append(request.Topics, row)
	}
	w.Step("alter the offsets of %s: %+v", g.name, request.Topics)
	got := make(map[place]protocol.Error)
	for _, t := range askGroup[*protocol.AlterShareGroupOffsetsResponse](w.Run, g.name, request).Responses {
		for _, row := range t.Partitions {
			got[place{t.TopicId, row.PartitionIndex}] = row.ErrorCode
		}
	}
	scenario.Same(w.Run, "the codes of altered offsets", got, want)
	for _, change := range changes {
		change()
	}
	w.compare(scenario.Pick(w, w.queuesOf(g)...))
}

// prepareReset closes the sessions of a queue, and returns what has the model follow the reset. At times the sessions stay. Then what a member
// says of a record from before the reset must not count.
func (w *walk) prepareReset(q *queue, start int64) (follow func()) {
	if s, _ := q.holder(); s == nil || start < 0 || w.OneIn(3) {
		w.closeReaders(q)
	}
	return func() {
		s, offset := q.holder()
		if s != nil {
			late := acksOf(q, offset, offset, accept)
			late.refusal = []protocol.Error{protocol.ErrNotLeaderOrFollower, protocol.ErrFencedStateEpoch, protocol.ErrInvalidRecordState}
			w.acknowledge(s, []acks{late}, false)
		}
		q.begin(start)
	}
}

// drop closes the sessions of queues whose states are about to be deleted.
func (w *walk) drop(queues []*queue) {
	for _, q := range queues {
		w.closeReaders(q)
	}
	w.settle()
	for _, q := range queues {
		q.records, q.standing = nil, absent
	}
}

// deleteOffsets has the group forget some topics. A group without any state may be forgotten itself, so a member joins it then.
func (w *walk) deleteOffsets(g *group) {
	request, want, got := &protocol.DeleteShareGroupOffsetsRequest{GroupId: g.name}, make(map[string]protocol.Error), make(map[string]protocol.Error)
	var dropped []*queue
	for _, topic := range scenario.Some(w, append(w.topics(), "unknown")) {
		request.Topics, want[topic] = append(request.Topics, protocol.DeleteShareGroupOffsetsRequestTopic{TopicName: topic}), protocol.ErrNone
		if !hasStates(w.queuesIn(g, topic)) {
			want[topic] = protocol.ErrUnknownTopicOrPartition
		}
		dropped = append(dropped, w.queuesIn(g, topic)...)
	}
	w.drop(dropped)
	w.Step("delete the offsets of %s in %+v", g.name, request.Topics)
	for _, row := range askGroup[*protocol.DeleteShareGroupOffsetsResponse](w.Run, g.name, request).Responses {
		got[row.TopicName] = row.ErrorCode
	}
	scenario.Same(w.Run, "the codes of deleted offsets", got, want)
	w.judgeDropped(g, dropped)
}

func (w *walk) deleteGroup(g *group) {
	w.drop(w.queuesOf(g))
	w.Step("delete group %s", g.name)
	w.Expect(askGroup[*protocol.DeleteGroupsResponse](w.Run, g.name, &protocol.DeleteGroupsRequest{GroupsNames: []string{g.name}}))
	request := &protocol.ShareGroupDescribeRequest{GroupIds: []string{g.name}}
	w.Expect(askGroup[*protocol.ShareGroupDescribeResponse](w.Run, g.name, request), protocol.ErrGroupIdNotFound)
	if w.OneIn(2) {
		w.alter(g) // creates the group again
		return
	}
	w.judgeDropped(g, w.queuesOf(g))
}

func (w *walk) judgeDropped(g *group, dropped []*queue) {
	for _, q := range dropped {
		if why := readStored(w.Run, q).unlike(q); why != "" {
			w.Wrong("%v: %s", q, why)
		}
	}
	w.keepAlive(g)
}

// keepAlive has a member join a group that has no state, since its coordinator may forget such a group.
func (w *walk) keepAlive(g *group) {
	if !hasStates(w.queuesOf(g)) {
		w.join(g, scenario.Some(w, w.topics()))
	}
}

// refuseChanges asks for changes while the group has a member.
func (w *walk) refuseChanges(g *group) {
	q := scenario.Pick(w, w.queuesOf(g)...)
	leave := enter(w.Run, g.name, []string{"unknown"}, 0)
	request := scenario.Pick[protocol.Message](w, &protocol.DeleteGroupsRequest{GroupsNames: []string{g.name}},
		&protocol.DeleteShareGroupOffsetsRequest{GroupId: g.name, Topics: []protocol.DeleteShareGroupOffsetsRequestTopic{{TopicName: q.topic}}},
		&protocol.AlterShareGroupOffsetsRequest{GroupId: g.name, Topics: []protocol.AlterShareGroupOffsetsRequestTopic{{
			TopicName: q.topic, Partitions: []protocol.AlterShareGroupOffsetsRequestPartition{{PartitionIndex: q.index}},
		}}})
	w.Step("ask for %T while %s has a member", request, g.name)
	w.Expect(askGroup[protocol.Message](w.Run, g.name, request), protocol.ErrNonEmptyGroup)
	leave()
	w.compare(q)
}

// growTopic adds a partition, which has records before any group knows of it.
func (w *walk) growTopic() {
	of := scenario.Pick(w, w.partitions...)
	p := &partition{topic: of.topic, id: of.id, index: int32(len(w.queuesIn(w.groups[0], of.topic)))}
	w.Step("%v is added", p)
	w.GrowTopic(p.topic, p.index+1)
	w.add(p)
	p.write(w.Run, 2, 0)
}

// replaceTopic deletes a topic under its readers, and makes another one of the same name.
func (w *walk) replaceTopic() {
	name := scenario.Pick(w, w.topics()...)
	w.Step("topic %s is deleted and made again", name)
	w.DeleteTopic(name)
	for _, p := range w.partitions {
		p.isDeleted = p.topic == name
	}
	w.partitions = slices.DeleteFunc(w.partitions, func(p *partition) bool { return p.isDeleted })
	w.queues = slices.DeleteFunc(w.queues, func(q *queue) bool { return q.isDeleted })
	w.add(makeTopic(w.Run, name, w.Between(1, 2))...)
	for _, g := range w.groups {
		w.keepAlive(g)
	}
}
