package tiered

import "barnabas/sim/scenario"

// backupsSetup disables the invariant that no leader epoch is used twice.
func backupsSetup(d *scenario.Draws) scenario.Setup {
	return withStore(d, scenario.Setup{Brokers: 1, Unjudged: []string{"LedInOldEpoch"}})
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
	h.Cluster.(scenario.Copies).Restore(broker, backup)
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
