package records

// The model computes ListOffsets results by scanning all records from the log start offset. As in
// Kafka, markers and aborted records are included.

import (
	"fmt"
	"iter"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The special ListOffsets timestamps, other than earliest and latest.
const (
	maxTimestampQuery    = -3
	earliestLocalQuery   = -4
	latestTieredQuery    = -5
	earliestPendingQuery = -6
	invalidQuery         = -7
)

// The first ListOffsets versions that support each feature.
const (
	minListVersionWithIsolation = 2
	minListVersionWithEpoch     = 4
)

// minListVersionFor returns the first ListOffsets version that supports a timestamp.
func minListVersionFor(timestamp int64) int16 {
	return map[int64]int16{maxTimestampQuery: 7, earliestLocalQuery: 8, latestTieredQuery: 9, earliestPendingQuery: 11, invalidQuery: scenario.Latest}[timestamp]
}

type listedOffset = protocol.ListOffsetsPartitionResponse

// recordPositions yields the offset, timestamp and leader epoch of each record.
func (p *partition) recordPositions() iter.Seq[listedOffset] {
	return func(yield func(listedOffset) bool) {
		for _, b := range p.batches {
			for _, one := range b.Records {
				if one.Offset >= p.start && !yield(listedOffset{PartitionIndex: p.index, Offset: one.Offset, Timestamp: one.Time, LeaderEpoch: b.LeaderEpoch}) {
					return
				}
			}
		}
	}
}

// firstAt returns the first record whose timestamp is at least time.
func (p *partition) firstAt(time int64) (listedOffset, bool) {
	for at := range p.recordPositions() {
		if at.Timestamp >= time {
			return at, true
		}
	}
	return listedOffset{}, false
}

// maxTimestampRecord returns the first record with the maximum timestamp.
func (p *partition) maxTimestampRecord() (listedOffset, bool) {
	greatest := int64(0)
	for at := range p.recordPositions() {
		greatest = max(greatest, at.Timestamp)
	}
	return p.firstAt(greatest)
}

// randomTimestamp chooses a timestamp to query: often that of a record (possibly a deleted one), or
// one millisecond before or after it.
func (w *harness) randomTimestamp(p *partition) int64 {
	switch kind := w.Below(10); {
	case kind < 3:
		return maxTimestampQuery
	case kind < 5 || len(p.batches) == 0:
		return scenario.Pick[int64](w, 0, scenario.Earliest, scenario.Earliest, scenario.End, scenario.End, earliestLocalQuery, int64(w.Between(invalidQuery, latestTieredQuery)))
	}
	b := scenario.Pick(w, p.batches...)
	time := b.MaxTime
	if len(b.Records) > 0 {
		time = scenario.Pick(w, b.Records...).Time
	}
	return max(0, time+int64(w.Between(-1, 1)))
}

// checkListOffsets checks ListOffsets for random partitions.
func (w *harness) checkListOffsets() {
	partitions, request := w.randomPartitions(), protocol.NewListOffsetsRequest()
	version := w.Version(request, scenario.Pick[int16](w, 0, 7, 7), scenario.Latest)
	if request.ReplicaId = -1; version >= minListVersionWithIsolation {
		request.IsolationLevel = int8(w.Below(2))
	}
	var rows []protocol.ListOffsetsPartition
	for _, p := range partitions {
		row := protocol.ListOffsetsPartition{PartitionIndex: p.index, CurrentLeaderEpoch: anyEpoch, Timestamp: w.randomTimestamp(p)}
		if version >= minListVersionWithEpoch {
			row.CurrentLeaderEpoch = w.randomClientEpoch(p)
		}
		rows = append(rows, row)
	}
	request.Topics = groupByTopic(partitions, rows, func(t *topic, rows []protocol.ListOffsetsPartition) protocol.ListOffsetsTopic {
		return protocol.ListOffsetsTopic{Name: t.name, Partitions: rows}
	})
	broker := w.brokerFor(partitions)
	response := scenario.Call[*protocol.ListOffsetsResponse](w.To(broker), request, version)
	for i, got := range flattenRows(w, response.Topics, len(rows), func(t protocol.ListOffsetsTopicResponse) []listedOffset { return t.Partitions }) {
		p, requested := partitions[i], rows[i]
		want := listedOffset{PartitionIndex: p.index, ErrorCode: w.routingError(p, broker, requested.CurrentLeaderEpoch, false), Offset: -1, Timestamp: noTimestamp, LeaderEpoch: -1}
		if want.ErrorCode == protocol.ErrNone && version < minListVersionFor(requested.Timestamp) {
			want.ErrorCode = protocol.ErrUnsupportedVersion
		}
		if want.ErrorCode == protocol.ErrNone {
			w.expectedOffset(p, requested.Timestamp, request.IsolationLevel == 1, &want)
		}
		if version < minListVersionWithEpoch {
			want.LeaderEpoch = -1
		}
		scenario.Same(w.Run, fmt.Sprintf("ListOffsets %d for %+v of %v from %d to %d, isolation %d", version, requested, p, p.start, p.end, request.IsolationLevel), got, want)
	}
}

// expectedOffset fills row with the model's result, if there is one.
func (w *harness) expectedOffset(p *partition, timestamp int64, readCommitted bool, row *listedOffset) {
	var at listedOffset
	var found bool
	switch timestamp {
	case scenario.End:
		row.Offset, row.LeaderEpoch = p.readLimit(readCommitted), w.leaderEpoch(p)
	case scenario.Earliest, earliestLocalQuery:
		row.Offset, row.LeaderEpoch = p.start, w.epochStarts(p)[0].epoch
	case latestTieredQuery, earliestPendingQuery:
	case maxTimestampQuery:
		at, found = p.maxTimestampRecord()
	default:
		at, found = p.firstAt(timestamp)
	}
	if found && at.Offset < p.readLimit(readCommitted) {
		*row = at
	}
}
