package plan

import (
	"slices"
	"time"
)

// Member is a member of a consumer group. It reads its part of a topic, and commits how far it is.
type Member struct {
	ID        uint64 // of its draws, within the client
	Group     string
	Topic     string // one of the plan's, or one that a churn of the same client makes
	Instance  string // its group.instance.id; "": a dynamic member
	Protocol  string // one of GroupProtocols
	Session   time.Duration
	Rebalance time.Duration // how long a rebalance waits for it
	Expires   time.Duration // offsets it commits go after so long without members; 0: when the broker's settings say so
	Deeds     []Deed        // what it does besides, in the order of their times
}

// Deed is one thing that a member does besides reading.
type Deed struct {
	ID      uint64 // of its draws, within the member
	At      time.Duration
	Kind    string        // one of Deeds
	For     time.Duration // how long until it is back
	Syncing bool          // it waits for the moment when the member has joined a generation and does not know its part yet
}

// The kinds of deeds.
const (
	Leave = "leave" // it says goodbye, and comes back later as somebody else
	Die   = "die"   // it is gone without a word, and its next process joins later
	Hang  = "hang"  // it stands still, heartbeats too, and then goes on as if nothing had happened
	Idle  = "idle"  // it sends heartbeats and nothing else, until the time is over or the coordinator removes it
)

// Deeds returns all kinds of deeds.
func Deeds() []string { return []string{Leave, Die, Hang, Idle} }

// GroupProtocols returns the ways to speak to a coordinator: the classic protocol in the versions of old, middle-aged and new clients, and
// the new one (KIP-848).
func GroupProtocols() []string {
	return []string{"classic-old", "classic-middle", "classic-new", "consumer"}
}

// StreamsProtocol is that of threads of Kafka Streams applications, which are members of streams groups (KIP-1071).
const StreamsProtocol = "streams"

func (w *writer) member(m *Member) {
	words := []any{" member", m.ID, "group", m.Group, "topic", m.Topic, m.Protocol, "session", m.Session, "rebalance", m.Rebalance}
	if m.Instance != "" {
		words = append(words, "instance", m.Instance)
	}
	if m.Expires != 0 {
		words = append(words, "expires", m.Expires)
	}
	w.line(words...)
	for _, d := range m.Deeds {
		w.line("  deed", d.ID, d.At, d.Kind, "for", d.For, flagWord("syncing", d.Syncing))
	}
}

func (l *lineScanner) member() (m Member) {
	m.ID = l.unsigned(1 << 32)
	l.expect("group")
	m.Group = l.name()
	l.expect("topic")
	m.Topic = l.name()
	m.Protocol = l.oneOf("group protocol", append(GroupProtocols(), StreamsProtocol))
	l.expect("session")
	m.Session = l.duration()
	l.expect("rebalance")
	m.Rebalance = l.duration()
	if l.accept("instance") {
		m.Instance = l.name()
	}
	if l.accept("expires") {
		m.Expires = l.duration()
	}
	return m
}

func (l *lineScanner) deed() Deed {
	d := Deed{ID: l.unsigned(1 << 32), At: l.duration(), Kind: l.oneOf("deed", Deeds())}
	l.expect("for")
	d.For = l.duration()
	d.Syncing = l.accept("syncing")
	return d
}

// cloneMembers returns a copy that shares nothing with the list.
func cloneMembers(members []Member) []Member {
	members = slices.Clone(members)
	for i := range members {
		members[i].Deeds = slices.Clone(members[i].Deeds)
	}
	return members
}

// Groups returns the names of all consumer groups, in the order in which they appear.
func (p *Plan) Groups() (names []string) {
	for i := range p.Clients {
		for _, m := range p.Clients[i].Members {
			if m.Protocol != StreamsProtocol && !slices.Contains(names, m.Group) {
				names = append(names, m.Group)
			}
		}
	}
	return names
}
