package records

// Each partition has one idempotent producer and two transactional ones. The model knows their sequences and their last batches. They are here
// for what they leave in a log: producers' state, markers, aborted transactions, and a last stable offset below the end.

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

const writersEach = 3 // the first is not transactional

type writer struct {
	next *scenario.Producer // nil: it has no id yet
	name string             // its transactional id
	open *transaction
	last offer          // what it sent last
	kept scenario.Batch // what the log made of that
}

// The last versions in which a producer adds partitions to its transaction itself.
const (
	explicitProduce = 11
	explicitTxn     = 3
)

func (w *world) writerOf(p *partition, slot int) *writer {
	x := &p.writers[slot]
	if x.next != nil {
		return x
	}
	request := protocol.NewInitProducerIdRequest()
	request.TransactionalId = protocol.NullString{}
	to := w.Any
	if slot > 0 {
		x.name = fmt.Sprintf("%v-%x-%d", p, p.id[:2], slot)
		request.TransactionalId, request.TransactionTimeoutMs = protocol.String(x.name), 900_000
		to = func() *scenario.Conn { return w.To(w.Coordinator(scenario.OfTransaction, x.name)) }
	}
	answer := scenario.AskAgain[*protocol.InitProducerIdResponse](to, request, explicitTxn,
		protocol.ErrCoordinatorLoadInProgress, protocol.ErrCoordinatorNotAvailable, protocol.ErrNotCoordinator)
	w.Expect(answer)
	x.next = &scenario.Producer{ID: answer.ProducerId, Epoch: answer.ProducerEpoch}
	return x
}

// sign makes a batch the writer's next one. Requires: the topic will take it.
func (x *writer) sign(b *scenario.Batch) {
	producer := *x.next
	b.Producer, b.Transactional = &producer, x.name != ""
	x.next.Sequence += int32(len(b.Records))
}

// writeOnce has the idempotent producer of a partition write a batch.
func (w *world) writeOnce(p *partition) {
	x, b := w.writerOf(p, 0), w.draw(p)
	x.sign(b)
	w.write(p, b)
	x.last, x.kept = offerOf(p, b), p.batches[len(p.batches)-1]
}

// writeAgain has that producer repeat its last batch, which must be answered as the first time.
func (w *world) writeAgain(p *partition) {
	x := &p.writers[0]
	if x.last.to == nil || x.kept.First < p.start {
		return
	}
	q := w.send(w.leader(p), produceZstdSince, x.last)
	if code, _ := w.verdict(q, x.last); code != protocol.ErrNone { // the settings have changed
		w.receive(q)
		return
	}
	row := w.answerTo(q)[0]
	scenario.Same(w.Run, "error and offset of a repeated batch", []any{row.ErrorCode, row.BaseOffset}, []any{protocol.ErrNone, x.kept.First})
	if p.stamps() && x.kept.ByBroker {
		scenario.Same(w.Run, "the append time of a repeated batch", row.LogAppendTimeMs, x.kept.MaxTime)
	}
}

// transact has one of the transactional producers of a partition write a batch, or end its transaction.
func (w *world) transact(p *partition) {
	x := w.writerOf(p, w.Between(1, writersEach-1))
	if x.open != nil && !w.OneIn(3) {
		w.endTransaction(p, x)
		return
	}
	add := protocol.NewAddPartitionsToTxnRequest()
	add.V3AndBelowTransactionalId, add.V3AndBelowProducerId, add.V3AndBelowProducerEpoch = x.name, x.next.ID, x.next.Epoch
	add.V3AndBelowTopics = []protocol.AddPartitionsToTxnTopic{{Name: p.name, Partitions: []int32{p.index}}}
	w.Expect(scenario.AskCoordinator[*protocol.AddPartitionsToTxnResponse](w.Run, scenario.OfTransaction, x.name, add, explicitTxn))
	if x.open == nil {
		x.open = &transaction{producer: x.next.ID, first: p.end, marker: open}
		p.transactions = append(p.transactions, x.open)
	}
	b := w.draw(p)
	x.sign(b)
	offers := []offer{offerOf(p, b)}
	request := produceRequest(offers, -1)
	request.TransactionalId = protocol.String(x.name)
	w.receive(w.sendAs(w.leader(p), request, explicitProduce, offers))
}

// endTransaction commits or aborts. The model takes the marker as the log has it, since the coordinator gives it its time.
func (w *world) endTransaction(p *partition, x *writer) {
	t := x.open
	x.open, t.marker, t.aborted = nil, p.end, !w.OneIn(3)
	w.Step("end the transaction from offset %d of %v; aborted: %t", t.first, p, t.aborted)
	request := protocol.NewEndTxnRequest()
	request.TransactionalId, request.ProducerId, request.ProducerEpoch, request.Committed = x.name, x.next.ID, x.next.Epoch, !t.aborted
	w.Expect(scenario.AskCoordinator[*protocol.EndTxnResponse](w.Run, scenario.OfTransaction, x.name, request, explicitTxn))
	w.awaitEnd(p, p.end+1)
	w.awaitCompletion(x)
	got := w.ReadBatches(p.name, p.index, p.end, false)
	if len(got) != 1 || !got[0].Control || got[0].Commits() == t.aborted || got[0].Producer.ID != t.producer {
		w.Wrong("%v has %+v where the marker belongs", p, got)
	}
	p.add(got[0])
	t.stable = p.limit(true)
}

// awaitCompletion waits until the coordinator has noted that the marker is written. After a restart before that it would write another one.
func (w *world) awaitCompletion(x *writer) {
	request := protocol.NewDescribeTransactionsRequest()
	request.TransactionalIds = []string{x.name}
	w.Within(scenario.Patience, func() string {
		answer := scenario.AskCoordinator[*protocol.DescribeTransactionsResponse](w.Run, scenario.OfTransaction, x.name, request, 0)
		if state := answer.TransactionStates[0].TransactionState; state != "CompleteCommit" && state != "CompleteAbort" {
			return "the transaction is in the state " + state
		}
		return ""
	})
}

// producers returns what the leader says of a partition's producers.
func (w *world) producers(p *partition) []protocol.ProducerState {
	request := protocol.NewDescribeProducersRequest()
	request.Topics = []protocol.DescribeProducersTopicRequest{{Name: p.name, PartitionIndexes: []int32{p.index}}}
	answer := scenario.Ask[*protocol.DescribeProducersResponse](w.To(w.leader(p)), request, 0)
	w.Expect(answer)
	return answer.Topics[0].Partitions[0].ActiveProducers
}
