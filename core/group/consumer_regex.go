package group

import (
	"fmt"
	"regexp"
	"slices"

	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/task"
)

// regexCache caches the topics that regular expressions match. Matching can be slow with many
// topics, so it does not run on the event loop.
type regexCache struct {
	entries ordered.Map[string, regexMatch]
}

type regexMatch struct {
	topicsVersion int64 // the Topics.Version that the entries are valid for
	topics        []string
}

// maxCachedRegexes limits the size of the cache. Each group also stores the results for its own
// expressions.
const maxCachedRegexes = 100

// lookup returns the topics that an expression matches, if a result for the current topics is
// cached.
func (m *regexCache) lookup(regex string, topics Topics) ([]string, bool) {
	found, known := m.entries.Get(regex)
	return found.topics, known && found.topicsVersion == topics.Version()
}

// ResolveRegexes evaluates, off the event loop, the regular expressions of the heartbeat and of its
// group, and then calls next.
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

// compileRegex compiles an expression that must match a whole topic name. The syntax is RE2, as in
// Kafka.
func compileRegex(regex string) (*regexp.Regexp, error) {
	if _, err := regexp.Compile(regex); err != nil {
		return nil, fmt.Errorf("%w: %v", protocol.ErrInvalidRegularExpression, err)
	}
	return regexp.Compile("^(?:" + regex + ")$")
}

// matchTopics returns the names that match the expression. An invalid expression, which can only
// come from a record written by another implementation, matches nothing.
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
