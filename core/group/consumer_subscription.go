package group

import (
	"encoding/binary"
	"slices"

	"barnabas/core/event"
	"barnabas/core/protocol"
)

// subscription is a list of topic names and an optional regular expression. Members with equal
// subscriptions share one value, since most members of a group subscribe alike.
type subscription struct {
	key          string
	names        []string
	regex        string // empty if none
	deniedTopics []string
	members      int
	bytes        int // encoded size of the names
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

// forEachSubscribedTopic calls f once for each subscribed topic.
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

// isSubscribedTo reports whether any member subscribes to the topic.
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

// UpdateGroupEpoch bumps the group epoch if the members or their subscribed topics have changed,
// and ensures that a target assignment is computed for it.
func (c *consumerGroup) UpdateGroupEpoch(changed bool) {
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

// deleteUnusedRegexes deletes the resolved expressions that no member subscribes to.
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

// regexBudgetDivisor limits the resolved expressions in one decision to this fraction of
// MaxGroupBytes.
const regexBudgetDivisor = 4

// refreshRegexes records the topics that the members' regular expressions match, and reports
// whether they changed. The result is complete if Groups.ResolveRegexes has evaluated every
// expression against the current topics. Expressions that do not fit into this decision are left to
// the next heartbeat.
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
				event.GroupRegexTooLarge.Logf(s.options.Log,
					"group %.100q: not updating the topics of regex %.100q: its matches take %d bytes, and the limit is %d",
					c.group.id, regex, bytes, limit)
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
