package queues

// This file compares the model of a share partition with its persisted state, and with
// DescribeShareGroupOffsets.

import (
	"cmp"
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/scenario"
)

// The delivery states, with Kafka's values.
const (
	available    int8 = 0
	acknowledged int8 = 2
	archived     int8 = 4
)

// persistedState is a share partition's state, as read from its coordinator.
type persistedState protocol.ReadShareGroupStatePartitionResult

func stateKey(group string, p *partition) string {
	return fmt.Sprintf("%s:%v:%d", group, p.id, p.index)
}

// readPersisted reads a share partition's state without a leader epoch, which fences no leader.
func readPersisted(r *scenario.Run, q *sharePartition) *persistedState {
	request := &protocol.ReadShareGroupStateRequest{GroupId: q.group.name, Topics: []protocol.ReadStateData{{
		TopicId: q.id, Partitions: []protocol.ReadShareGroupStatePartitionData{{Partition: q.index, LeaderEpoch: -1}},
	}}}
	response := scenario.CallCoordinator[*protocol.ReadShareGroupStateResponse](r, scenario.ShareCoordinator, stateKey(q.group.name, q.partition), request, 0)
	return (*persistedState)(&response.Results[0].Partitions[0])
}

// at returns the persisted state of an offset. The delivery count of a complete record is ignored.
func (s *persistedState) at(offset int64) recordState {
	for _, b := range s.StateBatches {
		if offset >= b.FirstOffset && offset <= b.LastOffset && b.DeliveryState == available {
			return recordState{deliveryCount: b.DeliveryCount}
		} else if offset >= b.FirstOffset && offset <= b.LastOffset {
			return recordState{isDone: true}
		}
	}
	return recordState{isDone: offset < s.StartOffset}
}

// diff describes how the state differs from the model, or returns "". A delivery is persisted only
// once it has ended.
func (s *persistedState) diff(q *sharePartition) string {
	switch {
	case q.startState == uninitialized:
		return diff("error for an uninitialized share state", s.ErrorCode, protocol.ErrInvalidRequest)
	case s.ErrorCode != protocol.ErrNone:
		return fmt.Sprintf("cannot read the share state: %v", s.ErrorCode)
	case q.startState == startUnresolved:
		return diff("start offset before any leader has read the state", s.StartOffset, -1)
	case s.StartOffset < 0 || s.StartOffset > q.end() || s.at(s.StartOffset).isDone:
		return fmt.Sprintf("start offset: got %d, want the first incomplete offset up to %d", s.StartOffset, q.end())
	}
	for offset := range q.end() {
		r := q.at(offset)
		want := recordState{deliveryCount: r.deliveryCount, isDone: r.isDone}
		if r.holder != nil {
			want.deliveryCount--
		}
		if got := s.at(offset); got != want && (r.isDone || !q.isUndeliverable(offset)) {
			return fmt.Sprintf("offset %d: got complete %t with delivery count %d, want %t with %d", offset, got.isDone, got.deliveryCount, want.isDone, want.deliveryCount)
		}
	}
	return ""
}

// lag returns the number of incomplete offsets in the log.
func (s *persistedState) lag(q *sharePartition) (n int64) {
	for offset := range q.end() {
		if !s.at(offset).isDone {
			n++
		}
	}
	return n
}

// awaitPersisted waits until a share partition's persisted state and described offsets match the
// model.
func (w *harness) awaitPersisted(q *sharePartition) {
	w.Within(scenario.RecoveryTimeout/2, func() string {
		w.avoidDeadlines()
		if reason := w.diffPersisted(q); reason != "" && !w.isAmbiguous {
			return fmt.Sprintf("%v: %s", q, reason)
		}
		return ""
	})
	q.isDirty = false
}

// awaitAllPersisted waits until all changes that no response has confirmed are persisted.
func (w *harness) awaitAllPersisted() {
	for !w.isAmbiguous {
		w.avoidDeadlines()
		at := slices.IndexFunc(w.sharePartitions, func(q *sharePartition) bool { return q.isDirty })
		if at < 0 {
			return
		}
		w.awaitPersisted(w.sharePartitions[at])
	}
}

func (w *harness) diffPersisted(q *sharePartition) string {
	state := readPersisted(w.Run, q)
	if reason := state.diff(q); reason != "" {
		return reason
	}
	row, start, lag := w.describeOffsets(q), int64(-1), int64(-1)
	if q.startState == startResolved {
		start, lag = state.StartOffset, state.lag(q)
	}
	reason := cmp.Or(diff("described start offset", row.StartOffset, start), diff("lag", row.Lag, lag))
	if holder, _ := q.anyHolder(); holder != nil {
		reason = cmp.Or(reason, diff("described leader epoch", row.LeaderEpoch, w.Partition(q.topic, q.index).LeaderEpoch))
	}
	return reason
}

// describeOffsets describes all or some partitions of a group, and returns the result for one.
func (w *harness) describeOffsets(q *sharePartition) protocol.DescribeShareGroupOffsetsResponsePartition {
	requested := protocol.DescribeShareGroupOffsetsRequestGroup{GroupId: q.group.name}
	if q.startState == uninitialized || w.OneIn(2) {
		for _, other := range scenario.Shuffled(w, w.sharePartitionsOf(q.group)) {
			if other == q || w.OneIn(2) {
				requested.Topics = append(requested.Topics, protocol.DescribeShareGroupOffsetsRequestTopic{TopicName: other.topic, Partitions: []int32{other.index}})
			}
		}
	}
	request := &protocol.DescribeShareGroupOffsetsRequest{Groups: []protocol.DescribeShareGroupOffsetsRequestGroup{requested}}
	response := sendToGroupCoordinator[*protocol.DescribeShareGroupOffsetsResponse](w.Run, q.group.name, request)
	for _, t := range response.Groups[0].Topics {
		for _, row := range t.Partitions {
			if t.TopicName == q.topic && t.TopicId == q.id && row.PartitionIndex == q.index && row.ErrorCode == protocol.ErrNone {
				return row
			}
		}
	}
	w.Wrong("described offsets: got %s, want %v among them", violation.Outline(response.Groups), q)
	return protocol.DescribeShareGroupOffsetsResponsePartition{}
}

// sendToGroupCoordinator sends the latest version of a request to the coordinator of a group.
func sendToGroupCoordinator[T protocol.Message](r *scenario.Run, group string, request protocol.Message) T {
	return scenario.CallCoordinator[T](r, scenario.GroupCoordinator, group, request, scenario.Latest)
}
