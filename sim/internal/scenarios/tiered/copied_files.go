package tiered

import (
	"barnabas/sim/scenario"
)

// playCopiedFiles starts a copy of the only broker's files while the original is stopped, and runs no
// recovery command. The copy must not change the store until it takes it over (rule R13).
func playCopiedFiles(r *scenario.Run) {
	const broker = 1
	h := newHarness(r)
	h.stopBrokers()
	h.Disk(broker).SetLocation("original")
	h.startBrokers()
	p := h.createTopic("copied")
	h.writeSegments(p, h.Between(2, 4))
	h.awaitEvicted(p)
	h.Stop(broker)
	h.Sleep(settleTime) // for the requests of the previous process
	original, names := h.Disk(broker).LiveSnapshot(), h.store.Names("")

	h.Step("a copy writes and deletes records")
	h.Disk(broker).SetLocation("copy")
	other := p.clone()
	for range 2 {
		h.startBrokers()
		h.writeSegments(other, 2)
		h.deleteRecords(other, h.randomOffset(other.start, other.end))
		h.Sleep(2 * settleTime)
		h.End(broker)
		scenario.Same(h.Run, "names in the store", h.store.Names(""), names)
	}

	if h.OneIn(2) {
		h.Step("the original returns")
		h.Cluster.(scenario.Copies).Restore(broker, original)
		h.Disk(broker).SetLocation("original")
	} else {
		h.startBrokers()
		h.takeStoreOver()
		h.stopBrokers()
		p = other
	}
	h.startBrokers()
	h.writeSegments(p, 2)
	h.awaitEvicted(p)
	h.checkLog(p)
}
