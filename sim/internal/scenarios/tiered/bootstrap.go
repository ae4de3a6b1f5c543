package tiered

import (
	"time"

	"barnabas/sim/scenario"
	"barnabas/sim/simstore"
)

// playBootstrap gives a partition a replica that lacks the remote records, and makes it the leader.
// It never saw the batches that its leader epochs and the state of some producers come from.
func playBootstrap(r *scenario.Run) {
	h := newHarness(r)
	ids := scenario.Shuffled(h, h.Brokers())
	newcomer, isAdded := ids[2], h.OneIn(2)
	replicas := ids
	if isAdded {
		replicas = ids[:2]
	}
	p := h.createTopicOn("copied", [][]int32{replicas})[0]
	early := h.newProducer(p, false)
	for _, isTransactional := range []bool{false, true, true} {
		h.newProducer(p, isTransactional)
	}
	h.writeMixed(p, 8)
	h.lead(p, ids[1])
	if !isAdded {
		h.Step("broker %d goes down", newcomer)
		h.Calm()
		h.Stop(newcomer)
		h.Settle()
	}
	h.writeAs(p, early)
	p.producers = p.producers[1:]
	h.writeMixed(p, 8)
	h.endTransactions(p)
	h.writeSegments(p, 2)
	h.writeMixed(p, 8)
	p.producers = append(p.producers, early)
	if h.OneIn(3) {
		h.deleteRecords(p, h.randomOffset(0, early.last.First))
	}
	h.awaitEvicted(p)

	reads := h.hold(func(r *simstore.Request) bool { return r.Broker == newcomer && r.Op == simstore.OpGet })
	if isAdded {
		h.Step("add a replica on broker %d", newcomer)
		h.BeginReassignment(p.topic, p.index, ids)
	} else {
		h.bringBack(newcomer)
	}
	h.awaitHeld(reads, "a read for its bootstrap")
	h.interruptBootstrap(p, newcomer, reads)
	h.Calm()

	h.lead(p, newcomer)
	h.checkProducers(p)
	h.checkEpochs(p)
	h.checkLog(p)
	h.endTransactions(p)
	h.writeAs(p, early)
	h.writeSegments(p, 1)
	h.awaitEvicted(p)
	h.readToEnd(&consumer{partition: p, broker: newcomer, offset: p.start, maxBytes: 1 << 20, isReadCommitted: true})
}

// bringBack starts a broker, in half of the runs with an empty disk.
func (h *harness) bringBack(broker int32) {
	isWiped := h.OneIn(2)
	if h.Step("broker %d returns (empty disk: %t)", broker, isWiped); isWiped {
		h.Wipe(broker)
	}
	h.Start(broker)
}

// interruptBootstrap releases the reads of a bootstrap. The leader may move on before that, or the
// new replica may lose power just before or after its new state is durable.
func (h *harness) interruptBootstrap(p *partition, newcomer int32, reads *heldRequests) {
	end := h.logAt(newcomer, p).End()
	losePowerWhen := func(isReached func() bool) {
		reads.release()
		for deadline := h.Now().Add(scenario.RecoveryTimeout); !isReached(); h.Sleep(20 * time.Microsecond) {
			if h.Now() > deadline {
				h.Missing("broker %d has not bootstrapped %v", newcomer, p)
			}
		}
		h.Step("broker %d loses power during its bootstrap", newcomer)
		h.Crash(newcomer, true)
		h.To(newcomer).Close()
		h.Start(newcomer)
	}
	h.runOneOf(
		func() { losePowerWhen(func() bool { return h.logAt(newcomer, p).End() > end }) },
		func() {
			losePowerWhen(func() bool { return h.logAt(newcomer, p).DurableEnd() > max(end, h.logAt(newcomer, p).Start()) })
		},
		func() {
			h.writeSegments(p, 2)
			h.Sleep(3 * taskInterval)
			reads.release()
		},
		reads.release,
	)
}
