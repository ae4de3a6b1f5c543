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
	keptTopic    = "kept"
)

func quorumSetup(d *scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: scenario.Pick(d, 3, 3, 4), Voters: 3}.With("controller.quorum.fetch.timeout.ms", millis(fetchTimeout),
		"metadata.log.max.record.bytes.between.snapshots", scenario.Pick(d, "200", "600", "20000000"))
}

type quorum struct {
	r       *scenario.Run
	voters  []int32
	changes int // the last change has set the topic's retention.bytes to this
}

func playQuorum(r *scenario.Run) {
	q := &quorum{r: r, voters: r.Nodes()[:3]}
	r.MakeTopic(keptTopic, 1)
	for range 3 {
		q.change()
		scenario.Pick(r, q.rejoin, q.depose, q.depose, q.handOver, q.fallBehind, q.removeAndAdd, q.removeAndAdd, q.replaceDisk)()
		r.Calm()
		q.compare()
	}
}

func (q *quorum) change() {
	q.changes++
	q.r.Set(scenario.TopicSettings, keptTopic, "retention.bytes", strconv.Itoa(q.changes))
}

func (q *quorum) anyVoterBut(id int32) int32 { return scenario.Pick(q.r, without(q.voters, id)...) }

func folderOf(r *scenario.Run, id int32) protocol.UUID {
	return r.Process(id).Directory().Identity.Directory
}

const metadataTopic = "__cluster_metadata"

func describeRequest() *protocol.DescribeQuorumRequest {
	request := protocol.NewDescribeQuorumRequest()
	request.Topics = []protocol.DescribeQuorumRequestTopicData{{TopicName: metadataTopic, Partitions: []protocol.DescribeQuorumRequestPartitionData{{}}}}
	return request
}

// unlike says how DescribeQuorum differs from a quorum in which all nodes have all metadata, or "".
func (q *quorum) unlike() string {
	answer := scenario.Ask[*protocol.DescribeQuorumResponse](q.r.Any(), describeRequest(), scenario.Latest)
	if code := scenario.Code(answer); code != protocol.ErrNone {
		return fmt.Sprintf("DescribeQuorum is answered with %v", code)
	}
	row, end := answer.Topics[0].Partitions[0], int64(q.r.Image().End)
	current := func(all []protocol.DescribeQuorumReplicaState) (ids []int32) {
		for _, s := range all {
			if s.LogEndOffset == end && s.ReplicaDirectoryId == folderOf(q.r, s.ReplicaId) && s.LastCaughtUpTimestamp > q.r.Wall()-fetchTimeout.Milliseconds() {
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

func (q *quorum) compare() {
	q.r.Within(scenario.Patience, q.unlike)
	q.r.Agree()
	for _, id := range q.r.Nodes() {
		value, _ := q.r.Process(id).Image().Setting(keptTopic, "retention.bytes")
		scenario.Same(q.r, fmt.Sprintf("the last change at node %d", id), value, strconv.Itoa(q.changes))
		scenario.Same(q.r, fmt.Sprintf("the number of voters at node %d", id), q.r.Process(id).Quorum().Voters(), len(q.voters))
	}
}

// rejoin cuts a follower off, from all nodes or from the leader alone. Its pre-votes disturb nobody (KIP-996).
func (q *quorum) rejoin() {
	leader, id := q.r.Controller(), q.anyVoterBut(q.r.Controller())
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

// depose cuts the leader off while it appends a long change. It must resign. Its successor commits less, and at times is gone when the old leader
// stands again. The long change is never committed.
func (q *quorum) depose() {
	const topic = "uncommitted"
	r, old := q.r, q.r.Controller()
	r.Step("controller %d is cut off with a long tail", old)
	r.Cut(old)
	sent := r.To(old).Send(topicRequest(topic, slices.Repeat([][]int32{{old}}, 30)), scenario.Latest)
	if r.OneIn(2) { // the voter comes back when this record is cut off
		r.Sleep(slack / 2)
		asNode(r, old).Send(q.removal(q.anyVoterBut(old)), scenario.Latest)
	}
	r.Expect(scenario.Answer[protocol.Message](sent), protocol.ErrRequestTimedOut)
	if took := sent.Ended.Sub(sent.At); took < fetchTimeout*3/4 || took > fetchTimeout*3/2+2*slack {
		r.Wrong("a controller that hears nobody resigns after %v", took)
	}
	r.Settle()
	q.change()
	var gone []int32
	if r.OneIn(2) {
		gone = []int32{r.Controller()}
		r.Step("the successor %d is gone, and voter %d is back", gone, old)
		r.Kill(gone[0])
	}
	r.Mend()
	r.Settle()
	r.Start(gone...)
	scenario.Same(r, "the topic of the deposed controller exists", r.Image().Topics.At(topic) != nil, false)
}

// handOver stops the leader. It tells the others, so they do not wait for their fetches to time out.
func (q *quorum) handOver() {
	old := q.r.Controller()
	q.r.Step("controller %d stops", old)
	q.r.Stop(old)
	q.r.Within(fetchTimeout*3/4, func() string {
		if q.r.Controller() == nobody {
			return "no other voter leads"
		}
		return ""
	})
	q.r.Start(old)
}

// fallBehind has a node miss many changes, among them a topic that is deleted and made anew. With small snapshots it needs one of the leader.
func (q *quorum) fallBehind() {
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
	deleted := r.TopicID(keptTopic)
	r.DeleteTopic(keptTopic)
	r.MakeTopicOn(keptTopic, [][]int32{append(r.Serving(), id)})
	for range r.Between(8, 16) {
		q.change()
	}
	back()
	r.Calm()
	scenario.Same(r, "the node has a log of the deleted topic", r.Process(id).Directory().Find(deleted, 0) != nil, false)
	if r.OneIn(2) {
		r.Restart(id)
	}
}
