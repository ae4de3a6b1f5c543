package clustertest

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"
)

const endOfTime = time.Duration(math.MaxInt64)

// hasSeveralStages reports whether the service reads a topic that it writes. The commits of its
// input then do not show which stage is at fault.
func (h *history) hasSeveralStages() bool {
	for id := range h.fetches {
		if h.written[id.topic] {
			return true
		}
	}
	return false
}

// commitsOf returns the commits past a record, up to the first one that was acknowledged.
func (h *history) commitsOf(r Record) (all []offsetStep) {
	for _, commit := range h.commits[partitionID{r.Topic, r.Partition}] {
		if commit.end <= r.Offset {
			continue
		}
		all = append(all, commit)
		if commit.outcome == outcomeAcknowledged {
			break
		}
	}
	return all
}

func (h *history) fetchesOf(r Record) (all []offsetStep) {
	for _, fetch := range h.fetches[partitionID{r.Topic, r.Partition}] {
		if fetch.first <= r.Offset && r.Offset < fetch.end {
			all = append(all, fetch)
		}
	}
	return all
}

// firstFetchedAt orders the stages of an input. A copy that no process has fetched is the last one.
func (h *history) firstFetchedAt(r Record) time.Duration {
	if fetches := h.fetchesOf(r); len(fetches) > 0 {
		return fetches[0].at
	}
	if h.written[r.Topic] {
		return endOfTime
	}
	return 0
}

// writeOf returns the send that has written a record, or nil. It assumes that no response was lost.
func (h *history) writeOf(r Record) *exchange {
	var nearest offsetStep
	for _, write := range h.writes[partitionID{r.Topic, r.Partition}] {
		if nearest.first <= write.first && write.first <= r.Offset {
			nearest = write
		}
	}
	return nearest.exchange
}

// sendsBetween returns the sends that reached a broker in a period.
func (p *processHistory) sendsBetween(from, to time.Duration) []*exchange {
	search := func(at time.Duration) int {
		index, _ := slices.BinarySearchFunc(p.sends, at, func(x *exchange, at time.Duration) int { return cmp.Compare(x.at, at) })
		return index
	}
	return p.sends[search(from):search(max(from, to))]
}

func findOutcome(all []*exchange, wanted ...outcome) *exchange {
	for _, x := range all {
		if slices.Contains(wanted, x.outcome) {
			return x
		}
	}
	return nil
}

// rulesBetween returns the faults that hit the process's requests of one type in a period.
func (p *processHistory) rulesBetween(request string, from, to time.Duration) (all []Fault) {
	for _, f := range p.faults {
		if from <= f.at && f.at <= to && strings.HasPrefix(f.Action, request+" ") && !slices.Contains(all, f.Fault) {
			all = append(all, f.Fault)
		}
	}
	return all
}

// lastFault returns the last fault that hit the process itself in a period, if there is one.
func (p *processHistory) lastFault(from, to time.Duration) []Fault {
	for _, f := range slices.Backward(p.faults) {
		if !f.isRule() && from <= f.at && f.at <= to {
			return []Fault{f.Fault}
		}
	}
	return nil
}
