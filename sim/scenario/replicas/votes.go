package replicas

// In this scenario one voter runs, and the scenario speaks for the others. While the voter leads, the model knows where the others' logs end, and
// so what is committed. It also knows the voter's epoch, leader and vote, which must survive a crash (rule S9).

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

func votesSetup(d *scenario.Draws) scenario.Setup {
	voters := scenario.Pick(d, 3, 3, 4, 5)
	return scenario.Setup{Brokers: voters + 1, Voters: voters, Apart: true, Unjudged: []string{"CommittedByMajority"}}.With(
		"controller.quorum.fetch.timeout.ms", never, "broker.session.timeout.ms", never, "metadata.log.max.record.bytes.between.snapshots", "20000000")
}

type votes struct {
	r       *scenario.Run
	self    int32
	others  []int32
	folders map[int32]protocol.UUID
	cluster protocol.NullString
	line    *scenario.Conn

	led     int32   // the epoch in which the voter has led, which is that of its last record
	ends    []int64 // of its log: at the beginning, and after each change
	changes []*scenario.Sent
	has     map[int32]int // how many of the changes each other voter has

	epoch, leader, voted int32
}

func playVotes(r *scenario.Run) {
	r.Sleep(2 * slack) // the leader learns that all voters have its log
	self := r.Controller()
	v := &votes{
		r: r, self: self, others: without(r.Nodes(), append(r.Brokers(), self)...), cluster: protocol.String(clusterID(r)), line: asNode(r, self),
		folders: map[int32]protocol.UUID{self: folderOf(r, self)}, has: map[int32]int{}, leader: self, voted: self,
		led: r.Process(self).Quorum().Epoch(), ends: []int64{int64(r.Image().End)},
	}
	v.epoch = v.led
	for _, id := range v.others {
		v.folders[id] = folderOf(r, id)
		r.Kill(id)
	}
	for range 30 {
		scenario.Pick(r, v.change, v.fetch, v.fetch, v.fetch, v.fetchWrongly, v.fetchWrongly)()
	}
	for range 60 {
		if r.OneIn(15) {
			v.crash()
		}
		scenario.Pick(r, v.vote, v.vote, v.vote, v.vote, v.vote, v.vote, v.beginEpoch, v.endEpoch)()
	}
	for _, sent := range v.changes[v.committed():] {
		if answer, err := sent.Wait(); err == nil {
			r.Expect(answer, protocol.ErrRequestTimedOut)
		}
	}
}

func (v *votes) end() int64 { return v.ends[len(v.changes)] }

// committed returns how many changes a majority has.
func (v *votes) committed() int {
	counts := []int{len(v.changes)}
	for _, id := range v.others {
		counts = append(counts, v.has[id])
	}
	slices.Sort(counts)
	return counts[(len(counts)-1)/2]
}

func (v *votes) change() {
	v.r.Step("change the metadata")
	request := topicRequest(fmt.Sprint("topic", len(v.changes)), [][]int32{v.r.Brokers()})
	v.changes = append(v.changes, asNode(v.r, v.self).Send(request, scenario.Latest))
	v.r.Sleep(slack)
	v.ends = append(v.ends, int64(v.r.Process(v.self).Quorum().End()))
	v.compareCommitted()
}

func (v *votes) compareCommitted() {
	v.r.Sleep(slack / 2)
	scenario.Same(v.r, "the end of the committed metadata", int64(v.r.Image().End), v.ends[v.committed()])
	for i, sent := range v.changes {
		scenario.Same(v.r, fmt.Sprintf("change %d is answered", i), sent.Ended != 0, i < v.committed())
	}
}

func (v *votes) fetchRequest(id int32, offset int64) *protocol.FetchRequest {
	row := protocol.NewFetchPartition()
	row.CurrentLeaderEpoch, row.FetchOffset, row.LastFetchedEpoch, row.ReplicaDirectoryId = v.led, offset, v.led, v.folders[id]
	request := protocol.NewFetchRequest()
	request.ClusterId, request.ReplicaState.ReplicaId = v.cluster, id
	request.Topics = []protocol.FetchTopic{{TopicId: protocol.MetadataTopicID(), Partitions: []protocol.FetchPartition{row}}}
	return request
}

func (v *votes) fetch() {
	id := scenario.Pick(v.r, v.others...)
	v.has[id] = v.r.Between(v.has[id], len(v.changes))
	v.r.Step("voter %d fetches at %d", id, v.ends[v.has[id]])
	answer := scenario.Ask[*protocol.FetchResponse](v.line, v.fetchRequest(id, v.ends[v.has[id]]), scenario.Latest)
	v.r.Expect(answer)
	scenario.Same(v.r, "the high watermark of the metadata", answer.Responses[0].Partitions[0].HighWatermark, v.ends[v.committed()])
	v.compareCommitted()
}

// fetchWrongly sends a fetch that must not count, though it is not below the end of the log.
func (v *votes) fetchWrongly() {
	id, kind, code, divergesAt := scenario.Pick(v.r, v.others...), v.r.Below(5), protocol.ErrNone, int64(-1)
	v.r.Step("voter %d sends a wrong fetch of kind %d", id, kind)
	request := v.fetchRequest(id, v.end())
	switch row := &request.Topics[0].Partitions[0]; kind {
	case 0:
		row.CurrentLeaderEpoch, code = v.led-1, protocol.ErrFencedLeaderEpoch
	case 1:
		row.CurrentLeaderEpoch, code = v.led+1, protocol.ErrUnknownLeaderEpoch
	case 2:
		row.ReplicaDirectoryId[0]++ // it has another disk, and only observes
	case 3:
		row.FetchOffset, divergesAt = v.end()+1, v.end()
	case 4:
		request.ClusterId, code = protocol.String("another"), protocol.ErrInconsistentClusterId
	}
	answer := scenario.Ask[*protocol.FetchResponse](v.line, request, scenario.Latest)
	if v.r.Expect(answer, code); code == protocol.ErrNone {
		scenario.Same(v.r, "where the logs diverge", answer.Responses[0].Partitions[0].DivergingEpoch.EndOffset, divergesAt)
	}
	v.compareCommitted()
}

// crash starts the voter anew. It does not lead on, and remembers all else.
func (v *votes) crash() {
	v.r.Step("the voter crashes")
	v.r.Kill(v.self)
	v.r.BeginStart(v.self)
	v.r.Within(scenario.Patience, func() string {
		if _, err := v.line.Send(describeRequest(), scenario.Latest).Wait(); err != nil {
			return "the voter does not answer: " + err.Error()
		}
		return ""
	})
	if v.leader == v.self {
		v.leader = nobody
	}
}

func (v *votes) drawEpoch() int32 { return v.epoch + scenario.Pick[int32](v.r, -1, 0, 0, 0, 1, 1, 2) }

// enter has the voter learn of an epoch, and of its leader if it knows none.
func (v *votes) enter(epoch, leader int32) {
	if epoch > v.epoch {
		v.epoch, v.leader, v.voted = epoch, nobody, nobody
	}
	if epoch == v.epoch && v.leader == nobody {
		v.leader = leader
	}
}

// compare compares what every answer of a voter says.
func (v *votes) compare(answer protocol.Message, asked, epoch, leader int32) {
	if asked < v.epoch {
		v.r.Expect(answer, protocol.ErrFencedLeaderEpoch)
	} else {
		v.r.Expect(answer)
	}
	scenario.Same(v.r, "the voter's epoch and leader", []int32{epoch, leader}, []int32{v.epoch, v.leader})
}

func (v *votes) vote() {
	id := scenario.Pick(v.r, v.others...)
	row := protocol.VoteRequestPartitionData{
		ReplicaEpoch: v.drawEpoch(), ReplicaId: id, ReplicaDirectoryId: v.folders[id], PreVote: v.r.OneIn(3),
		VoterDirectoryId: scenario.Pick(v.r, v.folders[v.self], v.folders[v.self], v.folders[v.self], protocol.UUID{}, v.folders[id]),
		LastOffsetEpoch:  v.led + scenario.Pick[int32](v.r, -1, 0, 0, 1), LastOffset: v.end() + scenario.Pick[int64](v.r, -1, 0, 0, 1),
	}
	v.r.Step("voter %d asks for a vote in epoch %d, with the log %d/%d; as a pre-vote: %t", id, row.ReplicaEpoch, row.LastOffsetEpoch, row.LastOffset, row.PreVote)
	request := protocol.NewVoteRequest()
	request.ClusterId, request.VoterId = v.cluster, v.self
	request.Topics = []protocol.VoteRequestTopicData{{TopicName: metadataTopic, Partitions: []protocol.VoteRequestPartitionData{row}}}
	answer, granted := scenario.Ask[*protocol.VoteResponse](v.line, request, scenario.Latest), v.grants(&row)
	got := answer.Topics[0].Partitions[0]
	v.compare(answer, row.ReplicaEpoch, got.LeaderEpoch, got.LeaderId)
	scenario.Same(v.r, "the vote is granted", got.VoteGranted, granted)
	if granted && !row.PreVote && v.r.OneIn(4) {
		v.crash()
	}
}

// grants applies a Vote to the model. No leader that the scenario speaks for answers a fetch, so only the voter's own lead refuses a pre-vote.
func (v *votes) grants(row *protocol.VoteRequestPartitionData) bool {
	if row.VoterDirectoryId == v.folders[row.ReplicaId] { // it is meant for a voter with another disk
		return false
	}
	switch v.enter(row.ReplicaEpoch, nobody); {
	case row.ReplicaEpoch < v.epoch, row.LastOffsetEpoch < v.led, row.LastOffsetEpoch == v.led && row.LastOffset < v.end():
		return false
	case row.PreVote:
		return v.leader != v.self
	case v.voted == nobody && v.leader == nobody:
		v.voted = row.ReplicaId
	}
	return v.voted == row.ReplicaId
}

// drawReign returns an epoch that is not the voter's own, and who leads in it.
func (v *votes) drawReign() (epoch, leader int32) {
	if epoch = v.drawEpoch(); epoch == v.led {
		epoch++
	}
	return epoch, v.others[int(epoch)%len(v.others)]
}

func (v *votes) beginEpoch() {
	epoch, leader := v.drawReign()
	v.r.Step("voter %d begins epoch %d", leader, epoch)
	request := protocol.NewBeginQuorumEpochRequest()
	request.ClusterId, request.VoterId = v.cluster, v.self
	request.Topics = []protocol.BeginQuorumEpochRequestTopicData{{
		TopicName: metadataTopic, Partitions: []protocol.BeginQuorumEpochRequestPartitionData{{LeaderId: leader, LeaderEpoch: epoch}},
	}}
	answer := scenario.Ask[*protocol.BeginQuorumEpochResponse](v.line, request, scenario.Latest)
	v.enter(epoch, leader)
	v.compare(answer, epoch, answer.Topics[0].Partitions[0].LeaderEpoch, answer.Topics[0].Partitions[0].LeaderId)
}

func (v *votes) endEpoch() {
	epoch, leader := v.drawReign()
	v.r.Step("voter %d ends epoch %d", leader, epoch)
	request := protocol.NewEndQuorumEpochRequest()
	request.ClusterId = v.cluster
	request.Topics = []protocol.EndQuorumEpochRequestTopicData{{
		TopicName: metadataTopic, Partitions: []protocol.EndQuorumEpochRequestPartitionData{{LeaderId: leader, LeaderEpoch: epoch}},
	}}
	answer := scenario.Ask[*protocol.EndQuorumEpochResponse](v.line, request, scenario.Latest)
	if v.enter(epoch, leader); epoch == v.epoch {
		v.leader = nobody
	}
	v.compare(answer, epoch, answer.Topics[0].Partitions[0].LeaderEpoch, answer.Topics[0].Partitions[0].LeaderId)
}
