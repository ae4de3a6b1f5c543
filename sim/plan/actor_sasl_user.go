package plan

import (
	"slices"
	"time"
)

// SASLUser is a SASL user that an admin client repeatedly creates and deletes, and that sends
// requests in between. Its actions run in sequence.
// Its plan line is "visitor".
type SASLUser struct {
	ID      uint64 // keys its random choices within the client
	User    string
	Actions []SASLUserAction
}

// SASLUserAction is one action of a SASLUser.
type SASLUserAction struct {
	ID   uint64 // keys its random choices within the user
	At   time.Duration
	Kind string // one of SASLUserActions
}

// SASLUserActions returns the kinds of SASLUserAction. Package sim/internal/clients/workload
// defines each.
func SASLUserActions() []string { return []string{"make", "remove", "ask", "guess", "return", "renew"} }

func (w *writer) visitor(g *SASLUser) {
	w.line(" visitor", g.ID, "user", g.User)
	for _, v := range g.Actions {
		w.line("  visit", v.ID, v.At, v.Kind)
	}
}

func (l *lineScanner) visitor() (g SASLUser) {
	g.ID = l.unsigned(1 << 32)
	l.expect("user")
	g.User = l.name()
	return g
}

func (l *lineScanner) visit() SASLUserAction {
	return SASLUserAction{ID: l.unsigned(1 << 32), At: l.duration(), Kind: l.oneOf("visit", SASLUserActions())}
}

// cloneVisitors returns a deep copy.
func cloneVisitors(visitors []SASLUser) []SASLUser {
	visitors = slices.Clone(visitors)
	for i := range visitors {
		visitors[i].Actions = slices.Clone(visitors[i].Actions)
	}
	return visitors
}
