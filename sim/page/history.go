package page

import (
	"fmt"
	"time"

	"barnabas/linearizability"
)

// FromFinding returns the page for an anomaly in a client history. It shows only client operations
// and the finding's evidence.
func FromFinding(h *linearizability.History, f *linearizability.Finding) *Page {
	p := &Page{Invariant: f.Anomaly.String(), Happened: f.Where + ": " + f.Detail, Events: ClientEvents(h, f)}
	on := Records{Partition: f.Where, First: f.Offset, End: f.Offset + 1}
	for _, e := range f.Evidence {
		p.Events = append(p.Events, Event{At: time.Duration(e.Time), Who: "history", Text: "has " + e.Text, Of: []Records{on}, Proof: true})
	}
	last := time.Duration(0)
	for i := range p.Events {
		if p.Events[i].Proof {
			last = max(last, p.Events[i].At)
		}
	}
	p.Events = append(p.Events, Event{At: last, Mark: Broken, Text: p.Happened, Of: []Records{on}})
	p.MarkEvidence(on)
	if began := p.Events[0].At; began > 24*time.Hour { // the clock's origin is long before the history
		for i := range p.Events {
			p.Events[i].At -= began
		}
	}
	return p
}

// ClientEvents returns the events of a client history. If f is not nil, the operations that prove
// it are marked as evidence.
func ClientEvents(h *linearizability.History, f *linearizability.Finding) (events []Event) {
	proof := make(map[int]bool)
	if f != nil {
		for _, at := range f.Proof() {
			proof[at] = true
		}
	}
	for i := range h.Operations {
		o := &h.Operations[i]
		called, ended := clientEvents(h, o)
		called.Proof, ended.Proof = proof[i], proof[i]
		events = append(events, called)
		if o.Return != linearizability.Never {
			events = append(events, ended)
		}
	}
	return events
}

// clientEvents returns the invocation and completion events of an operation.
func clientEvents(h *linearizability.History, o *linearizability.Operation) (called, ended Event) {
	called = Event{At: time.Duration(o.Call), Who: clientName(h, o.Client), Mark: Sent}
	ended = Event{At: time.Duration(o.Return), Who: called.Who, Mark: Answered}
	if o.Kind.OfRegister() {
		called.Text = fmt.Sprintf("requests %s %s %s", o.Kind, o.Register.Key, o.Register.Value)
		ended.Text = fmt.Sprintf("gets %s: %s %s = %s", o.Outcome, o.Kind, o.Register.Key, o.Register.Value)
		return called, ended
	}
	name := h.Partitions[o.Partition].Name
	of := func(first, end int64) []Records { return []Records{{name, first, end}} }
	called.Of, ended.Of = of(0, 0), of(0, 0)
	switch o.Kind {
	case linearizability.Send:
		called.Text = fmt.Sprintf("sends %s to %s", describeRecords(o.First, o.Count), name)
		switch o.Outcome {
		case linearizability.OK:
			called.Of = of(o.Offset, o.Offset+int64(o.Count))
			ended.Of = called.Of
			ended.Text = fmt.Sprintf("gets an acknowledgment for %s %s of %s", describeRecords(o.First, o.Count), describeOffsets(called.Of[0]), name)
			if o.Epoch >= 0 {
				ended.Text += fmt.Sprintf(", in epoch %d", o.Epoch)
			}
		case linearizability.Failed:
			ended.Text, ended.Mark = "gets an error; not stored: "+describeRecords(o.First, o.Count), Lost
		default:
			called.Text += " (outcome unknown)"
		}
	case linearizability.Poll:
		called.Text, called.Mark, ended.Text = "polls "+name, Other, "receives no records of "+name
		for i, r := range o.Runs {
			if i == 0 {
				ended.Of, ended.Text = nil, "receives "
			} else {
				ended.Text += ", "
			}
			ended.Of = append(ended.Of, Records{name, r.Offset, r.Offset + int64(r.Count)})
			ended.Text += fmt.Sprintf("%s at offset %d", describeRecords(r.First, r.Count), r.Offset)
		}
		if len(o.Runs) > 0 {
			ended.Text += " of " + name
		}
	default:
		end := "ends"
		if o.Kind == linearizability.Earliest {
			end = "begins"
		}
		called.Text = fmt.Sprintf("queries where %s %s", name, end)
		ended.Text = fmt.Sprintf("learns that %s %s at offset %d", name, end, o.Offset)
	}
	return called, ended
}

func clientName(h *linearizability.History, client uint32) string {
	if h.Clients[client].Class == linearizability.Consumer {
		return fmt.Sprintf("consumer %d", client)
	}
	return fmt.Sprintf("producer %d", client)
}

// describeRecords names records by their producer and number.
func describeRecords(first linearizability.Value, count int32) string {
	switch {
	case first == linearizability.Refused:
		return "an error instead of records"
	case count == 1:
		return fmt.Sprintf("record %v", first)
	default:
		return fmt.Sprintf("records %v to %v", first, first+linearizability.Value(count-1))
	}
}

func describeOffsets(r Records) string {
	if r.End == r.First+1 {
		return fmt.Sprintf("at offset %d", r.First)
	}
	return fmt.Sprintf("at offsets %d to %d", r.First, r.End-1)
}
