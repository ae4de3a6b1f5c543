package transactions

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// expiryInterval is how often partitions check for expired producers.
const expiryInterval = 300 * time.Millisecond

func sequencesSetup(d *scenario.Draws) scenario.Setup {
	return withoutVerification(scenario.OneOrThree(d)).With("producer.id.expiration.check.interval.ms", fmt.Sprint(expiryInterval.Milliseconds()))
}

// producerIDBlockSize is the number of producer IDs that the controller allocates to a broker at a
// time.
const producerIDBlockSize = 1000

// sequences is a random walk over the batches of idempotent producers.
func sequences(r *scenario.Run) {
	w := newHarness(r)
	w.createTopic("values", 1, "segment.ms", randomNumber(w, 5, 40, 1_000_000), "message.timestamp.type", scenario.Pick(w, "CreateTime", "CreateTime", "LogAppendTime"))
	p, producers := w.partitions[0], w.newProducers(w.Between(1, 3))
	choice := func() identity {
		return p.withCurrentEpoch(scenario.Pick(w, producers[0], scenario.Pick(w, producers...)))
	}
	w.randomWalk(w.Between(40, 60),
		action{6, func() { w.produce(nil, w.randomOldProduceVersion(), w.randomBatch(p, choice(), false)) }},
		action{4, func() { w.writeInFlight(p, choice()) }},
		action{10, func() { w.produce(nil, w.randomNewProduceVersion(), w.randomIrregularBatch(p, choice(), false)) }},
		action{2, func() { w.changeEpoch(p, choice()) }},
		action{1, func() { w.deleteRecords(p) }},
		action{1, func() { w.Sleep(time.Second) }},
		action{3, func() {
			w.disruptLeader(p.topicPartition)
			w.newProducers(w.Between(1, 3))
			w.resendWindow(p, choice())
		}},
		action{1, func() { w.truncateBatches(p, choice()) }},
	)
	if w.OneIn(5) {
		w.newProducers(producerIDBlockSize + 2)
		w.newProducers(2)
	}
	w.expireProducers(p)
}

// randomBatchSequence returns count consecutive batches.
func (w *harness) randomBatchSequence(p *partition, producer identity, count int) []partitionBatch {
	run := []partitionBatch{w.randomBatch(p, producer, false)}
	for len(run) < count {
		last, next := run[len(run)-1].batch, w.randomBatch(p, producer, false)
		next.batch.Producer.Sequence = sequenceAfter(last.Producer.Sequence, len(last.Records))
		run = append(run, next)
	}
	return run
}

// writeInFlight sends several batches without waiting for responses. Sometimes one is omitted or
// sent twice.
func (w *harness) writeInFlight(p *partition, producer identity) {
	run := w.randomBatchSequence(p, producer, w.Between(2, windowBatches))
	switch at := w.Below(len(run)); w.Below(4) {
	case 0:
		run = slices.Delete(run, at, at+1)
	case 1:
		run = append(run, run[at])
	}
	w.Step("%+v has %d batches in flight", producer, len(run))
	version := w.randomNewProduceVersion()
	var sent []*scenario.Sent
	for _, one := range run {
		sent = append(sent, w.To(w.leader(p.topicPartition)).Send(w.produceRequest(nil, one), version))
	}
	for i, s := range sent {
		w.checkProduceResponse(nil, version, scenario.Await[*protocol.ProduceResponse](s), run[i])
	}
}

// changeEpoch writes with the previous epoch or a later one. A later epoch must start at sequence 0.
func (w *harness) changeEpoch(p *partition, producer identity) {
	next := w.randomBatch(p, producer, false)
	next.batch.Producer.Epoch = max(0, producer.epoch+scenario.Pick[int16](w, -1, 1, 1, 2))
	if !w.OneIn(3) {
		next.batch.Producer.Sequence = 0
	}
	w.produce(nil, w.randomNewProduceVersion(), next)
}

// resendWindow resends every batch of a producer that the partition must remember.
func (w *harness) resendWindow(p *partition, producer identity) {
	if k := p.producerStates[producer.id]; k != nil {
		for _, b := range k.window {
			w.produce(nil, w.randomNewProduceVersion(), partitionBatch{p, b})
		}
	}
}

// truncateBatches sends a leader batches that it truncates later, sometimes in a new producer
// epoch. They must not evict other batches from the deduplication window.
func (w *harness) truncateBatches(p *partition, producer identity) {
	producer.epoch += scenario.Pick[int16](w, 0, 0, 1)
	var requests []protocol.Message
	for _, one := range w.randomBatchSequence(p, producer, w.Between(1, windowBatches+1)) {
		requests = append(requests, w.produceRequest(nil, one))
	}
	w.writeToIsolatedLeader(p, requests)
	w.resendWindow(p, producer)
}

// expireProducers leaves producers idle. A partition must expire each one on time after its last
// batch or marker has arrived, whatever the timestamps, unless it has an open transaction.
func (w *harness) expireProducers(p *partition) {
	more, ageMs := w.newProducers(6), int64(w.Between(1500, 3000))
	open, ended, busy := more[0], more[1], more[2]
	w.writeUncoordinated(p, open)
	w.writeUncoordinated(p, ended)
	w.produce(nil, w.randomNewProduceVersion(), w.randomBatch(p, busy, false))
	restartedBy := w.Wall()
	w.Sleep(time.Second)
	w.endUncoordinated(p, ended)
	w.produce(nil, w.randomNewProduceVersion(), w.randomBatch(p, busy, false))
	w.Step("producers expire after %d ms", ageMs)
	w.Set(scenario.BrokerSettings, "", "producer.id.expiration.ms", fmt.Sprint(ageMs))
	since := w.Wall()
	const day, maxAheadMs = 86_400_000, 3_000_000 // within message.timestamp.after.max.ms
	var replayed []partitionBatch
	for i, at := range []int64{-1, since - 2*day, since + maxAheadMs} {
		one := w.randomBatch(p, more[3+i], false)
		one.batch.Records, one.batch.MaxTime = []scenario.Record{{Time: at}}, at
		w.produce(nil, w.randomNewProduceVersion(), one)
		replayed = append(replayed, one)
	}
	w.Sleep(2 * expiryInterval)
	for _, one := range replayed {
		w.produce(nil, w.randomNewProduceVersion(), one)
	}
	w.checkExpiry(p, restartedBy, since, ageMs)
	for len(p.producerStates) > 1 {
		w.Sleep(expiryInterval)
		w.checkExpiry(p, restartedBy, since, ageMs)
	}
	w.Sleep(2 * expiryInterval)
	w.checkPartition(p)
	w.produce(nil, w.randomNewProduceVersion(), w.randomIrregularBatch(p, busy, false))
}

// checkExpiry removes the producers that a replica has expired from the model. since is when the
// config took effect. A producer whose batches a restart has replayed ages from that restart.
func (w *harness) checkExpiry(p *partition, restartedBy, since, ageMs int64) {
	start, known := w.Wall(), w.describeProducers(p)
	for _, id := range slices.Sorted(maps.Keys(p.producerStates)) {
		_, last := p.producerStates[id].last()
		if last < since-time.Hour.Milliseconds() || last > w.Wall() { // one of the replayed batches
			last = since
		}
		isOpen, isKnown := p.producerStates[id].openTxnOffset >= 0, slices.ContainsFunc(known, func(s protocol.ProducerState) bool { return s.ProducerId == id })
		switch {
		case !isKnown && (isOpen || w.Wall() < last+ageMs):
			w.Wrong("producer %d expired early, after %d ms; open transaction: %t", id, w.Wall()-last, isOpen)
		case !isKnown:
			delete(p.producerStates, id)
		case !isOpen && start > max(since, max(last, restartedBy)+ageMs)+4*expiryInterval.Milliseconds():
			w.Missing("producer %d has not expired after %d ms", id, start-last)
		}
	}
}
