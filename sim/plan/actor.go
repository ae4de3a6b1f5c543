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
		return appendActor(&c.Deletions, Deletion{Topic: l.topic(p)}, func(d *Deletion) *[]Turn { return &d.Turns }, (*lineScanner).turn)
	}},
	{"member", "deed", func(c *Client, l *lineScanner, _ *Plan) func(*lineScanner) {
		return appendActor(&c.Members, l.member(), func(m *Member) *[]Deed { return &m.Deeds }, (*lineScanner).deed)
	}},
	{"inquiry", "ask", func(c *Client, l *lineScanner, p *Plan) func(*lineScanner) {
		q := Inquiry{ID: l.unsigned(1 << 32)}
		l.expect("topic")
		q.Topic, q.Partition = l.topic(p), l.partition()
		return appendActor(&c.Inquiries, q, func(q *Inquiry) *[]Ask { return &q.Asks }, (*lineScanner).ask)
	}},
	{"solo", "step", func(c *Client, l *lineScanner, p *Plan) func(*lineScanner) {
		if p.Brokers() > 1 {
			l.failf("\"solo\" requires a single broker")
		}
		return appendActor(&c.Solos, l.solo(), func(s *Solo) *[]Ask { return &s.Steps }, (*lineScanner).step)
	}},
	{"rival", "act", func(c *Client, l *lineScanner, _ *Plan) func(*lineScanner) {
		return appendActor(&c.Rivals, l.rival(), func(r *Rival) *[]Act { return &r.Acts }, (*lineScanner).act)
	}},
	{"guest", "does", func(c *Client, l *lineScanner, _ *Plan) func(*lineScanner) {
		return appendActor(&c.Guests, l.guest(), func(g *Guest) *[]Ask { return &g.Deeds }, (*lineScanner).guestAction)
	}},
	{"transactor", "deal", func(c *Client, l *lineScanner, _ *Plan) func(*lineScanner) {
		return appendActor(&c.Transactors, l.transactor(), func(t *Transactor) *[]Ask { return &t.Deals }, (*lineScanner).deal)
	}},
	{"worker", "shift", func(c *Client, l *lineScanner, _ *Plan) func(*lineScanner) {
		return appendActor(&c.Workers, Worker{ID: l.unsigned(1 << 32)}, func(w *Worker) *[]Ask { return &w.Shifts }, (*lineScanner).shift)
	}},
	{"visitor", "visit", func(c *Client, l *lineScanner, _ *Plan) func(*lineScanner) {
		return appendActor(&c.Visitors, l.visitor(), func(v *Visitor) *[]Visit { return &v.Visits }, (*lineScanner).visit)
	}},
	{"administrator", "job", func(c *Client, l *lineScanner, _ *Plan) func(*lineScanner) {
		return appendActor(&c.Administrators, Administrator{ID: l.unsigned(1 << 32)}, func(a *Administrator) *[]Ask { return &a.Jobs }, (*lineScanner).job)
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

func (l *lineScanner) turn() Turn { return Turn{ID: l.unsigned(1 << 32), At: l.duration()} }

func (l *lineScanner) ask() Ask {
	return Ask{ID: l.unsigned(1 << 32), At: l.duration(), What: l.oneOf("question", Questions())}
}
