package group

import "slices"

// This file is about members that may not know all topics that their regular expression stands for. What it stands for is found out once for all
// groups, and is the same for everybody. So each member leaves out what is hidden from it.

// visibilityVersion is what decides which topics a member may know: those that there are, and the rules.
type visibilityVersion struct{ topics, acls int64 }

func (s *Groups) currentVisibility(from Client) visibilityVersion {
	return visibilityVersion{s.options.Topics.Version(), from.ACLVersion}
}

// hasStaleVisibility says whether topics or rules have changed since somebody looked for what is hidden from the member.
func (m *consumerMember) hasStaleVisibility(s *Groups, from Client) bool {
	return from.CanDescribe != nil && m.subscription != nil && m.subscription.regex != "" && m.visibility != s.currentVisibility(from)
}

// updateDeniedTopics finds out which topics are hidden from the client that speaks for the member, and says whether these are others than before. The expression
// was matched by Groups.Match.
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
