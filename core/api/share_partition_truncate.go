package api

import (
	"barnabas/core/event"
	"barnabas/core/mutant"
	"barnabas/core/record"
)

// truncateState removes from the stored share state the offsets whose records the log has lost, and
// then calls done. New records reuse those offsets, and the group would skip them (rule S25).
//
// The state describes the log as of the state's leader epoch, so it is valid up to where that epoch
// ends in this log, however far the log has grown since. Reading the state as the leader overwrites
// that epoch, so this runs first, with requests that fence no leader. The epoch is read after the
// offsets: if an earlier leader writes in between, the epoch is at least as new as they are.
func (q *sharePartition) truncateState(done func()) {
	if mutant.On(mutant.ShareStateAheadOfLog) {
		done()
		return
	}
	if q.leaderEpoch == 0 {
		done()
		return
	}
	call := stateCall{key: q.key}
	call.LeaderEpoch = -1
	read, _ := readStateAPI{}.newRequest(&call)
	summarize, _ := readStateSummaryAPI{}.newRequest(&call)
	q.callCoordinator(read, func(stored stateReply) {
		q.callCoordinator(summarize, func(summary stateReply) {
			log := q.partition.Log
			_, end := log.Epochs().EndOf(record.LeaderEpoch(summary.LeaderEpoch), log.End())
			if summary.LeaderEpoch >= q.leaderEpoch || end < 0 || stored.End() <= end {
				done()
				return
			}
			call.State = stored.Truncated(end)
			call.LeaderEpoch = q.leaderEpoch
			write, _ := writeStateAPI{}.newRequest(&call)
			q.callCoordinator(write, func(stateReply) {
				event.ShareStateTruncated.Logf(q.handlers.env.Log,
					"share group %.100q had reached offset %d of %s, but leader epoch %d ends at offset %d: delivery "+
						"resumes from there",
					q.key.Group, stored.End(), log.Name, summary.LeaderEpoch, end)
				done()
			})
		})
	})
}
