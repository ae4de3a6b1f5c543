package chaos

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/sim/delivery"
)

// checkHelp is the part of the help that both commands share.
const checkHelp = `--expect takes one or more of these. Only committed records count.
  at-least-once   every input has an output
  exactly-once    every input has one output, and there are no other outputs
  ordered         at-least-once, and the first outputs of each input key are in one partition and in
                  the order of their inputs; needs a --match other than key

An output belongs to the input with the same ID. --match selects the ID: key, value, header:NAME or
json:FIELD, where FIELD may be nested, as in order.id. The output may be in any --output topic.
`

// check is what both commands require of a service.
type check struct {
	inputs, outputs   []string
	expected          []delivery.Expectation
	inputID, outputID matcher
	asJSON            bool

	// Only chaos sets these.
	baseline       *snapshot // of the run without faults
	trustsBaseline bool      // an input needs as many outputs as in the baseline, even none

	inputCommand, outputCommand, checkCommand string
}

// register declares the flags. The function that it returns validates them.
func (c *check) register(flags *pflag.FlagSet) (validate func() error) {
	flags.StringArrayVar(&c.inputs, "input", nil, "a `topic` that the service reads (repeatable)")
	flags.StringArrayVar(&c.outputs, "output", nil, "a `topic` that the service writes (repeatable)")
	expect := flags.StringSlice("expect", []string{"at-least-once"}, "the service's `guarantees`")
	match := flags.String("match", "key", "the `part` of a record that is its ID")
	matchOutput := flags.String("match-output", "", "the same `part` of an output, if it differs from --match")
	flags.BoolVar(&c.asJSON, "json", false, "print results as JSON")
	return func() (err error) {
		if err := c.validateTopics(); err != nil {
			return err
		}
		if len(*expect) == 0 {
			return cli.Usagef("--expect is empty")
		}
		if c.checkCommand != "" && !flags.Changed("expect") {
			*expect = nil
		}
		for _, word := range *expect {
			if err := cli.OneOf("expect", word, "at-least-once", "exactly-once", "ordered"); err != nil {
				return err
			}
			c.expected = append(c.expected, delivery.Expectation(word))
		}
		if c.inputID, err = parseMatcher("match", *match); err != nil {
			return err
		}
		if c.expects(delivery.Ordered) && c.inputID.part == "key" {
			return cli.Usagef("--expect ordered needs an ID that tells the records of one key apart; " +
				"add --match header:NAME, json:FIELD or value")
		}
		c.outputID, err = parseMatcher("match-output", cmp.Or(*matchOutput, *match))
		return err
	}
}

func (c *check) validateTopics() error {
	all := slices.Concat(c.inputs, c.outputs)
	switch {
	case len(c.outputs) > 1 && slices.Contains(c.outputs, "json"):
		return cli.Usagef("--output names a topic here; use --json for JSON")
	case len(c.sources()) == 0 || len(c.destinations()) == 0 || slices.Contains(all, ""):
		return cli.Usagef("want an --input TOPIC and an --output TOPIC")
	}
	for at, topic := range all {
		if slices.Contains(c.inputs, topic) && slices.Contains(c.outputs, topic) {
			return cli.Usagef("--input and --output are both %q", topic)
		}
		if slices.Contains(all[:at], topic) {
			return cli.Usagef("topic %q is given twice", topic)
		}
	}
	return nil
}

// sources returns the topics that the positions of inputs can have.
func (c *check) sources() []string {
	if c.inputCommand != "" {
		return []string{inputCommandTopic}
	}
	return c.inputs
}

// destinations returns the topics that the positions of outputs can have.
func (c *check) destinations() []string {
	if c.outputCommand != "" {
		return append(slices.Clone(c.outputs), outputCommandTopic)
	}
	return c.outputs
}

// matchesIDs is false if --check alone gives the verdict.
func (c *check) matchesIDs() bool { return len(c.expected) > 0 }

func (c *check) expects(e delivery.Expectation) bool { return slices.Contains(c.expected, e) }

// guarantees names the expectations in a message.
func (c *check) guarantees() string {
	var words []string
	for _, e := range c.expected {
		words = append(words, string(e))
	}
	if c.checkCommand != "" {
		words = append(words, "the check")
	}
	return strings.Join(words, " and ")
}
