package replicas

// The quorum scenario tracks the voters, which metadata changes were acknowledged, and which cannot
// have been committed. It injects only faults whose outcome is predictable.

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/internal/checks/violation"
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
	changes int // number of changes; the last one set retention.bytes to this value

	mayHaveHungDials bool // a partition has ended, but a dial from during it may still hang
}

// maxDialTime is how long a dial that began during a partition may hang after it heals.
const maxDialTime = 10 * time.Second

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

// diff describes how DescribeQuorum differs from a fully caught-up quorum, or returns "".
func (q *quorumModel) diff() string {
	response := scenario.Call[*protocol.DescribeQuorumResponse](q.r.Any(), protocoltest.DescribeQuorum(), scenario.Latest)
	if code := scenario.Code(response); code != protocol.ErrNone {
		return fmt.Sprintf("DescribeQuorum returned %v", code)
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
		return "DescribeQuorum: " + violation.Mismatches("leader", row.LeaderId, q.r.Controller(), "high watermark", row.HighWatermark, end,
			"voters", len(row.CurrentVoters), len(q.voters), "caught-up voters", sortedIDs(current(row.CurrentVoters)), sortedIDs(q.voters),
			"caught-up observers", sortedIDs(current(row.Observers)), sortedIDs(without(q.r.Nodes(), q.voters...)))
	}
	return ""
}

func (q *quorumModel) compare() {
	q.r.Within(scenario.RecoveryTimeout, q.diff)
	q.r.AwaitMetadata()
	for _, id := range q.r.Nodes() {
		value, _ := q.r.Process(id).Image().Setting(quorumTopic, "retention.bytes")
		scenario.Same(q.r, fmt.Sprintf("the last change at node %d", id), value, strconv.Itoa(q.changes))
		scenario.Same(q.r, fmt.Sprintf("the number of voters at node %d", id), q.r.Process(id).Quorum().VoterCount(), len(q.voters))
	}
}

// isolateFollower partitions a follower from all nodes or from the leader only. Its pre-votes must
// not disrupt the quorum (KIP-996).
func (q *quorumModel) isolateFollower() {
	leader, id := q.r.Controller(), q.randomVoterExcept(q.r.Controller())
	epoch := q.r.Process(leader).Quorum().Epoch()
	q.r.Step("partition voter %d, then heal", id)
	q.mayHaveHungDials = true
	q.r.Cut(id, scenario.Pick(q.r, nil, []int32{leader})...)
	q.r.Sleep(fetchTimeout + time.Duration(q.r.Between(200, 1500))*time.Millisecond)
	q.r.Mend()
	q.r.Sleep(fetchTimeout)
	for _, id := range q.voters {
		scenario.Same(q.r, fmt.Sprintf("the epoch of voter %d", id), q.r.Process(id).Quorum().Epoch(), epoch)
	}
	scenario.Same(q.r, "the controller", q.r.Controller(), leader)
}

// isolateLeader partitions the leader while it appends a large change. The leader must resign. Its
// successor commits fewer records, and is sometimes killed before the old leader can run for
// election again. The large change must never be committed.
func (q *quorumModel) isolateLeader() {
	const topic = "uncommitted"
	r, old := q.r, q.r.Controller()
	r.Step("isolate controller %d with many uncommitted records", old)
	q.mayHaveHungDials = true
	r.Cut(old)
	sent := r.To(old).Send(protocoltest.CreateAssignedTopic(topic, slices.Repeat([][]int32{{old}}, 30)), scenario.Latest)
	if r.OneIn(2) { // truncating this record must restore the voter
		r.Sleep(slack / 2)
		dialControllerListener(r, old).Send(q.removeVoterRequest(q.randomVoterExcept(old)), scenario.Latest)
	}
	r.Expect(scenario.Await[protocol.Message](sent), protocol.ErrRequestTimedOut)
	if took := sent.Ended.Sub(sent.At); took < fetchTimeout*3/4 || took > fetchTimeout*3/2+2*slack {
		r.Wrong("the isolated controller resigned after %v", took)
	}
	r.Settle()
	q.changeMetadata()
	var gone []int32
	if r.OneIn(2) {
		gone = []int32{r.Controller()}
		r.Step("kill successor %d and reconnect voter %d", gone, old)
		r.Kill(gone[0])
	}
	r.Mend()
	r.Settle()
	r.Start(gone...)
	q.tryToReinstate(old)
	r.MakeTopic(topic, 1) // fails if the uncommitted topic exists
	r.DeleteTopic(topic)
}

// tryToReinstate restarts other controllers so that a former one may be reelected. It must not act
// on its truncated records.
func (q *quorumModel) tryToReinstate(id int32) {
	q.r.Calm()
	for range q.r.Below(3) {
		if q.r.Controller() != id {
			q.r.Restart(q.r.Controller())
		}
	}
}

// changeConcurrently makes several changes at once, so that nodes take snapshots while their logs
// have uncommitted records.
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

// stopLeader shuts down the leader. It notifies the other voters, so they elect a successor without
// waiting for the fetch timeout. The notification may be lost, but not on every attempt.
func (q *quorumModel) stopLeader() {
	if q.mayHaveHungDials { // a voter cannot request votes over such a connection
		q.r.Sleep(maxDialTime)
		q.mayHaveHungDials = false
	}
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
	q.r.Missing("no other voter became leader soon after the controller shut down")
}

// fallBehind makes a node miss many changes, including the deletion and recreation of a topic. With
// frequent snapshots it must fetch one from the leader.
func (q *quorumModel) fallBehind() {
	r, id := q.r, scenario.Pick(q.r, without(q.r.Nodes(), q.r.Controller())...)
	r.Step("node %d misses many changes", id)
	back := func() { r.Start(id) }
	if r.OneIn(2) {
		r.End(id)
	} else {
		q.mayHaveHungDials = true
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
