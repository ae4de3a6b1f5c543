package queues

// The scenario in this file sends the share coordinator the requests that brokers send. The model
// tracks each share partition's state and leader epochs, start offset and complete count, and the
// delivery state and count of each offset.

import (
	"slices"
	"strconv"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

const (
	shareStateTopic = "__share_group_state"
	coldAfter       = 600 * time.Millisecond
	pruneEvery      = 400 * time.Millisecond
	modeledOffsets  = 40 // the model covers the offsets below this
)

type shareState struct {
	*partition
	group              string
	exists             bool
	epoch, leaderEpoch int32
	start              int64
	completeCount      int32
	offsets            [modeledOffsets]offsetState
}

// offsetState is the persisted state of one offset.
type offsetState struct {
	State int8
	Count int16
}

type coordinatorModel struct {
	*scenario.Run
	states       []*shareState
	restartsLeft int
}

func coordinatorSetup(d *scenario.Draws) scenario.Setup {
	return baseSetup(d).With("share.coordinator.state.topic.num.partitions", "1",
		"share.coordinator.snapshot.update.records.per.snapshot", scenario.Pick(d, "0", "2", "5", "500"),
		"share.coordinator.cold.partition.snapshot.interval.ms", millis(coldAfter), "share.coordinator.state.topic.prune.interval.ms", millis(pruneEvery))
}

func shareCoordinator(r *scenario.Run) {
	k := &coordinatorModel{Run: r, restartsLeft: 3}
	for i := range 2 {
		for _, p := range createTopic(r, "jobs"+strconv.Itoa(i), 2-i) {
			k.states = append(k.states, &shareState{partition: p, group: "a"}, &shareState{partition: p, group: "a:b"})
		}
	}
	k.initialize()
	steps := []action{{4, k.initialize}, {14, k.write}, {3, k.read}, {3, k.summarize}, {1, k.delete}, {2, k.disruptCoordinator}, {2, func() { r.Sleep(randomDuration(r, 100, 900)) }}}
	for range r.Between(40, 70) {
		randomAction(r, steps)()
	}
	k.awaitPruning()
	k.restartsLeft = 1
	k.disruptCoordinator()
}

func sendToShareCoordinator[T protocol.Message](k *coordinatorModel, request protocol.Message) T {
	return scenario.CallCoordinator[T](k.Run, scenario.ShareCoordinator, stateKey("a", k.states[0].partition), request, scenario.Latest)
}

// randomStates returns random share partitions of one group.
func (k *coordinatorModel) randomStates() []*shareState {
	group := scenario.Pick(k, k.states...).group
	return scenario.Some(k, slices.DeleteFunc(slices.Clone(k.states), func(s *shareState) bool { return s.group != group }))
}

// randomEpochNear returns an epoch that is usually the current one.
func (k *coordinatorModel) randomEpochNear(epoch int32) int32 {
	return epoch + scenario.Pick[int32](k, 0, 0, 0, 0, 0, 1, 2, -1)
}

// leaderError returns the expected error for a leader with this leader epoch.
func (s *shareState) leaderError(leaderEpoch int32) protocol.Error {
	switch {
	case !s.exists:
		return protocol.ErrInvalidRequest
	case leaderEpoch >= 0 && leaderEpoch < s.leaderEpoch:
		return protocol.ErrFencedLeaderEpoch
	}
	return protocol.ErrNone
}

func (k *coordinatorModel) initialize() {
	some := k.randomStates()
	request := &protocol.InitializeShareGroupStateRequest{GroupId: some[0].group}
	var got, want []protocol.Error
	for _, s := range some {
		row := protocol.InitializeShareGroupStatePartitionData{Partition: s.index, StateEpoch: k.randomEpochNear(s.epoch), StartOffset: int64(k.Between(-1, 4))}
		request.Topics = append(request.Topics, protocol.InitializeStateData{TopicId: s.id, Partitions: []protocol.InitializeShareGroupStatePartitionData{row}})
		want = append(want, s.initialize(row.StateEpoch, row.StartOffset, int32(k.Partition(s.topic, s.index).LeaderEpoch)))
	}
	k.Step("initialize %+v", request)
	for _, t := range sendToShareCoordinator[*protocol.InitializeShareGroupStateResponse](k, request).Results {
		got = append(got, t.Partitions[0].ErrorCode)
	}
	scenario.Same(k.Run, "InitializeShareGroupState errors", got, want)
}

// initialize applies each state epoch once. A start offset above 0 raises the leader epoch to the
// partition's.
func (s *shareState) initialize(epoch int32, start int64, leaderEpoch int32) protocol.Error {
	switch {
	case epoch < 0:
		return protocol.ErrInvalidRequest
	case s.exists && epoch < s.epoch:
		return protocol.ErrFencedStateEpoch
	case !s.exists || epoch > s.epoch:
		s.exists, s.epoch, s.start, s.completeCount, s.offsets = true, epoch, start, int32(min(start, 0)), [modeledOffsets]offsetState{}
		if start > 0 {
			s.leaderEpoch = max(s.leaderEpoch, leaderEpoch)
		}
	}
	return protocol.ErrNone
}

func (k *coordinatorModel) write() {
	var rows []protocol.WriteShareGroupStatePartitionData
	some := k.randomStates()
	for _, s := range some {
		rows = append(rows, k.randomWrite(s))
	}
	k.sendWrite(some, rows)
}

func (k *coordinatorModel) sendWrite(some []*shareState, rows []protocol.WriteShareGroupStatePartitionData) {
	request := &protocol.WriteShareGroupStateRequest{GroupId: some[0].group}
	var got, want []protocol.Error
	for i, s := range some {
		request.Topics = append(request.Topics, protocol.WriteStateData{TopicId: s.id, Partitions: rows[i : i+1]})
		want = append(want, s.write(&rows[i]))
	}
	k.Step("write %+v", request)
	for _, t := range sendToShareCoordinator[*protocol.WriteShareGroupStateResponse](k, request).Results {
		got = append(got, t.Partitions[0].ErrorCode)
	}
	scenario.Same(k.Run, "WriteShareGroupState errors", got, want)
}

// randomWrite returns random batches near the start offset, which sometimes overlap.
func (k *coordinatorModel) randomWrite(s *shareState) protocol.WriteShareGroupStatePartitionData {
	row := protocol.WriteShareGroupStatePartitionData{
		Partition: s.index, StateEpoch: min(k.randomEpochNear(s.epoch), s.epoch), LeaderEpoch: k.randomEpochNear(s.leaderEpoch),
		StartOffset: min(max(-1, s.start+int64(k.Between(-2, 2))), modeledOffsets/2), DeliveryCompleteCount: int32(k.Between(-1, 9)),
	}
	at := max(0, s.start+int64(k.Between(-2, 6)))
	for range k.Below(4) {
		last := at + int64(k.Below(4))
		if last >= modeledOffsets {
			break
		}
		row.StateBatches = append(row.StateBatches, protocol.WriteShareGroupStateStateBatch{
			FirstOffset: at, LastOffset: last, DeliveryState: scenario.Pick(k, available, available, acknowledged, archived), DeliveryCount: int16(k.Between(1, 3)),
		})
		if at = last + int64(k.Between(1, 3)); k.OneIn(25) {
			at = last
		}
	}
	return row
}

// write merges a leader's update. The start offset never decreases. Of two states of an offset, the
// higher delivery count wins, and then the terminal state.
func (s *shareState) write(row *protocol.WriteShareGroupStatePartitionData) protocol.Error {
	if code := s.leaderError(row.LeaderEpoch); code != protocol.ErrNone {
		return code
	}
	if row.StateEpoch >= 0 && row.StateEpoch < s.epoch {
		return protocol.ErrFencedStateEpoch
	}
	for i := 1; i < len(row.StateBatches); i++ {
		if row.StateBatches[i].FirstOffset <= row.StateBatches[i-1].LastOffset {
			return protocol.ErrInvalidRequest
		}
	}
	if s.leaderEpoch, s.start = max(s.leaderEpoch, row.LeaderEpoch), max(s.start, row.StartOffset); row.DeliveryCompleteCount >= 0 {
		s.completeCount = row.DeliveryCompleteCount
	}
	for _, b := range row.StateBatches {
		for offset := b.FirstOffset; offset <= b.LastOffset; offset++ {
			if m := &s.offsets[offset]; b.DeliveryCount > m.Count || b.DeliveryCount == m.Count && b.DeliveryState > m.State {
				*m = offsetState{b.DeliveryState, b.DeliveryCount}
			}
		}
	}
	clear(s.offsets[:max(s.start, 0)])
	return protocol.ErrNone
}

func (k *coordinatorModel) read() { k.readAs(k.randomStates(), k.randomEpochNear) }

// readAs reads states as a leader, which fences earlier leaders.
func (k *coordinatorModel) readAs(some []*shareState, epochOf func(int32) int32) {
	request := &protocol.ReadShareGroupStateRequest{GroupId: some[0].group}
	for _, s := range some {
		request.Topics = append(request.Topics, protocol.ReadStateData{
			TopicId: s.id, Partitions: []protocol.ReadShareGroupStatePartitionData{{Partition: s.index, LeaderEpoch: epochOf(s.leaderEpoch)}},
		})
	}
	k.Step("read %+v", request)
	for i, t := range sendToShareCoordinator[*protocol.ReadShareGroupStateResponse](k, request).Results {
		s, row, epoch := some[i], t.Partitions[0], request.Topics[i].Partitions[0].LeaderEpoch
		if scenario.Same(k.Run, "ReadShareGroupState error", row.ErrorCode, s.leaderError(epoch)); row.ErrorCode != protocol.ErrNone {
			continue
		}
		s.leaderEpoch = max(s.leaderEpoch, epoch)
		var marks [modeledOffsets]offsetState
		next := max(s.start, 0)
		for _, b := range row.StateBatches {
			if b.FirstOffset < next || b.LastOffset < b.FirstOffset || b.LastOffset >= modeledOffsets {
				k.Wrong("a state batch: got offsets %d to %d, want some of %d to %d", b.FirstOffset, b.LastOffset, next, modeledOffsets-1)
			}
			for next = b.FirstOffset; next <= b.LastOffset; next++ {
				marks[next] = offsetState{b.DeliveryState, b.DeliveryCount}
			}
		}
		scenario.Same(k.Run, "state epoch, start offset and offset states of "+s.String(), []any{row.StateEpoch, row.StartOffset, marks}, []any{s.epoch, s.start, s.offsets})
	}
}

func (k *coordinatorModel) summarize() { k.summarizeAll(k.randomStates()) }

func (k *coordinatorModel) summarizeAll(some []*shareState) {
	request := &protocol.ReadShareGroupStateSummaryRequest{GroupId: some[0].group}
	for _, s := range some {
		request.Topics = append(request.Topics, protocol.ReadStateSummaryData{
			TopicId: s.id, Partitions: []protocol.ReadShareGroupStateSummaryPartitionData{{Partition: s.index, LeaderEpoch: -1}},
		})
	}
	for i, t := range sendToShareCoordinator[*protocol.ReadShareGroupStateSummaryResponse](k, request).Results {
		s, row := some[i], t.Partitions[0]
		if scenario.Same(k.Run, "ReadShareGroupStateSummary error", row.ErrorCode, s.leaderError(-1)); s.exists {
			scenario.Same(k.Run, "epochs, start offset and complete count of "+s.String(),
				[]any{row.StateEpoch, row.LeaderEpoch, row.StartOffset, row.DeliveryCompleteCount}, []any{s.epoch, s.leaderEpoch, s.start, s.completeCount})
		}
	}
}

func (k *coordinatorModel) delete() {
	s := scenario.Pick(k, k.states...)
	k.Step("delete the state of %s in %v", s.group, s)
	k.Expect(sendToShareCoordinator[*protocol.DeleteShareGroupStateResponse](k, &protocol.DeleteShareGroupStateRequest{
		GroupId: s.group, Topics: []protocol.DeleteStateData{{TopicId: s.id, Partitions: []protocol.DeleteShareGroupStatePartitionData{{Partition: s.index}}}},
	}))
	*s = shareState{partition: s.partition, group: s.group}
}

// disruptCoordinator makes the coordinator reload its log, and compares all states.
func (k *coordinatorModel) disruptCoordinator() {
	if k.restartsLeft--; k.restartsLeft < 0 {
		return
	}
	k.Step("disrupt the share coordinator")
	k.DiscardState(k.Leader(shareStateTopic, 0))
	for i := range k.states {
		k.summarizeAll(k.states[i : i+1])
		k.readAs(k.states[i:i+1], func(int32) int32 { return -1 })
	}
}

// awaitPruning deletes a topic and changes some of the other states. The log must then be pruned up
// to that point, even if the remaining states are idle.
func (k *coordinatorModel) awaitPruning() {
	k.DeleteTopic("jobs1")
	k.states = slices.DeleteFunc(k.states, func(s *shareState) bool { return s.topic == "jobs1" })
	end, isChanged := k.Offset(shareStateTopic, 0, scenario.End, false), false
	for i, s := range k.states[:k.Between(1, len(k.states))] {
		row := protocol.WriteShareGroupStatePartitionData{Partition: s.index, StateEpoch: s.epoch, LeaderEpoch: s.leaderEpoch, StartOffset: s.start}
		k.sendWrite(k.states[i:i+1], []protocol.WriteShareGroupStatePartitionData{row})
		isChanged = isChanged || s.exists
	}
	k.Within(coldAfter+4*pruneEvery, func() string {
		if start := k.Offset(shareStateTopic, 0, scenario.Earliest, false); isChanged && start < end {
			return "log start offset of the share state topic: got " + strconv.FormatInt(start, 10) + ", want at least " + strconv.FormatInt(end, 10)
		}
		return ""
	})
}
