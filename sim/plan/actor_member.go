package plan

import (
	"slices"
	"time"
)

// Member is a member of a consumer group. It consumes its assigned partitions and commits offsets.
type Member struct {
	ID        uint64 // keys its random choices within the client
	Group     string
	Topic     string // a topic of the plan, or of a Churn of the same client
	Instance  string // group.instance.id; "" for a dynamic member
	Protocol  string // one of GroupProtocols
	Session   time.Duration
	Rebalance time.Duration // the rebalance timeout
	Expires   time.Duration // retention of its offsets once the group is empty; 0 uses the broker's
	Faults    []MemberFault // sorted by time
	// CommitEvery, unless 0, is the minimum time between two commits outside a rebalance. Otherwise the
	// member commits after random polls.
	CommitEvery time.Duration
}

// MemberFault is an action of a member other than consuming.
// Its plan line is "deed".
type MemberFault struct {
	ID      uint64 // keys its random choices within the member
	At      time.Duration
	Kind    string        // one of MemberFaults
	For     time.Duration // time until the member returns
	Syncing bool          // wait until the member has joined a generation but has no assignment yet
}

// The kinds of MemberFault.
const (
	Leave = "leave" // leaves the group, and later joins as a new member
	Die   = "die"   // dies without leaving; its next process joins later
	Hang  = "hang"  // pauses, heartbeats included, and then resumes unaware
	Idle  = "idle"  // only heartbeats, until the time is up or the coordinator removes it
)

// MemberFaults returns all kinds of MemberFault.
func MemberFaults() []string { return []string{Leave, Die, Hang, Idle} }

// GroupProtocols returns the group protocols: the classic protocol with the API versions of old,
// intermediate and recent clients, and the consumer protocol (KIP-848).
func GroupProtocols() []string {
	return []string{"classic-old", "classic-middle", "classic-new", "consumer"}
}

// StreamsProtocol is the protocol of Kafka Streams threads, which are members of streams groups
// (KIP-1071).
const StreamsProtocol = "streams"

func (w *writer) member(m *Member) {
	words := []any{" member", m.ID, "group", m.Group, "topic", m.Topic, m.Protocol, "session", m.Session, "rebalance", m.Rebalance}
	if m.Instance != "" {
		words = append(words, "instance", m.Instance)
	}
	if m.Expires != 0 {
		words = append(words, "expires", m.Expires)
	}
	if m.CommitEvery != 0 {
		words = append(words, "commit-every", m.CommitEvery)
	}
	w.line(words...)
	for _, d := range m.Faults {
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
	if m.Protocol != StreamsProtocol && l.accept("commit-every") {
		m.CommitEvery = l.duration()
	}
	return m
}

func (l *lineScanner) deed() MemberFault {
	d := MemberFault{ID: l.unsigned(1 << 32), At: l.duration(), Kind: l.oneOf("deed", MemberFaults())}
	l.expect("for")
	d.For = l.duration()
	d.Syncing = l.accept("syncing")
	return d
}

// cloneMembers returns a deep copy.
func cloneMembers(members []Member) []Member {
	members = slices.Clone(members)
	for i := range members {
		members[i].Faults = slices.Clone(members[i].Faults)
	}
	return members
}

// Groups returns the names of all consumer groups, in order of first appearance.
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
