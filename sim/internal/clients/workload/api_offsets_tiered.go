package workload

import (
	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/clients/client"
)

// isExcusedByStore reports whether a ListOffsets request may have needed the object store, and a
// fault explains its error.
func (a *apiChecker) isExcusedByStore(time int64, code protocol.Error) bool {
	hooks := a.client.Hooks()
	switch state := hooks.Tiering(a.plan.Partition, a.address); time {
	case client.LatestTimestamp, client.EarliestTimestamp, client.EarliestLocalTimestamp:
		return false
	case client.LatestTieredTimestamp, client.EarliestPendingUploadTimestamp:
		if !state.WasTiered {
			return false
		}
	default:
		if state.RemoteEnd == 0 {
			return false
		}
	}
	hooks.Examined(excuse.RemoteReadError, a.address, a.sentAt)
	if code == protocol.ErrNone || hooks.Excused(excuse.RemoteReadError, a.address, code, a.sentAt) {
		return code != protocol.ErrNone
	}
	if code == protocol.ErrRequestTimedOut {
		a.failf("got %v for timestamp %d, although the object store is healthy", code, time)
	}
	return code == protocol.ErrRequestTimedOut
}

// checkTieredOffset checks the result of one of the three timestamps of tiered storage, for a
// partition that has been tiered. before is its state when the request was sent.
func (a *apiChecker) checkTieredOffset(time, offset int64, before client.TieringState) {
	hooks := a.client.Hooks()
	after := hooks.Tiering(a.plan.Partition, a.address)
	if after.Changes != before.Changes || hooks.Stopping(a.address, a.sentAt) || hooks.Corrupted() {
		return // another log may have served the request
	}
	// Objects cover the evicted offsets, but a listing may have omitted them.
	evictedEnd := int64(0)
	if before.LocalStart > after.Start && after.IsTiered && !hooks.Excused(excuse.RemoteReadStall, a.address, protocol.ErrNone, a.sentAt) {
		evictedEnd = before.LocalStart
	}
	lo, hi := before.LocalStart, after.LocalStart
	switch {
	case time == client.EarliestLocalTimestamp:
	case !after.IsTiered && before.LocalStart == before.Start:
		lo, hi = -1, -1
	case time == client.LatestTieredTimestamp:
		lo, hi = evictedEnd-1, after.UploadedEnd-1
	case after.IsTiered:
		lo, hi = max(evictedEnd, before.Start), max(after.UploadedEnd, after.Start)
	default:
		lo, hi = -1, max(after.UploadedEnd, after.Start)
	}
	if offset < lo || offset > hi {
		a.failf("got offset %d for timestamp %d, want %d to %d", offset, time, lo, hi)
	}
}
