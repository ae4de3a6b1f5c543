package replicas

import (
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/storage"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
	"barnabas/sim/simdisk"
)

// writeNamed writes records to the only partition of a topic, and returns them and the log end offset.
func writeNamed(r *scenario.Run, topic, name string, count int) (values []string, end int64) {
	for i := range count {
		values = append(values, fmt.Sprint(name, i))
		end = r.Write(topic, 0, r.Values(values[i])) + 1
	}
	return values, end
}

// playLostPositions returns the only broker to one backup twice, with recover-directory or as a plain
// copy. A consumer outlives that, and keeps its position (rules S53, S64).
func playLostPositions(r *scenario.Run) {
	const broker = 1
	relocate(r, "original", broker)
	r.MakeTopic(rollbackTopic, 1)
	writeNamed(r, rollbackTopic, "saved", r.Between(0, 4))
	r.End(broker)
	backup := r.Disk(broker).Snapshot()
	r.Start(broker)
	r.Calm()
	_, position := writeNamed(r, rollbackTopic, "lost", r.Between(1, 4))
	for round := range 2 {
		lostEpoch, oldProducer := r.Partition(rollbackTopic, 0).LeaderEpoch, ops.NewProducer(r, "")
		r.Kill(broker)
		r.Sleep(time.Minute)
		if r.Disk(broker).SetLocation(fmt.Sprint("copy", round)); r.OneIn(2) {
			rebuildQuorum(r, broker, backup)
		} else {
			rollBack(r, broker, backup, false)
		}
		if r.OneIn(2) {
			r.Step("the first read of the location fails")
			r.Disk(broker).Inject(simdisk.Rule{Files: storage.LocationFile, Kinds: simdisk.Of(simdisk.OpReadAt), Times: 1})
		}
		r.Start(broker)
		r.Calm()
		expectNewHistory(r, oldProducer)
		if r.OneIn(2) {
			ops.ConfirmRecovery(r)
		}
		if round == 0 {
			r.Step("the consumer waits at offset %d", position)
			scenario.Same(r, "values", len(readValues(r, position)), 0)
		}
		written, end := writeNamed(r, rollbackTopic, fmt.Sprint("new", round, "-"), r.Between(4, 8))
		committed := commitAndFetch(r, position, scenario.Pick(r, -1, 0, lostEpoch, lostEpoch+7))
		scenario.Same(r, "values", readValues(r, committed), written)

		r.Step("a restart is no recovery")
		r.Restart(broker)
		r.Calm()
		_, position = writeNamed(r, rollbackTopic, "later", 1)
		scenario.Same(r, "log end offset", position, end+1)
	}
}

// relocate restarts the nodes with a known location.
func relocate(r *scenario.Run, location string, nodes ...int32) {
	for _, id := range nodes {
		r.Stop(id)
		r.Disk(id).SetLocation(location)
		r.Start(id)
		r.Calm()
	}
	r.Sleep(time.Second) // for the file that records it
}

func recoveryFact(r *scenario.Run, name string) string {
	value, _ := r.Image().BrokerSetting("2147483647", name)
	return value
}

func expectNewHistory(r *scenario.Run, old scenario.Producer) {
	scenario.Same(r, "the hold of retention", recoveryFact(r, ops.CleanupHold), "1")
	var first int64
	if _, err := fmt.Sscan(recoveryFact(r, "recovery.first.producer.id"), &first); err != nil || first <= old.ID {
		r.Wrong("the history begins at producer ID %d, which does not fence %d", first, old.ID)
	}
}

// commitAndFetch commits a position without a membership, and returns the group's offset.
func commitAndFetch(r *scenario.Run, offset int64, epoch int32) int64 {
	const group = "billing"
	r.Step("commit the lost position %d with the leader epoch %d", offset, epoch)
	row := protocol.OffsetCommitRequestPartition{CommittedOffset: offset, CommittedLeaderEpoch: epoch}
	commit := protocoltest.OffsetCommit(group, rollbackTopic, row)
	commit.GenerationIdOrMemberEpoch = -1
	r.Expect(scenario.CallCoordinator[*protocol.OffsetCommitResponse](r, scenario.GroupCoordinator, group, commit, 9))
	fetch := protocoltest.OffsetFetch(group, rollbackTopic, 0)
	fetched := scenario.CallCoordinator[*protocol.OffsetFetchResponse](r, scenario.GroupCoordinator, group, fetch, 7)
	r.Expect(fetched)
	return fetched.Topics[0].Partitions[0].CommittedOffset
}
