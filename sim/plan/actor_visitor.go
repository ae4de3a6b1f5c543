package plan

import (
	"slices"
	"time"
)

// Visitor is a SASL user that an admin client repeatedly creates and deletes, and that sends
// requests in between. Its actions run in sequence.
type Visitor struct {
	ID     uint64 // keys its random choices within the client
	User   string
	Visits []Visit
}

// Visit is one action of a Visitor.
type Visit struct {
	ID   uint64 // keys its random choices within the visitor
	At   time.Duration
	What string // one of Visits
}

// Visits returns the kinds of Visit. Package sim/internal/clients/workload defines each.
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

// cloneVisitors returns a deep copy.
func cloneVisitors(visitors []Visitor) []Visitor {
	visitors = slices.Clone(visitors)
	for i := range visitors {
		visitors[i].Visits = slices.Clone(visitors[i].Visits)
	}
	return visitors
}
