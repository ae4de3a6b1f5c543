package page

import (
	"strings"
	"testing"
	"time"
)

func TestRequestsAreChosenByTheViolationsSubject(t *testing.T) {
	for happened, want := range map[string]string{
		"group billing has two owners":                      "heartbeat",
		"group billing: orders-1 has two owners":            "heartbeat",
		"a group of the billing team has two owners":        "",
		`transactional ID "tx" committed twice`:             "commit",
		"orders-1: offset 7 was delivered again":            "old fetch",
		"topic orders has the wrong size":                   "old fetch, new fetch",
		"topic orders was read at time 1000000":             "old fetch",
		"NOT_COORDINATOR without a reason":                  "heartbeat",
		"EndTxn response: got NONE, want INVALID_TXN_STATE": "commit",
		"broker 2: assertion failed":                        "commit",
	} {
		fetch := &Subject{Requests: []string{"Fetch"}, Topics: []string{"orders"}, Partitions: []string{"orders-1"}}
		p := &Page{Happened: happened, Events: []Event{
			{Who: "client 1", Whom: "broker 1", Text: "heartbeat", Subject: &Subject{Groups: []string{"billing"}, Errors: []string{"NOT_COORDINATOR"}}},
			{Who: "client 2", Whom: "broker 2", Text: "commit", Subject: &Subject{Requests: []string{"EndTxn"}, TransactionalIDs: []string{"tx"}}},
			{Who: "client 3", Whom: "broker 1", Text: "old fetch", Subject: fetch, Response: "Records=(9 bytes, 3 records, offsets 6 to 8)"},
			{At: time.Second, Who: "client 3", Whom: "broker 1", Text: "new fetch", Subject: &Subject{Topics: []string{"orders"}}},
			{Who: "broker 2", Text: "opens a log"},
			{At: time.Second, Mark: Broken},
		}}
		p.MarkMentionedEvidence()
		var got []string
		for _, e := range p.Events {
			if e.Proof && e.Mark != Broken {
				got = append(got, e.Text)
			}
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("%s: got %q, want %q", happened, got, want)
		}
		if admitsNone := strings.Contains(render(t, p), "No recorded request or write matches"); admitsNone != (want == "") {
			t.Errorf("%s: the page says that it has no evidence: %t", happened, admitsNone)
		}
	}
}

func TestGotAndWantAreSideBySide(t *testing.T) {
	for happened, want := range map[string]string{
		"metrics: got {A:1 B:739 C:3}, want {A:1 B:648 C:3} (last step: x)": "{A:1 <mark>B:739</mark> C:3} </pre><pre>{A:1 <mark>B:648</mark> C:3} </pre>",
		"ISR: got [1 2 3], want [1 3]":                                      "[1 <mark>2</mark> 3] </pre><pre>[1 3] </pre>",
		"orders-0: the log ends at 5, want 6":                               "<pre><mark>the</mark>",
	} {
		if text := render(t, &Page{Happened: happened}); !strings.Contains(text, want) {
			t.Errorf("%s: the page lacks %q", happened, want)
		}
	}
	if c := compare("the broker got stuck"); c != nil {
		t.Errorf("got %v, want no comparison", c)
	}
}
