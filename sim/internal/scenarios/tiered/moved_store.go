package tiered

import (
	"slices"

	"barnabas/sim/plan"
	"barnabas/sim/scenario"
	"barnabas/sim/simstore"
)

// movedStoreSetup disables the invariant that knows only one store.
func movedStoreSetup(d *scenario.Draws) scenario.Setup {
	s := separateControllerSetup(d)
	s.AllowedViolations = []string{"TieredLost"}
	return s
}

// playMovedStore stops the brokers and copies the store. Brokers cannot tell a copy from its original,
// so here the old location gets the copy, and the new one keeps the usual URL.
func playMovedStore(r *scenario.Run) {
	const oldURL = "file:///old"
	h := newHarness(r)
	ids := scenario.Shuffled(h, h.Brokers())
	partitions := h.createTopicOn("moved", [][]int32{ids, {ids[1], ids[0], ids[2]}})
	partitions = append(partitions, h.createTopicOn("single", [][]int32{ids[:1], ids[1:2]})...)
	for _, p := range partitions {
		h.writeSegments(p, 2)
	}
	h.injectStoreFaults()
	h.disturb(partitions...)

	h.Step("stop the brokers and copy the store")
	h.stopBrokers()
	old := h.StoreAt(oldURL)
	copyObjects(h.store, old, h.store.Names(""))
	if h.OneIn(3) {
		h.resumeInterruptedCopy(old, partitions)
	} else {
		h.Step("broker %d keeps the old URL", ids[0])
		h.Configure(ids[0], plan.Setting{Name: urlConfig, Value: oldURL})
		h.useOneOfTwoStores(old, partitions)
		h.Configure(ids[0], plan.Setting{Name: urlConfig, Value: h.Setting(urlConfig)})
		h.startBrokers()
	}
	h.store.EndFaults()
	for _, p := range partitions {
		h.writeSegments(p, 1)
		h.awaitEvicted(p)
		h.checkLog(p)
		h.checkRestorable(p)
	}
}

// resumeInterruptedCopy starts the brokers on a part of the copy, and completes it under them.
func (h *harness) resumeInterruptedCopy(old *simstore.Store, partitions []*partition) {
	names := old.Names("")
	lacking := scenario.Pick(h, names[h.Below(len(names)+1):], slices.DeleteFunc(slices.Clone(names), func(string) bool { return h.OneIn(2) }))
	h.Step("the copy is interrupted, and lacks %d of %d objects", len(lacking), len(names))
	removeObjects(h.store, lacking)
	h.startBrokers()
	h.disturb(partitions...)
	h.Sleep(settleTime)
	h.Step("copy the remaining objects")
	copyObjects(old, h.store, names)
}

// useOneOfTwoStores runs brokers with different URLs, of which only those of one store may upload
// (rule R10). It then stops them. If that was the old store, it repeats the copy.
func (h *harness) useOneOfTwoStores(old *simstore.Store, partitions []*partition) {
	copied := old.Names("")
	uploadsTo := func(store *simstore.Store) []string {
		return slices.DeleteFunc(namesSince(store, copied), func(name string) bool {
			_, isObject := parseObject(name)
			return !isObject
		})
	}
	h.startBrokers()
	for range 2 {
		h.disturb(partitions...)
		h.Sleep(settleTime)
	}
	h.stopBrokers()
	toOld, toNew := uploadsTo(old), uploadsTo(h.store)
	if len(toOld) > 0 && len(toNew) > 0 {
		h.Wrong("brokers upload to two stores: the old one has %s, and the new one %s", toOld[0], toNew[0])
	}
	if len(toNew) == 0 {
		h.Step("copy the store again")
		copyObjects(old, h.store, old.Names(""))
	}
}
