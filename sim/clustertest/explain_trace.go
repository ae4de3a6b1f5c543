package clustertest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/sim/delivery"
)

// The usual fixes, which causes and hazards share.
const (
	fixEarlyCommit    = "Commit after the writes are acknowledged."
	fixSeparateCommit = "Commit the offsets in the transaction of the outputs, or make the writes idempotent."
	fixSeparateSend   = "Send the outputs with the transactional producer."
	fixWeakAcks       = "Set acks to all."
	fixIdempotence    = "Set enable.idempotence to true."

	fixOutOfOrderCommit  = "A commit covers all earlier offsets, so commit only up to the first unfinished record."
	fixMissingGeneration = "Send the offsets with the consumer's group metadata (KIP-447)."
	fixLaterGeneration   = "Use the group metadata from the time of the poll, or abort when partitions are lost."
	fixUnfencedSend      = "Send the outputs in a transaction with the group metadata (KIP-447), or make the writes idempotent."
	fixUnfencedStore     = "Make each write conditional on the stored offset or group generation, or make the writes idempotent."
	fixUnstableOffsets   = "Fetch offsets with RequireStable (KIP-447), which some clients set only for read_committed."
)

// trace is the requests that concern one input.
type trace struct {
	Delivery
	history          *history
	partitions       map[partitionID]bool // to which any process has sent
	stage            Record               // the input, or its copy in the last topic that it has reached
	fetches, commits []offsetStep         // of stage
	attempts         []attempt            // with the input's ID
	knowsSends       bool                 // attempts is complete
}

func (h *history) newTrace(d Delivery, attempts map[string][]attempt, partitions map[partitionID]bool) *trace {
	t := &trace{Delivery: d, history: h, partitions: partitions, stage: d.Input}
	if d.ID != "" {
		t.attempts, t.knowsSends = attempts[d.ID]
	}
	if len(d.Path) > 1 {
		t.stage = slices.MaxFunc(d.Path, func(a, b Record) int { return cmp.Compare(h.firstFetchedAt(a), h.firstFetchedAt(b)) })
	}
	t.fetches, t.commits = h.fetchesOf(t.stage), h.commitsOf(t.stage)
	return t
}

func causef(faults []Fault, format string, arguments ...any) Incident {
	return Incident{Cause: fmt.Sprintf(format, arguments...), Faults: faults}
}

// findCause returns an incident without its inputs. Its Cause is "" if no rule fits.
func (t *trace) findCause(kind delivery.Kind) Incident {
	if kind == delivery.Duplicated {
		return t.causeOfDuplicate()
	}
	found := t.causeOfLoss()
	if found.Cause != "" && len(t.Path) > 1 {
		found.Cause = fmt.Sprintf("in %s-%d, %s", t.stage.Topic, t.stage.Partition, found.Cause)
	}
	return found
}

// fetchBy returns the first fetch of the input by a process in a period, or nil.
func (t *trace) fetchBy(p *processHistory, from, to time.Duration) *exchange {
	for _, fetch := range t.fetches {
		if fetch.process == p && from <= fetch.at && fetch.at <= to {
			return fetch.exchange
		}
	}
	return nil
}

// isStored reports whether a consumer can read the record of an acknowledged attempt.
func (t *trace) isStored(a attempt) bool {
	return slices.ContainsFunc(t.Outputs, a.wrote) || slices.ContainsFunc(t.Path, a.wrote)
}

// maxFacts limits the fetches, the sends and the commits in a description to the last ones of each.
const maxFacts = 3

func lastFacts[T any](all []T) []T { return all[max(0, len(all)-maxFacts):] }

// describe lists the requests in their order, and the fault that preceded the last one.
func (t *trace) describe() string {
	type fact struct {
		*exchange
		text string
	}
	var facts []fact
	for _, fetch := range lastFacts(t.fetches) {
		facts = append(facts, fact{fetch.exchange, "fetched it"})
	}
	for _, a := range lastFacts(t.attempts) {
		facts = append(facts, fact{a.send, fmt.Sprintf("sent it to %s-%d (%s)", a.partition.topic, a.partition.index, a.describe())})
	}
	for _, commit := range lastFacts(t.commits) {
		facts = append(facts, fact{commit.exchange, fmt.Sprintf("committed offset %d (%s)", commit.end, commit.describeOutcome())})
	}
	slices.SortStableFunc(facts, func(a, b fact) int { return cmp.Compare(a.at, b.at) })
	var parts []string
	for _, f := range facts {
		parts = append(parts, fmt.Sprintf("%s %s at %.3fs", f.process.name, f.text, f.at.Seconds()))
	}
	if t.knowsSends && len(t.attempts) == 0 {
		parts = append(parts, "no output was sent")
	}
	if len(facts) > 0 {
		last := facts[len(facts)-1]
		if faults := t.history.faultsBefore(last.process, last.at); len(faults) > 0 {
			f := faults[len(faults)-1]
			parts = append(parts, fmt.Sprintf("the preceding fault was %s (%s)", f.Action, cmp.Or(f.lane(), last.process.name)))
		}
	}
	return cmp.Or(strings.Join(parts, "; "), "the brokers have seen no request for it")
}

func (a attempt) describe() string {
	switch {
	case a.isRejected():
		return "rejected with " + a.code.Name()
	case !a.hasResponse:
		return "got no response"
	case a.txn != nil && !a.txn.isCommitted():
		return "in a transaction without an acknowledged commit"
	}
	return fmt.Sprint("acknowledged as offset ", a.offset+a.index)
}

// describeEnd is for a process that has ended, as in "was killed at 1.500s".
func (p *processHistory) describeEnd() string {
	return fmt.Sprintf("%s at %.3fs", p.ending, p.endedAt.Seconds())
}
