package plan

import "slices"

// Guest is a user that is subject to ACLs, together with the admin client that changes them. They
// have their own topic and act in sequence.
type Guest struct {
	ID    uint64 // keys its random choices within the client
	Topic string
	Deeds []Ask // What is one of GuestDeeds()
}

// GuestDeeds returns the kinds of Guest actions. Package sim/internal/clients/workload defines the
// request and the expected response of each.
func GuestDeeds() []string {
	return []string{"allow", "deny", "remove", "write", "read", "wait", "resume", "look", "pair"}
}

func (w *writer) guest(g *Guest) {
	w.line(" guest", g.ID, "topic", g.Topic)
	for _, d := range g.Deeds {
		w.line("  does", d.ID, d.At, d.What)
	}
}

func (l *lineScanner) guest() Guest {
	g := Guest{ID: l.unsigned(1 << 32)}
	l.expect("topic")
	g.Topic = l.name()
	return g
}

func (l *lineScanner) guestAction() Ask {
	return Ask{ID: l.unsigned(1 << 32), At: l.duration(), What: l.oneOf("guest action", GuestDeeds())}
}

// cloneGuests returns a deep copy.
func cloneGuests(guests []Guest) []Guest {
	guests = slices.Clone(guests)
	for i := range guests {
		guests[i].Deeds = slices.Clone(guests[i].Deeds)
	}
	return guests
}
