package tiered

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/scenario"
)

// The ListOffsets timestamps that package scenario does not name.
const (
	maxTimestamp    = -3
	earliestLocal   = -4
	latestTiered    = -5
	earliestPending = -6
)

// position is the result of an offset lookup.
type position struct {
	Offset, Timestamp int64
	Epoch             int32
}

var notFound = position{-1, -1, -1}

func (h *harness) listOffset(p *partition, timestamp int64) position {
	response := scenario.CallWithRetry[*protocol.ListOffsetsResponse](func() *scenario.Conn { return h.To(h.leader(p)) },
		protocoltest.ListOffsets(p.topic, p.index, timestamp), scenario.Latest, protocol.ErrOffsetNotAvailable)
	h.Expect(response)
	row := response.Topics[0].Partitions[0]
	return position{row.Offset, row.Timestamp, row.LeaderEpoch}
}

func (h *harness) logStart(p *partition) int64   { return h.listOffset(p, scenario.Earliest).Offset }
func (h *harness) localStart(p *partition) int64 { return h.listOffset(p, earliestLocal).Offset }

// search returns the first record at or after the timestamp, or the first with the highest one. As
// in Kafka, that includes markers and aborted records.
func (p *partition) search(timestamp int64) position {
	best := notFound
	for _, b := range p.batchesFrom(p.start) {
		for _, one := range b.Records {
			switch at := (position{one.Offset, one.Time, b.LeaderEpoch}); {
			case one.Offset < p.start:
			case timestamp != maxTimestamp && one.Time >= timestamp:
				return at
			case timestamp == maxTimestamp && one.Time > best.Timestamp:
				best = at
			}
		}
	}
	return best
}

// checkSearch checks the lookup of the highest timestamp, or of one near that of a random record,
// which may be deleted.
func (h *harness) checkSearch(p *partition) {
	timestamp := int64(maxTimestamp)
	if len(p.batches) > 0 && !h.OneIn(4) {
		timestamp = scenario.Pick(h, scenario.Pick(h, p.batches...).Records...).Time + int64(h.Between(-1, 1))
	}
	what := fmt.Sprintf("lookup of timestamp %d in %v", timestamp, p)
	scenario.Same(h.Run, what, h.listOffset(p, timestamp), p.search(timestamp))
}

// checkTierBoundaries compares the lookups of the local start offset and the tiered end with the
// objects in the store. Uploads continue meanwhile, so the tiered end needs to match only
// eventually.
func (h *harness) checkTierBoundaries(p *partition) {
	at := func(offset int64) position {
		if offset == p.end {
			return position{offset, -1, h.leaderEpoch(p)}
		}
		return position{offset, -1, p.epochAt(offset)}
	}
	h.Within(scenario.RecoveryTimeout, func() string {
		local, last := h.listOffset(p, earliestLocal), h.listOffset(p, latestTiered)
		pending, stored := h.listOffset(p, earliestPending), h.storedEnd(p, p.start)
		if local.Offset < p.start || local.Offset > pending.Offset ||
			last.Offset >= pending.Offset || pending.Offset > stored {
			h.Wrong("%v has earliest local %d, latest tiered %d and earliest pending %d, but the store has offsets [%d, %d)",
				p, local.Offset, last.Offset, pending.Offset, p.start, stored)
		}
		got, want := [...]position{local, last, pending}, [...]position{at(local.Offset), notFound, at(stored)}
		if stored > p.start {
			want[1] = at(stored - 1)
		}
		return unless(got == want, "earliest local, latest tiered and earliest pending of %v: %s", p, violation.Mismatch(got, want))
	})
}

// checkEpochs checks that the leader knows where each earlier leader epoch of its records ends.
func (h *harness) checkEpochs(p *partition) {
	for offset := p.start; offset < p.end; offset = p.epochEnd(p.epochAt(offset)) {
		epoch := p.epochAt(offset)
		request := protocoltest.OffsetForLeaderEpoch(p.topic, p.index, -1, epoch)
		response := scenario.Call[*protocol.OffsetForLeaderEpochResponse](h.To(h.leader(p)), request, scenario.Latest)
		h.Expect(response)
		got := response.Topics[0].Partitions[0]
		scenario.Same(h.Run, "a leader epoch of "+p.String()+" and its end offset",
			[]any{got.LeaderEpoch, got.EndOffset}, []any{epoch, p.epochEnd(epoch)})
	}
}
