package transactions

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// expiryInterval is how often partitions look for producers that have expired.
const expiryInterval = 300 * time.Millisecond

func expiring(d *scenario.Draws) scenario.Setup {
	return withoutVerification(scenario.OneOrThree(d)).With("producer.id.expiration.check.interval.ms", fmt.Sprint(expiryInterval.Milliseconds()))
}

// producerIDBlock is how many producer ids a broker gets from the controller at once.
const producerIDBlock = 1000

// sequences is a walk through the batches of idempotent producers.
func sequences(r *scenario.Run) {
	w := newWorld(r)
	w.makeTopic("values", 1, "segment.ms", drawNumber(w, 5, 40, 1_000_000), "message.timestamp.type", scenario.Pick(w, "CreateTime", "CreateTime", "LogAppendTime"))
	p, producers := w.partitions[0], w.newProducers(w.Between(1, 3))
	draw := func() identity { return p.latest(scenario.Pick(w, producers[0], scenario.Pick(w, producers...))) }
	w.walk(w.Between(40, 60),
		move{6, func() { w.produce(nil, w.drawOldVersion(), w.drawBatch(p, draw(), false)) }},
		move{4, func() { w.writeInFlight(p, draw()) }},
		move{10, func() { w.produce(nil, w.drawNewVersion(), w.drawOddBatch(p, draw(), false)) }},
		move{2, func() { w.changeEpoch(p, draw()) }},
		move{1, func() { w.deleteRecords(p) }},
		move{1, func() { w.Sleep(time.Second) }},
		move{3, func() { w.shake(p.place); w.newProducers(w.Between(1, 3)); w.repeatWindow(p, draw()) }},
		move{1, func() { w.loseBatches(p, draw()) }},
	)
	if w.OneIn(5) {
		w.newProducers(producerIDBlock + 2)
		w.newProducers(2)
	}
	w.expireProducers(p)
}

// drawRun draws so many batches that follow each other.
func (w *world) drawRun(p *partition, who identity, count int) []write {
	run := []write{w.drawBatch(p, who, false)}
	for len(run) < count {
		last, next := run[len(run)-1].batch, w.drawBatch(p, who, false)
		next.batch.Producer.Sequence = sequenceAfter(last.Producer.Sequence, len(last.Records))
		run = append(run, next)
	}
	return run
}

// writeInFlight sends several batches without waiting for answers. At times one is left out, or sent twice.
func (w *world) writeInFlight(p *partition, who identity) {
	run := w.drawRun(p, who, w.Between(2, windowBatches))
	switch at := w.Below(len(run)); w.Below(4) {
	case 0:
		run = slices.Delete(run, at, at+1)
	case 1:
		run = append(run, run[at])
	}
	w.Step("%+v has %d batches in flight", who, len(run))
	version := w.drawNewVersion()
	var sent []*scenario.Sent
	for _, one := range run {
		sent = append(sent, w.To(w.leader(p.place)).Send(w.produceRequest(nil, one), version))
	}
	for i, s := range sent {
		w.judgeProduce(nil, version, scenario.Answer[*protocol.ProduceResponse](s), run[i])
	}
}

// changeEpoch writes in the epoch before or in a later one. A later one must begin with sequence 0.
func (w *world) changeEpoch(p *partition, who identity) {
	next := w.drawBatch(p, who, false)
	next.batch.Producer.Epoch = max(0, who.epoch+scenario.Pick[int16](w, -1, 1, 1, 2))
	if !w.OneIn(3) {
		next.batch.Producer.Sequence = 0
	}
	w.produce(nil, w.drawNewVersion(), next)
}

// repeatWindow repeats every batch of a producer that the partition must remember.
func (w *world) repeatWindow(p *partition, who identity) {
	if k := p.writers[who.id]; k != nil {
		for _, b := range k.window {
			w.produce(nil, w.drawNewVersion(), write{p, b})
		}
	}
}

// loseBatches has a leader take batches that it truncates later, at times in a new epoch. They must not push others out of the window.
func (w *world) loseBatches(p *partition, who identity) {
	who.epoch += scenario.Pick[int16](w, 0, 0, 1)
	var requests []protocol.Message
	for _, one := range w.drawRun(p, who, w.Between(1, windowBatches+1)) {
		requests = append(requests, w.produceRequest(nil, one))
	}
	w.loseWrites(p, requests)
	w.repeatWindow(p, who)
}

// expireProducers lets producers be silent. A partition must forget each one in time after its last batch or marker, unless its transaction is open.
func (w *world) expireProducers(p *partition) {
	more, ageMs := w.newProducers(4), int64(w.Between(1500, 3000))
	open, ended, busy, timeless := more[0], more[1], more[2], w.drawBatch(p, more[3], false)
	w.writeLoosely(p, open)
	w.writeLoosely(p, ended)
	w.produce(nil, w.drawNewVersion(), w.drawBatch(p, busy, false))
	w.Sleep(time.Second)
	w.endLoosely(p, ended)
	w.produce(nil, w.drawNewVersion(), w.drawBatch(p, busy, false))
	w.Step("producers expire after %d ms", ageMs)
	w.Set(scenario.BrokerSettings, "", "producer.id.expiration.ms", fmt.Sprint(ageMs))
	since := w.Wall()
	timeless.batch.Records, timeless.batch.MaxTime = []scenario.Record{{Time: -1}}, -1
	w.produce(nil, w.drawNewVersion(), timeless)
	for len(p.writers) > 1 {
		w.Sleep(expiryInterval)
		w.checkExpiry(p, since, ageMs)
	}
	w.Sleep(2 * expiryInterval)
	w.checkPartition(p)
	w.produce(nil, w.drawNewVersion(), w.drawOddBatch(p, busy, false))
}

// checkExpiry takes the producers out of the model that a replica has forgotten. The setting has been in force since that time.
func (w *world) checkExpiry(p *partition, since, ageMs int64) {
	began, known := w.Wall(), w.describeProducers(p)
	for _, id := range slices.Sorted(maps.Keys(p.writers)) {
		_, last := p.writers[id].last()
		if last < 0 { // a batch without a time ages from when it was written
			last = since
		}
		isOpen, isKnown := p.writers[id].open >= 0, slices.ContainsFunc(known, func(s protocol.ProducerState) bool { return s.ProducerId == id })
		switch {
		case !isKnown && (isOpen || w.Wall() < last+ageMs):
			w.Wrong("producer %d is forgotten after %d ms, and has a transaction open: %t", id, w.Wall()-last, isOpen)
		case !isKnown:
			delete(p.writers, id)
		case !isOpen && began > max(since, last+ageMs)+3*expiryInterval.Milliseconds():
			w.Missing("producer %d is still known after %d ms", id, began-last)
		}
	}
}
