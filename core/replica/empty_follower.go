package replica

import (
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// MustRestartLog reports whether a follower has to restart its log at this leader's log start
// offset before its fetches count. An empty log without leader epochs cannot show that the offsets
// below its start were deleted in this leader's history: an unclean election may have reused them.
// An electable replica shares the leader's history, and must not lower its end offset.
func (p *Partition) MustRestartLog(id int32, fetch *protocol.FetchPartition) bool {
	if mutant.On(mutant.ResetAtLocalStart) { // the restart would undo that mutant
		return false
	}
	isEmpty := fetch.LastFetchedEpoch < 0 && fetch.LogStartOffset == fetch.FetchOffset
	return isEmpty && fetch.LogStartOffset > int64(p.Log.Start()) && !p.isElectable(id)
}

// isElectable reports whether the replica is in the maximal ISR or the ELR.
func (p *Partition) isElectable(id int32) bool {
	return slices.Contains(p.maximalISR(), id) || slices.Contains(p.elr, id)
}
