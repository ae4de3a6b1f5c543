package api

import (
	"slices"

	"barnabas/core/group"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// describeShareGroupOffsets returns each share partition's start offset, which is its first
// unfinished record, and its lag.
//
// Key 90, versions 0–1 (flexible). Version 1 adds the lag.
//
//   - A null topic list selects all partitions that the group has state for. A partition without
//     state has start offset -1 and no error.
//   - An unknown group has no offsets and no error.
func (h *Handlers) describeShareGroupOffsets(r *wire.Request, m *protocol.DescribeShareGroupOffsetsRequest) {
	response := &protocol.DescribeShareGroupOffsetsResponse{Groups: make([]protocol.DescribeShareGroupOffsetsResponseGroup, len(m.Groups))}
	fanOut(len(m.Groups), func() { r.Respond(response, nil) }, func(i int, done func()) {
		requested, row := &m.Groups[i], &response.Groups[i]
		row.GroupId = requested.GroupId
		fail := func(err error) {
			row.Topics = nil
			row.ErrorCode, row.ErrorMessage = errorCode(err)
			done()
		}
		if !h.image().HasShareGroups() {
			fail(errNoShareGroups)
			return
		}
		h.groups.read(r, OperationDescribe, requested.GroupId, func(g *group.Groups) {
			summary := h.prepareShareOffsets(r, requested, row, g.InitializedSharePartitions(requested.GroupId))
			h.shareCoordinator.Send(summary, func(reported protocol.Message) {
				fillShareOffsets(row, reported.(*protocol.ReadShareGroupStateSummaryResponse))
				h.fetchEndOffsets(partitionsNeedingLag(row), func(ends map[topicIDPartition]int64) {
					for k := range row.Topics {
						for n := range row.Topics[k].Partitions {
							p := &row.Topics[k].Partitions[n]
							if end, known := ends[topicIDPartition{row.Topics[k].TopicId, p.PartitionIndex}]; known && p.StartOffset >= 0 {
								p.Lag = max(0, end-p.StartOffset-max(p.Lag, 0))
							} else {
								p.Lag = -1
							}
						}
					}
					done()
				})
			})
		}, fail)
	})
}

// prepareShareOffsets adds a result to row for each requested partition, and returns the summary
// request for those that have state.
func (h *Handlers) prepareShareOffsets(r *wire.Request, requested *protocol.DescribeShareGroupOffsetsRequestGroup, row *protocol.DescribeShareGroupOffsetsResponseGroup,
	begun []protocol.TopicPartitionsInfo,
) *protocol.ReadShareGroupStateSummaryRequest {
	wanted := requested.Topics
	if wanted == nil {
		for _, t := range begun {
			if h.isAllowed(r, OperationDescribe, ResourceTopic, t.TopicName) {
				wanted = append(wanted, protocol.DescribeShareGroupOffsetsRequestTopic{TopicName: t.TopicName, Partitions: t.Partitions})
			}
		}
	}
	summary := &protocol.ReadShareGroupStateSummaryRequest{GroupId: requested.GroupId}
	for _, t := range wanted {
		topic := protocol.DescribeShareGroupOffsetsResponseTopic{TopicName: t.TopicName}
		if known := h.image().Topics.At(t.TopicName); known != nil {
			topic.TopicId = known.ID
		}
		of := protocol.ReadStateSummaryData{TopicId: topic.TopicId}
		for _, id := range t.Partitions {
			p := protocol.DescribeShareGroupOffsetsResponsePartition{PartitionIndex: id, StartOffset: -1, Lag: -1}
			if err := h.checkPartition(r, OperationDescribe, t.TopicName, id); err != nil {
				p.ErrorCode, p.ErrorMessage = errorCode(err)
			} else if slices.ContainsFunc(begun, func(b protocol.TopicPartitionsInfo) bool {
				return b.TopicId == topic.TopicId && slices.Contains(b.Partitions, id)
			}) {
				of.Partitions = append(of.Partitions, protocol.ReadShareGroupStateSummaryPartitionData{Partition: id, LeaderEpoch: -1})
			}
			topic.Partitions = append(topic.Partitions, p)
		}
		row.Topics = append(row.Topics, topic)
		if len(of.Partitions) > 0 {
			summary.Topics = append(summary.Topics, of)
		}
	}
	return summary
}

// fillShareOffsets copies the state summaries into row. Until the end offsets are known, Lag
// temporarily holds the number of completed records beyond the start offset.
func fillShareOffsets(row *protocol.DescribeShareGroupOffsetsResponseGroup, reported *protocol.ReadShareGroupStateSummaryResponse) {
	of := make(map[topicIDPartition]*protocol.ReadShareGroupStateSummaryPartitionResult)
	for i := range reported.Results {
		for k := range reported.Results[i].Partitions {
			p := &reported.Results[i].Partitions[k]
			of[topicIDPartition{reported.Results[i].TopicId, p.Partition}] = p
		}
	}
	for i := range row.Topics {
		for k := range row.Topics[i].Partitions {
			p := &row.Topics[i].Partitions[k]
			if state := of[topicIDPartition{row.Topics[i].TopicId, p.PartitionIndex}]; state != nil {
				p.ErrorCode, p.ErrorMessage = state.ErrorCode, state.ErrorMessage
				if state.ErrorCode == protocol.ErrNone {
					p.StartOffset, p.LeaderEpoch, p.Lag = state.StartOffset, state.LeaderEpoch, int64(state.DeliveryCompleteCount)
				}
			}
		}
	}
}

func partitionsNeedingLag(row *protocol.DescribeShareGroupOffsetsResponseGroup) (wanted []topicIDPartition) {
	for _, t := range row.Topics {
		for _, p := range t.Partitions {
			if p.StartOffset >= 0 {
				wanted = append(wanted, topicIDPartition{t.TopicId, p.PartitionIndex})
			}
		}
	}
	return wanted
}

func rejectDescribeShareGroupOffsets(m *protocol.DescribeShareGroupOffsetsRequest, err error) *protocol.DescribeShareGroupOffsetsResponse {
	code, text := errorCode(err)
	return &protocol.DescribeShareGroupOffsetsResponse{Groups: mapSlice(m.Groups,
		func(g *protocol.DescribeShareGroupOffsetsRequestGroup) protocol.DescribeShareGroupOffsetsResponseGroup {
			return protocol.DescribeShareGroupOffsetsResponseGroup{GroupId: g.GroupId, ErrorCode: code, ErrorMessage: text}
		})}
}

func describeShareGroupOffsetsResources(m *protocol.DescribeShareGroupOffsetsRequest, name resourceVisitor) {
	for i := range m.Groups {
		name.group(m.Groups[i].GroupId)
		for _, t := range m.Groups[i].Topics {
			name.partitions(t.TopicName, protocol.UUID{}, t.Partitions)
		}
	}
}
