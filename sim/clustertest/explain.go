package clustertest

import (
	"fmt"
	"slices"
	"time"

	"barnabas/sim/delivery"
)

// maxExplained bounds the work of Explain, which searches the history once for each input.
const maxExplained = 10_000

// Explain returns the likely cause of lost or duplicated inputs, and its usual fix. Of several
// causes, it names the one that affects most of the inputs, which need only their positions. It
// returns "" if the requests of the instances show no cause.
func (c *Cluster) Explain(kind delivery.Kind, inputs []Record) (explanation string) {
	c.driver.do(func() { explanation = c.history.explain(kind, inputs) })
	return explanation
}

func (h *history) explain(kind delivery.Kind, inputs []Record) string {
	findCause := map[delivery.Kind]func(partitionID, int64) string{
		delivery.Lost: h.causeOfLoss, delivery.Duplicated: h.causeOfDuplicate,
	}[kind]
	if findCause == nil || h.hasSeveralStages() {
		return ""
	}
	type incident struct {
		partitionID
		cause string
	}
	var largest incident
	offsets := make(map[incident][]int64)
	for _, r := range inputs[:min(len(inputs), maxExplained)] {
		id := partitionID{r.Topic, r.Partition}
		if i := (incident{id, findCause(id, r.Offset)}); i.cause != "" {
			offsets[i] = append(offsets[i], r.Offset)
			if len(offsets[i]) > len(offsets[largest]) {
				largest = i
			}
		}
	}
	if largest.cause == "" {
		return ""
	}
	return fmt.Sprintf("%s %s: %s", describeOffsets(largest.partitionID, offsets[largest]), kind, largest.cause)
}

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

func describeOffsets(id partitionID, offsets []int64) string {
	first, last := slices.Min(offsets), slices.Max(offsets)
	if first == last {
		return fmt.Sprintf("%s-%d offset %d was", id.topic, id.index, first)
	}
	text := fmt.Sprintf("%s-%d offsets %d to %d were", id.topic, id.index, first, last)
	if int64(len(offsets)) <= last-first {
		return fmt.Sprintf("%d of %s", len(offsets), text)
	}
	return text
}

// maxSendDelay is how long after a commit its outputs may plausibly still be unwritten.
const maxSendDelay = 2 * time.Second

func (h *history) causeOfLoss(id partitionID, offset int64) string {
	commit, isCommitted := h.firstCommit(id, offset)
	fetches := h.fetchesOf(id, offset)
	if isCommitted && len(fetches) == 0 {
		return "the consumer skipped ahead without fetching. Set auto.offset.reset to earliest."
	}
	own := slices.IndexFunc(fetches, func(f offsetStep) bool { return f.process == commit.process })
	if own < 0 {
		return ""
	}
	p := commit.process
	if at, found := firstBetween(p.rejections, fetches[own].at, commit.at); found {
		return fmt.Sprintf("a send of %s was rejected at %.3fs, and it still committed offset %d. "+
			"Check the result of every send before you commit.", p.name, at.Seconds(), commit.end)
	}
	// With weak acks, a broker may have lost the output instead.
	if p.ending != "" && p.endedAt-commit.at <= maxSendDelay && !p.hasWeakAcks {
		return fmt.Sprintf("%s committed offset %d at %.3fs, and %s before it had written the outputs. "+
			"Commit after the writes are acknowledged.", p.name, commit.end, commit.at.Seconds(), p.ending)
	}
	return ""
}

func (h *history) causeOfDuplicate(id partitionID, offset int64) string {
	commit, isCommitted := h.firstCommit(id, offset)
	// A later fetch only repeats the start of a batch, which the client skips.
	fetches := slices.DeleteFunc(h.fetchesOf(id, offset), func(f offsetStep) bool { return f.at > commit.at })
	if !isCommitted || len(fetches) == 0 {
		return ""
	}
	p := fetches[0].process
	if p != commit.process {
		event := "lost the partition"
		if p.ending != "" && p.endedAt < commit.at {
			event = fmt.Sprintf("%s at %.3fs", p.ending, p.endedAt.Seconds())
		}
		return fmt.Sprintf("%s %s between its fetch and its commit, so another process repeated the work. "+
			"Commit the offsets in the transaction of the outputs, or make the writes idempotent.", p.name, event)
	}
	if at, found := firstBetween(p.lostResponses, fetches[0].at, commit.at); found && p.lacksIdempotence {
		return fmt.Sprintf("%s got no response to a send at %.3fs, and retried it without idempotence. "+
			"Set enable.idempotence to true.", p.name, at.Seconds())
	}
	return ""
}

// firstCommit returns the first acknowledged commit past an offset, outside transactions.
func (h *history) firstCommit(id partitionID, offset int64) (offsetStep, bool) {
	for _, commit := range h.commits[id] {
		if commit.end > offset {
			return commit, true
		}
	}
	return offsetStep{}, false
}

func (h *history) fetchesOf(id partitionID, offset int64) (all []offsetStep) {
	for _, fetch := range h.fetches[id] {
		if fetch.first <= offset && offset < fetch.end {
			all = append(all, fetch)
		}
	}
	return all
}

func firstBetween(times []time.Duration, from, to time.Duration) (time.Duration, bool) {
	if at, _ := slices.BinarySearch(times, from); at < len(times) && times[at] <= to {
		return times[at], true
	}
	return 0, false
}

// logCause explains the first kind of an assertion's violations. inputs holds the records by ID.
func (c *Cluster) logCause(violations []delivery.Violation, inputs map[string][]Record) {
	var affected []Record
	for _, v := range violations {
		if v.Kind == violations[0].Kind && len(inputs[v.ID]) == 1 {
			affected = append(affected, inputs[v.ID][0])
		}
	}
	if len(affected) == 0 {
		return
	}
	if cause := c.Explain(violations[0].Kind, affected); cause != "" {
		c.Logf("likely cause: %s", cause)
	}
}
