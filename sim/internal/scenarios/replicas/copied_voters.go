package replicas

import (
	"slices"
	"time"

	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
	"barnabas/sim/simdisk"
)

// copiedVotersSetup allows for the loss of the records that only a restored broker had.
func copiedVotersSetup(*scenario.Draws) scenario.Setup {
	violated := []string{"InSyncHasCommitted", "LeaderHasCommitted", "IllegalReplicationStep"}
	return scenario.Setup{Brokers: 3, AllowedViolations: violated}
}

// playCopiedVoters copies a voter's backup back. A second voter is a copy too, or has missed the latest
// metadata, so only the third has all of it. The first two must not form a quorum (rule S65), and a
// partition that only the first has must reuse no offset (S64).
func playCopiedVoters(r *scenario.Run) {
	const lateTopic = "late"
	ids := scenario.Shuffled(r, r.Brokers())
	first, second, complete := ids[0], ids[1], ids[2]
	restored := ids[:r.Between(1, 2)]
	relocate(r, "original", ids...)
	r.MakeTopicOn(rollbackTopic, [][]int32{{first}})
	writeNamed(r, rollbackTopic, "saved", 2)
	var backups []simdisk.Snapshot
	if len(restored) == 1 && !r.OneIn(4) { // the backup is newer than the second voter's log
		r.Kill(second)
		r.Settle()
	}
	for _, id := range restored {
		if r.Process(second) == nil { // a controlled shutdown would end the quorum
			r.Kill(id)
		} else {
			r.Stop(id)
		}
		backups = append(backups, r.Disk(id).Snapshot())
		r.Start(id)
		r.Settle()
	}
	if len(restored) == 1 && r.Process(second) != nil {
		r.Kill(second)
		r.Settle()
	}
	r.MakeTopicOn(lateTopic, [][]int32{{complete}})
	_, position := writeNamed(r, rollbackTopic, "lost", r.Between(1, 4))
	r.Sleep(time.Second) // until all running voters have the metadata
	for _, id := range r.Serving() {
		r.Kill(id)
	}

	r.Step("the nodes %d return from backups", restored)
	for i, id := range restored {
		r.Cluster.(scenario.Copies).Restore(id, backups[i])
		r.Disk(id).SetLocation("copy")
	}
	r.BeginStart(first)
	if r.OneIn(2) {
		runBesideCopy(r, first, complete)
		r.Kill(complete)
	}
	runBesideCopy(r, first, second)
	r.Start(complete)
	r.Calm()
	writeNamed(r, lateTopic, "kept", 1)
	written, _ := writeNamed(r, rollbackTopic, "new", r.Between(4, 8))
	scenario.Same(r, "values", readValues(r, position), written)
	scenario.Same(r, "the hold of retention", recoveryFact(r, ops.CleanupHold), "")
	moveVoters(r, scenario.Some(r, ids))
	scenario.Same(r, "values after the move", readValues(r, position), written)
}

// moveVoters restarts the cluster with some nodes on current copies of their directories. Such a copy
// could win an election, but only a cluster without any original begins a new history.
func moveVoters(r *scenario.Run, moved []int32) {
	r.Sleep(time.Second) // until all voters have the metadata, and have recorded their locations
	r.Step("all nodes crash, and the nodes %d move to other disks", moved)
	for _, id := range r.Nodes() {
		r.Kill(id)
	}
	for _, id := range moved {
		r.Disk(id).SetLocation("moved")
	}
	r.Start(r.Nodes()...)
	r.Calm()
	scenario.Same(r, "retention is held", recoveryFact(r, ops.CleanupHold) != "", len(moved) == len(r.Nodes()))
}

// runBesideCopy starts a voter beside a copy. Neither may be elected.
func runBesideCopy(r *scenario.Run, copied, other int32) {
	r.Step("node %d runs beside the copy of node %d", other, copied)
	r.BeginStart(other)
	r.Sleep(6 * time.Second)
	leads := func(id int32) bool { return r.Process(id).Quorum().IsLeader() }
	if slices.ContainsFunc([]int32{copied, other}, leads) {
		r.Wrong("node %d and the copy of node %d have elected a leader", other, copied)
	}
}
