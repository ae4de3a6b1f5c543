package replica

import (
	"barnabas/core/internal/logmatch"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// An unfinished copy of a compacted log continues after an election, a restart or a further purge, if
// it needs nothing that the leader has purged (rule S33):
//
//  1. The leader sends its clean end with its records, and the follower stores the lowest one since its
//     log was empty. No tombstone below that offset applies to a record of the follower.
//  2. The follower sends that clean end in its fetches, and the leader confirms that it belongs to its
//     own history. After an unclean election, other tombstones may have taken those offsets.
//  3. If the leader's purged end is not above it, only the markers of the follower's open transactions
//     can be missing. The follower looks for a batch of each in the leader's log.

// DescribeCleanEnd returns this leader's clean end for a follower that is below it, and confirms the
// follower's.
func (p *Partition) DescribeCleanEnd(fetch *protocol.FetchPartition) (c protocol.FetchLeaderCleanEnd) {
	log := storage.MatcherOf(p.Log)
	if own := log.CleanEnd(); fetch.FetchOffset < int64(own.Offset) {
		c.Offset, c.Epoch = int64(own.Offset), int32(own.Epoch)
	}
	if log.HasReached(cleanEndOf(fetch.CleanEnd.Offset, fetch.CleanEnd.Epoch)) {
		c.ConfirmedOffset = fetch.CleanEnd.Offset
		p.manager.env.Probe.Hit(simhook.ProbeCopyServed)
	}
	return c
}

func cleanEndOf(offset int64, epoch int32) logmatch.CleanEnd {
	return logmatch.CleanEnd{Offset: record.Offset(offset), Epoch: record.LeaderEpoch(epoch)}
}

// cleanEndToConfirm returns the stored clean end while the follower ends below it.
func (p *Partition) cleanEndToConfirm() protocol.FetchFollowerCleanEnd {
	c := storage.MatcherOf(p.Log).CopiedCleanEnd()
	if c.Offset <= p.Log.End() {
		return protocol.FetchFollowerCleanEnd{}
	}
	return protocol.FetchFollowerCleanEnd{Offset: int64(c.Offset), Epoch: int32(c.Epoch)}
}

// confirmedCleanEnd returns the stored clean end if the response confirms it, and otherwise none. A
// repair may have discarded it since the request.
func (p *Partition) confirmedCleanEnd(leader protocol.FetchLeaderCleanEnd) logmatch.CleanEnd {
	if c := storage.MatcherOf(p.Log).CopiedCleanEnd(); int64(c.Offset) == leader.ConfirmedOffset {
		return c
	}
	return logmatch.CleanEnd{}
}

// storeCleanEnd precedes an append of the response's records, so that a crash cannot keep only the
// records. A response without a clean end discards the stored one.
func (p *Partition) storeCleanEnd(leader protocol.FetchLeaderCleanEnd) {
	log, offered := storage.MatcherOf(p.Log), cleanEndOf(leader.Offset, leader.Epoch)
	confirmed := p.confirmedCleanEnd(leader)
	if mutant.On(mutant.CleanEndNotLowered) && !p.isBlank() {
		offered = confirmed
	}
	switch {
	case p.isBlank():
		log.SetCopiedCleanEnd(offered)
	case log.CopiedCleanEnd().Offset <= p.Log.End(): // no tombstone below it applies to later records
	case offered.Offset < confirmed.Offset:
		log.SetCopiedCleanEnd(offered)
	default:
		log.SetCopiedCleanEnd(confirmed)
	}
}

// mayResumeCopy reports whether the follower needs no tombstone or marker that the leader has purged.
// If that depends on open transactions, it starts a search for them, and isSearching is true until a
// response arrives after the search.
func (p *Partition) mayResumeCopy(row *protocol.FetchPartitionData) (mayResume, isSearching bool) {
	if int64(p.confirmedCleanEnd(row.CleanEnd).Offset) < row.Purges.EndOffset {
		return false, false
	}
	var open []logmatch.Transaction
	for producer, first := range p.Log.OpenTransactions {
		open = append(open, logmatch.Transaction{Producer: producer, First: first})
	}
	if len(open) == 0 {
		return true, false
	}
	// The leader's count of purges is the same before and after the search, so it still has the markers.
	s, end := &p.fetchState, p.Log.End()
	switch c := s.transactionSearch; {
	case c == nil || c.end != end || s.searchedAtPurges != row.Purges.Count:
		s.transactionSearch, s.searchedAtPurges = p.newTransactionSearch(open), row.Purges.Count
		s.fetcher.startComparison(s.transactionSearch)
	case !c.isDone:
		s.fetcher.suspend(p)
	default:
		return !c.IsCompactedAway, false
	}
	return false, true
}

// newTransactionSearch returns a comparison whose result has IsCompactedAway if the leader has no batch
// of one of the transactions.
func (p *Partition) newTransactionSearch(open []logmatch.Transaction) *comparison {
	c := &comparison{partition: p, end: p.Log.End()}
	c.run = func(_ *task.Task, leader logmatch.Reader) (logmatch.Result, error) {
		hasAll, err := logmatch.HasTransactions(leader, open, c.end)
		return logmatch.Result{IsCompactedAway: !hasAll}, err
	}
	return c
}
