package transactions

// This file sends batches, and judges the answers to Produce.

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The versions of Produce from which on a client knows TRANSACTION_ABORTABLE, and leaves it to brokers to add partitions (KIP-890).
const (
	produceAbortableSince = 11
	produceAddsSince      = 12
)

// write is one row of a Produce.
type write struct {
	to    *partition
	batch *scenario.Batch
}

// drawBatch draws the batch with which a producer goes on. An unknown producer may begin just before its sequences wrap around.
func (w *world) drawBatch(p *partition, who identity, transactional bool) write {
	b := &scenario.Batch{Transactional: transactional}
	for range w.Between(1, 3) {
		w.written++
		one := scenario.Record{Time: w.Wall() - int64(w.Below(5)), Key: fmt.Appendf(nil, "k%d", w.Below(12)), Value: fmt.Appendf(nil, "v%d", w.written)}
		b.Records, b.MaxTime = append(b.Records, one), max(b.MaxTime, one.Time)
	}
	if who != nobody {
		b.Producer = &scenario.Producer{ID: who.id, Epoch: who.epoch, Sequence: p.next(who)}
		if p.writers[who.id] == nil && w.OneIn(2) {
			b.Producer.Sequence = math.MaxInt32 - int32(w.Below(8))
		}
	}
	return write{p, b}
}

// drawOddBatch draws a batch that repeats one of the producer's last seven, at times with another length, or whose sequence is off by one.
func (w *world) drawOddBatch(p *partition, who identity, transactional bool) write {
	one := w.drawBatch(p, who, transactional)
	own := slices.DeleteFunc(slices.Clone(p.batches), func(b *scenario.Batch) bool { return b.Control || identityOf(b) != who })
	if len(own) == 0 || w.OneIn(4) {
		one.batch.Producer.Sequence = sequenceAfter(one.batch.Producer.Sequence, scenario.Pick(w, -1, 1))
		return one
	}
	before := own[max(0, len(own)-scenario.Pick(w, 1, 2, 3, 4, windowBatches, windowBatches, windowBatches+1, 7))]
	one.batch.Producer.Sequence = before.Producer.Sequence
	if !w.OneIn(4) {
		one.batch.Records, one.batch.MaxTime = slices.Clone(before.Records), before.MaxTime
	}
	return one
}

// produceRequest returns a request with these rows. Requires: their partitions have one leader.
func (w *world) produceRequest(t *transactor, writes ...write) *protocol.ProduceRequest {
	var request *protocol.ProduceRequest
	for _, one := range writes {
		own := w.ProduceRequest(one.to.topic, one.to.index, one.batch.Bytes())
		if request == nil {
			request = own
		} else if last := &request.TopicData[len(request.TopicData)-1]; last.Name == one.to.topic {
			last.PartitionData = append(last.PartitionData, own.TopicData[0].PartitionData...)
		} else {
			request.TopicData = append(request.TopicData, own.TopicData...)
		}
	}
	if t != nil {
		request.TransactionalId = protocol.String(t.name)
	}
	return request
}

// produce sends rows until the leader has reached the coordinator, and judges the answer. t is nil for batches outside of transactions.
func (w *world) produce(t *transactor, version int16, writes ...write) {
	for _, one := range writes {
		w.Step("%+v writes %d records to %v in version %d", one.batch.Producer, len(one.batch.Records), one.to, version)
	}
	w.stepBegan = w.Wall()
	answer := scenario.AskAgain[*protocol.ProduceResponse](w.toLeader(writes[0].to.place), w.produceRequest(t, writes...), version,
		protocol.ErrNotEnoughReplicas, protocol.ErrConcurrentTransactions)
	if t != nil && t.isEnding() { // the batch has waited for that
		w.complete(t)
	}
	w.judgeProduce(t, version, answer, writes...)
}

func (w *world) judgeProduce(t *transactor, version int16, answer *protocol.ProduceResponse, writes ...write) {
	var rows []protocol.PartitionProduceResponse
	for _, topic := range answer.Responses {
		rows = append(rows, topic.PartitionResponses...)
	}
	scenario.Same(w.Run, "the number of rows in the answer to Produce", len(rows), len(writes))
	for i, one := range writes {
		what := fmt.Sprintf("a batch of %+v for %v", one.batch.Producer, one.to)
		stored, code := one.to.judge(one.batch)
		if code != protocol.ErrInvalidProducerEpoch && one.batch.Transactional && !one.to.isWithin(identityOf(one.batch)) {
			code = cmp.Or(w.admit(t, version, one), code)
		}
		must, may := one.to.overtakes(one.batch)
		if code == protocol.ErrNone && (must || may && rows[i].ErrorCode != protocol.ErrNone) {
			code = protocol.ErrOutOfOrderSequenceNumber
		}
		if w.expect(what, rows[i].ErrorCode, code); code != protocol.ErrNone {
			continue
		}
		if stored == nil {
			if stored = one.batch; rows[i].LogAppendTimeMs >= 0 {
				stored.ByBroker, stored.MaxTime = true, rows[i].LogAppendTimeMs
			}
			one.to.append(stored)
		}
		scenario.Same(w.Run, "the offset of "+what, rows[i].BaseOffset, stored.First)
		if stored.ByBroker {
			scenario.Same(w.Run, "the time of "+what, rows[i].LogAppendTimeMs, stored.MaxTime)
		}
	}
}

// admit returns the code for the first batch of a transaction in a partition. The leader asks the coordinator about that batch.
func (w *world) admit(t *transactor, version int16, one write) protocol.Error {
	if version < produceAddsSince && w.Setting("transaction.partition.verification.enable") == "false" {
		return protocol.ErrNone
	}
	if version >= produceAddsSince {
		one.to.noteAttempt(identityOf(one.batch), 0)
	} else {
		one.to.noteAttempt(identityOf(one.batch), one.batch.Producer.Sequence)
	}
	code := t.enlist(identityOf(one.batch), one.to.place, version >= produceAddsSince, w.stepBegan)
	switch {
	case code == protocol.ErrProducerFenced:
		return protocol.ErrInvalidProducerEpoch
	case code == protocol.ErrTransactionAbortable && version < produceAbortableSince:
		return protocol.ErrInvalidTxnState
	}
	return code
}

// drawOldVersion draws a version of Produce whose clients add partitions themselves.
func (w *world) drawOldVersion() int16 {
	return scenario.Pick(w, int16(w.Between(3, produceAbortableSince)), produceAbortableSince-1, produceAbortableSince)
}

// drawNewVersion draws a version of Produce whose clients do not.
func (w *world) drawNewVersion() int16 { return produceAddsSince + int16(w.Below(2)) }

// loseWrites cuts a partition's leader off, and sends it requests that no other replica gets. The leader truncates them when it is back.
// Then it leads again, and must know nothing of them.
func (w *world) loseWrites(p *partition, requests []protocol.Message) {
	if len(w.Partition(p.topic, p.index).ISR) < 3 {
		return
	}
	w.Calm()
	leader := w.leader(p.place)
	w.Step("broker %d is cut off, and takes %d requests for %v", leader, len(requests), p)
	w.Cut(leader)
	var sent []*scenario.Sent
	for _, request := range requests {
		sent = append(sent, w.Connect(leader, scenario.Who{}).Send(request, produceAbortableSince))
		w.Sleep(pause)
	}
	w.checkFetch(p)
	w.rejoin(leader, sent)
	w.Lead(p.topic, p.index, leader)
	w.Calm()
	w.recovered()
}

// rejoin waits until the broker that is cut off has been replaced, and lets it come back, at times in a new process.
// None of the requests to it may have gone well.
func (w *world) rejoin(broker int32, sent []*scenario.Sent) {
	w.Settle()
	crashes := w.OneIn(3)
	if crashes {
		w.Kill(broker)
	}
	if w.Mend(); crashes {
		w.Start(broker)
		w.Sleep(4 * time.Second) // followers wait so long for answers from the old process, and would fall out of sync
	}
	w.Calm()
	for _, s := range sent {
		if answer, err := s.Wait(); err == nil && scenario.Code(answer) == protocol.ErrNone {
			w.Wrong("a broker that was cut off has acknowledged what it could not replicate: %+v", answer)
		}
	}
}
