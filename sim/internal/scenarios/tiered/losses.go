package tiered

import (
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
)

// playLosses removes or corrupts the only copy of some records, and later puts it back.
func playLosses(r *scenario.Run) {
	h := newHarness(r)
	p := h.createTopic("damaged", "retention.bytes", scenario.Pick(h, "-1", "1000000"))
	for range 4 {
		h.writeSegments(p, 1)
		h.awaitEvicted(p)
	}
	objects := h.objects(p)
	lost := scenario.Pick(h, objects[:len(objects)-1]...)
	content, _ := h.store.Read(lost.name)
	unreadable := h.damage(p, lost, len(content))
	if h.OneIn(2) {
		h.changeLeader(p)
	}

	h.awaitStorageError(h.newConsumer(p, unreadable))
	if timestamp := p.batchesFrom(unreadable)[0].MaxTime; p.search(timestamp).Offset >= p.batchesFrom(unreadable)[0].First {
		search := protocoltest.ListOffsets(p.topic, p.index, timestamp)
		h.Expect(scenario.Call[protocol.Message](h.To(h.leader(p)), search, scenario.Latest), protocol.ErrKafkaStorageError)
	}
	for c := h.newConsumer(p, 0); c.offset < lost.base; {
		h.advance(c)
	}
	h.readToEnd(h.newConsumer(p, lost.end))
	h.writeSegments(p, 2)
	h.Within(scenario.RecoveryTimeout, func() string {
		return unless(p.bytesIn(h.localStart(p), p.end) <= segmentBytes, "%v is no longer evicted", p)
	})
	scenario.Same(h.Run, "log start offset", h.logStart(p), 0)

	h.isStoreUnreliable = true // until the broker retries
	if h.OneIn(2) {
		h.deleteRecords(p, lost.end)
	} else {
		h.Step("put back %s", lost.name)
		h.store.Write(lost.name, content)
	}
	h.checkLog(p)
}

// damage removes an object or flips one of its bits, and returns an offset that cannot be read.
func (h *harness) damage(p *partition, o object, size int) int64 {
	if h.OneIn(3) {
		h.Step("remove %s", o.name)
		h.store.Remove(o.name)
		return h.randomOffset(o.base, o.end-1)
	}
	position := h.Below(size)
	h.Step("corrupt byte %d of %s", position, o.name)
	h.store.Corrupt(o.name, position)
	for _, b := range p.batchesFrom(o.base) {
		if position -= b.Size; position < 0 && b.First < o.end {
			return b.First
		}
	}
	return h.randomOffset(o.base, o.end-1) // the trailer is corrupt
}
