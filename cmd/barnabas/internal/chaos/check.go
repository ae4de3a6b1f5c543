package chaos

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"barnabas/cmd/barnabas/internal/batches"
	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/client"
	"barnabas/sim/delivery"
)

// checkHelp is the part of the help that both commands share.
const checkHelp = `--expect takes one or more of these. Only committed records count.
  at-least-once   every input has an output
  exactly-once    every input has one output, and there are no other outputs
  ordered         at-least-once, and the first outputs of each input key are in one partition and in
                  the order of their inputs; needs a --match other than key

An output belongs to the input with the same ID. --match selects the ID: key, value, header:NAME or
json:FIELD, where FIELD may be nested, as in order.id.
`

// check is what both commands require of a service.
type check struct {
	input, output     string
	expected          []delivery.Expectation
	inputID, outputID matcher
	asJSON            bool
}

// register declares the flags. The function that it returns validates them.
func (c *check) register(flags *pflag.FlagSet) (validate func() error) {
	inputs := flags.StringArray("input", nil, "the `topic` that the service reads")
	outputs := flags.StringArray("output", nil, "the `topic` that the service writes")
	expect := flags.StringSlice("expect", []string{"at-least-once"}, "the service's `guarantees`")
	match := flags.String("match", "key", "the `part` of a record that is its ID")
	matchOutput := flags.String("match-output", "", "the same `part` of an output, if it differs from --match")
	flags.BoolVar(&c.asJSON, "json", false, "print results as JSON")
	return func() (err error) {
		switch {
		case len(*outputs) > 1 && slices.Contains(*outputs, "json"):
			return cli.Usagef("--output names a topic here; use --json for JSON")
		case len(*inputs) != 1 || len(*outputs) != 1 || (*inputs)[0] == "" || (*outputs)[0] == "":
			return cli.Usagef("want one --input TOPIC and one --output TOPIC")
		case (*inputs)[0] == (*outputs)[0]:
			return cli.Usagef("--input and --output are both %q", (*inputs)[0])
		case len(*expect) == 0:
			return cli.Usagef("--expect is empty")
		}
		c.input, c.output = (*inputs)[0], (*outputs)[0]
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

func (c *check) expects(e delivery.Expectation) bool { return slices.Contains(c.expected, e) }

// guarantees names the expectations in a message.
func (c *check) guarantees() string {
	var words []string
	for _, e := range c.expected {
		words = append(words, string(e))
	}
	return strings.Join(words, " and ")
}

// snapshot is the content of both topics at one time.
type snapshot struct {
	*delivery.Checker
	input, output topicSummary
}

// topicSummary describes the records that were read from a topic.
type topicSummary struct {
	firstID            string
	lastOffsets        map[int32]int64 // of each partition that has a committed record
	hasOpenTransaction bool
	hasDeletedRecords  bool
}

// read reads the committed records of both topics, and calls onRecord for each.
func (c *check) read(s *client.Session, onRecord func()) (*snapshot, error) {
	found := &snapshot{Checker: delivery.NewChecker(c.input, c.output)}
	err := found.input.read(s, c.input, c.inputID, func(id string, hasID bool, key []byte, at delivery.Position) error {
		if onRecord(); !hasID {
			return fmt.Errorf("has no %v; choose its ID with --match", c.inputID)
		}
		found.AddInput(id, key, at)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return found, found.output.read(s, c.output, c.outputID, func(id string, _ bool, _ []byte, at delivery.Position) error {
		onRecord()
		found.AddOutput(id, at)
		return nil
	})
}

func (t *topicSummary) read(
	s *client.Session, topic string, m matcher, add func(id string, hasID bool, key []byte, at delivery.Position) error,
) error {
	selection := client.Selection{Topics: []string{topic}, ReadCommitted: true}
	partitions, err := selection.ListPartitions(s)
	if err != nil {
		return err
	}
	ends, err := s.Admin.ListEndOffsets(s.Ctx, topic) // first, so that a later record is not mistaken for an open transaction
	if err != nil {
		return err
	}
	ranges, err := selection.ListRanges(s, partitions, func(string, ...any) {})
	if err != nil {
		return err
	}
	t.lastOffsets = make(map[int32]int64)
	for _, partition := range slices.Sorted(maps.Keys(ranges[topic])) {
		stable := ranges[topic][partition]
		end, _ := ends.Lookup(topic, partition)
		t.hasOpenTransaction = t.hasOpenTransaction || stable.End < end.Offset
		t.hasDeletedRecords = t.hasDeletedRecords || stable.Start > 0
		var invalid error
		err := s.ScanCommitted(topic, partition, stable, func(scanned *batches.Record) {
			r, err := decode(scanned)
			if err == nil {
				id, hasID := m.id(r)
				if !hasID {
					id = fmt.Sprintf("(no %v)", m)
				}
				t.firstID, t.lastOffsets[partition] = cmp.Or(t.firstID, id), scanned.Offset
				err = add(id, hasID, r.Key, delivery.Position{Partition: partition, Offset: scanned.Offset})
			}
			if err != nil && invalid == nil {
				invalid = fmt.Errorf("the record at offset %d of %s-%d %w", scanned.Offset, topic, partition, err)
			}
		})
		if err != nil {
			return fmt.Errorf("cannot read %s-%d: %w", topic, partition, err)
		} else if invalid != nil {
			return invalid
		}
	}
	return nil
}

var errNoOrder = errors.New("cannot check the order: no two inputs have the same key and different IDs")

// evaluate returns the result for a snapshot, or an error if it would say nothing about the service.
func (c *check) evaluate(found *snapshot) (*result, error) {
	r := &result{Counts: found.Counts(), Violations: cli.NonNil(found.Violations(c.expected...)), Notes: []string{}}
	switch {
	case r.Inputs == 0:
		return nil, fmt.Errorf("input topic %q has no committed records", c.input)
	case r.Matched == 0 && r.Outputs > 0:
		return nil, c.describeMismatch(found)
	case len(r.Violations) == 0 && c.expects(delivery.Ordered) && !found.CanCheckOrder():
		return nil, errNoOrder
	}
	if r.count(delivery.Lost) > 0 && found.output.hasOpenTransaction {
		r.Notes = append(r.Notes, fmt.Sprintf("topic %s has an open transaction, so its later records were not read", c.output))
	}
	if r.count(delivery.Lost) > 0 && found.output.hasDeletedRecords {
		r.Notes = append(r.Notes, fmt.Sprintf("the first records of topic %s have been deleted", c.output))
	}
	if r.count(delivery.Unexpected) > 0 && found.input.hasDeletedRecords {
		r.Notes = append(r.Notes, fmt.Sprintf("the first records of topic %s have been deleted", c.input))
	}
	return r, nil
}

func (c *check) describeMismatch(found *snapshot) error {
	return fmt.Errorf("no output matches an input: the first input has the ID %.100q, and the first output %.100q; "+
		"choose the IDs with --match and --match-output", found.input.firstID, found.output.firstID)
}
