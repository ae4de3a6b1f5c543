package api

import (
	"errors"
	"math"

	"barnabas/core/internal/backlog"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/task"
	"barnabas/core/tier"
	"barnabas/core/wire"
)

// The special timestamps of ListOffsets.
const (
	timestampLatest               = -1
	timestampEarliest             = -2
	timestampMax                  = -3 // KIP-734
	timestampEarliestLocal        = -4 // KIP-405
	timestampLatestTiered         = -5 // KIP-1005
	timestampEarliestPendingTiers = -6 // KIP-1023
)

// debuggingReplicaID is the replica ID of tools that compare replicas.
const debuggingReplicaID = -2

// listOffsets returns the earliest or latest offset, or that of the first record at or after a
// timestamp.
//
// Key 2, versions 1–11 (flexible from 6).
//
//   - The latest offset is the end of what consumers can read. A new leader does not know it until
//     its high watermark reaches the start of its epoch, and returns OFFSET_NOT_AVAILABLE
//     (LEADER_NOT_AVAILABLE before version 5). It does the same if a timestamp matches a record
//     above its high watermark that consumers may have seen from the previous leader.
//   - For a read_committed consumer the log ends at the last stable offset.
//   - With debuggingReplicaID, any replica returns its own log start or log end offset. Unlike in
//     Kafka, lookups by timestamp treat that ID as a consumer.
//   - A negative timestamp that the request's version does not define is UNSUPPORTED_VERSION. A
//     partition that is listed twice is INVALID_REQUEST.
//   - A compressed batch is decompressed off the event loop, so that the result is the record's
//     exact offset and timestamp.
//   - A lookup that needs the object store returns REQUEST_TIMED_OUT if the store does not respond in
//     time (see list_offsets_tiered.go).
//   - Another broker can ask whether records follow an offset, in a tagged field that Kafka does not
//     have (see list_offsets_scan.go).
func (h *Handlers) listOffsets(t *task.Task, r *wire.Request, m *protocol.ListOffsetsRequest) {
	l := &listOffsetsOp{handlers: h, request: r, seen: make(partitionSet), isReadCommitted: m.IsolationLevel == isolationReadCommitted}
	l.isDebugging, l.isFollower, l.wait = m.ReplicaId == debuggingReplicaID, m.ReplicaId >= 0, h.remoteWaitLimit(r, m)
	l.response.Topics = make([]protocol.ListOffsetsTopicResponse, len(m.Topics))
	l.pending = 1
	scanDeadline := h.env.Loop.Now().Add(backlog.ScanTime)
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
			if scan := topic.Partitions[k].Scan; scan != nil && row.ErrorCode == protocol.ErrNone && h.MayReplicate(r) {
				row.Scanned = h.ScanForRecord(t, topic.Name, row.PartitionIndex, scan, scanDeadline)
			}
			h.slicer.charge(t, 1)
		}
	}
	l.finish()
}

// listOffsetsOp is an in-progress ListOffsets request. pending counts the outstanding reads, plus
// one while the handler runs.
type listOffsetsOp struct {
	handlers *Handlers
	request  *wire.Request
	response protocol.ListOffsetsResponse
	pending  int
	seen     partitionSet
	wait     tier.WaitLimit
	line     gateLine

	isReadCommitted bool // the log ends at the last stable offset
	isDebugging     bool // the request has debuggingReplicaID
	isFollower      bool // the request has a broker's ID
}

func (l *listOffsetsOp) finish() {
	if l.pending--; l.pending > 0 {
		return
	}
	if l.request.Header.RequestApiVersion < 4 { // the leader epoch was added in version 4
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
		p, err = l.handlers.findReplica(l.request, l.operationFor(requested.Timestamp), topic, protocol.UUID{}, requested.PartitionIndex)
	}
	isAnyReplica := l.isDebugging && (requested.Timestamp == timestampLatest || requested.Timestamp == timestampEarliest)
	if err == nil {
		err = p.CheckLeader(requested.CurrentLeaderEpoch)
		if isAnyReplica && errors.Is(err, protocol.ErrNotLeaderOrFollower) {
			err = nil // also in a partition without a leader, which an operator may elect uncleanly
		}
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
		if isAnyReplica {
			row.Offset, row.LeaderEpoch = int64(p.Log.End()), int32(leaderEpoch)
			return
		}
		if visible < p.EpochStart() {
			l.setNotAvailable(row)
			return
		}
		row.Offset, row.LeaderEpoch = int64(l.readableEnd(p)), int32(leaderEpoch)
		if mutant.On(mutant.LatestOffByOne) {
			row.Offset++
		}
		if mutant.On(mutant.LatestBeyondOpen) {
			row.Offset = int64(visible)
		}
	case timestampEarliest:
		row.Offset = int64(p.Log.Start())
		row.LeaderEpoch = epochAt(p, p.Log.Start(), leaderEpoch)
	case timestampEarliestLocal:
		row.Offset = int64(p.Log.LocalStart())
		row.LeaderEpoch = epochAt(p, p.Log.LocalStart(), leaderEpoch)
	case timestampLatestTiered, timestampEarliestPendingTiers:
		l.findTieredEnd(p, requested.Timestamp, row)
	case timestampMax:
		l.findMaxTimestamp(p, p.Log.Start(), max(visible, p.EpochStart()), nil, row)
	default:
		l.findByTimestamp(p, requested.Timestamp, p.Log.Start(), max(visible, p.EpochStart()), row)
	}
}

// readableEnd returns the end of the offsets that the client may read.
func (l *listOffsetsOp) readableEnd(p *replica.Partition) record.Offset {
	if l.isReadCommitted {
		return p.LastStableOffset()
	}
	return p.VisibleEnd()
}

// setNotAvailable reports that this leader does not yet know what was committed before its leader
// epoch.
func (l *listOffsetsOp) setNotAvailable(row *protocol.ListOffsetsPartitionResponse) {
	row.ErrorCode = protocol.ErrOffsetNotAvailable
	if l.request.Header.RequestApiVersion < 5 {
		row.ErrorCode = protocol.ErrLeaderNotAvailable
	}
}

// timestampSince returns the first version that defines a special timestamp.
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

// epochAt returns the leader epoch of the record at offset, or leader if there is no such record.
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
