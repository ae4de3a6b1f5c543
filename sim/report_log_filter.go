package sim

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"barnabas/sim/page"
)

// LogFilter selects lines of the event log. A line must match every field that is set, except that
// injected faults and violations need only be in the time span. Broker log lines match the names
// that they mention. The zero value selects all lines.
type LogFilter struct {
	From, To        time.Duration // inclusive; To is 0 for no end. Each scenario starts at time 0.
	Node            string        // as in the log, such as "broker-1"; matches both ends of a request
	Request         string        // an API name, such as "Fetch"
	Topic           string
	Partition       string // a name such as "orders-0", or an index
	Group           string
	TransactionalID string
	ErrorsOnly      bool // only responses with an error code, and requests that lost their connection
	OmitSteps       bool // omit the line of each step
}

// logEntry is what a filter knows about a line of the event log.
type logEntry struct {
	nodes   []string
	subject page.Subject
	message string // the text of a trace line, which has no subject
	isError bool
}

func (f *LogFilter) includesTime(at time.Duration) bool {
	at = at.Round(time.Microsecond) // as printed
	return at >= f.From && (f.To == 0 || at <= f.To)
}

func (f *LogFilter) matches(e *logEntry) bool {
	has := func(names []string, want string) bool {
		return want == "" || slices.Contains(names, want) || page.Mentions(e.message, want)
	}
	return (e.isError || !f.ErrorsOnly) &&
		(has(e.nodes, f.Node) || page.Mentions(e.message, strings.Replace(f.Node, "-", " ", 1))) &&
		has(e.subject.Requests, f.Request) && has(e.subject.Groups, f.Group) &&
		has(e.subject.TransactionalIDs, f.TransactionalID) &&
		(has(e.subject.Topics, f.Topic) || page.MentionsPartitionOf(e.message, f.Topic)) && f.matchesPartition(e)
}

func (f *LogFilter) matchesPartition(e *logEntry) bool {
	name := f.Partition
	if _, err := strconv.ParseUint(name, 10, 31); err == nil {
		if name = f.Topic + "-" + name; f.Topic == "" {
			return slices.ContainsFunc(e.subject.Partitions, func(p string) bool { return strings.HasSuffix(p, name) })
		}
	}
	return name == "" || slices.Contains(e.subject.Partitions, name) || page.Mentions(e.message, name)
}
