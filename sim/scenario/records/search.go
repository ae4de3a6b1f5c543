package records

// The model answers ListOffsets by looking at every record from the start on. Markers and aborted records count, as in Kafka.

import (
	"fmt"
	"iter"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The timestamps in ListOffsets that have a meaning, besides those of the start and the end.
const (
	greatestTimestamp = -3
	earliestLocal     = -4
	latestTiered      = -5
	earliestPending   = -6
	meaningless       = -7
)

// The first versions of ListOffsets that have these things.
const (
	listCommittedSince = 2
	listEpochSince     = 4
)

// meansSince returns the first version in which a timestamp may be asked for.
func meansSince(timestamp int64) int16 {
	return map[int64]int16{greatestTimestamp: 7, earliestLocal: 8, latestTiered: 9, earliestPending: 11, meaningless: scenario.Latest}[timestamp]
}

type listed = protocol.ListOffsetsPartitionResponse

// places yields offset, timestamp and leader epoch of each record.
func (p *partition) places() iter.Seq[listed] {
	return func(yield func(listed) bool) {
		for _, b := range p.batches {
			for _, one := range b.Records {
				if one.Offset >= p.start && !yield(listed{PartitionIndex: p.index, Offset: one.Offset, Timestamp: one.Time, LeaderEpoch: b.LeaderEpoch}) {
					return
				}
			}
		}
	}
}

// firstAt returns the first record at or after a time.
func (p *partition) firstAt(time int64) (listed, bool) {
	for at := range p.places() {
		if at.Timestamp >= time {
			return at, true
		}
	}
	return listed{}, false
}

// greatest returns the first record with the greatest timestamp.
func (p *partition) greatest() (listed, bool) {
	greatest := int64(0)
	for at := range p.places() {
		greatest = max(greatest, at.Timestamp)
	}
	return p.firstAt(greatest)
}

// drawTime draws what to ask for: mostly the time of a record, deleted or not, or the millisecond before or after it.
func (w *world) drawTime(p *partition) int64 {
	switch kind := w.Below(10); {
	case kind < 3:
		return greatestTimestamp
	case kind < 5 || len(p.batches) == 0:
		return scenario.Pick[int64](w, 0, scenario.Earliest, scenario.Earliest, scenario.End, scenario.End, earliestLocal, int64(w.Between(meaningless, latestTiered)))
	}
	b := scenario.Pick(w, p.batches...)
	time := b.MaxTime
	if len(b.Records) > 0 {
		time = scenario.Pick(w, b.Records...).Time
	}
	return max(0, time+int64(w.Between(-1, 1)))
}

// listOffsets asks for an offset in each of some partitions.
func (w *world) listOffsets() {
	some, request := w.somePartitions(), protocol.NewListOffsetsRequest()
	version := w.Version(request, scenario.Pick[int16](w, 0, 7, 7), scenario.Latest)
	if request.ReplicaId = -1; version >= listCommittedSince {
		request.IsolationLevel = int8(w.Below(2))
	}
	var rows []protocol.ListOffsetsPartition
	for _, p := range some {
		row := protocol.ListOffsetsPartition{PartitionIndex: p.index, CurrentLeaderEpoch: anyEpoch, Timestamp: w.drawTime(p)}
		if version >= listEpochSince {
			row.CurrentLeaderEpoch = w.drawEpoch(p)
		}
		rows = append(rows, row)
	}
	request.Topics = byTopic(some, rows, func(t *topic, rows []protocol.ListOffsetsPartition) protocol.ListOffsetsTopic {
		return protocol.ListOffsetsTopic{Name: t.name, Partitions: rows}
	})
	broker := w.brokerFor(some)
	answer := scenario.Ask[*protocol.ListOffsetsResponse](w.To(broker), request, version)
	for i, got := range rowsOf(w, answer.Topics, len(rows), func(t protocol.ListOffsetsTopicResponse) []listed { return t.Partitions }) {
		p, asked := some[i], rows[i]
		want := listed{PartitionIndex: p.index, ErrorCode: w.reach(p, broker, asked.CurrentLeaderEpoch, false), Offset: -1, Timestamp: noTime, LeaderEpoch: -1}
		if want.ErrorCode == protocol.ErrNone && version < meansSince(asked.Timestamp) {
			want.ErrorCode = protocol.ErrUnsupportedVersion
		}
		if want.ErrorCode == protocol.ErrNone {
			w.search(p, asked.Timestamp, request.IsolationLevel == 1, &want)
		}
		if version < listEpochSince {
			want.LeaderEpoch = -1
		}
		scenario.Same(w.Run, fmt.Sprintf("ListOffsets %d for %+v of %v from %d to %d, isolation %d", version, asked, p, p.start, p.end, request.IsolationLevel), got, want)
	}
}

// search fills in what the model finds, if anything.
func (w *world) search(p *partition, timestamp int64, committed bool, row *listed) {
	var at listed
	var found bool
	switch timestamp {
	case scenario.End:
		row.Offset, row.LeaderEpoch = p.limit(committed), w.epoch(p)
	case scenario.Earliest, earliestLocal:
		row.Offset, row.LeaderEpoch = p.start, w.epochs(p)[0].epoch
	case latestTiered, earliestPending:
	case greatestTimestamp:
		at, found = p.greatest()
	default:
		at, found = p.firstAt(timestamp)
	}
	if found && at.Offset < p.limit(committed) {
		*row = at
	}
}
