package replicas

import (
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/scenario"
)

// The succession scenario times the changes of the quorum's leader. Timeouts make up for nearly every
// lost notification, so only a deadline below them shows that the notification works.

const (
	longFetchTimeout    = 4 * time.Second
	longElectionTimeout = time.Second
)

func successionSetup(*scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: 4, Voters: 3, Apart: true, NoRandomization: true}.With(
		"controller.quorum.fetch.timeout.ms", millis(longFetchTimeout), "broker.session.timeout.ms", neverMillis,
		"controller.quorum.election.timeout.ms", millis(longElectionTimeout),
		"metadata.log.max.record.bytes.between.snapshots", "20000000")
}

type succession struct{ quorumModel }

func playSuccession(r *scenario.Run) {
	s := &succession{quorumModel{r: r, voters: r.Nodes()[:3]}}
	r.MakeTopic(quorumTopic, 1)
	s.sendMisdirectedRequests()
	s.sendUnknownBrokerRequests()
	for _, step := range scenario.Shuffled(r, []func(){s.stop, s.crash, s.remove, s.hang, s.stayBusy}) {
		s.changeMetadata()
		r.Sleep(longElectionTimeout) // every voter has fetched the change
		step()
		r.Calm()
	}
}

func (s *succession) leaderAndEpoch() (leader, epoch int32) {
	return s.r.Controller(), s.r.Process(s.r.Controller()).Quorum().Epoch()
}

// replace deposes the leader, and waits for its successor. It returns the former leader, and the
// number of elections.
func (s *succession) replace(how string, limit time.Duration, depose func(leader int32)) (old, elections int32) {
	old, epoch := s.leaderAndEpoch()
	s.r.Step("controller %d %s", old, how)
	depose(old)
	s.r.Within(limit, func() string {
		if leader := s.r.Controller(); leader == noBrokerID || leader == old {
			return fmt.Sprintf("the controller that %s has no successor", how)
		}
		return ""
	})
	_, next := s.leaderAndEpoch()
	return old, next - epoch
}

func (s *succession) stop() {
	old, elections := s.replace("stops", longElectionTimeout*3/4, s.r.Stop)
	scenario.Same(s.r, "elections after a stop", elections, 1)
	s.r.Start(old)
}

// crash relies on refused connections, after which the voters campaign in turn.
func (s *succession) crash() {
	old, elections := s.replace("crashes", longElectionTimeout, func(id int32) { s.r.Crash(id, false) })
	scenario.Same(s.r, "elections after a crash", elections, 1)
	s.r.Start(old)
}

func (s *succession) remove() {
	old, elections := s.replace("is removed", longElectionTimeout/2, func(id int32) {
		other := s.randomVoterExcept(id)
		s.r.Freeze(other)
		sent := dialControllerListener(s.r, id).Send(s.removeVoterRequest(id), scenario.Latest)
		s.r.Sleep(3 * slack)
		scenario.Same(s.r, "a leader stays until its removal commits", s.r.Process(id).Quorum().IsLeader(), true)
		s.r.Thaw(other)
		s.r.Expect(scenario.Await[protocol.Message](sent))
	})
	scenario.Same(s.r, "elections after a removal", elections, 1)
	s.r.Calm()
	s.expect(s.addVoterRequest(old, scenario.RecoveryTimeout), protocol.ErrNone)
}

// sendChange sends a change to the leader, and does not wait for it.
func (s *succession) sendChange(leader int32) *scenario.Sent {
	s.changes++
	request := protocoltest.IncrementalAlterConfigs(scenario.TopicSettings, quorumTopic, "retention.bytes", fmt.Sprint(s.changes))
	return dialControllerListener(s.r, leader).Send(request, scenario.Latest)
}

// hang stalls the leader's disk while its followers keep fetching (rule S14).
func (s *succession) hang() {
	const duration = 4 * longFetchTimeout
	end := s.r.Now().Add(duration)
	s.replace("has a hung disk", duration-slack, func(id int32) {
		s.r.Inject(nemesis.Encode(&nemesis.HungDisk{Header: nemesis.Header{Broker: id}, For: duration}))
		s.sendChange(id)
	})
	s.r.Task().Sleep(end.Add(slack))
}

// stayBusy delays each write of the leader, which must not mistake their sum for a stalled disk.
func (s *succession) stayBusy() {
	leader, epoch := s.leaderAndEpoch()
	s.r.Step("controller %d has a slow disk", leader)
	for range 8 {
		fault := &nemesis.HungDisk{Header: nemesis.Header{Broker: leader}, For: longFetchTimeout / 4}
		s.r.Inject(nemesis.Encode(fault))
		s.r.Expect(scenario.Await[protocol.Message](s.sendChange(leader)))
	}
	scenario.Same(s.r, "the epoch of a slow controller", s.r.Process(leader).Quorum().Epoch(), epoch)
}

// sendMisdirectedRequests sends what a node with another history or a stale epoch would send.
func (s *succession) sendMisdirectedRequests() {
	const observer = 99
	r := s.r
	leader, epoch := s.leaderAndEpoch()
	follower, end := s.randomVoterExcept(leader), int64(r.Image().End)
	v := &voterModel{clusterID: protocol.String(clusterID(r)), ledEpoch: epoch}
	fetch := func(to int32, offset int64, lastEpoch int32) *protocol.FetchResponse {
		r.Step("fetch from voter %d at offset %d after epoch %d", to, offset, lastEpoch)
		request := v.fetchRequest(observer, offset)
		request.Topics[0].Partitions[0].LastFetchedEpoch = lastEpoch
		return scenario.Call[*protocol.FetchResponse](dialControllerListener(r, to), request, scenario.Latest)
	}
	r.Expect(fetch(follower, end, epoch), protocol.ErrNotLeaderOrFollower)
	r.Expect(fetch(leader, end+1000, -1), protocol.ErrOffsetOutOfRange)
	r.Expect(fetch(leader, end, -1))
	r.Expect(fetch(leader, end, epoch+1), protocol.ErrOffsetOutOfRange)

	fetchSnapshot := func(to, epoch int32) protocol.Message {
		r.Step("fetch a snapshot from voter %d in epoch %d", to, epoch)
		request := &protocol.FetchSnapshotRequest{ClusterId: v.clusterID, ReplicaId: observer}
		request.Topics = []protocol.FetchSnapshotRequestTopicSnapshot{{
			Name: metadataTopic, Partitions: []protocol.FetchSnapshotRequestPartitionSnapshot{{CurrentLeaderEpoch: epoch}},
		}}
		return scenario.Call[protocol.Message](dialControllerListener(r, to), request, scenario.Latest)
	}
	r.Expect(fetchSnapshot(leader, epoch-1), protocol.ErrFencedLeaderEpoch)
	r.Expect(fetchSnapshot(leader, epoch+1), protocol.ErrUnknownLeaderEpoch)
	r.Expect(fetchSnapshot(follower, epoch), protocol.ErrNotLeaderOrFollower)

	for _, c := range []struct{ to, resigning int32 }{{leader, leader}, {follower, without(s.voters, leader, follower)[0]}} {
		r.Step("tell voter %d that voter %d resigns", c.to, c.resigning)
		request := &protocol.EndQuorumEpochRequest{ClusterId: v.clusterID}
		request.Topics = []protocol.EndQuorumEpochRequestTopicData{{
			TopicName: metadataTopic, Partitions: []protocol.EndQuorumEpochRequestPartitionData{{LeaderId: c.resigning, LeaderEpoch: epoch}},
		}}
		response := scenario.Call[*protocol.EndQuorumEpochResponse](dialControllerListener(r, c.to), request, scenario.Latest)
		scenario.Same(r, "the leader after a false resignation", response.Topics[0].Partitions[0].LeaderId, leader)
	}
}

// sendUnknownBrokerRequests names brokers and partitions that the controller does not have.
func (s *succession) sendUnknownBrokerRequests() {
	const unknown = 99
	r, broker := s.r, s.r.Brokers()[0]
	expect := func(request protocol.Message, code protocol.Error) {
		r.Expect(scenario.Call[protocol.Message](dialControllerListener(r, r.Controller()), request, scenario.Latest), code)
	}
	alter := func(from int32, topic protocol.UUID) protocol.Message {
		request := &protocol.AlterPartitionRequest{BrokerId: from, BrokerEpoch: r.Image().Brokers.At(broker).Epoch}
		request.Topics = []protocol.AlterPartitionRequestTopicData{{
			TopicId: topic, Partitions: []protocol.AlterPartitionRequestPartitionData{{PartitionIndex: unknown}},
		}}
		return request
	}
	heartbeat := protocol.NewBrokerHeartbeatRequest()
	heartbeat.BrokerId = unknown
	expect(heartbeat, protocol.ErrBrokerIdNotRegistered)
	expect(alter(unknown, r.TopicID(quorumTopic)), protocol.ErrStaleBrokerEpoch)
	expect(alter(broker, r.TopicID(quorumTopic)), protocol.ErrUnknownTopicOrPartition)
	expect(alter(broker, protocol.UUID{unknown}), protocol.ErrUnknownTopicId)
}
