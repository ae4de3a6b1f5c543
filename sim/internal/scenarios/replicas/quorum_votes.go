package replicas

// In the votes scenario one real voter runs, and the scenario impersonates the others. While the
// voter leads, the model tracks the others' log end offsets and thus what is committed. It also
// tracks the voter's epoch, leader and vote, which must survive a crash (rule S9).

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
)

func votesSetup(d *scenario.Draws) scenario.Setup {
	voters := scenario.Pick(d, 3, 3, 4, 5)
	return scenario.Setup{Brokers: voters + 1, Voters: voters, Apart: true, AllowedViolations: []string{"CommittedByMajority"}}.With(
		"controller.quorum.fetch.timeout.ms", neverMillis, "broker.session.timeout.ms", neverMillis, "metadata.log.max.record.bytes.between.snapshots", "20000000")
}

type voterModel struct {
	r            *scenario.Run
	self         int32
	others       []int32
	directoryIDs map[int32]protocol.UUID
	clusterID    protocol.NullString
	conn         *scenario.Conn

	ledEpoch   int32   // the epoch in which the voter led, and thus that of its last record
	logEnds    []int64 // the voter's log end offset at the start and after each change
	changes    []*scenario.Sent
	replicated map[int32]int // number of changes that each other voter has

	epoch, leader, votedFor int32
}

func playVotes(r *scenario.Run) {
	r.Sleep(2 * slack) // let the leader learn that all voters are caught up
	self := r.Controller()
	v := &voterModel{
		r: r, self: self, others: without(r.Nodes(), append(r.Brokers(), self)...), clusterID: protocol.String(clusterID(r)), conn: dialControllerListener(r, self),
		directoryIDs: map[int32]protocol.UUID{self: directoryID(r, self)}, replicated: map[int32]int{}, leader: self, votedFor: self,
		ledEpoch: r.Process(self).Quorum().Epoch(), logEnds: []int64{int64(r.Image().End)},
	}
	v.epoch = v.ledEpoch
	for _, id := range v.others {
		v.directoryIDs[id] = directoryID(r, id)
		r.Kill(id)
	}
	for range 30 {
		scenario.Pick(r, v.changeMetadata, v.fetch, v.fetch, v.fetch, v.sendInvalidFetch, v.sendInvalidFetch)()
	}
	for range 60 {
		if r.OneIn(15) {
			v.crash()
		}
		scenario.Pick(r, v.vote, v.vote, v.vote, v.vote, v.vote, v.vote, v.beginEpoch, v.endEpoch)()
	}
	for _, sent := range v.changes[v.committed():] {
		if response, err := sent.Wait(); err == nil {
			r.Expect(response, protocol.ErrRequestTimedOut)
		}
	}
}

func (v *voterModel) logEnd() int64 { return v.logEnds[len(v.changes)] }

// committed returns the number of changes that a majority has.
func (v *voterModel) committed() int {
	counts := []int{len(v.changes)}
	for _, id := range v.others {
		counts = append(counts, v.replicated[id])
	}
	slices.Sort(counts)
	return counts[(len(counts)-1)/2]
}

func (v *voterModel) changeMetadata() {
	v.r.Step("change the metadata")
	request := protocoltest.CreateAssignedTopic(fmt.Sprint("topic", len(v.changes)), [][]int32{v.r.Brokers()})
	v.changes = append(v.changes, dialControllerListener(v.r, v.self).Send(request, scenario.Latest))
	v.r.Sleep(slack)
	v.logEnds = append(v.logEnds, int64(v.r.Process(v.self).Quorum().End()))
	v.compareCommitted()
}

func (v *voterModel) compareCommitted() {
	v.r.Sleep(slack / 2)
	scenario.Same(v.r, "end offset of the committed metadata", int64(v.r.Image().End), v.logEnds[v.committed()])
	for i, sent := range v.changes {
		scenario.Same(v.r, fmt.Sprintf("change %d has completed", i), sent.Ended != 0, i < v.committed())
	}
}

func (v *voterModel) fetchRequest(id int32, offset int64) *protocol.FetchRequest {
	row := protocol.NewFetchPartition()
	row.CurrentLeaderEpoch, row.FetchOffset, row.LastFetchedEpoch, row.ReplicaDirectoryId = v.ledEpoch, offset, v.ledEpoch, v.directoryIDs[id]
	request := protocol.NewFetchRequest()
	request.ClusterId, request.ReplicaState.ReplicaId = v.clusterID, id
	request.Topics = []protocol.FetchTopic{{TopicId: protocol.MetadataTopicID(), Partitions: []protocol.FetchPartition{row}}}
	return request
}

func (v *voterModel) fetch() {
	id := scenario.Pick(v.r, v.others...)
	v.replicated[id] = v.r.Between(v.replicated[id], len(v.changes))
	v.r.Step("voter %d fetches at %d", id, v.logEnds[v.replicated[id]])
	response := scenario.Call[*protocol.FetchResponse](v.conn, v.fetchRequest(id, v.logEnds[v.replicated[id]]), scenario.Latest)
	v.r.Expect(response)
	scenario.Same(v.r, "the high watermark of the metadata", response.Responses[0].Partitions[0].HighWatermark, v.logEnds[v.committed()])
	v.compareCommitted()
}

// sendInvalidFetch sends a fetch at or beyond the log end that must not advance the high watermark.
func (v *voterModel) sendInvalidFetch() {
	id, kind, code, divergesAt := scenario.Pick(v.r, v.others...), v.r.Below(5), protocol.ErrNone, int64(-1)
	v.r.Step("voter %d sends an invalid fetch of kind %d", id, kind)
	request := v.fetchRequest(id, v.logEnd())
	switch row := &request.Topics[0].Partitions[0]; kind {
	case 0:
		row.CurrentLeaderEpoch, code = v.ledEpoch-1, protocol.ErrFencedLeaderEpoch
	case 1:
		row.CurrentLeaderEpoch, code = v.ledEpoch+1, protocol.ErrUnknownLeaderEpoch
	case 2:
		row.ReplicaDirectoryId[0]++ // a different directory ID makes it an observer
	case 3:
		row.FetchOffset, divergesAt = v.logEnd()+1, v.logEnd()
	case 4:
		request.ClusterId, code = protocol.String("another"), protocol.ErrInconsistentClusterId
	}
	response := scenario.Call[*protocol.FetchResponse](v.conn, request, scenario.Latest)
	if v.r.Expect(response, code); code == protocol.ErrNone {
		scenario.Same(v.r, "diverging end offset",
			response.Responses[0].Partitions[0].DivergingEpoch.EndOffset, divergesAt)
	}
	v.compareCommitted()
}

// crash kills and restarts the voter. It must give up leadership and remember everything else.
func (v *voterModel) crash() {
	v.r.Step("the voter crashes")
	v.r.Kill(v.self)
	v.r.BeginStart(v.self)
	v.r.Within(scenario.RecoveryTimeout, func() string {
		if _, err := v.conn.Send(protocoltest.DescribeQuorum(), scenario.Latest).Wait(); err != nil {
			return "the voter does not respond: " + err.Error()
		}
		return ""
	})
	if v.leader == v.self {
		v.leader = noBrokerID
	}
}

func (v *voterModel) randomEpoch() int32 {
	return v.epoch + scenario.Pick[int32](v.r, -1, 0, 0, 0, 1, 1, 2)
}

// observeEpoch updates the model when the voter sees an epoch. It adopts the leader if it knows
// none.
func (v *voterModel) observeEpoch(epoch, leader int32) {
	if epoch > v.epoch {
		v.epoch, v.leader, v.votedFor = epoch, noBrokerID, noBrokerID
	}
	if epoch == v.epoch && v.leader == noBrokerID {
		v.leader = leader
	}
}

// compare checks the error, epoch and leader that every response of a voter contains.
func (v *voterModel) compare(response protocol.Message, requested, epoch, leader int32) {
	if requested < v.epoch {
		v.r.Expect(response, protocol.ErrFencedLeaderEpoch)
	} else {
		v.r.Expect(response)
	}
	scenario.Same(v.r, "the voter's epoch and leader", []int32{epoch, leader}, []int32{v.epoch, v.leader})
}

func (v *voterModel) vote() {
	id := scenario.Pick(v.r, v.others...)
	row := protocol.VoteRequestPartitionData{
		ReplicaEpoch: v.randomEpoch(), ReplicaId: id, ReplicaDirectoryId: v.directoryIDs[id], PreVote: v.r.OneIn(3),
		VoterDirectoryId: scenario.Pick(v.r, v.directoryIDs[v.self], v.directoryIDs[v.self], v.directoryIDs[v.self], protocol.UUID{}, v.directoryIDs[id]),
		LastOffsetEpoch:  v.ledEpoch + scenario.Pick[int32](v.r, -1, 0, 0, 1), LastOffset: v.logEnd() + scenario.Pick[int64](v.r, -1, 0, 0, 1),
	}
	v.r.Step("voter %d requests a vote in epoch %d with last epoch %d and log end offset %d (pre-vote: %t)",
		id, row.ReplicaEpoch, row.LastOffsetEpoch, row.LastOffset, row.PreVote)
	request := &protocol.VoteRequest{ClusterId: v.clusterID, VoterId: v.self}
	request.Topics = []protocol.VoteRequestTopicData{{TopicName: metadataTopic, Partitions: []protocol.VoteRequestPartitionData{row}}}
	response, granted := scenario.Call[*protocol.VoteResponse](v.conn, request, scenario.Latest), v.grants(&row)
	got := response.Topics[0].Partitions[0]
	v.compare(response, row.ReplicaEpoch, got.LeaderEpoch, got.LeaderId)
	scenario.Same(v.r, "the vote is granted", got.VoteGranted, granted)
	if granted && !row.PreVote && v.r.OneIn(4) {
		v.crash()
	}
}

// grants applies a Vote request to the model and reports whether it is granted. Impersonated
// leaders never respond to fetches, so the voter rejects an up-to-date pre-vote only if it is the
// leader itself.
func (v *voterModel) grants(row *protocol.VoteRequestPartitionData) bool {
	if row.VoterDirectoryId == v.directoryIDs[row.ReplicaId] { // addressed to a different directory ID
		return false
	}
	switch v.observeEpoch(row.ReplicaEpoch, noBrokerID); {
	case row.ReplicaEpoch < v.epoch, row.LastOffsetEpoch < v.ledEpoch, row.LastOffsetEpoch == v.ledEpoch && row.LastOffset < v.logEnd():
		return false
	case row.PreVote:
		return v.leader != v.self
	case v.votedFor == noBrokerID && v.leader == noBrokerID:
		v.votedFor = row.ReplicaId
	}
	return v.votedFor == row.ReplicaId
}

// randomEpochAndLeader returns an epoch other than ledEpoch, and the leader of that epoch.
func (v *voterModel) randomEpochAndLeader() (epoch, leader int32) {
	if epoch = v.randomEpoch(); epoch == v.ledEpoch {
		epoch++
	}
	return epoch, v.others[int(epoch)%len(v.others)]
}

func (v *voterModel) beginEpoch() {
	epoch, leader := v.randomEpochAndLeader()
	v.r.Step("voter %d begins epoch %d", leader, epoch)
	request := &protocol.BeginQuorumEpochRequest{ClusterId: v.clusterID, VoterId: v.self}
	request.Topics = []protocol.BeginQuorumEpochRequestTopicData{{
		TopicName: metadataTopic, Partitions: []protocol.BeginQuorumEpochRequestPartitionData{{LeaderId: leader, LeaderEpoch: epoch}},
	}}
	response := scenario.Call[*protocol.BeginQuorumEpochResponse](v.conn, request, scenario.Latest)
	v.observeEpoch(epoch, leader)
	v.compare(response, epoch, response.Topics[0].Partitions[0].LeaderEpoch, response.Topics[0].Partitions[0].LeaderId)
}

func (v *voterModel) endEpoch() {
	epoch, leader := v.randomEpochAndLeader()
	v.r.Step("voter %d ends epoch %d", leader, epoch)
	request := &protocol.EndQuorumEpochRequest{ClusterId: v.clusterID}
	request.Topics = []protocol.EndQuorumEpochRequestTopicData{{
		TopicName: metadataTopic, Partitions: []protocol.EndQuorumEpochRequestPartitionData{{LeaderId: leader, LeaderEpoch: epoch}},
	}}
	response := scenario.Call[*protocol.EndQuorumEpochResponse](v.conn, request, scenario.Latest)
	if v.observeEpoch(epoch, leader); epoch == v.epoch {
		v.leader = noBrokerID
	}
	v.compare(response, epoch, response.Topics[0].Partitions[0].LeaderEpoch, response.Topics[0].Partitions[0].LeaderId)
}
