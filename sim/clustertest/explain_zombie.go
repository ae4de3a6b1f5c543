package clustertest

import (
	"slices"
	"time"
)

// causeInZombie explains an input that a process has written although another one had taken over
// its partition. The cause names the fence that should have stopped one of them.
func (t *trace) causeInZombie() Incident {
	// Either fetch may be the zombie's, because it keeps fetching until it learns of the takeover.
	for _, stale := range t.fetches {
		for _, current := range t.fetches {
			zombie := stale.process
			if current.process == zombie || zombie.ending != "" && zombie.endedAt < current.at {
				continue
			}
			explain := t.causeInUnfencedWrite
			if zombie.commitsInTransactions {
				explain = t.causeInUnfencedTransaction
			}
			if found := explain(stale.exchange, current.exchange); found.Cause != "" {
				return found
			}
		}
	}
	return Incident{}
}

// causeInUnfencedTransaction takes the fetches of the input by the zombie and by the new owner.
func (t *trace) causeInUnfencedTransaction(stale, current *exchange) Incident {
	zombie, owner := stale.process, current.process
	commit, start := t.txnCommitBy(zombie), owner.lastOffsetFetch(current.at)
	isTakeover := zombie.lastOffsetFetch(stale.at).at < start.at
	if !isTakeover || commit == nil || t.txnCommitBy(owner) == nil || commit.at < start.at {
		return Incident{}
	}
	txn := commit.ends
	isTraced := slices.ContainsFunc(t.attempts, func(a attempt) bool { return a.txn == txn && t.isStored(a) })
	faults := zombie.lastFault(0, start.at)
	switch {
	case len(t.attempts) > 0 && !isTraced:
	case txn.offsetsAt < start.at && !start.requiresStable:
		return causef(faults, "%s took over at %.3fs, and read the committed offset while a transaction of %s was about to move it. %s",
			owner.name, start.at.Seconds(), zombie.name, fixUnstableOffsets)
	case txn.offsetsAt < start.at:
	case txn.lacksGeneration:
		return causef(faults, "%s lost the partition to %s at %.3fs, and still committed its transaction, "+
			"because its offsets had no group generation. %s", zombie.name, owner.name, start.at.Seconds(), fixMissingGeneration)
	case isTraced: // otherwise the transaction may have had only later inputs
		return causef(faults, "%s lost the partition to %s at %.3fs, and committed the records that it still held "+
			"with the generation that it got afterward. %s", zombie.name, owner.name, start.at.Seconds(), fixLaterGeneration)
	}
	return Incident{}
}

// causeInUnfencedWrite is causeInUnfencedTransaction for a service that commits outside transactions.
// Its duplicates have many causes, so only a pause that caused the takeover counts.
func (t *trace) causeInUnfencedWrite(stale, current *exchange) Incident {
	zombie := stale.process
	assignedAt := time.Duration(0)
	for _, at := range zombie.rebalances {
		if at <= stale.at {
			assignedAt = at
		}
	}
	faults := zombie.lastFault(assignedAt, current.at)
	if len(faults) == 0 || faults[0].Action != pauseAndEvict && faults[0].Action != "PauseAndReplace" {
		return Incident{}
	}
	wroteLate := func(a attempt) bool { return a.send.process == zombie && a.send.at > current.at && t.isStored(a) }
	isSink := len(t.partitions) == 0
	wasPausedFirst := isSink && faults[0].After == "Fetch" // the brokers see no write of a sink
	if !wasPausedFirst && !slices.ContainsFunc(t.attempts, wroteLate) {
		return Incident{}
	}
	fix := fixUnfencedSend
	if isSink {
		fix = fixUnfencedStore
	}
	return causef(faults, "%s lost the partition to %s during a pause, and wrote the outputs after it had resumed. "+
		"Nothing fences that write. %s", zombie.name, current.process.name, fix)
}

// txnCommitBy returns the EndTxn by which a process first committed an offset past the input, or nil.
func (t *trace) txnCommitBy(p *processHistory) *exchange {
	for _, commit := range t.history.txnCommits[partitionID{t.stage.Topic, t.stage.Partition}] {
		if commit.process == p && commit.end > t.stage.Offset {
			return commit.exchange
		}
	}
	return nil
}

// lastOffsetFetch returns the last OffsetFetch request of a process up to a time, or the zero value.
func (p *processHistory) lastOffsetFetch(end time.Duration) offsetFetch {
	for _, fetch := range slices.Backward(p.offsetFetches) {
		if fetch.at <= end {
			return fetch
		}
	}
	return offsetFetch{}
}
