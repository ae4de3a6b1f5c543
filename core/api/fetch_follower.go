package api

import (
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
)

// serveFollower takes a follower's fetch offset as an acknowledgement, if its log matches this
// leader's, and returns the records up to the log end (rules S2 and S5).
func (f *fetchOp) serveFollower(p partitionRead, row *protocol.FetchPartitionData) error {
	id, requested, limit := f.replicaID, p.requested, p.partition.Log.End()
	if err := p.partition.CheckFollower(id, f.message.ReplicaState.ReplicaEpoch); err != nil {
		return err
	}
	row.Cleanup, row.Arrivals = p.partition.ExchangeCleanup(id, requested), storage.RetentionOf(p.partition.Log).Arrivals()
	if mutant.On(mutant.DivergedFollowerCounted) {
		p.partition.FollowerFetched(id, p.offset, record.Offset(requested.LogStartOffset))
	}

	position := p.checkPosition(row, requested.LogStartOffset < int64(p.partition.Log.Start()))
	if position == positionDiverged {
		if mutant.On(mutant.WatermarkBeforeTruncation) {
			row.HighWatermark = int64(p.partition.HighWatermark())
		}
		f.found.mustRespond = true
		return nil
	}
	if requested.NeedsEpochStart {
		row.EpochStartOffset, row.LastDeletedEpoch = int64(p.partition.EpochStart()), p.lastDeletedEpoch()
		row.LastChecksum = storage.MatcherOf(p.partition.Log).Checksum(p.offset)
		f.found.mustRespond = f.found.mustRespond || p.offset >= p.partition.EpochStart() // commits wait for the follower (rule S27)
	}
	if position == positionOutOfRange || p.partition.MustRestartLog(id, requested) {
		row.LastDeletedEpoch = p.lastDeletedEpoch()
		f.setOffsets(p.partition, row)
		return protocol.ErrOffsetOutOfRange
	}

	f.recordProgress(p)
	f.setOffsets(p.partition, row)
	if p.offset < p.partition.Log.LocalStart() { // its progress still applies to the ISR and DeleteRecords
		return protocol.ErrOffsetMovedToTieredStorage
	}
	if f.sessionPartition != nil {
		// An out-of-sync follower's partition stays dirty, because its return to the ISR depends on
		// more than this log.
		f.sessionPartition.isCaughtUp = p.offset >= limit && p.partition.IsInSync(id)
	}
	purges, isWaiting := p.partition.DescribePurges(id, requested)
	row.Purges, f.found.mustRespond = purges, f.found.mustRespond || purges.IsComplete
	row.CleanEnd = p.partition.DescribeCleanEnd(requested)
	if isWaiting {
		return nil
	}
	return f.readForFollower(p, row, limit)
}

// lastDeletedEpoch returns this log's epoch of the last record that it or the follower has deleted,
// or -1.
func (p partitionRead) lastDeletedEpoch() int32 {
	epochs := p.partition.Log.Epochs()
	return int32(max(epochs.Before(), epochs.At(record.Offset(p.requested.LogStartOffset)-1)))
}

// recordProgress tells the partition the follower's offsets, and completes the fetch if the follower
// must learn the leader's.
func (f *fetchOp) recordProgress(p partitionRead) {
	requested := p.requested
	p.partition.SetNeedsEpochStart(f.replicaID, requested.NeedsEpochStart)
	acknowledged := p.offset
	if asksToLeaveISR := int64(p.offset) == requested.HighWatermark-1; asksToLeaveISR {
		// A new leader's high watermark can be lower than the follower's. It must not advance to this
		// offset, which may be inside a batch.
		acknowledged = min(acknowledged, max(p.partition.HighWatermark()-1, 0))
	}
	p.partition.FollowerFetched(f.replicaID, acknowledged, record.Offset(requested.LogStartOffset))
	if f.sessionPartition != nil {
		p.partition.AddToSession(f.context.session.follower)
	}
	// A new log start offset completes the fetch, so that the follower deletes the records too and
	// confirms that. A new high watermark does only if the follower can use it, because its own
	// cannot pass its log end.
	logStartAdvanced := requested.LogStartOffset >= 0 && requested.LogStartOffset < int64(p.partition.Log.Start())
	watermarkAdvanced := requested.HighWatermark >= 0 && int64(min(p.partition.HighWatermark(), p.offset)) > requested.HighWatermark
	if mutant.On(mutant.WatermarkWithRecords) {
		watermarkAdvanced = false
	}
	if logStartAdvanced || watermarkAdvanced {
		f.found.mustRespond = true
		if f.sessionPartition != nil {
			// Resend the high watermark: the follower may have received it before it could use it.
			f.sessionPartition.highWatermark = -1
		}
	}
}

// readForFollower reads local batches as they are stored, within the replication quota.
func (f *fetchOp) readForFollower(p partitionRead, row *protocol.FetchPartitionData, limit record.Offset) error {
	if f.skipsRecords(p, limit) {
		return nil
	}
	allowance := f.replicationAllowance(p.partition)
	if allowance == 0 {
		return nil
	}
	p.bytesMax = min(p.bytesMax, allowance)
	slice := &storage.Slice{ToSend: true}
	err := p.partition.Log.Read(slice, p.offset, limit, p.bytesMax, f.found.bytes == 0)
	return f.addRecords(p, row, slice, err)
}

// replicationAllowance returns how many bytes of the partition the replication quota allows now. If
// it allows none, the fetch expires when replication may resume.
func (f *fetchOp) replicationAllowance(p *replica.Partition) int {
	allowance := p.ReplicationAllowance(f.replicaID)
	if allowance == 0 {
		f.expireBy(p.ReplicationResumesAt())
	}
	return allowance
}
