package replicas

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
)

// playLostPositions recovers the only broker from a backup. A consumer with an assigned partition has
// outlived that, and commits its position once new records have its offset (rule S53).
func playLostPositions(r *scenario.Run) {
	const broker, group = 1, "billing"
	write := func(name string, count int) (values []string) {
		for i := range count {
			values = append(values, fmt.Sprint(name, i))
			r.Write(rollbackTopic, 0, r.Values(values[i]))
		}
		return values
	}
	commit := func(offset int64, epoch int32) *protocol.OffsetCommitResponse {
		row := protocol.OffsetCommitRequestPartition{CommittedOffset: offset, CommittedLeaderEpoch: epoch}
		m := protocoltest.OffsetCommit(group, rollbackTopic, row)
		m.GenerationIdOrMemberEpoch = -1
		return scenario.CallCoordinator[*protocol.OffsetCommitResponse](r, scenario.GroupCoordinator, group, m, 9)
	}
	r.MakeTopic(rollbackTopic, 1)
	saved := int64(len(write("saved", r.Between(1, 4))))
	r.Expect(commit(saved, -1))
	r.Stop(broker)
	backup := r.Disk(broker).Snapshot()
	r.Start(broker)
	r.Calm()
	position := saved + int64(len(write("lost", r.Between(1, 4))))
	lostEpoch := r.Partition(rollbackTopic, 0).LeaderEpoch
	r.Kill(broker)

	rebuildQuorum(r, broker, backup)
	r.Start(broker)
	r.Calm()
	written := write("new", r.Between(4, 8))
	for _, epoch := range scenario.Shuffled(r, []int32{-1, 0, lostEpoch, lostEpoch + 7}) {
		r.Step("commit the lost position %d with the leader epoch %d", position, epoch)
		r.Expect(commit(position, epoch), protocol.ErrOffsetOutOfRange)
	}
	r.Expect(commit(saved, -1))

	r.Step("the consumer restarts, reads all new records, and commits without an epoch")
	fetch := protocoltest.OffsetFetch(group, rollbackTopic, 0)
	fetched := scenario.CallCoordinator[*protocol.OffsetFetchResponse](r, scenario.GroupCoordinator, group, fetch, 7)
	r.Expect(fetched)
	scenario.Same(r, "values", readValues(r, fetched.Topics[0].Partitions[0].CommittedOffset), written)
	r.Expect(commit(saved+int64(len(written)), -1))
}
