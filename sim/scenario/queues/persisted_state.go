package queues

// This file compares the model of a queue with what outlives its leader: the share state, and what DescribeShareGroupOffsets makes of it.

import (
	"cmp"
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The states of records, as Kafka numbers them.
const (
	available    int8 = 0
	acknowledged int8 = 2
	archived     int8 = 4
)

// stored is a share state as its coordinator tells it.
type stored protocol.ReadShareGroupStatePartitionResult

func stateKey(group string, p *partition) string {
	return fmt.Sprintf("%s:%v:%d", group, p.id, p.index)
}

// readStored reads a queue's share state as nobody in particular, which fences no leader.
func readStored(r *scenario.Run, q *queue) *stored {
	request := &protocol.ReadShareGroupStateRequest{GroupId: q.group.name, Topics: []protocol.ReadStateData{{
		TopicId: q.id, Partitions: []protocol.ReadShareGroupStatePartitionData{{Partition: q.index, LeaderEpoch: -1}},
	}}}
	answer := scenario.AskCoordinator[*protocol.ReadShareGroupStateResponse](r, scenario.OfShare, stateKey(q.group.name, q.partition), request, 0)
	return (*stored)(&answer.Results[0].Partitions[0])
}

// at returns what the state says of an offset. The count of a record that is done matters to nobody.
func (s *stored) at(offset int64) record {
	for _, b := range s.StateBatches {
		if offset >= b.FirstOffset && offset <= b.LastOffset && b.DeliveryState == available {
			return record{count: b.DeliveryCount}
		} else if offset >= b.FirstOffset && offset <= b.LastOffset {
			return record{isDone: true}
		}
	}
	return record{isDone: offset < s.StartOffset}
}

// unlike says how the state differs from the model, or "". A delivery counts in the state when it has ended.
func (s *stored) unlike(q *queue) string {
	switch {
	case q.standing == absent:
		return differs("the answer for a state that does not exist", s.ErrorCode, protocol.ErrInvalidRequest)
	case s.ErrorCode != protocol.ErrNone:
		return fmt.Sprintf("the state can't be read: %v", s.ErrorCode)
	case q.standing == unplaced:
		return differs("the start of a state that no leader has read", s.StartOffset, -1)
	case s.StartOffset < 0 || s.StartOffset > q.end() || s.at(s.StartOffset).isDone:
		return fmt.Sprintf("the start is not the first offset that is not done: %+v", *s)
	}
	for offset := range q.end() {
		r := q.at(offset)
		want := record{count: r.count, isDone: r.isDone}
		if r.holder != nil {
			want.count--
		}
		if got := s.at(offset); got != want && (r.isDone || !q.isVoid(offset)) {
			return fmt.Sprintf("offset %d is done: %t, with count %d; right is %t, with count %d", offset, got.isDone, got.count, want.isDone, want.count)
		}
	}
	return ""
}

// lag returns how many offsets of the log are not done.
func (s *stored) lag(q *queue) (n int64) {
	for offset := range q.end() {
		if !s.at(offset).isDone {
			n++
		}
	}
	return n
}

// compare waits until the share state of a queue is as the model says, and the group's offsets tell the same.
func (w *walk) compare(q *queue) {
	w.Within(scenario.Patience/2, func() string {
		w.keepClear()
		if why := w.unlikeStored(q); why != "" && !w.isLost {
			return fmt.Sprintf("%v: %s", q, why)
		}
		return ""
	})
	q.isUnwritten = false
}

// settle waits until everything is written that no answer has confirmed.
func (w *walk) settle() {
	for !w.isLost {
		w.keepClear()
		at := slices.IndexFunc(w.queues, func(q *queue) bool { return q.isUnwritten })
		if at < 0 {
			return
		}
		w.compare(w.queues[at])
	}
}

func (w *walk) unlikeStored(q *queue) string {
	state := readStored(w.Run, q)
	if why := state.unlike(q); why != "" {
		return why
	}
	row, start, lag := w.describe(q), int64(-1), int64(-1)
	if q.standing == placed {
		start, lag = state.StartOffset, state.lag(q)
	}
	why := cmp.Or(differs("the described start", row.StartOffset, start), differs("the lag", row.Lag, lag))
	if holder, _ := q.holder(); holder != nil {
		why = cmp.Or(why, differs("the described leader epoch", row.LeaderEpoch, w.Partition(q.topic, q.index).LeaderEpoch))
	}
	return why
}

// describe asks for the offsets of all partitions of a group, or of some, and returns the row of one.
func (w *walk) describe(q *queue) protocol.DescribeShareGroupOffsetsResponsePartition {
	asked := protocol.DescribeShareGroupOffsetsRequestGroup{GroupId: q.group.name}
	if q.standing == absent || w.OneIn(2) {
		for _, other := range scenario.Shuffled(w, w.queuesOf(q.group)) {
			if other == q || w.OneIn(2) {
				asked.Topics = append(asked.Topics, protocol.DescribeShareGroupOffsetsRequestTopic{TopicName: other.topic, Partitions: []int32{other.index}})
			}
		}
	}
	request := &protocol.DescribeShareGroupOffsetsRequest{Groups: []protocol.DescribeShareGroupOffsetsRequestGroup{asked}}
	answer := askGroup[*protocol.DescribeShareGroupOffsetsResponse](w.Run, q.group.name, request)
	for _, t := range answer.Groups[0].Topics {
		for _, row := range t.Partitions {
			if t.TopicName == q.topic && t.TopicId == q.id && row.PartitionIndex == q.index && row.ErrorCode == protocol.ErrNone {
				return row
			}
		}
	}
	w.Wrong("the described offsets lack %v: %+v", q, answer.Groups)
	return protocol.DescribeShareGroupOffsetsResponsePartition{}
}

// askGroup sends the latest version of a request to the coordinator of a group.
func askGroup[T protocol.Message](r *scenario.Run, group string, request protocol.Message) T {
	return scenario.AskCoordinator[T](r, scenario.OfGroup, group, request, scenario.Latest)
}
