package transactions

// This file compares a partition, as consumers and admin clients see it, with the model.

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/scenario"
)

func (w *harness) checkPartition(p *partition) {
	w.checkFetch(p)
	scenario.Same(w.Run, "producers of "+p.String(), w.describeProducers(p), p.producers())
	if w.OneIn(4) {
		scenario.Same(w.Run, "last stable offset of "+p.String(), w.Offset(p.topic, p.index, scenario.End, true), p.lastStableOffset())
		w.checkTimestampLookup(p)
	}
}

// checkTimestampLookup looks up the timestamp of a recent batch with read_committed, which must find
// the first such record or marker below the last stable offset.
func (w *harness) checkTimestampLookup(p *partition) {
	if p.compacted || len(p.batches) == 0 {
		return
	}
	recent := scenario.Pick(w, p.batches[max(0, len(p.batches)-5):]...)
	at, want := max(recent.MaxTime, 0), int64(-1) // a batch may have no timestamp
	for _, b := range slices.Backward(p.batches) {
		for _, one := range slices.Backward(b.Records) {
			if b.LogAppendTime {
				one.Time = b.MaxTime
			}
			if one.Time >= at && p.start <= one.Offset && one.Offset < p.lastStableOffset() {
				want = one.Offset
			}
		}
	}
	scenario.Same(w.Run, fmt.Sprintf("read_committed offset of timestamp %d in %v", at, p), w.Offset(p.topic, p.index, at, true), want)
}

// checkFetch fetches a random range, usually with read_committed.
func (w *harness) checkFetch(p *partition) {
	request, limit := w.FetchRequest(p.topic, p.index, 0), p.end
	if !w.OneIn(4) {
		request.IsolationLevel, limit = 1, p.lastStableOffset()
	}
	from := int64(w.Between(int(p.start), int(min(limit+1, p.end))))
	requested := &request.Topics[0].Partitions[0]
	requested.FetchOffset, requested.PartitionMaxBytes = from, scenario.Pick[int32](w, 1, 200, 400, 1000, 1<<20)
	what := fmt.Sprintf("fetch of %v from %d with isolation level %d", p, from, request.IsolationLevel)
	w.Within(scenario.RecoveryTimeout, func() string {
		response := scenario.CallWithRetry[*protocol.FetchResponse](w.toLeader(p.topicPartition), request, w.Version(request, 5, scenario.Latest), protocol.ErrOffsetNotAvailable)
		w.Expect(response)
		row := &response.Responses[0].Partitions[0]
		scenario.Same(w.Run, what+": log start offset, last stable offset and high watermark",
			[]int64{row.LogStartOffset, row.LastStableOffset, row.HighWatermark}, []int64{p.start, p.lastStableOffset(), p.end})
		batches, err := scenario.ParseBatches(row.Records.Bytes)
		switch {
		case err != nil:
			w.Wrong("%s: %v", what, err)
		case len(batches) == 0 && from < limit:
			return what + " returns nothing"
		case len(batches) == 0:
		case batches[len(batches)-1].Last >= limit:
			w.Wrong("%s returned offset %d, want at most %d", what, batches[len(batches)-1].Last, limit-1)
		case !p.compacted:
			w.checkBatches(what, p, from, batches)
			if request.IsolationLevel == 1 {
				w.checkAborted(what, p, from, batches[len(batches)-1].Last, row.AbortedTransactions)
			}
		}
		return ""
	})
}

// checkBatches compares the batches of a fetch with those that were appended.
func (w *harness) checkBatches(what string, p *partition, from int64, batches []scenario.Batch) {
	text := func(b *scenario.Batch) string {
		return fmt.Sprintf("%d to %d by %+v, transactional: %t, last value %q", b.First, b.Last, b.Producer, b.Transactional, b.Records[len(b.Records)-1].Value)
	}
	at := slices.IndexFunc(p.batches, func(b *scenario.Batch) bool { return b.Last >= from })
	for i := range batches {
		scenario.Same(w.Run, what+": batch", text(&batches[i]), text(p.batches[at+i]))
	}
}

// checkAborted checks the aborted transactions in a fetch response. It must list each one that
// overlaps the range, once. It may list later ones, but none that ended before the range, or a
// consumer would skip the producer's next transaction.
func (w *harness) checkAborted(what string, p *partition, from, last int64, listed []protocol.FetchAbortedTransaction) {
	left := slices.Clone(listed)
	for _, a := range p.aborted {
		at := slices.IndexFunc(left, func(l protocol.FetchAbortedTransaction) bool {
			return l.ProducerId == a.producer && l.FirstOffset == a.first
		})
		switch {
		case a.marker < from:
		case at >= 0:
			left = slices.Delete(left, at, at+1)
		case a.first <= last:
			w.Wrong("%s up to %d omits the aborted transaction from offset %d", what, last, a.first)
		}
	}
	if len(left) > 0 {
		w.Wrong("%s lists an unexpected aborted transaction: producer %d from offset %d", what, left[0].ProducerId, left[0].FirstOffset)
	}
}

// producers returns the expected result of DescribeProducers.
func (p *partition) producers() (all []protocol.ProducerState) {
	for _, id := range slices.Sorted(maps.Keys(p.producerStates)) {
		k := p.producerStates[id]
		sequence, at := k.last()
		all = append(all, protocol.ProducerState{
			ProducerId: id, ProducerEpoch: int32(k.epoch), LastSequence: sequence, LastTimestamp: at, CoordinatorEpoch: k.coordinatorEpoch, CurrentTxnStartOffset: k.openTxnOffset,
		})
	}
	return all
}

// describeProducers sends DescribeProducers to a random in-sync replica.
func (w *harness) describeProducers(p *partition) []protocol.ProducerState {
	const missing = 99
	request := &protocol.DescribeProducersRequest{Topics: []protocol.DescribeProducersTopicRequest{{Name: p.topic, PartitionIndexes: []int32{missing, p.index}}}}
	response := scenario.Call[*protocol.DescribeProducersResponse](w.To(scenario.Pick(w, w.Partition(p.topic, p.index).ISR...)), request, 0)
	scenario.Same(w.Run, "DescribeProducers errors", scenario.Codes(response), []protocol.Error{protocol.ErrUnknownTopicOrPartition})
	row := response.Topics[0].Partitions[1]
	scenario.Same(w.Run, "partition in DescribeProducers", topicPartition{response.Topics[0].Name, row.PartitionIndex}, p.topicPartition)
	slices.SortFunc(row.ActiveProducers, func(a, b protocol.ProducerState) int { return cmp.Compare(a.ProducerId, b.ProducerId) })
	return row.ActiveProducers
}

// txnOutcome is the expected content of a transaction's markers.
type txnOutcome struct {
	identity
	commits     bool
	coordinator int32 // the lowest coordinator epoch that may write them
}

// readMarkers reads the markers at the end of the partition's model. There must be one, which a
// coordinator may have repeated.
func (w *harness) readMarkers(p *partition, e txnOutcome, coordinatorMax int32) {
	end := p.end
	for _, b := range w.ReadBatches(p.topic, p.index, end, false) {
		if !b.Control {
			break
		}
		if at := coordinatorEpochOf(&b); identityOf(&b) != e.identity || b.Commits() != e.commits || at < e.coordinator || at > coordinatorMax {
			w.Wrong("marker in %v at %d: %s", p, b.First, violation.Mismatches("producer", identityOf(&b), e.identity, "commit", b.Commits(), e.commits,
				"coordinator epoch", at, min(max(at, e.coordinator), coordinatorMax)))
		}
		p.append(&b)
	}
	if p.end == end {
		w.Wrong("%v has no marker %+v at %d", p, e, end)
	}
}
