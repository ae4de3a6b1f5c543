package group

import (
	"encoding/binary"
	"fmt"
	"slices"

	"barnabas/core/protocol"
)

// subscription is what members read: topics by name, and those that a regular expression stands for. Members that read the same share
// one, since the members of a service mostly do.
type subscription struct {
	key          string
	names        []string
	regex        string // "": none
	deniedTopics []string
	members      int
	bytes        int // of the names in a record
}

func (c *consumerGroup) subscribe(m *consumerMember) {
	var key []byte
	for _, name := range m.metadata.SubscribedTopicNames {
		key = append(binary.AppendUvarint(key, uint64(len(name))), name...)
	}
	key = append(append(key, 0), m.metadata.SubscribedTopicRegex.Value...)
	for _, name := range m.deniedTopics {
		key = append(append(key, 0), name...)
	}
	s := c.subscriptions.At(string(key))
	if s == nil {
		s = &subscription{
			key: string(key), names: m.metadata.SubscribedTopicNames, regex: m.metadata.SubscribedTopicRegex.Value, deniedTopics: m.deniedTopics,
			bytes: namesBytes(m.metadata.SubscribedTopicNames),
		}
		c.subscribedTopics.add(s.names, 1)
		c.subscriptions.Set(s.key, s)
	}
	s.members++
	m.subscription = s
}

func (c *consumerGroup) unsubscribe(m *consumerMember) {
	if m.subscription == nil {
		return
	}
	if m.subscription.members--; m.subscription.members == 0 {
		c.subscriptions.Delete(m.subscription.key)
		c.subscribedTopics.add(m.subscription.names, -1)
	}
	m.subscription = nil
}

// topicsOf returns the topics of a subscription, which may be nil.
func (c *consumerGroup) topicsOf(s *subscription) topicList {
	if s == nil {
		return topicList{}
	}
	return topicList{s.names, c.resolvedRegexes.At(s.regex), s.deniedTopics}
}

// forEachSubscribedTopic calls f with each topic that members read, once.
func (c *consumerGroup) forEachSubscribedTopic(f func(name string)) {
	for _, name := range c.subscribedTopics.Keys() {
		f(name)
	}
	known := make(map[string]bool)
	for _, s := range c.subscriptions.All {
		topicList{matched: c.resolvedRegexes.At(s.regex), denied: s.deniedTopics}.forEach(func(name string) {
			if !known[name] && c.subscribedTopics.At(name) == 0 {
				known[name] = true
				f(name)
			}
		})
	}
}

// isSubscribedTo says whether members read the topic.
func (c *consumerGroup) isSubscribedTo(topic string) bool {
	for _, s := range c.subscriptions.All {
		if slices.Contains(c.resolvedRegexes.At(s.regex), topic) {
			return true
		}
	}
	return c.subscribedTopics.At(topic) > 0
}

func (c *consumerGroup) computeMetadataHash() int64 {
	return metadataHash(c.groups.options.Topics, c.forEachSubscribedTopic)
}

// updateGroupEpoch begins a new group epoch if members have changed, or topics that they read, and sees to it that there is a target for it.
func (c *consumerGroup) updateGroupEpoch(changed bool) {
	version := c.groups.options.Topics.Version()
	if changed {
		c.deleteUnusedRegexes()
	}
	if changed || c.topicsVersion != version {
		rematched, complete := c.refreshRegexes()
		if complete {
			c.topicsVersion = version
		}
		if hash := c.computeMetadataHash(); changed || rematched || hash != c.metadataHash {
			c.putGroupEpoch(c.epoch+1, hash)
		}
		c.estimateBytes()
	}
	if c.epoch > c.assignmentEpoch && c.members.Len() > 0 {
		c.computeTarget()
	}
}

// deleteUnusedRegexes forgets what expressions stood for that no member has any more.
func (c *consumerGroup) deleteUnusedRegexes() {
	wanted := c.subscribedRegexes()
	for _, regex := range slices.Clone(c.resolvedRegexes.Keys()) {
		if !slices.Contains(wanted, regex) {
			c.groups.appendAndApply(&protocol.ConsumerGroupRegularExpressionKey{GroupId: c.group.id, RegularExpression: regex}, nil)
		}
	}
}

// subscribedRegexes returns the regular expressions that members subscribe to.
func (c *consumerGroup) subscribedRegexes() (all []string) {
	for _, s := range c.subscriptions.All {
		if s.regex != "" && !slices.Contains(all, s.regex) {
			all = append(all, s.regex)
		}
	}
	return all
}

// regexBudgetDivisor is the part of MaxGroupBytes that the regular expressions of one decision may take.
const regexBudgetDivisor = 4

// refreshRegexes records the topics that the members' regular expressions match, and reports whether they
// changed. It is complete if Groups.Match has evaluated every expression against the current topics.
// Expressions that do not fit into this decision are left to the next heartbeat.
func (c *consumerGroup) refreshRegexes() (changed, complete bool) {
	s, complete := c.groups, true
	limit := s.maxGroupBytes() / regexBudgetDivisor
	left := limit
	for _, regex := range c.subscribedRegexes() {
		now, matched := s.regexCache.lookup(regex, s.options.Topics)
		before, known := c.resolvedRegexes.Get(regex)
		if !matched {
			complete = false
		} else if !known || !slices.Equal(before, now) {
			bytes := c.regexBytes(regex, now)
			if bytes > limit {
				s.options.Log(fmt.Sprintf("group %.100q keeps the topics of expression %.100q: its matches take %d bytes, and the limit is %d",
					c.group.id, regex, bytes, limit))
				continue
			}
			if left -= bytes; left < 0 {
				return changed, false
			}
			s.appendAndApply(&protocol.ConsumerGroupRegularExpressionKey{GroupId: c.group.id, RegularExpression: regex},
				&protocol.ConsumerGroupRegularExpressionValue{Topics: now, Version: s.options.Topics.Version(), Timestamp: int64(s.host.Wall())})
			changed = true
		}
	}
	return changed, complete
}
