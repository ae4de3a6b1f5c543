package tiered

import (
	"slices"

	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
	"barnabas/sim/simstore"
)

// storeRecoveryState is the blocked state of a leader that waits for the object store.
const storeRecoveryState = "store-recovery"

// playLostReplicas destroys the last complete replica of a partition. The next leader is empty or
// behind, and must continue at the end of the object store (rule R12).
func playLostReplicas(r *scenario.Run) {
	h := newHarness(r)
	ids := scenario.Shuffled(h, h.Brokers())
	// The coordinators are on all brokers, and outlive the loss of these.
	replicas := ids[:h.Between(1, 2)]
	p := h.createTopicOn("lost", [][]int32{replicas}, "min.insync.replicas", "1")[0]
	producer := h.newProducer(p, true)
	h.newProducer(p, false)
	for range 2 {
		h.Calm()
		h.writeMixed(p, h.Below(12))
		last := h.leader(p)
		others := without(replicas, last)
		for _, id := range others {
			h.Stop(id)
		}
		h.Settle()
		// A transaction usually spans the end of the store.
		h.writeSegments(p, 2)
		h.writeAs(p, producer)
		h.writeSegments(p, 1)
		h.endTransactions(p)
		h.awaitEvicted(p)
		if h.OneIn(2) {
			h.deleteRecords(p, scenario.Pick(h, p.end, h.randomOffset(p.start, p.end)))
		}
		h.Sleep(settleTime)
		h.loseLastReplica(p, last, others)
		p.producers = nil // their sequence numbers are ahead of the log
		producer = h.newProducer(p, true)
		h.writeSegments(p, 2)
		h.awaitEvicted(p)
		h.checkLog(p)
	}
	h.Step("the leader has recovered, so its restart does not wait for the store")
	h.Calm()
	held := h.hold(anyRequest)
	h.Restart(h.leader(p))
	h.write(p, 1)
	held.release()
}

// loseLastReplica gives the leader an empty disk, starts the others, and elects one of them all. The
// store is sometimes down at first, and the elected leader sometimes crashes while it waits.
func (h *harness) loseLastReplica(p *partition, last int32, others []int32) {
	h.Kill(last)
	h.Start(others...)
	h.Settle()
	end := h.storedEnd(p, p.start)
	h.Step("broker %d loses its disk; the store ends at offset %d of %d", last, end, p.end)
	h.Wipe(last)
	isStoreDown := h.OneIn(2)
	if isStoreDown {
		h.store.Intercept = func(r *simstore.Request) { r.Effect = simstore.Down }
	}
	h.Start(last)
	h.Settle()
	h.requestUncleanElection(p)
	if isStoreDown {
		h.awaitFailedRecovery(p)
		if h.OneIn(2) {
			elected := h.leader(p)
			h.Kill(elected)
			h.Start(elected)
		}
		h.store.Intercept, h.isStoreUnreliable = nil, true
	}
	h.Calm()
	ops.AwaitUnblocked(h.Run, h.leader(p), storeRecoveryState)
	h.Calm()
	h.expectRecoveredLog(p, end)
}

// expectRecoveredLog truncates the model at the store's end. The leader must have ended each
// transaction that was open there with its original outcome.
func (h *harness) expectRecoveredLog(p *partition, end int64) {
	p.batches, p.end = slices.DeleteFunc(p.batches, func(b *batch) bool { return b.Last >= end }), end
	var open *batch // there is one transactional producer at a time
	for _, b := range p.batches {
		if b.Control {
			open = nil
		} else if b.transaction != nil && p.start < end {
			open = b
		}
	}
	if got := int64(h.logAt(h.leader(p), p).LocalStart()); got != end {
		h.Wrong("%v continues at offset %d, want %d, the end of the object store", p, got, end)
	}
	if open != nil {
		got := h.ReadBatches(p.topic, p.index, end, false)
		if len(got) != 1 || !got[0].Control || got[0].Commits() == open.isAborted() {
			h.Wrong("%v from offset %d: got %d batches, want one marker (abort: %t)", p, end, len(got), open.isAborted())
		}
		p.append(got[0], nil)
	}
}
