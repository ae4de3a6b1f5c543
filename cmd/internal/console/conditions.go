package console

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/condition"
	"barnabas/core/protocol"
)

// brokerConditions is a sample of the warnings that the brokers report. Apache Kafka reports none.
type brokerConditions struct{ problems []problem }

// The tagged fields of DescribeLogDirs that kmsg does not know.
const (
	includeConditionsTag = 63 // of the request
	conditionsTag        = 61
	blockedTag           = 62
)

// conditionsSlowdown stretches the time between samples, each of which costs a broker about as much
// as a scrape of its metrics.
const conditionsSlowdown = 10

func (c *console) loadConditions(*brokerConditions) (*brokerConditions, time.Duration) {
	t, sample := c.topology.get(), &brokerConditions{}
	gather(c, t, new(warnings), func(*broker) kmsg.Request { // the disks sample has the same warnings
		request := &kmsg.DescribeLogDirsRequest{Topics: []kmsg.DescribeLogDirsRequestTopic{}}
		request.UnknownTags.Set(includeConditionsTag, []byte{1})
		return request
	}, func(b *broker, response *kmsg.DescribeLogDirsResponse) {
		for i := range response.Dirs {
			response.Dirs[i].UnknownTags.Each(func(tag uint32, value []byte) {
				if tag == conditionsTag {
					sample.addWarnings(b.ID, value)
				}
			})
		}
	})
	sortProblems(sample.problems)
	return sample, conditionsSlowdown * t.refresh
}

func (s *brokerConditions) addWarnings(broker int32, value []byte) {
	var rows []protocol.DescribeLogDirsCondition
	r := kbin.Reader{Src: value}
	for range r.CompactArrayLen() {
		row := protocol.DescribeLogDirsCondition{Name: r.CompactString(), Detail: r.CompactString(), DurationMs: r.Int64()}
		if kmsg.SkipTags(&r); r.Ok() {
			rows = append(rows, row)
		}
	}
	for _, f := range condition.FromBroker(rows) {
		s.problems = append(s.problems, newProblem(f.Condition, "Broker %d: %s", broker, f.Detail))
	}
}

// statesInOtherSamples are the blocked states that the console derives from its other samples.
var statesInOtherSamples = []string{"no-quorum", "no-leader", "repair"}

// decodeBlocked returns one problem for each state in a list of protocol.DescribeLogDirsBlocked.
func decodeBlocked(broker int32, value []byte) (problems []problem) {
	r, skipped := kbin.Reader{Src: value}, slices.Clone(statesInOtherSamples)
	for range r.CompactArrayLen() {
		state, cause := r.CompactString(), r.CompactString()
		_, _, _ = r.CompactString(), r.CompactString(), r.Int32() // the remedy, topic and partition
		if kmsg.SkipTags(&r); r.Ok() && !slices.Contains(skipped, state) {
			skipped = append(skipped, state)
			problems = append(problems, newProblem(condition.OfBlockedState(state),
				"Broker %d is blocked (%s): %s; see barnabas cluster status", broker, state, cause))
		}
	}
	return problems
}

// problem is one line of the cluster view's notice.
type problem struct {
	Condition string `json:"condition"`
	Text      string `json:"text"`
	Topic     string `json:"topic,omitempty"` // a link that precedes the text
	IsOutage  bool   `json:"outage"`
}

func newProblem(c *condition.Condition, format string, args ...any) problem {
	return problem{Condition: c.Name, Text: fmt.Sprintf(format, args...), IsOutage: c.Impact == condition.Outage}
}

// sortProblems makes the order independent of which broker has responded first.
func sortProblems(all []problem) {
	slices.SortFunc(all, func(a, b problem) int { return strings.Compare(a.Text, b.Text) })
}
