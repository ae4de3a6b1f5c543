package group

import "slices"

// This file is about members that may not know all topics that their regular expression stands for. What it stands for is found out once for all
// groups, and is the same for everybody. So each member leaves out what is hidden from it.

// sight is what decides which topics a member may know: those that there are, and the rules.
type sight struct{ topics, rules int64 }

func (s *Groups) sightOf(from Client) sight { return sight{s.options.Topics.Version(), from.Rules} }

// hasOldSight says whether topics or rules have changed since somebody looked for what is hidden from the member.
func (m *consumerMember) hasOldSight(s *Groups, from Client) bool {
	return from.MaySee != nil && m.reads != nil && m.reads.expression != "" && m.seen != s.sightOf(from)
}

// hide finds out which topics are hidden from the client that speaks for the member, and says whether these are others than before. The expression
// was matched by Groups.Match.
func (c *consumer) hide(m *consumerMember, from Client) (changed bool) {
	var hidden []string
	if from.MaySee != nil && m.reads != nil && m.reads.expression != "" {
		matched, _ := c.groups.matches.current(m.reads.expression, c.groups.options.Topics)
		for _, name := range matched {
			if !from.MaySee(name) {
				hidden = append(hidden, name)
			}
		}
		m.seen = c.groups.sightOf(from)
	}
	if slices.Equal(hidden, m.hidden) {
		return false
	}
	c.unsubscribe(m)
	m.hidden = hidden
	c.subscribe(m)
	return true
}
