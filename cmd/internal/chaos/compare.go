package chaos

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/sim/delivery"
)

// compare returns how the records of one ID violate the expectation, or "".
func (c *check) compare(e *entry) (kind delivery.Kind, message string) {
	in, out := len(e.inputs), len(e.outputs)
	var base *entry
	if c.baseline != nil {
		base = c.baseline.byID[e.id]
	}
	isComparable := base != nil && hasSameInputs(e, base)
	switch {
	case isComparable && len(base.outputs) != in:
		return c.compareToBaseline(e, base)
	case !isComparable && in+e.unconfirmed > 0 && c.trustsBaseline:
		return "", ""
	case in <= out && out <= in+e.unconfirmed, in < out && !c.expects(delivery.ExactlyOnce):
		return "", ""
	case in+e.unconfirmed == 0:
		return delivery.Unexpected, fmt.Sprintf("output %q at %v has no input", e.id, e.outputs[0])
	case out == 0:
		return delivery.Lost, c.describeNoOutput(e)
	}
	return kindOf(out, in), fmt.Sprintf("input %q has %d outputs instead of %d, at %s", e.id, out, in+e.unconfirmed, list(e.outputs))
}

// hasSameInputs reports whether two runs have certainly had the same inputs with one ID.
func hasSameInputs(a, b *entry) bool {
	return len(a.inputs) > 0 && len(a.inputs) == len(b.inputs) && a.unconfirmed+b.unconfirmed == 0
}

func kindOf(got, want int) delivery.Kind {
	if got < want {
		return delivery.Lost
	}
	return delivery.Duplicated
}

func (c *check) describeNoOutput(e *entry) string {
	return fmt.Sprintf("input %q at %v has no output in %s", e.id, e.inputs[0], describeTopics(c.destinations()...))
}

func describeTopics(topics ...string) string {
	if slices.Equal(topics, []string{outputCommandTopic}) {
		return outputCommandTopic
	}
	return "topic " + strings.Join(topics, " or ")
}

// compareToBaseline compares an input that is filtered or fanned out.
func (c *check) compareToBaseline(e, base *entry) (kind delivery.Kind, message string) {
	isExact := c.expects(delivery.ExactlyOnce)
	got, want := countBy(e, topicOf), countBy(base, topicOf)
	switch {
	case len(got) == 0 && len(want) > 0:
		return delivery.Lost, c.describeNoOutput(e)
	case len(got) > 0 && len(want) == 0 && isExact:
		return delivery.Unexpected, fmt.Sprintf("input %q has an output at %v, but none without faults", e.id, e.outputs[0])
	}
	// An input that has gone to another topic, such as a dead-letter topic, is accounted for.
	isDiverted := !isSubset(got, want)
	for _, topic := range slices.Sorted(maps.Keys(want)) {
		if got[topic] < want[topic] && !isDiverted || got[topic] > want[topic] && isExact {
			return kindOf(got[topic], want[topic]), fmt.Sprintf("input %q at %v has %s in %s, but %d without faults",
				e.id, e.inputs[0], cli.Pluralize(got[topic], "output"), describeTopics(topic), want[topic])
		}
	}
	// A duplicate of one output can hide the loss of another. The contents show that, unless they
	// differ from run to run.
	contents, wanted := countBy(e, digestOf), countBy(base, digestOf)
	if isSubset(contents, wanted) && len(contents) < len(wanted) {
		return delivery.Lost, fmt.Sprintf("input %q at %v has %s, but %d without faults",
			e.id, e.inputs[0], cli.Pluralize(len(contents), "distinct output"), len(wanted))
	}
	return "", ""
}

func topicOf(o output) string  { return o.topic }
func digestOf(o output) uint64 { return o.digest }

func countBy[K comparable](e *entry, key func(output) K) map[K]int {
	counts := make(map[K]int)
	for _, o := range e.outputs {
		counts[key(o)]++
	}
	return counts
}

func isSubset[K comparable](part, whole map[K]int) bool {
	for key := range part {
		if whole[key] == 0 {
			return false
		}
	}
	return true
}

// maxListed limits the positions in a message.
const maxListed = 3

func list(outputs []output) string {
	var items []string
	for _, o := range outputs[:min(len(outputs), maxListed)] {
		items = append(items, o.String())
	}
	if len(outputs) > maxListed {
		items = append(items, fmt.Sprintf("%d more", len(outputs)-maxListed))
	}
	return strings.Join(items, " and ")
}

// checkOrder checks each output topic against each input topic. isCheckable is false if no order of
// the outputs would have been a violation.
func (c *check) checkOrder(found *snapshot) (reordered []delivery.Violation, isCheckable bool) {
	for _, from := range c.sources() {
		for _, to := range c.destinations() {
			checker := newOrderChecker(found, from, to)
			isCheckable = isCheckable || checker.CanCheckOrder()
			for _, v := range checker.Violations(delivery.Ordered) {
				if v.Kind == delivery.Reordered && !found.byID[v.ID].isUnordered {
					reordered = append(reordered, v)
				}
			}
		}
	}
	return reordered, isCheckable
}

func newOrderChecker(found *snapshot, from, to string) *delivery.Checker {
	checker := delivery.NewChecker(from, to)
	for _, e := range found.entries {
		if len(e.inputs) != 1 || e.unconfirmed > 0 || e.inputs[0].topic != from {
			continue
		}
		checker.AddInput(e.id, []byte(e.key), delivery.Position{Partition: e.inputs[0].partition, Offset: e.inputs[0].offset})
		for _, o := range e.outputs {
			if o.topic == to {
				checker.AddOutput(e.id, delivery.Position{Partition: o.partition, Offset: o.offset})
			}
		}
	}
	return checker
}
