package replicas

// This scenario knows who votes, which changes of the metadata were acknowledged, and which can't have been committed. It harms the quorum in
// ways whose outcome is certain.

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

const (
	fetchTimeout = time.Second // controller.quorum.fetch.timeout.ms
	quorumTopic  = "kept"
)

func quorumSetup(d *scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: scenario.Pick(d, 3, 3, 4), Voters: 3}.With("controller.quorum.fetch.timeout.ms", millis(fetchTimeout),
		"metadata.log.max.record.bytes.between.snapshots", scenario.Pick(d, "200", "600", "20000000"),
		"metadata.log.max.snapshot.interval.ms", scenario.Pick(d, "700", neverMillis))
}

type quorumModel struct {
	r       *scenario.Run
	voters  []int32
	changes int // the last change has set the topic's retention.bytes to this
}

func playQuorum(r *scenario.Run) {
	q := &quorumModel{r: r, voters: r.Nodes()[:3]}
	r.MakeTopic(quorumTopic, 1)
	for range 3 {
		q.changeMetadata()
		scenario.Pick(r, q.isolateFollower, q.isolateLeader, q.isolateLeader, q.stopLeader, q.fallBehind, q.removeAndAdd, q.removeAndAdd, q.replaceDisk)()
		r.Calm()
		q.compare()
	}
}

func (q *quorumModel) changeMetadata() {
	q.changes++
	q.r.Set(scenario.TopicSettings, quorumTopic, "retention.bytes", strconv.Itoa(q.changes))
}

func (q *quorumModel) randomVoterExcept(id int32) int32 {
	return scenario.Pick(q.r, without(q.voters, id)...)
}

func directoryID(r *scenario.Run, id int32) protocol.UUID {
	return r.Process(id).Directory().Identity.Directory
}

const metadataTopic = "__cluster_metadata"

func describeQuorumRequest() *protocol.DescribeQuorumRequest {
	request := protocol.NewDescribeQuorumRequest()
	request.Topics = []protocol.DescribeQuorumRequestTopicData{{TopicName: metadataTopic, Partitions: []protocol.DescribeQuorumRequestPartitionData{{}}}}
	return request
}

// diff says how DescribeQuorum differs from a quorum in which all nodes have all metadata, or "".
func (q *quorumModel) diff() string {
	response := scenario.Ask[*protocol.DescribeQuorumResponse](q.r.Any(), describeQuorumRequest(), scenario.Latest)
	if code := scenario.Code(response); code != protocol.ErrNone {
		return fmt.Sprintf("DescribeQuorum is answered with %v", code)
	}
	row, end := response.Topics[0].Partitions[0], int64(q.r.Image().End)
	current := func(all []protocol.DescribeQuorumReplicaState) (ids []int32) {
		for _, s := range all {
			if s.LogEndOffset == end && s.ReplicaDirectoryId == directoryID(q.r, s.ReplicaId) && s.LastCaughtUpTimestamp > q.r.Wall()-fetchTimeout.Milliseconds() {
				ids = append(ids, s.ReplicaId)
			}
		}
		return ids
	}
	if row.LeaderId != q.r.Controller() || row.HighWatermark != end || len(row.CurrentVoters) != len(q.voters) ||
		!sameSet(current(row.CurrentVoters), q.voters) || !sameSet(current(row.Observers), without(q.r.Nodes(), q.voters...)) {
		return fmt.Sprintf("DescribeQuorum says %+v, and right is leader %d, the voters %d and the end %d", row, q.r.Controller(), q.voters, end)
	}
	return ""
}

func (q *quorumModel) compare() {
	q.r.Within(scenario.Patience, q.diff)
	q.r.Agree()
	for _, id := range q.r.Nodes() {
		value, _ := q.r.Process(id).Image().Setting(quorumTopic, "retention.bytes")
		scenario.Same(q.r, fmt.Sprintf("the last change at node %d", id), value, strconv.Itoa(q.changes))
		scenario.Same(q.r, fmt.Sprintf("the number of voters at node %d", id), q.r.Process(id).Quorum().VoterCount(), len(q.voters))
	}
}

// isolateFollower cuts a follower off, from all nodes or from the leader alone. Its pre-votes disturb nobody (KIP-996).
func (q *quorumModel) isolateFollower() {
	leader, id := q.r.Controller(), q.randomVoterExcept(q.r.Controller())
	epoch := q.r.Process(leader).Quorum().Epoch()
	q.r.Step("voter %d is cut off, and comes back", id)
	q.r.Cut(id, scenario.Pick(q.r, nil, []int32{leader})...)
	q.r.Sleep(fetchTimeout + time.Duration(q.r.Between(200, 1500))*time.Millisecond)
	q.r.Mend()
	q.r.Sleep(fetchTimeout)
	for _, id := range q.voters {
		scenario.Same(q.r, fmt.Sprintf("the epoch of voter %d", id), q.r.Process(id).Quorum().Epoch(), epoch)
	}
	scenario.Same(q.r, "the controller", q.r.Controller(), leader)
}

// isolateLeader cuts the leader off while it appends a long change. It must resign. Its successor commits less, and at times is gone when the old leader
// stands again. The long change is never committed.
func (q *quorumModel) isolateLeader() {
	const topic = "uncommitted"
	r, old := q.r, q.r.Controller()
	r.Step("controller %d is cut off with a long tail", old)
	r.Cut(old)
	sent := r.To(old).Send(createTopicRequest(topic, slices.Repeat([][]int32{{old}}, 30)), scenario.Latest)
	if r.OneIn(2) { // the voter comes back when this record is cut off
		r.Sleep(slack / 2)
		dialControllerListener(r, old).Send(q.removeVoterRequest(q.randomVoterExcept(old)), scenario.Latest)
	}
	r.Expect(scenario.Answer[protocol.Message](sent), protocol.ErrRequestTimedOut)
	if took := sent.Ended.Sub(sent.At); took < fetchTimeout*3/4 || took > fetchTimeout*3/2+2*slack {
		r.Wrong("a controller that hears nobody resigns after %v", took)
	}
	r.Settle()
	q.changeMetadata()
	var gone []int32
	if r.OneIn(2) {
		gone = []int32{r.Controller()}
		r.Step("the successor %d is gone, and voter %d is back", gone, old)
		r.Kill(gone[0])
	}
	r.Mend()
	r.Settle()
	r.Start(gone...)
	q.tryToReinstate(old)
	r.MakeTopic(topic, 1) // which fails if the controller knows the first one
	r.DeleteTopic(topic)
}

// tryToReinstate starts other controllers anew, so that a former one may decide again. It must not go by what it had appended.
func (q *quorumModel) tryToReinstate(id int32) {
	q.r.Calm()
	for range q.r.Below(3) {
		if q.r.Controller() != id {
			q.r.Restart(q.r.Controller())
		}
	}
}

// changeConcurrently has several changes under way at a time. So nodes write snapshots while their logs have more than is committed.
func (q *quorumModel) changeConcurrently() {
	left := q.r.Between(4, 8)
	for client := range left {
		q.r.Go(func(r *scenario.Run) {
			for round := range 3 {
				r.Set(scenario.GroupSettings, fmt.Sprint(q.changes, "-", client, "-", round), "consumer.session.timeout.ms", "50000")
			}
			left--
		})
	}
	for left > 0 {
		q.r.Sleep(slack)
	}
}

// stopLeader stops the leader. It tells the others, so they do not wait for their fetches to time out. That message may be lost, but not each time.
func (q *quorumModel) stopLeader() {
	for range 4 {
		old := q.r.Controller()
		q.r.Step("controller %d stops", old)
		q.r.Stop(old)
		q.r.Sleep(fetchTimeout / 2)
		isLed := q.r.Controller() != noBrokerID
		q.r.Start(old)
		if q.r.Calm(); isLed {
			return
		}
	}
	q.r.Missing("no other voter leads soon after a controller has stopped")
}

// fallBehind has a node miss many changes, among them a topic that is deleted and made anew. With small snapshots it needs one of the leader.
func (q *quorumModel) fallBehind() {
	r, id := q.r, scenario.Pick(q.r, without(q.r.Nodes(), q.r.Controller())...)
	r.Step("node %d misses many changes", id)
	back := func() { r.Start(id) }
	if r.OneIn(2) {
		r.End(id)
	} else {
		r.Cut(id)
		back = r.Mend
	}
	r.Settle()
	deleted := r.TopicID(quorumTopic)
	r.DeleteTopic(quorumTopic)
	r.MakeTopicOn(quorumTopic, [][]int32{append(r.Serving(), id)})
	q.changeMetadata()
	q.changeConcurrently()
	back()
	r.Calm()
	scenario.Same(r, "the node has a log of the deleted topic", r.Process(id).Directory().Find(deleted, 0) != nil, false)
	if r.OneIn(2) {
		r.Restart(scenario.Pick(r, []int32{id}, r.Nodes())...)
	}
}
