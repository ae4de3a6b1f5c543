// Package delivery checks the records that a service wrote against those that it was given. It
// serves the assertions of package clustertest and the commands barnabas verify and barnabas chaos,
// which have no internal directory in common. Other programs should use those instead.
package delivery

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
)

// Expectation is a guarantee of a service.
type Expectation string

const (
	// AtLeastOnce means that every input has an output. Further outputs are allowed.
	AtLeastOnce Expectation = "at-least-once"
	// ExactlyOnce means that every input has one output, and that there are no other outputs.
	ExactlyOnce Expectation = "exactly-once"
	// Ordered is AtLeastOnce, and that the first outputs of the inputs of a key are in one partition
	// and in the order of those inputs.
	Ordered Expectation = "ordered"
)

// Kind is the way in which a record violates an expectation.
type Kind string

// The kinds of violations.
const (
	Lost       Kind = "lost"
	Duplicated Kind = "duplicated"
	Unexpected Kind = "unexpected"
	Reordered  Kind = "reordered"
)

// Violation is a record that violates an expectation.
type Violation struct {
	Kind    Kind   `json:"kind"`
	ID      string `json:"id"`
	Message string `json:"message"`
}

// Position is the place of a record in its topic.
type Position struct {
	Partition int32
	Offset    int64
}

// Checker matches outputs to inputs by their IDs. If n inputs share an ID, it needs n outputs. Add
// all inputs first, and the records of each partition in their order.
type Checker struct {
	input, output string
	entries       []*entry // in the order of their first records
	byID          map[string]*entry
	counts        Counts
}

// Counts are the numbers of records that a Checker has seen.
type Counts struct {
	Inputs  int `json:"inputs"`
	Outputs int `json:"outputs"`
	Matched int `json:"matched"` // the inputs that have an output
}

// entry holds the records that have one ID.
type entry struct {
	id              string
	key             string // of the first input; "" if it has none
	inputs, outputs []Position
}

// NewChecker returns a Checker for the two topics.
func NewChecker(input, output string) *Checker {
	return &Checker{input: input, output: output, byID: make(map[string]*entry)}
}

// AddInput adds a committed record of the input topic.
func (c *Checker) AddInput(id string, key []byte, at Position) {
	e := c.entry(id)
	if e.inputs = append(e.inputs, at); len(e.inputs) == 1 {
		e.key = shorten(string(key))
	}
	c.counts.Inputs++
}

// AddOutput adds a committed record of the output topic.
func (c *Checker) AddOutput(id string, at Position) {
	e := c.entry(id)
	if e.outputs = append(e.outputs, at); len(e.outputs) <= len(e.inputs) {
		c.counts.Matched++
	}
	c.counts.Outputs++
}

// Counts returns the numbers of records.
func (c *Checker) Counts() Counts { return c.counts }

func (c *Checker) entry(id string) *entry {
	id = shorten(id)
	e := c.byID[id]
	if e == nil {
		e = &entry{id: id}
		c.byID[id], c.entries = e, append(c.entries, e)
	}
	return e
}

// maxShownBytes is how much of an ID or key is kept as it is.
const maxShownBytes = 100

// shorten bounds the memory of a long ID or key, and keeps different ones distinct.
func shorten(text string) string {
	if len(text) <= maxShownBytes {
		return text
	}
	sum := sha256.Sum256([]byte(text))
	return fmt.Sprintf("%s… %x", text[:maxShownBytes], sum[:12])
}

// Violations returns the records that violate any of the expectations.
func (c *Checker) Violations(expected ...Expectation) (all []Violation) {
	isExact := slices.Contains(expected, ExactlyOnce)
	for _, e := range c.entries {
		kind, message := Duplicated, ""
		switch in, out := len(e.inputs), len(e.outputs); {
		case in == out, in < out && !isExact:
			continue
		case in == 0:
			kind, message = Unexpected, fmt.Sprintf("output %q at %s has no input", e.id, e.outputs[0].in(c.output))
		case out == 0:
			kind, message = Lost, fmt.Sprintf("input %q at %s has no output in topic %s", e.id, e.inputs[0].in(c.input), c.output)
		default:
			if out < in {
				kind = Lost
			}
			message = fmt.Sprintf("input %q has %d outputs instead of %d, at %s", e.id, out, in, list(e.outputs, c.output))
		}
		all = append(all, Violation{kind, e.id, message})
	}
	if slices.Contains(expected, Ordered) {
		c.successors(func(before, e *entry) {
			if message := c.describeReordering(before, e); message != "" {
				all = append(all, Violation{Reordered, e.id, message})
			}
		})
	}
	return all
}

// CanCheckOrder reports whether any two inputs with outputs have one key and IDs of their own.
// Otherwise no order of the outputs violates Ordered.
func (c *Checker) CanCheckOrder() (can bool) {
	c.successors(func(_, _ *entry) { can = true })
	return can
}

// successors visits each two successive inputs of one key and partition that have outputs. It
// skips inputs that share their ID, because their outputs cannot be told apart.
func (c *Checker) successors(visit func(before, e *entry)) {
	type sequence struct {
		key       string
		partition int32
	}
	last := make(map[sequence]*entry)
	for _, e := range c.entries {
		if len(e.inputs) == 1 && len(e.outputs) > 0 && e.key != "" {
			s := sequence{e.key, e.inputs[0].Partition}
			if before := last[s]; before != nil {
				visit(before, e)
			}
			last[s] = e
		}
	}
}

func (c *Checker) describeReordering(before, e *entry) string {
	first, second := slices.MinFunc(before.outputs, Position.compare), slices.MinFunc(e.outputs, Position.compare)
	switch {
	case first.Partition != second.Partition:
		return fmt.Sprintf("inputs %q and %q have key %q, but their outputs are in two partitions, at %s and %s",
			before.id, e.id, e.key, first.in(c.output), second.in(c.output))
	case second.Offset < first.Offset:
		return fmt.Sprintf("input %q follows %q of key %q, but its output at %s precedes that at %s",
			e.id, before.id, e.key, second.in(c.output), first.in(c.output))
	}
	return ""
}

func (p Position) compare(q Position) int {
	return cmp.Or(cmp.Compare(p.Partition, q.Partition), cmp.Compare(p.Offset, q.Offset))
}

func (p Position) in(topic string) string {
	return fmt.Sprintf("offset %d of %s-%d", p.Offset, topic, p.Partition)
}

// maxListed limits the positions in a message.
const maxListed = 3

func list(positions []Position, topic string) string {
	var items []string
	for _, p := range positions[:min(len(positions), maxListed)] {
		items = append(items, p.in(topic))
	}
	if len(positions) > maxListed {
		items = append(items, fmt.Sprintf("%d more", len(positions)-maxListed))
	}
	return strings.Join(items, " and ")
}
