package replicas

import (
	"fmt"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
	"barnabas/sim/simdisk"
)

// rebuiltQuorumSetup allows for the loss of the records that only the absent broker has, and of
// committed metadata, which the replication model excludes.
func rebuiltQuorumSetup(*scenario.Draws) scenario.Setup {
	violated := []string{"InSyncHasCommitted", "LeaderHasCommitted", "IllegalReplicationStep", "ISRNotLinearizable"}
	return scenario.Setup{Brokers: 3, Voters: 1, Apart: true, AllowedViolations: violated}.
		With("metadata.log.max.record.bytes.between.snapshots", "1000")
}

// forkedMetadataSetup also allows for epochs that are used twice.
func forkedMetadataSetup(d *scenario.Draws) scenario.Setup {
	setup := rebuiltQuorumSetup(d)
	setup.AllowedViolations = append(setup.AllowedViolations, "OneLeader", "OneController")
	return setup
}

// playRebuiltQuorum separates the two histories by recover-quorum (rule S31).
func playRebuiltQuorum(r *scenario.Run) {
	absent := writeTwoHistories(r, r.OneIn(2), rebuildQuorum)
	r.ElectLeader(electionTopic, 0, absent)
	expectValues(r, "base", "kept")
}

// playForkedMetadata only restores the controller, so both histories have the same leader epochs (rule
// S34). The simulator compares the replicas at the end.
func playForkedMetadata(r *scenario.Run) {
	writeTwoHistories(r, false, restoreController)
	expectValues(r, "base", "kept")
}

// writeTwoHistories lets each of two brokers write at the same offsets, in two histories that start
// from one backup of the controller. The broker of the lost history then returns.
func writeTwoHistories(r *scenario.Run, restoresTwice bool, restore func(*scenario.Run, int32, simdisk.Snapshot)) (returned int32) {
	const controller = 1
	ids := scenario.Shuffled(r, r.Brokers())
	absent, survivor := ids[0], ids[1]
	r.MakeTopicOn(electionTopic, [][]int32{ids}, "min.insync.replicas", "1")
	r.Write(electionTopic, 0, r.Values("base"))
	for _, id := range scenario.Shuffled(r, ids) {
		r.Stop(id)
	}
	r.Stop(controller)
	backup := r.Disk(controller).Snapshot()
	if restoresTwice {
		restore(r, controller, backup)
	}
	r.Start(controller)
	writeAlone(r, absent, "lost")
	r.Sleep(5 * time.Second)
	r.Kill(controller)
	r.Kill(absent)
	lostEnd := r.Image().End

	lostEpoch := r.Partition(electionTopic, 0).LeaderEpoch
	restore(r, controller, backup)
	r.Start(controller)
	writeAlone(r, survivor, "kept")
	for r.Partition(electionTopic, 0).LeaderEpoch < lostEpoch { // or else the absent broker would exit (rule S29)
		r.Stop(survivor)
		r.Start(survivor)
		r.Settle()
	}
	r.Step("change the metadata until snapshots replace the absent broker's log, which would otherwise exit (rule S29)")
	log := r.Process(controller).Directory().Find(protocol.MetadataTopicID(), 0)
	for i := 0; log.Start() <= lostEnd; i++ {
		r.Set(scenario.TopicSettings, electionTopic, "retention.bytes", fmt.Sprint(1<<30+i))
	}
	r.Step("broker %d returns", absent)
	r.Start(absent)
	r.Calm()
	return absent
}

func rebuildQuorum(r *scenario.Run, id int32, backup simdisk.Snapshot) {
	r.Step("restore controller %d from the backup, and rebuild the quorum", id)
	ops.AwaitRestore(r, id, backup, r.RebuildQuorum)
}

func restoreController(r *scenario.Run, id int32, backup simdisk.Snapshot) {
	r.Step("restore controller %d from the backup", id)
	ops.AwaitRestore(r, id, backup, r.RestoreController)
}

// writeAlone starts a broker, elects it and writes a record.
func writeAlone(r *scenario.Run, id int32, value string) {
	r.Step("broker %d writes %q alone", id, value)
	r.Start(id)
	r.Settle()
	if r.Leader(electionTopic, 0) == metadata.NoLeader {
		elect(r, electionTopic, uncleanElection)
		r.Settle()
	}
	r.Write(electionTopic, 0, r.Values(value))
}
