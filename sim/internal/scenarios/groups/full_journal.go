package groups

// A coordinator's checkpoint hangs, so that its journal fills up and its requests wait for space
// (rule J14). When the coordinator moves, each of them must get a response.

import (
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
	"barnabas/sim/simdisk"
)

func fullJournalSetup(*scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: 3, Voters: 1, Apart: true}.With("offsets.topic.num.partitions", "1",
		"journal.max.bytes", "1048576", "journal.segment.bytes", "65536", "message.max.bytes", "16384", "large.append.bytes", "0")
}

func fullJournal(r *scenario.Run) {
	const topic, id = "filler", "blocked"
	coordinator := r.Coordinator(scenario.GroupCoordinator, id)
	r.MakeTopicOn(topic, [][]int32{{coordinator}})
	commit := protocoltest.OffsetCommit(id, topic, protocol.OffsetCommitRequestPartition{
		CommittedLeaderEpoch: -1, CommittedMetadata: protocol.String(strings.Repeat("m", 4000)),
	})
	r.Expect(scenario.CallCoordinator[protocol.Message](r, scenario.GroupCoordinator, id, commit, lastCommitVersionByName))

	r.Step("the checkpoints of coordinator %d hang, and its journal fills up", coordinator)
	r.Disk(coordinator).Inject(simdisk.Rule{Files: "journal-*.checkpoint", Longer: time.Hour})
	sendUntilBlocked(r, coordinator, r.ProduceRequest(topic, 0, r.Values(strings.Repeat(".", 15000)).Bytes()), scenario.Latest)
	blocked := []*scenario.Sent{sendUntilBlocked(r, coordinator, commit, lastCommitVersionByName)}
	for _, request := range scenario.Some(r, []protocol.Message{
		protocoltest.JoinConsumerGroup("other", "member", time.Minute, topic), protocoltest.OffsetDelete(id, topic, 0),
		&protocol.DeleteGroupsRequest{GroupsNames: []string{id}},
	}) {
		blocked = append(blocked, r.Connect(coordinator, scenario.Identity{}).Send(request, scenario.Latest))
	}

	successor := r.Brokers()[0] + r.Brokers()[1] - coordinator
	r.Step("move the coordinator to broker %d", successor)
	r.ElectLeader(offsetsTopic, 0, successor)
	for _, sent := range blocked {
		r.Expect(scenario.Await[protocol.Message](sent), protocol.ErrNotCoordinator)
	}
	r.Crash(coordinator, true) // its disk never recovers
}

// lastCommitVersionByName is the last version of OffsetCommit without topic IDs.
const lastCommitVersionByName = 9

// sendUntilBlocked repeats a request until one gets no prompt response, and returns that one.
func sendUntilBlocked(r *scenario.Run, broker int32, request protocol.Message, version int16) *scenario.Sent {
	const attempts, promptly = 200, 200 * time.Millisecond
	conn := r.Connect(broker, scenario.Identity{})
	for range attempts {
		sent := conn.Send(request, version)
		for sent.Ended == 0 {
			if r.Sleep(promptly / 20); r.Now().Sub(sent.At) > promptly {
				return sent
			}
		}
		r.Expect(scenario.Await[protocol.Message](sent))
	}
	r.Wrong("the journal is not full after %d requests of type %T", attempts, request)
	return nil
}
