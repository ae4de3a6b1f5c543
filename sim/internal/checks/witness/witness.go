// Package witness records the black-box history of a run: sends and their outcomes, polls, and
// queries for log start and end offsets. Package linearizability checks it in the same way as
// histories of real brokers. The ledger sees more, and sooner, but each of the two must find a data
// loss bug on its own (rule O5).
//
// The witness checks nothing itself. It omits empty polls, which are frequent and uninformative.
package witness

import (
	"fmt"
	"math"

	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/internal/checks/ledger"
)

// Witness collects the client history of one run: each operation with its times and outcome.
type Witness struct {
	now          func() task.Instant
	history      linearizability.History
	partitions   map[ledger.Partition]uint32
	topics       map[string]bool // the topics of partitions
	hasForgotten bool
	producers    []producer // indexed by the ledger's producer numbers
	readers      []reader
	undecodable  uint32                // payloads that were not ledger values
	topicRecords map[topicChange]int64 // the metadata offset of each committed change
}

// producer maps a ledger producer to a client of the history.
type producer struct {
	client      uint32
	partition   uint32
	lossy       bool
	retryClient uint32 // the client that reports conflicting retry responses, or noClient
}

const noClient = math.MaxUint32

// Reader identifies a consumer.
type Reader int

// reader maps a consumer to a client of the history.
type reader struct {
	client          uint32
	partition       uint32
	seekOffset      int64 // the offset that it last seeked to, or -1 if it continues
	pollStart       task.Instant
	lastPoll        int // history index of its last poll, or -1 if that was empty
	lastPollStart   task.Instant
	lastPollEnd     task.Instant
	polledSinceSeek bool
}

// Sent identifies a batch that was sent.
type Sent int

// New returns a witness with an empty history.
func New(now func() task.Instant) *Witness {
	return &Witness{now: now, partitions: make(map[ledger.Partition]uint32), topics: make(map[string]bool)}
}

// History returns the recorded history.
func (w *Witness) History() *linearizability.History { return &w.history }

// HasTopic reports whether the history has a partition of the topic.
func (w *Witness) HasTopic(name string) bool { return w.topics[name] }

func (w *Witness) partitionIndex(p ledger.Partition) uint32 {
	number, ok := w.partitions[p]
	if !ok {
		name := p.String()
		if p.Incarnation > 0 {
			name = fmt.Sprintf("%s#%d", name, p.Incarnation)
		}
		number = w.history.AddPartition(linearizability.Partition{Name: name})
		w.partitions[p], w.topics[p.Topic] = number, true
	}
	return number
}

// AddProducer registers a producer. Producers must be added in the order of their ledger numbers.
func (w *Witness) AddProducer(c ledger.ProducerClass) {
	class := linearizability.Retrying
	switch {
	case c.Idempotent:
		class = linearizability.Idempotent
	case c.NoRetries:
		class = linearizability.Plain
	}
	w.producers = append(w.producers, producer{
		client:    w.history.AddClient(linearizability.Client{Class: class, Lossy: !c.DurableAcks}),
		partition: w.partitionIndex(c.Partition), lossy: !c.DurableAcks, retryClient: noClient,
	})
}

// AddReader registers a consumer of the partition, starting at offset 0.
func (w *Witness) AddReader(p ledger.Partition) Reader {
	w.readers = append(w.readers, reader{client: w.AddClient(), partition: w.partitionIndex(p)})
	return Reader(len(w.readers) - 1)
}

// AddClient registers a client that neither produces nor consumes.
func (w *Witness) AddClient() uint32 { return w.history.AddClient(linearizability.Client{}) }

// MarkExpiring records that retention or DeleteRecords may remove old records of the partition.
func (w *Witness) MarkExpiring(p ledger.Partition) {
	w.history.Partitions[w.partitionIndex(p)].Expires = true
}

// historyValue converts a ledger value to a history value.
func (w *Witness) historyValue(v ledger.Value) linearizability.Value {
	return linearizability.MakeValue(w.producers[v.Producer].client, v.Number)
}

// Send records the first attempt to send a batch. Its outcome is unknown until Acked or Failed is
// called, which may never happen.
func (w *Witness) Send(values []ledger.Value) Sent {
	p := &w.producers[values[0].Producer]
	return Sent(w.history.Add(linearizability.Operation{
		Kind: linearizability.Send, Outcome: linearizability.Unknown, Client: p.client, Partition: p.partition,
		Epoch: linearizability.NoEpoch, Offset: -1, First: w.historyValue(values[0]), Count: int32(len(values)),
		Call: int64(w.now()), Return: linearizability.Never,
	}))
}

// Acked records that the batch was acknowledged at the base offset.
func (w *Witness) Acked(s Sent, base int64) {
	o := &w.history.Operations[s]
	switch o.Outcome {
	case linearizability.Unknown:
		o.Outcome, o.Offset, o.Return = linearizability.OK, base, int64(w.now())
	case linearizability.OK:
		if o.Offset != base {
			w.ackedElsewhere(*o, base)
		}
	}
}

// ackedElsewhere records that a retry was acknowledged at a different offset, as a poll that saw
// the batch there.
func (w *Witness) ackedElsewhere(send linearizability.Operation, base int64) {
	p := &w.producers[w.producerIndex(send.Client)]
	if p.lossy {
		return
	}
	if p.retryClient == noClient {
		p.retryClient = w.AddClient()
	}
	w.history.Add(linearizability.Operation{
		Kind: linearizability.Poll, Client: p.retryClient, Partition: p.partition, Epoch: linearizability.NoEpoch, Offset: base,
		Call: int64(w.now()), Return: int64(w.now()),
		Runs: []linearizability.Run{{Offset: base, First: send.First, Count: send.Count, Epoch: linearizability.NoEpoch}},
	})
}

func (w *Witness) producerIndex(client uint32) int {
	for i := range w.producers {
		if w.producers[i].client == client {
			return i
		}
	}
	panic("no such producer")
}

// Failed records that the batch was definitely not appended, because every attempt was rejected.
func (w *Witness) Failed(s Sent) {
	o := &w.history.Operations[s]
	o.Outcome, o.Return = linearizability.Failed, int64(w.now())
}

// Seek records that the consumer chose a new position.
func (w *Witness) Seek(r Reader, offset int64) {
	w.readers[r].seekOffset, w.readers[r].polledSinceSeek = offset, false
}

// Poll records the start of a poll.
func (w *Witness) Poll(r Reader) { w.readers[r].pollStart = w.now() }

// Polled records the result of the poll that Poll started. records calls visit for each record.
// epoch is that of the leader that served them, or -1 if it is unknown. A batch's own epoch
// identifies only the leader that appended it.
func (w *Witness) Polled(r Reader, epoch int32, records func(visit func(offset int64, payload []byte))) {
	reader := &w.readers[r]
	reader.polledSinceSeek, reader.lastPoll = true, -1
	reader.lastPollStart, reader.lastPollEnd = reader.pollStart, w.now()
	var runs []linearizability.Run
	records(func(offset int64, payload []byte) { runs = w.appendToRuns(runs, offset, epoch, payload) })
	if len(runs) == 0 {
		return
	}
	reader.lastPoll = w.history.Add(linearizability.Operation{
		Kind: linearizability.Poll, Client: reader.client, Partition: reader.partition, Epoch: linearizability.NoEpoch,
		Offset: reader.seekOffset, Call: int64(reader.pollStart), Return: int64(w.now()), Runs: runs,
	})
	reader.seekOffset = -1
}

// appendToRuns adds a record to runs.
func (w *Witness) appendToRuns(runs []linearizability.Run, offset int64, epoch int32, payload []byte) []linearizability.Run {
	v := w.decode(payload)
	if n := len(runs); n > 0 {
		if last := &runs[n-1]; last.Offset+int64(last.Count) == offset && last.First+linearizability.Value(last.Count) == v {
			last.Count++
			return runs
		}
	}
	return append(runs, linearizability.Run{Offset: offset, First: v, Count: 1, Epoch: epoch})
}

// decode returns the value of a payload. An invalid payload gets a unique value that no producer
// has sent.
func (w *Witness) decode(payload []byte) linearizability.Value {
	v, ok := ledger.Decode(payload)
	if !ok || int(v.Producer) >= len(w.producers) {
		w.undecodable++
		return linearizability.MakeValue(noClient-1, w.undecodable)
	}
	return w.historyValue(v)
}

// MarkFinalPoll records that the consumer's last poll reached the log end, and that nothing further
// was acknowledged.
func (w *Witness) MarkFinalPoll(r Reader) {
	reader := &w.readers[r]
	if !reader.polledSinceSeek {
		return
	}
	if reader.lastPoll < 0 {
		reader.lastPoll = w.history.Add(linearizability.Operation{
			Kind: linearizability.Poll, Client: reader.client, Partition: reader.partition, Epoch: linearizability.NoEpoch,
			Offset: reader.seekOffset, Call: int64(reader.lastPollStart), Return: int64(reader.lastPollEnd),
		})
	}
	w.history.Operations[reader.lastPoll].Final = true
}

// Earliest records a query for the log start offset that began at call.
func (w *Witness) Earliest(r Reader, call task.Instant, offset int64) {
	reader := &w.readers[r]
	w.history.Add(linearizability.Operation{
		Kind: linearizability.Earliest, Client: reader.client, Partition: reader.partition, Epoch: linearizability.NoEpoch,
		Offset: offset, Call: int64(call), Return: int64(w.now()),
	})
}

// Latest records a query for the log end offset that began at call, and the epoch of the leader
// that responded.
func (w *Witness) Latest(r Reader, call task.Instant, offset int64, epoch int32) {
	reader := &w.readers[r]
	w.history.Add(linearizability.Operation{
		Kind: linearizability.Latest, Client: reader.client, Partition: reader.partition, Epoch: epoch,
		Offset: offset, Call: int64(call), Return: int64(w.now()),
	})
}

// Register records an operation on a register that began at call. Definite failures carry no
// information and are omitted.
func (w *Witness) Register(kind linearizability.Kind, client uint32, call task.Instant, key, value string, outcome linearizability.Outcome) {
	if outcome == linearizability.Failed {
		return
	}
	ret := int64(w.now())
	if outcome == linearizability.Unknown {
		ret = linearizability.Never
	}
	w.history.Add(linearizability.Operation{
		Kind: kind, Outcome: outcome, Client: client, Epoch: linearizability.NoEpoch, Offset: -1, Call: int64(call), Return: ret,
		Register: &linearizability.Register{Key: key, Value: value, Metadata: -1},
	})
}
