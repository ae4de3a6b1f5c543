package clustertest

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"barnabas/sim/delivery"
)

// The usual fixes, which causes and hazards share.
const (
	fixEarlyCommit    = "Commit after the writes are acknowledged."
	fixSeparateCommit = "Commit the offsets in the transaction of the outputs, or make the writes idempotent."
	fixWeakAcks       = "Set acks to all."
	fixIdempotence    = "Set enable.idempotence to true."
)

const (
	// maxSendDelay is how long after a commit its outputs may plausibly still be unsent.
	maxSendDelay = 2 * time.Second

	// maxReplicationDelay is how long a record may plausibly be only on a healthy leader.
	maxReplicationDelay = 100 * time.Millisecond
)

func causef(faults []Fault, format string, arguments ...any) Incident {
	return Incident{Cause: fmt.Sprintf(format, arguments...), Faults: faults}
}

// findCause returns an incident without its inputs. Its Cause is "" if the history shows none.
func (h *history) findCause(kind delivery.Kind, d Delivery) Incident {
	switch {
	case kind == delivery.Lost && len(d.Path) > 1:
		last := slices.MaxFunc(d.Path, func(a, b Record) int { return cmp.Compare(h.firstFetchedAt(a), h.firstFetchedAt(b)) })
		found := h.causeOfLoss(last)
		if found.Cause != "" {
			found.Cause = fmt.Sprintf("in %s-%d, %s", last.Topic, last.Partition, found.Cause)
		}
		return found
	case h.hasSeveralStages() && len(d.Path) != 1:
		return Incident{}
	case !d.SentAt.IsZero():
		return h.causeWithoutOffsets(kind, d.SentAt.Sub(h.start))
	case kind == delivery.Lost:
		return h.causeOfLoss(d.Input)
	}
	return h.causeOfDuplicate(d.Input)
}

func (h *history) causeOfLoss(input Record) Incident {
	commits, fetches := h.commitsOf(input), h.fetchesOf(input)
	if len(commits) > 0 && len(fetches) == 0 {
		return causef(nil, "the consumer skipped ahead without fetching. Set auto.offset.reset to earliest.")
	}
	for _, commit := range slices.Backward(commits) { // a commit without a response may have taken effect
		own := slices.IndexFunc(fetches, func(f offsetStep) bool { return f.process == commit.process })
		if own < 0 || commit.outcome == outcomeFailed {
			continue
		}
		if found := h.causeOfCommittedLoss(fetches[own].at, commit); found.Cause != "" {
			return found
		}
	}
	return Incident{}
}

func (h *history) causeOfCommittedLoss(fetchedAt time.Duration, commit offsetStep) Incident {
	p := commit.process
	if found := h.causeInSends(p, fetchedAt, commit.at); found.Cause != "" {
		return found
	}
	sentBy, lastCommit := commit.at+maxSendDelay, p.commits[len(p.commits)-1]
	wasRetrying := findOutcome(p.sendsBetween(fetchedAt, sentBy), outcomeUnknown, outcomeFailed, outcomeDisconnected) != nil
	if p.ending == "" || lastCommit.at > sentBy && !wasRetrying {
		return h.causeInSends(p, commit.at, sentBy)
	}
	return causef(append(p.rulesBetween("Produce", fetchedAt, endOfTime), p.lastFault(fetchedAt, endOfTime)...),
		"%s committed offset %d, and %s at %.3fs before it had written the outputs. %s",
		p.name, commit.end, p.ending, p.endedAt.Seconds(), fixEarlyCommit)
}

// causeInSends looks for a send of a period whose records the brokers have not kept.
func (h *history) causeInSends(p *processHistory, from, to time.Duration) Incident {
	sends := p.sendsBetween(from, to)
	if x := findOutcome(sends, outcomeRejected); x != nil {
		found := causef(p.rulesBetween("Produce", x.at, x.respondedAt),
			"a send of %s was rejected at %.3fs, and was not repeated. Check the result of every send.", p.name, x.at.Seconds())
		found.MayBeHeld = p.ending == ""
		return found
	}
	for _, f := range h.brokerFaults {
		isAffected := func(x *exchange) bool {
			return x.broker == f.Broker && x.outcome != outcomeFailed && f.at-maxReplicationDelay <= x.at && x.at <= f.at+f.For
		}
		if p.hasWeakAcks && slices.ContainsFunc(sends, isAffected) {
			return causef([]Fault{f.Fault}, "%s did not wait for the followers of broker %d, which failed at %.3fs. %s",
				p.name, f.Broker, f.at.Seconds(), fixWeakAcks)
		}
	}
	return Incident{}
}

func (h *history) causeOfDuplicate(input Record) Incident {
	commits := h.commitsOf(input)
	if len(commits) == 0 {
		return Incident{}
	}
	commit := commits[len(commits)-1]
	// A later fetch only repeats the start of a batch, which the client skips.
	fetches := slices.DeleteFunc(h.fetchesOf(input), func(f offsetStep) bool { return f.at > commit.at })
	for at, fetch := range fetches {
		p := fetch.process
		mayHaveWritten := len(h.written) == 0 || len(p.sendsBetween(fetch.at, endOfTime)) > 0
		hasRefetched := at < len(fetches)-1 && commits[0].outcome == outcomeFailed
		if !mayHaveWritten || p == commit.process && !hasRefetched {
			continue
		}
		event := "lost the partition"
		if p.ending != "" && p.endedAt < commit.at {
			event = fmt.Sprintf("%s at %.3fs", p.ending, p.endedAt.Seconds())
		}
		return causef(append(p.rulesBetween("OffsetCommit", fetch.at, commit.at), p.lastFault(fetch.at, commit.at)...),
			"%s %s between its write and its commit, so the work was repeated. %s", p.name, event, fixSeparateCommit)
	}
	if len(fetches) == 0 {
		return Incident{}
	}
	return causeInRetries(commit.process, fetches[0].at, commit.at)
}

// causeInRetries looks for a send of a period that the brokers may have stored twice.
func causeInRetries(p *processHistory, from, to time.Duration) Incident {
	x := findOutcome(p.sendsBetween(from, to), outcomeDisconnected)
	if x == nil || !p.lacksIdempotence {
		return Incident{}
	}
	return causef(p.rulesBetween("Produce", x.at, to),
		"%s got no response to a send at %.3fs, and retried it without idempotence. %s", p.name, x.at.Seconds(), fixIdempotence)
}

// causeWithoutOffsets explains an input whose way to a process the brokers have not seen. The
// suspect is the first process that ended afterward without having sent much later.
func (h *history) causeWithoutOffsets(kind delivery.Kind, sentAt time.Duration) Incident {
	var suspect *processHistory
	for _, p := range h.processes {
		sends := p.sendsBetween(sentAt, endOfTime)
		sentBy := sentAt + maxSendDelay
		if len(sends) > 0 {
			sentBy = sends[0].at + maxSendDelay
		}
		found := causeInRetries(p, sentAt, sentBy)
		if kind == delivery.Lost {
			found = h.causeInSends(p, sentAt, sentBy)
		}
		if found.Cause != "" {
			return found
		}
		hasContinued := findOutcome(p.sendsBetween(sentBy, endOfTime), outcomeAcknowledged) != nil
		if p.endedAt > sentAt && !hasContinued && (suspect == nil || p.endedAt < suspect.endedAt) {
			suspect = p
		}
	}
	if suspect == nil {
		return Incident{}
	}
	consequence := "before its send was acknowledged, and no process repeated it. " +
		"Respond to the caller, or remove the outbox row, after the send is acknowledged."
	if kind == delivery.Duplicated {
		consequence = "before it had recorded a send as done, so the send was repeated. Let consumers deduplicate by ID."
	}
	return causef(suspect.lastFault(sentAt, endOfTime),
		"%s %s at %.3fs %s", suspect.name, suspect.ending, suspect.endedAt.Seconds(), consequence)
}
