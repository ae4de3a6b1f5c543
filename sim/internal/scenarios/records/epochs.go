package records

// The model tracks where each leader epoch starts: at its first batch, or at the log end if it is
// the current epoch and has no batches.

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

type epochStart struct {
	epoch int32
	start int64
}

// recordEpoch records that the leader of an epoch appends at the log end.
func (p *partition) recordEpoch(epoch int32) {
	if n := len(p.epochs); n == 0 || p.epochs[n-1].epoch < epoch {
		p.epochs = append(p.epochs, epochStart{epoch, p.end})
	}
}

// epochStarts returns the expected leader epoch cache in ascending order. Its first entry starts at
// the log start offset.
func (w *harness) epochStarts(p *partition) []epochStart {
	now := partition{epochs: append([]epochStart(nil), p.epochs...), end: p.end}
	now.recordEpoch(w.leaderEpoch(p))
	all := now.epochs
	for len(all) > 1 && all[1].start <= p.start {
		all = all[1:]
	}
	all[0].start = p.start
	return all
}

// epochEnd returns the largest epoch that is at most the given one, and its end offset. Both are -1
// for a negative or future epoch.
func (w *harness) epochEnd(p *partition, epoch int32) (int32, int64) {
	if epoch < 0 || epoch > w.leaderEpoch(p) {
		return -1, -1
	}
	known := epoch
	for _, e := range w.epochStarts(p) {
		if e.epoch > epoch {
			return known, e.start
		}
		known = e.epoch
	}
	return known, p.end
}

// checkEpochEnds checks OffsetForLeaderEpoch for random partitions.
func (w *harness) checkEpochEnds() {
	partitions := w.randomPartitions()
	var rows []protocol.OffsetForLeaderPartition
	for _, p := range partitions {
		row := protocol.OffsetForLeaderPartition{Partition: p.index, CurrentLeaderEpoch: w.randomClientEpoch(p)}
		if p.exists() {
			row.LeaderEpoch = int32(w.Between(-1, int(w.leaderEpoch(p))+1))
		}
		rows = append(rows, row)
	}
	request := protocol.NewOffsetForLeaderEpochRequest()
	request.Topics = groupByTopic(partitions, rows, func(t *topic, rows []protocol.OffsetForLeaderPartition) protocol.OffsetForLeaderTopic {
		return protocol.OffsetForLeaderTopic{Topic: t.name, Partitions: rows}
	})
	type ended = protocol.OffsetForLeaderEpochEpochEndOffset
	broker := w.brokerFor(partitions)
	response := scenario.Call[*protocol.OffsetForLeaderEpochResponse](w.To(broker), request, w.Version(request, 0, scenario.Latest))
	for i, got := range flattenRows(w, response.Topics, len(rows), func(t protocol.OffsetForLeaderTopicResult) []ended { return t.Partitions }) {
		p := partitions[i]
		want := ended{Partition: p.index, ErrorCode: w.routingError(p, broker, rows[i].CurrentLeaderEpoch, false), LeaderEpoch: -1, EndOffset: -1}
		if want.ErrorCode == protocol.ErrNone {
			want.LeaderEpoch, want.EndOffset = w.epochEnd(p, rows[i].LeaderEpoch)
		}
		scenario.Same(w.Run, fmt.Sprintf("OffsetForLeaderEpoch for %+v of %v", rows[i], p), got, want)
	}
}

// checkDivergingEpoch fetches as a consumer that sets LastFetchedEpoch. The response must report a
// diverging epoch exactly if the logs diverge.
func (w *harness) checkDivergingEpoch() {
	p := w.randomPartition()
	last := int32(w.Below(int(w.leaderEpoch(p)) + 1))
	epoch, end := w.epochEnd(p, last)
	from := max(p.start, end+int64(w.Between(-1, 1)))
	request := w.FetchRequest(p.name, p.index, from)
	request.Topics[0].Partitions[0].LastFetchedEpoch = last
	response := scenario.Call[*protocol.FetchResponse](w.To(w.leader(p)), request, w.Version(request, minFetchVersionWithLeader, scenario.Latest))
	w.Expect(response)
	row, want := response.Responses[0].Partitions[0], protocol.FetchEpochEndOffset{Epoch: -1, EndOffset: -1}
	diverges := epoch != last || end < from
	if diverges {
		want = protocol.FetchEpochEndOffset{Epoch: epoch, EndOffset: end}
	}
	what := fmt.Sprintf("a fetch of %v from %d after epoch %d", p, from, last)
	scenario.Same(w.Run, what+": the diverging epoch", row.DivergingEpoch, want)
	scenario.Same(w.Run, what+": has records", len(row.Records.Bytes) > 0, !diverges && from < p.end)
}
