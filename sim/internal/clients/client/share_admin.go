package client

import (
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/internal/checks/violation"
)

// ShareAdmin sets up the share group's topic and checks that the group eventually processes every
// record. Meanwhile it replays stale share state requests, as a delayed broker would.
type ShareAdmin struct {
	client   *Client
	model    *ShareGroupModel
	stopAt   task.Instant
	progress []shareProgress // by partition
	done     bool
}

// shareProgress is the share group's progress in one partition, according to the share coordinator.
type shareProgress struct {
	stateEpoch                    int32 // -1 if unknown
	firstStartOffset, startOffset int64 // first and latest observed start offset; -1 before the group has started
	logEndOffset                  int64
	advancedAt                    task.Instant
	// maxStateEpoch is the highest state epoch in a summary. Summaries below minStateEpoch precede
	// the offset reset, and come from a deposed coordinator.
	minStateEpoch, maxStateEpoch int32
}

// maxShareStall is how long the start offset may stay unchanged. It exceeds the time for an
// unacknowledged record to use up all its delivery attempts.
const maxShareStall = 20 * time.Second

// StartShareAdmin starts the administrator of the share group q.
func (c *Client) StartShareAdmin(q *ShareGroupModel, stopAt task.Instant) *ShareAdmin {
	f := &ShareAdmin{client: c, model: q, stopAt: stopAt}
	c.Go("foreman", f.run)
	return f
}

func (f *ShareAdmin) run(t *task.Task) {
	c, q := f.client, f.model
	c.createShareTopic(t, q)
	c.configureShareGroup(t, q)
	f.trackNewPartitions()
	grows := f.stopAt / 2
	for q.ready = true; c.Now() < f.stopAt || q.activeWriters > 0; {
		t.Sleep(c.Now().Add(time.Duration(1+c.randomByTime(2000, streamTxn)) * time.Millisecond))
		if q.AddsPartition && q.groupStarted && c.Now() > grows && len(q.partitions) == int(q.Partitions) {
			c.addSharePartition(t, q)
		}
		f.trackNewPartitions()
		f.sendStateRequests(t, int(c.randomByTime(uint64(len(f.progress)), streamTxn)))
	}
	q.draining = true
	f.awaitDrained(t)
	if q.ResetsOffsets {
		for q.pausing = true; q.pausedConsumers < q.activeConsumers; {
			c.BackOff(t)
		}
		c.resetShareOffsets(t, q)
		q.observeReset(c)
		for i := range f.progress {
			f.progress[i].minStateEpoch = f.progress[i].maxStateEpoch + 1
		}
		q.pausing = false
		c.Hooks().Probe("queue-begun-again")
		f.awaitDrained(t)
	}
	for q.finished = true; q.activeConsumers > 0; {
		c.BackOff(t)
	}
	for i := range q.partitions {
		f.deleteState(t, i)
	}
	c.deleteShareGroup(t)
	f.done = true
}

// trackNewPartitions extends progress to cover all partitions of the model.
func (f *ShareAdmin) trackNewPartitions() {
	for len(f.progress) < len(f.model.partitions) {
		f.progress = append(f.progress, shareProgress{stateEpoch: -1, firstStartOffset: -1, startOffset: -1})
	}
}

// Done reports whether the topic was drained and the group deleted.
func (f *ShareAdmin) Done() bool { return f.done }

// Pending describes the group's progress in each partition.
func (f *ShareAdmin) Pending() string {
	text := fmt.Sprintf("the share group has %d active consumers", f.model.activeConsumers)
	for i, s := range f.progress {
		text += fmt.Sprintf("; start offset %d of %d in %s", s.startOffset, s.logEndOffset, f.model.partitions[i])
	}
	return text
}

// sendStateRequests reads a partition's share state summary, and sometimes also reads the full
// state or replays a stale request.
func (f *ShareAdmin) sendStateRequests(t *task.Task, i int) {
	f.readSummary(t, i)
	if f.progress[i].startOffset < 0 {
		return // the group has not started on this partition
	}
	switch f.client.randomByTime(6, streamTxn) {
	case 0, 1:
		f.replayInitialize(t, i)
	case 2:
		f.replayWrite(t, i)
	case 3:
		f.readState(t, i)
	}
}

// replayInitialize initializes the share state with its current epoch, like a delayed request. This
// must have no effect.
func (f *ShareAdmin) replayInitialize(t *task.Task, i int) {
	if f.progress[i].stateEpoch < 0 {
		return
	}
	f.client.sendShareStateRequest(t, f.model.partitions[i], func(topic protocol.UUID) protocol.Message {
		return &protocol.InitializeShareGroupStateRequest{GroupId: shareGroupID, Topics: []protocol.InitializeStateData{{
			TopicId: topic, Partitions: []protocol.InitializeShareGroupStatePartitionData{{Partition: int32(i), StateEpoch: f.progress[i].stateEpoch}},
		}}}
	}, 0, func(m protocol.Message) protocol.Error {
		return m.(*protocol.InitializeShareGroupStateResponse).Results[0].Partitions[0].ErrorCode
	})
}

// deleteState deletes a partition's share state, as the group coordinator would. All consumers must
// have left.
func (f *ShareAdmin) deleteState(t *task.Task, i int) {
	f.client.retryShareStateRequest(t, f.model.partitions[i], func(topic protocol.UUID) protocol.Message {
		return &protocol.DeleteShareGroupStateRequest{GroupId: shareGroupID, Topics: []protocol.DeleteStateData{{
			TopicId: topic, Partitions: []protocol.DeleteShareGroupStatePartitionData{{Partition: int32(i)}},
		}}}
	}, 0, func(m protocol.Message) protocol.Error {
		return m.(*protocol.DeleteShareGroupStateResponse).Results[0].Partitions[0].ErrorCode
	})
}

// replayWrite writes an old version of the share state, like a long-delayed request. This must have
// no effect.
func (f *ShareAdmin) replayWrite(t *task.Task, i int) {
	s := &f.progress[i]
	f.client.sendShareStateRequest(t, f.model.partitions[i], func(topic protocol.UUID) protocol.Message {
		return &protocol.WriteShareGroupStateRequest{GroupId: shareGroupID, Topics: []protocol.WriteStateData{{
			TopicId: topic, Partitions: []protocol.WriteShareGroupStatePartitionData{{
				Partition: int32(i), StateEpoch: s.stateEpoch, LeaderEpoch: -1, StartOffset: s.firstStartOffset, DeliveryCompleteCount: -1,
				StateBatches: []protocol.WriteShareGroupStateStateBatch{{FirstOffset: max(s.firstStartOffset, 0), LastOffset: s.startOffset + 10}},
			}},
		}}}
	}, int16(f.client.randomByTime(2, streamTxn)), func(m protocol.Message) protocol.Error {
		return m.(*protocol.WriteShareGroupStateResponse).Results[0].Partitions[0].ErrorCode
	})
}

// readState reads a partition's full share state, as a tool might.
func (f *ShareAdmin) readState(t *task.Task, i int) {
	f.client.sendShareStateRequest(t, f.model.partitions[i], func(topic protocol.UUID) protocol.Message {
		return &protocol.ReadShareGroupStateRequest{GroupId: shareGroupID, Topics: []protocol.ReadStateData{{
			TopicId: topic, Partitions: []protocol.ReadShareGroupStatePartitionData{{Partition: int32(i), LeaderEpoch: -1}},
		}}}
	}, 0, func(m protocol.Message) protocol.Error {
		row := &m.(*protocol.ReadShareGroupStateResponse).Results[0].Partitions[0]
		if row.ErrorCode == protocol.ErrNone {
			f.progress[i].stateEpoch = row.StateEpoch
		}
		return row.ErrorCode
	})
}

// readSummary reads the group's start offset in a partition.
func (f *ShareAdmin) readSummary(t *task.Task, i int) {
	f.client.sendShareStateRequest(t, f.model.partitions[i], func(topic protocol.UUID) protocol.Message {
		return &protocol.ReadShareGroupStateSummaryRequest{GroupId: shareGroupID, Topics: []protocol.ReadStateSummaryData{{
			TopicId: topic, Partitions: []protocol.ReadShareGroupStateSummaryPartitionData{{Partition: int32(i), LeaderEpoch: -1}},
		}}}
	}, int16(f.client.randomByTime(2, streamTxn)), func(m protocol.Message) protocol.Error {
		row, s := &m.(*protocol.ReadShareGroupStateSummaryResponse).Results[0].Partitions[0], &f.progress[i]
		if row.ErrorCode != protocol.ErrNone || s.minStateEpoch > 0 && row.StateEpoch < s.minStateEpoch {
			return row.ErrorCode
		}
		s.maxStateEpoch = max(s.maxStateEpoch, row.StateEpoch)
		if row.StartOffset != s.startOffset {
			s.startOffset, s.advancedAt = row.StartOffset, f.client.Now()
			if s.firstStartOffset < 0 {
				s.firstStartOffset = s.startOffset
			}
		}
		return row.ErrorCode
	})
}

// awaitDrained waits until the group has reached the end of every partition, then reads the logs
// and checks that no record was left unprocessed.
func (f *ShareAdmin) awaitDrained(t *task.Task) {
	c, q := f.client, f.model
	f.trackNewPartitions()
	for i := range f.progress {
		f.progress[i].startOffset = -1
	}
	for i, l := range q.partitions {
		var log []linearizability.CommittedRead
		for isOver := false; !isOver; {
			f.awaitPartitionDrained(t, i)
			log = nil
			c.newTxnReader(q.writes, l.Partition, 0, !q.ReadCommitted).readAll(t, &log)
			// otherwise a delayed write has arrived
			isOver = len(log) == 0 || log[len(log)-1].Offset < f.progress[i].startOffset
		}
		q.observeDrained(c, l, log)
	}
}

// awaitPartitionDrained waits until the group's start offset reaches the end of partition i, and
// reports a violation if it stalls.
func (f *ShareAdmin) awaitPartitionDrained(t *task.Task, i int) {
	c, s := f.client, &f.progress[i]
	c.Hooks().CountCheck("QueueStands", true)
	if s.startOffset < 0 { // not read yet, so it may have advanced until now
		s.advancedAt = c.Now()
	}
	for ; ; c.BackOff(t) {
		if end, ok := c.latestOffset(t, f.model.partitions[i].Partition); ok {
			s.logEndOffset = end
		}
		f.readSummary(t, i)
		if s.startOffset >= s.logEndOffset || s.logEndOffset == 0 {
			return
		}
		p := f.model.partitions[i]
		s.advancedAt = max(s.advancedAt, c.Hooks().ShareUnavailableUntil(p.Partition, shareGroupID, p.stateKey))
		if now := c.Now(); now.Sub(s.advancedAt) > maxShareStall {
			c.Hooks().reportf("QueueStands", "the share group has been stalled for %v at offset %d of %s, which ends at %d: %s",
				now.Sub(s.advancedAt), violation.Offset(s.startOffset), violation.Partition(f.model.partitions[i].name),
				s.logEndOffset, f.model.checker.DescribeRecord(f.model.partitions[i].name, s.startOffset))
			s.advancedAt = now
		}
	}
}
