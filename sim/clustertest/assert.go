package clustertest

import (
	"fmt"
	"strings"
	"time"
)

// ByKey identifies a record by its key, for AssertExactlyOnce.
func ByKey(r Record) string { return string(r.Key) }

// ByValue identifies a record by its value, for AssertExactlyOnce.
func ByValue(r Record) string { return string(r.Value) }

// AssertExactlyOnce checks that every committed record of the input topic has exactly one committed
// record in the output topic, and that there are no other outputs. An output belongs to the input
// with the same ID. If n inputs share an ID, it must have n outputs. An empty input topic fails the
// test. Call AssertNoLag first, to let the service finish:
//
//	c.AssertNoLag("billing", "orders", 5*time.Minute)
//	c.AssertExactlyOnce("orders", "invoices", clustertest.ByKey, clustertest.ByKey)
func (c *Cluster) AssertExactlyOnce(input, output string, inputID, outputID func(Record) string) {
	c.t.Helper()
	switch {
	case inputID == nil || outputID == nil:
		c.t.Fatal("clustertest: AssertExactlyOnce: inputID or outputID is nil; pass ByKey, ByValue or your own function")
	case input == output:
		c.t.Fatalf("clustertest: AssertExactlyOnce: input and output are both %q", input)
	}
	inputs := c.Records(input)
	if len(inputs) == 0 {
		c.t.Errorf("input topic %q has no committed records", input)
		return
	}
	var ids []string // in the order of their first record
	positions := make(map[string]*struct{ in, out []string })
	for at, r := range append(inputs, c.Records(output)...) {
		isInput, idOf := at < len(inputs), outputID
		if isInput {
			idOf = inputID
		}
		id := idOf(r)
		if positions[id] == nil {
			ids, positions[id] = append(ids, id), &struct{ in, out []string }{}
		}
		if p := positions[id]; isInput {
			p.in = append(p.in, r.position())
		} else {
			p.out = append(p.out, r.position())
		}
	}
	var problems []string
	for _, id := range ids {
		switch p := positions[id]; {
		case len(p.in) == len(p.out):
		case len(p.in) == 0:
			problems = append(problems, fmt.Sprintf("output %.100q at %s has no input", id, p.out[0]))
		case len(p.out) == 0:
			problems = append(problems, fmt.Sprintf("input %.100q at %s has no output in topic %s", id, p.in[0], output))
		default:
			problems = append(problems, fmt.Sprintf("input %.100q has %d outputs instead of %d, at %s",
				id, len(p.out), len(p.in), listFirst(p.out, " and ")))
		}
	}
	c.reportProblems(problems)
}

// AssertKeyOrder checks that the committed records of each key are in one partition, and in order.
// sequence returns a record's place among those of its key, such as a version. Equal neighbors are
// allowed, as are gaps. Records without a key are ignored, but a topic without any key fails the
// test.
func (c *Cluster) AssertKeyOrder(topic string, sequence func(Record) int) {
	c.t.Helper()
	if sequence == nil {
		c.t.Fatal("clustertest: AssertKeyOrder: sequence is nil")
	}
	var problems []string
	last := make(map[string]Record)
	for _, r := range c.Records(topic) {
		before, isKnown := last[string(r.Key)]
		switch {
		case r.Key == nil:
			continue
		case !isKnown:
		case before.Partition != r.Partition:
			problems = append(problems, fmt.Sprintf("key %.100q is in two partitions, at %s and %s",
				r.Key, before.position(), r.position()))
		case sequence(r) < sequence(before):
			problems = append(problems, fmt.Sprintf("key %.100q is out of order: sequence %d at %s is followed by %d at %s",
				r.Key, sequence(before), before.position(), sequence(r), r.position()))
		}
		last[string(r.Key)] = r
	}
	if len(last) == 0 {
		c.t.Errorf("topic %q has no committed record with a key", topic)
	}
	c.reportProblems(problems)
}

// AssertNoLag waits until a consumer group has committed its offsets past every committed record of
// a topic. The test fails if that takes longer than the timeout, in virtual time. Transaction
// markers and aborted records do not count as lag.
func (c *Cluster) AssertNoLag(group, topic string, timeout time.Duration) {
	c.t.Helper()
	if timeout < 0 {
		c.t.Fatalf("clustertest: AssertNoLag: the timeout must not be negative, got %v", timeout)
	}
	for end := time.Now().Add(timeout); ; time.Sleep(time.Second) {
		var unread []Record
		for partition := range c.countPartitions(topic) {
			var committed int64
			c.retry(fmt.Sprintf("cannot read the offsets of group %q", group), func() (err error) {
				committed, err = c.committedOffset(group, topic, partition)
				return err
			})
			unread = append(unread, c.readPartition(topic, partition, committed)...)
		}
		if len(unread) == 0 {
			return
		}
		if !time.Now().Before(end) {
			c.t.Errorf("group %q still has a lag of %d after %v, starting at %s", group, len(unread), timeout, unread[0].position())
			return
		}
	}
}

// maxListed limits the items of a list in a message.
const maxListed = 3

func listFirst(items []string, separator string) string {
	if len(items) > maxListed {
		items = append(items[:maxListed:maxListed], fmt.Sprintf("%d more", len(items)-maxListed))
	}
	return strings.Join(items, separator)
}

// reportProblems fails the test with the first problem, if there is one.
func (c *Cluster) reportProblems(problems []string) {
	c.t.Helper()
	if len(problems) > 1 {
		c.t.Errorf("%s (the first of %d violations)", problems[0], len(problems))
	} else if len(problems) == 1 {
		c.t.Error(problems[0])
	}
}
