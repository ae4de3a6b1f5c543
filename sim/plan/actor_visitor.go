package plan

import (
	"slices"
	"time"
)

// Visitor is a user whom an administrator makes and removes again and again, and who asks brokers meanwhile. It does one thing after the other.
type Visitor struct {
	ID     uint64 // of its draws, within the client
	User   string
	Visits []Visit
}

// Visit is one thing that it does.
type Visit struct {
	ID   uint64 // of its draws, within the visitor
	At   time.Duration
	What string // one of Visits
}

// Visits returns what visitors do. Package sim/internal/workload/access says what each is.
func Visits() []string { return []string{"make", "remove", "ask", "guess", "return", "renew"} }

func (w *writer) visitor(g *Visitor) {
	w.line(" visitor", g.ID, "user", g.User)
	for _, v := range g.Visits {
		w.line("  visit", v.ID, v.At, v.What)
	}
}

func (l *lineScanner) visitor() (g Visitor) {
	g.ID = l.unsigned(1 << 32)
	l.expect("user")
	g.User = l.name()
	return g
}

func (l *lineScanner) visit() Visit {
	return Visit{ID: l.unsigned(1 << 32), At: l.duration(), What: l.oneOf("visit", Visits())}
}

// cloneVisitors returns a copy that shares nothing with the list.
func cloneVisitors(visitors []Visitor) []Visitor {
	visitors = slices.Clone(visitors)
	for i := range visitors {
		visitors[i].Visits = slices.Clone(visitors[i].Visits)
	}
	return visitors
}
