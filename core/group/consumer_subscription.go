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
	key        string
	names      []string
	expression string // "": none
	hidden     []string
	members    int
	bytes      int // of the names in a record
}

func (c *consumer) subscribe(m *consumerMember) {
	var key []byte
	for _, name := range m.metadata.SubscribedTopicNames {
		key = append(binary.AppendUvarint(key, uint64(len(name))), name...)
	}
	key = append(append(key, 0), m.metadata.SubscribedTopicRegex.Value...)
	for _, name := range m.hidden {
		key = append(append(key, 0), name...)
	}
	s := c.subscriptions.At(string(key))
	if s == nil {
		s = &subscription{
			key: string(key), names: m.metadata.SubscribedTopicNames, expression: m.metadata.SubscribedTopicRegex.Value, hidden: m.hidden,
			bytes: namesBytes(m.metadata.SubscribedTopicNames),
		}
		c.named.add(s.names, 1)
		c.subscriptions.Set(s.key, s)
	}
	s.members++
	m.reads = s
}

func (c *consumer) unsubscribe(m *consumerMember) {
	if m.reads == nil {
		return
	}
	if m.reads.members--; m.reads.members == 0 {
		c.subscriptions.Delete(m.reads.key)
		c.named.add(m.reads.names, -1)
	}
	m.reads = nil
}

// topicsOf returns the topics of a subscription, which may be nil.
func (c *consumer) topicsOf(s *subscription) topicList {
	if s == nil {
		return topicList{}
	}
	return topicList{s.names, c.expressions.At(s.expression), s.hidden}
}

// allTopics calls f with each topic that members read, once.
func (c *consumer) allTopics(f func(name string)) {
	for _, name := range c.named.Keys() {
		f(name)
	}
	known := make(map[string]bool)
	for _, s := range c.subscriptions.All {
		topicList{matched: c.expressions.At(s.expression), hidden: s.hidden}.each(func(name string) {
			if !known[name] && c.named.At(name) == 0 {
				known[name] = true
				f(name)
			}
		})
	}
}

// reads says whether members read the topic.
func (c *consumer) reads(topic string) bool {
	for _, s := range c.subscriptions.All {
		if slices.Contains(c.expressions.At(s.expression), topic) {
			return true
		}
	}
	return c.named.At(topic) > 0
}

func (c *consumer) hashTopics() int64 { return hashOf(c.groups.options.Topics, c.allTopics) }

// update begins a new group epoch if members have changed, or topics that they read, and sees to it that there is a target for it.
func (c *consumer) update(changed bool) {
	version := c.groups.options.Topics.Version()
	if changed {
		c.dropExpressions()
	}
	if changed || c.seen != version {
		rematched, complete := c.rematch()
		if complete {
			c.seen = version
		}
		if hash := c.hashTopics(); changed || rematched || hash != c.hash {
			c.putEpoch(c.epoch+1, hash)
		}
		c.weigh()
	}
	if c.epoch > c.targetEpoch && c.members.Len() > 0 {
		c.assign()
	}
}

// dropExpressions forgets what expressions stood for that no member has any more.
func (c *consumer) dropExpressions() {
	wanted := c.wantedExpressions()
	for _, expression := range slices.Clone(c.expressions.Keys()) {
		if !slices.Contains(wanted, expression) {
			c.groups.put(&protocol.ConsumerGroupRegularExpressionKey{GroupId: c.group.id, RegularExpression: expression}, nil)
		}
	}
}

// wantedExpressions returns the regular expressions that members subscribe to.
func (c *consumer) wantedExpressions() (all []string) {
	for _, s := range c.subscriptions.All {
		if s.expression != "" && !slices.Contains(all, s.expression) {
			all = append(all, s.expression)
		}
	}
	return all
}

// expressionsShare is the part of GroupBytesMax that the regular expressions of one decision may take.
const expressionsShare = 4

// rematch records the topics that the members' regular expressions match, and reports whether they
// changed. It is complete if Groups.Match has evaluated every expression against the current topics.
// Expressions that do not fit into this decision are left to the next heartbeat.
func (c *consumer) rematch() (changed, complete bool) {
	s, complete := c.groups, true
	most := s.groupBytesMax() / expressionsShare
	left := most
	for _, expression := range c.wantedExpressions() {
		now, matched := s.matches.current(expression, s.options.Topics)
		before, known := c.expressions.Get(expression)
		if !matched {
			complete = false
		} else if !known || !slices.Equal(before, now) {
			bytes := c.expressionBytes(expression, now)
			if bytes > most {
				s.options.Say(fmt.Sprintf("group %.100q keeps the topics of expression %.100q: its matches take %d bytes, and the limit is %d",
					c.group.id, expression, bytes, most))
				continue
			}
			if left -= bytes; left < 0 {
				return changed, false
			}
			s.put(&protocol.ConsumerGroupRegularExpressionKey{GroupId: c.group.id, RegularExpression: expression},
				&protocol.ConsumerGroupRegularExpressionValue{Topics: now, Version: s.options.Topics.Version(), Timestamp: int64(s.host.Wall())})
			changed = true
		}
	}
	return changed, complete
}
