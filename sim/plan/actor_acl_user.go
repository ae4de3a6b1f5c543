package plan

import "slices"

// ACLUser is a user that is subject to ACLs, together with the admin client that changes them. They
// have their own topic and act in sequence.
// Its plan line is "guest".
type ACLUser struct {
	ID      uint64 // keys its random choices within the client
	Topic   string
	Actions []Action // Kind is one of ACLUserActions()
}

// ACLUserActions returns the kinds of ACLUser actions. Package sim/internal/clients/workload
// defines the request and the expected response of each.
func ACLUserActions() []string {
	return []string{"allow", "deny", "remove", "write", "read", "wait", "resume", "look", "pair"}
}

func (w *writer) guest(g *ACLUser) {
	w.line(" guest", g.ID, "topic", g.Topic)
	for _, d := range g.Actions {
		w.line("  does", d.ID, d.At, d.Kind)
	}
}

func (l *lineScanner) guest() ACLUser {
	g := ACLUser{ID: l.unsigned(1 << 32)}
	l.expect("topic")
	g.Topic = l.name()
	return g
}

func (l *lineScanner) guestAction() Action {
	return Action{ID: l.unsigned(1 << 32), At: l.duration(), Kind: l.oneOf("guest action", ACLUserActions())}
}

// cloneGuests returns a deep copy.
func cloneGuests(guests []ACLUser) []ACLUser {
	guests = slices.Clone(guests)
	for i := range guests {
		guests[i].Actions = slices.Clone(guests[i].Actions)
	}
	return guests
}
