package group

import (
	"fmt"
	"regexp"
	"slices"

	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/task"
)

// matches is which topics regular expressions stand for. It spares the loop from matching them: that may take long where there are many
// topics.
type matches struct {
	of ordered.Map[string, match]
}

type match struct {
	version int64 // of the topics
	topics  []string
}

// matchesMost is how many expressions are remembered. Groups keep what theirs stand for themselves.
const matchesMost = 100

// current returns what an expression stands for, if that is known of the topics that there are now.
func (m *matches) current(expression string, topics Topics) ([]string, bool) {
	found, known := m.of.Get(expression)
	return found.topics, known && found.version == topics.Version()
}

// Match finds out, apart from the loop, which topics the expressions stand for that a heartbeat's group has or is about to get. Then it
// calls next.
func (s *Groups) Match(m *protocol.ConsumerGroupHeartbeatRequest, next func()) {
	var wanted []string
	if c := s.groups.At(m.GroupId).consumer(); c != nil {
		wanted = c.wantedExpressions()
	}
	if m.SubscribedTopicRegex.Value != "" && !slices.Contains(wanted, m.SubscribedTopicRegex.Value) {
		wanted = append(wanted, m.SubscribedTopicRegex.Value)
	}
	topics := s.options.Topics
	wanted = slices.DeleteFunc(wanted, func(expression string) bool {
		_, known := s.matches.current(expression, topics)
		return known
	})
	if len(wanted) == 0 {
		next()
		return
	}
	names, version := slices.Clone(topics.Names()), topics.Version()
	found := make([][]string, len(wanted))
	s.options.Work.Do(func(int) {
		for i := range wanted {
			found[i] = matching(wanted[i], names)
		}
	}).Then(func(task.Done, error) {
		if s.matches.of.Len()+len(wanted) > matchesMost {
			s.matches = matches{}
		}
		for i := range wanted {
			s.matches.of.Set(wanted[i], match{version, found[i]})
		}
		next()
	})
}

// compile reads a regular expression that stands for whole names. Its syntax is that of RE2, as in Kafka.
func compile(expression string) (*regexp.Regexp, error) {
	if _, err := regexp.Compile(expression); err != nil {
		return nil, fmt.Errorf("%w: %v", protocol.ErrInvalidRegularExpression, err)
	}
	return regexp.Compile("^(?:" + expression + ")$")
}

// matching returns the names that the expression stands for. One that can't be read stands for none; only another program's record can
// hold it.
func matching(expression string, names []string) (found []string) {
	compiled, err := compile(expression)
	if err != nil {
		return nil
	}
	for _, name := range names {
		if compiled.MatchString(name) {
			found = append(found, name)
		}
	}
	return found
}
