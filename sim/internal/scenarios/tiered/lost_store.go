package tiered

import (
	"time"

	"barnabas/sim/scenario"
)

// playLostStore empties the store while the brokers are running or down. The operator creates each
// object that they ask for, and trims the missing records. All other records must remain, and the
// store must be good for a restore again.
func playLostStore(r *scenario.Run) {
	h := newHarness(r)
	p := h.createTopic("bereft")
	h.writeSegments(p, 3)
	h.awaitEvicted(p)
	h.injectStoreFaults()
	h.disturb(p)

	isRunning := h.OneIn(2)
	if h.Step("the store is lost (brokers running: %t)", isRunning); isRunning {
		h.awaitEvicted(p)
		h.Sleep(recoveryTime) // an eviction that is under way has read its records back already
		removeObjects(h.store, h.store.Names(""))
	} else {
		h.stopBrokers()
		removeObjects(h.store, h.store.Names(""))
		h.startBrokers()
	}
	var lostEnd int64
	for _, id := range h.Brokers() {
		lostEnd = max(lostEnd, int64(h.logAt(id, p).LocalStart()))
	}

	steps := []func(){func() { h.createAdvisedWriters(p) }, func() { h.deleteRecords(p, lostEnd) }}
	for _, step := range scenario.Shuffled(h, append(steps, scenario.Pick(h, steps...))) {
		h.disturb(p)
		step()
	}
	h.store.EndFaults()
	h.writeSegments(p, 3)
	// A broker may notice the loss only now. Until then, it may also have the controller record a
	// writer object that it listed before the loss, which stops tiering again.
	isWatching := true
	h.Go(func(r *scenario.Run) {
		for ; isWatching; r.Sleep(time.Second) {
			h.createAdvisedWriters(p)
		}
	})
	h.awaitEvicted(p)
	isWatching = false
	h.checkLog(p)
	h.checkRestorable(p)
}
