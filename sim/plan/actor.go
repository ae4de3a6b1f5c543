package plan

import (
	"slices"
	"strings"
)

// actor is somebody whom a client may have. One line begins him, and the lines behind it each say one thing that he does.
type actor struct {
	name  string // the word of his line
	deeds string // the word of the lines behind it
	// begin reads the rest of his line. It returns what reads each of the others.
	begin func(c *Client, l *line, p *Plan) func(*line)
}

var actors = []actor{
	{"deletion", "turn", func(c *Client, l *line, p *Plan) func(*line) {
		l.keyword("topic")
		return begun(&c.Deletions, Deletion{Topic: l.topic(p)}, func(d *Deletion) *[]Turn { return &d.Turns }, (*line).turn)
	}},
	{"member", "deed", func(c *Client, l *line, _ *Plan) func(*line) {
		return begun(&c.Members, l.member(), func(m *Member) *[]Deed { return &m.Deeds }, (*line).deed)
	}},
	{"inquiry", "ask", func(c *Client, l *line, p *Plan) func(*line) {
		q := Inquiry{ID: l.unsigned(1 << 32)}
		l.keyword("topic")
		q.Topic, q.Partition = l.topic(p), l.partition()
		return begun(&c.Inquiries, q, func(q *Inquiry) *[]Ask { return &q.Asks }, (*line).ask)
	}},
	{"solo", "step", func(c *Client, l *line, p *Plan) func(*line) {
		if p.Brokers() > 1 {
			l.fail("a solo with several brokers: their topics are fixed")
		}
		return begun(&c.Solos, l.solo(), func(s *Solo) *[]Ask { return &s.Steps }, (*line).step)
	}},
	{"rival", "act", func(c *Client, l *line, _ *Plan) func(*line) {
		return begun(&c.Rivals, l.rival(), func(r *Rival) *[]Act { return &r.Acts }, (*line).act)
	}},
	{"guest", "does", func(c *Client, l *line, _ *Plan) func(*line) {
		return begun(&c.Guests, l.guest(), func(g *Guest) *[]Ask { return &g.Deeds }, (*line).does)
	}},
	{"transactor", "deal", func(c *Client, l *line, _ *Plan) func(*line) {
		return begun(&c.Transactors, l.transactor(), func(t *Transactor) *[]Ask { return &t.Deals }, (*line).deal)
	}},
	{"worker", "shift", func(c *Client, l *line, _ *Plan) func(*line) {
		return begun(&c.Workers, Worker{ID: l.unsigned(1 << 32)}, func(w *Worker) *[]Ask { return &w.Shifts }, (*line).shift)
	}},
	{"visitor", "visit", func(c *Client, l *line, _ *Plan) func(*line) {
		return begun(&c.Visitors, l.visitor(), func(v *Visitor) *[]Visit { return &v.Visits }, (*line).visit)
	}},
	{"administrator", "job", func(c *Client, l *line, _ *Plan) func(*line) {
		return begun(&c.Administrators, Administrator{ID: l.unsigned(1 << 32)}, func(a *Administrator) *[]Ask { return &a.Jobs }, (*line).job)
	}},
}

// begun adds an actor to those of his kind, and returns what reads a line of what he does.
func begun[A, D any](all *[]A, one A, deeds func(*A) *[]D, read func(*line) D) func(*line) {
	*all = append(*all, one)
	list := deeds(&(*all)[len(*all)-1])
	return func(l *line) { *list = append(*list, read(l)) }
}

// actorOf returns the actor whose line begins with the word, or the lines behind it.
func actorOf(word string) (a *actor, found bool) {
	i := slices.IndexFunc(actors, func(a actor) bool { return word == a.name || word == a.deeds })
	if i < 0 {
		return nil, false
	}
	return &actors[i], true
}

// takeOfActor takes a line of an actor of the last client.
func (r *reader) takeOfActor(l *line, a *actor, keyword string) {
	switch {
	case keyword == a.name:
		r.leave(l)
		r.actor, r.does = a, a.begin(r.client, l, r.plan)
	case r.actor != a:
		article := "a"
		if strings.ContainsRune("aeiou", rune(a.name[0])) {
			article = "an"
		}
		l.fail("%s without %s %s before it", keyword, article, a.name)
	default:
		r.does(l)
	}
}

func (l *line) turn() Turn { return Turn{ID: l.unsigned(1 << 32), At: l.duration()} }

func (l *line) ask() Ask {
	return Ask{ID: l.unsigned(1 << 32), At: l.duration(), What: l.oneOf("question", Questions())}
}
