package plan

import "slices"

// Guest is a user that ACLs are about, with the administrator who makes them. They have a topic of their own, and do one thing after the other.
type Guest struct {
	ID    uint64 // of its draws, within the client
	Topic string
	Deeds []Ask // each of which is one of GuestDeeds
}

// GuestDeeds returns what guests and their administrators do. Package sim/internal/workload/access says which request each is, and what the right answer is.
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
	return Ask{ID: l.unsigned(1 << 32), At: l.duration(), What: l.oneOf("deed of guests", GuestDeeds())}
}

// cloneGuests returns a copy that shares nothing with the list.
func cloneGuests(guests []Guest) []Guest {
	guests = slices.Clone(guests)
	for i := range guests {
		guests[i].Deeds = slices.Clone(guests[i].Deeds)
	}
	return guests
}
