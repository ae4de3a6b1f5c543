package api

import (
	"math"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// The timestamps with a meaning of their own.
const (
	timestampLatest               = -1
	timestampEarliest             = -2
	timestampMax                  = -3 // KIP-734
	timestampEarliestLocal        = -4 // KIP-405
	timestampLatestTiered         = -5 // KIP-1005
	timestampEarliestPendingTiers = -6 // KIP-1023
)

// listOffsets finds offsets by time: the ends, or the first record at or after a timestamp.
//
// Key 2, versions 1–11 (flexible from 6).
//
//   - Latest is what consumers may see. A new leader whose high watermark has not reached its epoch's start does not know
//     it yet and says OFFSET_NOT_AVAILABLE (LEADER_NOT_AVAILABLE before version 5). So it does when the record that is
//     looked for by its time may be one that consumers have seen, and is above the high watermark as it is known here.
//   - To a consumer of committed records the log ends at the last stable offset.
//   - A timestamp with a meaning that the version does not have yet, or that none has, is UNSUPPORTED_VERSION; a partition
//     that is named twice is INVALID_REQUEST.
//   - A compressed batch is opened, apart from the loop, so that the answer is the record's own offset and timestamp.
func (h *Handlers) listOffsets(t *task.Task, r *wire.Request, m *protocol.ListOffsetsRequest) {
	l := &listOffsetsOp{handlers: h, request: r, seen: make(partitionSet), isReadCommitted: m.IsolationLevel == isolationReadCommitted}
	l.response.Topics = make([]protocol.ListOffsetsTopicResponse, len(m.Topics))
	l.pending = 1
	for i := range m.Topics {
		topic := &m.Topics[i]
		response := &l.response.Topics[i]
		response.Name = topic.Name
		response.Partitions = make([]protocol.ListOffsetsPartitionResponse, len(topic.Partitions))
		for k := range topic.Partitions {
			row := &response.Partitions[k]
			row.Default()
			row.PartitionIndex, row.Offset, row.Timestamp, row.LeaderEpoch = topic.Partitions[k].PartitionIndex, -1, -1, -1
			l.listPartition(topic.Name, &topic.Partitions[k], row)
			h.slicer.charge(t, 1)
		}
	}
	l.finish()
}

// listOffsetsOp is one request until it is answered; left counts the rows that wait for a read, and the handler itself.
type listOffsetsOp struct {
	handlers *Handlers
	request  *wire.Request
	response protocol.ListOffsetsResponse
	pending  int
	seen     partitionSet

	isReadCommitted bool // it is of a consumer that reads up to the last stable offset
}

func (l *listOffsetsOp) finish() {
	if l.pending--; l.pending > 0 {
		return
	}
	if l.request.Header.RequestApiVersion < 4 { // the epoch came with version 4
		for i := range l.response.Topics {
			for k := range l.response.Topics[i].Partitions {
				l.response.Topics[i].Partitions[k].LeaderEpoch = -1
			}
		}
	}
	l.request.Respond(&l.response, nil)
}

func (l *listOffsetsOp) listPartition(topic string, requested *protocol.ListOffsetsPartition, row *protocol.ListOffsetsPartitionResponse) {
	var p *replica.Partition
	err := l.seen.add(topic, requested.PartitionIndex)
	if err == nil {
		p, err = l.handlers.findReplica(l.request, OperationDescribe, topic, protocol.UUID{}, requested.PartitionIndex)
	}
	if err == nil {
		err = p.CheckLeader(requested.CurrentLeaderEpoch)
	}
	if err == nil && requested.Timestamp < 0 && l.request.Header.RequestApiVersion < timestampSince(requested.Timestamp) {
		err = protocol.ErrUnsupportedVersion
	}
	if err != nil {
		row.ErrorCode, _ = errorCode(err)
		return
	}
	visible := p.VisibleEnd()
	_, leaderEpoch := p.Leader()
	switch requested.Timestamp {
	case timestampLatest:
		if visible < p.EpochStart() {
			l.setNotAvailable(row)
			return
		}
		row.Offset, row.LeaderEpoch = int64(l.readableEnd(p)), int32(leaderEpoch)
		if mutant.On(mutant.LatestBeyondOpen) {
			row.Offset = int64(visible)
		}
	case timestampEarliest, timestampEarliestLocal:
		row.Offset = int64(p.Log.Start())
		row.LeaderEpoch = epochAt(p, p.Log.Start(), leaderEpoch)
	case timestampLatestTiered, timestampEarliestPendingTiers: // nothing is tiered
	case timestampMax:
		l.findMaxTimestamp(p, p.Log.Start(), max(visible, p.EpochStart()), nil, row)
	default:
		l.findByTimestamp(p, requested.Timestamp, p.Log.Start(), max(visible, p.EpochStart()), row)
	}
}

// readableEnd returns the end of what the client may read there.
func (l *listOffsetsOp) readableEnd(p *replica.Partition) record.Offset {
	if l.isReadCommitted {
		return p.LastStableOffset()
	}
	return p.VisibleEnd()
}

// setNotAvailable says that the answer is not known yet: what was committed before this broker led is not.
func (l *listOffsetsOp) setNotAvailable(row *protocol.ListOffsetsPartitionResponse) {
	row.ErrorCode = protocol.ErrOffsetNotAvailable
	if l.request.Header.RequestApiVersion < 5 {
		row.ErrorCode = protocol.ErrLeaderNotAvailable
	}
}

// timestampSince is the first version in which a negative timestamp has a meaning.
func timestampSince(timestamp int64) int16 {
	switch timestamp {
	case timestampLatest, timestampEarliest:
		return 1
	case timestampMax:
		return 7
	case timestampEarliestLocal:
		return 8
	case timestampLatestTiered:
		return 9
	case timestampEarliestPendingTiers:
		return 11
	}
	return math.MaxInt16
}

// epochAt returns the epoch of the record at the offset, or the leader's when there is none.
func epochAt(p *replica.Partition, offset record.Offset, leader record.LeaderEpoch) int32 {
	if e := p.Log.Epochs().At(offset); e >= 0 {
		return int32(e)
	}
	return int32(leader)
}

func rejectListOffsets(m *protocol.ListOffsetsRequest, err error) *protocol.ListOffsetsResponse {
	code, _ := errorCode(err)
	return &protocol.ListOffsetsResponse{Topics: mapSlice(m.Topics, func(t *protocol.ListOffsetsTopic) protocol.ListOffsetsTopicResponse {
		return protocol.ListOffsetsTopicResponse{Name: t.Name, Partitions: mapSlice(t.Partitions,
			func(p *protocol.ListOffsetsPartition) protocol.ListOffsetsPartitionResponse {
				return protocol.ListOffsetsPartitionResponse{PartitionIndex: p.PartitionIndex, ErrorCode: code, Offset: -1, Timestamp: -1, LeaderEpoch: -1}
			})}
	})}
}

func listOffsetsResources(m *protocol.ListOffsetsRequest, name resourceVisitor) {
	for i := range m.Topics {
		t := &m.Topics[i]
		name.partitions(t.Name, protocol.UUID{}, mapSlice(t.Partitions, func(p *protocol.ListOffsetsPartition) int32 { return p.PartitionIndex }))
	}
}
