package clustertest

import (
	"slices"
	"time"

	"barnabas/core/protocol"
)

// ambiguousSendErrors do not rule out that the batch was stored.
var ambiguousSendErrors = []protocol.Error{
	protocol.ErrRequestTimedOut, protocol.ErrNotEnoughReplicasAfterAppend, protocol.ErrNotLeaderOrFollower,
}

// causeOfDuplicate looks for two sends of the ID to one topic that may both have been stored.
func (t *trace) causeOfDuplicate() Incident {
	if found := t.causeInZombie(); found.Cause != "" {
		return found
	}
	if !t.knowsSends || t.history.hasSeveralStages() {
		return t.causeInFetches()
	}
	copies := slices.DeleteFunc(slices.Clone(t.attempts), func(a attempt) bool { return !t.isStored(a) })
	if len(copies) < len(t.Outputs) { // some were stored without an acknowledgement
		copies = slices.DeleteFunc(slices.Clone(t.attempts), func(a attempt) bool {
			return a.hasResponse && !t.isStored(a) && !slices.Contains(ambiguousSendErrors, a.code)
		})
	}
	previous := make(map[string]*sentBatch) // by topic
	for _, again := range copies {
		first := previous[again.partition.topic]
		previous[again.partition.topic] = again.sentBatch
		if first == nil {
			continue
		}
		p := first.send.process
		if p != again.send.process || t.fetchBy(p, first.send.at, again.send.at) != nil {
			return t.causeInRepeatedWork(p, first.txn != nil, first.send.at, again.send.at)
		}
		if !first.isAcknowledged() && !first.isIdempotent {
			return causeInRetry(first, again.send.at)
		}
	}
	return Incident{}
}

// causeInFetches explains a duplicate whose outputs cannot be traced, by a repeated fetch.
func (t *trace) causeInFetches() Incident {
	if len(t.commits) == 0 {
		return Incident{}
	}
	commit := t.commits[len(t.commits)-1]
	// A later fetch only repeats the start of a batch, which the client skips.
	fetches := slices.DeleteFunc(slices.Clone(t.fetches), func(f offsetStep) bool { return f.at > commit.at })
	for at, fetch := range fetches {
		p := fetch.process
		write := p.findBatch(fetch.at, endOfTime, func(b *sentBatch) bool { return b.txn == nil || b.txn.wantsCommit })
		mayHaveWritten := write != nil || len(t.partitions) == 0
		hasRefetched := at < len(fetches)-1 && t.commits[0].outcome == outcomeFailed
		if mayHaveWritten && (p != commit.process || hasRefetched) {
			return t.causeInRepeatedWork(p, write != nil && write.txn != nil, fetch.at, commit.at)
		}
	}
	if len(fetches) > 0 {
		isUnsafe := func(b *sentBatch) bool { return b.send.outcome == outcomeDisconnected && !b.isIdempotent }
		if b := commit.process.findBatch(fetches[0].at, commit.at, isUnsafe); b != nil {
			return causeInRetry(b, commit.at)
		}
	}
	return Incident{}
}

// causeInRepeatedWork explains an input that a process had at one time, and that was processed again
// by a later time.
func (t *trace) causeInRepeatedWork(p *processHistory, wroteInTransaction bool, from, to time.Duration) Incident {
	faults := append(p.rulesBetween("OffsetCommit", from, to), p.lastFault(from, to)...)
	hasEnded, event := p.ending != "" && p.endedAt < to, "lost the partition"
	if hasEnded {
		event = p.describeEnd()
	}
	usesTransactions := p.commitsInTransactions || len(t.history.txnCommits) > 0
	switch {
	case !t.SentAt.IsZero() && hasEnded:
		return causef(faults, "%s %s before it had recorded a send as done, so the send was repeated. "+
			"Let consumers deduplicate by ID.", p.name, event)
	case !t.SentAt.IsZero(), usesTransactions && wroteInTransaction:
		return Incident{}
	case usesTransactions && len(p.sends) > 0:
		return causef(faults, "%s sent the outputs outside the transaction of their offsets, and %s. %s", p.name, event, fixSeparateSend)
	}
	return causef(faults, "%s %s between its write and its commit, so the work was repeated. %s", p.name, event, fixSeparateCommit)
}

func causeInRetry(b *sentBatch, retriedBy time.Duration) Incident {
	p := b.send.process
	return causef(p.rulesBetween("Produce", b.send.at, retriedBy),
		"%s got no acknowledgement of a send at %.3fs, and retried it without idempotence. %s", p.name, b.send.at.Seconds(), fixIdempotence)
}
