package queues

// The model of a partition tracks each offset of its log: its batch, its age, and whether it is a
// marker or part of a transaction. A record's value is derived from its position, so the model need
// not store it.

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
)

type partition struct {
	topic     string
	id        protocol.UUID
	index     int32
	entries   []entry // by offset
	start     int64
	producer  *scenario.Producer // writes the partition's transactions; nil until the first one
	isDeleted bool
}

type entry struct {
	batch int64 // the first offset of its batch
	time  int64
	kind  entryKind
}

type entryKind int8

const (
	dataEntry entryKind = iota // non-transactional or committed
	openTxnEntry
	abortedEntry
	markerEntry
)

// createTopic creates a topic and returns its partitions.
func createTopic(r *scenario.Run, name string, count int, settings ...string) (all []*partition) {
	id := r.MakeTopic(name, int32(count), settings...)
	for i := range int32(count) {
		all = append(all, &partition{topic: name, id: id, index: i})
	}
	return all
}

func (p *partition) String() string { return fmt.Sprintf("%s-%d", p.topic, p.index) }

func (p *partition) end() int64 { return int64(len(p.entries)) }

func (p *partition) leader(r *scenario.Run) int32 {
	if p.isDeleted {
		return -1
	}
	return r.Leader(p.topic, p.index)
}

func (p *partition) lastStableOffset() int64 {
	for at, e := range p.entries {
		if e.kind == openTxnEntry {
			return int64(at)
		}
	}
	return p.end()
}

// recordAt returns the record at an offset.
func (p *partition) recordAt(at int64) scenario.Record {
	return scenario.Record{
		Offset: at, Time: p.entries[at].time, Key: fmt.Append(nil, at), Value: fmt.Appendf(nil, "%v@%d", p, at),
		Headers: []kmsg.Header{{Key: "own", Value: fmt.Append(nil, at%7)}},
	}
}

// newBatch adds a batch of count records to the model, and returns it.
func (p *partition) newBatch(r *scenario.Run, count int, age time.Duration, kind entryKind) *scenario.Batch {
	b, first := &scenario.Batch{Codec: scenario.Codec(r.Below(4))}, p.end()
	for i := range int64(count) {
		p.entries = append(p.entries, entry{batch: first, time: r.Wall() - age.Milliseconds() + i, kind: kind})
		b.Records = append(b.Records, p.recordAt(first+i))
	}
	return b
}

// write appends a batch of count records.
func (p *partition) write(r *scenario.Run, count int, age time.Duration) {
	first := p.end()
	r.Step("write %d records to %v at %d", count, p, first)
	scenario.Same(r, "base offset of a batch", r.Write(p.topic, p.index, p.newBatch(r, count, age, dataEntry)), first)
}

// produceVersion is the last version in which a producer adds partitions explicitly.
const produceVersion = 11

// writeTransactional appends a transactional batch, starting a transaction if none is open.
func (p *partition) writeTransactional(r *scenario.Run, count int) {
	id := p.String()
	r.Step("write %d records to %v at %d in a transaction", count, p, p.end())
	if p.producer == nil {
		producer := ops.InitTransactions(r, id, 800*time.Second)
		p.producer = &producer
	}
	ops.AddPartition(r, id, *p.producer, p.topic, p.index)
	b := p.newBatch(r, count, 0, openTxnEntry)
	b.Producer, b.Transactional = p.producer, true
	request := r.ProduceRequest(p.topic, p.index, b.Bytes())
	request.TransactionalId = protocol.String(id)
	r.Expect(scenario.CallWithRetry[*protocol.ProduceResponse](func() *scenario.Conn { return r.To(p.leader(r)) }, request, produceVersion,
		protocol.ErrNotEnoughReplicas))
	p.producer.Sequence += int32(count)
}

// endTransaction ends the open transaction, if any, and waits for its marker.
func (p *partition) endTransaction(r *scenario.Run, commits bool) {
	if p.lastStableOffset() == p.end() {
		return
	}
	r.Step("end the transaction in %v at %d, commit: %t", p, p.end(), commits)
	ops.EndTransaction(r, p.String(), *p.producer, commits, ops.ExplicitTxnVersion)
	for i := range p.entries {
		if e := &p.entries[i]; e.kind == openTxnEntry && commits {
			e.kind = dataEntry
		} else if e.kind == openTxnEntry {
			e.kind = abortedEntry
		}
	}
	p.entries = append(p.entries, entry{batch: p.end(), kind: markerEntry})
	r.Within(scenario.RecoveryTimeout, func() string {
		return diff("last stable offset", r.Offset(p.topic, p.index, scenario.End, true), p.end())
	})
}

// deleteBefore advances the log start offset.
func (p *partition) deleteBefore(r *scenario.Run, at int64) {
	r.Step("delete the records of %v before %d", p, at)
	ops.DeleteRecords(r, p.topic, p.index, at)
	p.start = at
}

// diff describes how two values differ, or returns "".
func diff[T comparable](what string, got, want T) string {
	if got == want {
		return ""
	}
	return what + ": " + violation.Mismatch(got, want)
}
