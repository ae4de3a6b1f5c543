package queues

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// randomAcks returns random acknowledgements for some of a member's partitions. Some may be
// invalid.
func (w *harness) randomAcks(s *session) (all []partitionAcks) {
	for _, q := range scenario.Shuffled(w, s.sharePartitions()) {
		a, held := partitionAcks{partition: q}, q.acquiredBy(s)
		switch code := w.partitionError(s, q); {
		case code != protocol.ErrNone:
			a = acksOf(q, 0, 0, accept)
			a.wantErrors = []protocol.Error{code}
		case len(held) == 0 && slices.Contains(s.forgotten, q):
		case w.OneIn(5):
			a = w.randomInvalidAcks(q, held)
		case len(held) > 0:
			a = w.randomValidAcks(q, held)
		}
		if len(a.batches) > 0 && (len(all) == 0 || w.OneIn(2)) {
			all = append(all, a)
		}
	}
	return all
}

// randomValidAcks acknowledges some of the held records. It may repeat offsets below the start
// offset.
func (w *harness) randomValidAcks(q *sharePartition, held []int64) partitionAcks {
	from := w.Below(len(held)) * w.Below(2)
	chosen := held[from:]
	if w.OneIn(2) {
		chosen = chosen[:w.Between(1, len(chosen))]
	}
	if w.OneIn(3) {
		chosen = slices.Sorted(slices.Values(scenario.Some(w, chosen)))
	}
	a := partitionAcks{partition: q}
	if start := int64(slices.IndexFunc(q.records, func(r recordState) bool { return !r.isDone })); start > 0 && !q.isDirty && w.OneIn(6) {
		chosen = append([]int64{start - 1}, chosen...)
	}
	kind, keeps := scenario.Pick(w, w.ackTypes...), scenario.Pick(w, 2, 4, 1000)
	for _, offset := range chosen {
		if w.OneIn(keeps) {
			kind = scenario.Pick(w, w.ackTypes...)
		}
		if kind == renew && (offset < q.start || q.at(offset).isDone) {
			kind = accept
		}
		if kind == renew && !q.group.renewEnabled {
			a.wantErrors = []protocol.Error{protocol.ErrInvalidRecordState}
		}
		w.addAck(&a, offset, kind)
	}
	return a
}

// addAck adds an acknowledgement for the next offset, usually to the last batch if it is adjacent.
func (w *harness) addAck(a *partitionAcks, offset int64, kind int8) {
	n := len(a.batches)
	if n == 0 || a.batches[n-1].LastOffset+1 != offset || w.OneIn(10) {
		a.batches = append(a.batches, ackBatch{FirstOffset: offset, LastOffset: offset, AcknowledgeTypes: []int8{kind}})
		return
	}
	b := &a.batches[n-1]
	if len(b.AcknowledgeTypes) == 1 && b.AcknowledgeTypes[0] != kind {
		b.AcknowledgeTypes = slices.Repeat(b.AcknowledgeTypes, int(offset-b.FirstOffset))
		b.AcknowledgeTypes = append(b.AcknowledgeTypes, kind)
	} else if len(b.AcknowledgeTypes) > 1 {
		b.AcknowledgeTypes = append(b.AcknowledgeTypes, kind)
	}
	b.LastOffset = offset
}

// randomInvalidAcks accepts the held records plus one that the member does not hold, or is
// malformed. None of it may take effect.
func (w *harness) randomInvalidAcks(q *sharePartition, held []int64) partitionAcks {
	a, open := partitionAcks{partition: q, wantErrors: []protocol.Error{protocol.ErrInvalidRecordState}}, q.unfinished()
	if len(held) > 0 && w.OneIn(2) {
		return w.randomMalformedAcks(q, held[len(held)-1])
	}
	var others []int64
	for offset := range q.end() {
		if len(open) > 0 && offset >= open[0] && !slices.Contains(held, offset) {
			others = append(others, offset)
		}
	}
	if len(others) == 0 {
		return a
	}
	other := others[w.Below(min(len(others), 8))]
	// the offset may be beyond every offset that this leader has delivered
	if len(held) == 0 || other > held[len(held)-1] {
		a.wantErrors = append(a.wantErrors, protocol.ErrInvalidRequest)
	}
	for _, offset := range slices.Sorted(slices.Values(append(held, other))) {
		w.addAck(&a, offset, accept)
	}
	return a
}

func (w *harness) randomMalformedAcks(q *sharePartition, offset int64) partitionAcks {
	a := acksOf(q, offset, offset, accept)
	a.wantErrors = []protocol.Error{protocol.ErrInvalidRequest}
	switch b := &a.batches[0]; w.Below(5) {
	case 0:
		a.batches = append(a.batches, *b)
	case 1:
		b.LastOffset--
	case 2:
		b.AcknowledgeTypes = scenario.Pick(w, []int8{}, []int8{accept, accept})
	case 3:
		b.AcknowledgeTypes = []int8{scenario.Pick(w, gap-1, renew+1)}
	case 4:
		// the records at the offset were deleted, so none may be in flight
		if b.LastOffset = q.end(); offset < q.start {
			a.wantErrors = append(a.wantErrors, protocol.ErrInvalidRecordState)
		}
	}
	return a
}

// acknowledge sends a ShareAcknowledge, checks the response and updates the model. Requires:
// avoidDeadlines was called.
func (w *harness) acknowledge(s *session, all []partitionAcks, closes bool) {
	request := s.acknowledgeRequest(s.nextEpoch(), all...)
	if closes {
		request.ShareSessionEpoch = finalEpoch
	}
	w.Step("%v acknowledges in epoch %d: %v", s, request.ShareSessionEpoch, all)
	sent := w.send(s, request, request.IsRenewAck)
	response, when := scenario.Await[*protocol.ShareAcknowledgeResponse](sent), window{sent.At, sent.Ended}
	scenario.Same(w.Run, "ShareAcknowledge error", response.ErrorCode, protocol.ErrNone)
	if request.IsRenewAck {
		scenario.Same(w.Run, "acquisition lock timeout", int64(response.AcquisitionLockTimeoutMs), s.group.lockDuration.Milliseconds())
	}
	if w.checkAmbiguous(s.sharePartitions()) {
		return
	}
	for _, a := range all {
		row := w.acknowledgedRow(response, a.partition)
		if w.checkAcks(s, a, row.ErrorCode, when); w.partitionError(s, a.partition) != protocol.ErrNone {
			var nodes []protocol.ShareFetchNodeEndpoint
			for _, n := range response.NodeEndpoints {
				nodes = append(nodes, protocol.ShareFetchNodeEndpoint(n))
			}
			w.checkLeaderHint(a.partition, protocol.ShareFetchLeaderIdAndEpoch(row.CurrentLeader), nodes)
		}
	}
	for _, q := range s.forgotten {
		q.onPartitionDropped(when)
	}
	if closes {
		w.removeSession(s, when)
	}
}

func (w *harness) acknowledgedRow(response *protocol.ShareAcknowledgeResponse, q *sharePartition) *protocol.ShareAcknowledgePartitionData {
	for _, t := range response.Responses {
		for i := range t.Partitions {
			if t.TopicId == q.id && t.Partitions[i].PartitionIndex == q.index {
				return &t.Partitions[i]
			}
		}
	}
	w.Wrong("the ShareAcknowledge response omits %v", q)
	return nil
}

// checkAcks checks one partition's error code, and applies successful acknowledgements to the
// model.
func (w *harness) checkAcks(s *session, a partitionAcks, code protocol.Error, when window) {
	if a.wantErrors != nil {
		if !slices.Contains(a.wantErrors, code) {
			w.Wrong("acknowledgement %v: got %v, want one of %v", a, code, a.wantErrors)
		}
		return
	}
	scenario.Same(w.Run, "error for acknowledgement "+a.String(), code, protocol.ErrNone)
	for _, b := range a.batches {
		for offset := b.FirstOffset; offset <= b.LastOffset; offset++ {
			if a.partition.at(offset).holder == s {
				a.partition.acknowledge(offset, b.AcknowledgeTypes[min(int(offset-b.FirstOffset), len(b.AcknowledgeTypes)-1)], when)
			}
		}
	}
}

func (q *sharePartition) acknowledge(offset int64, kind int8, when window) {
	switch kind {
	case accept, gap:
		*q.at(offset) = recordState{isDone: true}
	case release:
		q.release(offset, released, when)
	case reject:
		q.archive(offset, rejected)
	case renew:
		q.at(offset).deadline = when.after(q.group.lockDuration)
	}
}
