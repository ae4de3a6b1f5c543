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

// markers writes the ends of transactions to their partitions, wherever these are led.
type markers struct{ handlers *Handlers }

const (
	markersPatience = 5 * time.Second        // how long another broker may take
	markersPause    = 100 * time.Millisecond // before partitions are tried again that have no marker yet
	markersVersion  = 2
)

// ending is one transaction whose markers are on their way.
type ending struct {
	markers *markers
	shard   *coordinator.Shard[*txn.Transactions]
	end     txn.End
	done    func()
	left    ordered.Map[string, []int32] // partitions that need one
	asked   int                          // requests without a response yet
	stopped bool                         // another coordinator ends it
}

// write calls done when every partition of the transaction has its marker. It goes on for as long as that takes, or until this broker
// coordinates the transaction no more.
func (m *markers) write(s *coordinator.Shard[*txn.Transactions], end txn.End, done func()) {
	m.handlers.env.Probe.Sometimes(env.MarkMarkersSent)
	e := &ending{markers: m, shard: s, end: end, done: done}
	for _, topic := range end.Topics {
		e.left.Set(topic.Name, topic.Partitions)
	}
	e.send()
}

// send asks the leaders of all partitions that are left.
func (e *ending) send() {
	h := e.markers.handlers
	if e.stopped || e.shard.IsOver() {
		return
	}
	e.asked = 1 // the round itself, until all requests are sent
	byLeader := ordered.Map[int32, *markerRequests]{}
	left := ordered.Map[string, []int32]{}
	for name, partitions := range e.left.All {
		topic := h.image().Topics.At(name)
		for _, id := range partitions {
			if topic == nil {
				break // it was deleted, and the records with it
			}
			p, known := topic.Partitions.Get(id)
			if !known {
				continue
			}
			left.Set(name, append(left.At(name), id))
			if _, there := h.image().Brokers.Get(p.Leader); there {
				e.addTo(&byLeader, p.Leader, name, id)
			}
		}
	}
	if e.left = left; left.Len() == 0 {
		e.finish()
		return
	}
	for leader, requests := range byLeader.All {
		for _, request := range requests.all {
			e.ask(leader, request)
		}
	}
	e.answered(nil)
}

// markerRequests are the requests of one round for one leader.
type markerRequests struct {
	all  []*protocol.WriteTxnMarkersRequest
	room int // elements that the last request can still take
}

// addTo adds a partition to the leader's last request, or to a new one if that is full (rule T7).
func (e *ending) addTo(byLeader *ordered.Map[int32, *markerRequests], leader int32, name string, partition int32) {
	requests := byLeader.At(leader)
	if requests == nil {
		requests = &markerRequests{}
		byLeader.Set(leader, requests)
	}
	needsRequest := requests.room < 2
	if mutant.On(mutant.MarkersUnsplit) && len(requests.all) > 0 {
		needsRequest = false
	}
	if needsRequest {
		requests.all = append(requests.all, &protocol.WriteTxnMarkersRequest{Markers: []protocol.WritableTxnMarker{{
			ProducerId: e.end.Producer, ProducerEpoch: e.end.Epoch, TransactionResult: e.end.Committed, CoordinatorEpoch: e.shard.Epoch(),
			TransactionVersion: int8(e.end.Version),
		}}})
		requests.room = e.markers.handlers.elementsMax(protocol.KeyWriteTxnMarkers) - 1
		e.asked++
	}
	marker := &requests.all[len(requests.all)-1].Markers[0]
	if n := len(marker.Topics); n == 0 || marker.Topics[n-1].Name != name {
		marker.Topics = append(marker.Topics, protocol.WritableTxnMarkerTopic{Name: name})
		requests.room--
	}
	topic := &marker.Topics[len(marker.Topics)-1]
	topic.PartitionIndexes = append(topic.PartitionIndexes, partition)
	requests.room--
}

func (e *ending) ask(leader int32, request *protocol.WriteTxnMarkersRequest) {
	h := e.markers.handlers
	if leader == h.options.Self {
		h.writeMarkers(request, e.answered)
		return
	}
	peer := h.transactions.peers.to(leader)
	if peer == nil {
		h.env.Loop.Later(func() { e.answered(nil) })
		return
	}
	peer.Ask(request, markersVersion, markersPatience).Then(func(reply *wire.Reply, err error) {
		if err != nil {
			e.answered(nil)
			return
		}
		e.answered(reply.Message.(*protocol.WriteTxnMarkersResponse))
		reply.Release()
	})
}

// answered takes account of a broker's answer, or that there was none. The last one ends the round.
func (e *ending) answered(answer *protocol.WriteTxnMarkersResponse) {
	if answer != nil {
		for _, marker := range answer.Markers {
			for i := range marker.Topics {
				e.note(&marker.Topics[i])
			}
		}
	}
	if e.asked--; e.asked > 0 || e.stopped {
		if answer != nil {
			e.markers.handlers.env.Probe.Sometimes(env.MarkMarkersHalf)
		}
		return
	}
	if e.left.Len() == 0 {
		e.finish()
		return
	}
	loop := e.markers.handlers.env.Loop
	loop.At(loop.Now().Add(markersPause), e.send)
}

func (e *ending) finish() {
	e.markers.handlers.env.Probe.Sometimes(env.MarkMarkersWritten)
	if mutant.On(mutant.EndedNotedLate) {
		loop := e.markers.handlers.env.Loop
		loop.At(loop.Now().Add(2*time.Second), e.done)
		return
	}
	e.done()
}

// note takes the partitions off the list that have their marker. One where the producer has a later epoch has had it: the coordinator gives
// none before the transaction is complete.
func (e *ending) note(topic *protocol.WritableTxnMarkerTopicResult) {
	written := make(map[int32]bool, len(topic.Partitions))
	for _, p := range topic.Partitions {
		switch code := p.ErrorCode; {
		case errors.Is(code, protocol.ErrTransactionCoordinatorFenced):
			e.stopped = true
		case code == protocol.ErrNone, errors.Is(code, protocol.ErrInvalidProducerEpoch):
			written[p.PartitionIndex] = true
		}
	}
	left := slices.DeleteFunc(e.left.At(topic.Name), func(p int32) bool { return written[p] })
	if e.left.Set(topic.Name, left); len(left) == 0 {
		e.left.Delete(topic.Name)
	}
}
