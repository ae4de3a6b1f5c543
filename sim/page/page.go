// Package page renders a failure as a self-contained HTML file that needs no network or server.
// The header states the guarantee, the violation, and the command that reproduces it. Below
// it, a timeline has one lane per client, broker and disk. Events that are evidence for the
// violation are shown, and the events between them can be expanded. An inline script adds a filter;
// the page is readable without it.
//
//	p := &page.Page{Invariant: "LostWrite", Happened: "offset 7 is lost", Command: "go test …"}
//	p.Events = append(p.Events, page.Event{At: at, Who: "broker 1", Text: "appends offset 7"})
//	p.MarkMentionedEvidence()
//	err := p.Write(file)
//
// A traffic.Timeline records the events of a simulation. FromFinding builds a page from a client
// history. All text is escaped.
package page

import (
	"cmp"
	"slices"
	"time"

	"barnabas/sim/internal/checks/violation"
)

// Page describes a failure.
type Page struct {
	Invariant string   // the name of the violated invariant
	Promised  string   // the guarantee, in one sentence; "" means Guarantee(Invariant)
	Happened  string   // the violation, in one sentence
	Command   string   // reproduces the failure; may be ""
	Facts     []Fact   // additional header lines, such as the seed
	Lanes     []string // left to right; other lanes follow them
	Events    []Event
	Configs   []Fact // the brokers' configs; may be nil
	// Heading replaces the default, which names the invariant.
	Heading string
	// Listings are preformatted texts below the header, such as a test's log.
	Listings []Fact
	// LeftOut is the number of events that were dropped during recording.
	LeftOut int
	// Cause is the likely cause and its usual fix. It comes first, followed by the Bars.
	Cause string
	Bars  []Bar

	subject Subject       // what MarkMentionedEvidence chose the evidence for
	horizon time.Duration // the latest time that Happened mentions, or 0
}

// Fact is a line of the page's header.
type Fact struct{ Name, Value string }

// Event is one entry of the timeline.
type Event struct {
	At   time.Duration // since the start of the run
	Who  string        // the lane, such as "client 3", "broker 1" or "disk 1"; "" spans all
	Whom string        // the target lane, or the source lane for Answered; may be ""
	Mark Mark
	Text string // a sentence whose implied subject is Who
	Of   []Records
	// Proof marks the event as evidence for the violation.
	Proof bool

	// Subject is set if the event is a request. Request and Response are its decoded fields.
	Subject           *Subject
	Request, Response string

	isRelated bool // concerns the violation's subject, so a full page keeps it longer
	isContext bool // is no evidence, but is shown because there is little evidence
}

// standsOut reports whether the event has a row of its own.
func (e *Event) standsOut() bool { return e.Proof || e.isContext }

// subject returns what the event concerns, which its records imply unless it is a request.
func (e *Event) subject() (s Subject) {
	if e.Subject != nil {
		return *e.Subject
	}
	for _, r := range e.Of {
		s.Merge(&Subject{Topics: []string{cmp.Or(TopicOf(r.Partition), r.Partition)}, Partitions: []string{r.Partition}})
	}
	return s
}

// Records is an offset range of a partition. End is 0 for the partition as a whole.
type Records struct {
	Partition  string
	First, End int64 // End is exclusive
}

// overlaps reports whether the event concerns any of the records.
func (e *Event) overlaps(r Records) bool {
	return slices.ContainsFunc(e.Of, func(own Records) bool {
		return own.Partition == r.Partition && own.First < r.End && r.First < own.End
	})
}

// Mark is the type of an event.
type Mark uint8

// The event types.
const (
	Other    Mark = iota
	Sent          // a client sends a request
	Written       // records are appended but not durable
	Synced        // records become durable
	Answered      // a client receives a response
	Led           // the leader or the ISR changes
	Lost          // data is dropped, or a response never arrives
	Fault         // a fault is injected
	Broken        // an invariant is violated

	Healed     // a fault ends
	Lifecycle  // a client's process starts or exits
	Failed     // a client gets an error
	Rebalanced // a client joins or leaves a group, or gets an assignment
	Committed  // a client commits a transaction or offsets
	Aborted    // a client aborts a transaction
	Logged     // a client writes a log line

	Waiting  // a request or a disk operation is in flight at the violation
	Unsynced // a broker considers records durable that its disk has not synced
)

var markNames = [...]string{
	"other", "sent", "written", "synced", "answered", "leader", "lost", "fault", "broken",
	"healed", "process", "error", "rebalance", "commit", "abort", "log", "waiting", "unsynced",
}

func (m Mark) String() string { return markNames[m] }

// Label returns the name that the page displays for the mark.
func (m Mark) Label() string {
	switch m {
	case Answered:
		return "response"
	case Broken:
		return "violation"
	case Unsynced:
		return "not synced"
	default:
		return m.String()
	}
}

// Sentence states the guarantee and the violation in one line.
func (p *Page) Sentence() string {
	if promised := p.guarantee(); promised != "" {
		return "Guarantee: " + promised + " Violation: " + p.Happened
	}
	return p.Happened
}

func (p *Page) guarantee() string { return cmp.Or(p.Promised, Guarantee(p.Invariant)) }

// Guarantee returns a one-sentence statement of a simulator invariant or a linearizability anomaly,
// or "" for an unknown name.
func Guarantee(name string) string { return violation.FindInvariant(name).Guarantee }

// The evidence includes at most this many of the last faults and leader changes before the
// violation.
const (
	maxEvidenceFaults        = 4
	maxEvidenceLeaderChanges = 6
)

// MarkEvidence marks the evidence for the first violation: events that concern the records, leader
// changes, and the last faults before it. Faults are limited to the named lanes and those that
// handled the records, if there are any. If a lane repeated an action on the records, only the
// first and the last occurrence are marked.
func (p *Page) MarkEvidence(on Records, named ...string) {
	p.sortEvents()
	broken := slices.IndexFunc(p.Events, func(e Event) bool { return e.Mark == Broken })
	if broken < 0 {
		broken = len(p.Events) - 1
	}
	concerned := slices.Clone(named)
	for i := range broken {
		if e := &p.Events[i]; e.Mark != Other && e.overlaps(on) {
			concerned = append(concerned, e.Who)
		}
	}
	type action struct {
		who, whom string
		mark      Mark
	}
	first, faults, leaders := make(map[action]int), 0, 0 // first maps each action to its earliest event
	for i := broken; i >= 0; i-- {
		e := &p.Events[i]
		switch {
		case i == broken:
			e.Proof = true
		case e.Mark == Other, p.isLate(e):
		case e.Mark == Led:
			if e.overlaps(on) && leaders < maxEvidenceLeaderChanges {
				e.Proof, leaders = true, leaders+1
			}
		case e.overlaps(on):
			d := action{e.Who, e.Whom, e.Mark}
			if _, known := first[d]; !known {
				e.Proof = true // the latest occurrence
			}
			first[d] = i
		case e.Mark == Fault && faults < maxEvidenceFaults && (len(concerned) == 0 || e.Who == "" || slices.Contains(concerned, e.Who)):
			e.Proof, faults = true, faults+1
		}
	}
	for _, i := range first {
		p.Events[i].Proof = true
	}
}

// sortEvents sorts the events by time.
func (p *Page) sortEvents() {
	slices.SortStableFunc(p.Events, func(a, b Event) int { return int(min(max(a.At-b.At, -1), 1)) })
}
