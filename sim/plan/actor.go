package plan

import "slices"

// actorSyntax describes how one kind of a client's actors is written: a header line, followed by
// one line per action.
type actorSyntax struct {
	keyword       string // starts the header line
	actionKeyword string // starts an action line
	// parseHeader parses the rest of the header line, and returns the parser for its action lines.
	parseHeader func(c *Client, l *lineScanner, p *Plan) func(*lineScanner)
}

var actorSyntaxes = []actorSyntax{
	{"deletion", "turn", func(c *Client, l *lineScanner, p *Plan) func(*lineScanner) {
		l.expect("topic")
		return appendActor(&c.Deletions, Deletion{Topic: l.topic(p)}, func(d *Deletion) *[]DeleteRequest { return &d.Requests }, (*lineScanner).turn)
	}},
	{"member", "deed", func(c *Client, l *lineScanner, _ *Plan) func(*lineScanner) {
		return appendActor(&c.Members, l.member(), func(m *Member) *[]MemberFault { return &m.Faults }, (*lineScanner).deed)
	}},
	{"inquiry", "ask", func(c *Client, l *lineScanner, p *Plan) func(*lineScanner) {
		q := Inquiry{ID: l.unsigned(1 << 32)}
		l.expect("topic")
		q.Topic, q.Partition = l.topic(p), l.partition()
		return appendActor(&c.Inquiries, q, func(q *Inquiry) *[]Action { return &q.Requests }, (*lineScanner).ask)
	}},
	{"solo", "step", func(c *Client, l *lineScanner, p *Plan) func(*lineScanner) {
		if p.Brokers() > 1 {
			l.failf("\"solo\" requires a single broker")
		}
		return appendActor(&c.TopicOwners, l.solo(), func(s *TopicOwner) *[]Action { return &s.Steps }, (*lineScanner).step)
	}},
	{"rival", "act", func(c *Client, l *lineScanner, _ *Plan) func(*lineScanner) {
		return appendActor(&c.TopicAdmins, l.rival(), func(r *TopicAdmin) *[]TopicRequest { return &r.Requests }, (*lineScanner).act)
	}},
	{"guest", "does", func(c *Client, l *lineScanner, _ *Plan) func(*lineScanner) {
		return appendActor(&c.ACLUsers, l.guest(), func(g *ACLUser) *[]Action { return &g.Actions }, (*lineScanner).guestAction)
	}},
	{"transactor", "deal", func(c *Client, l *lineScanner, _ *Plan) func(*lineScanner) {
		return appendActor(&c.Transactors, l.transactor(), func(t *Transactor) *[]Action { return &t.Transactions }, (*lineScanner).deal)
	}},
	{"worker", "shift", func(c *Client, l *lineScanner, _ *Plan) func(*lineScanner) {
		return appendActor(&c.ShareConsumers, ShareConsumer{ID: l.unsigned(1 << 32)}, func(w *ShareConsumer) *[]Action { return &w.Actions }, (*lineScanner).shift)
	}},
	{"visitor", "visit", func(c *Client, l *lineScanner, _ *Plan) func(*lineScanner) {
		return appendActor(&c.SASLUsers, l.visitor(), func(v *SASLUser) *[]SASLUserAction { return &v.Actions }, (*lineScanner).visit)
	}},
	{"administrator", "job", func(c *Client, l *lineScanner, _ *Plan) func(*lineScanner) {
		return appendActor(&c.Administrators, Administrator{ID: l.unsigned(1 << 32)}, func(a *Administrator) *[]Action { return &a.Jobs }, (*lineScanner).job)
	}},
}

// appendActor appends an actor to all, and returns a function that parses one of its action lines.
func appendActor[A, D any](all *[]A, one A, actions func(*A) *[]D, read func(*lineScanner) D) func(*lineScanner) {
	*all = append(*all, one)
	list := actions(&(*all)[len(*all)-1])
	return func(l *lineScanner) { *list = append(*list, read(l)) }
}

// findActorSyntax returns the actor whose header or action lines start with the word.
func findActorSyntax(word string) (a *actorSyntax, found bool) {
	i := slices.IndexFunc(actorSyntaxes, func(a actorSyntax) bool { return word == a.keyword || word == a.actionKeyword })
	if i < 0 {
		return nil, false
	}
	return &actorSyntaxes[i], true
}

// parseActorLine parses a header or action line of an actor of the current client.
func (r *parser) parseActorLine(l *lineScanner, a *actorSyntax, keyword string) {
	switch {
	case keyword == a.keyword:
		r.endActor(l)
		r.actor, r.parseAction = a, a.parseHeader(r.client, l, r.plan)
	case r.actor != a:
		l.failf("%s without a preceding %s line", keyword, a.keyword)
	default:
		r.parseAction(l)
	}
}

func (l *lineScanner) turn() DeleteRequest {
	return DeleteRequest{ID: l.unsigned(1 << 32), At: l.duration()}
}

func (l *lineScanner) ask() Action {
	return Action{ID: l.unsigned(1 << 32), At: l.duration(), Kind: l.oneOf("question", InquiryRequests())}
}
