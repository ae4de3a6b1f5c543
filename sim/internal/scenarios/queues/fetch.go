package queues

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// fetchSpec describes one ShareFetch.
type fetchSpec struct {
	adds, forgets []*sharePartition
	acks          []partitionAcks
	closes        bool
	maxRecords    int32
}

// longWait is the maximum wait of a fetch that must complete much sooner.
const longWait = 8 * time.Second

// fetch sends a ShareFetch, checks the response and updates the model. Requires: avoidDeadlines was
// called.
func (w *harness) fetch(s *session, f fetchSpec) {
	request := w.fetchRequest(s, f)
	w.Step("%v fetches %d records in epoch %d, max wait %d ms: adds %v, forgets %v, acknowledges %v", s, f.maxRecords, request.ShareSessionEpoch, request.MaxWaitMs,
		f.adds, f.forgets, f.acks)
	sent := w.send(s, request, request.IsRenewAck)
	response, when := scenario.Await[*protocol.ShareFetchResponse](sent), window{sent.At, sent.Ended}
	scenario.Same(w.Run, "ShareFetch error", response.ErrorCode, protocol.ErrNone)
	scenario.Same(w.Run, "acquisition lock timeout", int64(response.AcquisitionLockTimeoutMs), s.group.lockDuration.Milliseconds())
	if sent.Ended.Sub(sent.At) >= longWait {
		w.Missing("a fetch waited until its timeout, although it had something to return")
	}
	if w.checkAmbiguous(s.sharePartitions()) {
		return
	}
	for _, a := range f.acks {
		w.checkAcks(s, a, w.requireRow(response, a.partition).AcknowledgeErrorCode, when)
	}
	for _, q := range s.forgotten {
		q.onPartitionDropped(when)
	}
	if f.closes {
		w.removeSession(s, when)
	}
	if !w.checkAmbiguous(s.fetched) {
		w.checkFetchResponse(s, request, response, when)
	}
}

// fetchRequest returns a fetch with random options, and updates the session's partitions.
func (w *harness) fetchRequest(s *session, f fetchSpec) *protocol.ShareFetchRequest {
	epoch := s.nextEpoch()
	if f.closes {
		epoch = finalEpoch
	}
	request := s.fetchRequest(epoch, f.adds, f.acks)
	for _, a := range f.acks {
		f.adds = append(slices.Clip(f.adds), a.partition)
	}
	for _, q := range f.adds {
		if !slices.Contains(s.fetched, q) {
			s.fetched = append(s.fetched, q)
		}
	}
	for _, q := range f.forgets {
		request.ForgottenTopicsData = append(request.ForgottenTopicsData, protocol.ShareFetchForgottenTopic{TopicId: q.id, Partitions: []int32{q.index}})
	}
	s.fetched = slices.DeleteFunc(s.fetched, func(q *sharePartition) bool { return slices.Contains(f.forgets, q) })
	s.forgotten = slices.DeleteFunc(s.forgotten, func(q *sharePartition) bool {
		return slices.Contains(s.fetched, q) || slices.Contains(f.forgets, q)
	})
	s.forgotten = append(s.forgotten, f.forgets...)
	if request.IsRenewAck {
		return request
	}
	request.MaxRecords, request.MaxBytes = f.maxRecords, scenario.Pick[int32](w, 1<<20, 1<<20, 1<<20, 700, 1)
	request.MinBytes, request.MaxWaitMs = int32(w.Below(2)), scenario.Pick[int32](w, 0, 5, 30)
	if (len(f.acks) > 0 || f.closes || w.hasDataFor(s)) && !w.OneIn(8) {
		request.MaxWaitMs = int32(longWait.Milliseconds())
	}
	return request
}

// hasDataFor reports whether a fetch in the session would return records or an error.
func (w *harness) hasDataFor(s *session) bool {
	return slices.ContainsFunc(s.fetched, func(q *sharePartition) bool {
		return w.partitionError(s, q) != protocol.ErrNone || len(q.acquirable()) > 0
	})
}

// send sends a request in a random version, sometimes on a connection other than the session's.
func (w *harness) send(s *session, request protocol.Message, renews bool) *scenario.Sent {
	conn, version := s.conn, w.Version(request, 0, scenario.Latest)
	if renews {
		version = renewVersion
	}
	if s.epoch > 1 && w.OneIn(8) {
		conn = w.To(conn.Broker)
	}
	return conn.Send(request, version)
}

// partitionError returns the error that the session's broker must return for a share partition.
func (w *harness) partitionError(s *session, q *sharePartition) protocol.Error {
	switch {
	case q.isDeleted:
		return protocol.ErrUnknownTopicId
	case q.leader(w.Run) != s.conn.Broker:
		return protocol.ErrNotLeaderOrFollower
	}
	return protocol.ErrNone
}

func (w *harness) requireRow(response *protocol.ShareFetchResponse, q *sharePartition) *protocol.ShareFetchPartitionData {
	row := rowOf(response, q)
	if row == nil {
		w.Wrong("the response omits %v, which the request names", q)
	}
	return row
}

// checkFetchResponse compares the records and errors of a response with the model.
func (w *harness) checkFetchResponse(s *session, request *protocol.ShareFetchRequest, response *protocol.ShareFetchResponse, when window) {
	maxRecords, given, bytes, batches := int(request.MaxRecords), 0, 0, 0
	for _, t := range response.Responses {
		for i := range t.Partitions {
			given, bytes = given+len(deliveriesIn(&t.Partitions[i])), bytes+len(t.Partitions[i].Records.Bytes)
		}
	}
	if given > maxRecords || given > 0 && request.IsRenewAck {
		w.Wrong("a fetch returned %d records, with MaxRecords %d and IsRenewAck %t", given, maxRecords, request.IsRenewAck)
	}
	unchecked, isEmpty := given, given == 0
	for _, q := range s.fetched {
		switch row := rowOf(response, q); {
		case row == nil:
		case row.ErrorCode != protocol.ErrNone:
			isEmpty = false
			scenario.Same(w.Run, "error for "+q.String(), row.ErrorCode, w.partitionError(s, q))
			w.checkLeaderHint(q, row.CurrentLeader, response.NodeEndpoints)
		case w.partitionError(s, q) == protocol.ErrNone:
			got := deliveriesIn(row)
			w.checkDeliveries(q, got, maxRecords, maxRecords-given+len(got))
			batches, unchecked = batches+w.checkBatches(q, row), unchecked-len(got)
			for _, d := range got {
				q.acquire(d.Offset, s, when)
			}
		}
	}
	scenario.Same(w.Run, "records of partitions that the session does not fetch from this broker", unchecked, 0)
	if batches > 1 && bytes > int(request.MaxBytes) {
		w.Wrong("a fetch returned %d batches with %d bytes, but MaxBytes is %d", batches, bytes, request.MaxBytes)
	}
	if waited := when.to.Sub(when.from); isEmpty && isLongPoll(request) && waited.Milliseconds() < int64(request.MaxWaitMs) {
		w.Wrong("a long poll returned nothing after only %v", waited)
	}
}

// isLongPoll reports whether a fetch waits for records.
func isLongPoll(request *protocol.ShareFetchRequest) bool {
	for _, t := range request.Topics {
		if slices.ContainsFunc(t.Partitions, func(p protocol.ShareFetchFetchPartition) bool { return len(p.AcknowledgementBatches) > 0 }) {
			return false
		}
	}
	return request.ShareSessionEpoch != finalEpoch && request.MaxRecords > 0
}

// checkDeliveries requires a prefix of the acquirable records, each with its next delivery count.
// The response may end at any batch boundary, or where a limit requires. The partition had room for
// at least left records.
func (w *harness) checkDeliveries(q *sharePartition, got []delivery, maxRecords, left int) {
	free, n := q.acquirable(), len(got)
	var allowed []delivery
	for _, offset := range free[:q.batchLimit(free, maxRecords)] {
		allowed = append(allowed, delivery{offset, q.at(offset).deliveryCount + 1})
	}
	if n > len(allowed) || !slices.Equal(got, allowed[:n]) {
		w.Wrong("offsets and delivery counts of %v: got %v, want a prefix of %v", q, got, allowed)
	}
	if n > 0 && n < q.batchLimit(free, left) && q.entries[free[n]].batch == q.entries[free[n-1]].batch {
		w.Wrong("%v delivered %v, but withheld offset %d of the same batch", q, got, free[n])
	}
}

// checkBatches requires exactly the batches of the acquired records, and returns their number.
func (w *harness) checkBatches(q *sharePartition, row *protocol.ShareFetchPartitionData) int {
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
	scenario.Same(w.Run, "base offsets of the batches of "+q.String(), got, slices.Compact(want))
	for _, b := range batches {
		last := b.Records[len(b.Records)-1]
		scenario.Same(w.Run, "record of "+q.String(), last, q.recordAt(last.Offset))
	}
	return len(batches)
}

// checkLeaderHint requires that a broker that is not the leader returns the leader's ID and
// address.
func (w *harness) checkLeaderHint(q *sharePartition, named protocol.ShareFetchLeaderIdAndEpoch, nodes []protocol.ShareFetchNodeEndpoint) {
	if q.isDeleted {
		return
	}
	p := w.Partition(q.topic, q.index)
	scenario.Same(w.Run, "leader of "+q.String()+" and its epoch", [2]int32{named.LeaderId, named.LeaderEpoch}, [2]int32{p.Leader, p.LeaderEpoch})
	if !slices.ContainsFunc(nodes, func(n protocol.ShareFetchNodeEndpoint) bool {
		return n.NodeId == p.Leader && fmt.Sprintf("%s:%d", n.Host, n.Port) == w.Address(p.Leader)
	}) {
		w.Wrong("the response names broker %d as the leader, but none of its %d endpoints is %s", p.Leader, len(nodes), w.Address(p.Leader))
	}
}
