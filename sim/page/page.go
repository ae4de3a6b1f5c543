// Package page draws a failure, so that people can look at it: one HTML file that needs no network, no server and no
// script. At its top stands in a sentence what was promised and what happened, and the command that runs it again. Below,
// what happened runs from top to bottom, in a lane for each client, broker and disk. What the broken promise rests on is
// shown, and everything between can be opened.
//
//	p := &page.Page{Invariant: "LostWrite", Happened: "offset 7 was acknowledged, and is gone", Command: "go test -run …"}
//	p.Events = append(p.Events, page.Event{At: at, Who: "broker 1", Mark: page.Written, Text: "has offset 7 in its log"})
//	p.MarkMentionedEvidence()
//	err := p.Write(file)
//
// Of a simulated world package story records the events. Of a history that clients have recorded, FromFinding makes a page.
// Texts may hold anything, and stay texts.
package page

import (
	"cmp"
	"slices"
	"time"
)

// Page is a failure, and what is known of it.
type Page struct {
	Invariant string   // by its name
	Promised  string   // what was promised, in a sentence; "": what Promise says of the invariant
	Happened  string   // what happened instead, in a sentence
	Command   string   // runs it again; "": there is none
	Facts     []Fact   // further ones, such as the seed
	Lanes     []string // from left to right; others follow in the order of their events
	Events    []Event
	// LeftOut is how many events were not even recorded.
	LeftOut int
}

// Fact is a line of the page's head.
type Fact struct{ Name, Value string }

// Event is one thing that happened.
type Event struct {
	At   time.Duration // since the beginning
	Who  string        // whose lane: "client 3", "broker 1", "disk 1"; "": everybody's
	Whom string        // the lane that it reaches, or with Mark Answered the one that it comes from; "": it stays in its own
	Mark Mark
	Text string // what Who did, or what became of it: a sentence without its subject
	Of   []Records
	// Proof: the broken promise rests on it.
	Proof bool
}

// Records are those of a partition from one offset to another. Of the partition as a whole, End is 0.
type Records struct {
	Partition  string
	First, End int64 // End is the one after the last
}

// overlaps says whether the event is about some of the records.
func (e *Event) overlaps(r Records) bool {
	return slices.ContainsFunc(e.Of, func(own Records) bool {
		return own.Partition == r.Partition && own.First < r.End && r.First < own.End
	})
}

// Mark is what kind of event it is.
type Mark uint8

// The marks.
const (
	Other    Mark = iota
	Sent          // a client asks
	Written       // a log has records that a crash may take
	Synced        // … and now none can
	Answered      // a client is told
	Led           // somebody else leads, or other replicas are in sync
	Lost          // something is gone, or will never come
	Fault         // something was made to go wrong
	Broken        // a promise is broken
)

var markNames = [...]string{"other", "sent", "written", "synced", "answered", "leader", "lost", "fault", "broken"}

func (m Mark) String() string { return markNames[m] }

// Label is what the page calls it.
func (m Mark) Label() string {
	if m == Broken {
		return "broken promise"
	}
	return m.String()
}

// Sentence says what was promised, and what happened.
func (p *Page) Sentence() string {
	if promised := p.guarantee(); promised != "" {
		return "Promised: " + promised + " Happened: " + p.Happened
	}
	return p.Happened
}

func (p *Page) guarantee() string { return cmp.Or(p.Promised, Guarantee(p.Invariant)) }

// A broken promise rests on so many faults and changes of leaders at most: the last ones before it.
const (
	maxEvidenceFaults        = 4
	maxEvidenceLeaderChanges = 6
)

// MarkEvidence marks what the first broken promise rests on: what happened to the records, who led, and the last faults before it, of
// those who are named or had to do with the records, or of anybody if there are none. Of what one lane did several times to the
// records, the first and the last time count.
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
	first, faults, leaders := make(map[action]int), 0, 0 // first: of each deed, by its place
	for i := broken; i >= 0; i-- {
		e := &p.Events[i]
		switch {
		case i == broken:
			e.Proof = true
		case e.Mark == Other:
		case e.Mark == Led:
			if e.overlaps(on) && leaders < maxEvidenceLeaderChanges {
				e.Proof, leaders = true, leaders+1
			}
		case e.overlaps(on):
			d := action{e.Who, e.Whom, e.Mark}
			if _, known := first[d]; !known {
				e.Proof = true // it is the last one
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

// sortEvents puts the events in the order in which they happened.
func (p *Page) sortEvents() {
	slices.SortStableFunc(p.Events, func(a, b Event) int { return int(min(max(a.At-b.At, -1), 1)) })
}
