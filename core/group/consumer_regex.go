package group

import (
	"fmt"
	"regexp"
	"slices"

	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/task"
)

// regexCache is which topics regular expressions stand for. It spares the loop from matching them: that may take long where there are many
// topics.
type regexCache struct {
	entries ordered.Map[string, regexMatch]
}

type regexMatch struct {
	topicsVersion int64 // of the topics
	topics        []string
}

// maxCachedRegexes is how many expressions are remembered. Groups keep what theirs stand for themselves.
const maxCachedRegexes = 100

// lookup returns what an expression stands for, if that is known of the topics that there are now.
func (m *regexCache) lookup(regex string, topics Topics) ([]string, bool) {
	found, known := m.entries.Get(regex)
	return found.topics, known && found.topicsVersion == topics.Version()
}

// ResolveRegexes finds out, apart from the loop, which topics the expressions stand for that a heartbeat's group has or is about to get. Then it
// calls next.
func (s *Groups) ResolveRegexes(m *protocol.ConsumerGroupHeartbeatRequest, next func()) {
	var wanted []string
	if c := s.groups.At(m.GroupId).asConsumer(); c != nil {
		wanted = c.subscribedRegexes()
	}
	if m.SubscribedTopicRegex.Value != "" && !slices.Contains(wanted, m.SubscribedTopicRegex.Value) {
		wanted = append(wanted, m.SubscribedTopicRegex.Value)
	}
	topics := s.options.Topics
	wanted = slices.DeleteFunc(wanted, func(regex string) bool {
		_, known := s.regexCache.lookup(regex, topics)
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
			found[i] = matchTopics(wanted[i], names)
		}
	}).Then(func(task.Done, error) {
		if s.regexCache.entries.Len()+len(wanted) > maxCachedRegexes {
			s.regexCache = regexCache{}
		}
		for i := range wanted {
			s.regexCache.entries.Set(wanted[i], regexMatch{version, found[i]})
		}
		next()
	})
}

// compileRegex reads a regular expression that stands for whole names. Its syntax is that of RE2, as in Kafka.
func compileRegex(regex string) (*regexp.Regexp, error) {
	if _, err := regexp.Compile(regex); err != nil {
		return nil, fmt.Errorf("%w: %v", protocol.ErrInvalidRegularExpression, err)
	}
	return regexp.Compile("^(?:" + regex + ")$")
}

// matchTopics returns the names that the expression stands for. One that can't be read stands for none; only another program's record can
// hold it.
func matchTopics(regex string, names []string) (found []string) {
	compiled, err := compileRegex(regex)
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
