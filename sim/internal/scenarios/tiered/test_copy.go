package tiered

import (
	"slices"
	"strings"

	"barnabas/sim/scenario"
)

// testCopySetup keeps the copy from deleting objects, which no procedure could undo.
func testCopySetup(d *scenario.Draws) scenario.Setup {
	return backupsSetup(d).With("remote.log.delete.delay.ms", "86400000")
}

// playTestCopy runs a copy of the only broker on the original's store. The operator gets the store
// back as docs/TIERED.md describes, but may start the original too early after any step.
func playTestCopy(r *scenario.Run) {
	const broker = 1
	h := newHarness(r)
	p := h.createTopic("copied")
	h.writeSegments(p, h.Between(2, 4))
	h.awaitEvicted(p)
	h.injectStoreFaults()
	h.writeSegments(p, h.Below(3))
	h.stopBrokers()
	original, own := h.Disk(broker).LiveSnapshot(), h.store.Names("")

	h.Step("a copy of the broker uses the store")
	other := p.clone()
	h.startBrokers()
	h.writeSegments(other, 3)
	if h.awaitEvicted(other); h.OneIn(2) {
		h.deleteRecords(other, h.randomOffset(1, other.end))
	}
	h.disturb(other)
	h.stopBrokers()
	h.Restore(broker, original)

	startTooEarly := func() {
		if h.OneIn(2) {
			return
		}
		h.Step("start the original too early")
		before := h.store.Names("")
		h.startBrokers()
		h.disturb(p)
		h.Sleep(settleTime)
		h.checkLog(p)
		h.stopBrokers()
		scenario.Same(h.Run, "names in the store", h.store.Names(""), before)
	}
	foreign := slices.DeleteFunc(namesSince(h.store, own), func(name string) bool { return strings.Contains(name, "/writers/") })
	for _, names := range [][]string{foreign[:h.Below(len(foreign))], foreign, h.writerObjects()} {
		startTooEarly()
		h.Step("remove %d objects", len(names))
		removeObjects(h.store, names)
	}
	startTooEarly()

	h.startBrokers()
	h.writeSegments(p, 2)
	h.Within(h.patience(), func() string {
		h.createAdvisedWriters(p)
		return unless(len(h.writerObjects()) > 0, "the broker names no writer object")
	})
	h.disturb(p)
	h.store.EndFaults()
	h.awaitEvicted(p)
	h.checkLog(p)
	h.checkRestorable(p)
}
