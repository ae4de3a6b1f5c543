package tiered

import (
	"slices"

	"barnabas/core"
	"barnabas/core/env"
	"barnabas/core/restore"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/sim/scenario"
)

// playRestore loses the only disk of a cluster, and restores the cluster from its store.
func playRestore(r *scenario.Run) {
	const broker = 1
	h := newHarness(r)
	cluster := h.Process(broker).Directory().Identity.ClusterID
	p := h.createTopic("lost")
	for range h.Between(1, 2) {
		h.newProducer(p, false)
		h.writeMixed(p, 8)
		h.runOneOf(func() {}, func() { h.changeLeader(p) }, func() { h.awaitEvicted(p); h.disableAndEnable(p) })
		if h.OneIn(3) {
			h.deleteRecords(p, h.randomOffset(p.start, p.end))
		}
		h.writeSegments(p, 3)
		h.awaitEvicted(p)
		h.Sleep(2 * settleTime) // for start markers and deletions

		h.End(broker)
		h.Sleep(settleTime)
		if h.OneIn(2) {
			h.checkEmptyClusterLeavesStoreAlone(broker, cluster)
		}
		h.restoreCluster(cluster, p)
	}
	h.writeSegments(p, 2)
	h.awaitEvicted(p)
	h.checkLog(p)
}

// restoreCluster runs barnabas restore for the only broker, and starts it. The partition keeps what
// the store has of its history.
func (h *harness) restoreCluster(cluster string, p *partition) {
	h.Step("restore the cluster from its store")
	h.reformat(func(t *task.Task, e env.Env, o core.Options) error {
		plan, err := restore.Read(t, e, cluster)
		if err != nil {
			return err
		}
		if len(plan.Problems) > 0 {
			return plan.Problems[0].Err
		}
		return plan.Write(t, e, core.StorageOptions(o), o.Settings)
	})
	p.end, p.producers = h.storedEnd(p, p.start), nil
	p.batches = slices.DeleteFunc(p.batches, func(b *batch) bool { return b.First >= p.end })
	names := h.store.Names("")
	h.startBrokers()
	h.checkLog(p)
	h.Sleep(2 * settleTime)
	scenario.Same(h.Run, "names in the store before the takeover", h.store.Names(""), names)
	h.takeStoreOver()
}

// reformat replaces the only broker's disk with what the tool writes.
func (h *harness) reformat(tool func(*task.Task, env.Env, core.Options) error) {
	var err error
	isDone := false
	h.Reformat(func(t *task.Task, e env.Env, o core.Options) { err = tool(t, e, o) }, func() { isDone = true })
	if h.Within(recoveryTime, func() string { return unless(isDone, "the tool has not ended") }); err != nil {
		h.Wrong("the tool has failed: %v", err)
	}
}

// checkEmptyClusterLeavesStoreAlone runs a new cluster with the ID of a lost one (rule R9).
func (h *harness) checkEmptyClusterLeavesStoreAlone(broker int32, cluster string) {
	h.Step("start an empty cluster with the same ID")
	before := h.store.Names("")
	h.reformat(func(t *task.Task, e env.Env, o core.Options) error {
		o.ClusterID = cluster
		d, err := storage.Open(t, e, core.StorageOptions(o))
		if err != nil {
			return err
		}
		return d.Close(t)
	})
	h.Start(broker)
	h.Calm()
	scenario.Same(h.Run, "cluster ID", h.Process(broker).Directory().Identity.ClusterID, cluster)
	p := h.createTopic("lost")
	h.writeSegments(p, 2)
	h.Sleep(2 * settleTime)
	h.checkLog(p)
	h.End(broker)
	scenario.Same(h.Run, "names in the store", h.store.Names(""), before)
}
