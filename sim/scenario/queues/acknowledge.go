package queues

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// drawAcks draws what a member says of some of its partitions. At times a part of that is wrong.
func (w *walk) drawAcks(s *session) (all []acks) {
	for _, q := range scenario.Shuffled(w, s.queues()) {
		a, held := acks{queue: q}, q.held(s)
		switch code := w.refusalOf(s, q); {
		case code != protocol.ErrNone:
			a = acksOf(q, 0, 0, accept)
			a.refusal = []protocol.Error{code}
		case len(held) == 0 && slices.Contains(s.forgot, q):
		case w.OneIn(5):
			a = w.drawWrongAcks(q, held)
		case len(held) > 0:
			a = w.drawRightAcks(q, held)
		}
		if len(a.batches) > 0 && (len(all) == 0 || w.OneIn(2)) {
			all = append(all, a)
		}
	}
	return all
}

// drawRightAcks says something of some of the held records. It may repeat what lies below the start.
func (w *walk) drawRightAcks(q *queue, held []int64) acks {
	from := w.Below(len(held)) * w.Below(2)
	chosen := held[from:]
	if w.OneIn(2) {
		chosen = chosen[:w.Between(1, len(chosen))]
	}
	if w.OneIn(3) {
		chosen = slices.Sorted(slices.Values(scenario.Some(w, chosen)))
	}
	a := acks{queue: q}
	if start := int64(slices.IndexFunc(q.records, func(r record) bool { return !r.isDone })); start > 0 && !q.isUnwritten && w.OneIn(6) {
		chosen = append([]int64{start - 1}, chosen...)
	}
	kind, keeps := scenario.Pick(w, w.kinds...), scenario.Pick(w, 2, 4, 1000)
	for _, offset := range chosen {
		if w.OneIn(keeps) {
			kind = scenario.Pick(w, w.kinds...)
		}
		if kind == renew && (offset < q.start || q.at(offset).isDone) {
			kind = accept
		}
		if kind == renew && !q.group.renews {
			a.refusal = []protocol.Error{protocol.ErrInvalidRecordState}
		}
		w.addAck(&a, offset, kind)
	}
	return a
}

// addAck adds what is said of the next offset, mostly to the last batch if it fits there.
func (w *walk) addAck(a *acks, offset int64, kind int8) {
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

// drawWrongAcks accepts the held records and one that is not the member's, or says something that makes no sense. Nothing of it may count.
func (w *walk) drawWrongAcks(q *queue, held []int64) acks {
	a, open := acks{queue: q, refusal: []protocol.Error{protocol.ErrInvalidRecordState}}, q.open()
	if len(held) > 0 && w.OneIn(2) {
		return w.drawSenselessAcks(q, held[len(held)-1])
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
	if len(held) == 0 || other > held[len(held)-1] { // it may lie beyond all that this leader has given out
		a.refusal = append(a.refusal, protocol.ErrInvalidRequest)
	}
	for _, offset := range slices.Sorted(slices.Values(append(held, other))) {
		w.addAck(&a, offset, accept)
	}
	return a
}

func (w *walk) drawSenselessAcks(q *queue, offset int64) acks {
	a := acksOf(q, offset, offset, accept)
	a.refusal = []protocol.Error{protocol.ErrInvalidRequest}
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
		if b.LastOffset = q.end(); offset < q.start { // its records were deleted, so none may be in flight
			a.refusal = append(a.refusal, protocol.ErrInvalidRecordState)
		}
	}
	return a
}

// acknowledge sends a ShareAcknowledge, compares the answer with the model, and has the model follow. Requires: keepClear was called.
func (w *walk) acknowledge(s *session, all []acks, closes bool) {
	request := s.acknowledgeRequest(s.nextEpoch(), all...)
	if closes {
		request.ShareSessionEpoch = lastEpoch
	}
	w.Step("%v says in epoch %d: %v", s, request.ShareSessionEpoch, all)
	sent := w.send(s, request, request.IsRenewAck)
	answer, when := scenario.Answer[*protocol.ShareAcknowledgeResponse](sent), window{sent.At, sent.Ended}
	scenario.Same(w.Run, "the error of acknowledgements", answer.ErrorCode, protocol.ErrNone)
	if request.IsRenewAck {
		scenario.Same(w.Run, "the time of a lock", int64(answer.AcquisitionLockTimeoutMs), s.group.lock.Milliseconds())
	}
	if w.losesTrack(s.queues()) {
		return
	}
	for _, a := range all {
		row := w.acknowledgedRow(answer, a.queue)
		if w.judgeAcks(s, a, row.ErrorCode, when); w.refusalOf(s, a.queue) != protocol.ErrNone {
			var nodes []protocol.ShareFetchNodeEndpoint
			for _, n := range answer.NodeEndpoints {
				nodes = append(nodes, protocol.ShareFetchNodeEndpoint(n))
			}
			w.judgeLeader(a.queue, protocol.ShareFetchLeaderIdAndEpoch(row.CurrentLeader), nodes)
		}
	}
	for _, q := range s.forgot {
		q.unwatch(when)
	}
	if closes {
		w.forget(s, when)
	}
}

func (w *walk) acknowledgedRow(answer *protocol.ShareAcknowledgeResponse, q *queue) *protocol.ShareAcknowledgePartitionData {
	for _, t := range answer.Responses {
		for i := range t.Partitions {
			if t.TopicId == q.id && t.Partitions[i].PartitionIndex == q.index {
				return &t.Partitions[i]
			}
		}
	}
	w.Wrong("the answer to acknowledgements says nothing of %v", q)
	return nil
}

// judgeAcks compares the code of one partition with the model, and has the model do what counts.
func (w *walk) judgeAcks(s *session, a acks, code protocol.Error, when window) {
	if a.refusal != nil {
		if !slices.Contains(a.refusal, code) {
			w.Wrong("%v is answered with %v, and right is %v", a, code, a.refusal)
		}
		return
	}
	scenario.Same(w.Run, "the answer to "+a.String(), code, protocol.ErrNone)
	for _, b := range a.batches {
		for offset := b.FirstOffset; offset <= b.LastOffset; offset++ {
			if a.queue.at(offset).holder == s {
				a.queue.acknowledge(offset, b.AcknowledgeTypes[min(int(offset-b.FirstOffset), len(b.AcknowledgeTypes)-1)], when)
			}
		}
	}
}

func (q *queue) acknowledge(offset int64, kind int8, when window) {
	switch kind {
	case accept, gap:
		*q.at(offset) = record{isDone: true}
	case release:
		q.giveBack(offset, released, when)
	case reject:
		q.giveUp(offset, rejected)
	case renew:
		q.at(offset).due = when.after(q.group.lock)
	}
}
