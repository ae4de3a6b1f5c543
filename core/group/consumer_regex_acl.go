package group

import "slices"

// This file applies ACLs to regex subscriptions. An expression is resolved once, for all groups and
// regardless of the principal. Each member then excludes the topics that its client may not
// describe.

// visibilityVersion identifies the state that determines a member's denied topics: the topics and
// the ACLs.
type visibilityVersion struct{ topics, acls int64 }

func (s *Groups) currentVisibility(from Client) visibilityVersion {
	return visibilityVersion{s.options.Topics.Version(), from.ACLVersion}
}

// hasStaleVisibility reports whether topics or ACLs have changed since the member's denied topics
// were computed.
func (m *consumerMember) hasStaleVisibility(s *Groups, from Client) bool {
	return from.CanDescribe != nil && m.subscription != nil && m.subscription.regex != "" && m.visibility != s.currentVisibility(from)
}

// updateDeniedTopics recomputes which matching topics the member's client may not describe, and
// reports whether they changed. Requires: Groups.ResolveRegexes has evaluated the expression.
func (c *consumerGroup) updateDeniedTopics(m *consumerMember, from Client) (changed bool) {
	var hidden []string
	if from.CanDescribe != nil && m.subscription != nil && m.subscription.regex != "" {
		matched, _ := c.groups.regexCache.lookup(m.subscription.regex, c.groups.options.Topics)
		for _, name := range matched {
			if !from.CanDescribe(name) {
				hidden = append(hidden, name)
			}
		}
		m.visibility = c.groups.currentVisibility(from)
	}
	if slices.Equal(hidden, m.deniedTopics) {
		return false
	}
	c.unsubscribe(m)
	m.deniedTopics = hidden
	c.subscribe(m)
	return true
}
