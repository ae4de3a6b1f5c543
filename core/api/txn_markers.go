package api

import (
	"time"

	"barnabas/core/coordinator"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/simhook"
	"barnabas/core/txn"
)

// markerSender sends the commit or abort markers of transactions to the leaders of their
// partitions.
type markerSender struct {
	handlers *Handlers
	batcher  *peerBatcher
}

const (
	markerTimeout          = 5 * time.Second        // for another broker's response
	markerBackoff          = 100 * time.Millisecond // before a partition's next attempt
	writeTxnMarkersVersion = 2
)

// pendingMarkers tracks the markers of one completing transaction. Each partition has one attempt at
// a time, so the transaction cannot complete while a copy of a marker still waits to be sent. Without
// KIP-890, that copy would end the producer's next transaction.
type pendingMarkers struct {
	sender    *markerSender
	shard     *coordinator.Shard[*txn.Transactions]
	marker    protocol.WritableTxnMarker // without topics
	done      func()
	remaining int                // partitions without a marker yet
	failed    []awaitedPartition // those that wait for the next retry
	isFenced  bool               // a newer coordinator has taken over
}

// write calls done when every partition of the transaction has its marker. It retries indefinitely,
// unless this broker stops being the transaction's coordinator.
func (m *markerSender) write(s *coordinator.Shard[*txn.Transactions], end txn.Marker, done func()) {
	m.handlers.env.Probe.Hit(simhook.ProbeMarkersSent)
	e := &pendingMarkers{sender: m, shard: s, done: done, marker: protocol.WritableTxnMarker{
		ProducerId: end.Producer, ProducerEpoch: end.Epoch, TransactionResult: end.Committed,
		CoordinatorEpoch: s.Epoch(), TransactionVersion: int8(end.Version),
	}}
	e.remaining = 1 // keeps the transaction from completing until all partitions are counted
	for _, topic := range end.Topics {
		for _, index := range topic.Partitions {
			e.remaining++
			e.send(awaitedPartition{topic.Name, index})
		}
	}
	e.countDown()
}

func (e *pendingMarkers) isObsolete() bool { return e.isFenced || e.shard.HasResigned() }

// send makes one attempt to write a partition's marker.
func (e *pendingMarkers) send(to awaitedPartition) {
	h := e.sender.handlers
	if e.isObsolete() {
		return
	}
	if !h.partitionExists(to.topic, to.index) { // the topic was deleted, and its records with it
		e.countDown()
		return
	}
	leader := h.image().Topics.At(to.topic).Partitions.At(to.index).Leader
	if leader == h.options.Self {
		h.writeMarker(&e.marker, to.topic, to.index, nil, func(err error) {
			code, _ := errorCode(err)
			e.onResult(to, code)
		})
		return
	}
	call := &peerCall{
		class: callClass{codec: markerCodec{}}, awaits: to, work: &e.marker, isObsolete: e.isObsolete,
		elements: 3, // at most a marker, a topic and a partition
		done: func(result any) {
			code, hasResponse := result.(protocol.Error)
			if !hasResponse {
				code = protocol.ErrRequestTimedOut
			}
			e.onResult(to, code)
		},
	}
	if mutant.On(mutant.MarkersUnsplit) {
		call.elements = 0
	}
	e.sender.batcher.send(leader, call)
}

// onResult ends an attempt. INVALID_PRODUCER_EPOCH counts as written, because the coordinator issues
// no newer epoch before the transaction is complete.
func (e *pendingMarkers) onResult(to awaitedPartition, code protocol.Error) {
	h := e.sender.handlers
	if mutant.On(mutant.MarkerErrorFatal) && code == protocol.ErrKafkaStorageError {
		e.isFenced = true
	}
	switch code {
	case protocol.ErrTransactionCoordinatorFenced:
		e.isFenced = true
	case protocol.ErrNone, protocol.ErrInvalidProducerEpoch:
		if e.remaining > 1 {
			h.env.Probe.Hit(simhook.ProbeMarkersPartlyWritten)
		}
		e.countDown()
	default:
		e.failed = append(e.failed, to)
		if len(e.failed) == 1 {
			h.env.Loop.At(h.env.Loop.Now().Add(markerBackoff), e.retry)
		}
	}
}

// retry sends the failed markers together, so that they share requests again.
func (e *pendingMarkers) retry() {
	failed := e.failed
	e.failed = nil
	for _, to := range failed {
		e.send(to)
	}
}

func (e *pendingMarkers) countDown() {
	e.remaining--
	if e.remaining == 0 {
		e.finish()
	}
}

func (e *pendingMarkers) finish() {
	e.sender.handlers.env.Probe.Hit(simhook.ProbeMarkersWritten)
	if mutant.On(mutant.EndedNotedLate) {
		e.finishLate()
		return
	}
	e.done()
}

// markerCodec is the batchCodec for markers. A call is one marker for one partition.
type markerCodec struct{}

func (markerCodec) encode(calls []*peerCall) (protocol.Message, int16) {
	m := &protocol.WriteTxnMarkersRequest{}
	for i, c := range calls {
		if i == 0 || c.work != calls[i-1].work {
			m.Markers = append(m.Markers, *c.work.(*protocol.WritableTxnMarker))
		}
		marker := &m.Markers[len(m.Markers)-1]
		if n := len(marker.Topics); n == 0 || marker.Topics[n-1].Name != c.awaits.topic {
			marker.Topics = append(marker.Topics, protocol.WritableTxnMarkerTopic{Name: c.awaits.topic})
		}
		topic := &marker.Topics[len(marker.Topics)-1]
		topic.PartitionIndexes = append(topic.PartitionIndexes, c.awaits.index)
	}
	return m, writeTxnMarkersVersion
}

func (markerCodec) decode(calls []*peerCall, response protocol.Message) []callResult {
	results := make([]callResult, 0, len(calls))
	for _, marker := range response.(*protocol.WriteTxnMarkersResponse).Markers {
		for _, topic := range marker.Topics {
			for _, p := range topic.Partitions {
				if i := len(results); i == len(calls) || calls[i].awaits != (awaitedPartition{topic.Name, p.PartitionIndex}) {
					return nil
				}
				results = append(results, callResult{p.ErrorCode, p.ErrorCode == errUnfinished})
			}
		}
	}
	return results
}
