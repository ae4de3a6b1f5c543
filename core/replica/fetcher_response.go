package replica

import (
	"errors"

	"barnabas/core/assert"
	"barnabas/core/event"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage"
)

// handleResponse applies a fetch response to each of its partitions.
func (f *fetcher) handleResponse(response *protocol.FetchResponse) {
	if response.WallClockMs != 0 {
		f.manager.RecordPeerClock(f.leader, response.WallClockMs)
	}
	f.manager.options.Budget.RecordSizes(response.CoordinatorSizes)
	for i := range response.Responses {
		topic := &response.Responses[i]
		for k := range topic.Partitions {
			row := &topic.Partitions[k]
			p := f.manager.partitions[Key{topic.TopicId, row.PartitionIndex}]
			f.recordLeaderCleanup(p, row)
			if p == nil || !p.expectsResponseFrom(f) {
				continue
			}
			previousEnd := p.Log.End()
			if p.fetchState.journalBusy = false; p.handleFetchedPartition(row) {
				f.delay(p, f.manager.after(f.backoffAfter(row.ErrorCode)))
				f.awaitJournalSpace(p)
			} else if until, waits := p.throttleFetch(len(row.Records.Bytes)); waits && !p.fetchState.isComparing() {
				f.delay(p, until)
			}
			f.trackCatchUp(p, row, previousEnd)
			p.markFetchDirty()
		}
	}
}

// expectsResponseFrom reports whether a response still applies: the replica must be unchanged since
// the request (KAFKA-18991, KAFKA-13207). That includes its last epoch. If a change did not fit into
// the request, the leader repeats a divergence that was resolved, and whose epoch the log may now
// lack altogether.
func (p *Partition) expectsResponseFrom(f *fetcher) bool {
	a := &p.fetchState
	return a.fetcher == f && a.inSession && !a.leavingISR && p.role == roleFollower && int32(p.epoch) == a.lastSent.CurrentLeaderEpoch &&
		int64(p.Log.End()) == a.lastSent.FetchOffset && int32(p.Log.Epochs().Latest()) == a.lastSent.LastFetchedEpoch
}

// handleFetchedPartition applies one partition of a response, and reports whether to back off
// before fetching it again.
func (p *Partition) handleFetchedPartition(row *protocol.FetchPartitionData) (backOff bool) {
	probe, hasMatched := p.manager.env.Probe, p.fetchState.matchesLeader
	p.fetchState.matchesLeader = false
	switch {
	case row.ErrorCode == protocol.ErrOffsetOutOfRange:
		return p.handleOutOfRange(row)
	case row.ErrorCode == protocol.ErrOffsetMovedToTieredStorage:
		p.handleMovedToTiered(row)
		return true
	case row.ErrorCode != protocol.ErrNone:
		return true
	case row.DivergingEpoch.EndOffset >= 0 && row.DivergingEpoch.Epoch >= 0:
		if mutant.On(mutant.WatermarkBeforeTruncation) {
			p.followLeaderOffsets(row.HighWatermark, -1)
		}
		// Truncate to the smaller of the local and the leader's end offset of the diverging epoch
		// (KIP-279).
		epoch, end := p.Log.Epochs().EndOf(record.LeaderEpoch(row.DivergingEpoch.Epoch), p.Log.End())
		if mutant.On(mutant.LeadersEndAlone) {
			end = p.Log.End()
		}
		if epoch < 0 {
			end = p.Log.Start()
		}
		p.truncate(min(end, record.Offset(row.DivergingEpoch.EndOffset)))
		probe.Hit(simhook.ProbeFollowerTruncated)
		return false
	case !hasMatched && p.mayDivergeInDeletedRecords(row):
		p.fetchState.leaderHighWatermark = 0
		p.restartLog(row)
		return false
	}
	// Content is compared first: a new copy would discard records of another history without setting
	// them aside.
	if !p.matchContent(row) {
		return false
	}
	if !p.followPurges(row) {
		if !row.Purges.IsComplete { // the leader would respond at once until its offsets are applied
			p.followLeaderOffsets(row.HighWatermark, row.LogStartOffset)
		}
		return false
	}
	if len(row.Records.Bytes) > 0 {
		if facts := record.Inspect(row.Records.Bytes); facts.Err != nil {
			event.ReplicaBatchesRejected.Logf(p.manager.env.Log,
				"rejecting fetched batches of %s: %v", p.Log.Name, facts.Err)
			return true // rule S8
		}
		p.storeCleanEnd(row.CleanEnd)
		err := p.appendFetched(row)
		if errors.Is(err, storage.ErrOffsetMismatch) && p.endsAt(record.Offset(row.LogStartOffset)) {
			// This log ends inside the leader's first batch, so it diverged below the leader's log
			// start, where the leader has no epochs to compare.
			p.restartLog(row)
			return false
		}
		lacked := p.diskFull
		p.diskFull = errors.Is(err, storage.ErrFull)
		p.fetchState.journalBusy = errors.Is(err, storage.ErrBusy)
		if err != nil {
			if !lacked && !p.fetchState.journalBusy { // a full disk is logged only once
				event.ReplicaAppendError.Logf(p.manager.env.Log, "replica of %s: %v", p.Log.Name, err)
			}
			followsStart := p.diskFull // a new log start offset may be what frees the space
			if mutant.On(mutant.FullFollowerIgnoresTrim) {
				followsStart = false
			}
			if followsStart {
				p.followLeaderOffsets(row.HighWatermark, row.LogStartOffset)
			}
			p.matchLeader(row)
			return !p.wantsToLeaveISR()
		}
		p.markAppended()
	}
	p.followLeaderOffsets(row.HighWatermark, row.LogStartOffset)
	p.matchLeader(row)
	return false
}

// followLeaderOffsets advances the high watermark and the log start offset toward the leader's.
func (p *Partition) followLeaderOffsets(highWatermark, logStart int64) {
	if highWatermark >= 0 {
		p.fetchState.leaderHighWatermark = record.Offset(highWatermark)
		p.updateFollowerHighWatermark()
	}
	if start := min(record.Offset(logStart), p.highWatermark); start > p.Log.Start() {
		p.deleteBelow(start)
	}
}

// updateFollowerHighWatermark advances the high watermark to the leader's, capped at the durable
// end offset. It runs again after each sync, because the leader sends each value only once.
func (p *Partition) updateFollowerHighWatermark() {
	limit := max(p.highWatermark, p.Log.DurableEnd())
	if mutant.On(mutant.FollowerWatermarkUncapped) && p.fetchState.leaderHighWatermark > limit {
		p.highWatermark = p.fetchState.leaderHighWatermark
	}
	if hw := min(p.fetchState.leaderHighWatermark, p.Log.DurableEnd()); hw > p.highWatermark {
		p.setHighWatermark(hw)
	}
	assert.AtMost(p.highWatermark, limit, p.Log.Name, "a follower's high watermark advances only over durable records")
}

// dropFutureEpochs drops the batches whose leader epoch is above that of the fetch (rule S8).
func (p *Partition) dropFutureEpochs(batches []byte) []byte {
	for at := 0; at < len(batches); {
		h, err := record.ParseHeader(batches[at:])
		if err != nil || h.LeaderEpoch > p.epoch {
			return batches[:at]
		}
		at += h.Length
	}
	return batches
}

// handleOutOfRange handles OFFSET_OUT_OF_RANGE. The log restarts at the leader's start if it ends
// below that, or if it is empty and starts later (MustRestartLog). Otherwise it backs off.
func (p *Partition) handleOutOfRange(row *protocol.FetchPartitionData) (backOff bool) {
	leaderStart := record.Offset(row.LogStartOffset)
	if leaderStart > p.Log.End() {
		p.restartLog(row)
		return false
	}
	// Without an epoch, the leader cannot report a divergence. It is not an earlier leader than the
	// one that set this log's start: a broker follows only metadata as new as its registration.
	isEmpty := p.Log.Start() == p.Log.End() && p.Log.Epochs().Latest() < 0
	if isEmpty && 0 <= leaderStart && leaderStart < p.Log.Start() {
		// A leader whose log reaches this offset may only have deleted less.
		if max(row.HighWatermark, row.EpochStartOffset) < int64(p.Log.Start()) {
			p.reportDataLoss(leaderStart, p.Log.Start())
		}
		p.fetchState.leaderHighWatermark = 0
		p.restartLog(row)
		return false
	}
	return true
}

// endsAt reports whether the log has records, and they end at the offset.
func (p *Partition) endsAt(offset record.Offset) bool {
	return p.Log.Start() < offset && p.Log.End() == offset
}

// restartLog empties the log and continues at the leader's log start offset.
func (p *Partition) restartLog(row *protocol.FetchPartitionData) {
	assert.Equal(p.role, roleFollower, p.Log.Name, "only a follower empties its log")
	leaderStart, lastDeleted := record.Offset(row.LogStartOffset), record.LeaderEpoch(row.LastDeletedEpoch)
	// The next fetch waits only for a higher start offset to be durable, and the epoch must be too.
	if leaderStart > p.Log.Start() && 0 <= lastDeleted && lastDeleted <= p.epoch {
		p.Log.ResetAfter(leaderStart, lastDeleted)
	} else {
		p.Log.Reset(leaderStart)
	}
	p.highWatermark = leaderStart
}
