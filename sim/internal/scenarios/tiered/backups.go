package tiered

import (
	"slices"
	"strings"

	"barnabas/sim/scenario"
)

// backupsSetup disables the invariant that no leader epoch is used twice.
func backupsSetup(d *scenario.Draws) scenario.Setup {
	return withStore(d, scenario.Setup{Brokers: 1, AllowedViolations: []string{"LedInOldEpoch"}})
}

// playBackups restores the only disk of a cluster. The broker then uses offsets and leader epochs a
// second time, while the store still has objects with the first records under them.
func playBackups(r *scenario.Run) {
	const broker = 1
	h := newHarness(r)
	p := h.createTopic("restored")
	h.writeSegments(p, h.Between(1, 3))
	h.awaitEvicted(p)
	isCold := h.OneIn(2)
	if h.Step("back up the broker (stopped: %t)", isCold); isCold {
		h.Stop(broker)
	}
	backup, future, lastEpoch := h.Disk(broker).Snapshot(), p.clone(), p.epochAt(p.end-1)
	writers := h.writerObjects()
	if !isCold && h.OneIn(2) {
		h.Step("the same process uploads more records, and then the backup is restored")
		h.writeSegments(future, 3)
		h.awaitEvicted(future)
		h.End(broker)
		h.Restore(broker, backup)
		h.checkStoreIsLeftAlone(p, broker)
		h.restoreAfterBackup(p, future)
		return
	}
	if !isCold {
		h.write(future, h.Below(6))
		h.End(broker)
	}
	h.Start(broker)
	h.Calm()
	h.writeSegments(future, 4)
	h.awaitEvicted(future)

	h.Step("restore the backup")
	h.End(broker)
	h.Restore(broker, backup)
	if h.OneIn(4) {
		h.checkStoreIsLeftAlone(p, broker)
		h.restoreAfterBackup(p, future)
		return
	}
	h.Step("put back the writer objects of the backup, so that only the records show the lost future")
	h.Sleep(settleTime) // for the requests of the previous process
	for _, name := range h.writerObjects() {
		h.store.Remove(name)
	}
	for _, name := range writers {
		h.store.Write(name, nil)
	}
	h.Start(broker)
	h.Calm()
	var lost []object
	for _, o := range h.objects(p) {
		if o.epoch > lastEpoch {
			lost = append(lost, o)
		}
	}
	for range 2 {
		h.writeSegments(p, h.Between(1, 4))
		h.Sleep(settleTime)
		h.checkLog(p)
		if h.OneIn(3) {
			h.changeLeader(p)
		}
	}

	h.Step("remove the objects of the lost future")
	for _, o := range lost {
		h.store.Remove(o.name)
	}
	h.awaitEvicted(p)
	h.checkLog(p)
}

func (h *harness) writerObjects() []string {
	return slices.DeleteFunc(h.store.Names(""), func(name string) bool { return !strings.Contains(name, "/writers/") })
}

// checkStoreIsLeftAlone starts a restored broker, which must serve its log without changing the
// store of its lost future (rule R9).
func (h *harness) checkStoreIsLeftAlone(p *partition, broker int32) {
	h.Sleep(settleTime) // for the requests of the previous process
	before := h.store.Names("")
	for range 2 {
		h.Start(broker)
		h.Calm()
		h.writeSegments(p, h.Between(1, 4))
		h.Sleep(settleTime)
		h.readToEnd(h.newConsumer(p, 0))
		h.Stop(broker)
	}
	scenario.Same(h.Run, "names in the store", h.store.Names(""), before)
	h.Start(broker)
	h.Calm()
}

// restoreAfterBackup follows the advice of the stalled broker: it replaces it with a restore from the
// store, which must have the lost future and none of the stalled broker's records.
func (h *harness) restoreAfterBackup(stalled, future *partition) {
	const broker = 1
	h.Step("the broker must advise a restore")
	h.writeSegments(stalled, 1)
	h.Within(scenario.RecoveryTimeout, func() string {
		reason := h.stallReason(broker, stalled)
		return unless(strings.Contains(reason, "run barnabas restore"), "the broker's advice: got %q, want a restore", reason)
	})
	cluster := h.Process(broker).Directory().Identity.ClusterID
	h.stopBrokers()
	h.restoreCluster(cluster, future)
	h.injectStoreFaults()
	h.disturb(future)
	h.store.EndFaults()
	h.writeSegments(future, 2)
	h.awaitEvicted(future)
	h.checkLog(future)
}
