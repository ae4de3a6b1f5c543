package api

import (
	"errors"

	"barnabas/core/event"
	"barnabas/core/internal/history"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/wire"
)

// writeTxnMarkers appends commit or abort markers to partitions that this broker leads. Transaction
// coordinators send it, and so do administrators who abort a hanging transaction (KIP-664).
//
// Key 27, versions 1–2 (flexible).
//
//   - The response is sent once the markers are committed. A broker may get it earlier (rule T10).
//   - A marker with a stale producer epoch or coordinator epoch is rejected.
func (h *Handlers) writeTxnMarkers(r *wire.Request, m *protocol.WriteTxnMarkersRequest) {
	if !h.isClusterAuthorized(r, OperationAlter) && !h.AllowsCluster(r, OperationClusterAction) {
		h.reject(r, protocol.ErrClusterAuthorizationFailed)
		return
	}
	response, count := rejectWriteTxnMarkers(m, errUnfinished), 0
	for _, marker := range m.Markers {
		for _, topic := range marker.Topics {
			count += len(topic.PartitionIndexes)
		}
	}
	partial := h.newPartialResponse(r, count, func() { r.Respond(response, nil) })
	origin := &markerOrigin{r, partial}
	for i, marker := range response.Markers {
		for _, topic := range marker.Topics {
			for k := range topic.Partitions {
				cell := &topic.Partitions[k]
				h.writeMarker(&m.Markers[i], topic.Name, cell.PartitionIndex, origin, func(err error) {
					partial.finish(func() { cell.ErrorCode, _ = errorCode(err) })
				})
			}
		}
	}
}

func rejectWriteTxnMarkers(m *protocol.WriteTxnMarkersRequest, err error) *protocol.WriteTxnMarkersResponse {
	response := &protocol.WriteTxnMarkersResponse{}
	code, _ := errorCode(err)
	for _, marker := range m.Markers {
		row := protocol.WritableTxnMarkerResult{ProducerId: marker.ProducerId}
		for _, topic := range marker.Topics {
			result := protocol.WritableTxnMarkerTopicResult{Name: topic.Name}
			for _, index := range topic.PartitionIndexes {
				result.Partitions = append(result.Partitions, protocol.WritableTxnMarkerPartitionResult{PartitionIndex: index, ErrorCode: code})
			}
			row.Topics = append(row.Topics, result)
		}
		response.Markers = append(response.Markers, row)
	}
	return response
}

// markerOrigin is the request that a marker has arrived in.
type markerOrigin struct {
	request  *wire.Request
	response *partialResponse
}

// writeMarker appends a marker to one partition, and calls done when it is committed. origin is nil for
// a marker of this broker's coordinator. A marker that its sender may have abandoned is dropped, because
// its retry may have overtaken it and the next transaction may have begun (rule T11).
func (h *Handlers) writeMarker(m *protocol.WritableTxnMarker, topic string, index int32, origin *markerOrigin, done func(error)) {
	p, err := h.findReplica(nil, OperationClusterAction, topic, protocol.UUID{}, index)
	if err == nil {
		err = p.CheckLeader(-1)
	}
	if err == nil && origin != nil && origin.request.Predates(int64(p.LeaderSince())) {
		err = protocol.ErrNotLeaderOrFollower
	}
	if err != nil {
		done(err)
		return
	}
	marker := record.Marker{Committed: m.TransactionResult && h.mayCommit(p.Log, m), CoordinatorEpoch: m.CoordinatorEpoch}
	if topic == offsetsTopic {
		h.completeGroupTxn(m, p, marker, done)
		return
	}
	if err := p.Log.CheckMarker(m.ProducerId, m.ProducerEpoch, m.CoordinatorEpoch, int16(m.TransactionVersion)); err != nil {
		done(err)
		return
	}
	if mutant.On(mutant.MarkerRepeatAnsweredEarly) && p.Log.TransactionStart(m.ProducerId) < 0 {
		done(nil)
		return
	}
	batch := record.AppendMarker(nil, marker, m.ProducerId, m.ProducerEpoch, int64(h.env.Clock.Wall()))
	header, _ := record.ParseHeader(batch)
	at, err := p.Append(batch, header, replica.AcksAll)
	switch {
	case errors.Is(err, storage.ErrBusy):
		p.AwaitJournalSpace(func() {
			if origin != nil && (origin.response.isSent || origin.request.Closed()) {
				done(errUnfinished)
				return
			}
			h.writeMarker(m, topic, index, origin, done)
		})
	case err != nil:
		done(err)
	default:
		fenceAborted(p, m, marker)
		h.env.Probe.Hit(simhook.ProbeMarkerAppended)
		if mutant.On(mutant.MarkerConfirmedEarly) {
			p.Await(at, replica.AcksLeader, replica.NewWait(done))
			return
		}
		p.Await(at, replica.AcksAll, replica.NewWait(done))
	}
}

// fenceAborted keeps the requests of an aborted transaction out of the next one, unless the marker has
// bumped the producer epoch (rule S35).
func fenceAborted(p *replica.Partition, m *protocol.WritableTxnMarker, marker record.Marker) {
	if !marker.Committed && m.TransactionVersion < 2 {
		p.SuspectConnections(m.ProducerId, m.ProducerEpoch)
	}
}

// mayCommit reports whether a commit applies to the producer's open transaction. After a recovery,
// that may be an earlier or a later one than the coordinator has decided, and is then aborted (rule S50).
func (h *Handlers) mayCommit(log *storage.Log, m *protocol.WritableTxnMarker) bool {
	producer, epoch := m.ProducerId, m.ProducerEpoch
	switch {
	case producer >= h.firstProducerID() || log.TransactionStart(producer) < 0:
		return true
	case m.TransactionVersion >= 2: // the commit has bumped an epoch that no other transaction had
		return log.InTransaction(producer, epoch-1)
	case producer < history.UnevenBelow.Of(h.image()): // nothing tells the transactions of an epoch apart
		return false
	}
	// At transaction.version 0, the coordinator's record does not say whether EndTxn bumped the epoch.
	mayBeBumped := h.image().Features.At(metadata.FeatureTransaction) == 0
	return log.InTransaction(producer, epoch) || mayBeBumped && log.InTransaction(producer, epoch-1)
}

// completeGroupTxn writes a marker to a partition of __consumer_offsets, whose groups then apply or
// discard the transaction's pending offsets.
func (h *Handlers) completeGroupTxn(m *protocol.WritableTxnMarker, p *replica.Partition, marker record.Marker, done func(error)) {
	shard, err := h.groups.Find(p.ID)
	if err != nil {
		done(protocol.ErrNotLeaderOrFollower) // as in Kafka, also while the groups are loading
		return
	}
	shard.DecideTransactional(offsetRecordBytes, func() {
		if err := shard.CheckMarker(m.ProducerId, m.ProducerEpoch, m.CoordinatorEpoch, int16(m.TransactionVersion)); err != nil {
			done(err)
			return
		}
		if err := shard.Machine().EndTransaction(m.ProducerId, marker.Committed); err != nil {
			event.GroupOffsetSkipped.Logf(h.env.Log, "skipping a record with a transactional offset: %v", err)
		}
		shard.AppendMarker(m.ProducerId, m.ProducerEpoch, marker)
		fenceAborted(p, m, marker)
		h.env.Probe.Hit(simhook.ProbeMarkerAppended)
		shard.Respond(done)
	}, done)
}

func writeTxnMarkersResources(m *protocol.WriteTxnMarkersRequest, name resourceVisitor) {
	for i := range m.Markers {
		for _, t := range m.Markers[i].Topics {
			name.partitions(t.Name, protocol.UUID{}, t.PartitionIndexes)
		}
	}
}
