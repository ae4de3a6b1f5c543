package queues

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// fetching is what a member wants of one ShareFetch.
type fetching struct {
	adds, forgets []*queue
	acks          []acks
	closes        bool
	most          int32 // records
}

// patientWait is the wait of a fetch that must be answered long before.
const patientWait = 8 * time.Second

// fetch sends a ShareFetch, compares the answer with the model, and has the model follow. Requires: keepClear was called.
func (w *walk) fetch(s *session, f fetching) {
	request := w.fetchRequest(s, f)
	w.Step("%v fetches %d records in epoch %d for %d ms: adds %v, forgets %v, says %v", s, f.most, request.ShareSessionEpoch, request.MaxWaitMs,
		f.adds, f.forgets, f.acks)
	sent := w.send(s, request, request.IsRenewAck)
	answer, when := scenario.Answer[*protocol.ShareFetchResponse](sent), window{sent.At, sent.Ended}
	scenario.Same(w.Run, "the error of a fetch", answer.ErrorCode, protocol.ErrNone)
	scenario.Same(w.Run, "the time of a lock", int64(answer.AcquisitionLockTimeoutMs), s.group.lock.Milliseconds())
	if sent.Ended.Sub(sent.At) >= patientWait {
		w.Missing("a fetch has waited until its end, though there was something to answer")
	}
	if w.losesTrack(s.queues()) {
		return
	}
	for _, a := range f.acks {
		w.judgeAcks(s, a, w.namedRow(answer, a.queue).AcknowledgeErrorCode, when)
	}
	for _, q := range s.forgot {
		q.unwatch(when)
	}
	if f.closes {
		w.forget(s, when)
	}
	if !w.losesTrack(s.wants) {
		w.judgeFetched(s, request, answer, when)
	}
}

// fetchRequest draws the options of a fetch, and notes what the session wants from now on.
func (w *walk) fetchRequest(s *session, f fetching) *protocol.ShareFetchRequest {
	epoch := s.nextEpoch()
	if f.closes {
		epoch = lastEpoch
	}
	request := s.fetchRequest(epoch, f.adds, f.acks)
	for _, a := range f.acks {
		f.adds = append(slices.Clip(f.adds), a.queue)
	}
	for _, q := range f.adds {
		if !slices.Contains(s.wants, q) {
			s.wants = append(s.wants, q)
		}
	}
	for _, q := range f.forgets {
		request.ForgottenTopicsData = append(request.ForgottenTopicsData, protocol.ShareFetchForgottenTopic{TopicId: q.id, Partitions: []int32{q.index}})
	}
	s.wants = slices.DeleteFunc(s.wants, func(q *queue) bool { return slices.Contains(f.forgets, q) })
	s.forgot = slices.DeleteFunc(s.forgot, func(q *queue) bool {
		return slices.Contains(s.wants, q) || slices.Contains(f.forgets, q)
	})
	s.forgot = append(s.forgot, f.forgets...)
	if request.IsRenewAck {
		return request
	}
	request.MaxRecords, request.MaxBytes = f.most, scenario.Pick[int32](w, 1<<20, 1<<20, 1<<20, 700, 1)
	request.MinBytes, request.MaxWaitMs = int32(w.Below(2)), scenario.Pick[int32](w, 0, 5, 30)
	if (len(f.acks) > 0 || f.closes || w.isOwed(s)) && !w.OneIn(8) {
		request.MaxWaitMs = int32(patientWait.Milliseconds())
	}
	return request
}

// isOwed says whether a fetch of the session has records or an error to bring.
func (w *walk) isOwed(s *session) bool {
	return slices.ContainsFunc(s.wants, func(q *queue) bool { return w.refusalOf(s, q) != protocol.ErrNone || len(q.free()) > 0 })
}

// send draws the version of a request, and at times takes another connection than the session's.
func (w *walk) send(s *session, request protocol.Message, renews bool) *scenario.Sent {
	conn, version := s.conn, w.Version(request, 0, scenario.Latest)
	if renews {
		version = renewSince
	}
	if s.epoch > 1 && w.OneIn(8) {
		conn = w.To(conn.Broker)
	}
	return conn.Send(request, version)
}

// refusalOf returns why the session's broker does not serve a queue.
func (w *walk) refusalOf(s *session, q *queue) protocol.Error {
	switch {
	case q.isDeleted:
		return protocol.ErrUnknownTopicId
	case q.leader(w.Run) != s.conn.Broker:
		return protocol.ErrNotLeaderOrFollower
	}
	return protocol.ErrNone
}

func (w *walk) namedRow(answer *protocol.ShareFetchResponse, q *queue) *protocol.ShareFetchPartitionData {
	row := rowOf(answer, q)
	if row == nil {
		w.Wrong("the answer says nothing of %v, which the request names", q)
	}
	return row
}

// judgeFetched compares the records and errors of an answer with the model.
func (w *walk) judgeFetched(s *session, request *protocol.ShareFetchRequest, answer *protocol.ShareFetchResponse, when window) {
	most, given, bytes, batches := int(request.MaxRecords), 0, 0, 0
	for _, t := range answer.Responses {
		for i := range t.Partitions {
			given, bytes = given+len(deliveriesIn(&t.Partitions[i])), bytes+len(t.Partitions[i].Records.Bytes)
		}
	}
	if given > most || given > 0 && request.IsRenewAck {
		w.Wrong("a fetch brings %d records; it asks for %d, and renews locks: %t", given, most, request.IsRenewAck)
	}
	unjudged, isEmpty := given, given == 0
	for _, q := range s.wants {
		switch row := rowOf(answer, q); {
		case row == nil:
		case row.ErrorCode != protocol.ErrNone:
			isEmpty = false
			scenario.Same(w.Run, "the error of "+q.String(), row.ErrorCode, w.refusalOf(s, q))
			w.judgeLeader(q, row.CurrentLeader, answer.NodeEndpoints)
		case w.refusalOf(s, q) == protocol.ErrNone:
			got := deliveriesIn(row)
			w.judgeDeliveries(q, got, most, most-given+len(got))
			batches, unjudged = batches+w.judgeBatches(q, row), unjudged-len(got)
			for _, d := range got {
				q.give(d.Offset, s, when)
			}
		}
	}
	scenario.Same(w.Run, "the records of partitions that the session does not read here", unjudged, 0)
	if batches > 1 && bytes > int(request.MaxBytes) {
		w.Wrong("a fetch brings %d batches with %d bytes, and asks for %d", batches, bytes, request.MaxBytes)
	}
	if waited := when.to.Sub(when.from); isEmpty && mayWait(request) && waited.Milliseconds() < int64(request.MaxWaitMs) {
		w.Wrong("a fetch brings nothing after %v", waited)
	}
}

// mayWait says whether a fetch waits for records.
func mayWait(request *protocol.ShareFetchRequest) bool {
	for _, t := range request.Topics {
		if slices.ContainsFunc(t.Partitions, func(p protocol.ShareFetchFetchPartition) bool { return len(p.AcknowledgementBatches) > 0 }) {
			return false
		}
	}
	return request.ShareSessionEpoch != lastEpoch && request.MaxRecords > 0
}

// judgeDeliveries requires the first of the free records, each with its next count. The answer may end with any batch, and else where a limit
// says. The partition had room for left records at least.
func (w *walk) judgeDeliveries(q *queue, got []delivery, most, left int) {
	free, n := q.free(), len(got)
	var allowed []delivery
	for _, offset := range free[:q.together(free, most)] {
		allowed = append(allowed, delivery{offset, q.at(offset).count + 1})
	}
	if n > len(allowed) || !slices.Equal(got, allowed[:n]) {
		w.Wrong("%v gives the offsets and counts %v, and right are the first of %v", q, got, allowed)
	}
	if n > 0 && n < q.together(free, left) && q.entries[free[n]].batch == q.entries[free[n-1]].batch {
		w.Wrong("%v gives %v, and holds back offset %d of the same batch", q, got, free[n])
	}
}

// judgeBatches requires the batches of the acquired records and no others, and returns their number.
func (w *walk) judgeBatches(q *queue, row *protocol.ShareFetchPartitionData) int {
	batches, err := scenario.ParseBatches(row.Records.Bytes)
	if err != nil {
		w.Wrong("%v: %v", q, err)
	}
	var got, want []int64
	for _, b := range batches {
		got = append(got, b.First)
	}
	for _, d := range deliveriesIn(row) {
		want = append(want, q.entries[d.Offset].batch)
	}
	scenario.Same(w.Run, "the first offsets of the batches of "+q.String(), got, slices.Compact(want))
	for _, b := range batches {
		last := b.Records[len(b.Records)-1]
		scenario.Same(w.Run, "a record of "+q.String(), last, q.recordAt(last.Offset))
	}
	return len(batches)
}

// judgeLeader requires that a broker which does not lead names the one that does, and its address.
func (w *walk) judgeLeader(q *queue, named protocol.ShareFetchLeaderIdAndEpoch, nodes []protocol.ShareFetchNodeEndpoint) {
	if q.isDeleted {
		return
	}
	p := w.Partition(q.topic, q.index)
	scenario.Same(w.Run, "the leader of "+q.String()+" and its epoch", [2]int32{named.LeaderId, named.LeaderEpoch}, [2]int32{p.Leader, p.LeaderEpoch})
	if !slices.ContainsFunc(nodes, func(n protocol.ShareFetchNodeEndpoint) bool {
		return n.NodeId == p.Leader && fmt.Sprintf("%s:%d", n.Host, n.Port) == w.Address(p.Leader)
	}) {
		w.Wrong("the answer names broker %d as the leader, and has the addresses %+v", p.Leader, nodes)
	}
}
