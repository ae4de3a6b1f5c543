package page

import (
	"slices"
	"testing"
	"time"
)

func TestALossNamesTheStepThatRemovedEachCopy(t *testing.T) {
	record := []Records{{"orders-0", 7, 8}}
	p := &Page{Invariant: "LostWrite", Happened: "orders-0 offset 7 is lost", Events: []Event{
		{Who: "broker 1", Mark: Written, Of: record},
		{Who: "broker 2", Mark: Written, Of: record},
		{Who: "broker 3", Mark: Written, Of: record},
		{Who: "disk 2", Mark: Lost, Of: record, Text: "is interrupted in a write"},
		{Who: "broker 2", Mark: Written, Of: record, Text: "opens orders-0"},
		{Who: "broker 1", Mark: Fault, Text: "loses power"},
		{Who: "broker 1", Mark: Lost, Of: record, Text: "restarts without it"},
		{Who: "broker 2", Mark: Lost, Of: record, Text: "truncates it"},
		{Who: "broker 3", Mark: Lost, Of: []Records{{"orders-0", 8, 9}}},
		{Mark: Broken},
	}}
	for i := range p.Events {
		p.Events[i].At = time.Duration(i) * time.Second
	}
	p.MarkMentionedEvidence()
	want := []Fact{
		{"Copy on broker 1", "written at 0s; at 5s, broker 1 loses power; at 6s, broker 1 restarts without it"},
		{"Copy on broker 2", "written at 1s; at 7s, broker 2 truncates it"},
		{"Copy on broker 3", "written at 2s; no recorded step has removed it"},
	}
	if !slices.Equal(p.Facts, want) {
		t.Errorf("got %q, want %q", p.Facts, want)
	}
}

func TestATimelineIsNeverEmpty(t *testing.T) {
	p := &Page{Happened: "broker 1 has failed", Events: []Event{
		{Who: "broker 1"}, {Who: "broker 2"}, {Who: "disk 1"}, {Who: "broker 2"}, {Mark: Broken},
	}}
	p.MarkMentionedEvidence()
	for i, e := range p.Events {
		if want := i != 1; e.standsOut() != want {
			t.Errorf("event %d: is shown: got %t, want %t", i, e.standsOut(), want)
		}
	}
}
