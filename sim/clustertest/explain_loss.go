package clustertest

import (
	"slices"
	"time"
)

// causeOfLoss checks the sends first, because their fate does not depend on how a process ended.
func (t *trace) causeOfLoss() Incident {
	unstored := t.lastUnstored()
	if unstored != nil {
		if found := t.causeInSend(unstored); found.Cause != "" || unstored.isAcknowledged() {
			return found
		}
	}
	commit := t.ownCommit()
	switch {
	case t.history.hasSeveralStages() && len(t.Path) == 0: // any stage may be at fault
		return Incident{}
	case !t.SentAt.IsZero() && len(t.Path) <= 1:
		return t.causeWithoutOffsets(unstored)
	case commit != nil:
		return t.causeInCommit(commit, unstored)
	case t.wasSkipped():
		return causef(nil, "a consumer skipped ahead without a committed offset. Use a group, and set auto.offset.reset to earliest.")
	}
	return Incident{}
}

// lastUnstored returns the last batch with the ID that was neither stored nor repeated, or nil. If
// the outputs have no IDs, it returns a suspicious batch between the input's fetch and its commit.
func (t *trace) lastUnstored() *sentBatch {
	if commit := t.ownCommit(); !t.knowsSends && commit != nil {
		p := commit.process
		return p.findBatch(t.fetchBy(p, 0, commit.at).at, commit.at, func(b *sentBatch) bool {
			f := t.history.faultOfLeader(b)
			return b.hasFinalError() || b.acks != -1 && f != nil && f.at <= commit.at
		})
	}
	stored := make(map[string]bool) // topics
	for _, a := range slices.Backward(t.attempts) {
		if t.isStored(a) {
			stored[a.partition.topic] = true
		} else if !stored[a.partition.topic] {
			return a.sentBatch
		}
	}
	return nil
}

// ownCommit returns the last commit that may have taken effect and whose process had fetched the
// input, or nil.
func (t *trace) ownCommit() *offsetStep {
	for _, commit := range slices.Backward(t.commits) {
		if commit.outcome != outcomeFailed && t.fetchBy(commit.process, 0, commit.at) != nil {
			return &commit
		}
	}
	return nil
}

// faultOfLeader returns the first fault of a batch's broker from which it had not recovered by then,
// or nil. A deposed leader accepts batches until it learns of its successor.
func (h *history) faultOfLeader(b *sentBatch) *faultStep {
	for _, f := range h.brokerFaults {
		if f.Broker == b.send.broker && b.send.at <= f.at+f.For+realPace.recovery {
			return &f
		}
	}
	return nil
}

// causeInSend explains a batch that was aborted, truncated or abandoned.
func (t *trace) causeInSend(b *sentBatch) Incident {
	x, p, commit := b.send, b.send.process, t.ownCommit()
	if commit != nil && commit.process != p { // another process had the input afterward
		return Incident{}
	}
	leaderFault, end := t.history.faultOfLeader(b), max(x.at, x.respondedAt)
	switch {
	case b.isAcknowledged() && b.txn != nil && !b.txn.isCommitted() && commit != nil:
		return causef(t.history.faultsBefore(p, max(commit.at, p.endedAt)),
			"%s wrote the outputs in a transaction that was aborted, but committed offset %d. "+
				"Commit offsets only in the transaction, and seek back after an abort.", p.name, commit.end)
	case b.acks == 0:
		return causef(t.history.faultsBefore(p, end), "%s did not wait for any response to its sends. %s", p.name, fixWeakAcks)
	case b.isAcknowledged() && b.acks == 1 && leaderFault != nil:
		return causef([]Fault{leaderFault.Fault},
			"%s did not wait for the followers of broker %d, which failed at %.3fs and truncated the outputs. %s",
			p.name, x.broker, leaderFault.at.Seconds(), fixWeakAcks)
	case b.isAcknowledged():
		return Incident{}
	}
	isAbandoned := b.hasFinalError() || p.ending == "" || x.outcome != outcomeUnknown && p.hasWrittenSince(end, b.partition)
	if !isAbandoned {
		return Incident{}
	}
	event, fix := "got no response", "Check the result of every send."
	if b.isRejected() {
		event = "was rejected with " + b.code.Name()
	}
	if !t.SentAt.IsZero() {
		fix += " " + fixEarlyResponse
	} else if commit != nil && commit.at < end {
		fix += " " + fixEarlyCommit
	}
	faults := p.rulesBetween("Produce", x.at, max(end, x.at+time.Millisecond))
	if len(faults) == 0 {
		faults = t.history.faultsBefore(p, end)
	}
	found := causef(faults, "a send of %s %s at %.3fs, and was not repeated. %s", p.name, event, x.at.Seconds(), fix)
	found.MayBeHeld = p.ending == ""
	return found
}

// causeInCommit blames the end of the process that has committed an input, unless the process had
// already dropped the input.
func (t *trace) causeInCommit(commit *offsetStep, unstored *sentBatch) Incident {
	p := commit.process
	wasSending := unstored != nil && unstored.send.process == p
	if found := t.causeInHandover(commit); found.Cause != "" && !wasSending {
		return found
	}
	next := slices.IndexFunc(p.commits, func(x *exchange) bool { return x.at > commit.at })
	if p.ending == "" || !wasSending && next >= 0 && t.hasFlushedSince(p, p.commits[next].at) {
		return Incident{}
	}
	fetchedAt := t.fetchBy(p, 0, commit.at).at
	fault, fix := p.lastFault(fetchedAt, endOfTime), fixEarlyCommit
	precedesCommit := func(b *sentBatch) bool { return b.isAcknowledged() && b.send.respondedAt <= commit.at }
	if len(fault) > 0 && fault[0].Action == delayAndKill && p.findBatch(fetchedAt, commit.at, precedesCommit) != nil {
		fix += " " + fixOutOfOrderCommit
	}
	return causef(append(p.rulesBetween("Produce", fetchedAt, endOfTime), fault...),
		"%s committed offset %d, and %s before it had written the outputs. %s", p.name, commit.end, p.describeEnd(), fix)
}

// causeInHandover explains an input that a process has committed, but not sent, when it gave up its
// partitions in a shutdown or a rebalance.
func (t *trace) causeInHandover(commit *offsetStep) Incident {
	p := commit.process
	fetchedAt := t.fetchBy(p, 0, commit.at).at
	hasShutDown := p.stoppedAt > 0 && p.ending == "exited"
	if hasShutDown && p.stoppedAt <= commit.at {
		return causef(p.lastFault(0, endOfTime),
			"%s committed offset %d during its shutdown after SIGTERM, and %s without writing the outputs. %s",
			p.name, commit.end, p.describeEnd(), fixEarlyCommit)
	}
	isInRebalance := slices.ContainsFunc(p.rebalances, func(at time.Duration) bool {
		return fetchedAt < at && at <= commit.at && commit.at < at+maxWriteDelay
	})
	// A process that shuts down chooses when it exits, so only a kill or a crash interrupts its writes.
	endedEarly := p.ending != "" && !hasShutDown && p.endedAt < commit.at+maxWriteDelay
	wasInterrupted := endedEarly && !t.hasFlushedSince(p, commit.at)
	if !isInRebalance || wasInterrupted {
		return Incident{}
	}
	found := causef(nil, "%s committed offset %d in a rebalance at %.3fs, and did not write the outputs. "+
		"Check its callback for revoked partitions. %s", p.name, commit.end, commit.at.Seconds(), fixEarlyCommit)
	found.MayBeHeld = p.ending == ""
	return found
}

// maxWriteDelay is how long a write outside Kafka, which the brokers cannot see, may plausibly wait.
const maxWriteDelay = 2 * time.Second

// hasFlushedSince reports whether a process has written everything that it had buffered at a time.
func (t *trace) hasFlushedSince(p *processHistory, since time.Duration) bool {
	if len(t.partitions) == 0 {
		return p.endedAt > since+maxWriteDelay
	}
	hasWritten := false
	for id := range t.partitions {
		if p.hasWrittenSince(since, id) {
			hasWritten = true
		} else if p.findBatch(0, endOfTime, func(b *sentBatch) bool { return b.partition == id }) != nil {
			return false
		}
	}
	return hasWritten
}

// wasSkipped reports whether a process that never received the input has fetched past it, or whether
// the input was committed without any fetch.
func (t *trace) wasSkipped() bool {
	isPast := func(p *processHistory) bool {
		return p.positions[partitionID{t.stage.Topic, t.stage.Partition}] > t.stage.Offset && t.fetchBy(p, 0, endOfTime) == nil
	}
	if len(t.fetches) > 0 && t.fetches[len(t.fetches)-1].process.ending == "" && len(t.commits) == 0 {
		return false // a running process has it
	}
	return len(t.commits) > 0 && len(t.fetches) == 0 || slices.ContainsFunc(t.history.processes, isPast)
}

const fixEarlyResponse = "Respond to the caller, or remove the outbox row, after the send is acknowledged."

// causeWithoutOffsets explains an input whose way to a process the brokers have not seen. If it was
// never sent, the suspect is the next process that ended, unless it had flushed by then.
func (t *trace) causeWithoutOffsets(unstored *sentBatch) Incident {
	sentAt := t.SentAt.Sub(t.history.start)
	var suspect *processHistory
	for _, p := range t.history.processes {
		if p.endedAt > sentAt && (suspect == nil || p.endedAt < suspect.endedAt) {
			suspect = p
		}
	}
	if unstored != nil {
		suspect = unstored.send.process
	} else if suspect == nil || t.hasFlushedSince(suspect, sentAt) {
		return Incident{}
	}
	return causef(suspect.lastFault(sentAt, endOfTime), "%s %s before its send was acknowledged, and no process repeated it. %s",
		suspect.name, suspect.describeEnd(), fixEarlyResponse)
}
