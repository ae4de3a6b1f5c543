package tiered

import "barnabas/sim/scenario"

// playRepairs removes or corrupts an object whose records are still on disk: on all replicas, or
// only on one that was down while the others evicted them (rule R3).
func playRepairs(r *scenario.Run) {
	h := newHarness(r)
	p := h.createTopic("repaired", localBytesConfig, "-2")
	for range 5 {
		h.writeSegments(p, 1)
		h.awaitStored(p)
	}
	var early []object // those that every replica will evict, and that another one follows
	for _, o := range h.objects(p) {
		if p.bytesIn(o.end, p.end) > 2*segmentBytes {
			early = append(early, o)
		}
	}
	damage := func() {
		o := scenario.Pick(h, early...)
		content, _ := h.store.Read(o.name)
		h.damage(p, o, len(content))
	}
	if h.OneIn(2) {
		damage()
		h.setConfig(p, localBytesConfig, "0")
	} else {
		absent := scenario.Pick(h, without(h.Brokers(), h.leader(p))...)
		h.Step("broker %d is down while the others evict", absent)
		h.Calm()
		h.Stop(absent)
		h.setConfig(p, localBytesConfig, "0")
		h.awaitEvicted(p)
		damage()
		h.Start(absent)
		h.Calm()
	}
	h.awaitEvicted(p)
	for _, id := range h.Brokers() {
		h.readToEnd(&consumer{partition: p, broker: id, maxBytes: 1 << 20})
	}
	h.repairFromIdleFollower()
}

// repairFromIdleFollower corrupts an object whose records remain only in a follower's active segment.
func (h *harness) repairFromIdleFollower() {
	p := h.createTopic("idle")
	h.write(p, 1)
	absent := scenario.Pick(h, without(h.Brokers(), h.leader(p))...)
	h.Calm()
	h.Stop(absent)
	h.setConfig(p, localAgeConfig, "1")
	awaitEmpty := func() {
		for _, id := range h.servingReplicas(p) {
			h.Within(h.patience(), func() string {
				return unless(int64(h.logAt(id, p).LocalStart()) == p.end, "broker %d has not evicted all of %v", id, p)
			})
		}
	}
	awaitEmpty()
	h.Step("corrupt the only object of %v, and start broker %d", p, absent)
	h.store.Corrupt(h.objects(p)[0].name, 0)
	h.Start(absent)
	h.Calm()
	awaitEmpty()
	h.readToEnd(&consumer{partition: p, broker: h.leader(p), maxBytes: 1 << 20})
}
