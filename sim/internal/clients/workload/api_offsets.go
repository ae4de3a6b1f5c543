package workload

import (
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/internal/clients/client"
)

func minListOffsetsVersion(time int64) int16 {
	return map[int64]int16{client.MaxTimestamp: 7, client.EarliestLocalTimestamp: 8, client.LatestTieredTimestamp: 9, client.EarliestPendingUploadTimestamp: 11}[time]
}

// listOffsets looks up an offset by a special timestamp or by a timestamp near that of a known
// record, also during leader changes.
func (a *apiChecker) listOffsets() {
	hooks, part := a.client.Hooks(), a.plan.Partition
	time := -1 - int64(a.random(9, 3))
	if time < client.EarliestPendingUploadTimestamp {
		known := hooks.Ledger.Bounds(part)
		timestamp, ok := hooks.Ledger.TimestampAt(part, a.client.RandomOffset(part, known.Start, known.End, StreamAPIChecker, a.plan.ID, a.stepID, 4))
		if !ok {
			return
		}
		time = timestamp - 1 + int64(a.random(3, 5))
	}
	request := protocoltest.ListOffsets(part.Topic, part.Index, time)
	found, ok := protocol.ListOffsetsPartitionResponse{}, false
	before, sentAt, was := hooks.Ledger.Bounds(part), a.client.Now(), a.client.Leadership(part, a.address)
	tiering := hooks.Tiering(part, a.address)
	a.send(request, minListOffsetsVersion(time), func(response protocol.Message, version int16) {
		found = response.(*protocol.ListOffsetsResponse).Topics[0].Partitions[0]
		hooks.CountResponse("list-offsets", found.ErrorCode)
		if found.ErrorCode == protocol.ErrOffsetNotAvailable && version >= 5 || found.ErrorCode == protocol.ErrLeaderNotAvailable && version < 5 {
			return // a new leader does not know the high watermark yet
		}
		if a.isExcusedByStore(time, found.ErrorCode) || !a.expect(found.ErrorCode, protocol.ErrNone) {
			return
		}
		if time <= client.EarliestLocalTimestamp && hooks.Tiering(part, a.address).WasTiered {
			a.checkTieredOffset(time, found.Offset, tiering)
			return
		}
		switch time {
		case client.EarliestTimestamp, client.EarliestLocalTimestamp:
			hooks.Witness.Earliest(a.reader, sentAt, found.Offset)
			hooks.Ledger.CheckLogStart(part, found.Offset)
		case client.LatestTimestamp:
			hooks.Witness.Latest(a.reader, sentAt, found.Offset, found.LeaderEpoch)
			if a.standalone && !hooks.Corrupted() && found.Offset < before.End {
				a.failf("the log end offset is %d, but offset %d was already acknowledged or read",
					found.Offset, before.End-1)
			}
		case client.LatestTieredTimestamp, client.EarliestPendingUploadTimestamp:
			if found.Offset != -1 {
				a.failf("got offset %d for timestamp %d, want -1 because the topic is not tiered",
					found.Offset, time)
			}
		default:
			ok = true
		}
	})
	if !ok {
		return
	}
	if !a.standalone && !was.IsLeader {
		before.Deleted = 0 // a deposed leader does not learn of its successor's deletions
	}
	start := int64(1 << 62)
	if is := a.client.Leadership(part, a.address); is.IsLeader && was.IsLeader && is.Epoch == was.Epoch && before.RetainedForever && !hooks.MayResetProducerState && !hooks.Corrupted() {
		start = before.Start
	}
	if a.standalone && !hooks.Corrupted() { // in a cluster, a deposed leader may return stale offsets
		request := protocoltest.ListOffsets(part.Topic, part.Index, client.EarliestTimestamp)
		a.send(request, 0, func(response protocol.Message, _ int16) {
			if row := &response.(*protocol.ListOffsetsResponse).Topics[0].Partitions[0]; row.ErrorCode == protocol.ErrNone {
				start = row.Offset
			}
		})
	}
	hooks.Ledger.CheckTimestampQuery(part, time, found.Offset, found.Timestamp, before, start)
}

// offsetForLeaderEpoch checks the end offset of the current or an earlier leader epoch.
func (a *apiChecker) offsetForLeaderEpoch() {
	hooks, part := a.client.Hooks(), a.plan.Partition
	known := a.client.LeaderEpoch(part)
	request := protocoltest.OffsetForLeaderEpoch(part.Topic, part.Index, known, known)
	request.ReplicaId = -1
	row := &request.Topics[0].Partitions[0]
	if known > 0 && a.random(2, 3) == 0 {
		row.LeaderEpoch = int32(a.random(uint64(known), 4))
	}
	before := hooks.Ledger.Bounds(part)
	a.send(request, 0, func(response protocol.Message, _ int16) {
		got := &response.(*protocol.OffsetForLeaderEpochResponse).Topics[0].Partitions[0]
		if !a.expect(got.ErrorCode, protocol.ErrNone, protocol.ErrFencedLeaderEpoch, protocol.ErrUnknownLeaderEpoch) {
			return
		}
		switch {
		case got.LeaderEpoch > row.LeaderEpoch, (got.LeaderEpoch < 0) != (got.EndOffset < 0):
			a.failf("invalid result: epoch %d with end offset %d for requested epoch %d",
				got.LeaderEpoch, got.EndOffset, row.LeaderEpoch)
		case row.LeaderEpoch == known && a.standalone && !hooks.Corrupted() && got.EndOffset >= 0 && got.EndOffset < before.End:
			a.failf("current epoch %d ends at %d, but offset %d was already acknowledged or read",
				known, got.EndOffset, before.End-1)
		}
	})
}
