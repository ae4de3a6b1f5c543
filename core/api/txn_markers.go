package api

import (
	"errors"
	"slices"
	"time"

	"barnabas/core/coordinator"
	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/txn"
	"barnabas/core/wire"
)

// markerSender sends the commit or abort markers of transactions to the leaders of their
// partitions.
type markerSender struct{ handlers *Handlers }

const (
	markerTimeout          = 5 * time.Second        // for another broker's response
	markerBackoff          = 100 * time.Millisecond // between rounds
	writeTxnMarkersVersion = 2
)

// pendingMarkers tracks the markers of one completing transaction.
type pendingMarkers struct {
	sender    *markerSender
	shard     *coordinator.Shard[*txn.Transactions]
	end       txn.Marker
	done      func()
	remaining ordered.Map[string, []int32] // partitions without a marker yet, by topic
	inFlight  int                          // requests without a response yet
	isFenced  bool                         // a newer coordinator has taken over
}

// write calls done when every partition of the transaction has its marker. It retries indefinitely,
// unless this broker stops being the transaction's coordinator.
func (m *markerSender) write(s *coordinator.Shard[*txn.Transactions], end txn.Marker, done func()) {
	m.handlers.env.Probe.Sometimes(env.ProbeMarkersSent)
	e := &pendingMarkers{sender: m, shard: s, end: end, done: done}
	for _, topic := range end.Topics {
		e.remaining.Set(topic.Name, topic.Partitions)
	}
	e.sendRound()
}

// sendRound sends markers to the leaders of all remaining partitions.
func (e *pendingMarkers) sendRound() {
	h := e.sender.handlers
	if e.isFenced || e.shard.HasResigned() {
		return
	}
	e.inFlight = 1 // keeps the round open until all requests are sent
	byLeader := ordered.Map[int32, *markerRequests]{}
	left := ordered.Map[string, []int32]{}
	for name, partitions := range e.remaining.All {
		topic := h.image().Topics.At(name)
		for _, id := range partitions {
			if topic == nil {
				break // the topic was deleted, and its records with it
			}
			p, known := topic.Partitions.Get(id)
			if !known {
				continue
			}
			left.Set(name, append(left.At(name), id))
			if _, there := h.image().Brokers.Get(p.Leader); there {
				e.addPartition(&byLeader, p.Leader, name, id)
			}
		}
	}
	if e.remaining = left; left.Len() == 0 {
		e.finish()
		return
	}
	for leader, requests := range byLeader.All {
		for _, request := range requests.all {
			e.sendTo(leader, request)
		}
	}
	e.onResponse(nil)
}

// markerRequests are the requests of one round for one leader.
type markerRequests struct {
	all      []*protocol.WriteTxnMarkersRequest
	capacity int // elements that the last request can still take
}

// addPartition adds a partition to the leader's last request, or to a new one if that is full (rule
// T7).
func (e *pendingMarkers) addPartition(byLeader *ordered.Map[int32, *markerRequests], leader int32, name string, partition int32) {
	requests := byLeader.At(leader)
	if requests == nil {
		requests = &markerRequests{}
		byLeader.Set(leader, requests)
	}
	needsRequest := requests.capacity < 2
	if mutant.On(mutant.MarkersUnsplit) && len(requests.all) > 0 {
		needsRequest = false
	}
	if needsRequest {
		requests.all = append(requests.all, &protocol.WriteTxnMarkersRequest{Markers: []protocol.WritableTxnMarker{{
			ProducerId: e.end.Producer, ProducerEpoch: e.end.Epoch, TransactionResult: e.end.Committed, CoordinatorEpoch: e.shard.Epoch(),
			TransactionVersion: int8(e.end.Version),
		}}})
		requests.capacity = e.sender.handlers.maxRequestElements(protocol.KeyWriteTxnMarkers) - 1
		e.inFlight++
	}
	marker := &requests.all[len(requests.all)-1].Markers[0]
	if n := len(marker.Topics); n == 0 || marker.Topics[n-1].Name != name {
		marker.Topics = append(marker.Topics, protocol.WritableTxnMarkerTopic{Name: name})
		requests.capacity--
	}
	topic := &marker.Topics[len(marker.Topics)-1]
	topic.PartitionIndexes = append(topic.PartitionIndexes, partition)
	requests.capacity--
}

func (e *pendingMarkers) sendTo(leader int32, request *protocol.WriteTxnMarkersRequest) {
	h := e.sender.handlers
	if leader == h.options.Self {
		h.writeMarkers(request, e.onResponse)
		return
	}
	peer := h.transactions.peers.get(leader)
	if peer == nil {
		h.env.Loop.Later(func() { e.onResponse(nil) })
		return
	}
	peer.Send(request, writeTxnMarkersVersion, markerTimeout).Then(func(reply *wire.Reply, err error) {
		if err != nil {
			e.onResponse(nil)
			return
		}
		e.onResponse(reply.Message.(*protocol.WriteTxnMarkersResponse))
		reply.Release()
	})
}

// onResponse handles one leader's response, which is nil if the request failed. The last one ends
// the round.
func (e *pendingMarkers) onResponse(response *protocol.WriteTxnMarkersResponse) {
	if response != nil {
		for _, marker := range response.Markers {
			for i := range marker.Topics {
				e.removeWritten(&marker.Topics[i])
			}
		}
	}
	if e.inFlight--; e.inFlight > 0 || e.isFenced {
		if response != nil {
			e.sender.handlers.env.Probe.Sometimes(env.ProbeMarkersPartlyWritten)
		}
		return
	}
	if e.remaining.Len() == 0 {
		e.finish()
		return
	}
	loop := e.sender.handlers.env.Loop
	loop.At(loop.Now().Add(markerBackoff), e.sendRound)
}

func (e *pendingMarkers) finish() {
	e.sender.handlers.env.Probe.Sometimes(env.ProbeMarkersWritten)
	if mutant.On(mutant.EndedNotedLate) {
		e.finishLate()
		return
	}
	e.done()
}

// removeWritten removes the partitions that have their marker from remaining.
// INVALID_PRODUCER_EPOCH counts as written, because the coordinator issues no newer epoch before
// the transaction is complete.
func (e *pendingMarkers) removeWritten(topic *protocol.WritableTxnMarkerTopicResult) {
	written := make(map[int32]bool, len(topic.Partitions))
	for _, p := range topic.Partitions {
		if mutant.On(mutant.MarkerErrorFatal) && p.ErrorCode == protocol.ErrKafkaStorageError {
			e.isFenced = true
		}
		switch code := p.ErrorCode; {
		case errors.Is(code, protocol.ErrTransactionCoordinatorFenced):
			e.isFenced = true
		case code == protocol.ErrNone, errors.Is(code, protocol.ErrInvalidProducerEpoch):
			written[p.PartitionIndex] = true
		}
	}
	left := slices.DeleteFunc(e.remaining.At(topic.Name), func(p int32) bool { return written[p] })
	if e.remaining.Set(topic.Name, left); len(left) == 0 {
		e.remaining.Delete(topic.Name)
	}
}
