package chaos

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/sim/delivery"
)

var errNoOrder = errors.New("cannot check the order: no two inputs have the same key and different IDs")

// evaluate returns the result for a snapshot. A difference is a violation only if neither unfinished
// work nor removed records can explain it.
func (c *check) evaluate(found *snapshot, p *progress) *result {
	r := newResult(found)
	if !c.matchesIDs() {
		return r
	}
	c.evaluateCounts(r, found, p)
	if c.expects(delivery.Ordered) {
		reordered, isCheckable := c.checkOrder(found)
		switch {
		case found.output.removal != "":
			r.addDoubt("the order of the first outputs is unknown", found.output.removal)
		case !isCheckable && r.Verdict == holds:
			r.addDoubt("the outputs may be out of order", errNoOrder.Error())
		default:
			r.addViolations(reordered...)
		}
	}
	if c.expects(delivery.ExactlyOnce) && r.Verdict == holds {
		r.addDoubt("duplicates cannot be ruled out", cmp.Or(found.output.removal, found.output.openTransaction, p.backlog))
	}
	if found.input.removal != "" && r.Verdict == holds {
		r.Notes = append(r.Notes, "only the remaining inputs were checked: "+found.input.removal)
	}
	return r
}

// evaluateCounts adds the inputs that have too few or too many outputs.
func (c *check) evaluateCounts(r *result, found *snapshot, p *progress) {
	lossDoubt := cmp.Or(found.output.removal, found.output.openTransaction, p.backlog, p.unknown)
	surplusDoubt := cmp.Or(found.input.removal, found.input.openTransaction)
	processed, pendingReason, surplus := c.lastProcessed(found), "", 0
	for _, e := range found.entries {
		kind, message := c.compare(e)
		switch {
		case kind == "":
			continue
		case kind == delivery.Lost:
			if reason := cmp.Or(lossDoubt, p.whyPending(e, processed)); reason != "" {
				r.pending, pendingReason = r.pending+1, cmp.Or(pendingReason, reason)
				continue
			}
		case surplusDoubt != "":
			surplus++
			continue
		}
		r.addViolations(delivery.Violation{Kind: kind, ID: e.id, Message: message})
	}
	r.addDoubt(fmt.Sprintf("outputs are missing for %s, but may not be lost", cli.Pluralize(r.pending, "input")), pendingReason)
	if surplus > 0 {
		r.addDoubt(fmt.Sprintf("the extra outputs of %s may have inputs that cannot be read", cli.Pluralize(surplus, "ID")), surplusDoubt)
	}
}

// lastProcessed returns the offset of each partition's last input that certainly has an output.
// It omits a partition whose final inputs lack outputs, because the service may be stuck there.
func (c *check) lastProcessed(found *snapshot) map[topicPartition]int64 {
	last := make(map[topicPartition]int64)
	for _, e := range found.entries {
		if len(e.outputs) < len(e.inputs) {
			continue
		}
		for _, in := range e.inputs {
			last[in.topicPartition] = max(last[in.topicPartition], in.offset)
		}
	}
	for _, e := range found.entries {
		for _, in := range e.inputs {
			if offset, exists := last[in.topicPartition]; !exists || in.offset < offset {
				continue
			}
			if kind, _ := c.compare(e); kind == delivery.Lost {
				delete(last, in.topicPartition)
			}
		}
	}
	return last
}

// whyPending returns why the service may not have reached an input yet, or "". Without committed
// offsets, only the output of a later input shows that it has.
func (p *progress) whyPending(e *entry, processed map[topicPartition]int64) string {
	for _, in := range e.inputs {
		committed, hasGroup := p.committed[in.topicPartition]
		if hasGroup && committed <= in.offset {
			return cmp.Or(p.inputLag, fmt.Sprintf("%v is not committed", in))
		}
		if !hasGroup && processed[in.topicPartition] <= in.offset {
			return fmt.Sprintf("no group has committed %v, and the last inputs have no output either", in)
		}
	}
	return ""
}

// checkSetup returns an error if a snapshot says nothing about the service.
func (c *check) checkSetup(found *snapshot) error {
	switch {
	case found.input.count == 0:
		return fmt.Errorf("input topic %s has no committed records", quoteTopics(c.inputs))
	case found.matched == 0 && found.output.count > 0 && c.matchesIDs():
		return fmt.Errorf("no output matches an input: the first input has the ID %.100q, and the first output %.100q; "+
			"choose the IDs with --match and --match-output", found.input.firstID, found.output.firstID)
	}
	return nil
}

func quoteTopics(topics []string) string { return `"` + strings.Join(topics, `" or "`) + `"` }
