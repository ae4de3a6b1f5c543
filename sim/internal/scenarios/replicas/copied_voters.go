package replicas

import (
	"time"

	"barnabas/sim/scenario"
	"barnabas/sim/simdisk"
)

// copiedVotersSetup allows for the loss of the records that only a restored broker had.
func copiedVotersSetup(*scenario.Draws) scenario.Setup {
	violated := []string{"InSyncHasCommitted", "LeaderHasCommitted", "IllegalReplicationStep"}
	return scenario.Setup{Brokers: 3, AllowedViolations: violated}
}

// playCopiedVoters copies the backups of two voters back, and starts them before the third. They must
// not form a quorum (rule S65), and a partition that only one of them has must reuse no offset (S64).
func playCopiedVoters(r *scenario.Run) {
	const lateTopic = "late"
	ids := scenario.Shuffled(r, r.Brokers())
	restored, original := ids[:2], ids[2]
	relocate(r, "original", restored...)
	r.MakeTopicOn(rollbackTopic, [][]int32{restored[:1]})
	writeNamed(r, rollbackTopic, "saved", 2)
	var backups []simdisk.Snapshot
	for _, id := range restored {
		r.Stop(id)
		backups = append(backups, r.Disk(id).Snapshot())
		r.Start(id)
		r.Calm()
	}
	r.MakeTopicOn(lateTopic, [][]int32{{original}})
	_, position := writeNamed(r, rollbackTopic, "lost", r.Between(1, 4))
	r.Calm()
	r.Sleep(time.Second) // until all voters have the metadata
	for _, id := range ids {
		r.Kill(id)
	}

	r.Step("the nodes %d return from backups", restored)
	for i, id := range restored {
		r.Cluster.(scenario.Copies).Restore(id, backups[i])
		r.Disk(id).SetLocation("copy")
		r.BeginStart(id)
	}
	r.Sleep(20 * time.Second)
	for _, id := range restored {
		if q := r.Process(id).Quorum(); q != nil && q.IsLeader() {
			r.Wrong("the copy of node %d leads the quorum without node %d", id, original)
		}
	}
	r.Start(original)
	r.Calm()
	writeNamed(r, lateTopic, "kept", 1)
	written, _ := writeNamed(r, rollbackTopic, "new", r.Between(4, 8))
	scenario.Same(r, "values", readValues(r, position), written)
	scenario.Same(r, "the hold of retention", recoveryFact(r, cleanupHold), "")
}
