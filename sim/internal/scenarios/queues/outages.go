package queues

// The test cases in this file stop or isolate a broker during an operation. Node 1 is a dedicated
// controller. The share state and dead-letter topics have one replica, so they cannot fail over.

import (
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

func outagesSetup(*scenario.Draws) scenario.Setup {
	// A deposed leader must reach the share coordinator's fencing before it gives way (rule S36), so the
	// brokers assume a longer session than the controller grants.
	longSession := []plan.Setting{{Name: "broker.session.timeout.ms", Value: "30000"}}
	own := map[int32][]plan.Setting{2: longSession, 3: longSession, 4: longSession}
	return withLockBounds(scenario.Setup{Brokers: 4, Voters: 1, Apart: true, NodeSettings: own}).With(deadLetterConfig, deadLetterPrefix, "min.insync.replicas", "1",
		"share.coordinator.state.topic.num.partitions", "1", "share.coordinator.state.topic.replication.factor", "1",
		"share.coordinator.state.topic.min.isr", "1", "offsets.topic.num.partitions", "1")
}

// outage is a share partition whose partition has two replicas. The third broker is its share
// coordinator.
type outage struct {
	*fixture
	coordinator, first, second int32
}

func outages(r *scenario.Run) {
	testCases := []func(*outage){coordinatorDown, deposedLeader, deadLetterTopicDown, delayedInitialization, leaderChangeDuringFetch}
	for i, testCase := range scenario.Shuffled(r, testCases)[:3] {
		p := &partition{topic: "line" + string(rune('a'+i))}
		o := &outage{coordinator: r.Coordinator(scenario.ShareCoordinator, stateKey("any", p))}
		others := scenario.Shuffled(r, slices.DeleteFunc(r.Brokers(), func(id int32) bool { return id == o.coordinator }))
		o.first, o.second, p.id = others[0], others[1], r.MakeTopicOn(p.topic, [][]int32{others})
		o.fixture = newFixture(r, p.topic, p)
		o.group.setLockDuration(r, longLock)
		o.write(r, 6, 0)
		testCase(o)
		o.closeSessions()
	}
}

// restartBroker restarts a broker, and waits until the cluster is healthy.
func (o *outage) restartBroker(id int32) {
	o.Step("restart broker %d", id)
	o.Start(id)
	o.Calm()
}

// coordinatorDown acknowledges records while the share coordinator is down. No response may report
// success before it is back. Once the write is overdue, delivery pauses. If the leader changes
// meanwhile, the member gets an error that says so.
func coordinatorDown(o *outage) {
	s := o.newSession("one")
	o.fetchRange(s, 0, 2, 1)
	o.Step("stop the share coordinator")
	o.End(o.coordinator)
	sent := s.sendAcks(acksOf(o.sharePartition, 0, 1, accept))
	if o.OneIn(2) {
		o.Sleep(5500 * time.Millisecond)
		scenario.Same(o.Run, "records delivered while a state write is overdue", o.deliveries(o.poll(o.newSession("two"), 1, responseTime)), nil)
	}
	if o.Settle(); sent.Ended != 0 {
		o.Wrong("an acknowledgement completed while the share coordinator was down")
	}
	if o.OneIn(3) {
		o.ElectLeader(o.topic, 0, o.second)
		o.Expect(scenario.Await[*protocol.ShareAcknowledgeResponse](sent), protocol.ErrNotLeaderOrFollower)
		next := o.poll(o.newSession("three"), 6, scenario.RecoveryTimeout)
		o.restartBroker(o.coordinator)
		o.expect(next, 0, 5, 1)
		return
	}
	o.restartBroker(o.coordinator)
	o.Expect(scenario.Await[*protocol.ShareAcknowledgeResponse](sent))
	o.awaitStart(2)
	o.fetchRange(s, 3, 5, 1)
	o.checkLag(4)
}

// checkLag waits for the expected lag. The group coordinator may have no replica of the partition.
func (o *outage) checkLag(want int64) {
	request := &protocol.DescribeShareGroupOffsetsRequest{Groups: []protocol.DescribeShareGroupOffsetsRequestGroup{{GroupId: o.group.name}}}
	o.Within(scenario.RecoveryTimeout, func() string {
		response := sendToGroupCoordinator[*protocol.DescribeShareGroupOffsetsResponse](o.Run, o.group.name, request)
		o.Expect(response)
		scenario.Same(o.Run, "number of described topics", len(response.Groups[0].Topics), 1)
		return diff("lag", response.Groups[0].Topics[0].Partitions[0].Lag, want)
	})
}

// deposedLeader isolates the leader from the controller and its follower, but not from the share
// coordinator. Once the new leader has read the state, acknowledgements sent to the old one must
// fail.
func deposedLeader(o *outage) {
	old := o.newSession("one")
	o.fetchRange(old, 0, 3, 1)
	o.acknowledgeRange(old, 1, 1, accept)
	o.Step("isolate the leader")
	o.Cut(o.first, o.Controller(), o.second)
	o.Within(scenario.RecoveryTimeout, func() string { return diff("leader", o.leader(o.Run), o.second) })
	o.Sleep(maxWakeDelay)
	next := o.newSession("two")
	o.fetchRange(next, 0, 0, 1)
	o.Expect(scenario.Await[*protocol.ShareAcknowledgeResponse](old.sendAcks(acksOf(o.sharePartition, 2, 3, accept))), protocol.ErrNotLeaderOrFollower)
	o.Expect(scenario.Await[*protocol.ShareFetchResponse](o.poll(old, 5, longWait)), protocol.ErrNotLeaderOrFollower)
	o.Mend()
	o.Calm()
	o.acknowledgeRange(next, 0, 0, accept)
	o.ElectLeader(o.topic, 0, o.first)
	o.fetchRange(old, 2, 5, 1)
	o.checkLag(4)
}

// deadLetterTopicDown rejects records while the dead-letter topic is unavailable. They stay
// incomplete until they are copied, and are never redelivered, even by another leader.
func deadLetterTopicDown(o *outage) {
	o.MakeTopicOn(deadLetterTopic(o.group), [][]int32{{o.second}})
	s := o.newSession("one")
	o.fetchRange(s, 0, 3, 1)
	o.Step("stop the leader of the dead-letter topic")
	o.End(o.second)
	o.Settle()
	o.acknowledgeRange(s, 0, 1, reject)
	o.acknowledgeRange(s, 2, 3, accept)
	if o.OneIn(2) {
		o.End(o.first)
		o.Start(o.first)
		o.Settle()
		s = o.newSession("two")
	}
	o.fetchRange(s, 4, 5, 1)
	o.Sleep(randomDuration(o.Run, 100, 1500))
	ops.AwaitBlocked(o.Run, o.first, "dead-letter")
	scenario.Same(o.Run, "start offset while dead letters are pending", readPersisted(o.Run, o.sharePartition).StartOffset, 0)
	if o.OneIn(2) {
		s.conn.Close()
	}
	o.restartBroker(o.second)
	o.awaitStart(4)
	ops.AwaitUnblocked(o.Run, o.first, "dead-letter")
	var copied []int64
	for _, one := range readDeadLetters(o.Run, o.sharePartition) {
		copied = append(copied, one.offset)
	}
	scenario.Same(o.Run, "offsets of the dead letters", slices.Compact(copied), []int64{0, 1})
}

// delayedInitialization joins a new group while the share coordinator is down. Nothing is assigned
// until the state can be initialized. A reset that cannot be written must return an error.
func delayedInitialization(o *outage) {
	o.Step("stop the share coordinator")
	o.End(o.coordinator)
	o.Settle()
	alter := protocoltest.AlterShareGroupOffset(o.group.name, o.topic, 0, 3)
	change := scenario.Pick[protocol.Message](o, alter, &protocol.DeleteGroupsRequest{GroupsNames: []string{o.group.name}},
		&protocol.DeleteShareGroupOffsetsRequest{GroupId: o.group.name, Topics: []protocol.DeleteShareGroupOffsetsRequestTopic{{TopicName: o.topic}}})
	joinGroup(o.Run, "late"+o.topic, []string{o.topic}, 0)
	coordinator := o.Coordinator(scenario.GroupCoordinator, o.group.name)
	o.Expect(scenario.Call[protocol.Message](o.To(coordinator), change, scenario.Latest), protocol.ErrCoordinatorNotAvailable)
	if o.OneIn(2) {
		o.End(coordinator)
		o.Start(coordinator)
	}
	o.restartBroker(o.coordinator)
	want := protocol.ErrInvalidRequest // the deletion continues in the background
	if change == alter {
		want = protocol.ErrNone
	}
	late := &sharePartition{partition: o.partition, group: &group{name: "late" + o.topic}}
	o.Within(scenario.RecoveryTimeout, func() string {
		return diff("error for the old share state", readPersisted(o.Run, o.sharePartition).ErrorCode, want) +
			diff("error for the new share state", readPersisted(o.Run, late).ErrorCode, protocol.ErrNone)
	})
	joinGroup(o.Run, late.group.name, []string{o.topic}, 1)()
}

// leaderChangeDuringFetch moves the leader or deletes the topic while a fetch is waiting. The fetch
// must fail immediately.
func leaderChangeDuringFetch(o *outage) {
	s := o.newSession("one")
	o.fetchRange(s, 0, 5, 1)
	sent := o.poll(s, 5, longWait)
	o.Sleep(responseTime)
	change, code := func() { o.ElectLeader(o.topic, 0, o.second) }, protocol.ErrNotLeaderOrFollower
	if o.OneIn(3) {
		change, code = func() { o.DeleteTopic(o.topic) }, protocol.ErrUnknownTopicId
	}
	changed := o.timed(change)
	o.Expect(scenario.Await[*protocol.ShareFetchResponse](sent), code, protocol.ErrNotLeaderOrFollower)
	o.expectWithin("response after the leader change", sent.Ended, changed)
}
