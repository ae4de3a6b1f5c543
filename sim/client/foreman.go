package client

import (
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/linearizability"
)

// Foreman has the queue begin, and sees to it that it ends empty. Meanwhile it does what brokers do that were held up: it says once more what was
// said long ago.
type Foreman struct {
	client *Client
	queue  *Queue
	stopAt task.Instant
	stands []stand // by partition
	done   bool
}

// stand is how far the group is in a partition, as its state says.
type stand struct {
	epoch        int32 // of the state; -1: not known
	first, start int64 // as they were told first and last; -1: the group has not begun
	end          int64 // of the log
	moved        task.Instant
}

// standsMost is longer than it takes until a record has had all its tries, with nobody who does it.
const standsMost = 20 * time.Second

// StartForeman starts it.
func (c *Client) StartForeman(q *Queue, stopAt task.Instant) *Foreman {
	f := &Foreman{client: c, queue: q, stopAt: stopAt}
	c.env.Loop.Go("foreman", f.run)
	return f
}

func (f *Foreman) run(t *task.Task) {
	c, q := f.client, f.queue
	c.makeQueue(t, q)
	c.setQueue(t, q)
	f.begin()
	grows := f.stopAt / 2
	for q.open = true; c.env.Loop.Now() < f.stopAt || q.writers > 0; {
		t.Sleep(c.env.Loop.Now().Add(time.Duration(1+c.below(2000, streamTransactor)) * time.Millisecond))
		if q.Grows && q.shared && c.env.Loop.Now() > grows && len(q.lanes) == int(q.Partitions) {
			c.growQueue(t, q)
		}
		f.begin()
		f.meddle(t, int(c.below(uint64(len(f.stands)), streamTransactor)))
	}
	q.closing = true
	f.empty(t)
	if q.Resets {
		for q.pausing = true; q.resting < q.workers; {
			c.backOff(t)
		}
		c.resetQueue(t, q)
		q.again()
		q.pausing = false
		c.options.Hooks.Sometimes("queue-begun-again")
		f.empty(t)
	}
	for q.over = true; q.workers > 0; {
		c.backOff(t)
	}
	for i := range q.lanes {
		f.deleteState(t, i)
	}
	c.deleteQueueGroup(t)
	f.done = true
}

// begin makes room for what is known of each partition.
func (f *Foreman) begin() {
	for len(f.stands) < len(f.queue.lanes) {
		f.stands = append(f.stands, stand{epoch: -1, first: -1, start: -1})
	}
}

// Done says whether the queue is empty for good.
func (f *Foreman) Done() bool { return f.done }

// Pending says where the queue stands.
func (f *Foreman) Pending() string {
	text := fmt.Sprintf("the queue has %d workers", f.queue.workers)
	for i, s := range f.stands {
		text += fmt.Sprintf(", and stands at %d of %d in %s", s.start, s.end, f.queue.lanes[i])
	}
	return text
}

// meddle looks at the state of a partition, and at times says something once more.
func (f *Foreman) meddle(t *task.Task, i int) {
	f.look(t, i)
	if f.stands[i].start < 0 {
		return // the group has not begun there
	}
	switch f.client.below(6, streamTransactor) {
	case 0, 1:
		f.initialize(t, i)
	case 2:
		f.repeat(t, i)
	case 3:
		f.readState(t, i)
	}
}

// initialize has a state begin in an epoch that has begun already, as a request does that was late. It changes nothing.
func (f *Foreman) initialize(t *task.Task, i int) {
	if f.stands[i].epoch < 0 {
		return
	}
	f.client.askStateOnce(t, f.queue.lanes[i], func(topic protocol.UUID) protocol.Message {
		return &protocol.InitializeShareGroupStateRequest{GroupId: queueGroup, Topics: []protocol.InitializeStateData{{
			TopicId: topic, Partitions: []protocol.InitializeShareGroupStatePartitionData{{Partition: int32(i), StateEpoch: f.stands[i].epoch}},
		}}}
	}, 0, func(m protocol.Message) protocol.Error {
		return m.(*protocol.InitializeShareGroupStateResponse).Results[0].Partitions[0].ErrorCode
	})
}

// deleteState deletes the state, as the group's coordinator does. Nobody works on the partition any more.
func (f *Foreman) deleteState(t *task.Task, i int) {
	f.client.askState(t, f.queue.lanes[i], func(topic protocol.UUID) protocol.Message {
		return &protocol.DeleteShareGroupStateRequest{GroupId: queueGroup, Topics: []protocol.DeleteStateData{{
			TopicId: topic, Partitions: []protocol.DeleteShareGroupStatePartitionData{{Partition: int32(i)}},
		}}}
	}, 0, func(m protocol.Message) protocol.Error {
		return m.(*protocol.DeleteShareGroupStateResponse).Results[0].Partitions[0].ErrorCode
	})
}

// repeat writes what the state had long ago, as a write does that was under way for long. It changes nothing.
func (f *Foreman) repeat(t *task.Task, i int) {
	s := &f.stands[i]
	f.client.askStateOnce(t, f.queue.lanes[i], func(topic protocol.UUID) protocol.Message {
		return &protocol.WriteShareGroupStateRequest{GroupId: queueGroup, Topics: []protocol.WriteStateData{{
			TopicId: topic, Partitions: []protocol.WriteShareGroupStatePartitionData{{
				Partition: int32(i), StateEpoch: s.epoch, LeaderEpoch: -1, StartOffset: s.first, DeliveryCompleteCount: -1,
				StateBatches: []protocol.WriteShareGroupStateStateBatch{{FirstOffset: max(s.first, 0), LastOffset: s.start + 10}},
			}},
		}}}
	}, int16(f.client.below(2, streamTransactor)), func(m protocol.Message) protocol.Error {
		return m.(*protocol.WriteShareGroupStateResponse).Results[0].Partitions[0].ErrorCode
	})
}

// readState asks for all that the state has, as tools may.
func (f *Foreman) readState(t *task.Task, i int) {
	f.client.askStateOnce(t, f.queue.lanes[i], func(topic protocol.UUID) protocol.Message {
		return &protocol.ReadShareGroupStateRequest{GroupId: queueGroup, Topics: []protocol.ReadStateData{{
			TopicId: topic, Partitions: []protocol.ReadShareGroupStatePartitionData{{Partition: int32(i), LeaderEpoch: -1}},
		}}}
	}, 0, func(m protocol.Message) protocol.Error {
		row := &m.(*protocol.ReadShareGroupStateResponse).Results[0].Partitions[0]
		if row.ErrorCode == protocol.ErrNone {
			f.stands[i].epoch = row.StateEpoch
		}
		return row.ErrorCode
	})
}

// look asks how far the group is.
func (f *Foreman) look(t *task.Task, i int) {
	f.client.askStateOnce(t, f.queue.lanes[i], func(topic protocol.UUID) protocol.Message {
		return &protocol.ReadShareGroupStateSummaryRequest{GroupId: queueGroup, Topics: []protocol.ReadStateSummaryData{{
			TopicId: topic, Partitions: []protocol.ReadShareGroupStateSummaryPartitionData{{Partition: int32(i), LeaderEpoch: -1}},
		}}}
	}, int16(f.client.below(2, streamTransactor)), func(m protocol.Message) protocol.Error {
		row, s := &m.(*protocol.ReadShareGroupStateSummaryResponse).Results[0].Partitions[0], &f.stands[i]
		if row.ErrorCode == protocol.ErrNone && row.StartOffset != s.start {
			s.start, s.moved = row.StartOffset, f.client.env.Loop.Now()
			if s.first < 0 {
				s.first = s.start
			}
		}
		return row.ErrorCode
	})
}

// empty waits until the group has done everything, and then reads the logs themselves: nothing may be left in them.
func (f *Foreman) empty(t *task.Task) {
	c, q := f.client, f.queue
	f.begin()
	for i := range f.stands {
		s := &f.stands[i]
		s.start, s.moved = -1, c.env.Loop.Now()
	}
	for i, l := range q.lanes {
		var log []linearizability.CommittedRead
		for isOver := false; !isOver; {
			f.emptyOne(t, i)
			log = nil
			c.readTransactions(q.writes, l.Partition, 0, !q.Committed).readAll(t, &log)
			isOver = len(log) == 0 || log[len(log)-1].Offset < f.stands[i].start // else a write has arrived late
		}
		if offset, is := q.left(l, log); is {
			c.options.Hooks.Violate("QueueLost", fmt.Sprintf("the group is at offset %d of %s, and nobody has done offset %d: %s", f.stands[i].start, l, offset, l.tell(offset)))
		}
	}
}

// emptyOne waits for one partition.
func (f *Foreman) emptyOne(t *task.Task, i int) {
	c, s := f.client, &f.stands[i]
	for ; ; c.backOff(t) {
		if end, ok := f.endOfLog(t, f.queue.lanes[i]); ok {
			s.end = end
		}
		f.look(t, i)
		if s.start >= s.end || s.end == 0 {
			return
		}
		s.moved = max(s.moved, c.options.Hooks.ShareStateUnconfirmedUntil(f.queue.lanes[i].stateKey))
		if now := c.env.Loop.Now(); now.Sub(s.moved) > standsMost {
			c.options.Hooks.Violate("QueueStands", fmt.Sprintf("for %v now the group has not got beyond offset %d of %s, which ends at %d: %s",
				now.Sub(s.moved), s.start, f.queue.lanes[i], s.end, f.queue.lanes[i].tell(s.start)))
			s.moved = now
		}
	}
}

// endOfLog asks where the log ends.
func (f *Foreman) endOfLog(t *task.Task, l *lane) (end int64, ok bool) {
	address, _ := f.client.leader(t, l.Partition)
	request := protocol.NewListOffsetsRequest()
	row := protocol.NewListOffsetsPartition()
	row.PartitionIndex, row.CurrentLeaderEpoch, row.Timestamp = l.Index, -1, latest
	request.ReplicaId, request.Topics = -1, []protocol.ListOffsetsTopic{{Name: QueueTopic, Partitions: []protocol.ListOffsetsPartition{row}}}
	code, ok := f.client.askAt(t, address, request, 7, func(m protocol.Message) protocol.Error {
		found := m.(*protocol.ListOffsetsResponse).Topics[0].Partitions[0]
		end = found.Offset
		return found.ErrorCode
	})
	if !ok || code != protocol.ErrNone {
		f.client.forget(l.Partition, address)
		return 0, false
	}
	return end, true
}
